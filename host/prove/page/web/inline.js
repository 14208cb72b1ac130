// The entry for an import by the package's name. Every bundler follows `import()`, but only some copy other files.

import { decode } from "./decode.js";
import { copied, inlined } from "./files.js";

// Vite before 8 cannot split a worker's code unless it is told to. So its builds drop the imports, and copy the files.
if (import.meta.env?.PROD && !import.meta.env.SSR) {
  Object.assign(copied, {
    "sandbox.bin": new URL("./sandbox.bin", import.meta.url),
    "pasta.bin": new URL("./pasta.bin", import.meta.url),
    "evm.bin": new URL("./evm.bin", import.meta.url),
    "bls12-381.bin": new URL("./bls12-381.bin", import.meta.url),
    "pasta-9.params": new URL("./pasta-9.params", import.meta.url),
    "pasta-10.params": new URL("./pasta-10.params", import.meta.url),
    "pasta-11.params": new URL("./pasta-11.params", import.meta.url),
    "hermez-8.params": new URL("./hermez-8.params", import.meta.url),
    "midnight-8.params": new URL("./midnight-8.params", import.meta.url),
  });
} else {
  Object.assign(inlined, {
    "worker.js": () => import("./embedded/worker.js").then(decode),
    "sandbox.bin": () => import("./embedded/sandbox.js").then(decode),
    "pasta.bin": () => import("./embedded/pasta.js").then(decode),
    "evm.bin": () => import("./embedded/evm.js").then(decode),
    "bls12-381.bin": () => import("./embedded/bls12-381.js").then(decode),
    "pasta-9.params": () => import("./embedded/pasta-9.js").then(decode),
    "pasta-10.params": () => import("./embedded/pasta-10.js").then(decode),
    "pasta-11.params": () => import("./embedded/pasta-11.js").then(decode),
    "hermez-8.params": () => import("./embedded/hermez-8.js").then(decode),
    "midnight-8.params": () => import("./embedded/midnight-8.js").then(decode),
  });
}

export * from "./index.js";
