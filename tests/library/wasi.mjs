// @ts-check
// Runs a WASI command, which gets its arguments and no files.
import { readFileSync } from "node:fs";
import { WASI } from "node:wasi";

const args = process.argv.slice(2);
const wasi = new WASI({ version: "preview1", args });
const imports = { wasi_snapshot_preview1: wasi.wasiImport };
const module = await WebAssembly.compile(new Uint8Array(readFileSync(args[0])));
process.exitCode = wasi.start(await WebAssembly.instantiate(module, imports));
