// @ts-check
// Verifies Aureole's proof files in browsers and Node. A worker has one call at a time, and keeps its keys for later calls.

/** @import { Answer, Options, ProofFile, Verdict } from "./types.js" */
/** @typedef {{ packed: Uint8Array, recipient: unknown[], files: Uint8Array[] }} Job */
/** @typedef {{ worker: Worker | import("node:worker_threads").Worker, script: string, packed: Uint8Array, timer?: NodeJS.Timeout }} Thread */

// Bundlers leave this alone, unlike an import of Node's modules.
const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;

// The global timers may be a test's fakes, or those of jsdom, which cannot let a process end.
const timers = node?.getBuiltinModule("node:timers") ?? globalThis;

/** A worker ends and frees its memory after so long without a call. Making a key again takes about a second. */
const IDLE_MILLISECONDS = 5 * 60_000;

/** The options that switch no check on. */
const HARMLESS_IF_UNSET = ["signal", "maxWork", "filesUrl", "ceremonies"];

/** The empty element of the page that takes a proof file. */
const PLACE = '<script type="text/plain" id="proof">';

/** @type {Record<string, () => Promise<Uint8Array>>} The files that inline.js has as a module. */
export const inlined = {};
/** @type {Record<string, URL>} The files that a bundler has copied for inline.js. */
export const copied = {};
/** @type {Map<string, Promise<Uint8Array>>} */
const loaded = new Map();
/** @type {{ createScriptURL(url: string): string } | undefined} */
let policy;
/** @type {Set<Thread>} The workers without a call, in the order of their last use. */
const idle = new Set();
/** The calls that have a worker. */
let running = 0;
/** @type {Set<() => void>} Each lets one call go on that waits for a worker. */
const waiting = new Set();

/**
 * Takes these bytes in place of the package's files.
 * @param {Uint8Array} module
 * @param {Uint8Array} worker
 */
export function useFiles(module, worker) {
  Object.assign(inlined, { "verifier.bin": async () => module, "worker.js": async () => worker });
  loaded.clear();
  idle.forEach(end);
}

/**
 * @param {ProofFile} file
 * @param {Options} [options]
 * @returns {Promise<Verdict>}
 */
export async function verify(file, options = {}) {
  // Such as a promise that was not awaited, whose checks would all be lost.
  if (Object.prototype.toString.call(options) !== "[object Object]") throw new TypeError("the options must be an object, such as { key }");
  for (const [name, value] of Object.entries(options)) {
    const isEmpty = value === undefined || value === null || (name === "logKeys" && /** @type {unknown[]} */ (value).length === 0);
    if (isEmpty && !HARMLESS_IF_UNSET.includes(name)) throw new TypeError(`\`${name}\` has no value, so it would check nothing: give one, or leave the option out`);
  }
  const { signal, published, keyFile, maxWork, filesUrl, ...wanted } = options;
  if (maxWork !== undefined && !(maxWork > 0)) throw new TypeError("`maxWork` must be a number of seconds above 0");
  const demands = recipientOf(wanted);
  const publishedFiles = published === undefined ? [] : [await bytesOf(published)];
  const keyFiles = keyFile === undefined ? undefined : await Promise.all([keyFile].flat().map(bytesOf));
  const recipient = [
    demands,
    publishedFiles[0]?.length,
    maxWork && Math.min(Math.ceil(maxWork), Number.MAX_SAFE_INTEGER),
    keyFiles?.map((bytes) => bytes.length),
  ];
  if (!node && !globalThis.Worker) throw new Error("no worker can start here: verify in a page, or in an extension's offscreen document");
  const job = { packed: await own("verifier.bin", filesUrl), recipient, files: [...publishedFiles, ...(keyFiles ?? []), await bytesOf(file)] };
  await takeTurn(signal);
  const answer = await ask(filesUrl, job, signal).finally(passTurn);
  if ("error" in answer) {
    throw new Error(answer.error + (answer.work ? `: if you expect so large a circuit, pass maxWork: ${answer.work}` : ""));
  }
  return answer.verdict;
}

/**
 * @param {string} page
 * @param {string | Uint8Array} file
 */
export function selfVerifyingPage(page, file) {
  const empty = `${PLACE}</script>`;
  if (!page.includes(empty)) throw new Error("this is not the verifier's page: get it from a node's /verify");
  const bytes = typeof file === "string" ? new TextEncoder().encode(file) : file;
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return page.replace(empty, () => `${PLACE}${base64}</script>`);
}

/**
 * A misspelt option would switch a check off, so it is an error.
 * @param {Omit<Options, "signal" | "published" | "keyFile" | "maxWork" | "filesUrl">} options
 */
