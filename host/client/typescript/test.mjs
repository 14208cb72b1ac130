/** The client against a real node: `node test.mjs NODE COMPONENT`, with the API key in AUREOLE_KEY. */

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { test } from "node:test";

import { Aureole, AureoleError, TaskFailed, verifyWebhook } from "./aureole.mjs";

const [url, component] = process.argv.slice(2);
const INPUT = { leaves: [1, 2, 3].map((leaf) => `0x${leaf.toString().padStart(64, "0")}`), leaf_index: 1 };
// Operations of the API that have no method, each with the reason.
const ABSENT = {
  root: "leads people to the console",
  console: "a page for people",
  consoleFile: "part of that page",
  provePage: "a page for browsers",
  proveFile: "the prover for browsers",
  verifyPage: "a page for people",
  verifyFile: "the verifier for browsers",
  docs: "a page for people",
  docsStyle: "part of that page",
  docsScript: "part of that page",
  openapi: "for those who generate clients, in place of this one",
  prove: "submit and wait are the same in two requests, and go on over a restart of the node",
};
const asked = new Set();
const heard = (at, options) => {
  asked.add(`${options.method} ${at.slice(url.length).split("?")[0]}`);
  return fetch(at, options);
};
const client = (key, options) => new Aureole(url, { key, fetch: heard, ...options });
const node = client(process.env.AUREOLE_KEY);
const wasm = await readFile(component);
const plugin = await node.upload(wasm);

const refusedWith = (code) => (error) => error instanceof AureoleError && error.code === code;

test("a component becomes a plugin and an input a proof that verifies", async () => {
  assert.equal(plugin.name, "merkle");
  assert.equal(plugin.state, "ready");
  assert.ok((await node.plugins()).some((each) => each.name === "merkle"));
  assert.ok((await node.versions("merkle")).some((each) => each.digest === plugin.digest));
  assert.equal((await node.upload(wasm)).digest, plugin.digest);
  const submitted = await node.submit({ plugin: "merkle", input: INPUT });
  const states = [];
  for await (const seen of node.watch(submitted.id)) states.push(seen.state);
  assert.equal(states.at(-1), "done");
  const task = await node.task(submitted.id);
  const proof = await node.proof(task.id);
  assert.equal(proof.length, task.proof.bytes);
  assert.equal((await node.verify(task.circuit, task.public_inputs, proof)).valid, true);
  proof[0] ^= 1;
  assert.equal((await node.verify(task.circuit, task.public_inputs, proof)).valid, false);
  assert.equal((await node.circuit(task.circuit)).state, "ready");
  await assert.rejects(node.contract(task.circuit), (error) => error.code === "circuit.no_contract");
  assert.ok((await node.circuitIr(task.circuit)).length > 0);
  assert.equal((await node.component(task.plugin)).length, (await node.plugin(task.plugin)).bytes);
  assert.equal((await node.circuitSetup(task.circuit))[0], (await node.circuit(task.circuit)).shape.k);
  assert.match((await node.drawing(task.circuit)).svg, /^<svg/);
  assert.equal((await node.check(task.circuit, INPUT)).satisfied, true);
});

test("prove waits for the proof", async () => {
  const task = await node.prove("merkle", INPUT, { priority: 9, within: 120_000 });
  assert.equal(task.state, "done");
  assert.equal(task.priority, 9);
});

test("a key makes two submissions one task", async () => {
  const options = { idempotencyKey: "typescript-1" };
  const one = await node.submit({ plugin: "merkle", input: INPUT }, options);
  const two = await node.submit({ plugin: `merkle@${plugin.version}`, input: INPUT }, options);
  assert.equal(one.id, two.id);
  const other = { plugin: "merkle", input: { ...INPUT, leaf_index: 0 } };
  await assert.rejects(node.submit(other, options), refusedWith("request.idempotency_conflict"));
});

