// Plugins: upload by drag and drop with the inspection's progress and verdict, and every version.

import { events, get, optional, upload, withQuery } from "../api.js";
import { h, prose, put } from "../dom.js";
import { bytes, span, when } from "../format.js";
import { badge, button, heading, link, lints, problemBox, say, section, table } from "../ui.js";

const REFRESH = 5_000;
const INSPECTION_MAX = 600_000;
const LOOK_WAIT = "20s";
const TICK = 200;
// What the worker does at each stage of an inspection.
const STAGES_NOW = {
  compile: "compiling", inspect: "reading its description and circuit", keygen: "making keys",
};

const visibility = (plugin) => plugin.sharing?.visibility ?? "shared with you";

export const pluginName = (plugin) => (plugin.version ? `${plugin.name}@${plugin.version}` : `${plugin.digest.slice(0, 12)}…`);

// The digests that bare names mean, for the names with several versions.
const defaults = async (plugins, signal) => {
  const names = plugins.map((plugin) => plugin.name).filter(Boolean);
  const repeated = new Set(names.filter((name, index) => names.indexOf(name) < index));
  // A name that several tenants share means none of their plugins.
  const meant = await Promise.all([...repeated].map((name) => optional(get(`plugins/${name}`, signal))));
  return meant.filter((plugin) => plugin?.state === "ready").map((plugin) => plugin.digest);
};

const versions = (plugins, meant) => {
  const sorted = [...plugins].sort((a, b) =>
    (a.name ?? "~").localeCompare(b.name ?? "~") || b.registered_at.localeCompare(a.registered_at));
  return table("Plugins by name and version", [
    ["Name", (plugin) => link(plugin.name ?? pluginName(plugin), `plugins/${plugin.digest}`)],
    ["Version", (plugin) => (meant.includes(plugin.digest) ? `${plugin.version} (default)` : plugin.version ?? "–")],
    ["State", (plugin) => badge(plugin.state)],
    ["Summary", (plugin) => prose(plugin.summary ?? plugin.problem?.title), "wide"],
    ["Size", (plugin) => bytes(plugin.bytes), "right"],
    ["Visibility", visibility],
    ["Uploaded", (plugin) => when(plugin.registered_at)],
  ], sorted, "No plugins yet: upload one above.");
};

// Reports each stage of the inspection, from its task's events.
const stages = async (plugin, told, signal) => {
  if (plugin.task) await events(`tasks/${plugin.task}/events`, (name, event) => { if (name === "task") told(event); }, signal);
};

// Waits for the inspection's result, and meanwhile reports its stage and the elapsed time.
const inspected = async (plugin, told, signal) => {
  const began = Date.now();
  let now = "waiting for a worker";
  const tell = () => told(`inspection: ${now}, ${span(Date.now() - began)}`);
  const ticking = setInterval(tell, TICK);
  const over = new AbortController();
  // A user who may not see the task sees only the elapsed time.
  stages(plugin, (task) => {
    now = STAGES_NOW[task.stage] ?? now;
    tell();
  }, over.signal).catch(() => {});
  try {
    let found = plugin;
    while (found.state === "inspecting" && Date.now() - began < INSPECTION_MAX)
      found = await get(withQuery(`plugins/${plugin.digest}`, { wait: LOOK_WAIT }), signal);
    return found;
  } finally {
    clearInterval(ticking);
    over.abort();
  }
};

const verdict = (plugin) => {
  if (plugin.state === "rejected") return problemBox({ body: plugin.problem ?? { title: "rejected without a reason" } });
  if (plugin.state === "inspecting") return h("p", {}, "The inspection is still running; the list below will show the result.");
  return [h("p", {}, badge(plugin.state), " ", link(pluginName(plugin), `plugins/${plugin.digest}`), " ", prose(plugin.summary)), lints(plugin.lints)];
};

const send = async (file, list, context, refresh) => {
  const bar = h("progress", { max: 1, value: 0, "aria-label": `Upload of ${file.name}` });
  const stage = h("span", { class: "quiet" }, "uploading");
  const result = h("div", {});
  list.prepend(h("li", { class: "upload" }, h("div", { class: "upload-head" }, h("strong", {}, file.name), h("span", { class: "quiet" }, bytes(file.size)), bar, stage), result));
  const told = (text) => put(stage, text);
  try {
    const plugin = await upload(file, (loaded, total) => {
      bar.value = total > 0 ? loaded / total : 1;
      if (loaded === total) told("inspection");
    });
    bar.removeAttribute("value");
    const found = await inspected(plugin, told, context.signal);
    told(found.state === "rejected" ? "rejected" : "inspected");
    put(result, verdict(found));
    say(`${file.name}: ${found.state}`);
  } catch (problem) {
    if (context.signal.aborted) return;
    told("refused");
    put(result, problemBox(problem));
  }
  bar.remove();
  await refresh();
};

const dropZone = (context, refresh) => {
  const list = h("ul", { class: "uploads", "aria-live": "polite" });
  const input = h("input", { type: "file", accept: ".wasm,application/wasm", multiple: true, hidden: true, id: "component" });
  const take = (files) => { for (const file of files) send(file, list, context, refresh); };
  input.addEventListener("change", () => {
    take(input.files);
    input.value = "";
  });
  const zone = h("div", { class: "drop", id: "drop" },
    h("p", {}, "Drop components here (", h("code", {}, ".wasm"), "), or ", button("choose files", () => input.click(), "main"), input),
    h("p", { class: "quiet" }, "Each component is inspected in a sandbox before it can be used."));
  zone.addEventListener("dragover", (event) => {
    event.preventDefault();
    zone.classList.add("over");
  });
  zone.addEventListener("dragleave", () => zone.classList.remove("over"));
  zone.addEventListener("drop", (event) => {
    event.preventDefault();
    zone.classList.remove("over");
    take(event.dataTransfer.files);
  });
  return [zone, list];
};

export const show = async (context) => {
  const place = h("div", {});
  const read = async () => {
    const { plugins } = await get("plugins", context.signal);
    return { plugins, meant: await defaults(plugins, context.signal) };
  };
  const { again } = await context.watch(REFRESH, [place], read, ({ plugins, meant }) => put(place, versions(plugins, meant)));
  return [heading("Plugins"), context.may("admin", "author") && dropZone(context, again), section("Versions", place)];
};
