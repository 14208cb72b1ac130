// As inline.js, for Midnight.

import { inlined } from "./files.js";

Object.assign(inlined, {
  worker: () => import("./worker.js", { with: { type: "bytes" } }),
  sandbox: () => import("./sandbox.bin", { with: { type: "bytes" } }),
  midnight: () => import("./midnight.bin", { with: { type: "bytes" } }),
  zkir: () => import("./zkir.wasm", { with: { type: "bytes" } }),
});

export * from "./midnight.js";