test("a BigInt and bytes are sent as they are, and a number that may have lost digits is not", async () => {
  const options = { idempotencyKey: "typescript-digits" };
  const leaves = [1, 2, 3].map((leaf) => new Uint8Array(32).fill(leaf, 31));
  const one = await node.submit({ plugin: "merkle", input: INPUT }, options);
  const two = await node.submit({ plugin: "merkle", input: { leaves, leaf_index: 1n } }, options);
  assert.equal(one.id, two.id);
  // 2^53 + 1 is read as 2^53 before this client sees it.
  for (const leaf_index of [Number("9007199254740993"), -1e300, NaN, Infinity]) {
    const refused = { name: "RangeError", message: /^\/input\/leaf_index: / };
    await assert.rejects(node.submit({ plugin: "merkle", input: { ...INPUT, leaf_index } }), refused);
    await assert.rejects(node.check(one.circuit, { leaf_index }), RangeError);
    await assert.rejects(node.register("merkle", { params: { depth: leaf_index } }), RangeError);
  }
});

test("a refusal has its code and place", async () => {
  const wrong = { plugin: "merkle", input: { ...INPUT, leaf_index: "x" } };
  await assert.rejects(node.submit(wrong), (error) => {
    assert.equal(error.code, "input.schema");
    assert.equal(error.path, "/leaf_index");
    return true;
  });
  await assert.rejects(node.task(`tsk_${"0".repeat(32)}`), refusedWith("task.unknown"));
  await assert.rejects(node.plugin("../tasks"), refusedWith("request.id"));
});

test("a task without a proof is an error with the task", async () => {
  const task = await node.submit({ plugin: "merkle", input: INPUT, priority: 0 });
  try {
    await node.cancel(task.id);
  } catch (error) {
    assert.equal(error.code, "task.finished");
    return;
  }
  await assert.rejects(node.proof(task.id), (error) => {
    assert.ok(error instanceof TaskFailed);
    assert.equal(error.task.state, "cancelled");
    return true;
  });
});

test("tasks are listed page by page", async () => {
  const listed = [];
  for await (const task of node.allTasks({ limit: 2 })) listed.push(task.id);
  assert.ok(listed.length >= 3);
  assert.equal(new Set(listed).size, listed.length);
  assert.equal((await node.tasks({ limit: 1, state: "done" })).tasks.length, 1);
});

test("lists are filtered and sorted", async () => {
  const since = new Date(Date.now() - 1_000);
  const inputs = [0, 2].map((leaf_index) => ({ ...INPUT, leaf_index }));
  const made = [];
  for (const input of inputs) made.push((await node.submit({ plugin: "merkle", input })).id);
  const ended = await Promise.all(made.map((id) => node.wait(id)));
  const filter = { since, sort: "oldest", state: "done", circuit: ended[0].circuit, plugin: "merkle" };
  const listed = (await node.tasks(filter)).tasks.map((task) => task.id);
  assert.deepEqual(listed.filter((id) => made.includes(id)), made);
  assert.deepEqual((await node.tasks({ until: "2020-01-01T00:00:00Z" })).tasks, []);
});

test("a batch is submitted and verified at once", async () => {
  const deadline = new Date(Date.now() + 3_600_000);
  const tasks = [0, 1].map((leaf_index) => ({ plugin: "merkle", input: { ...INPUT, leaf_index } }));
  tasks.push({ ...tasks[0], deadline }, { plugin: "nobody", input: {} });
  const options = { idempotencyKey: "typescript-batch" };
  const items = await node.submitAll(tasks, options);
  assert.deepEqual(items.map((item) => item.status), [202, 202, 202, 404]);
  assert.equal(items[3].problem.code, "plugin.unknown");
  const ids = (of) => of.slice(0, 3).map((item) => item.task.id);
  assert.deepEqual(ids(await node.submitAll(tasks, options)), ids(items));
  const done = await Promise.all(ids(items).map((id) => node.wait(id)));
  const proofs = [];
  for (const task of done) proofs.push([task.public_inputs, await node.proof(task.id)]);
  const report = await node.verifyAll(done[0].circuit, proofs);
  assert.deepEqual([report.valid, report.verdicts.length], [true, 3]);
  proofs[1][1][0] ^= 1;
  const { verdicts } = await node.verifyAll(done[0].circuit, proofs);
  assert.deepEqual(verdicts.map((verdict) => verdict.valid), [true, false, true]);
});

