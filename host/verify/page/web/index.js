// @ts-check
// Verifies Aureole's proof files in browsers and Node. Each call has a worker of its own.

/** @import { Answer, Options, ProofFile, Verdict } from "./types.js" */

// Bundlers leave this alone, unlike an import of Node's modules.
const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;

/** The empty element of the page that takes a proof file. */
const PLACE = '<script type="text/plain" id="proof">';

/** @type {Promise<Uint8Array> | undefined} */
let packed;

/**
 * @param {ProofFile} file
 * @param {Options} [options]
 * @returns {Promise<Verdict>}
 */
export async function verify(file, options = {}) {
  const { signal, ...wanted } = options;
  const recipient = recipientOf(wanted);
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
  if ("error" in answer) throw new Error(answer.error);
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
 * @param {Omit<Options, "signal">} options
 */
function recipientOf({ key, expect = {}, ceremonies, logKeys, ...other }) {
  const [unknown] = Object.keys(other);
  if (unknown) throw new TypeError(`unknown option \`${unknown}\`: use key, expect, ceremonies, logKeys or signal`);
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
  const response = await fetch(url);
  if (!response.ok) throw new Error(`could not load ${url}: status ${response.status}`);
  return new Uint8Array(await response.arrayBuffer());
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
    const thread = new threads.Worker(new URL("./worker.js", import.meta.url), { execArgv: [] });
    thread.on("message", resolve).on("error", reject).postMessage(job);
    return () => thread.terminate();
  }
  const worker = new Worker(new URL("./worker.js", import.meta.url));
  worker.onmessage = (event) => resolve(event.data);
  worker.onerror = (event) => reject(new Error(event.message ?? "the verifier's worker could not start"));
  worker.postMessage(job);
  return () => worker.terminate();
}
