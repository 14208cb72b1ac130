// The overview: the way to a first proof, and queue, workers, throughput, latency and failures, live.

import { get, health } from "../api.js";
import { bars } from "../charts.js";
import { h, prose, put } from "../dom.js";
import { number, quantile, short, span, when } from "../format.js";
import { Recent } from "../recent.js";
import { badge, heading, healthChecks, link, section, table, tile, unseen } from "../ui.js";
import { usage } from "./tenant.js";

const HOUR = 3_600_000;
const MINUTE = 60_000;
const REFRESH = 2_500;
// The plugins that are offered for a first proof.
const STARTS_MAX = 9;
export const STAGES = ["queue", "compile", "inspect", "keygen", "witness", "check", "prove", "verify"];

// A task that failed with a client error, such as a wrong input. That is no failure of the platform.
export const isRefused = (task) => task.state === "failed" && task.error?.status < 500;
const isFailure = (task) => task.state === "failed" && !isRefused(task);

// The plugins that a first proof can use.
const starts = (plugins) => {
  const usable = plugins.filter((plugin) => plugin.state === "ready" && plugin.default_circuit).slice(0, STARTS_MAX);
  if (usable.length === 0)
    return h("p", {}, "A proof needs a plugin, and this tenant has none that is ready. An author uploads one on the page ", link("Plugins", "plugins"), ".");
  return [h("p", {}, "Choose a plugin. Its page has a form with an example, and the button Prove."),
    h("div", { class: "starts" }, usable.map((plugin) => link([h("strong", {}, plugin.name), h("span", {}, prose(plugin.summary))], `plugins/${plugin.digest}`)))];
};

const tiles = (recent, workers) => {
  const proofs = recent.ended();
  const done = proofs.filter((task) => task.state === "done");
  const failed = proofs.filter(isFailure);
  const totals = done.map((task) => task.timings_ms?.total).filter((value) => value !== undefined && value !== null);
  const oldest = recent.queued[0];
  const joined = workers?.filter((worker) => worker.joined);
  return h("div", { class: "tiles" },
    tile("Queued", `${number(recent.queued.length)}${recent.moreQueued ? "+" : ""}`, oldest ? ["oldest ", when(oldest.submitted_at)] : "the queue is empty"),
    // The lists of tasks are read at other moments than the slots.
    tile("Running", number(joined?.reduce((sum, worker) => sum + (worker.leases ?? 0), 0) ?? recent.running.length), joined && `slots: ${joined.reduce((sum, worker) => sum + (worker.slots ?? 0), 0)}`),
    tile("Proofs, last hour", number(done.length), recent.whole ? undefined : "incomplete: there were more"),
    tile("Median latency", span(quantile(totals, 0.5)), `95th percentile ${span(quantile(totals, 0.95))}`),
    tile("Failed, last hour", number(failed.length), proofs.length > 0 ? `${((100 * failed.length) / proofs.length).toFixed(1)}% of all` : undefined, failed.length > 0 ? "bad" : undefined),
    tile("Refused, last hour", number(proofs.filter(isRefused).length), "wrong inputs or plugins"),
    workers && tile("Workers", number(joined.length), workers.some((worker) => worker.quarantined_at) ? "some in quarantine" : "none in quarantine", joined.length === 0 ? "bad" : undefined));
};

const throughput = (recent) => {
  const now = Math.floor(Date.now() / MINUTE);
  const minutes = Array.from({ length: 60 }, (_, index) => ({ at: now - 59 + index, done: 0, failed: 0 }));
  for (const task of recent.ended()) {
    const minute = minutes[Math.floor(new Date(task.finished_at) / MINUTE) - now + 59];
    if (minute && task.state === "done") minute.done += 1;
    if (minute && isFailure(task)) minute.failed += 1;
  }
  const [done, failed] = ["done", "failed"].map((state) => minutes.reduce((sum, minute) => sum + minute[state], 0));
  const most = Math.max(...minutes.map((minute) => minute.done + minute.failed));
  const clock = (minute) => new Date(minute * MINUTE).toTimeString().slice(0, 5);
  return h("figure", {},
    bars(`Proofs and failures in each of the last 60 minutes: ${done} done, ${failed} failed`,
      minutes.map((minute) => [["good", minute.done], ["bad", minute.failed]]),
      minutes.map((minute) => `${clock(minute.at)}: ${minute.done} done, ${minute.failed} failed`),
      [60, 30, 0].map((ago) => clock(now + 1 - ago))),
    h("figcaption", {}, `Tasks per minute in the last hour. In total: ${number(done)} done, ${number(failed)} failed; peak: ${number(most)} in a minute.`));
};

