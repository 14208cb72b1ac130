/** Poseidon over both fields, as the SDK and the first-party plugins compute it. */

import { bytesOf, hex, only } from "./encode.mjs";
import { elementOf, fieldOf, listOf, MODULI, toHex } from "./fields.mjs";
import { constantsOf } from "./grain.mjs";

/** Those of halo2_gadgets' `P128Pow5T3`, and those of circomlib for two inputs. */
const FULL_ROUNDS = 8;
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
    const instead =
      "each width of circomlib's Poseidon is another hash, so take this one from poseidon-lite or circomlibjs";
    throw new RangeError(`inputs: must have 2 elements over bn254, not ${elements.length}: ${instead}`);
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
  const { field } = only(options, "field");
  return toHex(elementOf(value, field === "bls12-381" ? field : fieldOf(field), "value"));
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

/**
 * @param {import("./fields.mjs").Field} field
 * @returns {(state: bigint[]) => bigint[]}
 */
function permutation(field) {
  const modulus = MODULI[field];
  const { matrix, roundConstants } = constantsOf(modulus, FULL_ROUNDS, PARTIAL_ROUNDS[field]);
  const fifthPower = (/** @type {bigint} */ word) => {
    const square = (word * word) % modulus;
    return (square * square * word) % modulus;
  };
  return (state) =>
    roundConstants.reduce((words, constants, round) => {
      const isFull = round < FULL_ROUNDS / 2 || round >= roundConstants.length - FULL_ROUNDS / 2;
      const x = fifthPower(words[0] + constants[0]);
      const y = isFull ? fifthPower(words[1] + constants[1]) : words[1] + constants[1];
      const z = isFull ? fifthPower(words[2] + constants[2]) : words[2] + constants[2];
      return matrix.map((row) => (row[0] * x + row[1] * y + row[2] * z) % modulus);
    }, state);
}
