/** The client against the node in AUREOLE_URL, which has the plugins merkle, preimage and range. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { Aureole, InvalidRequest } from "../aureole.mjs";

assert.ok(process.env.AUREOLE_URL, "these tests need a node: set AUREOLE_URL and AUREOLE_KEY");
const node = new Aureole();
const leaves = [1, 2, 3].map((n) => new Uint8Array(32).fill(n));

test("the examples of the README run", () => {
  const cwd = new URL("..", import.meta.url);
  const examples = [...readFileSync(new URL("README.md", cwd), "utf8").matchAll(/```js\n(.*?)```/gs)];
  assert.ok(examples.length >= 3);
  for (const [, example] of examples) execFileSync(process.execPath, ["--input-type=module", "-e", example], { cwd });
});

test("a proof is valid as the task has it, and invalid when it is changed", async () => {
  const task = await node.prove("merkle", { leaves, leaf_index: 0 });
  assert.equal(await node.isValid(task.circuit, task.public_inputs, task.proof.base64), true);
  assert.equal(await node.isValid(task.circuit, task.public_inputs, (await node.proof(task)).reverse()), false);
  assert.deepEqual((await node.check(task.circuit, { leaves, leaf_index: 0 })).failures, []);
});

test("an integer of any size is a field element", async () => {
  const task = await node.prove("preimage", { message: [123, 2n ** 212n] });
  const texts = await node.prove("preimage", { message: ["0x7b", `0x1${"0".repeat(53)}`] });
  assert.deepEqual(task.public_inputs, texts.public_inputs);
  assert.equal((await node.check(task.circuit, { message: [0n, 2n ** 64n - 1n] })).satisfied, true);
  for (const wrong of [-1, 1.5]) await assert.rejects(node.prove("preimage", { message: [1, wrong] }), /\/message\/1/);
});

test("a message names the wrong value or field", async () => {
  await assert.rejects(node.prove("merkle", { leaves: [...leaves, "an address"], leaf_index: 0 }), /\/leaves\/3/);
  const misplaced = node.submit({ plugin: "merkle", input: { leaves, leaf_index: 0 }, depth: 4 });
  await assert.rejects(misplaced, (error) => error instanceof InvalidRequest && /depth/.test(error.message));
});
