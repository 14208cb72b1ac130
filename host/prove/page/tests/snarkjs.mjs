// A node and the package prove in the shape of snarkjs, and every verifier takes their list of signals.

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "aureole-prove";
import { aureole, CHECKOUT, digestOf, install } from "./kit.mjs";

install();
const { verify } = await import("aureole-verify");
const { Aureole } = await import(`${CHECKOUT}/host/client/typescript/aureole.mjs`);
const node = new Aureole();

const PRIMES = {
  bn128: 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001n,
  bls12381: 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001n,
};

for (const [name, prime] of Object.entries(PRIMES)) {
  // 10^63 has 64 digits, as hexadecimal numbers do.
  const input = { z: [2 ** 53 - 1, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n, 2n ** 64n, 10n ** 63n, prime - 1n, prime + 1n] };
  const signals = [...input.z.map((value) => BigInt(value) % prime), (2n ** 53n - 1n) ** 2n].map(String);
  const [first, second, ...rest] = signals;
  const wrong = [[second, first, ...rest], signals.slice(1), [...signals, "0"], [String(BigInt(first) + prime), second, ...rest]];

  test(`over ${name}, each prover's proof passes both verifiers with its signals alone`, async () => {
    const prover = await load(`${name}.wasm`, { digest: digestOf(`${name}.wasm`) });
    const proofs = { node: await node.snarkjs.fullProve(input, name), browser: await prover.fullProve(input) };
    for (const [maker, { proof, publicSignals }] of Object.entries(proofs)) {
      assert.deepEqual(publicSignals, signals);
      for (const check of [prover.verify, (...given) => node.snarkjs.verify(name, ...given)]) {
        assert.equal(await check(publicSignals, proof), true);
        for (const list of [...wrong, ["x", second, ...rest]]) assert.equal(await check(list, proof), false);
        for (const other of [proof.slice(0, -2), "0x", undefined]) assert.equal(await check(publicSignals, other), false);
      }
      mkdirSync(`${name}-${maker}`);
      const words = publicSignals.map((signal) => BigInt(signal).toString(16).padStart(64, "0"));
      writeFileSync(`${name}-${maker}/calldata.hex`, words.join("") + proof.slice(2));
    }
    prover.close();
  });

  test(`over ${name}, the verifiers of a file compare the list`, async () => {
    const task = await node.prove(name, input);
    const file = await node.proofFile(task);
    const key = JSON.parse(file).key_digest;
    writeFileSync("proof.json", file);
    const verifiers = [
      async (publicSignals) => (await verify(file, { key, publicSignals })).outcome === "verified",
      async (publicInputs) => (await node.verifyFile(file, { key, publicInputs })).valid,
      async (list) => (await node.verifyAll(task.circuit, [[list, task.proof.base64]])).valid,
      async (list) => aureole("verify", "proof.json", "--key", key, "--expect", `*=${list}`).valid,
    ];
    for (const passes of verifiers) {
      assert.equal(await passes(task.public_signals), true);
      for (const list of [...wrong, []]) assert.equal(await passes(list).catch(() => false), false);
    }
  });
}
