// Builds a form from a JSON Schema, and JSON text from the form's fields.
//
// The schema comes from a plugin and is not trusted: it only decides which fields there are, and their number
// and depth are limited. Patterns are never run, because a malicious one could block the page. The node
// checks the input and names the wrong field. Numbers are sent as the typed digits, so they lose no precision.

import { fresh, h, prose, put } from "./dom.js";
import { Exact } from "./exact.js";
import { badge, button, choice, field } from "./ui.js";

const DEPTH_MAX = 8;
const PROPERTIES_MAX = 64;
const ITEMS_MAX = 256;

// Resolves references within the schema, and unwraps `anyOf [T, null]` to T. An alternative with `"x-form": false` is
// for programs, and gets no fields.
const resolve = (schema, root, left = 16) => {
  if (schema === true || schema === undefined || typeof schema !== "object" || left === 0) return {};
  if (typeof schema.$ref === "string" && schema.$ref.startsWith("#")) {
    const parts = schema.$ref.slice(1).split("/").slice(1).map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"));
    const found = parts.reduce((at, part) => (at && Object.hasOwn(at, part) ? at[part] : undefined), root);
    const { $ref, ...beside } = schema;
    return { ...resolve(found, root, left - 1), ...beside };
  }
  const options = schema.anyOf ?? schema.oneOf;
  if (Array.isArray(options)) {
    const shown = options.filter((option) => option?.["x-form"] !== false);
    const real = shown.filter((option) => option?.type !== "null");
    if (real.length === 1) {
      const { anyOf, oneOf, ...beside } = schema;
      const nullable = shown.length > real.length;
      return { ...resolve(real[0], root, left - 1), ...beside, ...(nullable && { nullable }) };
    }
  }
  if (Array.isArray(schema.type)) {
    const real = schema.type.filter((type) => type !== "null");
    if (real.length === 1) return { ...schema, type: real[0], nullable: true };
  }
  return schema;
};

// The values of an enumeration, whichever way it is written.
const values = (schema) => {
  if (Array.isArray(schema.enum)) return schema.enum.map((value) => ({ value }));
  const options = schema.oneOf ?? schema.anyOf;
  if (Array.isArray(options) && options.every((option) => option && ("const" in option || Array.isArray(option.enum))))
    return options.flatMap((option) => (option.enum ?? [option.const]).map((value) => ({ value, says: option.description })));
  return undefined;
};

