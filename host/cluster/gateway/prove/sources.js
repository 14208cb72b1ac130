// Loads a prover for a plugin: a first-party one, one of the node, or one from a file.
// @ts-check

import { blob, call, get } from "../console/api.js";
import { hex, sha256 } from "../console/sha256.js";
import { refusal } from "./work.js";

/** @import * as Package from "../../../prove/page/web/types.js" */
/** @typedef {Package.CallOptions & { params?: string, setup?: File, threads?: number }} Options */

/** @type {typeof Package.load} */
const load = async (component, options) => {
  /** @type {typeof Package} */
  const prover = await import(new URL("package/index.js", import.meta.url).href);
  return prover.load(component, { ...options, setup: options.setup ?? withoutSetup });
};

/** The package computes Pasta's parameters if it gets an empty file. */
const withoutSetup = (/** @type {Package.Needed} */ { ceremony, k }) => {
  if (!ceremony) return new Uint8Array();
  throw refusal("the public parameters are missing", `This circuit needs those of the ceremony ${ceremony} for k = ${k}. Choose their file below Options, or log in and choose the node's own plugin.`);
};

/** @type {(signal?: AbortSignal) => Promise<Record<string, string>>} The first-party plugins' digests by name. */
export const firstParty = (signal) => get("/prove/plugins.json", signal);

/** @type {(name: string, options: Options) => Promise<Package.Prover>} */
export const loadFirstParty = async (name, options) =>
  load(new URL(`plugins/${name}.wasm`, import.meta.url), { ...options, digest: (await firstParty(options.signal))[name] });

/** @type {(file: File | undefined, options: Options) => Promise<Package.Prover>} */
export const loadFile = async (file, options) => {
  if (!file) throw refusal("the component is missing", "Choose the file that `aureole plugin build` wrote.");
  const bytes = new Uint8Array(await file.arrayBuffer());
  return load(bytes, { ...options, digest: hex(sha256(bytes)) });
};

/**
 * Without a known circuit, the node is asked to prepare one, but only if the public parameters are needed.
 * @type {(digest: string, circuit: string | undefined, options: Options) => Promise<Package.Prover>}
 */
export const loadOfNode = async (digest, circuit, options) => {
  const { params = "null", signal } = options;
  const prepared = async () => {
    for (;;) {
      const { id, state } = await call("POST", "circuits", { text: `{"plugin":"${digest}","params":${params}}`, signal });
      if (state === "ready") return id;
    }
  };
  const setup = options.setup ?? (async () => blob(`circuits/${circuit ?? (await prepared())}/setup`, signal));
  return load(await blob(`plugins/${digest}/component`, signal), { ...options, digest, setup });
};
