/**
 * A client of an Aureole node: proofs of sandboxed halo2 circuits.
 *
 * This module needs no other package, only `fetch` and Web Crypto, as Node 26, Deno, Bun and
 * browsers have them. `aureole.d.mts` has the types. Errors are thrown as `AureoleError` with a stable code.
 *
 * The client retries only calls that are safe to repeat: reads, registrations, cancels, erasures, and submissions,
 * because each has an idempotency key.
 */

import { bytesOf, claim, elements, hex, idOf, known, only, pluginPath, quoted, text } from "./src/encode.mjs";
import { AureoleError, BadResponse, InvalidSignature, TaskFailed, TaskUnfinished } from "./src/errors.mjs";
import { Following, hasEnded } from "./src/following.mjs";
import { Http } from "./src/http.mjs";
import { snarkjsOf } from "./src/snarkjs.mjs";

export {
  AureoleError,
  BadResponse,
  Conflict,
  ConnectionFailed,
  Forbidden,
  InvalidRequest,
  InvalidSignature,
  NotFound,
  RateLimited,
  ServerError,
  TaskFailed,
  TaskUnfinished,
  TimedOut,
  Unauthenticated,
} from "./src/errors.mjs";

/** The timeout of calls that do long work before they answer. */
const WORK_MAX = 60_000;
const PROVE_OPTIONS = ["params", "circuit", "priority", "deadline", "labels", "idempotencyKey", "within"];

/** A client of one node. */
export class Aureole {
  #http;

  constructor(url, options) {
    if (url?.constructor === Object && options === undefined) [url, options] = [undefined, url];
    this.#http = new Http(url, only(options, "key", "timeout", "retries", "plainHttp", "fetch"));
  }

  get snarkjs() {
    return snarkjsOf(this);
  }

  // Plugins and circuits