// The patterns that circuits usually have: a field element, and a hexadecimal string.
const ELEMENT = /^\^\(0x\[[0-9a-fA-F-]+\]\{1,(\d+)\}\|/;
const HEX = /^\^?0x\[[0-9a-fA-F-]+\]\{(\d+)(?:,(\d+))?\}\$?$/;

const patternInWords = (pattern) => {
  if (ELEMENT.test(pattern)) return "A whole number, such as 42 or 0x2a.";
  const [, least, most] = HEX.exec(pattern) ?? [];
  return least && `0x and ${most ? `${least} to ${most}` : least} hexadecimal digits.`;
};

const hints = (schema) => [
  schema.description,
  schema.minimum !== undefined && schema.maximum !== undefined && `${schema.minimum} to ${schema.maximum}.`,
  schema.minimum !== undefined && schema.maximum === undefined && `At least ${schema.minimum}.`,
  !schema.description && typeof schema.pattern === "string" && patternInWords(schema.pattern),
].filter(Boolean).join(" ");

// The names of fields that hide other values. They start with a random value.
export const BLINDING = /blind|salt|randomness|trapdoor/i;

// By text field, the function that gives it the value of a new form.
const resets = new WeakMap();

// A random string for a pattern, or an empty one. A field element is below the modulus of each of our fields.
const drawn = (pattern) => {
  const digits = ELEMENT.exec(pattern ?? "") ?? HEX.exec(pattern ?? "");
  if (!digits) return "";
  const count = Math.min(Number(digits[2] ?? digits[1]), 512);
  const random = crypto.getRandomValues(new Uint8Array(Math.ceil(count / 2)));
  random[0] &= 0x0f;
  return `0x${Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("").slice(0, count)}`;
};

const raw = (name, schema, given) => {
  const area = h("textarea", { rows: 4, spellcheck: "false" }, given === undefined ? "" : JSON.stringify(given, null, 2));
  resets.set(area, () => "");
  const text = () => {
    if (area.value.trim() === "") return undefined;
    JSON.parse(area.value);
    return area.value.trim();
  };
  return { element: field(name, area, [hints(schema), "JSON."].filter(Boolean).join(" ")), text };
};

const chosen = (name, schema, options, given, required) => {
  const list = options.map(({ value }, index) => [String(index), String(value)]);
  const at = options.findIndex(({ value }) => JSON.stringify(value) === JSON.stringify(given ?? schema.default));
  const control = choice(required ? list : [["", "(not given)"], ...list], at < 0 ? undefined : String(at));
  const says = options.filter((option) => option.says).map(({ value, says }) => `${value}: ${says}`).join(" ");
  const text = () => (control.value === "" ? undefined : JSON.stringify(options[Number(control.value)].value));
  return { element: field(name, control, [hints(schema), says].filter(Boolean).join(" ")), text, controls: [control] };
};

const flag = (name, schema, given) => {
  const control = h("input", { type: "checkbox", id: fresh("field"), checked: (given ?? schema.default) === true });
  const element = h("div", { class: "field" }, h("label", { class: "flag", for: control.id }, control, ` ${name}`),
    schema.description && h("p", { class: "hint" }, prose(schema.description)));
  return { element, text: () => String(control.checked), controls: [control] };
};

const typed = (name, schema, given, required, isNumber) => {
  const isBlinding = BLINDING.test(name);
  const draw = () => (isNumber ? "" : drawn(schema.pattern ?? (isBlinding ? "0x[0-9a-f]{64}" : "")));
  const reset = () => String(schema.default ?? (isBlinding && required ? draw() : ""));
  const control = h("input", {
    type: "text", spellcheck: "false", autocomplete: "off", required: required && isNumber,
    inputmode: isNumber ? "decimal" : undefined, value: String(given ?? reset()),
  });
  resets.set(control, reset);
  const text = (missing) => {
    const value = isNumber || patternInWords(schema.pattern ?? "") ? control.value.trim() : control.value;
    if (value === "" && (!required || isNumber)) return required ? missing : undefined;
    // An invalid number is sent as a string, so that the node reports the error with its path.
    return isNumber && /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(value) ? value : JSON.stringify(value);
  };
  const example = () => {
    if (control.value !== "") return;
    control.value = isNumber ? String(schema.minimum ?? 0) : (schema.examples?.[0] ?? draw());
  };
  const element = field(name, control, hints(schema));
  if (draw()) element.append(button("Random value", () => {
    control.value = draw();
    control.dispatchEvent(new Event("input", { bubbles: true }));
  }, "small"));
  return { element, text, example, controls: [control] };
};

// Renames a list's item, with the items of its own lists.
const rename = (element, from, to) => {
  const renamed = (text) => text.replace(from, () => to);
  for (const title of element.querySelectorAll("label, legend"))
    for (const text of title.childNodes) if (text instanceof Text) text.data = renamed(text.data);
  for (const control of element.querySelectorAll("[aria-label]")) control.ariaLabel = renamed(control.ariaLabel);
};

const listed = (name, schema, given, context) => {
  // A form cannot show so many fields.
  if (schema.minItems > ITEMS_MAX || given?.length > ITEMS_MAX) return raw(name, schema, given);
  const isFixed = schema.minItems !== undefined && schema.minItems === schema.maxItems;
  const items = [];
  const place = h("div", { class: "items" });
  const least = Math.min(schema.minItems ?? 0, ITEMS_MAX);
  const most = Math.min(schema.maxItems ?? ITEMS_MAX, ITEMS_MAX);
  // It changes if this list is an item of another one.
  const title = document.createTextNode(name);
  const changed = () => element.dispatchEvent(new Event("input", { bubbles: true }));
  const remove = (index) => {
    items.splice(index, 1);
    for (let at = index; at < items.length; at += 1) rename(items[at].element, `${title.data} ${at + 1}`, `${title.data} ${at}`);
    show();
    changed();
    place.querySelector("input, button")?.focus();
  };
  const show = () => put(place, items.map((item, index) => h("div", { class: "item" }, item.element,
    !isFixed && button("Remove", () => remove(index), "small", { "aria-label": `Remove ${title.data} ${index}` }))));
  const add = (value) => {
    if (items.length >= most) return;
    const inner = schema.prefixItems?.[items.length] ?? schema.items ?? {};
    items.push(node(`${title.data} ${items.length}`, inner, value, true, context));
    show();
  };
  const start = Array.isArray(given) ? given.slice(0, most) : [];
  for (let index = 0; index < Math.max(least, start.length); index += 1) add(start[index]);
  const more = button("Add", () => { add(); changed(); items.at(-1)?.element.querySelector("input, select, textarea")?.focus(); }, "small");
  const element = h("fieldset", {}, h("legend", {}, title), schema.description && h("p", { class: "hint" }, prose(schema.description)), place, !isFixed && more);
  const text = (missing) => `[${items.map((item) => item.text(missing) ?? "null").join(",")}]`;
  const example = () => {
    if (items.length === 0) add();
    items.forEach((item) => item.example?.());
  };
  const at = (rest) => items[rest[0]]?.at?.(rest.slice(1)) ?? items[rest[0]]?.element ?? element;
  return { element, text, example, at };
};

// In an optional object no field is required, and the object is left out while all fields are empty.
const grouped = (name, schema, given, needed, context) => {
  const required = new Set(needed ? schema.required ?? [] : []);
  // The node sorts properties by the alphabet. The list of required ones keeps the author's order.
  const order = Array.isArray(schema.required) ? schema.required : [];
  const rank = ([key]) => (order.includes(key) ? order.indexOf(key) : order.length);
  const parts = Object.entries(schema.properties ?? {}).slice(0, PROPERTIES_MAX).sort((a, b) => rank(a) - rank(b)).map(([key, inner]) => [
    key, node(key, inner, given?.[key], required.has(key), context),
  ]);
  const text = (missing) => {
    const said = parts.map(([key, part]) => [key, part.text(missing)]).filter(([, value]) => value !== undefined);
    if (!needed && said.every(([, value]) => value === "false" || value === "[]")) return undefined;
    return `{${said.map(([key, value]) => `${JSON.stringify(key)}:${value}`).join(",")}}`;
  };
  for (const [key, part] of context.depth === 0 ? parts : []) {
    const label = context.labels?.(key);
    const title = part.element.querySelector(":scope > :is(label, legend)");
    if (label) title?.[title.localName === "legend" ? "append" : "after"](" ", badge(label));
  }
  const inside = parts.map(([, part]) => part.element);
  const element = context.depth === 0 ? h("div", {}, inside)
    : h("fieldset", {}, h("legend", {}, name), schema.description && h("p", { class: "hint" }, prose(schema.description)), inside);
  const at = (rest) => {
    const part = parts.find(([key]) => key === rest[0])?.[1];
    return part?.at?.(rest.slice(1)) ?? part?.element ?? element;
  };
  return { element, text, at, example: () => parts.forEach(([, part]) => part.example?.()) };
};

// A whole number that may also be a string, as large ones must be. One field takes both.
const whole = (name, schema, given, required) => {
  const made = typed(name, schema, given, required, true);
  const text = (missing) => {
    const said = made.text(missing);
    return /^\d+$/.test(said) && BigInt(said) >= 2n ** 64n ? JSON.stringify(said) : said;
  };
  return { ...made, text };
};

const isWhole = (options, root) => options.map((option) => resolve(option, root).type).sort().join() === "integer,string";

// Whether a variant has the type and the required fields of a value.
const suits = (option, value) => [option.type].flat().includes(Array.isArray(value) ? "array" : Number.isInteger(value) || value instanceof Exact ? "integer" : typeof value)
  && (option.type !== "object" || (option.required ?? []).every((key) => value?.[key] !== undefined));

// One of several variants, which the user selects.
const varied = (name, schema, given, required, context) => {
  const options = schema.oneOf ?? schema.anyOf;
  const place = h("div", {});
  let current;
  // A variant keeps its values while another one is shown.
  const made = [];
  const names = options.map((option, index) => [String(index), resolve(option, context.root).title ?? option?.description ?? `form ${index + 1}`]);
  const first = Math.max(0, options.findIndex((option) => suits(resolve(option, context.root), given)));
  const control = choice(names, String(first), () => {
    show();
    // The selection's own input event came before the fields changed.
    element.dispatchEvent(new Event("input", { bubbles: true }));
  });
  const show = (value) => {
    current = made[control.value] ??= node(name, options[Number(control.value)], value, required, { ...context, depth: context.depth + 1 });
    put(place, current.element);
  };
  show(given);
  const element = h("fieldset", {}, h("legend", {}, name), schema.description && h("p", { class: "hint" }, prose(schema.description)), field("Variant", control), place);
  return { element, text: (missing) => current.text(missing), example: () => current.example?.() };
};

const node = (name, written, given, required, context) => {
  const schema = resolve(written, context.root);
  const needed = required && !schema.nullable;
  const label = needed ? name : `${name} (optional)`;
  if (context.depth > DEPTH_MAX) return raw(label, schema, given);
  const options = values(schema);
  const deeper = { ...context, depth: context.depth + 1 };
  if ("const" in schema) return { element: h("p", { class: "hint" }, `${name} is ${JSON.stringify(schema.const)}`), text: () => JSON.stringify(schema.const) };
  if (options) return chosen(label, schema, options, given, needed && schema.default === undefined);
  if (schema.type === "boolean") return flag(name, schema, given);
  if (schema.type === "integer" || schema.type === "number") return typed(label, schema, given, needed, true);
  if (schema.type === "string") return typed(label, schema, given, needed, false);
  if (schema.type === "array") return listed(name, schema, given, deeper);
  if (schema.type === "object" && schema.properties) return grouped(label, schema, given, needed, context.depth === 0 && context.top ? { ...context, top: false } : deeper);
  const variants = schema.oneOf ?? schema.anyOf;
  if (Array.isArray(variants)) return isWhole(variants, context.root) ? whole(label, schema, given, needed) : varied(name, schema, given, needed, context);
  return raw(label, schema, given);
};

// Builds the form for a schema. `text` returns its JSON, with its argument in place of a missing number.
// `example` fills the empty fields, `reset` gives all text fields but one their starting value and returns the new
// values by the old ones, and `mark` highlights the field at an error's JSON pointer, with its message.
// `labels` names a badge for each field at the top.
export const schemaForm = (schema, given, labels) => {
  const made = node("input", schema ?? {}, given, true, { root: schema ?? {}, depth: 0, top: true, labels });
  const mark = (pointer, message) => {
    const parts = (pointer ?? "").split("/").slice(1).map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"));
    const found = made.at?.(parts);
    // An error of the whole input is no field's.
    if (!found || found === made.element) return;
    found.classList.add("wrong");
    // The style sheet shows it. The page's own box has the same text for screen readers.
    if (message) found.dataset.fault = message;
    found.querySelector("input, select, textarea")?.focus({ preventScroll: true });
    found.scrollIntoView({ block: found.localName === "fieldset" ? "nearest" : "center" });
  };
  const clear = () => made.element.querySelectorAll(".wrong").forEach((each) => {
    each.classList.remove("wrong");
    delete each.dataset.fault;
  });
  const reset = (kept) => {
    const replaced = new Map();
    for (const control of made.element.querySelectorAll("input, textarea")) {
      if (control === kept || !resets.has(control)) continue;
      const old = control.value;
      control.value = resets.get(control)();
      replaced.set(old, control.value);
    }
    return replaced;
  };
  return { element: made.element, text: (missing) => made.text(missing) ?? "null", example: () => made.example?.(), reset, mark, clear };
};
