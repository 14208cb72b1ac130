// @ts-check
// Reads the caller's files and the package's own, and starts workers: in Node, from a CDN, or from a bundle.

/** @import { Source } from "./types.js" */
/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

// Bundlers leave this alone, unlike an import of Node's modules.
export const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;

/** @type {Record<string, () => Promise<{ default: Bytes }>>} The files that esbuild has put into its bundle. */
export const inlined = {};

/** @type {Map<string, Promise<Bytes>>} */
const loaded = new Map();

/**
 * @param {Source} source
 * @param {AbortSignal} [signal]
 * @returns {Promise<Bytes>} A copy, which the caller cannot change after it was checked.
 */
export async function bytesOf(source, signal) {
  if (typeof source === "string" || source instanceof URL) {
    const url = String(source);
    if (!node || /^(https?|data|blob):/i.test(url)) return bytesOf(await fetch(source, { signal }));
    return bytesOf(await node.getBuiltinModule("node:fs/promises").readFile(url.startsWith("file:") ? new URL(url) : url));
  }
  if (ArrayBuffer.isView(source)) return new Uint8Array(source.buffer, source.byteOffset, source.byteLength).slice();
  if (source instanceof ArrayBuffer) return new Uint8Array(source.slice(0));
  if (typeof source?.arrayBuffer !== "function") throw new TypeError("a file must be a URL, bytes, a Blob or a Response");
  if ("ok" in source && !source.ok) throw new Error(`could not load ${source.url.split("?")[0]}: status ${source.status}`);
  return new Uint8Array(await source.arrayBuffer());
}

/**
 * Loads a file of this package, once.
 * @param {string} name
 * @param {() => URL} url Bundlers copy a file only if they see its name in `new URL`.
 */
export function own(name, url) {
  const bytes = loaded.get(name) ?? inlined[name]?.().then((it) => it.default) ?? bytesOf(url());
  loaded.set(name, bytes);
  bytes.catch(() => loaded.delete(name));
  return bytes;
}

/**
 * @typedef {object} Thread
 * @property {(message: unknown[]) => void} postMessage
 * @property {() => void} terminate
 * @property {() => void} [ref] Keeps Node running.
 * @property {() => void} [unref]
 */

/** @type {string | undefined} */
let blob;

/**
 * @param {(message: object) => void} onMessage A worker's failure arrives as `{ crash }`.
 * @param {string | URL} [url] The caller's copy of worker.js.
 * @returns {Promise<Thread>}
 */
export async function startWorker(onMessage, url) {
  const script = () => new URL("./worker.js", import.meta.url);
  if (node) {
    const source = new TextDecoder().decode(await own("worker", script));
    // Flags such as --input-type are for the main script only.
    const thread = new (node.getBuiltinModule("node:worker_threads").Worker)(source, { execArgv: [], eval: true });
    thread.on("message", onMessage).on("error", (error) => onMessage({ crash: String(error) }));
    thread.unref();
    return thread;
  }
  // Browsers start no worker from another origin, such as a CDN. An extension starts none from a blob.
  if (!url && ("worker" in inlined || script().origin !== location.origin)) {
    blob ??= URL.createObjectURL(new Blob([await own("worker", script)], { type: "text/javascript" }));
  }
  const worker = new Worker(url ?? blob ?? script());
  worker.onmessage = (event) => onMessage(event.data);
  worker.onerror = (event) => onMessage({ crash: event.message ?? "its worker could not start" });
  return worker;
}
