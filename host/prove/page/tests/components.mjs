// Proves with each plugin below the given folder, whose `proof` is a bundle from the native program. For Ethereum,
// it replaces that bundle's calldata with its own.

import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { load } from "aureole-prove";
import { assertValid, digestOf } from "./kit.mjs";

for (const name of readdirSync(process.argv[2])) {
  const path = (file) => `${process.argv[2]}/${name}/${file}`;
  const options = { digest: digestOf(path("plugin.wasm")), params: readFileSync(path("params.json")), threads: 2 };
  const prover = await load(path("plugin.wasm"), options);
  const [file, native] = [await prover.prove(readFileSync(path("input.json"))), JSON.parse(readFileSync(path("proof/bundle.json")))];
  assertValid(file, native.key_digest);
  assert.deepEqual(Object.fromEntries(JSON.parse(file).public_inputs.map((it) => [it.name, it.values])), native.public_inputs);
  if (existsSync(path("contract.json"))) writeFileSync(path("proof/calldata.hex"), await prover.calldata(file));
  else await assert.rejects(prover.calldata(file), { code: "circuit.no_contract" });
  prover.close();
}
