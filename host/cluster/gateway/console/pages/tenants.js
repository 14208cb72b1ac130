// Tenants, for administrators.

import { call, get, Problem } from "../api.js";
import { h, put } from "../dom.js";
import { bytes, number, when } from "../format.js";
import { badge, button, dialog, doing, field, filled, heading, link, submit, table } from "../ui.js";
import { keySection } from "./keys.js";

const REFRESH = 5_000;
const NAME = "Lower-case letters, digits and dashes, at most 63.";

const list = (tenants) => table("Tenants", [
  ["Tenant", (tenant) => link(tenant.id, `tenants/${encodeURIComponent(tenant.id)}`)],
  ["State", (tenant) => badge(tenant.suspended ? "suspended" : "ok")],
  ["Weight", (tenant) => number(tenant.weight), "right"],
  ["Limit of unfinished tasks", (tenant) => number(tenant.quotas.live_tasks), "right"],
  ["Limit of core-seconds per hour", (tenant) => number(tenant.quotas.core_seconds), "right"],
  ["Limit of inputs", (tenant) => bytes(tenant.quotas.queued_bytes), "right"],
  ["Limit of components", (tenant) => bytes(tenant.quotas.stored_bytes), "right"],
  ["Created", (tenant) => (tenant.created_at ? when(tenant.created_at) : "with the cluster")],
], tenants);

const create = (name, signal) => call("PUT", `admin/tenants/${encodeURIComponent(name)}`, { text: "{}", headers: { "if-none-match": "*" }, signal })
  .catch((problem) => {
    if (problem.status !== 412) throw problem;
    throw new Problem({ code: "console.conflict", title: `the tenant ${name} exists already`, detail: "Choose another name, or open that tenant from the list." });
  });

const make = (context) => dialog("New tenant", (close) => {
  const name = h("input", { type: "text", required: true, autocomplete: "off", spellcheck: "false" });
  const told = h("div", {});
  const go = submit("Create", async () => {
    const tenant = await doing(go, told, () => create(filled(name), context.signal));
    if (!tenant) return;
    close();
    context.go(`tenants/${encodeURIComponent(tenant.id)}`);
  }, "main");
  return [field("Name", name, NAME), told, h("div", { class: "buttons" }, go, button("Cancel", close))];
});

export const show = async (context) => {
  const place = h("div", {});
  const [keys] = await Promise.all([keySection(context),
    context.watch(REFRESH, [place], () => get("admin/tenants", context.signal), (found) => put(place, list(found.tenants)))]);
  return [heading("Tenants", button("New tenant", () => make(context), "main")), place,
    h("p", { class: "quiet" }, "– means that only the cluster's limits apply."), keys.element];
};
