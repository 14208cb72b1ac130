// What the console computes by itself, held to vectors that the Rust rooms made:
//   node mathematics.mjs VECTORS.json
// The log's proofs (host/verify/receipts), and that spans of time and sizes are written as people write them.
// Also how public inputs read, and that the programs beside a form send the form's input.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";

import { bytes, span } from "../../host/cluster/gateway/console/format.js";
import { checkpoint, compared, grew, isSigned, leafHash, rootOf } from "../../host/cluster/gateway/console/log.js";
import { claim, readable } from "../../host/cluster/gateway/console/reading.js";
import { hex, sha256, unhex } from "../../host/cluster/gateway/console/sha256.js";
import { snippets } from "../../host/cluster/gateway/console/snippets.js";

const vectors = JSON.parse(await readFile(process.argv[2], "utf8"));

const changed = (hashes) => hashes.map((hash, index) => (index === hashes.length - 1 ? hash.map((byte) => byte ^ 1) : hash));

for (let length = 0; length < 200; length += 1) {
  const bytes = randomBytes(length);
  assert.equal(hex(sha256(new Uint8Array(bytes))), createHash("sha256").update(bytes).digest("hex"), `SHA-256 of ${length} bytes`);
}

for (const [millis, text] of [
  [0.996, "1.0 ms"], [99.96, "100 ms"], [999.6, "1.00 s"], [9_996, "10.0 s"], [59_940, "59.9 s"],
  [59_960, "1 min 0 s"], [299_600, "5 min 0 s"], [3_599_400, "59 min 59 s"], [3_599_600, "1 h 0 min"],
  [7_199_000, "2 h 0 min"], [86_399_000, "1 d"],
]) assert.equal(span(millis), text, `${millis} ms`);
assert.deepEqual([1023, 1024 * 1023.6, 1024 * 1000].map(bytes), ["1023 B", "1.0 MiB", "1000 KiB"]);

const element = (value) => `0x${value.toString(16).padStart(64, "0")}`;
for (const [reading, value, text] of [
  [undefined, 18n, "18"], [undefined, 2n ** 64n], ["bytes", 18n], ["number", 2n ** 64n, "18446744073709551616"], ["colour", 18n, "18"],
  ["address", 255n, `0x${"0".repeat(38)}ff`], ["address", 2n ** 160n], ["time", 1_700_000_000n, "2023-11-14T22:13:20Z"], ["time", 2n ** 64n],
]) assert.deepEqual(readable({ a: element(value) }, { "x-aureole": { public_inputs: { a: reading } } }).get("a"), [text ?? element(value)]);
for (const [reading, values, decimals, texts] of [
  ["amount", [7n], [2n], ["0.07"]], ["amount", [7n], [0n], ["7"]], ["amount", [7n], [39n], ["7"]], ["amount", [7n, 7n], [1n, 2n], ["7", "7"]],
  ["text", [0x3831n, 0n], [], ['"18"']], ["text", [0n, 0x3831n], [], ["0", "14385"]], ["text", [0xffn], [], ["255"]], ["text", [0xae80e2n], [], ['"\\u{202e}"']],
]) assert.deepEqual(readable({ a: values.map(element), decimals: decimals.map(element) }, { "x-aureole": { public_inputs: { a: reading } } }).get("a"), texts);
const lo = readable({ lo: element(18n) }, null);
assert.equal(claim(lo, { "x-aureole": { claim: "{lo} in {bits} bits, {constructor} {{" } }, { lo: 9, bits: 64 }), "18 in 64 bits, {constructor} {{");
for (const schema of [undefined, true, {}, { "x-aureole": null }, { "x-aureole": { claim: 7 } }]) assert.equal(claim(lo, schema, {}), undefined);

const awkward = String.raw`{"text":"it's \"$HOME\" \\ \/ é\nJSON\n[true]","big":18446744073709551615,"__proto__":[true,null,{},[]]}`;
const programs = snippets("http://localhost", { plugin: "a@1" }, awkward);
const run = (program, ...words) => execFileSync(program, words, { encoding: "utf8", env: { ...process.env, AUREOLE_KEY: "k" } });
const literal = (program) => /node\.prove\("a@1", (.*\n\})\)/s.exec(program)[1];
const sent = run("sh", "-c", `curl() { cat; }\n${programs.curl}`);
const printed = run("python3", "-c", `import json; print(json.dumps(${literal(programs.Python)}))`);
assert.deepEqual([JSON.parse(sent).input, JSON.parse(printed)], [JSON.parse(awkward), JSON.parse(awkward)]);
for (const text of [sent, printed]) assert.match(text, /18446744073709551615/);
assert.deepEqual(new Function(`return ${literal(programs.TypeScript)}`)(), { ...JSON.parse(awkward), big: 2n ** 64n - 1n });

const leaves = vectors.logs.map((log) => unhex(log.leaf_hash));
const heads = vectors.logs.map((log) => ({ size: BigInt(log.size), root: unhex(log.root) }));
for (const [at, log] of vectors.logs.entries()) {
  const head = heads[at];
  assert.equal(hex(leafHash(log.leaf)), log.leaf_hash, `leaf ${at}`);
  for (const [index, inclusion] of log.inclusions.entries()) {
    const proof = inclusion.map(unhex);
    const name = `leaf ${index} in ${log.size}`;
    assert.equal(hex(rootOf(leaves[index], index, log.size, proof)), log.root, name);
    const wrong = rootOf(leaves[index], index, log.size, changed(proof));
    assert.ok(proof.length === 0 || !wrong || hex(wrong) !== log.root, `${name}, changed`);
    assert.equal(rootOf(leaves[index], index, log.size, [...proof, head.root]), undefined, `${name}, too long`);
    assert.equal(rootOf(leaves[index], log.size, log.size, proof), undefined, `${name}, beyond`);
  }
  for (const [before, growth] of log.growths.entries()) {
    const proof = growth.map(unhex);
    const name = `from ${before + 1} to ${log.size}`;
    assert.ok(grew(heads[before], head, proof), name);
    if (proof.length > 0) assert.ok(!grew(heads[before], head, changed(proof)), `${name}, changed`);
    const other = { size: heads[before].size, root: leaves[0].map((byte) => byte ^ 1) };
    assert.ok(!grew(other, head, proof), `${name}, of another log`);
  }
}

const [one, two] = heads.map((head) => ({ origin: "a", ...head }));
const none = { origin: "a", size: 0n, root: one.root };
assert.equal(compared(one, two), undefined, "what takes a proof");
for (const [older, newer, name, ok] of [
  [none, two, /was empty .* now has 2 leaves/, true],
  [two, one, /had 2 leaves .* now has only 1 leaf/, false],
  [two, two, /^No new leaves/, true],
  [two, { ...two, root: one.root }, /^No new leaves/, false],
  [two, { ...two, origin: "b" }, /another log/, false],
]) {
  const found = compared(older, newer);
  assert.match(found.name, name);
  assert.equal(found.ok, ok, found.name);
}

const opened = checkpoint(vectors.checkpoint);
assert.equal(hex(opened.root), vectors.logs.at(-1).root);
assert.equal(await isSigned(opened, vectors.key), true);
assert.equal(await isSigned(checkpoint(vectors.checkpoint.replace(`\n${opened.size}\n`, "\n41\n")), vectors.key), false);
