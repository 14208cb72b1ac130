/** Reads field elements as a node does. Messages name the place and never the value, which may be private. */

import { bytesOf, hex } from "./encode.mjs";

/** @typedef {"pasta" | "bn254"} Field A field that has a hash here. */

/** The base field of Pallas, and the scalar fields of BN254 and BLS12-381. */
export const MODULI = {
  pasta: 0x40000000000000000000000000000000224698fc094cf91b992d30ed00000001n,
  bn254: 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001n,
  "bls12-381": 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001n,
};

/** 64 decimal digits could be hexadecimal, and so could digits after a zero. 2^256 has 78 digits. */
const NOTATION = /^(0x[0-9a-fA-F]{1,64}|0|(?![0-9]{64}$)[1-9][0-9]{0,77})$/;

/**
 * @param {unknown} name
 * @returns {Field}
 */
export function fieldOf(name = "pasta") {
  if (name === "pasta" || name === "bn254") return name;
  if (name === "bls12-381")
    throw new RangeError("field: this package has no hash over bls12-381, so take a port of your circuit's own");
  throw new RangeError('field: must be "pasta" or "bn254"');
}

/**
 * @param {unknown} value
 * @param {keyof typeof MODULI} field
 * @param {string} place
 */
export function elementOf(value, field, place) {
  const number = naturalOf(value, place);
  if (number < MODULI[field]) return number;
  throw new RangeError(`${place}: must be below the modulus of ${field}, so at most ${toHex(MODULI[field] - 1n)}`);
}

/**
 * A whole number that is not negative.
 * @param {unknown} value
 * @param {string} place
 */
export function naturalOf(value, place) {
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    const instead = "use a BigInt (123n) or a string of digits";
    throw new RangeError(`${place}: the number is not whole, or is 2^53 or more and may be rounded: ${instead}`);
  }
  if (typeof value === "number" || typeof value === "bigint") {
    if (value < 0) throw new RangeError(`${place}: must not be negative`);
    return BigInt(value);
  }
  if (typeof value === "string") {
    if (NOTATION.test(value)) return BigInt(value);
    const decimal = "decimal digits (not 64 of them, and no leading zero)";
    throw new RangeError(`${place}: the text must be 0x and 1 to 64 hex digits, or ${decimal}`);
  }
  const bytes = bytesOf(value);
  if (!bytes) throw new TypeError(`${place}: must be a BigInt, a whole number, a string of digits or bytes`);
  if (bytes.length < 1 || bytes.length > 32) throw new RangeError(`${place}: must have 1 to 32 bytes`);
  return BigInt(`0x${hex(bytes)}`);
}

/**
 * The items of an array or another iterable. Text and bytes are single values.
 * @param {any} values
 * @param {string} place
 * @returns {unknown[]}
 */
export function listOf(values, place) {
  if (typeof values === "object" && values?.[Symbol.iterator] && !bytesOf(values)) return Array.from(values);
  throw new TypeError(`${place}: must be an array`);
}

/**
 * An element as a node writes public inputs.
 * @param {bigint} element
 */
export function toHex(element) {
  return `0x${element.toString(16).padStart(64, "0")}`;
}