test("a proof file is verified under the expected key", async () => {
  const task = await node.prove("merkle", INPUT);
  const file = await node.proofFile(task);
  const { key_digest: key, public_inputs } = await node.verifyFile(file, { circuit: task.circuit });
  assert.deepEqual(public_inputs, task.public_inputs);
  assert.equal((await node.verifyFile(Buffer.from(file), { key })).valid, true);
  assert.equal((await node.verifyFile(JSON.parse(file), { key, publicInputs: { root: 1 } })).valid, false);
  await assert.rejects(node.verifyFile(file, { key, publicInputs: { root: undefined } }), TypeError);
  const keys = ["0".repeat(64), key];
  const listed = await node.verifyFile(file, { keys, oneOf: { root: [1n, public_inputs.root] } });
  assert.deepEqual([listed.valid, listed.key_digest], [true, key]);
  assert.equal((await node.verifyFile(file, { keys, oneOf: { root: [1, 2] } })).valid, false);
  await assert.rejects(node.verifyFile(file, { keys: [] }), { code: "proof.expected_key" });
  await assert.rejects(node.verifyFile(file, { keyName: "unpublished" }), { code: "verifying_key.unknown" });
  await assert.rejects(node.verifyFile(file, { keys, oneOf: { root: [] } }), { code: "public_inputs.length" });
  await assert.rejects(node.verifyFile(file, { keys, oneOf: { root: undefined } }), TypeError);
});

test("one proof covers many inputs", async () => {
  const inputs = [2, 3].map((count) => ({ ...INPUT, leaves: INPUT.leaves.slice(0, count) }));
  const task = await node.proveTogether("merkle", inputs, { priority: 9 });
  const alone = await node.prove("merkle", inputs[1]);
  assert.deepEqual([task.priority, task.together.length], [9, 2]);
  assert.deepEqual(task.together[1].public_inputs, alone.public_inputs);
  assert.notDeepEqual(task.together[0].public_inputs, alone.public_inputs);
  assert.equal(await node.isValid(task.circuit, task.public_inputs, await node.proof(task)), true);
  assert.equal((await node.togetherCircuit(alone.circuit, 2)).id, task.circuit);
  const wrong = { circuit: alone.circuit, inputs: [INPUT, { ...INPUT, leaf_index: "x" }] };
  await assert.rejects(node.submitTogether(wrong), /\/inputs\/1\/leaf_index/);
});

test("events end with the task", async () => {
  const { id } = await node.submit({ plugin: "merkle", input: INPUT });
  const states = [];
  for await (const event of node.events(id)) {
    assert.equal(event.task, id);
    states.push(event.state);
  }
  assert.equal(states.indexOf("done"), states.length - 1);
  await assert.rejects(node.events(`tsk_${"0".repeat(32)}`).next(), refusedWith("task.unknown"));
});

test("a key is published and revoked", async () => {
  // A circuit of its own: what is revoked stays so.
  const params = { ...plugin.default_params, depth: 6 };
  const circuit = (await node.register("merkle", { params })).id;
  const task = await node.wait((await node.submit({ circuit, input: INPUT })).id);
  const proof = await node.proof(task.id);
  const published = await node.publishKey("typescript-key", circuit);
  const current = published.versions.at(-1);
  assert.equal(current.state, "current");
  assert.deepEqual(await node.verifyingKey("typescript-key"), published);
  assert.ok((await node.verifyingKeys()).keys.some((key) => key.name === "typescript-key"));
  assert.equal((await node.circuitKey(circuit)).key_digest, current.key_digest);
  assert.equal((await node.verify(circuit, task.public_inputs, proof)).valid, true);
  assert.equal((await node.revokeVerifyingKey(circuit, "a trial")).revoked.reason, "a trial");
  const verdict = await node.verify(circuit, task.public_inputs, proof);
  assert.deepEqual([verdict.valid, verdict.revoked.reason], [false, "a trial"]);
});

