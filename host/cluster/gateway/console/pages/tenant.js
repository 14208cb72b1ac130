// The page of one tenant: usage, quotas and keys.

import { get } from "../api.js";
import { saveChanges } from "../changes.js";
import { h, put } from "../dom.js";
import { bytes, number } from "../format.js";
import { agreed, answering, badge, facts, field, heading, meter, section } from "../ui.js";
import { keySection } from "./keys.js";

const REFRESH = 5_000;
const QUOTAS = [
  ["live_tasks", "Unfinished tasks"], ["core_seconds", "Core-seconds per hour"],
  ["queued_bytes", "Bytes of queued inputs"], ["stored_bytes", "Bytes of components"],
];

// A tenant's usage and its quotas.
export const usage = (used) => [
  h("div", { class: "meters" },
    meter("Unfinished tasks", used.live_tasks, used.quotas.live_tasks, number),
    meter("Core-seconds this hour", used.core_seconds_this_hour, used.quotas.core_seconds, number),
    meter("Bytes of inputs", used.queued_bytes, used.quotas.queued_bytes, bytes),
    meter("Bytes of components", used.stored_bytes, used.quotas.stored_bytes, bytes)),
  facts(["Running", number(used.running)], ["Proofs", number(used.proofs)], ["Failed or refused", number(used.failed)],
    ["Tasks of all kinds so far", number(used.tasks)], ["Core-seconds so far", number(used.core_seconds)], ["Inputs so far", bytes(used.input_bytes)], ["Plugins", number(used.plugins)]),
];

const valuesOf = (tenant) => ({
  Weight: String(tenant.weight),
  Suspended: tenant.suspended ? "on" : "off",
  ...Object.fromEntries(QUOTAS.map(([name, title]) => [title, String(tenant.quotas[name] ?? "")])),
});

// The API keeps a missing field, but replaces all quotas at once.
const requestOf = (typed) => (changed, current) => {
  const limits = QUOTAS.filter(([, title]) => changed.includes(title)).map(([name, title]) => [name, typed[title] === "" ? undefined : Number(typed[title])]);
  return {
    weight: changed.includes("Weight") ? Number(typed.Weight) : undefined,
    suspended: changed.includes("Suspended") ? typed.Suspended === "on" : undefined,
    quotas: limits.length > 0 ? { ...current.quotas, ...Object.fromEntries(limits) } : undefined,
  };
};

const settings = (path, context, saved) => {
  const numbers = {
    Weight: h("input", { type: "number", min: 1, max: 10_000, required: true }),
    ...Object.fromEntries(QUOTAS.map(([, title]) => [title, h("input", { type: "number", min: 0 })])),
  };
  const suspended = h("input", { type: "checkbox", id: "suspended" });
  const values = () => ({ ...Object.fromEntries(Object.entries(numbers).map(([name, control]) => [name, control.value])), Suspended: suspended.checked ? "on" : "off" });
  const shown = values();
  const edited = new Set();
  for (const [name, control] of Object.entries({ ...numbers, Suspended: suspended })) control.addEventListener("input", () => edited.add(name));
  const told = h("div", {});
  const go = h("button", { type: "submit", class: "main" }, "Save");
  const form = h("form", {}, h("div", { class: "grid" },
    field("Weight", numbers.Weight, "Share of the workers when several tenants have queued tasks; the default is 100."),
    QUOTAS.map(([, title]) => field(title, numbers[title], "Empty: only the cluster's limits apply.")),
    h("div", { class: "field" }, h("label", { class: "flag", for: "suspended" }, suspended, " Suspended: its keys are refused"))), h("div", { class: "buttons" }, go), told);
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const locksOut = suspended.checked && context.parts[0] === context.me.tenant;
    if (locksOut && !await agreed("Suspend your own tenant?", "Your key will be refused at once. Only an administrator of another tenant can undo this.", "Suspend it")) return;
    answering(go, told, async () => {
      const typed = values();
      const isSent = await saveChanges({ path, shown, typed, edited, valuesOf, request: requestOf(typed) }, context.signal);
      await saved();
      return h("p", { role: "status" }, isSent ? "Saved." : "Nothing was changed.");
    });
  });
  // Fields that the user has not changed follow the node.
  const follow = (tenant) => {
    for (const [name, value] of Object.entries(valuesOf(tenant))) {
      if (edited.has(name) || value === shown[name]) continue;
      shown[name] = value;
      if (name === "Suspended") suspended.checked = tenant.suspended;
      else numbers[name].value = value;
    }
  };
  return { form, follow };
};

export const show = async (context) => {
  const { signal } = context;
  const path = `admin/tenants/${encodeURIComponent(context.parts[0])}`;
  const [used, state] = [h("div", {}), h("span", {})];
  const { form, follow } = settings(path, context, () => Promise.all([watched.again(), keys.again()]));
  const watched = await context.watch(REFRESH, [used, state], () => Promise.all([get(path, signal), get(`${path}/usage`, signal)]), ([tenant, found]) => {
    put(state, badge(tenant.suspended ? "suspended" : "ok"));
    put(used, usage(found));
    follow(tenant);
  });
  const keys = await keySection(context, context.parts[0]);
  context.title(context.parts[0]);
  return [heading(context.parts[0], state), section("Usage", used), section("Settings", form), keys.element];
};
