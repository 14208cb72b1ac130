// @ts-check
// Keeps public parameters between visits. A module checks each file that it gets, so this cache needs no trust.

/** @import { Bytes } from "./files.js" */

/** @type {Map<string, Bytes>} Serves where there is no Cache Storage: in Node, over plain HTTP, or when it is full. */
const inMemory = new Map();

const CACHE = "aureole-prove";

/** Cache Storage takes only URLs as keys. Nothing requests this one. */
const keyOf = (/** @type {string} */ name) => `https://parameters.invalid/${encodeURIComponent(name)}`;

/** @param {string} name */
export async function cached(name) {
  try {
    const response = await (await caches.open(CACHE)).match(keyOf(name));
    return response ? new Uint8Array(await response.arrayBuffer()) : inMemory.get(name);
  } catch {
    return inMemory.get(name);
  }
}

/**
 * @param {string} name
 * @param {Bytes} bytes
 */
export async function keep(name, bytes) {
  try {
    await (await caches.open(CACHE)).put(keyOf(name), new Response(bytes));
  } catch {
    inMemory.set(name, bytes);
  }
}
