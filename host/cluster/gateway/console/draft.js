// An input while the user writes it: as a form from its JSON Schema, or as JSON text. `/prove` uses it too.
// A draft is private, so it is kept only in memory. Nothing replaces typed values without asking.
// @ts-check

import { Problem } from "./api.js";
import { fresh, h, put } from "./dom.js";
import { Exact, parse } from "./exact.js";
import { BLINDING, schemaForm } from "./schema-form.js";
import { indented } from "./snippets.js";
import { agreed, button, warnOnLeaving } from "./ui.js";

/** @type {(value: unknown, path?: string) => [string, unknown][]} The strings, numbers and flags of a value, by path. */
const leaves = (value, path = "") => {
  if (value === null || value === "") return [];
  if (typeof value !== "object" || value instanceof Exact) return [[path, value]];
  return Object.entries(value).flatMap(([name, inner]) => leaves(inner, `${path}/${name}`));
};

/** @type {(text: string) => string[]} */
const blindings = (text) => leaves(parse(text)).filter(([path, value]) => BLINDING.test(path) && typeof value === "string").map(([, value]) => String(value));

/** @type {(form: ReturnType<typeof schemaForm>, value: unknown) => boolean} Whether a form shows all of a value. */
const holds = (form, value) => {
  const kept = new Map(leaves(parse(form.text("null"))));
  // An older browser has rounded a large integer.
  return leaves(value).every(([path, leaf]) => kept.has(path) && String(kept.get(path)) === String(leaf) && !(typeof leaf === "number" && Math.abs(leaf) > Number.MAX_SAFE_INTEGER));
};

/**
 * Its element sends an `input` event for every change of the input.
 * @param {{ examples?: unknown } | undefined} schema
 * @param {boolean} hasDefaults Whether the circuit has the plugin's default parameters.
 * @param {(field: string) => string | undefined} [labels] Names a badge for a field.
 */
