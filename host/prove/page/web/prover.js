// @ts-check
// One circuit of one plugin. It takes calls in turn, and starts again after a call that was cancelled or crashed.

import { cached, keep } from "./cache.js";
import { node, own } from "./files.js";
import { Session } from "./session.js";

/** @import { Bytes } from "./files.js" */
/** @import { CallOptions, Limits, Needed } from "./types.js" */
/** @typedef {{ name: string, version: string, backend: string, field: string, ceremony: string, input_schema: object }} Description */
/**
 * @typedef {object} Plan
 * @property {(signal: AbortSignal) => Promise<Bytes>} component
 * @property {string} [digest]
 * @property {string | Bytes} [params]
 * @property {(field: string) => Promise<Bytes>} module Loads the proving module.
 * @property {(needed: Needed, signal: AbortSignal) => Promise<Bytes>} setup Loads the public parameters.
 * @property {Bytes} [verifyingKey] Only Midnight gives it, and gets no proof files.
 * @property {Limits} limits
 */

const PLUGIN_MEMORY_MIB = 1024;
/** Each thread is a worker with memory of its own, and a circuit that fits a browser has little work for more. */
const DEFAULT_THREADS_MAX = 8;

/** @param {number} [wanted] */
function threadsOf(wanted) {
  if (!node && !globalThis.crossOriginIsolated) return 1;
  const cores = node?.getBuiltinModule("node:os").availableParallelism() ?? navigator.hardwareConcurrency;
  return wanted ?? Math.min(cores, DEFAULT_THREADS_MAX);
}

/**
 * Rejects as soon as the signal is aborted, even if the work waits for a download that never ends.
 * @template T
 * @param {Promise<T>} work
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
function unless(work, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    work.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
  });
}

/** A session that takes each step of its start once, when a call first needs it. */
class Running extends Session {
  #plan;
  /** @type {Description | undefined} */
  #description;
  /** @type {{ k: number, keyDigest: string, threads: number } | undefined} */
  #keys;

  /** @param {Plan} plan */
  constructor(plan) {
    super(plan.limits);
    this.#plan = plan;
  }

  async described() {
    this.#description ??= await this.#describe().catch((error) => this.#fail(error));
    return this.#description;
  }

  async keyed() {
    this.#keys ??= await this.#makeKeys().catch((error) => this.#fail(error));
    return this.#keys;
  }

  /**
   * A step that has failed halfway cannot be taken again in the same worker.
   * @param {unknown} error
   * @returns {never}
   */
  #fail(error) {
    this.end(error);
    throw error;
  }

  /** @returns {Promise<Description>} */
  async #describe() {
    const { component, digest, params, limits } = this.#plan;
    this.onStage("load");
    const sandbox = own("sandbox", () => new URL("./sandbox.bin", import.meta.url));
    const [packed, bytes] = await Promise.all([sandbox, component(this.ended)]);
    const opening = [bytes, (limits.pluginMemoryMiB ?? PLUGIN_MEMORY_MIB) * 2 ** 20, ...(digest ? [digest] : [])];
    return this.call("describe", packed, opening, params === undefined ? [] : [params]);
  }

  async #makeKeys() {
    const { module, setup, verifyingKey = "", limits } = this.#plan;
    const [{ field, ceremony }, threads] = [await this.described(), threadsOf(limits.threads)];
    this.onStage("circuit");
    /** @type {number} */
    const k = await this.call("circuit", await module(field), threads, !verifyingKey);
    const needed = field === "bn254-scalar" ? { field, k, ceremony } : { field, k };
    const name = Object.values(needed).join("-");
    this.onStage("keys");
    const kept = await cached(name);
    const make = async (/** @type {Bytes} */ file) => {
      /** @type {{ keyDigest: string, computed?: Bytes }} */
      const { keyDigest, computed = file } = await this.call("keys", file, verifyingKey);
      if (computed !== kept) await keep(name, computed);
      return { k, keyDigest, threads };
    };
    const afresh = async () => make(await setup(needed, this.ended));
    // A cached file that is refused was damaged.
    return kept ? make(kept).catch((error) => (/^ceremony\./.test(error?.code) ? afresh() : Promise.reject(error))) : afresh();
  }
}

export class Circuit {
  #plan;
  /** @type {Running | undefined} */
  #running;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();
  #closing = new AbortController();

  /** @param {Plan} plan */
  constructor(plan) {
    for (const name of /** @type {const} */ (["threads", "pluginTimeoutMs", "pluginMemoryMiB"])) {
      const value = plan.limits[name] ?? 1;
      if (!Number.isSafeInteger(value) || value < 1) throw new TypeError(`\`${name}\` must be a whole number above 0`);
    }
    this.#plan = plan;
  }

  /**
   * Works after all earlier calls. Cancelling a call that still waits does not disturb the others.
   * @template T
   * @param {CallOptions} options
   * @param {(running: Running) => Promise<T>} work
   */
  inTurn({ signal, onProgress }, work) {
    const turn = this.#last.then(() => {
      this.#closing.signal.throwIfAborted();
      signal?.throwIfAborted();
      if (!this.#running || this.#running.ended.aborted) this.#running = new Running(this.#plan);
      const running = this.#running;
      running.onStage = (stage) => onProgress?.({ stage });
      const cancel = () => running.end(signal?.reason);
      signal?.addEventListener("abort", cancel);
      return unless(work(running), running.ended).finally(() => signal?.removeEventListener("abort", cancel));
    });
    this.#last = turn.catch(() => {});
    return unless(turn, signal);
  }

  close() {
    this.#closing.abort(new Error("this prover is closed: call `load` again"));
    this.#running?.end(this.#closing.signal.reason);
  }
}
