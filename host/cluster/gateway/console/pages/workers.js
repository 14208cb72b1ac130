// The cluster: this node's health checks and, for administrators, the coordinators and workers.

import { get, health, remove } from "../api.js";
import { h, prose, put } from "../dom.js";
import { number, when } from "../format.js";
import { ask, badge, button, facts, heading, problemBox, section, table } from "../ui.js";

const REFRESH = 3_000;

const state = (worker) => {
  if (worker.quarantined_at) return "quarantined";
  if (worker.set_aside) return "set aside";
  if (!worker.joined) return "away";
  return worker.draining ? "draining" : "joined";
};

const place = (member) => {
  if (member.leader) return "leader";
  return member.voter ? "voter" : "learner";
};

const coordinators = (cluster) => [
  facts(["Cluster", cluster.name], ["Term", number(cluster.term)], ["Log entries applied", number(cluster.applied)]),
  cluster.members.length > 0 && cluster.leader === undefined && h("p", { class: "verdict bad", role: "alert" }, "No leader: the cluster accepts no changes until one is elected."),
  table("Coordinators", [
    ["Member", (member) => h("code", {}, member.id)],
    ["Role", (member) => badge(place(member))],
    ["Entries behind", (member) => (member.leader ? "–" : member.lag === undefined || member.lag === null ? "unknown" : number(member.lag)), "right"],
  ], cluster.members, "This cluster has one coordinator."),
];

const workerList = (workers, context, again) => table("All workers", [
  ["Name", (worker) => h("code", {}, worker.name)],
  ["State", (worker) => badge(state(worker))],
  ["Backends", (worker) => worker.backends?.join(", ") ?? "–"],
  ["Largest k", (worker) => number(worker.k_max), "right"],
  ["Slots", (worker) => number(worker.slots), "right"],
  ["Cores", (worker) => number(worker.cores), "right"],
  ["Tasks", (worker) => number(worker.leases), "right"],
  ["Warm circuits", (worker) => number(worker.warm), "right"],
  ["Invalid proofs", (worker) => number(worker.invalid_proofs), "right"],
  ["In quarantine", (worker) => (worker.quarantined_at ? [when(worker.quarantined_at), " ",
    button("Lift quarantine", () => ask("Lift this worker's quarantine?", `${worker.name} will get tasks again. First find out why its proofs were invalid.`,
      "Lift quarantine", async () => { await remove(`workers/${encodeURIComponent(worker.name)}/quarantine`, context.signal); again(); }), "small")] : "–")],
], workers, "No workers are connected: tasks wait until one connects.");

export const show = async (context) => {
  const { signal } = context;
  const [node, checks, group, workers, told] = Array.from({ length: 5 }, () => h("div", {}));
  const refresh = async () => {
    const found = await health(signal);
    put(node, facts(["State", badge(found.ready ? "ready" : "missing")], ["Node", found.node ? h("code", {}, found.node) : "a gateway"], ["Version", found.version]));
    put(checks, table("What it depends on", [
      ["Check", (check) => check.name],
      ["State", (check) => badge(check.ok ? "ok" : "missing")],
      ["Details", (check) => prose(check.detail), "wide"],
    ], found.checks));
    if (context.may("admin")) {
      const overview = await get("admin/overview", signal);
      put(group, coordinators(overview.cluster));
      put(workers, workerList(overview.workers, context, again));
    }
    put(told);
  };
  const failed = (problem) => put(told, problemBox(problem));
  const again = () => refresh().catch(failed);
  await refresh();
  setTimeout(() => context.every(REFRESH, refresh, failed), REFRESH);
  return [heading("Cluster", h("span", { class: "live" }, "live")), told, section("This node", node, checks),
    context.may("admin") ? [section("Coordinators", group), section("Workers", workers)] : h("p", { class: "quiet" }, "Only administrators see coordinators and workers."),
    h("p", { class: "quiet" }, "To manage coordinators, use ", h("code", {}, "aureole cluster"), ".")];
};
