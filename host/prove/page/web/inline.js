// The entry for an import by the package's name. Every bundler follows `import()`, but only some copy other files.

import { decode } from "./decode.js";
import { inlined } from "./files.js";

Object.assign(inlined, {
  "worker.js": () => import("./embedded/worker.js").then(decode),
  "sandbox.bin": () => import("./embedded/sandbox.js").then(decode),
  "pasta.bin": () => import("./embedded/pasta.js").then(decode),
  "evm.bin": () => import("./embedded/evm.js").then(decode),
  "pasta-9.params": () => import("./embedded/pasta-9.js").then(decode),
  "pasta-10.params": () => import("./embedded/pasta-10.js").then(decode),
  "pasta-11.params": () => import("./embedded/pasta-11.js").then(decode),
  "hermez-8.params": () => import("./embedded/hermez-8.js").then(decode),
});

export * from "./index.js";
