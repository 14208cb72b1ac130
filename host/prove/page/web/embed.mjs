// @ts-check
// npm runs this when it packs the package. It writes each file that the package loads as a module, for inline.js.

import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { deflateSync } from "node:zlib";

mkdirSync("embedded", { recursive: true });
for (const name of readdirSync(".").filter((it) => /^worker\.js$|\.(bin|params|wasm)$/.test(it))) {
  // A server's compression does little for base64, so a plugin is compressed first.
  const bytes = name.endsWith(".wasm") ? deflateSync(readFileSync(name)) : readFileSync(name);
  // Another npm may be packing this folder. It leaves out files with this ending.
  const unfinished = `embedded/${process.pid}.orig`;
  writeFileSync(unfinished, `export default "${bytes.toString("base64")}";\n`);
  renameSync(unfinished, `embedded/${name.split(".")[0]}.js`);
}
