// @ts-check
// A worker with its threads, as the page sees it. Ending them is the only way to stop WebAssembly that runs.

import { AureoleError, CRASHED } from "./error.js";
import { inlined, node, own, shown, urlOf } from "./files.js";

/** @import { Problem } from "./error.js" */
/** @import { Limits, Stage } from "./types.js" */
/** @typedef {{ postMessage(message: unknown[]): void, terminate(): void, ref?(): void, unref?(): void }} Thread */

/** A node allows 30 seconds, and runs a plugin several times as fast as a phone does. */
const PLUGIN_TIMEOUT_MS = 120_000;
/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** Another script at the worker's address may never answer. */
const START_MS_MAX = 60_000;

/** @type {Map<string, string | URL>} The address that has worked for these options. */
const working = new Map();
/** @type {{ createScriptURL(url: string | URL): string } | undefined} */
let policy;

/** @param {unknown} cause */
function crashed(cause) {
  let message = `the prover stopped (${cause})`;
  if (/unsafe-eval|CSP/.test(message)) message += ": allow 'wasm-unsafe-eval' in the page's `script-src`";
  else if (/memory|unreachable|RangeError/i.test(message)) message += ": the device may lack memory for this circuit";
  else if (/CompileError|ReferenceError/.test(message)) message += ": it needs WebAssembly, and Safari 16.4, Chrome 108 or Firefox 114";
  return new AureoleError({ code: CRASHED, message });
}

export class Session {
  /** @type {((stage: Stage) => void) | undefined} */
  onStage;
  #limits;
  #ending = new AbortController();
  /** Aborted, with the reason, when the session has ended. */
  ended = this.#ending.signal;
  /** @type {Promise<Thread> | undefined} */
  #worker;
  /** @type {Thread[]} */
  #threads = [];
  /** @type {{ resolve: (value: never) => void, reject: (error: unknown) => void } | undefined} */
  #waiting;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /** @param {Limits} limits */
  constructor(limits) {
    this.#limits = limits;
  }

  started() {
    this.#worker ??= this.#start();
    return this.#worker;
  }

  /**
   * Runs a verb of worker.js. The caller makes one call at a time.
   * @template T
   * @param {unknown[]} request
   * @returns {Promise<T>}
   */
  async call(...request) {
    const worker = await this.started();
    this.ended.throwIfAborted();
    worker.ref?.();
    const answer = new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      worker.postMessage(request);
    });
    return answer.finally(() => worker.unref?.());
  }

  /** @param {unknown} reason */
  end(reason) {
    this.#ending.abort(reason);
    clearTimeout(this.#timer);
    for (const thread of this.#threads.splice(0)) thread.terminate();
    this.#waiting?.reject(reason);
  }

  async #start() {
    const receive = (/** @type {object} */ message) => this.#receive(message).catch((error) => this.end(error));
    const thread = await startWorker(receive, this.#limits);
    if (this.ended.aborted) thread.terminate();
    else this.#threads.push(thread);
    return thread;
  }

  /** @param {{ value?: never, problem?: Problem, crash?: string, stage?: Stage, pluginRuns?: boolean, thread?: unknown[] }} message */
  async #receive({ value, problem, crash, stage, pluginRuns, thread }) {
    if (this.ended.aborted) return;
    if (value !== undefined) this.#waiting?.resolve(value);
    if (problem) this.#waiting?.reject(new AureoleError(problem));
    if (stage) this.onStage?.(stage);
    if (thread) this.#start().then((it) => it.postMessage(["thread", ...thread])).catch((error) => this.end(crashed(error)));
    if (pluginRuns === false) clearTimeout(this.#timer);
    if (pluginRuns) {
      const limit = Math.min(this.#limits.pluginTimeoutMs ?? PLUGIN_TIMEOUT_MS, TIMER_MS_MAX);
      const message = `the plugin ran for more than ${limit} ms: raise \`pluginTimeoutMs\`, or prove on a node`;
      this.#timer = setTimeout(() => this.end(new AureoleError({ code: "plugin.timeout", message })), limit);
    }
    if (crash !== undefined) throw crashed(crash);
  }
}

/**
 * @param {(message: object) => void} onMessage A worker's failure arrives as `{ crash }`.
 * @param {Limits} limits
 * @returns {Promise<Thread>}
 */
async function startWorker(onMessage, limits) {
  if (node) {
    const source = new TextDecoder().decode(await own("worker.js", limits));
    // Flags such as --input-type are for the main script only.
    const thread = new (node.getBuiltinModule("node:worker_threads").Worker)(source, { execArgv: [], eval: true });
    thread.on("message", onMessage).on("error", (error) => onMessage({ crash: String(error) }));
    thread.unref();
    return thread;
  }
  const worker = await inBrowser(limits);
  worker.onmessage = (event) => onMessage(event.data);
  worker.onerror = worker.onmessageerror = (/** @type {Event} */ event) => onMessage({ crash: Object(event).message ?? event.type });
  return worker;
}

/** @param {Limits} limits */
async function inBrowser(limits) {
  if (!globalThis.Worker) {
    throw new AureoleError({ code: CRASHED, message: "no worker can start here: prove in a page, or in an extension's offscreen document" });
  }
  const key = `${limits.workerUrl} ${limits.filesUrl}`;
  const file = () => limits.workerUrl ?? urlOf("worker.js", limits);
  const blob = async () => URL.createObjectURL(new Blob([await own("worker.js", limits)], { type: "text/javascript" }));
  // A policy may forbid the blob. The file may be on another origin or lack a header, and a bundle may not have it.
  const ways = "worker.js" in inlined && !limits.workerUrl && !limits.filesUrl ? [blob, file] : [file, blob];
  const failures = new Set();
  for (const way of [() => working.get(key), ...ways]) {
    try {
      const url = await way();
      if (!url) continue;
      const worker = await started(url).catch(async (error) => Promise.reject(`${shown(url)}: ${error?.message ?? (await responseOf(url))}`));
      working.set(key, url);
      return worker;
    } catch (error) {
      failures.add(Object(error).message ?? error);
    }
  }
  const advice = "allow `worker-src blob:`, or pass a folder of your site with the package's files as `filesUrl`";
  throw new AureoleError({ code: CRASHED, message: `worker.js did not start (${[...failures].join("; ")}): ${advice}` });
}

/** @param {string | URL} url */
async function started(url) {
  const worker = construct(url);
  let timer;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(reject, START_MS_MAX, new Error("no answer"));
      worker.onmessage = resolve;
      worker.onerror = (event) => {
        event.preventDefault();
        reject();
      };
      worker.postMessage(["ready"]);
    }).then(() => worker);
  } catch (error) {
    worker.terminate();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string | URL} url */
function construct(url) {
  try {
    return new Worker(url);
  } catch (error) {
    // The page may require Trusted Types.
    if (error instanceof TypeError) policy ??= Object(globalThis).trustedTypes?.createPolicy("aureole-prove", { createScriptURL: String });
    if (!policy) throw error;
    return new Worker(policy.createScriptURL(url));
  }
}

/** A browser does not say why a worker failed. */
async function responseOf(/** @type {string | URL} */ url) {
  if (String(url).startsWith("blob:")) return "refused";
  const names = ["Content-Type", ...(globalThis.crossOriginIsolated ? ["Cross-Origin-Embedder-Policy"] : [])];
  return fetch(url).then((it) => [`status ${it.status}`, ...names.map((name) => it.headers.get(name) ?? `no ${name}`)].join(", "), String);
}
