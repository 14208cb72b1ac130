// The audit trail: administrative acts, newest first.

import { get, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { number, short, when, words } from "../format.js";
import { button, choice, doing, field, heading, save, table } from "../ui.js";

// Acts on one page: the API's limit.
const LIMIT = 200;

// One act can change several of a tenant's settings. Its details name them.
const titleOf = ({ act }) => (act === "tenant_put" ? "Tenant's settings saved" : words(act));

const list = (acts) => table("Administrative acts", [
  ["Number", (act) => number(act.number), "right"],
  ["When", (act) => when(act.at)],
  ["Actor", (act) => h("code", {}, act.actor)],
  ["Act", titleOf],
  ["Tenant", (act) => act.tenant],
  ["Object", (act) => (act.subject ? short(act.subject, 24) : "–")],
  ["Details", (act) => act.detail, "wide"],
], acts, "No administrative acts yet.");

export const show = async (context) => {
  const page = (before) => get(withQuery("admin/audit", { limit: LIMIT, before }), context.signal);
  const [filter, place, told] = [h("div", { class: "filter" }), h("div", {}), h("div", {})];
  const acts = [];
  let next;
  let kind;
  const draw = () => put(place, list(acts.filter((act) => !kind.value || titleOf(act) === kind.value)));
  const more = button("Show older ones", () => doing(more, told, () => read()));
  const read = async () => {
    const found = await page(next);
    acts.push(...found.acts);
    next = found.next ?? undefined;
    more.hidden = next === undefined;
    const kinds = [...new Set(acts.map(titleOf))].sort();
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
