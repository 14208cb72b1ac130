/**
 * Derives Poseidon's constants as its paper specifies. `@noble/curves` does this too, but it has no CommonJS, which
 * Jest's defaults need.
 */

/** The elements of the hash's state. */
const WIDTH = 3;

/**
 * Each round's constants, and the matrix.
 * @param {bigint} modulus
 * @param {number} fullRounds
 * @param {number} partialRounds
 */
export function constantsOf(modulus, fullRounds, partialRounds) {
  const number = grain(modulus.toString(2).length, fullRounds, partialRounds);
  /** @returns {bigint} */
  const element = () => {
    const drawn = number();
    return drawn < modulus ? drawn : element();
  };
  const roundConstants = Array.from({ length: fullRounds + partialRounds }, () =>
    Array.from({ length: WIDTH }, element),
  );
  const rows = Array.from({ length: WIDTH }, number);
  const columns = Array.from({ length: WIDTH }, number);
  const inverse = (/** @type {bigint} */ value) => power(value, modulus - 2n, modulus);
  return { roundConstants, matrix: rows.map((row) => columns.map((column) => inverse(row + column))) };
}

/**
 * Returns a function that draws numbers of so many bits from the Grain shift register, whose seed describes the hash.
 * @param {number} bits
 * @param {number} fullRounds
 * @param {number} partialRounds
 */
function grain(bits, fullRounds, partialRounds) {
  const binary = (/** @type {number} */ value, /** @type {number} */ width) => value.toString(2).padStart(width, "0");
  const seed = `010000${binary(bits, 12)}${binary(WIDTH, 12)}${binary(fullRounds, 10)}${binary(partialRounds, 10)}`;
  const state = Array.from(seed.padEnd(80, "1"), Number);
  const step = () => {
    const bit = state[0] ^ state[13] ^ state[23] ^ state[38] ^ state[51] ^ state[62];
    state.shift();
    state.push(bit);
    return bit;
  };
  // The first 160 bits are dropped. Of each later pair, the first bit says whether the second counts.
  for (let dropped = 0; dropped < 160; dropped++) step();
  const kept = () => {
    while (step() === 0) step();
    return step();
  };
  return () => BigInt(`0b${Array.from({ length: bits }, kept).join("")}`);
}

/**
 * @param {bigint} base
 * @param {bigint} exponent
 * @param {bigint} modulus
 */
function power(base, exponent, modulus) {
  let result = 1n;
  for (const bit of exponent.toString(2)) result = (result * result * (bit === "1" ? base : 1n)) % modulus;
  return result;
}