function recipientOf({ key, keys, expect = {}, publicSignals, oneOf = {}, ceremonies, logKeys, ...other }) {
  const [unknown] = Object.keys(other);
  if (unknown) throw new TypeError(`unknown option \`${unknown}\`: use key, keys, keyFile, expect, publicSignals, oneOf, published, ceremonies, logKeys, maxWork, filesUrl or signal`);
  if (Object.prototype.toString.call(expect) !== "[object Object]") {
    throw new TypeError("`expect` must be an object, such as { lo: 18 }");
  }
  if (Object.prototype.toString.call(oneOf) !== "[object Object]") {
    throw new TypeError("`oneOf` must be an object, such as { root: [newest, previous] }");
  }
  if (Array.isArray(key)) throw new TypeError("`key` is one digest: pass a list as `keys`");
  // A list that failed to load must not fall back to the first-party keys.
  if (keys !== undefined && !Array.isArray(keys)) throw new TypeError("`keys` must be an array of digests");
  const expected = Object.entries(expect).map(([name, value]) => ({ name, value: written(value, `expect.${name}`) }));
  if (publicSignals !== undefined) {
    if (!Array.isArray(publicSignals)) throw new TypeError("`publicSignals` must be an array, as snarkjs has it");
    expected.push({ name: "*", value: written(publicSignals, "publicSignals") });
  }
  const lists = Object.entries(oneOf).map(([name, values]) => {
    if (!Array.isArray(values)) throw new TypeError(`\`oneOf.${name}\` must be an array of the values to accept`);
    return { name, values: Array.from(values, (value, index) => written(value, `oneOf.${name}[${index}]`)) };
  });
  return { key, keys, expect: expected, one_of: lists, ceremonies, log_keys: logKeys };
}

/**
 * One expected value as the verifier reads it.
 * @param {unknown} value
 * @param {string} option
 */
function written(value, option) {
  const elements = [value].flat();
  if (elements.some((one) => typeof one === "number" && !Number.isSafeInteger(one))) {
    throw new TypeError(`\`${option}\` is not an exact integer: pass a string or a bigint`);
  }
  if (elements.some((one) => one === undefined || one === null)) throw new TypeError(`\`${option}\` has no value`);
  // Without the space, the elements [1, 234, 567] would read as the amount 1,234,567.
  return elements.join(", ");
}

/** @param {ProofFile} file */
async function bytesOf(file) {
  // `instanceof` would not know a value from a frame or from jsdom.
  const kind = Object.prototype.toString.call(file).slice(8, -1);
  if (kind === "Blob" || kind === "File") return new Uint8Array(await /** @type {Blob} */ (file).arrayBuffer());
  if (kind === "ArrayBuffer") return new Uint8Array(/** @type {ArrayBuffer} */ (file));
  if (ArrayBuffer.isView(file)) return new Uint8Array(file.buffer, file.byteOffset, file.byteLength);
  return new TextEncoder().encode(typeof file === "string" ? file : JSON.stringify(file));
}

/** @type {(name: string, folder: Options["filesUrl"]) => string} */
function urlOf(name, folder) {
  if (folder) return String(folder).replace(/\/?$/, `/${name}`);
  if (name in copied) return String(copied[name]);
  // Some bundlers copy a file that they see in `new URL`. Only the worker may need that.
  const worker = new URL("./worker.js", import.meta.url);
  return String(name === "worker.js" ? worker : new URL(name, worker));
}

/** @type {(name: string, folder: Options["filesUrl"]) => Promise<Uint8Array>} Loads a file of this package, once. */
function own(name, folder) {
  const url = folder || !(name in inlined) ? urlOf(name, folder) : undefined;
  const key = url ?? `${name} from the bundle`;
  const bytes = loaded.get(key) ?? (url ? read(url) : inlined[name]());
  loaded.set(key, bytes);
  return bytes.catch((error) => {
    loaded.delete(key);
    throw new Error(`could not load ${key}: ${error.message}`);
  });
}

/** @param {string} url */
async function read(url) {
  if (node && !/^https?:/i.test(url)) return node.getBuiltinModule("node:fs/promises").readFile(url.startsWith("file:") ? new URL(url) : url);
  const response = await fetch(url);
  if (!response.ok) throw new Error(`status ${response.status}`);
  const bytes = new Uint8Array(await response.arrayBuffer());
  // Many servers return index.html for a missing file.
  if (/^\s*</.test(new TextDecoder().decode(bytes.subarray(0, 64)))) throw new Error("the server returned HTML");
  return bytes;
}

/**
 * Waits while each core has a call. More workers would only make the same keys again, in more memory.
 * @param {AbortSignal} [signal]
 */
async function takeTurn(signal) {
  signal?.throwIfAborted();
  const cores = node ? node.getBuiltinModule("node:os").availableParallelism() : globalThis.navigator?.hardwareConcurrency;
  // With two, one slow file does not hold up all others.
  if (running < Math.max(cores || 0, 2)) {
    running++;
    return;
  }
  await new Promise((resolve, reject) => {
    const proceed = () => {
      signal?.removeEventListener("abort", abort);
      resolve(undefined);
    };
    const abort = () => {
      waiting.delete(proceed);
      reject(signal?.reason);
    };
    waiting.add(proceed);
    signal?.addEventListener("abort", abort);
  });
}

