// The cluster: this node's health checks and, for administrators, the coordinators and workers.

import { get, health, remove } from "../api.js";
import { h, put } from "../dom.js";
import { bytes, number, when } from "../format.js";
import { ask, badge, button, facts, heading, healthChecks, section, table } from "../ui.js";

const REFRESH = 3_000;

const state = (worker) => {
  if (worker.quarantined_at) return "quarantined";
  if (worker.lost_at) return "lost";
  if (worker.set_aside) return "set aside";
  if (!worker.joined) return "away";
  return worker.draining ? "draining" : "joined";
};

const place = (member) => {
  if (member.leader) return "leader";
  // The leader knows the lag of every member that answers.
  if (typeof member.lag !== "number") return "not answering";
  return member.voter ? "voter" : "learner";
};

const coordinators = (cluster) => [
  facts(["Cluster", cluster.name], ["Term", number(cluster.term)], ["Last applied entry", number(cluster.applied)]),
  table("Coordinators", [
    ["Member", (member) => h("code", {}, member.id)],
    ["Role", (member) => badge(place(member))],
    ["Entries behind", (member) => (member.leader ? "–" : typeof member.lag === "number" ? number(member.lag) : "unknown"), "right"],
  ], cluster.members, "This cluster has one coordinator."),
];

const workerList = (workers, context, again) => table("All workers", [
  ["Name", (worker) => h("code", {}, worker.name)],
  ["State", (worker) => [badge(state(worker)), worker.lost_at && [" last seen ", when(worker.lost_at)]]],
  ["Backends", (worker) => worker.backends?.join(", ") ?? "–"],
  ["Largest k", (worker) => number(worker.k_max), "right"],
  ["Slots", (worker) => number(worker.slots), "right"],
  ["Cores", (worker) => number(worker.cores), "right"],
  ["GPUs", (worker) => worker.gpus?.map((gpu) => `${gpu.name} (${bytes(gpu.memory_bytes)})`).join(", ") ?? "–"],
  ["Tasks", (worker) => number(worker.leases), "right"],
  ["Warm circuits", (worker) => number(worker.warm), "right"],
  ["Invalid proofs", (worker) => number(worker.invalid_proofs), "right"],
  ["In quarantine", (worker) => (worker.quarantined_at ? [when(worker.quarantined_at), " ",
    button("Lift quarantine", () => ask("Lift this worker's quarantine?", `${worker.name} will get tasks again. First find out why its proofs were invalid.`,
      "Lift quarantine", async () => { await remove(`workers/${encodeURIComponent(worker.name)}/quarantine`, context.signal); again(); }), "small")] : "–")],
], workers, "No workers are connected: tasks wait until one connects.");

export const show = async (context) => {
  const { signal } = context;
  const [node, group, workers] = Array.from({ length: 3 }, () => h("div", {}));
  await context.watch(REFRESH, [node], () => health(signal), (found) => put(node,
    found.checks.some((check) => check.name === "ledger" && !check.ok)
      && h("p", { class: "verdict bad", role: "alert" }, "No leader: this node cannot read or change the cluster until it reaches one."),
    facts(["State", badge(found.ready ? "ready" : "not ready")], ["Node", found.node ? h("code", {}, found.node) : "a gateway"], ["Version", found.version]),
    healthChecks(found)));
  if (context.may("admin")) {
    const watched = await context.watch(REFRESH, [group, workers], () => get("admin/overview", signal), (found) => {
      put(group, coordinators(found.cluster));
      put(workers, workerList(found.workers, context, () => watched.again()));
    });
  }
  return [heading("Cluster"), section("This node", node),
    context.may("admin") ? [section("Coordinators", group), section("Workers", workers)] : h("p", { class: "quiet" }, "Only administrators see coordinators and workers."),
    h("p", { class: "quiet" }, "To manage coordinators, use ", h("code", {}, "aureole cluster"), ".")];
};
