// @ts-check
// Checks that the bytecode in a verifier's file is what solc makes of the Yul at the file's end.
//
//   npm install solc@0.8.19 && node script/check-bytecode.mjs src/Verifier.sol
import { readFileSync } from "node:fs";
import solc from "solc";

/** @type {(message: string) => never} */
const fail = (message) => {
  console.error(message);
  process.exit(1);
};

if (!solc.version().startsWith("0.8.19+")) fail("this check needs solc 0.8.19: npm install solc@0.8.19");
const file = process.argv[2] ?? "src/Verifier.sol";
const text = readFileSync(file, "utf8");
const bytecode = Array.from(text.matchAll(/return\s+hex"([0-9a-f]+)";/g), (found) => found[1]).join("");
const content = /^(object "Halo2Verifier" [^*]+)\*\//m.exec(text)?.[1];
if (!bytecode || !content) fail(`${file} is not a verifier with bytecode and Yul`);

const settings = {
  optimizer: { details: { peephole: false, jumpdestRemover: false } },
  outputSelection: { "*": { "*": ["evm.bytecode.object"] } },
};
const output = JSON.parse(solc.compile(JSON.stringify({ language: "Yul", sources: { yul: { content } }, settings })));
const compiled = output.contracts?.yul.Halo2Verifier.evm.bytecode.object;
if (!compiled) fail(`the Yul in ${file} does not compile: ${JSON.stringify(output.errors)}`);
if (compiled !== bytecode) fail(`the bytecode in ${file} differs from its source: do not deploy it`);
console.log(`the ${bytecode.length / 2} bytes of code match their source`);