function passTurn() {
  const [proceed] = waiting;
  if (waiting.delete(proceed)) proceed();
  else running--;
}

/** @type {(folder: Options["filesUrl"], job: Job, signal?: AbortSignal) => Promise<Answer>} */
async function ask(folder, job, signal) {
  // The last one has the most recent keys, and lets the others end.
  const kept = [...idle].filter((thread) => thread.packed === job.packed).pop();
  const answer = await (kept ? run(kept, job, signal) : inNewWorker(folder, job, signal));
  if (node || !("trapped" in answer)) return answer;
  // In WebKitGTK the module now and then traps on a file that it otherwise verifies. A verdict is never asked for twice.
  console.warn("aureole-verify repeats a failed call in a new worker: its module trapped");
  return inNewWorker(folder, job, signal);
}

/** @type {(folder: Options["filesUrl"], job: Job, signal?: AbortSignal) => Promise<Answer>} */
async function inNewWorker(folder, job, signal) {
  if (node) return run(new TextDecoder().decode(await own("worker.js", folder)), job, signal);
  const file = async () => run(urlOf("worker.js", folder), job, signal);
  const blob = async () => {
    const url = URL.createObjectURL(new Blob([(await own("worker.js", folder)).slice()], { type: "text/javascript" }));
    return run(url, job, signal).finally(() => URL.revokeObjectURL(url));
  };
  const failures = [];
  // A policy may forbid the blob. The file may be on another origin or lack a header, and a bundle may not have it.
  for (const way of "worker.js" in inlined && !folder ? [blob, file] : [file, blob]) {
    try {
      return await way();
    } catch (error) {
      signal?.throwIfAborted();
      failures.push(Object(error).message);
    }
  }
  const advice = "allow `worker-src blob:`, or pass a folder of your site with the package's files as `filesUrl`";
  throw new Error(`worker.js did not start (${failures.join("; ")}): ${advice}`);
}

/**
 * Runs the job. The worker is kept only after an answer that allows it, and never after an abort or a crash.
 * @param {Thread | string} where An idle worker, or the script for a new one: its address, or in Node its text.
 * @param {Job} job
 * @param {AbortSignal} [signal]
 * @returns {Promise<Answer>}
 */
async function run(where, job, signal) {
  signal?.throwIfAborted();
  const thread = typeof where === "string" ? start(where, job.packed) : where;
  wake(thread);
  let abort = () => {};
  try {
    /** @type {Answer} */
    const answer = await new Promise((resolve, reject) => {
      abort = () => reject(signal?.reason);
      signal?.addEventListener("abort", abort);
      listen(thread, resolve, reject);
      thread.worker.postMessage(job);
    });
    if (answer.reusable) rest(thread);
    else end(thread);
    return answer;
  } catch (error) {
    end(thread);
    throw error;
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

/** @type {(script: string, packed: Uint8Array) => Thread} */
function start(script, packed) {
  // Flags such as --input-type are for the main script only.
  const worker = node ? new (node.getBuiltinModule("node:worker_threads").Worker)(script, { execArgv: [], eval: true }) : construct(script);
  return { worker, script, packed };
}

/** @type {(thread: Thread, onAnswer: (answer: Answer) => void, onError: (error: unknown) => void) => void} Replaces the earlier listeners. */
function listen({ worker, script }, onAnswer, onError) {
  if ("on" in worker) {
    worker.removeAllListeners("message").removeAllListeners("error").on("message", onAnswer).on("error", onError);
    return;
  }
  worker.onmessage = (event) => onAnswer(event.data);
  worker.onerror = (event) => {
    event.preventDefault();
    onError(new Error(`${script}: ${event.message ?? "missing, or refused by the page's headers"}`));
  };
}

/**
 * Keeps a worker for later calls. In Node, it does not keep the process alive.
 * @param {Thread} thread
 */
function rest(thread) {
  const stop = () => end(thread);
  listen(thread, stop, stop);
  idle.add(thread);
  thread.timer = /** @type {NodeJS.Timeout} */ (timers.setTimeout(stop, IDLE_MILLISECONDS));
  if ("unref" in thread.worker) {
    thread.worker.unref();
    thread.timer.unref();
  }
}

/** @param {Thread} thread */
function wake(thread) {
  idle.delete(thread);
  timers.clearTimeout(thread.timer);
  if ("ref" in thread.worker) thread.worker.ref();
}

/** @param {Thread} thread */
function end(thread) {
  wake(thread);
  thread.worker.terminate();
}

/** @param {string} url */
function construct(url) {
  try {
    return new Worker(url);
  } catch (error) {
    // The page may require Trusted Types.
    if (error instanceof TypeError) policy ??= Object(globalThis).trustedTypes?.createPolicy("aureole-verify", { createScriptURL: String });
    if (!policy) throw error;
    return new Worker(policy.createScriptURL(url));
  }
}
