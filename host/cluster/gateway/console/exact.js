// Reads JSON without rounding its large integers, so that a plugin's example and limits reach the form unchanged.
// @ts-check

/** An integer that a number cannot hold. It keeps its digits as text and as JSON. */
export class Exact {
  /** @param {string} digits */
  constructor(digits) { this.digits = digits; }

  toString() { return this.digits; }

  toJSON() { return Reflect.get(JSON, "rawJSON")(this.digits); }
}

/** @type {(key: string, value: unknown, context?: { source?: string }) => unknown} */
const revive = (_, value, { source = "" } = {}) =>
  typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? new Exact(source) : value;

/** @type {(text: string) => unknown} */
export const parse = (text) => JSON.parse(text, revive);
