// @ts-check
// Proves with an Aureole plugin in a browser or in Node. types.d.ts describes the interface.

import { AureoleError } from "./error.js";
import { bytesOf, classOf, own } from "./files.js";
import { Circuit } from "./prover.js";

/** @import { Bytes } from "./files.js" */
/** @import { Plan } from "./prover.js" */
/** @import { CallOptions, Json, Limits, Needed, Options, Prover, PublicInput, Source } from "./types.js" */

export { AureoleError };

const OPTIONS = ["digest", "key", "params", "setup", "signal", "onProgress", "threads", "pluginTimeoutMs", "pluginMemoryMiB", "filesUrl", "workerUrl"];

/** @type {Record<string, string>} The proving module of each field. */
const MODULES = { "pallas-base": "pasta.bin", "bn254-scalar": "evm.bin", "bls12-381-scalar": "bls12-381.bin" };
/** The public parameters that the package has. */
const PARAMETERS = ["pasta-9", "pasta-10", "pasta-11", "hermez-8", "midnight-8"];

/**
 * @param {Source} component
 * @param {Options} options
 * @returns {Promise<Prover>}
 */
export async function load(component, options) {
  const circuit = new Circuit(planOf(component, { ...options }));
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown) throw new TypeError(`unknown option \`${unknown}\`: use ${OPTIONS.join(", ")}`);
  const facts = await circuit.inTurn(options, async (running) => {
    const { name, version, input_schema: inputSchema } = await running.described();
    return { name, version, inputSchema, ...(await running.keyed()) };
  });
  /** @type {<T>(verb: string, input: Json, options?: CallOptions) => Promise<T>} */
  const call = async (verb, input, callOptions = {}) => {
    const json = textOf(input);
    return circuit.inTurn(callOptions, async (running) => {
      await running.keyed();
      running.onStage?.("witness");
      return running.call(verb, json);
    });
  };
  /** @type {Prover["calldata"]} */
  const calldata = (file) =>
    circuit.inTurn({}, async (running) => {
      /** @type {{ key_digest: string, proof: string, public_inputs: PublicInput[] }} */
      const { key_digest, proof, public_inputs } = JSON.parse(file);
      if (key_digest !== (await running.keyed()).keyDigest) throw new TypeError("this proof file is of another circuit");
      if (!["halo2-kzg", "kzg-bls12-381"].includes((await running.described()).backend)) {
        throw new AureoleError({ code: "circuit.no_contract", message: "only a circuit with KZG and the Keccak transcript has a contract" });
      }
      const bytes = Uint8Array.from(atob(proof), (byte) => byte.charCodeAt(0));
      return running.call("calldata", bytes, ...public_inputs.flatMap((it) => it.values));
    });
  return {
    ...facts,
    get threads() {
      return circuit.mode.threads;
    },
    prove: (input, callOptions) => call("file", input, callOptions),
    check: (input, callOptions) => call("check", input, callOptions),
    calldata,
    async fullProve(input, callOptions) {
      const file = await call("file", input, callOptions);
      const digits = (await calldata(file)).slice(2);
      /** @type {{ public_inputs: PublicInput[] }} */
      const { public_inputs } = JSON.parse(file);
      const end = 64 * public_inputs.flatMap((it) => it.values).length;
      const words = digits.slice(0, end).match(/.{64}/g) ?? [];
      return { proof: `0x${digits.slice(end)}`, publicSignals: words.map((word) => String(BigInt(`0x${word}`))) };
    },
    async verify(publicSignals, proof) {
      if (!Array.isArray(publicSignals)) throw new TypeError("`publicSignals` must be the array that `fullProve` returns");
      const words = Array.from(publicSignals, wordOf);
      if (words.includes("") || typeof proof !== "string" || !/^0x([0-9a-f]{2})*$/i.test(proof)) return false;
      return circuit.inTurn({}, async (running) => {
        await running.keyed();
        return running.call("verify", fromHex(words.join("")), fromHex(proof.slice(2)));
      });
    },
    close: () => circuit.close(),
  };
}

