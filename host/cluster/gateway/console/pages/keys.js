// Lists, creates and revokes API keys, of all tenants or of one.

import { create, get, health, remove, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { when } from "../format.js";
import { ask, badge, button, choice, dialog, doing, field, filled, link, secretDialog, section, submit, table, unseen } from "../ui.js";

const ROLES = [["submitter", "submitter: uses plugins"], ["author", "author: publishes plugins too"], ["auditor", "auditor: reads only, including the audit trail"], ["admin", "admin: manages the cluster"]];
const ENDS = [["", "never"], ["30", "after 30 days"], ["90", "after 90 days"], ["365", "after a year"]];
const DAY = 86_400_000;
const REFRESH = 5_000;

const state = (key, tenants, isRestoring) => {
  if (key.revoked_at) return "revoked";
  if (key.expires_at && new Date(key.expires_at) < new Date()) return "expired";
  if (isRestoring && key.created_at) return "restore unfinished";
  return tenants.some((tenant) => tenant.id === key.tenant && tenant.suspended) ? "tenant suspended" : "ok";
};

const make = (tenant, context, again) => dialog("New key", (close) => {
  const whose = h("input", { type: "text", required: true, value: tenant ?? "", autocomplete: "off", readonly: tenant !== undefined });
  const role = choice(ROLES, "submitter");
  const label = h("input", { type: "text", maxlength: 128, autocomplete: "off" });
  const ends = choice(ENDS, "");
  const told = h("div", {});
  const go = submit("Create", async () => {
    // Leaving the page does not stop the request, because only its answer has the secret.
    const made = await doing(go, told, () => {
      const asked = { tenant: filled(whose), role: role.value, label: label.value.trim() || undefined };
      const end = ends.value ? new Date(Date.now() + Number(ends.value) * DAY).toISOString() : undefined;
      return create("admin/keys", JSON.stringify({ ...asked, expires_at: end }), { intent: JSON.stringify([asked, ends.value]) });
    });
    if (!made) return;
    close();
    again();
    secretDialog("The new key", "the key", made.secret, h("p", {}, "The key is shown only now: the cluster stores only its hash."));
  }, "main");
  return [field("Tenant", whose), field("Role", role), field("Purpose", label), field("Expires", ends), told,
    h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const revoke = (key, context, again) => {
  const isOwn = key.id === context.me.credential;
  ask(isOwn ? "Revoke your own key?" : "Revoke this key?",
    `${key.id} (${key.label || key.role}) stops working at once. ${isOwn ? "You are logged in with it, and will need another key to log in again. " : ""}This cannot be undone.`,
    "Revoke", async () => { await remove(`admin/keys/${key.id}`, context.signal); again(); });
};

const list = (keys, context, again) => table("API keys", [
  ["Key", (key) => [h("code", {}, key.id), key.id === context.me.credential && " (yours)"]],
  ["Tenant", (key) => link(key.tenant, `tenants/${encodeURIComponent(key.tenant)}`)],
  ["Role", (key) => key.role],
  ["State", (key) => badge(key.state)],
  ["Purpose", (key) => key.label, "wide"],
  ["Created", (key) => when(key.created_at)],
  ["Expires", (key) => (key.revoked_at ? ["revoked ", when(key.revoked_at)] : key.expires_at ? when(key.expires_at) : "never")],
  [unseen("Actions"), (key) => key.created_at && !key.revoked_at && button("Revoke", () => revoke(key, context, again), "small", { "aria-label": `Revoke ${key.id}` })],
], keys, "No keys.");

export const keySection = async (context, tenant) => {
  const { me, signal } = context;
  const place = h("div", {});
  const read = async () => {
    const [{ keys }, { tenants }, { checks }] = await Promise.all([get(withQuery("admin/keys", { tenant }), signal), get("admin/tenants", signal), health(signal)]);
    const isRestoring = checks.some((check) => check.name === "restore");
    // The cluster does not store the first key, so the page knows it only from a user who logged in with it.
    if ((tenant ?? me.tenant) === me.tenant && me.credential.startsWith("aur_") && !keys.some((key) => key.id === me.credential))
      keys.unshift({ id: me.credential, tenant: me.tenant, role: me.role, label: "The first key. To end it, remove it from each node's configuration." });
    return keys.map((key) => ({ ...key, state: state(key, tenants, isRestoring) }));
  };
  const { again } = await context.watch(REFRESH, [place], read, (keys) => put(place, list(keys, context, () => again())));
  return { again, element: section("Keys", place, h("div", { class: "buttons" }, button("New key", () => make(tenant, context, again), "main"))) };
};
