/** The requests below the client's methods: timeouts, retries and limits. */

import { parsed, text, written } from "./encode.mjs";
import { AureoleError, BadResponse, ConnectionFailed, isTransient, refusal, TimedOut } from "./errors.mjs";
import { isHeaderValue, settings } from "./settings.mjs";
import { fetchFor, reasonOf } from "./trust.mjs";

const RESPONSE_MAX = 2 * 1024 * 1024 * 1024;
/** The longest wait of one request, because proxies close connections after a minute. Longer waits take several. */
const WAIT_MAX = 45_000;
/** The longest pause that a call sleeps through before a retry. A longer `Retry-After` goes to the caller. */
const PAUSE_MAX = 30_000;
/** A longer delay overflows `setTimeout`, which then fires at once. */
const TIMER_MAX = 2 ** 31 - 1;
/**
 * `fetch` does not report the progress of an upload. The response gets extra time instead: as long as the body takes
 * at this rate, the slowest that a node accepts.
 */
const SLOW_BYTES_PER_MS = 8;

const NO_KEY = "; give the client a key, or leave out its URL to use AUREOLE_URL and AUREOLE_KEY";

/**
 * @typedef {object} Request
 * @property {Record<string, string>} [headers]
 * @property {any} [raw] The body as `fetch` takes it.
 * @property {number} [patience] The time that the node may work on the request.
 * @property {AbortSignal} [signal]
 *
 * @typedef {object} Parts
 * @property {unknown} [body] The body, to be written as JSON.
 * @property {Record<string, unknown>} [query]
 * @property {number} [wait] The time that the node may wait for a result.
 * @property {string} [key] The idempotency key.
 * @property {boolean} [again] False if the request must not be sent again when its outcome is unknown.
 * @property {number} [retries]
 *
 * @typedef {Request & Parts} Call
 */

/** Sends requests to one node. */
export class Http {
  #base;
  #key;
  #timeout;
  #retries;
  #fetch;

  /**
   * @param {string | URL | undefined} url
   * @param {import("../aureole.mjs").Options} options
   */
  constructor(url, { key, timeout = 30_000, retries = 4, plainHttp = false, fetch }) {
    const found = settings(url, key, plainHttp);
    this.#base = found.base;
    this.#key = found.key;
    this.#timeout = timeout;
    this.#retries = retries;
    this.#fetch = fetch ?? fetchFor(found.base);
  }

