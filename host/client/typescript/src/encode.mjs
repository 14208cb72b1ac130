/** Writes a program's values as the API reads them, and refuses those that would change on the way. */

/** Deeper than any document that a node accepts, and well inside the call stack. */
const DEPTH_MAX = 200;

/**
 * A document as JSON. `JSON.stringify` writes a number that has lost digits as it is, `NaN` as `null` and a `Map` as
 * `{}`: the node would prove another statement than the caller means.
 * Messages name the place and never the value, which may be private.
 * @param {any} value
 * @returns {string | undefined}
 */
export function written(value, path = "", depth = 0) {
  if (depth > DEPTH_MAX) {
    throw new RangeError(`${path.slice(0, 80)}...: the value contains itself, or has more than ${DEPTH_MAX} levels`);
  }
  if (typeof value === "bigint") {
    // A field element must not have 64 decimal digits, which could be hexadecimal.
    if (value >= 10n ** 63n && value < 10n ** 64n) return `"0x${value.toString(16)}"`;
    // The API takes numbers of up to 64 bits, and longer ones as strings of their digits.
    return BigInt.asIntN(64, value) === value || BigInt.asUintN(64, value) === value ? `${value}` : `"${value}"`;
  }
  if (typeof value === "number" && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) {
    const instead = "use a BigInt (123n) or a string of digits";
    throw new RangeError(`${path}: the number cannot be represented exactly in JavaScript: ${instead}`);
  }
  if (value === null || ["undefined", "boolean", "number", "string"].includes(typeof value)) {
    return JSON.stringify(value);
  }
  /** @type {(item: unknown, name: unknown) => string | undefined} */
  const inner = (item, name) =>
    written(item, `${path}/${String(name).replaceAll("~", "~0").replaceAll("/", "~1")}`, depth + 1);
  const kind = kindOf(value);
  const bytes = bytesOf(value);
  if (bytes) return `"0x${hex(bytes)}"`;
  if (kind === "Date" && Number.isNaN(value.getTime())) throw new RangeError(`${path}: the date is invalid`);
  // The `toJSON` of bn.js gives hex digits without a prefix, which would be read as a decimal number.
  if (value.constructor?.wordSize && Array.isArray(value.words)) return written(BigInt(value.toString(10)));
  if (typeof value.toJSON === "function") return written(value.toJSON(), path, depth + 1);
  if (kind === "Object" && !value[Symbol.iterator]) return object(Object.entries(value), inner);
  if (kind === "Module") return object(Object.entries(value), inner);
  if (kind === "Map") return object([...value], inner);
  if (value[Symbol.iterator] && kind !== "String") {
    return `[${Array.from(value, (item, index) => inner(item, index) ?? "null")}]`;
  }
  const instead = kind === "Promise" ? "await it first" : "use a number, a BigInt, text, bytes, an array or an object";
  throw new TypeError(`${path}: a value of type ${kind} cannot be sent: ${instead}`);
}

/**
 * @param {[unknown, unknown][]} entries
 * @param {(item: unknown, name: unknown) => string | undefined} inner
 */
function object(entries, inner) {
  const fields = entries.flatMap(([name, item]) => {
    const text = inner(item, name);
    return text === undefined ? [] : [`${JSON.stringify(String(name))}:${text}`];
  });
  return `{${fields}}`;
}

/**
 * The name of a value's built-in class. Unlike `instanceof`, it also works for values of another realm.
 * @param {unknown} value
 */
function kindOf(value) {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/**
 * The bytes of a `Uint8Array`, an `ArrayBuffer` or a `DataView`.
 * @param {any} value
 * @returns {Uint8Array<ArrayBuffer> | undefined}
 */
export function bytesOf(value) {
  const kind = kindOf(value);
  if (kind === "ArrayBuffer") return new Uint8Array(value);
  if (kind === "Uint8Array" || kind === "DataView") {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  }
  return undefined;
}

/**
 * A proof with its public inputs, as the routes that verify take them.
 * @param {unknown} publicInputs
 * @param {unknown} proof
 */
export function claim(publicInputs, proof) {
  return { public_inputs: elements(publicInputs), proof: proofText(proof) };
}

/**
 * Public inputs are text, also the small ones.
 * @param {unknown} value
 * @returns {unknown}
 */
export function elements(value) {
  if (Array.isArray(value)) return value.map(elements);
  if (value?.constructor === Object) {
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, elements(each)]));
  }
  const integer = typeof value === "bigint" || Number.isSafeInteger(value);
  const number = /** @type {bigint | number} */ (value);
  return integer && number >= 0 ? `0x${number.toString(16).padStart(64, "0")}` : value;
}

/** @param {unknown} proof */
function proofText(proof) {
  // Hex digits are valid base64 too, and would make a good proof invalid.
  if (typeof proof === "string" && /^[A-Za-z0-9+/]+={0,2}$/.test(proof) && !/^(0x)?[0-9a-f]*$/i.test(proof)) {
    return proof;
  }
  const listed = Array.isArray(proof) && proof.every((byte) => typeof byte === "number" && (byte & 255) === byte);
  const bytes = listed ? proof : bytesOf(proof);
  if (!bytes) throw new TypeError("the proof is neither bytes nor base64: give its bytes, or the task's proof.base64");
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/**
 * Returns options, and refuses those that would be ignored.
 * @param {Record<string, any> | undefined} options
 * @param {string[]} names
 */
export function only(options, ...names) {
  if (options !== undefined && typeof options !== "object") {
    throw new TypeError(`the options must be an object with some of: ${names.join(", ")}`);
  }
  const unknown = Object.keys(options ?? {}).find((name) => !names.includes(name) && options?.[name] !== undefined);
  if (unknown === undefined) return options ?? {};
  const advice = names.includes("params") ? "; a plugin's parameters belong inside params" : "";
  throw new TypeError(`unknown option ${unknown}: expected ${names.join(", ")}${advice}`);
}

/**
 * The options of a request: the named ones and `signal`.
 * @param {Record<string, any> | undefined} options
 * @param {string[]} names
 */
export function known(options, ...names) {
  return only(options, ...names, "signal");
}

/**
 * The id of a task, a circuit or a webhook, given as text or as the response that has it.
 * @param {any} reference
 * @returns {string}
 */
export function idOf(reference) {
  const id = reference?.id ?? reference;
  if (typeof id === "string" || typeof id === "number") return String(id);
  throw new TypeError(`expected an id, or a response that has one, not a value of type ${kindOf(reference)}`);
}

/**
 * An id or a name as one part of a path.
 * @param {unknown} reference
 */
export function quoted(reference) {
  const id = idOf(reference);
  // `fetch` resolves dots in a path, so the request would reach another route.
  if (/^\.{0,2}$/.test(id)) throw new TypeError(`"${id}" is not an id or a name`);
  return encodeURIComponent(id);
}

/**
 * `name@version` is two parts of a path.
 * @param {string} plugin
 */
export function pluginPath(plugin) {
  return plugin.split(/@(.*)/s, 2).map(quoted).join("/");
}

/** @param {Uint8Array} bytes */
export function hex(bytes) {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @param {Uint8Array} bytes */
export function text(bytes) {
  return new TextDecoder().decode(bytes);
}

/**
 * The object that a text holds as JSON, or undefined.
 * @param {string} json
 * @returns {any}
 */
export function parsed(json) {
  try {
    const value = JSON.parse(json);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
