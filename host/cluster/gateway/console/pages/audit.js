// The audit trail: administrative acts, newest first.

import { get, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { number, short, when, words } from "../format.js";
import { button, choice, doing, field, heading, save, table } from "../ui.js";

// Acts on one page: the API's limit.
const LIMIT = 200;

// The trail has one kind of act for every change of a tenant. The tenant's previous act tells them apart.
const tenantTitle = (act, previous, tenants) => {
  const isSuspended = (each) => each?.detail.includes("suspended true") === true;
  if (isSuspended(act) !== isSuspended(previous)) return isSuspended(act) ? "Tenant suspended" : "Tenant resumed";
  const createdAt = tenants.find((tenant) => tenant.id === act.tenant)?.created_at;
  if (previous || act.tenant === "default") return "Tenant changed";
  if (!createdAt) return "Tenant created or changed";
  return createdAt === act.at ? "Tenant created" : "Tenant changed";
};

// The acts with their titles, newest first.
const titled = (acts, tenants) => {
  const last = new Map();
  return [...acts].reverse().map((act) => {
    if (act.act !== "tenant_put") return { ...act, title: words(act.act) };
    const title = tenantTitle(act, last.get(act.tenant), tenants);
    last.set(act.tenant, act);
    return { ...act, title };
  }).reverse();
};

const list = (acts) => table("Administrative acts", [
  ["Number", (act) => number(act.number), "right"],
  ["When", (act) => when(act.at)],
  ["Actor", (act) => h("code", {}, act.actor)],
  ["Act", (act) => act.title],
  ["Tenant", (act) => act.tenant],
  ["Object", (act) => (act.subject ? short(act.subject, 24) : "–")],
  ["Details", (act) => act.detail, "wide"],
], acts, "No administrative acts yet.");

export const show = async (context) => {
  const page = (before) => get(withQuery("admin/audit", { limit: LIMIT, before }), context.signal);
  const [filter, place, told] = [h("div", { class: "filter" }), h("div", {}), h("div", {})];
  const { tenants } = context.may("admin") ? await get("admin/tenants", context.signal) : { tenants: [] };
  const acts = [];
  let next;
  let kind;
  const draw = () => put(place, list(titled(acts, tenants).filter((act) => !kind.value || act.title === kind.value)));
  const more = button("Show older ones", () => doing(more, told, () => read()));
  const read = async () => {
    const found = await page(next);
    acts.push(...found.acts);
    next = found.next ?? undefined;
    more.hidden = next === undefined;
    const kinds = [...new Set(titled(acts, tenants).map((act) => act.title))].sort();
    kind = choice([["", "all acts"], ...kinds.map((name) => [name])], kind?.value ?? "", draw);
    put(filter, field("Act", kind));
    draw();
  };
  // The whole trail, shown or not.
  const download = button("Download", () => doing(download, told, async () => {
    const all = [...acts];
    for (let before = next; before !== undefined;) {
      const found = await page(before);
      all.push(...found.acts);
      before = found.next ?? undefined;
    }
    save("audit.json", `${JSON.stringify(all, null, 2)}\n`, "application/json");
  }));
  await read();
  return [heading("Audit trail", download), filter, place, told, h("div", { class: "buttons" }, more)];
};