const latency = (recent) => {
  const proofs = recent.ended().filter((task) => task.state === "done" && task.timings_ms);
  const rows = STAGES.map((stage) => {
    const times = proofs.map((task) => task.timings_ms[stage]).filter((value) => value !== undefined && value !== null);
    return { stage, half: quantile(times, 0.5), most: quantile(times, 0.95) };
  }).filter((row) => row.half !== undefined);
  const top = Math.max(1, ...rows.map((row) => row.half));
  return table("Time by stage of the proofs of the last hour", [
    ["Stage", (row) => row.stage],
    ["Median", (row) => span(row.half), "right"],
    ["95th percentile", (row) => span(row.most), "right"],
    [unseen("Share"), (row) => h("span", { class: "bar", share: `${(100 * row.half) / top}%` }), "bars"],
  ], rows, "No proofs in the last hour.");
};

const byCode = (tasks, caption, nothing) => {
  const codes = new Map();
  for (const task of tasks) {
    const code = task.error?.code ?? "unknown";
    const known = codes.get(code);
    if (!known || known.last.finished_at < task.finished_at) codes.set(code, { code, count: (known?.count ?? 0) + 1, last: task });
    else known.count += 1;
  }
  const rows = [...codes.values()].sort((a, b) => b.count - a.count);
  return table(caption, [
    ["Code", (row) => link(h("code", {}, row.code), `tasks?code=${encodeURIComponent(row.code)}`)],
    ["Tasks", (row) => number(row.count), "right"],
    ["Newest", (row) => [link(short(row.last.id), `tasks/${row.last.id}`), " ", when(row.last.finished_at)]],
  ], rows, nothing);
};

const failures = (recent) => {
  const refused = recent.ended().filter(isRefused);
  return [byCode(recent.ended().filter(isFailure), "Failures of the last hour by code", refused.length > 0
    ? "The cluster did not fail in the last hour. The tasks below failed for their input or plugin."
    : "No failures in the last hour."),
    refused.length > 0 && [h("h3", {}, "Refused inputs and plugins"), byCode(refused, "Refusals of the last hour by code")]];
};

// A task's labels, each as a link to the tasks that have it.
export const labels = (task) => Object.entries(task.labels ?? {}).map(([name, value]) =>
  h("div", {}, link(`${name}=${value}`, `tasks?label=${encodeURIComponent(`${name}=${value}`)}`)));

export const newest = (tasks) => table("Tasks", [
  ["Task", (task) => link(short(task.id), `tasks/${task.id}`)],
  ["State", (task) => badge(task.state)],
  ["Stage", (task) => (task.state === "running" ? task.stage ?? "–" : "")],
  ["Plugin", (task) => (task.plugin ? link(task.plugin.length > 40 ? short(task.plugin) : task.plugin, `plugins/${encodeURIComponent(task.plugin)}`) : "–")],
  ["Tenant", (task) => task.tenant],
  ["Priority", (task) => task.priority, "right"],
  ["Submitted", (task) => when(task.submitted_at)],
  ["Took", (task) => span(task.timings_ms?.total), "right"],
  ["Error", (task) => (task.error ? h("code", {}, task.error.code) : "")],
  ...(tasks.some((task) => task.labels || task.erased_at) ? [["Labels", (task) => (task.erased_at ? badge("erased") : labels(task)), "wide"]] : []),
], tasks, "No tasks.");

export const show = async (context) => {
  const { signal } = context;
  const recent = new Recent(HOUR, signal);
  const [first, top, chart, times, broken, list, node, own] = Array.from({ length: 8 }, () => h("div", {}));
  const [, { usage: used }] = await Promise.all([recent.load(), get("me", signal)]);
  const isNew = used.proofs === 0 && context.may("admin", "author", "submitter");
  const isAdmin = context.may("admin");
  const activity = h("div", {}, top, h("div", { class: "columns" }, section("Throughput", chart), section("Latency", times)));
  const read = async () => {
    const [found] = await Promise.all([get(isAdmin ? "workers" : "me", signal), recent.refresh()]);
    // The charts move with the time, so each read differs from the last.
    return { ...found, at: Date.now() };
  };
  await Promise.all([
    context.watch(REFRESH, [top, chart, times, broken, list, own], read, (found) => {
      activity.hidden = isNew && recent.newest.length === 0;
      put(top, tiles(recent, found.workers));
      put(chart, throughput(recent));
      put(times, latency(recent));
      put(broken, failures(recent));
      put(list, newest(recent.newest));
      if (!isAdmin) put(own, usage(found.usage));
    }),
    // Health can be read without a leader.
    context.watch(REFRESH, [node], () => health(signal), (state) => put(node, healthChecks(state))),
    isNew && context.watch(REFRESH, [first], () => get("plugins", signal), ({ plugins }) => put(first, starts(plugins))),
  ]);
  return [
    heading("Overview"), isNew && section("Make your first proof", first), activity,
    h("div", { class: "columns" }, section("Failures", broken), section("Health", node)),
    // Administrators see every tenant on a page of its own.
    !isAdmin && section("Your tenant", own),
    section("Newest tasks", list, h("p", {}, link("All tasks", "tasks"))),
  ];
};