  async plugins() {
    return (await this.#http.json("GET", "/plugins")).plugins;
  }

  async versions(plugin) {
    return (await this.#http.json("GET", `/plugins/${quoted(plugin)}/versions`)).plugins;
  }

  async plugin(plugin, options) {
    const { wait = 0, signal } = known(options, "wait");
    return this.#http.json("GET", `/plugins/${pluginPath(plugin)}`, { wait, signal });
  }

  async upload(component, options) {
    const { wait = 60_000, signature, signal } = known(options, "wait", "signature");
    if (typeof component === "string") throw new TypeError("the component must be bytes: read the file first");
    const headers = { "content-type": "application/wasm" };
    if (signature !== undefined) headers["aureole-signature"] = signature;
    return this.#http.registered("/plugins", { raw: component, headers, wait, signal });
  }

  async share(plugin, sharing) {
    return this.#http.json("PUT", `/plugins/${quoted(plugin)}/visibility`, { body: sharing });
  }

  async pluginSettings(plugin) {
    return this.#http.json("GET", `/plugins/${quoted(plugin)}/settings`);
  }

  async configurePlugin(plugin, change) {
    return this.#http.json("PUT", `/plugins/${quoted(plugin)}/settings`, { body: change });
  }

  async preflightPlugin(plugin, plan) {
    await this.#http.call("POST", `/plugins/${quoted(plugin)}/preflight`, { body: plan });
  }

  async retire(plugin) {
    return this.#http.json("DELETE", `/plugins/${pluginPath(plugin)}`);
  }

  async register(plugin, options) {
    const { params, wait = 60_000, signal } = known(options, "params", "wait");
    return this.#http.registered("/circuits", { body: { plugin, params }, wait, signal });
  }

  async togetherCircuit(circuit, inputs, options) {
    const { wait = 60_000, signal } = known(options, "wait");
    return this.#http.registered(`/circuits/${quoted(circuit)}/together`, { body: { inputs }, wait, signal });
  }

  async circuit(circuit, options) {
    const { wait = 0, signal } = known(options, "wait");
    return this.#http.json("GET", `/circuits/${quoted(circuit)}`, { wait, signal });
  }

  async keepCircuit(circuit) {
    return this.#http.json("POST", `/circuits/${quoted(circuit)}/keep`);
  }

  async ceremonies() {
    return (await this.#http.json("GET", "/ceremonies")).ceremonies;
  }

  async circuitIr(circuit) {
    return this.#http.call("GET", `/circuits/${quoted(circuit)}/ir`);
  }

  async component(plugin) {
    return this.#http.call("GET", `/plugins/${quoted(plugin)}/component`);
  }

  async circuitSetup(circuit) {
    return this.#http.call("GET", `/circuits/${quoted(circuit)}/setup`);
  }

  async drawing(circuit) {
    return this.#http.json("GET", `/circuits/${quoted(circuit)}/drawing`);
  }

  async contract(circuit) {
    return this.#http.json("GET", `/circuits/${quoted(circuit)}/contract`);
  }

  async check(circuit, input, options) {
    const { reveal = false, signal } = known(options, "reveal");
    const path = `/circuits/${quoted(circuit)}/check`;
    const report = await this.#http.json("POST", path, { body: { input, reveal }, patience: WORK_MAX, signal });
    return { ...report, failures: report.failures ?? [], more: report.more ?? 0 };
  }

  // Verifying keys

  async circuitKey(circuit) {
    return this.#http.json("GET", `/circuits/${quoted(circuit)}/key`);
  }

  verifyingKeys() {
    return this.#http.json("GET", "/verifying-keys");
  }

  async verifyingKey(name) {
    return this.#http.json("GET", `/verifying-keys/${quoted(name)}`);
  }

  async publishKey(name, circuit) {
    return this.#http.json("PUT", `/verifying-keys/${quoted(name)}`, { body: { circuit: idOf(circuit) } });
  }

  async revokeVerifyingKey(circuit, reason) {
    return this.#http.json("POST", `/circuits/${quoted(circuit)}/revocation`, { body: { reason }, patience: WORK_MAX });
  }

  // Tasks

  async submit(request, options) {
    const { idempotencyKey, signal } = known(options, "idempotencyKey");
    // The node refuses a field that it does not know.
    const body = { ...request, circuit: request.circuit && idOf(request.circuit) };
    return this.#http.json("POST", "/tasks", { body, key: idempotencyKey ?? freshKey(), signal });
  }

  async submitAll(tasks, options) {
    const { idempotencyKey, signal } = known(options, "idempotencyKey");
    const call = { body: { tasks }, key: idempotencyKey ?? freshKey(), patience: WORK_MAX, signal };
    return (await this.#http.json("POST", "/tasks:batch", call)).items;
  }

  async submitTogether(request, options) {
    const { idempotencyKey, signal } = known(options, "idempotencyKey");
    const body = { ...request, circuit: request.circuit && idOf(request.circuit) };
    const call = { body, key: idempotencyKey ?? freshKey(), patience: WORK_MAX, signal };
    return this.#http.json("POST", "/tasks:together", call);
  }

  async task(task, options) {
    const { wait = 0, signal } = known(options, "wait");
    return this.#http.json("GET", `/tasks/${quoted(task)}`, { wait, signal });
  }

  async tasks(filter = {}) {
    return this.#http.json("GET", "/tasks", { query: filter });
  }

  async *allTasks(filter = {}) {
    let before = filter.before;
    do {
      const page = await this.tasks({ ...filter, before });
      yield* page.tasks;
      before = page.next;
    } while (before !== undefined);
  }

  /** The task after every change, until it has ended. */
  async *watch(task, options) {
    yield* new Following(this.#http, task, known(options, "within")).watch();
  }

  /** The task's progress, from the node's events, until it has ended. */
  async *events(task, options) {
    yield* new Following(this.#http, task, known(options, "within")).events();
  }

  async wait(task, options) {
    return new Following(this.#http, task, known(options, "within")).wait();
  }

  async prove(plugin, input, options) {
    const { within, signal, idempotencyKey, ...request } = known(options, ...PROVE_OPTIONS);
    const submitted = await this.submit({ plugin, input, ...request }, { idempotencyKey, signal });
    return this.#proved(submitted, { within, signal });
  }

  async proveTogether(plugin, inputs, options) {
    const { within, signal, idempotencyKey, ...request } = known(options, ...PROVE_OPTIONS);
    const submitted = await this.submitTogether({ plugin, inputs, ...request }, { idempotencyKey, signal });
    return this.#proved(submitted, { within, signal });
  }

  async cancel(task) {
    return this.#http.json("DELETE", `/tasks/${quoted(task)}`);
  }

  async erase(task) {
    return this.#http.json("POST", `/tasks/${quoted(task)}/erase`);
  }

  async explain(task) {
    return this.#http.json("GET", `/tasks/${quoted(task)}/explain`);
  }

  async proofFile(task) {
    return text(await this.#http.call("GET", `/tasks/${quoted(task)}/bundle`));
  }

  async proof(task) {
    const found = await this.task(task);
    // The node refuses an erased task's proof with `task.erased`.
    if (!found.proof && !found.erased_at) {
      if (hasEnded(found)) throw new TaskFailed(found);
      const message = `the task ${found.id} is ${found.state} and has no proof yet: call wait first`;
      throw new TaskUnfinished(message, { taskId: found.id, task: found });
    }
    const proof = await this.#http.call("GET", `/tasks/${quoted(task)}/proof`);
    const digest = hex(new Uint8Array(await crypto.subtle.digest("SHA-256", proof)));
    if (digest !== found.proof.digest) {
      throw new BadResponse(`the proof has the digest ${digest}, expected ${found.proof.digest}`);
    }
    return proof;
  }

  async verify(circuit, publicInputs, proof) {
    const body = { circuit: idOf(circuit), ...claim(publicInputs, proof) };
    return this.#http.json("POST", "/proofs/verify", { body });
  }

  async isValid(circuit, publicInputs, proof) {
    return (await this.verify(circuit, publicInputs, proof)).valid === true;
  }

  async verifyAll(circuit, proofs) {
    const claims = Array.from(proofs, ([publicInputs, proof]) => claim(publicInputs, proof));
    const body = { circuit: idOf(circuit), proofs: claims };
    return this.#http.json("POST", "/proofs/verify:batch", { body, patience: WORK_MAX });
  }

  async verifyFile(file, expected) {
    const { circuit, key, keys, keyName, publicInputs = {}, oneOf, signal } =
      only(expected, "circuit", "key", "keys", "keyName", "publicInputs", "oneOf", "signal");
    const empty = Object.keys(expected).find((name) => name !== "signal" && (expected[name] ?? null) === null);
    if (empty) throw new TypeError(`${empty} has no value, so it would check nothing: give one, or leave the option out`);
    // JSON would leave such a name out, and then any value would pass.
    const unset = Object.keys(publicInputs).find((name) => publicInputs[name] === undefined);
    if (unset !== undefined) throw new TypeError(`the expected public input "${unset}" is undefined`);
    if (oneOf !== undefined && Object.prototype.toString.call(oneOf) !== "[object Object]") {
      throw new TypeError("oneOf must be an object, such as { root: [newest, previous] }");
    }
    const unlisted = Object.keys(oneOf ?? {}).find((name) => !Array.isArray(oneOf[name]));
    if (unlisted !== undefined) throw new TypeError(`oneOf.${unlisted} must be an array of the values to accept`);
    const body = {
      file: ArrayBuffer.isView(file) || file instanceof ArrayBuffer ? text(file) : file,
      circuit: circuit === undefined ? undefined : idOf(circuit),
      key,
      keys,
      key_name: keyName,
      public_inputs: elements(publicInputs),
      one_of: oneOf && elements(oneOf),
    };
    return this.#http.json("POST", "/proofs/verify:file", { body, patience: WORK_MAX, signal });
  }

  // Receipts. `aureole receipts` and other readers of C2SP logs can check these answers.

  async receipt(task) {
    return this.#http.json("GET", `/tasks/${quoted(task)}/receipt`);
  }

  async checkpoint() {
    return text(await this.#http.call("GET", "/log/checkpoint"));
  }

  async logKey() {
    return text(await this.#http.call("GET", "/log/key")).trim();
  }

  async inclusion(index, options) {
    const { size, signal } = known(options, "size");
    return this.#http.json("GET", "/log/inclusion", { query: { index, size }, signal });
  }

  async consistency(from, options) {
    const { to, signal } = known(options, "to");
    return this.#http.json("GET", "/log/consistency", { query: { from, to }, signal });
  }

  async tile(path) {
    return this.#http.call("GET", `/log/tile/${path.split("/").map(quoted).join("/")}`);
  }

  // Webhooks

  async createWebhook(url, options) {
    const { events, publicInputs = false, signal } = known(options, "events", "publicInputs");
    const body = { url, events, public_inputs: publicInputs };
    return this.#http.json("POST", "/webhooks", { body, key: freshKey(), signal });
  }

  async webhooks() {
    return (await this.#http.json("GET", "/webhooks")).webhooks;
  }

  async webhook(webhook) {
    return this.#http.json("GET", `/webhooks/${quoted(webhook)}`);
  }

  async deleteWebhook(webhook) {
    await this.#http.call("DELETE", `/webhooks/${quoted(webhook)}`, { again: false });
  }

  async rotateWebhookSecret(webhook) {
    return this.#http.json("POST", `/webhooks/${quoted(webhook)}/secret`, { body: {} });
  }

  async testWebhook(webhook) {
    return this.#http.json("POST", `/webhooks/${quoted(webhook)}/test`, { body: {}, again: false });
  }

  async deliveries(webhook) {
    return (await this.#http.json("GET", `/webhooks/${quoted(webhook)}/deliveries`)).deliveries;
  }

  async replay(webhook, task) {
    const path = `/webhooks/${quoted(webhook)}/deliveries/${quoted(task)}/replay`;
    return this.#http.json("POST", path, { body: {} });
  }

  // Tenants, keys and workers: for administrators, except `me`

  me() {
    return this.#http.json("GET", "/me");
  }

  async tenants() {
    return (await this.#http.json("GET", "/admin/tenants")).tenants;
  }

  async tenant(tenant) {
    return this.#http.json("GET", `/admin/tenants/${quoted(tenant)}`);
  }

  async putTenant(tenant, change = {}) {
    return this.#http.json("PUT", `/admin/tenants/${quoted(tenant)}`, { body: change });
  }

  async usage(tenant) {
    return this.#http.json("GET", `/admin/tenants/${quoted(tenant)}/usage`);
  }

  async bill(options) {
    const { signal, ...query } = known(options, "since", "before", "tenant");
    return this.#http.json("GET", "/admin/bill", { query, signal });
  }

  async keys(options) {
    const { tenant, signal } = known(options, "tenant");
    return (await this.#http.json("GET", "/admin/keys", { query: { tenant }, signal })).keys;
  }

  async createKey(request) {
    return this.#http.json("POST", "/admin/keys", { body: request, key: freshKey() });
  }

  async apiKey(key) {
    return this.#http.json("GET", `/admin/keys/${quoted(key)}`);
  }

  async revokeKey(key) {
    return this.#http.json("DELETE", `/admin/keys/${quoted(key)}`);
  }

  async audit(page = {}) {
    return this.#http.json("GET", "/admin/audit", { query: page });
  }

  /** The state of the cluster: queue, tenants, workers and coordinators. */
  overview() {
    return this.#http.json("GET", "/admin/overview");
  }

  async workers() {
    return (await this.#http.json("GET", "/workers")).workers;
  }

  async trustWorker(worker) {
    return (await this.#http.json("DELETE", `/workers/${quoted(worker)}/quarantine`)).workers;
  }

  // The node

  async errors() {
    return (await this.#http.json("GET", "/errors")).errors;
  }

  async error(code) {
    return this.#http.json("GET", `/errors/${quoted(code)}`);
  }

  async live() {
    return this.#http.document(await this.#http.once("GET", "/health/live", {})).live;
  }

  async ready() {
    try {
      return this.#http.document(await this.#http.once("GET", "/health/ready", {}));
    } catch (error) {
      if (error instanceof AureoleError && error.status === 503 && error.problem) {
        return error.problem;
      }
      throw error;
    }
  }

  /** Waits for a submitted task, and throws if it has no proof. */
  async #proved(submitted, following) {
    const task = await this.wait(submitted, following);
    if (task.state !== "done") throw new TaskFailed(task);
    return task;
  }
}

/**
 * Checks the signature of a webhook event and returns the event. `headers` is a `Headers`, or an object of a request's
 * fields, such as Node's; `body` its bytes or text as they came. The caller ignores an event whose
 * `webhook-id` it has already seen.
 */
export async function verifyWebhook(secret, headers, body, options) {
  const { tolerance = 300_000, now = Date.now() } = only(options, "tolerance", "now");
  // Some other fields are invalid in a `Headers`, such as HTTP/2's `:path`.
  const given = headers[Symbol.iterator] ? [...headers] : Object.entries(headers);
  const fields = new Headers(given.filter(([name]) => /^webhook-/i.test(name)));
  const id = fields.get("webhook-id");
  const stamp = fields.get("webhook-timestamp");
  const signatures = fields.get("webhook-signature");
  if (id === null || signatures === null || !/^\d+$/.test(stamp ?? "")) {
    throw new InvalidSignature("the request has no signature");
  }
  if (Math.abs(now - Number(stamp) * 1000) > tolerance) {
    throw new InvalidSignature("the signature is too old, or one of the clocks is wrong");
  }
  if (!secret.startsWith("whsec_")) throw new AureoleError("a webhook's secret must begin with whsec_");
  const bytes = typeof body === "string" ? new TextEncoder().encode(body) : bytesOf(body);
  if (!bytes) throw new TypeError("the body must be bytes or text as it arrived: the signature does not fit parsed JSON");
  const head = new TextEncoder().encode(`${id}.${stamp}.`);
  const signed = new Uint8Array(head.length + bytes.length);
  signed.set(head);
  signed.set(bytes, head.length);
  const algorithm = { name: "HMAC", hash: "SHA-256" };
  const raw = fromBase64(secret.slice("whsec_".length));
  const key = await crypto.subtle.importKey("raw", raw, algorithm, false, ["verify"]);
  for (const signature of signatures.split(" ")) {
    if (!signature.startsWith("v1,")) continue;
    let tag;
    try {
      tag = fromBase64(signature.slice("v1,".length));
    } catch {
      continue;
    }
    if (await crypto.subtle.verify("HMAC", key, tag, signed)) return JSON.parse(text(bytes));
  }
  throw new InvalidSignature("the signature is invalid for this secret");
}

const freshKey = () => hex(crypto.getRandomValues(new Uint8Array(16)));
const fromBase64 = (encoded) => Uint8Array.from(atob(encoded), (char) => char.charCodeAt(0));
