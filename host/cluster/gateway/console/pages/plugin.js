// The page of one plugin: the form that makes a proof, then description, versions, circuits and sharing.

import { call, get, getPlugin, remove, replace, withQuery } from "../api.js";
import { h, prose, put } from "../dom.js";
import { bytes, short, when } from "../format.js";
import { schemaForm } from "../schema-form.js";
import { ask, badge, button, choice, copyable, dialog, doing, facts, field, folded, heading, link, lints, problemBox, section, submit, table, unseen } from "../ui.js";
import { pluginName } from "./plugins.js";
import { trial } from "./trial.js";

// How many of the newest tasks are searched for circuits.
const TASKS = 200;

const circuitsOf = async (plugin, signal) => {
  const page = await get(withQuery("tasks", { plugin: plugin.digest, limit: TASKS }), signal);
  const found = new Map();
  if (plugin.default_circuit) found.set(plugin.default_circuit, { id: plugin.default_circuit, proofs: 0 });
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
  whole.addEventListener("submit", async (event) => {
    event.preventDefault();
    form.clear();
    const circuit = await doing(go, told, async () => {
      try {
        // As text, so that no number in it loses digits.
        const text = `{"plugin":${JSON.stringify(plugin.digest)},"params":${form.text()}}`;
        return await call("POST", "circuits?wait=0s", { text, signal: context.signal });
      } catch (problem) {
        form.mark(problem.body?.path);
        throw problem;
      }
    });
    if (circuit) context.go(`circuits/${circuit.id}`);
  });
  return whole;
};

const share = (plugin, context, again) => dialog("Sharing", (close) => {
  const kind = choice([["private", "only this tenant"], ["shared", "selected tenants"], ["public", "all tenants"]], plugin.sharing?.visibility);
  const names = h("input", { type: "text", value: plugin.sharing?.with?.join(" ") ?? "", autocomplete: "off" });
  const told = h("div", {});
  const go = submit("Save", async () => {
    const visibility = kind.value;
    const sharing = visibility === "shared" ? { visibility, with: names.value.split(/[\s,]+/).filter(Boolean) } : { visibility };
    if (await doing(go, told, () => replace(`plugins/${plugin.digest}/visibility`, sharing, context.signal))) {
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

export const show = async (context) => {
  const { signal } = context;
  const plugin = await getPlugin(context.parts[0], signal);
  const mayProve = context.may("admin", "author", "submitter");
  const [all, circuits, standard] = await Promise.all([get("plugins", signal), circuitsOf(plugin, signal),
    mayProve && plugin.state === "ready" && plugin.default_circuit && get(`circuits/${plugin.default_circuit}`, signal).catch(() => undefined)]);
  context.title(pluginName(plugin));
  const others = all.plugins.filter((each) => each.name && each.name === plugin.name && each.digest !== plugin.digest);
  const place = h("div", {});
  const again = async () => {
    try {
      put(place, ...page(await getPlugin(plugin.digest, signal)));
    } catch (problem) {
      put(place, problemBox(problem));
    }
  };
  const page = (shown) => [
    heading(pluginName(shown), badge(shown.state)),
    h("p", {}, prose(shown.summary)),
    shown.problem && problemBox({ body: shown.problem }),
    shown.state === "ready" && mayProve && section("Make a proof", standard ? trial(standard, shown, context)
      : [h("p", {}, "Choose the parameters of a circuit first."), register(shown, context)]),
    section("Component", facts(["Digest", copyable("the plugin's digest", shown.digest)], ["Size", bytes(shown.bytes)], ["Proof system", shown.backend], ["Field", shown.field],
      ["Uploaded", when(shown.registered_at)], ["Signed by", shown.signer && short(shown.signer, 24)],
      ["Visibility", shown.sharing ? [shown.sharing.visibility, shown.sharing.with && `: ${shown.sharing.with.join(", ")}`] : "shared with you by another tenant"]),
    acts(shown, context, again)),
    shown.lints?.length > 0 && section("Warnings", lints(shown.lints)),
    section("Circuits", circuitList(shown, circuits)),
    shown.state === "ready" && standard && section("Create another circuit", register(shown, context)),
    section("Other versions", table("The other versions", [
      ["Version", (each) => link(each.version, `plugins/${each.digest}`)],
      ["State", (each) => badge(each.state)],
      ["Uploaded", (each) => when(each.registered_at)],
    ], others, "There are no other versions.")),
    section("Description",
      table("Public inputs", [["Public input", (each) => h("code", {}, each.name)], ["Meaning", (each) => prose(each.summary), "wide"]], shown.public_inputs ?? [], "No public inputs."),
      shown.input_schema && folded("Schema of the input", shown.input_schema),
      shown.params_schema && folded("Schema of the parameters", shown.params_schema)),
  ];
  put(place, ...page(plugin));
  return place;
};
