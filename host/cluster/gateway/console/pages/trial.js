// The form for checking and proving an input, either built from the input's JSON Schema or as JSON text, and the
// same request as a program.

import { call, create, get, NODE, Problem } from "../api.js";
import { fresh, h, put } from "../dom.js";
import { inputDraft } from "../draft.js";
import { spelling } from "../reading.js";
import { hex } from "../sha256.js";
import { indented, snippets } from "../snippets.js";
import { answering, button, choice, copy, facts, field } from "../ui.js";
import { failures } from "./failures.js";

const PRIORITIES = ["9", "8", "7", "6", "5", "4", "3", "2", "1", "0"];
// How long the form waits for the plugin to accept the input, in milliseconds. Then the task's page takes over.
const ACCEPT_WAIT = 3_000;

// The elements of one public input that a check shows.
const VALUES_MAX = 8;

const elements = (values) => [values.slice(0, VALUES_MAX).map((each) => h("div", {}, h("code", { class: "formula" }, each))),
  values.length > VALUES_MAX && `and ${values.length - VALUES_MAX} more`];

// Shows the result of a check.
const report = (found, revoked, plugin) => found.satisfied
  ? [h("p", { class: `verdict ${revoked ? "bad" : "good"}`, role: "status" },
    revoked ? "No proof can be made, because the circuit's key is revoked. The input itself is right." : "The input satisfies the circuit: a proof can be made."),
    facts(...Object.entries(found.public_inputs ?? {}).map(([name, values]) => [spelling(name, plugin), elements([values].flat())]))]
  : [h("p", { class: "verdict bad", role: "status" }, "The input does not satisfy the circuit."),
    found.code && h("p", {}, h("code", {}, found.code)), failures(found.failures ?? []),
    found.more > 0 && h("p", { class: "quiet" }, `And ${found.more} more.`)];

// Only names link a field to a public input. No field is called private: a circuit may publish it under another name.
const privacy = (revealed) => (name) => revealed.includes(name) ? "public" : undefined;

// The fields with their values. They outlive the page, in memory only, so a refusal loses nothing.
// `sent` has the input of each task that the form has made.
const draftOf = (circuit, plugin) => ({
  ...inputDraft(plugin?.input_schema, circuit.id === plugin?.default_circuit, privacy((circuit.public_inputs ?? []).map((each) => spelling(each.name, plugin)))),
  sent: new Map(),
});

// The link to `/prove`. With typed values it opens a new tab, which asks this one for them: the address and the
// browser's storage would both outlast the input.
const inBrowser = (circuit, draft, signal) => {
  const channel = new BroadcastChannel(hex(crypto.getRandomValues(new Uint8Array(16))));
  channel.onmessage = () => channel.postMessage(draft.written());
  signal.addEventListener("abort", () => channel.close());
  // As the opener, this tab passes on its login.
  const element = h("a", { rel: "opener" }, "Keep it in this browser instead");
  const draw = () => {
    element.href = `prove#/?circuit=${circuit.id}${draft.isTyped() ? `&tab=${channel.name}` : ""}`;
    element.target = draft.isTyped() ? "_blank" : "";
  };
  draw();
  draft.element.addEventListener("input", draw, { signal });
  return element;
};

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

const labelsOf = (text) => {
  const pairs = text.split("\n").filter((line) => line.trim()).map((line) => {
    const [, name, value] = /^([^=]*)=(.*)$/.exec(line) ?? [];
    if (name === undefined) throw new Problem({ code: "console.field", title: `the label ${line} has no value`, detail: "Write it as name=value." });
    return [name.trim(), value.trim()];
  });
  return pairs.length > 0 ? Object.fromEntries(pairs) : undefined;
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
  const { signal } = context;
  const draft = context.drafts.get(circuit.id) ?? draftOf(circuit, plugin);
  context.drafts.set(circuit.id, draft);
  const told = h("div", {});
  const reveal = h("input", { type: "checkbox", id: fresh("reveal") });
  const priority = choice(PRIORITIES.map((value) => [value, value === "5" ? "5, default" : value]), "5");
  const labels = h("textarea", { rows: 2, spellcheck: "false", placeholder: "order=7" });
  // `act` gets the request's text and its input.
  const send = (control, more, act) => answering(control, told, async () => {
    draft.clear();
    try {
      const input = draft.text();
      return await act(`${JSON.stringify(more()).slice(0, -1)},"input":${input}}`, input);
    } catch (problem) {
      draft.mark(problem.body?.path, problem.message);
      throw problem;
    }
  });
  const check = button("Check", () => send(check, () => ({ reveal: reveal.checked }), async (text) => {
    const [found, key] = await Promise.all([call("POST", `circuits/${circuit.id}/check`, { text, signal }), get(`circuits/${circuit.id}/key`, signal)]);
    return report(found, key.revoked, plugin);
  }));
  const submit = async (text, input) => {
    let id;
    try {
      ({ id } = await accepted(await create("tasks", text, { intent: indented(text), signal }), signal));
      draft.proved(input);
    } catch (problem) {
      id = problem.body?.task;
      // The task has already failed, and its page says why. An error with a path is shown in the form instead.
      if (!id || problem.body.path) throw problem;
    } finally {
      if (id) draft.sent.set(id, indented(input));
    }
    if (!signal.aborted) context.go(`tasks/${id}`);
  };
  const prove = h("button", { type: "submit", class: "main" }, "Prove");
  const revealed = (circuit.public_inputs ?? []).map((each) => spelling(each.name, plugin)).join(", ");
  const whole = h("form", { class: "trial", "aria-label": "Try the circuit" }, draft.element,
    h("p", { class: "hint" }, revealed ? `The proof reveals: ${revealed}.` : "The proof has no public inputs.", " The node sees the whole input. ",
      !circuit.inputs && inBrowser(circuit, draft, signal)),
    h("details", {}, h("summary", {}, "Options"), field("Priority", priority), field("Labels", labels, "One on each line, as `name=value`. They find the task again."),
      h("div", { class: "field" }, h("label", { class: "flag", for: reveal.id }, reveal, " Show cell values when a check fails; they can reveal the input"))),
    h("div", { class: "buttons" }, prove, check), told);
  whole.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (await draft.mayProve()) send(prove, () => ({ circuit: circuit.id, priority: Number(priority.value), labels: labelsOf(labels.value) }), submit);
  });
  const request = programs(circuit.id === plugin?.default_circuit ? { plugin: `${plugin.name}@${plugin.version}` } : { circuit: circuit.id }, draft);
  for (const name of ["input", "change", "click"]) whole.addEventListener(name, request.draw);
  return h("div", { class: "columns beside" }, whole, request.element);
};
