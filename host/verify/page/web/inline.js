// The entry for an import by the package's name. Every bundler follows `import()`, but only some copy other files.

import { inlined } from "./index.js";

for (const name of ["verifier.bin", "worker.js"]) {
  inlined[name] = async () => {
    const text = atob((await import("./embedded/files.js")).default[name]);
    return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
  };
}

export { selfVerifyingPage, useFiles, verify } from "./index.js";
