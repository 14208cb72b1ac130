// The entry for esbuild, which copies no file that `new URL` names. With `--splitting`, each file is loaded when needed.
// package.json tells esbuild from Vite and webpack, which set the condition `development` or `production`.

import { inlined } from "./files.js";

Object.assign(inlined, {
  worker: () => import("./worker.js", { with: { type: "bytes" } }),
  sandbox: () => import("./sandbox.bin", { with: { type: "bytes" } }),
  "pallas-base": () => import("./pasta.bin", { with: { type: "bytes" } }),
  "bn254-scalar": () => import("./evm.bin", { with: { type: "bytes" } }),
  "pasta-9": () => import("./pasta-9.params", { with: { type: "bytes" } }),
  "pasta-10": () => import("./pasta-10.params", { with: { type: "bytes" } }),
  "pasta-11": () => import("./pasta-11.params", { with: { type: "bytes" } }),
  "hermez-8": () => import("./hermez-8.params", { with: { type: "bytes" } }),
});

export * from "./index.js";
