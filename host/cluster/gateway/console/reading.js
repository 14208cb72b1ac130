// Writes public inputs and a plugin's claim as people read them. The plugin chooses each reading in the keyword
// `x-aureole` of its parameters schema. It is not trusted, so a value that does not fit its reading is shown in full.
// @ts-check

// The first second of the year 10000, which RFC 3339 cannot write.
const SECONDS_END = 253_402_300_800n;
// A longer claim is not a sentence.
const CLAIM_LENGTH_MAX = 1024;
// The elements of a list that a claim names. The table below it has more.
const CLAIM_ELEMENTS_MAX = 4;
// Decimal places of an amount: as many as 128 bits have.
const DECIMALS_MAX = 38;

/** @type {(holder: unknown, name: string) => unknown} */
const member = (holder, name) =>
  typeof holder === "object" && holder !== null && Object.hasOwn(holder, name) ? Reflect.get(holder, name) : undefined;

/** @type {(element: string, reading: unknown) => string} */
const read = (element, reading) => {
  const value = BigInt(element);
  if (reading === "bytes") return element;
  if (reading === "address" && value < 2n ** 160n) return `0x${value.toString(16).padStart(40, "0")}`;
  if (reading === "time" && value < SECONDS_END) return new Date(Number(value) * 1000).toISOString().replace(".000", "");
  // The API refuses 64 decimal digits, because they could be hexadecimal.
  return (reading === "number" || reading === "amount" || value < 2n ** 64n) && String(value).length !== 64 ? String(value) : element;
};

/** @type {(element: string, places: number) => string} */
const amount = (element, places) => {
  const digits = String(BigInt(element)).padStart(places + 1, "0");
  return `${digits.slice(0, -places)}.${digits.slice(-places)}`;
};

/**
 * The text of elements that are its only encoding. It is quoted, and its invisible characters are escaped.
 * @type {(elements: string[]) => string | undefined}
 */
const quoted = (elements) => {
  const values = elements.map(BigInt);
  const bytes = values.flatMap((value) => Array.from({ length: 31 }, (_, at) => Number((value >> BigInt(8 * at)) & 255n)));
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(Uint8Array.from(bytes.slice(0, bytes.findLastIndex(Boolean) + 1)));
  if (values.some((value) => value >= 2n ** 248n) || text.includes("\0") || text.includes("\ufffd")) return undefined;
  return JSON.stringify(text).replace(/\p{C}/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
};

/** @type {(elements: string[], reading: unknown, places: number) => string[]} */
const readAll = (elements, reading, places) => {
  const text = reading === "text" && quoted(elements);
  if (text) return [text];
  const hasPlaces = reading === "amount" && places >= 1 && places <= DECIMALS_MAX;
  return elements.map((element) => (hasPlaces ? amount(element, places) : read(element, reading)));
};

/**
 * A task's public inputs, each as a list of readable values.
 * @type {(publicInputs: Record<string, string | string[]>, paramsSchema: unknown) => Map<string, string[]>}
 */
export const readable = (publicInputs, paramsSchema) => {
  const readings = member(member(paramsSchema, "x-aureole"), "public_inputs");
  // Inputs that were proved together may differ in their decimal places.
  const decimals = new Set([publicInputs.decimals].flat());
  const places = decimals.size === 1 ? Number([...decimals][0]) : 0;
  return new Map(Object.entries(publicInputs).map(([name, elements]) =>
    [name, readAll([elements].flat(), member(readings, name), places)]));
};

/**
 * The plugin's claim, if it has one. `{name}` stands for a public input, or else for a parameter.
 * @type {(values: Map<string, string[]>, paramsSchema: unknown, params: unknown) => string | undefined}
 */
export const claim = (values, paramsSchema, params) => {
  const template = member(member(paramsSchema, "x-aureole"), "claim");
  if (typeof template !== "string" || template.length > CLAIM_LENGTH_MAX) return undefined;
  return template.replace(/\{([^{}]*)\}/g, (whole, name) => {
    const list = values.get(name);
    if (list) return list.slice(0, CLAIM_ELEMENTS_MAX).join(", ") + (list.length > CLAIM_ELEMENTS_MAX ? ", …" : "");
    const param = member(params, name);
    return typeof param === "number" || typeof param === "boolean" ? String(param) : whole;
  });
};

/**
 * A public input's name as its author wrote it. Only the summary has circom's spelling.
 * @type {(name: string, plugin: { public_inputs?: { name: string, summary: string }[] } | undefined) => string}
 */
export const spelling = (name, plugin) => {
  const signal = /^The signal `([\w$]+)`\.$/.exec(plugin?.public_inputs?.find((each) => each.name === name)?.summary ?? "")?.[1];
  const letters = (/** @type {string} */ text) => text.replace(/[_$]/g, "").toLowerCase();
  // A signal that its author has renamed goes by the new name.
  return signal && letters(signal) === letters(name) ? signal : name;
};