  /**
   * Registers something and waits for it. Repeats the request, which is harmless, until the node has finished.
   * @param {string} path
   * @param {Call & { wait: number }} call
   */
  async registered(path, call) {
    for (let wait = call.wait; ; wait -= WAIT_MAX) {
      const found = await this.json("POST", path, { ...call, wait });
      if (!["inspecting", "preparing"].includes(found.state) || wait <= WAIT_MAX) return found;
    }
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {Call} [call]
   */
  async json(method, path, call) {
    return this.document(await this.call(method, path, call));
  }

  /** @param {Uint8Array} bytes */
  document(bytes) {
    const found = parsed(text(bytes));
    if (!found) throw new BadResponse(`${this.#base} did not answer like an Aureole node`);
    return found;
  }

  /**
   * Sends a request below /api/v1, and repeats it after a transient failure.
   * @param {string} method
   * @param {string} path
   * @param {Call} [call]
   */
  async call(method, path, call = {}) {
    const { body, query = {}, key, signal, again = true, retries = this.#retries } = call;
    const wait = call.wait === undefined ? undefined : Math.trunc(Math.min(call.wait, WAIT_MAX));
    const pairs = new URLSearchParams();
    for (const [name, value] of Object.entries(query)) {
      if (value === undefined || value === null) continue;
      pairs.set(name, value instanceof Date ? value.toISOString() : String(value));
    }
    if (wait !== undefined) pairs.set("wait", `${wait}ms`);
    const target = `/api/v1${path}?${pairs}`.replace(/\?$/, "");
    const headers = { ...call.headers };
    if (body !== undefined) headers["content-type"] = "application/json";
    if (key !== undefined) headers["idempotency-key"] = key;
    const raw = body === undefined ? call.raw : written(body);
    for (let failures = 0; ; failures += 1) {
      try {
        return await this.once(method, target, { headers, raw, patience: wait ?? call.patience, signal });
      } catch (error) {
        if (!(error instanceof AureoleError)) throw error;
        // A node that answers 429 has done nothing, so every request may be repeated after it.
        const repeat = error.status === 429 || (again && isTransient(error));
        const millis = pause(failures, error);
        error.idempotencyKey = key;
        if (!repeat || failures >= retries || millis > PAUSE_MAX) throw error;
        await sleep(millis, signal);
      }
    }
  }

  /**
   * Sends a request once and returns the whole body of its response.
   * @param {string} method
   * @param {string} target
   * @param {Request} request
   */
  async once(method, target, request) {
    const response = await this.open(method, target, request);
    const bytes = await whole(response.chunks);
    // A body that only the end of its connection delimits may be incomplete without an error.
    const delimited = response.headers.has("content-length") || response.headers.has("transfer-encoding");
    const cut = () => bytes.length === 0 || (bytes[0] === "{".charCodeAt(0) && !parsed(text(bytes)));
    if (response.status !== 204 && !delimited && cut()) {
      throw new ConnectionFailed(`the answer from ${this.#base} was cut short`);
    }
    return bytes;
  }

  /**
   * Sends a request and throws if the node refuses it. The caller iterates over `chunks`.
   * @param {string} method
   * @param {string} target
   * @param {Request} request
   */
  async open(method, target, { headers, raw, patience = 0, signal }) {
    /** @type {Record<string, string>} */
    const fields = { accept: "application/json", ...headers };
    if (this.#key !== undefined) fields.authorization = `Bearer ${this.#key}`;
    const wrong = Object.keys(fields).find((name) => !isHeaderValue(fields[name]));
    if (wrong) throw new TypeError(`the ${wrong} has a line break or a character outside ASCII`);
    const watchdog = new Watchdog(this.#base, signal);
    const size = raw?.byteLength ?? raw?.size ?? raw?.length ?? 0;
    const upload = Math.trunc(size / SLOW_BYTES_PER_MS);
    // A browser's `fetch` throws if it is called as a method of this object.
    const fetch = this.#fetch;
    const response = await watchdog.during(this.#timeout + patience + upload, () =>
      // A node never redirects, so a key is never sent elsewhere.
      fetch(this.#base + target, {
        method,
        headers: fields,
        body: raw,
        redirect: "manual",
        credentials: "omit",
        signal: watchdog.signal,
      }),
    );
    const { status } = response;
    const chunks = chunksOf(response, watchdog, this.#timeout);
    if (response.ok) return { status, headers: response.headers, chunks };
    const after = response.headers.get("retry-after") ?? "";
    throw refusal(status, parsed(text(await whole(chunks))), {
      retryAfter: /^\d+$/.test(after) ? Number(after) * 1000 : undefined,
      advice: status === 401 && this.#key === undefined ? NO_KEY : "",
    });
  }
}

/** Aborts a request when one of its steps is silent for too long. The time between the steps does not count. */
class Watchdog {
  #silence = new AbortController();
  #base;
  #caller;

  /**
   * @param {string} base
   * @param {AbortSignal | undefined} caller
   */
  constructor(base, caller) {
    this.#base = base;
    this.#caller = caller;
    this.signal = caller ? AbortSignal.any([this.#silence.signal, caller]) : this.#silence.signal;
  }

  /**
   * @template T
   * @param {number} millis
   * @param {() => Promise<T>} step
   */
  async during(millis, step) {
    const timer = setTimeout(() => this.#silence.abort(), Math.min(millis, TIMER_MAX));
    try {
      return await step();
    } catch (error) {
      this.#caller?.throwIfAborted();
      const cause = /** @type {Error & { cause?: Error }} */ (error);
      const failed = `no answer from ${this.#base}`;
      if (this.#silence.signal.aborted) throw new TimedOut(`${failed}: not within ${millis} ms`, { cause });
      throw new ConnectionFailed(`${failed}: ${reasonOf(cause.cause?.message ? cause.cause : cause)}`, { cause });
    } finally {
      clearTimeout(timer);
    }
  }
}

/**
 * The chunks of a body. Not every browser can iterate over a stream.
 * @param {Response} response
 * @param {Watchdog} watchdog
 * @param {number} timeout
 */
async function* chunksOf(response, watchdog, timeout) {
  const reader = response.body?.getReader();
  if (!reader) return;
  try {
    for (;;) {
      const next = await watchdog.during(timeout, () => reader.read());
      if (next.done) return;
      yield next.value;
    }
  } finally {
    await reader.cancel().catch(() => {});
  }
}

/** @param {AsyncIterable<Uint8Array>} chunks */
async function whole(chunks) {
  const all = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > RESPONSE_MAX) throw new BadResponse(`the answer has more than ${RESPONSE_MAX} bytes`);
    all.push(chunk);
  }
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const chunk of all) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}

/**
 * Milliseconds before the next try. Random, so that many clients do not return at the same moment.
 * @param {number} failures
 * @param {AureoleError} [error]
 */
export function pause(failures, error) {
  return Math.max(Math.min(2_500, 200 * 2 ** failures) * (1 + Math.random()), error?.retryAfter ?? 0);
}

/**
 * @param {number} millis
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(millis, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const stop = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", stop);
      resolve();
    }, millis);
    signal?.addEventListener("abort", stop, { once: true });
  });
}
