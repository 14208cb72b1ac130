// @ts-check
// `prove` and `check` as `@midnight-ntwrk/zkir-v2` has them. The plugin `zkir` reads and checks all values.

import { AureoleError } from "./error.js";
import { own } from "./files.js";
import { Circuit } from "./prover.js";

/** @import { KeyMaterialProvider, MidnightOptions, ProvingProvider } from "./midnight-types.js" */

const PREIMAGE_TAG = "midnight:proof-preimage:";
const KEY_TAG = "midnight:verifier-key[v6]:";
const PROOF_TAG = "midnight:proof[v5]:";

/** The keys of so many circuits stay in memory. A transfer needs spend, output and the fee. */
const WARM_MAX = 3;

/** @type {Map<string, { circuit: Circuit, provider: KeyMaterialProvider, calls: number }>} The most recent is last. */
const warm = new Map();

/**
 * @param {Uint8Array} serializedPreimage
 * @param {KeyMaterialProvider} provider
 * @param {bigint} [overwriteBindingInput]
 * @param {MidnightOptions} [options]
 */
export function prove(serializedPreimage, provider, overwriteBindingInput, options = {}) {
  return withCircuit(serializedPreimage, provider, options, (circuit, preimage) =>
    circuit.inTurn(options, async (running) => {
      const binding = overwriteBindingInput == null ? undefined : base64(compact(overwriteBindingInput));
      await running.keyed();
      running.onStage?.("witness");
      /** @type {Uint8Array[]} */
      const [, proof] = await running.call("prove", JSON.stringify({ preimage, binding_input: binding }));
      return Uint8Array.from([...new TextEncoder().encode(PROOF_TAG), ...compact(BigInt(proof.length)), ...proof]);
    }),
  );
}

/**
 * @param {Uint8Array} serializedPreimage
 * @param {KeyMaterialProvider} provider
 * @param {MidnightOptions} [options]
 */
export function check(serializedPreimage, provider, options = {}) {
  return withCircuit(serializedPreimage, provider, options, (circuit, preimage) =>
    circuit.inTurn(options, async (running) => {
      await running.described();
      /** @type {Uint8Array} */
      const elements = await running.call("ask", JSON.stringify({ ask: "skips", preimage }));
      // The plugin gives 0 for public inputs that are used, and n + 1 for n skipped ones.
      const skips = new BigUint64Array(elements.buffer).filter((_, at) => at % 4 === 0);
      return Array.from(skips, (skip) => (skip ? skip - 1n : undefined));
    }),
  );
}

/**
 * @param {KeyMaterialProvider} provider
 * @param {MidnightOptions} [options]
 * @returns {ProvingProvider}
 */
export function provingProvider(provider, options) {
  return {
    check: (preimage) => check(preimage, provider, options),
    prove: (preimage, _keyLocation, binding) => prove(preimage, provider, binding, options),
  };
}

/** Frees the keys that were kept, and fails the calls that still run. */
export function close() {
  for (const { circuit } of warm.values()) circuit.close();
  warm.clear();
}

/**
 * @template T
 * @param {Uint8Array} serialized
 * @param {KeyMaterialProvider} provider
 * @param {MidnightOptions} limits
 * @param {(circuit: Circuit, preimage: string) => Promise<T>} work
 */
async function withCircuit(serialized, provider, limits, work) {
  const [location, preimage] = [keyLocation(serialized), base64(serialized.subarray(PREIMAGE_TAG.length))];
  const material = await provider.lookupKey(location);
  if (!material) throw new AureoleError({ code: "circuit.unknown", message: `\`lookupKey\` has no key for ${JSON.stringify(location)}` });
  const params = JSON.stringify({ zkir: base64(material.ir), verifying_key: base64(material.verifierKey) });
  /** @type {NonNullable<ReturnType<typeof warm.get>>} */
  const entry = warm.get(params) ?? {
    provider,
    calls: 0,
    circuit: new Circuit({
      component: () => own("zkir.wasm", limits),
      module: () => "midnight.bin",
      setup: async ({ k }) => new Uint8Array(await entry.provider.getParams(k)),
      // The module compares these bytes with the digest that the plugin has taken of the key.
      verifyingKey: new Uint8Array(material.verifierKey.subarray(KEY_TAG.length + widthOf(material.verifierKey[KEY_TAG.length]))),
      params,
      limits,
    }),
  };
  warm.delete(params);
  warm.set(params, Object.assign(entry, { provider, calls: entry.calls + 1 }));
  try {
    return await work(entry.circuit, preimage);
  } finally {
    entry.calls--;
    for (const [name, { circuit, calls }] of warm) {
      if (warm.size > WARM_MAX && calls === 0 && warm.delete(name)) circuit.close();
    }
  }
}

/**
 * A preimage has four lists of field elements, the binding input, an optional commitment, and the key's location.
 * @param {Uint8Array} preimage
 */
function keyLocation(preimage) {
  const message = `this is not a whole preimage with the tag \`${PREIMAGE_TAG}\``;
  let at = 0;
  const take = (/** @type {number} */ count) => {
    at += count;
    if (!(at <= preimage.length)) throw new AureoleError({ code: "input.invalid", message });
    return preimage.subarray(at - count, at);
  };
  // It is exact for lengths, and a field element's value is not needed.
  const number = () => Math.floor(take(widthOf(preimage[at])).reduceRight((sum, byte) => sum * 256 + byte, 0) / 4);
  const skip = (/** @type {number} */ count) => {
    for (let done = 0; done < count; done++) number();
  };
  if (new TextDecoder().decode(take(PREIMAGE_TAG.length)) !== PREIMAGE_TAG) throw new AureoleError({ code: "input.invalid", message });
  for (let list = 0; list < 4; list++) skip(number());
  skip(1);
  skip(2 * take(1)[0]);
  return new TextDecoder().decode(take(number()));
}

/** The bytes of a SCALE compact integer, which its first byte gives. */
const widthOf = (/** @type {number} */ first) => ((first & 3) === 3 ? (first >> 2) + 5 : 1 << (first & 3));

/** @param {bigint} number Becomes a SCALE compact integer. */
function compact(number) {
  if (number < 0n || number >> 256n) throw new AureoleError({ code: "input.invalid", message: "the binding input is not a field element" });
  const bits = number.toString(2).length;
  const form = [6, 14, 30].findIndex((most) => bits <= most);
  const encoded = form < 0 ? (number << 8n) | BigInt(4 * (Math.ceil(bits / 8) - 4) + 3) : (number << 2n) | BigInt(form);
  return Uint8Array.from({ length: widthOf(Number(encoded & 255n)) }, (_, at) => Number((encoded >> BigInt(8 * at)) & 255n));
}

const base64 = (/** @type {Uint8Array} */ bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
