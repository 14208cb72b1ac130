// The page of one plugin: the form that makes a proof, then description, versions, circuits and sharing.

import { call, get, getPlugin, optional, post, Problem, remove, withQuery } from "../api.js";
import { saveChanges } from "../changes.js";
import { h, prose, put } from "../dom.js";
import { bytes, short, when } from "../format.js";
import { spelling } from "../reading.js";
import { schemaForm } from "../schema-form.js";
import { answering, ask, badge, button, choice, copyable, dialog, doing, facts, field, folded, heading, link, lints, problemBox, revocation, section, submit, table, unseen } from "../ui.js";
import { pluginName } from "./plugins.js";
import { trial } from "./trial.js";

// How many of the newest tasks are searched for circuits.
const TASKS = 200;
const REFRESH = 5_000;

// The API lists no circuits, so the tab remembers the ids of those that it has created.
const storedAs = (plugin) => `aureole.circuits.${plugin.digest}`;
const created = (plugin) => sessionStorage.getItem(storedAs(plugin))?.split(" ") ?? [];

const circuitsOf = async (plugin, signal) => {
  const page = await get(withQuery("tasks", { plugin: plugin.digest, limit: TASKS }), signal);
  const found = new Map();
  for (const id of [plugin.default_circuit, ...created(plugin)].filter(Boolean)) found.set(id, { id, proofs: 0 });
  for (const task of page.tasks.filter((each) => each.circuit)) {
    const known = found.get(task.circuit) ?? { id: task.circuit, proofs: 0 };
    known.proofs += 1;
    known.last ??= task.submitted_at;
    found.set(task.circuit, known);
  }
  return [...found.values()];
};

const circuitList = (plugin, circuits) => table("Circuits of this plugin", [
  ["Circuit", (circuit) => link(h("code", {}, circuit.id), `circuits/${circuit.id}`)],
  [unseen("Which"), (circuit) => (circuit.id === plugin.default_circuit ? "default parameters" : "")],
  ["Recent tasks", (circuit) => circuit.proofs, "right"],
  ["Newest task", (circuit) => (circuit.last ? when(circuit.last) : "–")],
], circuits, "No circuits with recent tasks.");

const register = (plugin, context) => {
  const form = schemaForm(plugin.params_schema ?? {}, plugin.default_params);
  const told = h("div", {});
  const go = h("button", { type: "submit", class: "main" }, "Create this circuit");
  const whole = h("form", {}, form.element, told, h("div", { class: "buttons" }, go));
  whole.addEventListener("submit", (event) => {
    event.preventDefault();
    form.clear();
    answering(go, told, async () => {
      try {
        // As text, so that no number in it loses digits.
        const text = `{"plugin":${JSON.stringify(plugin.digest)},"params":${form.text()}}`;
        const { id } = await call("POST", "circuits?wait=0s", { text, signal: context.signal });
        sessionStorage.setItem(storedAs(plugin), [...new Set([...created(plugin), id])].join(" "));
        context.go(`circuits/${id}`);
      } catch (problem) {
        form.mark(problem.body?.path, problem.message);
        throw problem;
      }
    });
  });
  return whole;
};

const sharingValues = ({ sharing }) => ({ Sharing: [sharing.visibility, ...(sharing.with ?? [])].join(" ") });

