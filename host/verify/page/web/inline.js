// The entry for esbuild, which copies no file that `new URL` names: both files go into the bundle.
// package.json tells esbuild from Vite and webpack, which set the condition `development` or `production`.

import { useFiles } from "./index.js";
import module from "./verifier.bin" with { type: "bytes" };
import worker from "./worker.js" with { type: "bytes" };

useFiles(module, worker);

export { selfVerifyingPage, verify } from "./index.js";
