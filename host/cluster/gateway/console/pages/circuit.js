// A circuit: its shape, gates and layout, what it costs, its key, and a form to try it.

import { get, getPlugin, optional, post, replace, withQuery } from "../api.js";
import { h, prose, put } from "../dom.js";
import { bytes, number, quantile, span, when, words } from "../format.js";
import { spelling } from "../reading.js";
import { badge, button, copyable, dialog, doing, facts, field, filled, folded, heading, link, lints, problemBox, revocation, save, section, submit, table, tile } from "../ui.js";
import { STAGES, newest } from "./overview.js";
import { trial } from "./trial.js";

// Circuits up to this k are drawn automatically, larger ones on request.
const READ_MAX_K = 16;
const REFRESH = 3_000;

const shapeTiles = (circuit) => h("div", { class: "tiles" },
  tile("Rows", `2^${circuit.shape.k}`, `${number(circuit.shape.rows_used)} used`),
  tile("Degree", number(circuit.shape.degree)),
  tile("Advice", number(circuit.shape.advice_columns), "columns"),
  tile("Fixed", number(circuit.shape.fixed_columns), "columns"),
  tile("Instance", number(circuit.shape.instance_columns), "columns"),
  tile("Proof", bytes(circuit.proof_bytes), "each"));

// An image runs no script, whatever names the plugin put into it.
const picture = (circuit, svg, signal) => {
  const src = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  signal.addEventListener("abort", () => URL.revokeObjectURL(src));
  return [h("div", { class: "scroll", role: "region", tabindex: "0", "aria-label": "The picture of the layout" },
    h("img", { class: "layout", src, alt: "The circuit's columns side by side, with its rows downward and its regions as coloured boxes" })),
  h("div", { class: "buttons" }, button("Download the picture", () => save(`${circuit.id}.svg`, svg, "image/svg+xml")))];
};

const inside = (circuit, { svg, constraints, lookups, more }, signal) => {
  const regions = circuit.regions ?? [];
  return [
    table("Gates as formulas; each is zero where its selectors are on", [
      ["Gate", (row) => row.gate, "name"],
      ["Constraint", (row) => row.name, "name"],
      ["Selectors", (row) => h("code", {}, row.selectors.join(" "))],
      ["Must be zero", (row) => h("code", { class: "formula" }, row.polynomial), "wide"],
    ], constraints, "No gates."),
    lookups.length > 0 && table("Lookups", [
      ["Inputs", (row) => h("code", { class: "formula" }, row.inputs.join(", ")), "wide"],
      ["Must be in the table", (row) => h("code", {}, row.table.join(", "))],
    ], lookups),
    more > 0 && h("p", { class: "quiet" }, `And ${number(more)} more.`),
    h("h3", {}, "Layout"),
    svg ? picture(circuit, svg, signal) : h("p", {}, "The picture is too large to send. ", h("code", {}, "aureole plugin layout"), " draws it from the component."),
    regions.length > 0 && table("Regions by name; # stands for any number", [
      ["Region", (each) => each.name, "name"],
      ["Count", (each) => number(each.regions), "right"],
      ["Rows", (each) => number(each.rows), "right"],
      ["Cells", (each) => number(each.cells), "right"],
      ["First row", (each) => number(each.first_row), "right"],
    ], regions),
  ];
};

const reading = (circuit, signal) => {
  const place = h("div", {});
  const read = async () => {
    put(place, h("p", { class: "quiet" }, "The node is drawing the circuit …"));
    try {
      put(place, ...inside(circuit, await get(`circuits/${circuit.id}/drawing`, signal), signal));
    } catch (problem) {
      if (!signal.aborted) put(place, problemBox(problem), button("Try again", read));
    }
  };
  if (circuit.shape.k <= READ_MAX_K) read();
  else put(place, button("Load gates and layout", read));
  return place;
};

const cost = (circuit, tasks) => {
  const done = tasks.filter((task) => task.state === "done" && task.timings_ms);
  const rows = STAGES.map((stage) => {
    const times = done.map((task) => task.timings_ms[stage]).filter((value) => value !== undefined && value !== null);
    return { stage, half: quantile(times, 0.5), most: quantile(times, 0.95) };
  }).filter((row) => row.half !== undefined);
  const estimate = Object.entries(circuit.estimate ?? {}).map(([name, value]) =>
    [words(name), name.includes("bytes") ? bytes(value) : typeof value === "number" ? number(value) : JSON.stringify(value)]);
  return [facts(...estimate), table("Times of recent proofs", [
    ["Stage", (row) => row.stage],
    ["Median", (row) => span(row.half), "right"],
    ["95th percentile", (row) => span(row.most), "right"],
  ], rows, "No proofs yet.")];
};

export const onChain = (circuit, context, ...buttons) => {
  const { code_bytes: size, code_bytes_max: most, calldata_bytes: call, gas, params_digest: params } = circuit.contract;
  const told = h("div", {});
  const download = button("Download the contract", () => doing(download, told, async () =>
    save("Verifier.sol", (await get(`circuits/${circuit.id}/contract`, context.signal)).solidity, "text/plain")), undefined, { id: "download-contract" });
  return [
    facts(["Code", `about ${number(size)} of ${number(most)} bytes`], ["Gas of a call", `about ${number(gas)}`],
      ["Calldata", `${number(call)} bytes`], ["Public parameters", h("code", {}, params)]),
    h("div", { class: "buttons" }, buttons, download), told];
};

