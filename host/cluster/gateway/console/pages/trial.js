// The form for checking and proving an input, either built from the input's JSON Schema or as JSON text, and the
// same request as a program.

import { call, get, NODE, Problem } from "../api.js";
import { fresh, h, put } from "../dom.js";
import { inputDraft } from "../draft.js";
import { snippets } from "../snippets.js";
import { button, choice, copy, doing, field, problemBox } from "../ui.js";
import { failures } from "./failures.js";

const PRIORITIES = ["9", "8", "7", "6", "5", "4", "3", "2", "1", "0"];
// How long the form waits for the plugin to accept the input, in milliseconds. Then the task's page takes over.
const ACCEPT_WAIT = 3_000;

// Shows the result of a check.
const report = (found) => found.satisfied
  ? h("p", { class: "verdict good", role: "status" }, "The input satisfies the circuit: a proof can be made.")
  : [h("p", { class: "verdict bad", role: "status" }, "The input does not satisfy the circuit."),
    found.code && h("p", {}, h("code", {}, found.code)), failures(found.failures ?? []),
    found.more > 0 && h("p", { class: "quiet" }, `And ${found.more} more.`)];

// Only names link a field to a public input. No field is called private: a circuit may publish it under another name.
const privacy = (revealed) => (name) => revealed.includes(name) ? "public" : undefined;

// The fields with their values. They outlive the page, in memory only, so a refusal loses nothing.
const draftOf = (circuit, plugin) =>
  inputDraft(plugin?.input_schema, circuit.id === plugin?.default_circuit, privacy((circuit.public_inputs ?? []).map((each) => each.name)));

// The request as a program. It follows the form.
const programs = (target, draft) => {
  const code = h("pre", { tabindex: "0", id: "request" });
  let language = "curl";
  const draw = () => {
    for (const tab of tabs) tab.setAttribute("aria-pressed", tab.textContent === language);
    try {
      put(code, snippets(NODE, target, draft.text())[language]);
    } catch (problem) {
      put(code, `The input is not valid JSON: ${problem.message}`);
    }
  };
  const tabs = ["curl", "Python", "TypeScript"].map((name) => button(name, () => { language = name; draw(); }, "small"));
  draw();
  const element = h("div", { role: "group", "aria-label": "The request as a program" }, h("div", { class: "buttons tools" }, tabs, copy("the request", code, "small last")), code,
    h("p", { class: "hint" }, "The same request from a program. Set ", h("code", {}, "AUREOLE_KEY"), " to your API key."));
  return { element, draw };
};

// Waits until the plugin has accepted the input. Throws the task's error if it names a field.
const accepted = async (submitted, signal) => {
  const until = Date.now() + ACCEPT_WAIT;
  let task = submitted;
  while (["queued", "running"].includes(task.state) && !["prove", "verify"].includes(task.stage) && Date.now() < until) {
    // The task exists, so a failed wait must not look like a refusal.
    task = await get(`tasks/${task.id}?wait=200ms`, signal).catch(() => ({ id: submitted.id }));
  }
  if (task.error?.path) throw new Problem({ ...task.error, task: task.id });
  return task;
};

export const trial = (circuit, plugin, context) => {
  if (plugin && plugin.state !== "ready")
    return problemBox({ body: { title: `the plugin is ${plugin.state}`, code: "", detail: "It accepts no new tasks." } });
  const draft = context.drafts.get(circuit.id) ?? draftOf(circuit, plugin);
  context.drafts.set(circuit.id, draft);
  const [told, answer] = [h("div", {}), h("div", {})];
  const reveal = h("input", { type: "checkbox", id: fresh("reveal") });
  const priority = choice(PRIORITIES.map((value) => [value, value === "5" ? "5, default" : value]), "5");
  const ask = async (control, path, more, then = (found) => found) => doing(control, told, async () => {
    draft.clear();
    put(answer);
    try {
      const text = `${JSON.stringify(more).slice(0, -1)},"input":${draft.text()}}`;
      return await then(await call("POST", path, { text, signal: context.signal }), context.signal);
    } catch (problem) {
      const { task, path: place } = problem.body ?? {};
      // The task has already failed, and its page says why. An error with a path is shown in the form
      // instead.
      if (task && !place) return { id: task };
      draft.mark(place);
      throw problem;
    }
  });
  const check = button("Check", async () => {
    const found = await ask(check, `circuits/${circuit.id}/check`, { reveal: reveal.checked });
    if (found) put(answer, report(found));
  });
  const prove = h("button", { type: "submit", class: "main" }, "Prove");
  const revealed = (circuit.public_inputs ?? []).map((each) => each.name).join(", ");
  const whole = h("form", { class: "trial", "aria-label": "Try the circuit" }, draft.element,
    h("p", { class: "hint" }, revealed ? `The proof reveals: ${revealed}.` : "The proof has no public inputs.", " The node sees the whole input. ",
      !circuit.inputs && h("a", { href: `prove#/?circuit=${circuit.id}` }, "Keep it in this browser instead")),
    h("details", {}, h("summary", {}, "Options"), field("Priority", priority),
      h("div", { class: "field" }, h("label", { class: "flag", for: reveal.id }, reveal, " Show cell values when a check fails; they can reveal the input"))),
    told, h("div", { class: "buttons" }, prove, check), answer);
  whole.addEventListener("submit", async (event) => {
    event.preventDefault();
    const task = await ask(prove, "tasks", { circuit: circuit.id, priority: Number(priority.value) }, accepted);
    if (task && !context.signal.aborted) context.go(`tasks/${task.id}`);
  });
  const request = programs(circuit.id === plugin?.default_circuit ? { plugin: `${plugin.name}@${plugin.version}` } : { circuit: circuit.id }, draft);
  for (const name of ["input", "change", "click"]) whole.addEventListener(name, request.draw);
  return h("div", { class: "columns beside" }, whole, request.element);
};
