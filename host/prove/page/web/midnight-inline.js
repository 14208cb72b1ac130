// As inline.js, for Midnight.

import { decode, inflate } from "./decode.js";
import { copied, inlined } from "./files.js";

if (import.meta.env?.PROD && !import.meta.env.SSR) {
  Object.assign(copied, {
    "sandbox.bin": new URL("./sandbox.bin", import.meta.url),
    "midnight.bin": new URL("./midnight.bin", import.meta.url),
    "zkir.wasm": new URL("./zkir.wasm", import.meta.url),
  });
} else {
  Object.assign(inlined, {
    "worker.js": () => import("./embedded/worker.js").then(decode),
    "sandbox.bin": () => import("./embedded/sandbox.js").then(decode),
    "midnight.bin": () => import("./embedded/midnight.js").then(decode),
    "zkir.wasm": () => import("./embedded/zkir.js").then(decode).then(inflate),
  });
}

export * from "./midnight.js";
