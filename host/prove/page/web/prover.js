// @ts-check
// One circuit of one plugin. It takes calls in turn, and starts again after a call that was cancelled or crashed.

import { cached, keep } from "./cache.js";
import { AureoleError, CRASHED } from "./error.js";
import { naming, node, own } from "./files.js";
import { Session } from "./session.js";

/** @import { Bytes } from "./files.js" */
/** @import { CallOptions, Limits, Needed } from "./types.js" */
/** @typedef {{ name: string, version: string, backend: string, field: string, ceremony: string, input_schema: object }} Description */
/** @typedef {{ threads: number, allMemory?: boolean }} Mode */
/**
 * @typedef {object} Plan
 * @property {(signal: AbortSignal) => Promise<Bytes>} component
 * @property {string} [digest]
 * @property {string} [key] The expected verifying key.
 * @property {string | Bytes} [params]
 * @property {(field: string, backend: string) => string} module Names the proving module.
 * @property {(needed: Needed, signal: AbortSignal) => Promise<Bytes>} setup Loads the public parameters.
 * @property {Bytes} [verifyingKey] Only Midnight gives it, and gets no proof files.
 * @property {Limits} limits
 */

const PLUGIN_MEMORY_MIB = 1024;
/** Each thread is a worker with memory of its own, and a circuit that fits a browser has little work for more. */
const DEFAULT_THREADS_MAX = 8;

/** Ends the workers of a circuit that was dropped without `close`. An idle session must not refer to its circuit. */
const dropped = new FinalizationRegistry((/** @type {Session} */ session) => session.end(undefined));

/**
 * In WebKitGTK a module now and then fails on a call that it otherwise completes, so a new worker repeats the call once.
 * @param {AureoleError} error
 */
const isModuleFault = ({ code, message }) => (code === CRASHED ? message.includes("RuntimeError") : ["prover.refused", "proof.invalid"].includes(code));

/** @param {number} [wanted] */
function threadsOf(wanted) {
  if (!node && !(globalThis.crossOriginIsolated && globalThis.SharedArrayBuffer)) return 1;
  const cores = node?.getBuiltinModule("node:os").availableParallelism() ?? navigator.hardwareConcurrency ?? 1;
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
  #mode;
  #hasThreads = false;
  /** @type {Description | undefined} */
  #description;
  /** @type {{ k: number, keyDigest: string } | undefined} */
  #keys;

  /**
   * @param {Plan} plan
   * @param {Mode} mode
   */
  constructor(plan, mode) {
    super(plan.limits);
    this.#plan = plan;
    this.#mode = mode;
    this.ended.addEventListener("abort", () => dropped.unregister(this));
  }

  /** @returns {Mode | undefined} The mode to try next, if this session has crashed with threads. */
  fallback() {
    const { reason } = this.ended;
    if (!this.#hasThreads || reason?.code !== CRASHED) return undefined;
    // A module whose memory is full stops with this trap.
    return /unreachable/i.test(reason.message) && !this.#mode.allMemory ? { ...this.#mode, allMemory: true } : { threads: 1 };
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
    this.onStage?.("load");
    const files = Promise.all([own("sandbox.bin", limits), component(this.ended)]);
    // The worker's error comes first, because a service worker cannot import the files either.
    files.catch(() => {});
    const [packed, bytes] = await this.started().then(() => files);
    const opening = [bytes, (limits.pluginMemoryMiB ?? PLUGIN_MEMORY_MIB) * 2 ** 20, ...(digest ? [digest] : [])];
    const description = this.call("describe", packed, opening, params === undefined ? [] : [params]);
    return description.catch(naming(packed, /^file\./)).catch(naming(bytes, /^plugin\.(digest|malformed|not_component)/));
  }

  async #makeKeys() {
    const { module, setup, key, verifyingKey = "", limits } = this.#plan;
    const [{ field, backend, ceremony }, { threads, allMemory }] = [await this.described(), this.#mode];
    this.onStage?.("circuit");
    const packed = await own(module(field, backend), limits);
    this.#hasThreads = threads > 1;
    /** @type {number} */
    const k = await this.call("circuit", packed, threads, !verifyingKey, allMemory).catch(naming(packed, /^file\./));
    const needed = ceremony ? { field, k, ceremony } : { field, k };
    const name = Object.values(needed).join("-");
    this.onStage?.("keys");
    const kept = await cached(name);
    const make = async (/** @type {Bytes} */ file) => {
      /** @type {{ keyDigest: string, computed?: Bytes }} */
      const { keyDigest, computed = file } = await this.call("keys", file, verifyingKey).catch(naming(file, /^ceremony\./));
      if (computed !== kept) await keep(name, computed);
      if (!key || key === keyDigest) return { k, keyDigest };
      const message = `the circuit's verifying key is ${keyDigest}, but \`key\` is ${key}: check the component and \`params\``;
      throw new AureoleError({ code: "circuit.key_mismatch", message });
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
    /** @type {Mode} */
    this.mode = { threads: threadsOf(plan.limits.threads) };
  }

  /**
   * Works after all earlier calls. Cancelling a call that still waits does not disturb the others.
   * @template T
   * @param {CallOptions} options
   * @param {(running: Running) => Promise<T>} work
   */
  inTurn({ signal, onProgress }, work) {
    const turn = this.#last.then(async () => {
      let isRepeated = false;
      for (;;) {
        this.#closing.signal.throwIfAborted();
        signal?.throwIfAborted();
        const running = this.#session();
        running.onStage = (stage) => onProgress?.({ stage });
        const cancel = () => running.end(signal?.reason);
        signal?.addEventListener("abort", cancel);
        try {
          return await unless(work(running), running.ended);
        } catch (error) {
          if (!running.fallback()) {
            if (isRepeated || !isModuleFault(Object(error))) throw error;
            isRepeated = true;
            running.end(error);
          }
          console.warn(`aureole-prove repeats a failed call in a new worker: ${Object(error).code}`);
        } finally {
          running.onStage = undefined;
          signal?.removeEventListener("abort", cancel);
        }
      }
    });
    this.#last = turn.catch(() => {});
    return unless(turn, signal);
  }

  #session() {
    if (this.#running && !this.#running.ended.aborted) return this.#running;
    this.mode = this.#running?.fallback() ?? this.mode;
    this.#running = new Running(this.#plan, this.mode);
    dropped.register(this, this.#running, this.#running);
    return this.#running;
  }

  close() {
    this.#closing.abort(new Error("this prover is closed: call `load` again"));
    this.#running?.end(this.#closing.signal.reason);
  }
}