test("a proof comes as one file with its receipt", async () => {
  const task = await node.prove("merkle", INPUT);
  const file = JSON.parse(await node.proofFile(task));
  assert.equal(file.format, "aureole-proof/1");
  assert.equal(file.receipt.index, task.receipt.leaf);
});

test("a proof has its receipt in the log", async () => {
  const task = await node.prove("merkle", INPUT);
  assert.ok(await node.receipt(task.id));
  const [origin, lines, root] = (await node.checkpoint()).split("\n");
  const [leaf, size] = [task.receipt.leaf, Number(lines)];
  assert.ok(size > leaf);
  assert.ok((await node.logKey()).startsWith(`${origin}+`));
  const proof = await node.inclusion(leaf, { size });
  assert.deepEqual([proof.of, proof.size], [leaf, size]);
  assert.equal(Buffer.from(proof.root, "hex").toString("base64"), root);
  assert.equal((await node.consistency(leaf + 1)).of, leaf + 1);
  assert.equal((await node.tile(`0/000.p/${size}`)).length, 32 * size);
});

test("tenants, keys and quotas are administered", async () => {
  const name = `typescript-${Date.now()}`;
  const tenant = await node.putTenant(name, { weight: 50, quotas: { live_tasks: 0 } });
  assert.deepEqual([tenant.weight, tenant.quotas.live_tasks], [50, 0]);
  assert.deepEqual(await node.tenant(name), tenant);
  assert.ok((await node.tenants()).some((each) => each.id === name));
  const expires_at = new Date(Date.now() + 86_400_000);
  const made = await node.createKey({ tenant: name, role: "submitter", label: "of a test", expires_at });
  const theirs = client(made.secret, { retries: 0 });
  const { tenant: whose, role } = await theirs.me();
  assert.deepEqual([whose, role], [name, "submitter"]);
  assert.deepEqual((await node.keys({ tenant: name })).map((key) => key.id), [made.key.id]);
  await assert.rejects(theirs.tenants(), refusedWith("access.forbidden"));
  await node.preflightPlugin("merkle", { tenants: [name] });
  await assert.rejects(node.preflightPlugin("merkle", { tenants: ["nobody"] }), refusedWith("tenant.unknown"));
  assert.equal((await node.configurePlugin("merkle", { naming: "pinned", use_only: true })).naming, "pinned");
  assert.equal((await node.pluginSettings("merkle")).use_only, true);
  await node.share("merkle", { visibility: "shared", with: [name] });
  await assert.rejects(theirs.component("merkle"), refusedWith("plugin.use_only"));
  assert.equal((await theirs.keepCircuit((await theirs.plugin("merkle")).default_circuit)).state, "ready");
  assert.ok(Array.isArray(await theirs.ceremonies()));
  assert.equal((await theirs.plugin("merkle")).name, "merkle");
  await assert.rejects(theirs.submit({ plugin: "merkle", input: INPUT }), refusedWith("quota.live_tasks"));
  await node.share("merkle", { visibility: "private" });
  await assert.rejects(theirs.plugin("merkle"), AureoleError);
  assert.equal((await node.usage(name)).live_tasks, 0);
  assert.equal((await node.bill({ before: "2020-01-01", tenant: name })).end, "2020-01-01T00:00:00.000Z");
  assert.deepEqual(await node.apiKey(made.key.id), made.key);
  assert.ok((await node.revokeKey(made.key.id)).revoked_at);
  await assert.rejects(theirs.me(), (error) => error.status === 401);
  const acts = (await node.audit()).acts.filter((act) => act.tenant === name).map((act) => act.act);
  assert.deepEqual(new Set(acts), new Set(["tenant_put", "key_created", "key_revoked"]));
});

