// An input while the user writes it: as a form from its JSON Schema, or as JSON text. `/prove` uses it too.
// @ts-check

import { Problem } from "./api.js";
import { fresh, h, put } from "./dom.js";
import { schemaForm } from "./schema-form.js";
import { indented } from "./snippets.js";
import { button } from "./ui.js";

/**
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
  /** @type {ReturnType<typeof schemaForm>} */
  let form;
  let isExample = false;
  const setExample = (/** @type {boolean} */ shown) => {
    isExample = shown;
    note.textContent = shown ? "This example is public, so your first change clears its other values."
      : "Keep a copy of each random value, such as a blinding: the proof does not contain it.";
  };
  const build = () => {
    form = schemaForm(schema ?? {}, example, labels);
    put(asForm, form.element);
    setExample(example !== undefined);
  };
  // A schema does not say which values hide others. So no value of the example may stay beside the user's.
  const dropExample = (/** @type {EventTarget | null} */ edited) => {
    if (!isExample) return;
    form.reset(edited);
    setExample(false);
  };
  asForm.addEventListener("input", (/** @type {Event} */ { target }) => dropExample(target));
  // A field of JSON has several values.
  asForm.addEventListener("beforeinput", (/** @type {Event} */ { target }) => target instanceof HTMLTextAreaElement && dropExample(null));
  const turn = (/** @type {boolean} */ toText) => {
    if (toText && schema) {
      dropExample(null);
      area.value = indented(form.text("null"));
    }
    [asForm.hidden, asText.hidden] = [toText, !toText];
    toggle.textContent = toText ? "Use the form" : "Write JSON";
  };
  const toggle = button("Write JSON", () => turn(asText.hidden), "small");
  const fill = button("Fill with an example", () => {
    turn(false);
    build();
    if (example === undefined) form.example();
    setExample(true);
  }, "small");
  build();
  turn(!schema);
  return {
    element: h("div", {}, schema && h("div", { class: "buttons tools" }, fill, toggle), note, asForm, asText),
    // The input is sent as the original text, so that no number loses digits.
    text: () => {
      try {
        const text = asText.hidden ? form.text() : area.value;
        JSON.parse(text);
        return text;
      } catch (error) {
        throw new Problem({ code: "console.json", title: "the input is not valid JSON", detail: /** @type {Error} */ (error).message });
      }
    },
    mark: (/** @type {string | undefined} */ pointer) => { if (asText.hidden) form.mark(pointer); },
    clear: () => form.clear(),
  };
};
