// @ts-check
// npm runs this when it packs the package. It writes the verifier and its worker as a module, for inline.js.

import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";

const files = { "verifier.bin": readFileSync("verifier.bin", "base64"), "worker.js": readFileSync("worker.js", "base64") };
// Another npm may be packing this folder. It leaves out files with this ending.
const unfinished = `embedded/${process.pid}.orig`;
mkdirSync("embedded", { recursive: true });
writeFileSync(unfinished, `export default ${JSON.stringify(files)};\n`);
renameSync(unfinished, "embedded/files.js");
