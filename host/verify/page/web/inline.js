// The entry for an import by the package's name. Every bundler follows `import()`, but only some copy other files.

import { copied, inlined } from "./index.js";

// Vite before 8 cannot split a worker's code unless it is told to. So its builds drop the import, and copy the file.
if (import.meta.env?.PROD && !import.meta.env.SSR) {
  copied["verifier.bin"] = new URL("./verifier.bin", import.meta.url);
} else {
  for (const name of ["verifier.bin", "worker.js"]) {
    inlined[name] = async () => {
      const text = atob((await import("./embedded/files.js")).default[name]);
      return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
    };
  }
}

export { selfVerifyingPage, useFiles, verify } from "./index.js";
