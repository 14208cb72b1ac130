// What both views share: a form whose work shows its progress and can be cancelled, and a finished proof.
// @ts-check

import { Problem } from "../console/api.js";
import { h, put } from "../console/dom.js";
import { claim, readable } from "../console/reading.js";
import { button, copyable, doing, facts, save, say } from "../console/ui.js";

/** @import { CallOptions, PublicInput, Stage } from "../../../prove/page/web/types.js" */

/** @type {Record<Stage, string>} */
const STAGES = {
  load: "Loading the plugin",
  circuit: "Recording the circuit",
  keys: "Making the keys",
  witness: "Computing the witness",
  check: "Checking the constraints",
  prove: "Making the proof",
  verify: "Verifying the proof",
};

/** @type {(title: string, detail: string) => Problem} */
export const refusal = (title, detail) => new Problem({ title, detail });

/** The prover's errors have a node's codes. A node's advice for them names its API, so the code is only shown. */
const problemOf = (/** @type {Error & { code?: string }} */ error) =>
  error.name === "AureoleError" ? refusal(`the prover refused: \`${error.code}\``, error.message) : error;

/**
 * A form with one button. The work's result appears below it, and goes when the user changes a field.
 * @param {string} verb The button's text.
 * @param {unknown[]} fields
 * @param {AbortSignal} left Aborted when the form is gone.
 * @param {(options: Required<CallOptions>) => Promise<unknown>} work
 * @param {() => Promise<boolean>} mayStart
 */
export const workForm = (verb, fields, left, work, mayStart = async () => true) => {
  const [running, result] = [h("div", { class: "buttons", hidden: true }), h("div", {})];
  const go = h("button", { type: "submit", class: "main" }, verb);
  let stop = new AbortController();
  left.addEventListener("abort", () => stop.abort());
  const withdraw = () => {
    stop.abort();
    put(result);
  };
  const run = async () => {
    stop = new AbortController();
    const { signal } = stop;
    const [shown, cancel] = [h("span", { role: "status" }, "Starting …"), button("Cancel", () => stop.abort())];
    put(running, h("progress", { "aria-label": verb }), shown, cancel).hidden = false;
    try {
      const made = await work({ signal, onProgress: ({ stage }) => put(shown, `${STAGES[stage]} …`) });
      signal.throwIfAborted();
      put(result, made).querySelector("h3")?.focus();
      say(`${verb}: done`);
    } catch (error) {
      if (!signal.aborted) throw problemOf(/** @type {Error} */ (error));
      put(result, h("p", { class: "verdict", role: "status" }, "Cancelled."));
    } finally {
      put(running).hidden = true;
    }
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!await mayStart()) return;
    doing(go, result, run).then(() => (go.form.querySelector(".wrong") ?? result).scrollIntoView({ block: "nearest" }));
  };
  return h("form", { onsubmit }, h("div", { oninput: withdraw }, fields), h("div", { class: "buttons" }, go), running, result);
};

/**
 * Shows what a proof file says, and offers it as a download.
 * @type {(name: string, text: string) => unknown[]}
 */
export const proved = (name, text) => {
  /** @type {{ public_inputs: PublicInput[], key_digest: string, presentation?: object, params?: object }} */
  const file = JSON.parse(text);
  const schema = { "x-aureole": file.presentation };
  const values = readable(Object.fromEntries(file.public_inputs.map((each) => [each.name, each.values])), schema);
  return [
    h("p", { class: "verdict good" }, "The proof is made and verified."),
    // The list below has each hash in full.
    h("p", {}, claim(values, schema, file.params)?.replace(/(0x[0-9a-f]{8})[0-9a-f]{52}(?=[0-9a-f]{4})/g, "$1…")),
    facts(...[...values].map(([input, all]) => [input, h("code", {}, all.join(", "))]), ["Verifying key", copyable("the key's digest", file.key_digest)]),
    h("div", { class: "buttons" }, button("Download the proof file", () => save(name, text, "application/json"), "main")),
  ];
};
