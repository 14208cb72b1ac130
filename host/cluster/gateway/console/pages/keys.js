// Lists, creates and revokes API keys, of all tenants or of one.

import { get, post, remove, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { when } from "../format.js";
import { ask, badge, button, choice, copyable, dialog, doing, field, link, problemBox, section, submit, table, unseen } from "../ui.js";

const ROLES = [["submitter", "submitter: uses plugins"], ["author", "author: publishes plugins too"], ["auditor", "auditor: reads only, including the audit trail"], ["admin", "admin: manages the cluster"]];
const ENDS = [["", "never"], ["30", "after 30 days"], ["90", "after 90 days"], ["365", "after a year"]];
const DAY = 86_400_000;

const state = (key) => {
  if (key.revoked_at) return "revoked";
  return key.expires_at && new Date(key.expires_at) < new Date() ? "expired" : "ok";
};

// Shows the new key. The API never returns it again.
const shown = (made) => dialog("The new key", (close) => [
  h("p", {}, "The key is shown only now: the cluster stores only its hash."),
  h("p", {}, copyable("the key", made.secret, "secret")),
  h("div", { class: "buttons" }, button("I have saved it", close, "main"))]);

const make = (tenant, context, again) => dialog("New key", (close) => {
  const whose = h("input", { type: "text", required: true, value: tenant ?? "", autocomplete: "off", readonly: tenant !== undefined });
  const role = choice(ROLES, "submitter");
  const label = h("input", { type: "text", maxlength: 128, autocomplete: "off" });
  const ends = choice(ENDS, "");
  const told = h("div", {});
  const go = submit("Create", async () => {
    const asked = { tenant: whose.value.trim(), role: role.value };
    if (label.value.trim()) asked.label = label.value.trim();
    if (ends.value) asked.expires_at = new Date(Date.now() + Number(ends.value) * DAY).toISOString();
    const made = await doing(go, told, () => post("admin/keys", asked, context.signal));
    if (!made) return;
    close();
    again();
    shown(made);
  }, "main");
  return [field("Tenant", whose), field("Role", role), field("Purpose", label), field("Expires", ends), told,
    h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const list = (keys, context, again) => table("API keys", [
  ["Key", (key) => h("code", {}, key.id)],
  ["Tenant", (key) => link(key.tenant, `tenants/${encodeURIComponent(key.tenant)}`)],
  ["Role", (key) => key.role],
  ["State", (key) => badge(state(key))],
  ["Purpose", (key) => key.label, "wide"],
  ["Created", (key) => when(key.created_at)],
  ["Expires", (key) => (key.expires_at ? when(key.expires_at) : "never")],
  [unseen("Actions"), (key) => !key.revoked_at && button("Revoke", () => ask("Revoke this key?", `${key.id} (${key.label || key.role}) stops working at once. This cannot be undone.`,
    "Revoke", async () => { await remove(`admin/keys/${key.id}`, context.signal); again(); }), "small", { "aria-label": `Revoke ${key.id}` })],
], keys, "No keys.");

export const keySection = async (context, tenant) => {
  const place = h("div", {});
  const look = async () => put(place, list((await get(withQuery("admin/keys", { tenant }), context.signal)).keys, context, again));
  const again = () => look().catch((problem) => put(place, problemBox(problem)));
  await look();
  return section("Keys", place, h("div", { class: "buttons" }, button("New key", () => make(tenant, context, again), "main")));
};
