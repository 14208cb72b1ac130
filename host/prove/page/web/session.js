// @ts-check
// A worker with its threads, as the page sees it. Ending them is the only way to stop WebAssembly that runs.

import { startWorker } from "./files.js";

/** @import { Thread } from "./files.js" */
/** @import { Limits, Stage } from "./types.js" */
/** @typedef {{ code: string, message: string, path?: string }} Problem */

/** A node allows 30 seconds, and runs a plugin several times as fast as a phone does. */
const PLUGIN_TIMEOUT_MS = 120_000;
/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export class AureoleError extends Error {
  /** @param {Problem} problem */
  constructor({ code, message, path }) {
    super(path ? `${path}: ${message}` : message);
    this.name = "AureoleError";
    this.code = code;
    this.path = path;
  }
}

export class Session {
  /** @type {(stage: Stage) => void} */
  onStage = () => {};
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

  /**
   * Runs a verb of worker.js. The caller makes one call at a time.
   * @template T
   * @param {unknown[]} request
   * @returns {Promise<T>}
   */
  async call(...request) {
    this.#worker ??= this.#start();
    const worker = await this.#worker;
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
    const thread = await startWorker(receive, this.#limits.workerUrl);
    if (this.ended.aborted) thread.terminate();
    else this.#threads.push(thread);
    return thread;
  }

  /** @param {{ value?: never, problem?: Problem, crash?: string, stage?: Stage, pluginRuns?: boolean, thread?: unknown[] }} message */
  async #receive({ value, problem, crash, stage, pluginRuns, thread }) {
    if (this.ended.aborted) return;
    if (value !== undefined) this.#waiting?.resolve(value);
    if (problem) this.#waiting?.reject(new AureoleError(problem));
    if (stage) this.onStage(stage);
    if (thread) (await this.#start()).postMessage(["thread", ...thread]);
    if (pluginRuns === false) clearTimeout(this.#timer);
    if (pluginRuns) {
      const limit = Math.min(this.#limits.pluginTimeoutMs ?? PLUGIN_TIMEOUT_MS, TIMER_MS_MAX);
      const message = `the plugin ran for more than ${limit} ms: raise \`pluginTimeoutMs\`, or prove on a node`;
      this.#timer = setTimeout(() => this.end(new AureoleError({ code: "plugin.timeout", message })), limit);
    }
    if (crash) {
      const message = `the prover stopped (${crash}); the device may lack memory, or the page's policy may forbid workers or WebAssembly`;
      throw new AureoleError({ code: "task.prover_crashed", message });
    }
  }
}