/** @type {(signal: unknown) => string} 64 hex digits, or none for anything but an exact integer of 256 bits. */
function wordOf(signal) {
  const isInteger = typeof signal === "string" ? /^(\d{1,78}|0x[0-9a-f]{1,64})$/i.test(signal) : typeof signal === "bigint" || Number.isSafeInteger(signal);
  const number = isInteger ? BigInt(/** @type {string} */ (signal)) : -1n;
  return number === BigInt.asUintN(256, number) ? number.toString(16).padStart(64, "0") : "";
}

const fromHex = (/** @type {string} */ digits) => Uint8Array.from(digits.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));

/** @type {(component: Source, options: Options) => Plan} */
function planOf(component, options) {
  const { digest, key, params, setup, signal: _signal, onProgress: _onProgress, ...limits } = options;
  // A prover that starts again after a cancelled proof loads neither a second time.
  /** @type {{ component?: Promise<Bytes>, setup?: Promise<Bytes> }} */
  const files = {};
  return {
    component: (signal) => (files.component ??= bytesOf(component, signal)),
    setup: (needed, signal) =>
      (files.setup ??= setupFor(needed, setup, limits, signal).catch((error) => {
        // A thread's crash also aborts this download.
        files.setup = undefined;
        throw error;
      })),
    module: moduleFor,
    digest: hexOf(digest, "`digest` must be the component's SHA-256 in 64 hex digits, which `aureole plugin build` prints"),
    key: !("key" in options) ? undefined : hexOf(key ?? "", "`key` must be the verifying key's digest in 64 hex digits"),
    params: params === undefined ? params : textOf(params),
    limits,
  };
}

/** @type {(digest: string, refusal: string) => string} */
function hexOf(digest, refusal) {
  const hex = /^(?:sha256:)?([0-9a-f]{64})$/i.exec(String(digest).trim())?.[1];
  if (!hex) throw new TypeError(refusal);
  return hex.toLowerCase();
}

/** @type {(field: string, backend: string) => string} */
function moduleFor(field, backend) {
  if (backend !== "midnight") return MODULES[field];
  throw new AureoleError({ code: "circuit.backend", message: 'this plugin is for Midnight: import "aureole-prove/midnight"' });
}

/**
 * @param {Needed} needed
 * @param {Options["setup"]} setup
 * @param {Limits} limits
 * @param {AbortSignal} signal
 */
async function setupFor(needed, setup, limits, signal) {
  const { k, ceremony } = needed;
  const name = ceremony === "hermez" || ceremony === "midnight" ? `${ceremony}-${Math.max(k, 8)}` : `${ceremony ?? "pasta"}-${k}`;
  if (PARAMETERS.includes(name)) return own(`${name}.params`, limits);
  if (setup) return bytesOf(typeof setup === "function" ? await setup(needed) : setup, signal);
  // The module computes the parameters over Pasta.
  if (!ceremony) return new Uint8Array();
  const message = `the circuit needs the parameters of the ceremony ${ceremony} for 2^${k} rows: pass their file as \`setup\``;
  throw new AureoleError({ code: "ceremony.missing", message });
}

/**
 * JSON text for the module to read. A bigint is written as the TypeScript client writes it for a node.
 * @param {Json} json
 */
function textOf(json) {
  if (typeof json === "string") return json;
  if (["Uint8Array", "ArrayBuffer"].includes(classOf(json))) return new Uint8Array(/** @type {ArrayBuffer} */ (json)).slice();
  // `stringify` cannot write all integers of 64 bits, so they pass it as strings with this mark.
  const mark = crypto.getRandomValues(new Uint32Array(4)).join("_");
  const text = JSON.stringify(json ?? null, function (name, converted) {
    // An application may have given bigints a `toJSON`.
    const value = typeof this[name] === "bigint" ? this[name] : converted;
    if (typeof value === "number" && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) {
      throw new AureoleError({ code: "json.number", message: `the number at \`${name}\` is not exact: pass a bigint or a string` });
    }
    if (typeof value !== "bigint") return value;
    if (value >= -(2n ** 63n) && value < 2n ** 64n) return `${mark}:${value}`;
    // 64 decimal digits could be mistaken for hexadecimal ones.
    return /^\d{64}$/.test(`${value}`) ? `0x${value.toString(16)}` : `${value}`;
  });
  return text.replace(new RegExp(`"${mark}:(-?\\d+)"`, "g"), "$1");
}
