// @ts-check
// Reads the modules that embed.mjs writes.

import { node } from "./files.js";

/** @param {{ default: string }} module */
export function decode(module) {
  if (node) return new Uint8Array(node.getBuiltinModule("node:buffer").Buffer.from(module.default, "base64"));
  const text = atob(module.default);
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

/** @param {Uint8Array<ArrayBuffer>} bytes */
export async function inflate(bytes) {
  return new Uint8Array(await new Response(new Response(bytes).body?.pipeThrough(new DecompressionStream("deflate"))).arrayBuffer());
}
