/** Poseidon over both fields, as the SDK and the first-party plugins compute it. */

// Version 2 of this package has no CommonJS, which Jest's defaults need.
import { Field } from "@noble/curves/abstract/modular.js";
import { grainGenConstants, poseidon as permutationOf } from "@noble/curves/abstract/poseidon.js";

import { bytesOf, hex, only } from "./encode.mjs";
import { elementOf, fieldOf, listOf, MODULI, toHex } from "./fields.mjs";

/** Those of halo2_gadgets' `P128Pow5T3`, and those of circomlib for two inputs. */
const PARTIAL_ROUNDS = { pasta: 56, bn254: 57 };

/** The first element of a leaf's hash in the plugin `merkle`: the ASCII bytes `aureole/leaf/v1.`. */
const LEAF_TAG = 0x617572656f6c652f6c6561662f76312en;

/** @type {{ pasta?: (state: bigint[]) => bigint[], bn254?: (state: bigint[]) => bigint[] }} */
const permutations = {};

/**
 * @param {unknown} inputs
 * @param {{ field?: string }} [options]
 */
export function poseidon(inputs, options) {
  const field = fieldOf(only(options, "field").field);
  const elements = listOf(inputs, "inputs").map((input, index) => elementOf(input, field, `inputs[${index}]`));
  if (elements.length === 0) throw new RangeError("inputs: must have at least one element");
  if (field === "bn254" && elements.length !== 2) {
    throw new RangeError(`inputs: must have 2 elements over bn254, not ${elements.length}: hash them in pairs`);
  }
  return toHex(hash(elements, field));
}

/** @param {unknown} leaf */
export function merkleLeaf(leaf) {
  const bytes = bytesOf(leaf);
  const text = bytes ? `0x${hex(bytes)}` : leaf;
  if (typeof text !== "string" || !/^0x[0-9a-fA-F]{64}$/.test(text)) {
    throw new RangeError("leaf: must be 32 bytes, or 0x and 64 hex digits");
  }
  const number = BigInt(text);
  return toHex(hash([LEAF_TAG, number >> 128n, BigInt.asUintN(128, number)], "pasta"));
}

/**
 * @param {unknown} value
 * @param {{ field?: string }} [options]
 */
export function toElement(value, options) {
  return toHex(elementOf(value, fieldOf(only(options, "field").field), "value"));
}

/**
 * The hash of elements that are already checked.
 * @param {bigint[]} elements
 * @param {import("./fields.mjs").Field} field
 */
export function hash(elements, field) {
  permutations[field] ??= permutation(field);
  const permute = permutations[field];
  if (field === "bn254") return permute([0n, ...elements])[0];
  // halo2's `ConstantLength` puts the length into the capacity element, and pads with zeros.
  let state = [0n, 0n, BigInt(elements.length) << 64n];
  for (let index = 0; index < elements.length; index += 2) {
    const first = (state[0] + elements[index]) % MODULI.pasta;
    const second = (state[1] + (elements[index + 1] ?? 0n)) % MODULI.pasta;
    state = permute([first, second, state[2]]);
  }
  return state[0];
}

/** @param {import("./fields.mjs").Field} field */
function permutation(field) {
  const shape = { Fp: Field(MODULI[field]), t: 3, roundsFull: 8, roundsPartial: PARTIAL_ROUNDS[field], sboxPower: 5 };
  return permutationOf({ ...shape, ...grainGenConstants(shape) });
}