export const inputDraft = (schema, hasDefaults, labels) => {
  // A plugin's examples are for its default parameters.
  const example = hasDefaults && Array.isArray(schema?.examples) ? schema.examples[0] : undefined;
  const area = h("textarea", { rows: 10, spellcheck: "false", id: fresh("json"), "aria-label": "Input as JSON" });
  const [asForm, asText] = [h("div", {}), h("div", { hidden: true }, area)];
  const note = h("p", { class: "hint example", "aria-live": "polite" });
  const reuse = h("p", { class: "notice", hidden: true }, "This blinding was used for another input. Press Random value for a new commitment, after you have copied the old value.");
  /** @type {Map<string, string>} By blinding, the last input that was proved with it. */
  const used = new Map();
  /** @type {ReturnType<typeof schemaForm>} */
  let form;
  let [isExample, isTyped] = [false, false];
  /** @type {string | undefined} The JSON that the hidden form still stands for. */
  let written;
  const discard = warnOnLeaving(() => isTyped);

  // The input is sent as the original text, so that no number loses digits.
  const text = (/** @type {string | undefined} */ missing = undefined) => {
    try {
      const json = asText.hidden ? form.text(missing) : area.value;
      JSON.parse(json);
      return json;
    } catch (error) {
      throw new Problem({ code: "console.json", title: "the input is not valid JSON", detail: /** @type {Error} */ (error).message });
    }
  };
  /** The input in one spelling, or nothing while it is not valid JSON. */
  const canonical = () => {
    try {
      return indented(text());
    } catch {
      return undefined;
    }
  };
  const isReused = () => {
    const now = canonical();
    return now !== undefined && blindings(now).some((each) => used.has(each) && used.get(each) !== now);
  };
  const use = (/** @type {string} */ json) => { for (const each of blindings(json)) used.set(each, indented(json)); };
  const setExample = (/** @type {boolean} */ shown) => {
    isExample = shown;
    note.textContent = shown ? "This example is public, so your first change clears its other values."
      : "Keep a copy of each random value, such as a blinding: the proof does not contain it.";
  };
  const showForm = (/** @type {typeof form} */ made) => {
    form = made;
    put(asForm, form.element);
  };
  const turn = (/** @type {boolean} */ toText) => {
    [asForm.hidden, asText.hidden] = [toText, !toText];
    // A hidden field that is required would stop the form, without a word.
    for (const control of asForm.querySelectorAll("input")) control.disabled = toText;
    toggle.textContent = toText ? "Use the form" : "Write JSON";
  };
  const changed = () => element.dispatchEvent(new Event("input", { bubbles: true }));

  // A schema does not say which values hide others. So no value of the example may stay beside the user's.
  const dropExample = (/** @type {EventTarget | null} */ edited) => {
    if (!isExample) return new Map();
    setExample(false);
    return form.reset(edited);
  };
  // A list sends the event itself when it gains or loses an item, which is no value of the user's.
  asForm.addEventListener("input", (/** @type {Event} */ { target }) => target instanceof HTMLFieldSetElement || dropExample(target));
  // A field of JSON has several values.
  asForm.addEventListener("beforeinput", (/** @type {Event} */ { target }) => target instanceof HTMLTextAreaElement && dropExample(null));
  // Only strings are long enough to hide a value. The string under the cursor is the user's.
  area.addEventListener("beforeinput", () => {
    if (!isExample) return;
    const replaced = dropExample(null);
    written = undefined;
    for (const { 0: token, 1: isKey, index } of [...area.value.matchAll(/"(?:[^"\\]|\\.)*"(:)?/g)].reverse()) {
      const isEdited = index <= area.selectionEnd && index + token.length >= area.selectionStart;
      const value = isKey || isEdited ? undefined : replaced.get(JSON.parse(token));
      if (value !== undefined) area.setRangeText(JSON.stringify(value), index, index + token.length, "preserve");
    }
  });

  /** Shows JSON in the form, if the form can show all of it. */
  const adopt = (/** @type {string} */ json) => {
    try {
      const made = schemaForm(schema, parse(json), labels);
      if (!holds(made, parse(json))) return false;
      showForm(made);
      return true;
    } catch {
      return false;
    }
  };
  const toText = async () => {
    try {
      written = indented(form.text("null"));
    } catch {
      if (!await agreed("Discard the form's values?", "A field is not valid JSON, so the values cannot be carried over.", "Discard them")) return;
      written = "";
    }
    area.value = written;
    turn(true);
    if (written === "") changed();
  };
  const toForm = async () => {
    const before = canonical();
    const isShown = area.value === written || adopt(area.value);
    if (!isShown && !await agreed("Discard this JSON?", "It is not valid, or has values that the form has no fields for.", "Discard it")) return;
    turn(false);
    if (canonical() !== before) changed();
  };
  const showExample = () => {
    showForm(schemaForm(schema, example, labels));
    setExample(example !== undefined);
    turn(!schema);
    // Its blinding is public.
    if (isExample) use(text());
  };
  const toggle = button("Write JSON", () => (asText.hidden ? toText() : toForm()), "small");
  const fill = button("Fill with an example", async () => {
    if (isTyped && !await agreed("Replace your input?", "The example replaces all your values, including a blinding.", "Replace it")) return;
    showExample();
    if (example === undefined) form.example();
    setExample(true);
    changed();
  }, "small");
  const element = h("div", {}, schema && h("div", { class: "buttons tools" }, fill, toggle), note, asForm, asText, reuse);
  element.addEventListener("input", () => {
    isTyped = !isExample;
    reuse.hidden = !isReused();
  });
  showExample();

  return {
    element,
    text,
    canonical,
    isTyped: () => isTyped,
    /** All that the user has written, valid or not, for `take` of another draft. */
    written: () => {
      try {
        return text("null");
      } catch {
        return asText.hidden ? undefined : area.value;
      }
    },
    take: (/** @type {string} */ json) => {
      setExample(false);
      area.value = json;
      turn(!schema || !adopt(json));
      changed();
    },
    /** Asks before a blinding hides a second input. */
    mayProve: async () => !isReused() || agreed("Use this blinding again?",
      "It was used for another input, or is the public example's. That is right only for another proof about the same commitment.", "Use it again"),
    /** Records that a proof was made of this text, so that its random values matter from now on. */
    proved: (/** @type {string} */ json) => {
      use(json);
      isTyped = !isExample;
      reuse.hidden = !isReused();
    },
    discard,
    mark: (/** @type {string | undefined} */ pointer, /** @type {string | undefined} */ message = undefined) => { if (asText.hidden) form.mark(pointer, message); },
    clear: () => form.clear(),
  };
};