test("a task is found by its label, has the public inputs of its check, and is erased", async () => {
  const order = `${crypto.randomUUID()} & = +ü`;
  const task = await node.prove("merkle", INPUT, { labels: { order } });
  assert.deepEqual(task.labels, { order });
  assert.deepEqual((await node.check(task.circuit, INPUT)).public_inputs, task.public_inputs);
  const found = async () => (await node.tasks({ label: `order=${order}` })).tasks.map((each) => each.id);
  assert.deepEqual(await found(), [task.id]);
  assert.ok((await node.erase(task)).erased_at);
  assert.deepEqual(await found(), []);
  await assert.rejects(node.proof(task), refusedWith("task.erased"));
});

test("the node and its workers are well", async () => {
  assert.equal(await node.live(), true);
  assert.equal((await node.ready()).ready, true);
  assert.ok((await node.workers()).every((worker) => worker.joined));
  const { cluster } = await node.overview();
  assert.ok(cluster.members.some((member) => member.leader && member.id === cluster.leader));
  await assert.rejects(node.trustWorker("nobody"), refusedWith("worker.unknown"));
  assert.equal((await node.error("worker.unknown")).status, 404);
  assert.ok((await node.errors()).some((each) => each.code === "task.unknown"));
  assert.equal((await node.plugin(`merkle@${plugin.version}`)).name, "merkle");
  assert.ok((await node.explain((await node.prove("merkle", INPUT)).id)).summary);
});

test("what is not there is not retired, and a webhook ends", async () => {
  for (const unknown of ["0".repeat(64), "merkle@9.9.9"]) {
    await assert.rejects(node.retire(unknown), refusedWith("plugin.unknown"));
  }
  // Nobody listens there.
  const hook = await node.createWebhook("http://127.0.0.1:9/", { events: ["task.done"] });
  assert.match(hook.secret, /^whsec_/);
  const known = async () => (await node.webhooks()).some((each) => each.id === hook.id);
  assert.equal(await known(), true);
  assert.equal((await node.webhook(hook.id)).secret, undefined);
  const rotated = await node.rotateWebhookSecret(hook.id);
  assert.notEqual(rotated.secret, hook.secret);
  assert.ok(rotated.previous_secret_until);
  assert.equal((await node.testWebhook(hook.id)).delivered, false);
  assert.deepEqual(await node.deliveries(hook.id), []);
  await assert.rejects(node.replay(hook.id, `tsk_${"0".repeat(32)}`), AureoleError);
  await node.deleteWebhook(hook.id);
  assert.equal(await known(), false);
});

test("each operation of the API was asked for above, or is absent by name", async () => {
  const { paths } = await (await fetch(`${url}/openapi.json`)).json();
  const places = [...asked].map((each) => each.split(" "));
  const lacking = [];
  for (const [path, operations] of Object.entries(paths)) {
    const form = new RegExp(`^${path.replaceAll("{tile}", ".+").replaceAll(/\{\w+\}/g, "[^/]+")}$`);
    // A path without a parameter is meant before one that it would fit too.
    const fits = (place) => place === path || (paths[place] === undefined && form.test(place));
    for (const [method, { operationId }] of Object.entries(operations)) {
      const known = places.some(([verb, place]) => verb === method.toUpperCase() && fits(place));
      if (!known && !(operationId in ABSENT)) lacking.push(operationId);
    }
  }
  assert.deepEqual(lacking, []);
});