const publish = (circuit, context, again) => dialog("Publish the verifying key", (close) => {
  const name = h("input", { type: "text", required: true, autocomplete: "off" });
  const told = h("div", {});
  const go = submit("Publish", async () => {
    if (await doing(go, told, () => replace(`verifying-keys/${encodeURIComponent(filled(name))}`, { circuit: circuit.id }, context.signal))) {
      close();
      again();
    }
  }, "main");
  return [field("Name", name, "Earlier keys of this name still verify their proofs."), told, h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const revoke = (circuit, context, again) => dialog("Revoke the verifying key", (close) => {
  const reason = h("input", { type: "text", required: true, maxlength: 512, autocomplete: "off" });
  const told = h("div", {});
  const go = submit("Revoke", async () => {
    if (await doing(go, told, () => post(`circuits/${circuit.id}/revocation`, { reason: filled(reason) }, context.signal))) {
      close();
      again();
    }
  }, "danger");
  return [h("p", {}, "All proofs under this key become invalid, including existing ones. Every circuit with the same halo2 key is revoked too. This cannot be undone."),
    field("Reason", reason, "Shown with every proof under this key."), told, h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const keyFacts = (circuit, key, context, again) => [
  facts(["Key", copyable("the key's digest", key.key_digest)], ["Circuit digest", h("code", {}, key.circuit_digest)],
    ["Published as", key.names.length > 0 ? key.names.join(", ") : "not published"]),
  !key.revoked && h("div", { class: "buttons" },
    context.may("admin", "author") && button("Publish under a name", () => publish(circuit, context, again)),
    context.may("admin") && button("Revoke", () => revoke(circuit, context, again), "danger"))];

const forgeable = () => h("div", { class: "problem" }, h("p", {}, "For trials only: this node was started with --unsafe-setup, and anybody can forge its proofs."));

// The parts of a ready circuit. They are built once, and the page fills the places with the facts that change.
const ready = (circuit, plugin, places, context) => [
  context.may("admin", "author", "submitter") && (plugin?.state ?? "ready") === "ready" && section("Make a proof", trial(circuit, plugin, context)),
  section("Shape", shapeTiles(circuit), circuit.lints?.length > 0 && lints(circuit.lints),
    table("Public inputs", [
      ["Public input", (each) => h("code", {}, spelling(each.name, plugin))],
      ["Meaning", (each) => prose(plugin?.public_inputs?.find((named) => named.name === each.name)?.summary), "wide"],
      ["Column", (each) => `i${each.column}`],
      ["Elements", (each) => number(each.rows), "right"],
    ], circuit.public_inputs ?? [], "No public inputs.")),
  section("Gates and layout", reading(circuit, context.signal)),
  section("Cost", places.cost),
  circuit.contract && section("Contract on Ethereum",
    circuit.contract.forgeable && forgeable(),
    onChain(circuit, context)),
  circuit.setup && section("Proof system",
    circuit.setup.forgeable && forgeable(),
    h("p", {}, h("code", {}, circuit.setup.backend), ". No contract on Ethereum verifies its proofs.")),
  section("Verifying key", places.key),
];

export const show = async (context) => {
  const { signal } = context;
  const id = encodeURIComponent(context.parts[0]);
  const [head, parts, tasks, json] = Array.from({ length: 4 }, () => h("div", {}));
  const places = { cost: h("div", {}), key: h("div", {}) };
  const read = async () => {
    const circuit = await get(`circuits/${id}`, signal);
    const [plugin, page, key] = await Promise.all([optional(getPlugin(circuit.component, signal)),
      get(withQuery("tasks", { circuit: circuit.id, limit: 50 }), signal), circuit.state === "ready" && get(`circuits/${id}/key`, signal)]);
    return { circuit, plugin, page, key };
  };
  let state;
  const { again } = await context.watch(REFRESH, [head, tasks, places.cost, places.key], read, ({ circuit, plugin, page, key }) => {
    put(head, heading("Circuit", badge(key.revoked ? "revoked" : circuit.state)),
      facts(["Id", copyable("the circuit's id", circuit.id)], ["Plugin", link(circuit.plugin ?? "its plugin", `plugins/${circuit.component}`)],
        ["Parameters", h("code", {}, JSON.stringify(circuit.params))], ["Registered", when(circuit.registered_at)]),
      circuit.problem && problemBox({ body: circuit.problem }),
      revocation(key.revoked, "The circuit takes no new tasks, and its proofs are not valid."),
      plugin && plugin.state !== "ready" && problemBox({ body: { title: `the plugin is ${plugin.state}`, code: "", detail: "It accepts no new tasks." } }),
      circuit.state === "preparing" && h("p", {}, "A worker is building the circuit and its keys. This page updates automatically."));
    put(tasks, newest(page.tasks.slice(0, 10)));
    put(places.cost, cost(circuit, page.tasks));
    put(places.key, key && keyFacts(circuit, key, context, () => again()));
    if (state === circuit.state) return;
    state = circuit.state;
    put(parts, state === "ready" && ready(circuit, plugin, places, context));
    put(json, folded("Circuit as JSON", circuit));
  });
  return [head, parts, section("Newest tasks", tasks, h("p", {}, link("All tasks of this circuit", `tasks?circuit=${id}`))), json];
};
