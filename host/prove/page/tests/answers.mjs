// In Node, the package answers as a node does, and keeps its own limits.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { load } from "aureole-prove";
import { assertValid, bundled, CHECKOUT, digestOf, example } from "./kit.mjs";

const open = (file, options) => load(file, { digest: digestOf(file), ...options });
const refusalOf = (work) => work.then(assert.fail, (error) => error);

/** The node's refusal of a request, or the error of its task. */
async function ofNode(route, body) {
  const headers = { authorization: `Bearer ${process.env.AUREOLE_KEY}`, "content-type": "application/json" };
  const ask = async (path, init) => (await fetch(`${process.env.AUREOLE_URL}/api/v1/${path}?wait=30s`, { headers, ...init })).json();
  let answer = await ask(route, { method: "POST", body });
  while (answer.id && !answer.error && !answer.proof) answer = await ask(`tasks/${answer.id}`);
  return answer.error ?? answer;
}

test("a wrong input gets a node's code, path and words", async () => {
  const range = JSON.parse(example("range"));
  const inputs = {
    workload: ['{"start": "7"}', "{}", '{"start": 1, "start": 2}', '{"start": 1e30}', '{"start": 1, "x": 2}', '{"start":', "[]"],
    range: [{ blinding: "12x" }, { blinding: `0x${"f".repeat(64)}` }, { value: 1 }, { lo: null }].map((it) => JSON.stringify({ ...range, ...it })),
  };
  inputs.workload.push('{"start": 1, "mode": "unsatisfied"}', '{"start": 1, "mode": "panic"}');
  const codes = new Set();
  for (const [name, file] of Object.entries({ workload: "workload.wasm", range: bundled("range") })) {
    const prover = await open(file);
    for (const input of inputs[name]) {
      const [ours, { code, path, detail }] = [await refusalOf(prover.prove(input)), await ofNode(`tasks/${name}`, input)];
      assert.deepEqual([ours.code, ours.path || "", ours.message], [code, path ?? "", path ? `${path}: ${detail}` : detail], input);
      codes.add(code);
    }
  }
  for (const code of ["json.syntax", "input.schema", "input.invalid", "witness.unsatisfied", "plugin.trap"]) assert(codes.has(code), code);
});

test("an input may be a value with bigints, or a file with a byte-order mark", async () => {
  const prover = await open("workload.wasm");
  const expected = await prover.check('{"start": 18446744073709551615}');
  assert.deepEqual(await prover.check({ start: 2n ** 64n - 1n }), expected);
  assert.deepEqual(await prover.check(Buffer.from('\ufeff{"start":\r\n18446744073709551615}')), expected);
  await assert.rejects(prover.check(Buffer.from("\ufeff{}", "utf16le")), { code: "json.encoding", message: /UTF-16/ });
  await assert.rejects(prover.check({ start: 2 ** 60 }), { code: "json.number" });
  // Under jsdom, bytes come from another realm.
  const foreign = runInNewContext("Uint8Array").from(Buffer.from('{"start": 18446744073709551615}'));
  for (const bytes of [foreign, foreign.buffer]) assert.deepEqual(await prover.check(bytes), expected);
  BigInt.prototype.toJSON = () => "an application's own form";
  assert.deepEqual(await prover.check({ start: 2n ** 64n - 1n }).finally(() => delete BigInt.prototype.toJSON), expected);
});

test("only a circuit with the expected key is loaded", async () => {
  const { keyDigest: key } = await open("workload.wasm", { params: { k: 6 } });
  assert.equal((await open("workload.wasm", { params: { k: 6 }, key: key.toUpperCase() })).keyDigest, key);
  await assert.rejects(open("workload.wasm", { params: { k: 7 }, key }), { code: "circuit.key_mismatch", message: new RegExp(key) });
  for (const wrong of ["", null]) await assert.rejects(open("workload.wasm", { key: wrong }), /`key` must be/);
});

test("two proofs of one input differ, also as the first of a new prover", async () => {
  for (const name of ["preimage", "preimage-evm"]) {
    const [one, other] = [await open(bundled(name)), await open(bundled(name))];
    const files = await Promise.all([one, one, other].map((prover) => prover.prove(example(name))));
    // A proof begins with the commitment to its first advice column, which differs only by its blinding.
    assert.equal(new Set(files.map((file) => JSON.parse(file).proof.slice(0, 32))).size, 3);
    for (const file of files) assertValid(file, one.keyDigest);
  }
});

test("a cancelled proof disturbs no other, and a closed prover refuses", async () => {
  const [prover, running, waiting] = [await open("workload.wasm"), new AbortController(), new AbortController()];
  const options = [{ signal: running.signal, onProgress: ({ stage }) => stage === "prove" && running.abort() }, { signal: waiting.signal }, {}];
  const all = Promise.allSettled(options.map((it) => prover.prove({ start: 3 }, it)));
  waiting.abort();
  const [first, second, third] = await all;
  assert.deepEqual([first.reason.name, second.reason.name], ["AbortError", "AbortError"]);
  assertValid(third.value, prover.keyDigest);
  prover.close();
  await assert.rejects(prover.prove({ start: 3 }), /closed/);
});

test("another component, wrong parameters and too many rows are refused before any key is made", async () => {
  const onProgress = ({ stage }) => assert.notEqual(stage, "keys");
  const refused = (options, error) => assert.rejects(open("workload.wasm", { onProgress, ...options }), error);
  await refused({ digest: digestOf(bundled("range")) }, { code: "plugin.digest" });
  await refused({ digest: undefined }, /SHA-256/);
  await refused({ parms: {} }, /unknown option `parms`/);
  await refused({ params: { k: 3 } }, { code: "params.schema", path: "/k" });
  await refused({ params: { k: 6, $ceremony: "hermez" } }, { code: "params.invalid", path: "/$ceremony" });
  await refused({ params: { k: 18 } }, { code: "circuit.k", message: /2\^17; a node can/ });
  await assert.rejects(open("kit.mjs"), { code: "plugin.not_component" });
  await assert.rejects(open("imports.wasm"), { code: "plugin.import_denied" });
});

test("only whole parameters of the circuit's own ceremony are taken, and then cached", async () => {
  const [own, $ceremony] = [readFileSync("own.params"), readFileSync("fingerprint", "utf8")];
  const small = `${CHECKOUT}/host/prove/page/web/hermez-8.params`;
  await assert.rejects(open(bundled("lean-imt")), { code: "ceremony.missing", message: /hermez for 2\^11 rows/ });
  await assert.rejects(open(bundled("lean-imt"), { setup: own }), { code: "ceremony.unknown" });
  await assert.rejects(open(bundled("lean-imt"), { setup: small }), { code: "ceremony.too_small" });
  const named = (setup) => open(bundled("preimage-evm"), { params: { $ceremony }, setup });
  await assert.rejects(named(Buffer.from(own).copyWithin(4 + 64 * 5, 4, 4 + 64)), { code: "ceremony.points" });
  assert.equal((await named(own)).keyDigest, (await named(assert.fail)).keyDigest);
});

test("a hostile plugin ends with a node's code, and the prover goes on", async () => {
  for (const [name, code] of JSON.parse(readFileSync("attacks.json"))) {
    const prover = await open(`${name}.wasm`, { threads: 1, pluginMemoryMiB: 64, pluginTimeoutMs: code === "plugin.timeout" ? 3000 : undefined });
    await assert.rejects(prover.prove('"attack"'), { code }, name);
    await assert.rejects(prover.prove("{"), { code: "json.syntax" }, name);
    prover.close();
  }
});
