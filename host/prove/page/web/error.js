// @ts-check
// The error that callers get.

/** @typedef {{ code: string, message: string, path?: string }} Problem */

export class AureoleError extends Error {
  /** @param {Problem} problem */
  constructor({ code, message, path }) {
    super(path ? `${path}: ${message}` : message);
    this.name = "AureoleError";
    this.code = code;
    this.path = path;
  }
}

export const CRASHED = "task.prover_crashed";
