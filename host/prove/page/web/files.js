// @ts-check
// Reads the caller's files and the package's own.

import { AureoleError } from "./error.js";

/** @import { Limits, Source } from "./types.js" */
/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

// Bundlers leave this alone, unlike an import of Node's modules.
export const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;

/** @type {Record<string, () => Promise<Bytes>>} The files that inline.js has as modules. */
export const inlined = {};

/** @type {Record<string, URL>} The files that a bundler has copied for inline.js. */
export const copied = {};

/** @type {Map<string, Promise<Bytes>>} */
const loaded = new Map();

/** @type {WeakMap<Bytes, string>} Each download's address and response, for errors. */
const responses = new WeakMap();

/** Unlike `instanceof`, this also knows a value from a frame or from jsdom. */
export const classOf = (/** @type {unknown} */ value) => Object.prototype.toString.call(value).slice(8, -1);

/** A query may have a token. */
export const shown = (/** @type {unknown} */ url) => String(url).split("?")[0].slice(0, 300);

/** @type {(url: unknown, cause: unknown) => AureoleError} */
const unloaded = (url, cause) => new AureoleError({ code: "file.load", message: `could not load ${shown(url)}: ${cause}` });

/**
 * @param {Source} source
 * @param {AbortSignal} [signal]
 * @returns {Promise<Bytes>} A copy, which the caller cannot change after it was checked.
 */
export async function bytesOf(source, signal) {
  if (["String", "URL"].includes(classOf(source))) {
    const url = String(source);
    if (!node || /^(https?|data|blob):/i.test(url)) return bytesOf(await fetch(url, { signal }).catch((error) => Promise.reject(unloaded(url, error))));
    return bytesOf(await node.getBuiltinModule("node:fs/promises").readFile(url.startsWith("file:") ? new URL(url) : url));
  }
  if (ArrayBuffer.isView(source)) return new Uint8Array(source.buffer, source.byteOffset, source.byteLength).slice();
  if (classOf(source) === "ArrayBuffer") return new Uint8Array(/** @type {ArrayBuffer} */ (source)).slice();
  const body = /** @type {Blob | Response} */ (source);
  if (typeof body?.arrayBuffer !== "function") throw new TypeError("a file must be a URL, bytes, a Blob or a Response");
  if (!("ok" in body)) return new Uint8Array(await body.arrayBuffer());
  if (!body.ok) throw unloaded(body.url, `status ${body.status}`);
  const buffer = await body.arrayBuffer().catch((error) => Promise.reject(unloaded(body.url, error)));
  const bytes = new Uint8Array(buffer);
  responses.set(bytes, `${shown(body.url) || "the server"} returned ${bytes.length} bytes of ${body.headers.get("content-type") ?? "no type"}`);
  return bytes;
}

/**
 * Adds a file's address and response to an error with one of these codes. A later `load` requests the file again.
 * @type {(file: Bytes, codes: RegExp) => (error: AureoleError) => never}
 */
export const naming = (file, codes) => (error) => {
  if (codes.test(error?.code) && responses.has(file)) {
    error.message += ` (${responses.get(file)})`;
    loaded.clear();
  }
  throw error;
};

/** @type {(name: string, limits: Limits) => string} */
export function urlOf(name, { filesUrl }) {
  if (filesUrl) return String(filesUrl).replace(/\/?$/, `/${name}`);
  if (name in copied) return String(copied[name]);
  // Some bundlers copy a file that they see in `new URL`. Only the worker may need that.
  const worker = new URL("./worker.js", import.meta.url);
  return String(name === "worker.js" ? worker : new URL(name, worker));
}

/** @type {(name: string, limits: Limits) => Promise<Bytes>} Loads a file of this package, once. */
export function own(name, limits) {
  const key = `${limits.filesUrl} ${name}`;
  const bytes = loaded.get(key) ?? read(name, limits);
  loaded.set(key, bytes);
  bytes.catch(() => loaded.delete(key));
  return bytes;
}

/** @type {typeof own} */
async function read(name, limits) {
  if (name in inlined && !limits.filesUrl) return inlined[name]().catch((error) => Promise.reject(unloaded(`${name} from the bundle`, error)));
  try {
    const bytes = await bytesOf(urlOf(name, limits));
    // Many servers return index.html for a missing file.
    if (/^\s*</.test(new TextDecoder().decode(bytes.subarray(0, 64)))) throw unloaded(urlOf(name, limits), "the server returned HTML");
    return bytes;
  } catch (error) {
    throw new AureoleError({ code: "file.load", message: `${Object(error).message}; \`filesUrl\` must name a folder with the package's files` });
  }
}