/** A server that gives each connection the next answer; "" breaks off. */
async function script(t, ...answers) {
  const heads = [];
  const server = createServer((stream) => {
    const answer = answers[heads.length];
    let request = "";
    stream.on("data", (data) => {
      request += data;
      const [head, body] = request.split("\r\n\r\n");
      const length = /^content-length: (\d+)$/im.exec(head)?.[1] ?? 0;
      if (body === undefined || Buffer.byteLength(body) < length) return;
      heads.push(request);
      stream.end(answer);
    });
    stream.on("error", () => {});
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  return [`http://127.0.0.1:${server.address().port}`, heads];
}

const answer = (status, body, fields = "") =>
  `HTTP/1.1 ${status} X\r\nconnection: close\r\ncontent-length: ${body.length}\r\n${fields}\r\n${body}`;

test("a submission is made again under one key", async (t) => {
  const busy = answer(503, '{"code":"node.busy","status":503}');
  const [at, heads] = await script(t, "", busy, answer(202, '{"id":"tsk_1","state":"queued"}'));
  const client = new Aureole(at, { key: "aur_k" });
  assert.equal((await client.submit({ plugin: "merkle", input: {} })).id, "tsk_1");
  const keys = heads.map((head) => /^idempotency-key: (\w{32})\r$/im.exec(head)[1]);
  assert.equal(new Set(keys).size, 1);
  assert.ok(heads.every((head) => /^authorization: Bearer aur_k\r$/im.test(head)));
});

test("an integer of any size keeps its digits", async (t) => {
  const [at, heads] = await script(t, answer(202, '{"id":"tsk_1"}'));
  const input = [2n ** 53n + 1n, 2n ** 64n - 1n, -(2n ** 63n), 2n ** 64n, 5, 0.5, "é", null, undefined];
  await new Aureole(at).submit({ plugin: "range", input, deadline: new Date(0) });
  const written = '[9007199254740993,18446744073709551615,-9223372036854775808,"18446744073709551616",5,0.5,"é",null,null]';
  const body = heads[0].split("\r\n\r\n")[1];
  assert.equal(body, `{"plugin":"range","input":${written},"deadline":"1970-01-01T00:00:00.000Z"}`);
});

test("what a proxy answers for a node is asked again where that changes nothing", async (t) => {
  const proxy = (status) => answer(status, "<html>");
  const [at, heads] = await script(t, proxy(502), proxy(504), answer(202, '{"id":"tsk_1"}'));
  assert.equal((await new Aureole(at).submit({ plugin: "merkle", input: {} })).id, "tsk_1");
  assert.equal(heads.length, 3);
  const [other, once] = await script(t, proxy(502));
  await assert.rejects(new Aureole(other).testWebhook("whk_1"), (error) => error.status === 502);
  assert.equal(once.length, 1);
});

test("a long wait takes several calls, none longer than proxies let it be", async (t) => {
  const goesOn = answer(202, '{"state":"inspecting"}');
  const [at, heads] = await script(t, goesOn, goesOn, answer(200, '{"state":"ready"}'));
  const plugin = await new Aureole(at).upload(new Uint8Array(1), { wait: 600_000 });
  assert.equal(plugin.state, "ready");
  assert.deepEqual(heads.map((head) => /wait=(\d+)ms/.exec(head)[1]), ["45000", "45000", "45000"]);
});

test("events go on where they broke off", async (t) => {
  const first = 'id: a\nevent: task\ndata: {"state":"running"}\n\n: alive\n\nevent: stopping\ndata: {}\n\n';
  const second = 'id: b\nevent: task\ndata: {"state":"done"}\n\n';
  const busy = answer(503, '{"code":"node.busy","status":503}');
  const [at, heads] = await script(t, "", answer(200, first), busy, answer(200, second));
  const states = [];
  for await (const event of new Aureole(at).events("tsk_1")) states.push(event.state);
  assert.deepEqual(states, ["running", "done"]);
  assert.deepEqual(heads.map((head) => /^last-event-id: a\r$/im.test(head)), [false, false, true, true]);
  const gone = 'event: problem\ndata: {"code":"task.unknown","status":404}\n\n';
  const [other] = await script(t, answer(200, gone));
  await assert.rejects(new Aureole(other).events("tsk_1").next(), refusedWith("task.unknown"));
});

test("a key whose answer is lost is asked for by the same name", async (t) => {
  const [at, heads] = await script(t, "", answer(201, '{"key":{"id":"aur_1"},"secret":"aur_1_2"}'));
  assert.equal((await new Aureole(at).createKey({ tenant: "acme", role: "author" })).secret, "aur_1_2");
  const names = heads.map((head) => /^idempotency-key: (\w{32})\r$/im.exec(head)[1]);
  assert.equal(names.length, 2);
  assert.equal(names[0], names[1]);
});

test("a test event is not sent twice", async (t) => {
  const [at, heads] = await script(t, "");
  await assert.rejects(new Aureole(at).testWebhook("whk_1"), refusedWith(undefined));
  assert.equal(heads.length, 1);
});

test("a redirect is not followed", async (t) => {
  const [at, heads] = await script(t, answer(302, "", "location: /elsewhere\r\n"));
  await assert.rejects(new Aureole(at, { key: "aur_k" }).plugins(), AureoleError);
  assert.equal(heads.length, 1);
});

test("a node that does not answer is given up on", async (t) => {
  const server = createServer(() => {});
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const at = `http://127.0.0.1:${server.address().port}`;
  await assert.rejects(new Aureole(at, { timeout: 50, retries: 1 }).plugins(), /not within 50 ms/);
});

test("a browser's fetch and streams do", async () => {
  const told = 'id: a\nevent: task\ndata: {"state":"done"}\n\n';
  /** Refuses to be a method, as a browser's does, and gives streams that no `for await` goes through. */
  function fetch(at) {
    if (this !== undefined) throw new TypeError("Illegal invocation");
    const made = new Response(at.endsWith("/events") ? told : '{"plugins":[]}');
    Object.defineProperty(made.body, Symbol.asyncIterator, { value: undefined });
    return Promise.resolve(made);
  }
  const client = new Aureole("http://localhost", { fetch, retries: 0 });
  assert.deepEqual(await client.plugins(), []);
  for await (const event of client.events("tsk_1")) assert.equal(event.state, "done");
});

test("only an address of a node is taken", () => {
  for (const bad of ["", "localhost", "file:///etc/passwd", "http://a/api/v1", "http://a/?x", "http://u:p@a"]) {
    assert.throws(() => new Aureole(bad), TypeError, bad);
  }
});

test("a signature binds id, time and body", async () => {
  const key = Buffer.alloc(32, 7);
  const body = '{"type":"task.done"}';
  const secret = `whsec_${key.toString("base64")}`;
  const tag = createHmac("sha256", key).update(`evt_1.1700000000.${body}`).digest("base64");
  const headers = {
    "webhook-id": "evt_1",
    "webhook-timestamp": "1700000000",
    "webhook-signature": `v1,AAAA v1,${tag}`,
  };
  const now = 1_700_000_010_000;
  assert.deepEqual(await verifyWebhook(secret, headers, body, { now }), { type: "task.done" });
  const event = await verifyWebhook(secret, new Headers(headers), Buffer.from(body), { now });
  assert.deepEqual(event, { type: "task.done" });
  const ofNode = { ...headers, ":path": "/ends", "set-cookie": ["a", "b"], via: undefined };
  assert.deepEqual(await verifyWebhook(secret, ofNode, body, { now }), { type: "task.done" });
  const other = `whsec_${Buffer.alloc(32, 8).toString("base64")}`;
  for (const [given, fields, text, at] of [
    [secret, headers, body, now + 1_000_000],
    [secret, headers, `${body} `, now],
    [secret, { ...headers, "webhook-id": "evt_2" }, body, now],
    [secret, {}, body, now],
    [other, headers, body, now],
    ["x", headers, body, now],
  ]) {
    await assert.rejects(verifyWebhook(given, fields, text, { now: at }), AureoleError);
  }
});
