// @ts-check
// The package's workers in Node: when it keeps one, and when it must not. The argument is a folder with the vectors.
// This script ends by itself only if idle workers let the process end.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { test } from "node:test";
import threads from "node:worker_threads";
import { deflateSync, inflateSync } from "node:zlib";

/** The workers that the package has started, and those of them that it has not ended. */
let started = 0;
const alive = new Set();
/** Runs when a worker gets a file. */
let onJob = () => {};
threads.Worker = class extends threads.Worker {
  /** @param {ConstructorParameters<typeof threads.Worker>} parameters */
  constructor(...parameters) {
    super(...parameters);
    started++;
    alive.add(this);
  }

  /** @param {unknown} job */
  postMessage(job) {
    super.postMessage(job);
    onJob();
  }

  terminate() {
    alive.delete(this);
    return super.terminate();
  }
};

const PACKAGE = "aureole-verify";
/** @type {typeof import("../../page/web/types.js")} */
const { verify } = await import(PACKAGE);
const vector = (/** @type {string} */ name) => JSON.parse(readFileSync(`${process.argv[2]}/${name}.json`, "utf8"));
const range = vector("range");
const outcomeOf = async (/** @type {object} */ file) => (await verify(file)).outcome;
const WORKERS_MAX = Math.max(availableParallelism(), 2);

// Byte 18 of a circuit is its k. With 2^16 rows, the key takes minutes.
const slow = { ...range, circuit: deflateSync(inflateSync(Buffer.from(range.circuit, "base64")).fill(16, 18, 19)).toString("base64") };

test("one worker serves calls that follow each other, and no file changes a later verdict", async () => {
  assert.equal(await outcomeOf(range), "verified");
  await assert.rejects(verify("hello"), /not a proof file/);
  await assert.rejects(verify(range, { published: "hello" }), /published file cannot be read/);
  await assert.rejects(verify(slow), /seconds of work/);
  assert.equal((await verify({ ...range, circuit: vector("look-alike-range").circuit })).reason?.code, "key_digest");
  assert.equal((await verify(range, { expect: { lo: 19 } })).reason?.code, "expectation");
  assert.equal(await outcomeOf(vector("preimage-evm")), "verified");
  assert.equal(await outcomeOf(range), "verified");
  assert.equal(started, 1);
});

test("an abort ends the worker of its call, and the next call gets a new one", async () => {
  const controller = new AbortController();
  onJob = () => controller.abort();
  await assert.rejects(verify(slow, { maxWork: 1e6, signal: controller.signal }), /abort/);
  assert.equal(alive.size, 0);
  assert.equal(await outcomeOf(range), "verified");
});

test("a worker whose memory has grown large is not kept", async () => {
  const zeros = deflateSync(Buffer.alloc(200 << 20), { level: 1 }).toString("base64");
  await assert.rejects(verify({ ...range, circuit: zeros }), /circuit/);
  assert.equal(alive.size, 0);
  assert.equal(await outcomeOf(range), "verified");
});

test("concurrent calls get their own verdicts from one worker for each core, and a waiting one can be aborted", async () => {
  const wrong = structuredClone(range);
  wrong.public_inputs[0].values[0] = "7";
  const files = Array.from({ length: 2 * WORKERS_MAX + 1 }, (_, index) => (index % 3 ? range : wrong));
  const controller = new AbortController();
  onJob = () => setImmediate(() => controller.abort());
  const outcomes = Promise.all(files.map(outcomeOf));
  await assert.rejects(verify(slow, { maxWork: 1e6, signal: controller.signal }), /abort/);
  assert.deepEqual(await outcomes, files.map((file) => (file === range ? "verified" : "invalid")));
  assert.equal(alive.size, WORKERS_MAX);
});
