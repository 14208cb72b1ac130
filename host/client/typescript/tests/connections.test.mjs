/** The client over connections that are slow, silent or cut. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";

import * as aureole from "../aureole.mjs";
import { events, response, script, statesOf, task } from "./support.mjs";

const { Aureole } = aureole;
const BUSY = response(503, { code: "node.starting" });

async function client(t, ...steps) {
  return new Aureole((await script(t, ...steps)).url, { retries: 0 });
}

test("a cut response is never taken for a whole one", async (t) => {
  const whole = task("done");
  const chunked = "HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\n";
  for (const cut of [whole.slice(0, -3), whole.slice(0, 20), chunked, 'HTTP/1.0 200 X\r\n\r\n{"id":']) {
    assert.equal((await new Aureole((await script(t, cut, whole)).url).task("t")).state, "done");
    await assert.rejects((await client(t, cut)).circuitIr("c"), aureole.ConnectionFailed);
  }
});

test("a transfer may take longer than the timeout while it moves", async (t) => {
  const { url } = await script(t, async (request, response) => {
    for await (const chunk of request) await delay(chunk.length / 1_000);
    for (const letter of '{"state":"queued"}') {
      response.write(letter);
      await delay(70);
    }
    response.end();
  });
  const node = new Aureole(url, { timeout: 1_000, retries: 0 });
  assert.equal((await node.submit({ plugin: "merkle", input: "x".repeat(1_200_000) })).state, "queued");
});

test("silence times out before the response and in it", async (t) => {
  for (const step of [() => {}, (_, response) => response.write("{")]) {
    const node = new Aureole((await script(t, step)).url, { timeout: 100, retries: 0 });
    await assert.rejects(node.me(), aureole.TimedOut);
  }
});

test("waiting outlasts the retries", async (t) => {
  assert.equal((await (await client(t, "", BUSY, task("done"))).wait("tsk_1")).state, "done");
  assert.deepEqual(await statesOf((await client(t, "", BUSY, events("done"))).events("tsk_1")), ["done"]);
});

test("every error after a submission leads to its task", async (t) => {
  for (const [later, kind] of [
    [task("queued"), aureole.TaskUnfinished],
    ["", aureole.TaskUnfinished],
    [response(401, { code: "access.unauthenticated" }), aureole.Unauthenticated],
    [task("failed", { error: { code: "input.invalid", path: "/lo" } }), aureole.TaskFailed],
  ]) {
    const node = await client(t, task("queued"), later);
    const error = await node.prove("merkle", {}, { within: 0 }).catch((error) => error);
    assert.ok(error instanceof kind, error);
    const copy = structuredClone(error.toJSON());
    assert.deepEqual([copy.taskId, copy.task.id], ["tsk_1", "tsk_1"]);
    assert.deepEqual([copy.message, copy.code, copy.path], [error.message, error.code, error.path]);
  }
});

test("a submission without an answer names its idempotency key", async (t) => {
  const { url, requests } = await script(t);
  const error = await new Aureole(url, { retries: 0 }).prove("merkle", {}).catch((error) => error);
  assert.equal(error.idempotencyKey, requests[0].headers["idempotency-key"]);
});

test("each status has its class, and the error has the name of that class", async (t) => {
  for (const [status, kind] of Object.entries({
    200: aureole.BadResponse,
    302: aureole.BadResponse,
    403: aureole.Forbidden,
    404: aureole.NotFound,
    409: aureole.Conflict,
    422: aureole.InvalidRequest,
    429: aureole.RateLimited,
    507: aureole.ServerError,
  })) {
    const error = await (await client(t, response(status, "<html>"))).me().catch((error) => error);
    assert.deepEqual([error.constructor, error.name], [kind, kind.name]);
  }
});

test("an unfinished task has no proof yet and has not failed", async (t) => {
  const error = await (await client(t, task("running"))).proof("tsk_1").catch((error) => error);
  assert.deepEqual([error.constructor, error.code, error.taskId], [aureole.TaskUnfinished, "task.not_done", "tsk_1"]);
});

test("a watcher sees a state that ended before it could be read", async (t) => {
  const node = await client(t, task("queued"), events("running", "done"), task("done"), task("done"));
  assert.deepEqual(await statesOf(node.watch("tsk_1")), ["queued", "running", "done"]);
});

test("a watcher polls while the node refuses its stream", async (t) => {
  const node = await client(t, task("queued"), response(429, { code: "access.concurrency" }), task("done"));
  assert.deepEqual(await statesOf(node.watch("tsk_1")), ["queued", "done"]);
});

test("a signal aborts a proof during its submission", async (t) => {
  const controller = new AbortController();
  const node = await client(t, () => controller.abort());
  await assert.rejects(node.prove("merkle", {}, { signal: controller.signal }), { name: "AbortError" });
});
