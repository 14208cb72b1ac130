// As inline.js, for Midnight.

import { decode, inflate } from "./decode.js";
import { inlined } from "./files.js";

Object.assign(inlined, {
  "worker.js": () => import("./embedded/worker.js").then(decode),
  "sandbox.bin": () => import("./embedded/sandbox.js").then(decode),
  "midnight.bin": () => import("./embedded/midnight.js").then(decode),
  "zkir.wasm": () => import("./embedded/zkir.js").then(decode).then(inflate),
});

export * from "./midnight.js";
