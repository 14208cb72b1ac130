// @ts-check
// Verifies Aureole's proof files in browsers and Node. Each call has a worker of its own.

/** @import { Answer, Options, ProofFile, Verdict } from "./types.js" */

// Bundlers leave this alone, unlike an import of Node's modules.
const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;

/** The empty element of the page that takes a proof file. */
const PLACE = '<script type="text/plain" id="proof">';

/** @type {Promise<Uint8Array> | undefined} */
let packed;
/** @type {string | undefined} The worker's script, where it cannot start from its own file. */
let source;

/**
 * For inline.js.
 * @param {Uint8Array} module
 * @param {Uint8Array} worker
 */
export function useFiles(module, worker) {
  packed = Promise.resolve(module);
  source = new TextDecoder().decode(worker);
}

/**
 * @param {ProofFile} file
 * @param {Options} [options]
 * @returns {Promise<Verdict>}
 */
export async function verify(file, options = {}) {
  const { signal, published, maxWork, ...wanted } = options;
  if (maxWork !== undefined && !(maxWork > 0)) throw new TypeError("`maxWork` must be a number of seconds above 0");
  const recipient = [
    recipientOf(wanted),
    published === undefined ? null : new TextDecoder().decode(await bytesOf(published)),
    maxWork && Math.min(Math.ceil(maxWork), Number.MAX_SAFE_INTEGER),
  ];
  packed ??= load().catch((error) => {
    packed = undefined;
    throw error;
  });
  const job = { packed: await packed, recipient, file: await bytesOf(file) };
  signal?.throwIfAborted();
  let stop = () => {};
  /** @type {Promise<Answer>} */
  const answered = new Promise((resolve, reject) => {
    const [terminate, abort] = [start(job, resolve, reject), () => reject(signal?.reason)];
    signal?.addEventListener("abort", abort);
    stop = () => {
      signal?.removeEventListener("abort", abort);
      terminate();
    };
  });
  const answer = await answered.finally(stop);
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
 * @param {Omit<Options, "signal" | "published" | "maxWork">} options
 */
function recipientOf({ key, expect = {}, ceremonies, logKeys, ...other }) {
  const [unknown] = Object.keys(other);
  if (unknown) throw new TypeError(`unknown option \`${unknown}\`: use key, expect, published, ceremonies, logKeys, maxWork or signal`);
  if (Object.prototype.toString.call(expect) !== "[object Object]") {
    throw new TypeError("`expect` must be an object, such as { lo: 18 }");
  }
  const expected = Object.entries(expect).map(([name, value]) => {
    if ([value].flat().some((one) => typeof one === "number" && !Number.isSafeInteger(one))) {
      throw new TypeError(`\`expect.${name}\` is not an exact integer: pass a string or a bigint`);
    }
    return { name, value: String(value) };
  });
  return { key, expect: expected, ceremonies, log_keys: logKeys };
}

/** @param {ProofFile} file */
async function bytesOf(file) {
  if (file instanceof Blob) return new Uint8Array(await file.arrayBuffer());
  if (file instanceof ArrayBuffer) return new Uint8Array(file);
  if (ArrayBuffer.isView(file)) return new Uint8Array(file.buffer, file.byteOffset, file.byteLength);
  return new TextEncoder().encode(typeof file === "string" ? file : JSON.stringify(file));
}

async function load() {
  const url = new URL("./verifier.bin", import.meta.url);
  if (node) return node.getBuiltinModule("node:fs/promises").readFile(url);
  // Browsers start no worker from another origin, such as a CDN.
  if (globalThis.location && url.origin !== location.origin) source = await (await get(new URL("./worker.js", import.meta.url))).text();
  return new Uint8Array(await (await get(url)).arrayBuffer());
}

/** @param {URL} url */
async function get(url) {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`could not load ${url}: status ${response.status}`);
  return response;
}

/**
 * Starts a worker on the job, and returns the function that stops it.
 * @param {object} job
 * @param {(answer: Answer) => void} resolve
 * @param {(error: Error) => void} reject
 * @returns {() => void}
 */
function start(job, resolve, reject) {
  if (node) {
    const threads = node.getBuiltinModule("node:worker_threads");
    // Flags such as --input-type are for the main script only.
    const thread = new threads.Worker(source ?? new URL("./worker.js", import.meta.url), { execArgv: [], eval: Boolean(source) });
    thread.on("message", resolve).on("error", reject).postMessage(job);
    return () => thread.terminate();
  }
  const blob = source && URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
  const worker = blob ? new Worker(blob) : new Worker(new URL("./worker.js", import.meta.url));
  worker.onmessage = (event) => resolve(event.data);
  worker.onerror = (event) => reject(new Error(event.message ?? "the verifier's worker could not start"));
  worker.postMessage(job);
  return () => {
    worker.terminate();
    if (blob) URL.revokeObjectURL(blob);
  };
}