const share = (plugin, context, again) => dialog("Sharing", (close) => {
  const kind = choice([["private", "only this tenant"], ["shared", "selected tenants"], ["public", "all tenants"]], plugin.sharing?.visibility);
  const names = h("input", { type: "text", value: plugin.sharing?.with?.join(" ") ?? "", autocomplete: "off" });
  const told = h("div", {});
  const shown = sharingValues(plugin);
  const save = async () => {
    const visibility = kind.value;
    if (visibility !== "shared" && names.value.trim() !== "" && names.value !== names.defaultValue)
      throw new Problem({ code: "console.field", title: "the names would have no effect", detail: "Choose “selected tenants”, or delete the names." });
    const sharing = visibility === "shared" ? { visibility, with: names.value.split(/[\s,]+/).filter(Boolean) } : { visibility };
    const path = `plugins/${plugin.digest}`;
    await saveChanges({ path, target: `${path}/visibility`, shown, typed: sharingValues({ sharing }), valuesOf: sharingValues, request: () => sharing }, context.signal);
    return true;
  };
  const go = submit("Save", async () => {
    if (await doing(go, told, save)) {
      close();
      again();
    }
  }, "main");
  return [field("Share with", kind), field("Tenants", names, "For “selected tenants”: their names, separated by spaces."), told,
    h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const acts = (plugin, context, again) => {
  if (!context.may("admin", "author") || !plugin.sharing) return undefined;
  return h("div", { class: "buttons" },
    plugin.state !== "retired" && button("Share", () => share(plugin, context, again)),
    plugin.state === "ready" && button("Retire", () => ask("Retire this version?",
      `${pluginName(plugin)} will get no new circuits or tasks. Its proofs stay available.`, "Retire this version",
      async () => { await remove(`plugins/${plugin.digest}`, context.signal); again(); }), "danger"));
};

const waitsForCeremony = (plugin) => plugin.state === "ready" && plugin.default_params !== undefined && !plugin.default_circuit;

export const show = async (context) => {
  const { signal } = context;
  const mayProve = context.may("admin", "author", "submitter");
  const [head, prove, component, circuits, another, versions, description] = Array.from({ length: 7 }, () => h("div", {}));
  // A name may come to mean another version, and the form belongs to this one.
  let [reference] = context.parts;
  // A plugin that came before its ceremony gets its circuit at the first use. Each import is worth one attempt.
  let tried;
  let obstacle;
  const withCircuit = async (plugin) => {
    if (!mayProve || !waitsForCeremony(plugin)) return plugin;
    const ceremonies = JSON.stringify(await get("ceremonies", signal));
    if (ceremonies === tried) return plugin;
    tried = ceremonies;
    obstacle = await post("circuits?wait=10s", { plugin: plugin.digest }, signal).then((circuit) => circuit.problem, (problem) => problem.body);
    return getPlugin(reference, signal);
  };
  const read = async () => {
    const found = await getPlugin(reference, signal);
    reference = found.digest;
    const plugin = await withCircuit(found);
    const [all, known, standard] = await Promise.all([get("plugins", signal), circuitsOf(plugin, signal),
      mayProve && plugin.state === "ready" && plugin.default_circuit && optional(get(`circuits/${plugin.default_circuit}`, signal))]);
    const key = standard?.state === "ready" ? await get(`circuits/${standard.id}/key`, signal) : undefined;
    const others = all.plugins.filter((each) => each.name && each.name === plugin.name && each.digest !== plugin.digest);
    return { plugin, known, standard, others, revoked: key?.revoked };
  };
  let state;
  const { again } = await context.watch(REFRESH, [head, component, circuits, versions], read, ({ plugin, known, standard, others, revoked }) => {
    context.title(pluginName(plugin));
    put(head, heading(pluginName(plugin), badge(plugin.state)), h("p", {}, prose(plugin.summary)), plugin.problem && problemBox({ body: plugin.problem }),
      revocation(revoked, "The circuit with the default parameters takes no new tasks."));
    put(component,
      section("Component", facts(["Digest", copyable("the plugin's digest", plugin.digest)], ["Size", bytes(plugin.bytes)], ["Proof system", plugin.backend], ["Field", plugin.field],
        ["Uploaded", when(plugin.registered_at)], ["Signed by", plugin.signer && short(plugin.signer, 24)],
        ["Visibility", plugin.sharing ? [plugin.sharing.visibility, plugin.sharing.with && `: ${plugin.sharing.with.join(", ")}`] : "shared with you by another tenant"]),
      acts(plugin, context, () => again())),
      plugin.lints?.length > 0 && section("Warnings", lints(plugin.lints)));
    put(circuits, circuitList(plugin, known));
    put(versions, table("The other versions", [
      ["Version", (each) => link(each.version, `plugins/${each.digest}`)],
      ["State", (each) => badge(each.state)],
      ["Uploaded", (each) => when(each.registered_at)],
    ], others, "There are no other versions."));
    // Building the forms again would lose their values.
    const now = JSON.stringify([plugin.state, plugin.default_circuit, obstacle?.detail]);
    if (state === now) return;
    state = now;
    const hasParams = Object.keys(plugin.params_schema?.properties ?? {}).length > 0;
    const without = waitsForCeremony(plugin)
      ? [h("p", { class: "notice" }, "This plugin waits for its ceremony's parameters. The form appears here when they have been imported."),
        obstacle && problemBox({ body: obstacle }), hasParams && register(plugin, context)]
      : [h("p", {}, "Choose the parameters of a circuit first."), register(plugin, context)];
    put(prove, plugin.state === "ready" && mayProve && section("Make a proof", standard ? trial(standard, plugin, context) : without));
    put(another, standard && section("Create another circuit", register(plugin, context)));
    put(description,
      table("Public inputs", [["Public input", (each) => h("code", {}, spelling(each.name, plugin))], ["Meaning", (each) => prose(each.summary), "wide"]], plugin.public_inputs ?? [], "No public inputs."),
      plugin.input_schema && folded("Schema of the input", plugin.input_schema),
      plugin.params_schema && folded("Schema of the parameters", plugin.params_schema));
  });
  return [head, prove, component,
    section("Circuits", circuits, h("p", { class: "quiet" }, "The default circuit, those with recent tasks, and those that were created in this tab.")),
    another, section("Other versions", versions), section("Description", description)];
};
