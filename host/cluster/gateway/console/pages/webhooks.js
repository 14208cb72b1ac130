// Webhooks and their deliveries. An administrator sees every tenant's.

import { create, get, post, Problem, remove } from "../api.js";
import { h, put } from "../dom.js";
import { number, short, span, when } from "../format.js";
import { ask, badge, button, dialog, doing, facts, field, filled, heading, link, secretDialog, section, submit, table, unseen } from "../ui.js";

const REFRESH = 5_000;
const EVENTS = [["task.done", "a proof was made"], ["task.failed", "a task failed"], ["task.cancelled", "a task was stopped"]];
// Texts for the API's codes of failed deliveries.
const FAULTS = {
  unresolved: "the host name has no address", denied: "the address is not allowed", connect: "could not connect",
  tls: "the TLS connection failed", timeout: "no answer in time", answer: "invalid HTTP response", forgotten: "no longer known", unattempted: "not tried yet",
};

const fault = (code, status) => (code === "status" ? `the receiver answered with status ${status}` : FAULTS[code] ?? code);

const mayChange = (context) => context.may("admin", "author", "submitter");

const shown = (made) => secretDialog("The webhook's new secret", "the secret", made.secret,
  h("p", {}, "The receiver needs this secret to check signatures (Standard Webhooks). It is shown only now."),
  made.previous_secret_until && h("p", {}, "Events are also signed with the previous secret, which ends ", when(made.previous_secret_until), "."));

// No document says whether webhooks are on. A test of a webhook that does not exist does, and sends nothing.
const areOff = (signal) => post(`webhooks/whk_${"0".repeat(32)}/test`, undefined, signal).then(() => false, (problem) => problem.code === "webhook.off");

const make = (context, again) => dialog("New webhook", (close) => {
  const url = h("input", { type: "url", required: true, maxlength: 1024, placeholder: "address of your server", autocomplete: "off" });
  const events = EVENTS.map(([name, text]) => [name, h("input", { type: "checkbox", checked: true, id: `event-${name}` }), text]);
  const inputs = h("input", { type: "checkbox", id: "event-inputs" });
  const told = h("div", {});
  const go = submit("Create", async () => {
    const asked = () => ({ url: filled(url), public_inputs: inputs.checked, events: events.filter(([, box]) => box.checked).map(([name]) => name) });
    const made = await doing(go, told, () => create("webhooks", JSON.stringify(asked())));
    if (!made) return;
    close();
    again();
    shown(made);
  }, "main");
  return [field("URL", url),
    h("fieldset", { class: "field" }, h("legend", {}, "Events"), events.map(([, box, text]) => h("label", { class: "flag", for: box.id }, box, ` ${text}`))),
    h("div", { class: "field" }, h("label", { class: "flag", for: inputs.id }, inputs, " Include public inputs")),
    told, h("div", { class: "buttons" }, go, button("Cancel", close))];
});

const list = (webhooks, mayCreate) => table("Webhooks", [
  ["Webhook", (each) => link(h("code", {}, each.id), `webhooks/${each.id}`)],
  ["Tenant", (each) => each.tenant ?? "–"],
  ["URL", (each) => [each.url, each.disabled_at && h("span", { class: "quiet" }, " disabled")], "wide"],
  ["Events", (each) => each.events.join(", ")],
  ["Waiting", (each) => number(each.pending), "right"],
  ["Missed", (each) => number(each.missed), "right"],
  ["Created", (each) => when(each.created_at)],
], webhooks, `No webhooks.${mayCreate ? " Create one to get an event when a task ends." : ""}`);

export const show = async (context) => {
  const place = h("div", {});
  const isOff = mayChange(context) && await areOff(context.signal);
  const mayCreate = mayChange(context) && !isOff;
  const { again } = await context.watch(REFRESH, [place], () => get("webhooks", context.signal), ({ webhooks }) => put(place, list(webhooks, mayCreate)));
  return [heading("Webhooks"),
    isOff && h("p", { class: "notice" }, "Webhooks are off in this cluster. Its operator turns them on with ", h("code", {}, "webhooks.enabled"), "."),
    place, mayCreate && h("div", { class: "buttons" }, button("New webhook", () => make(context, again), "main"))];
};

const deliveryList = (id, deliveries, context, maySend, again, told) => table("Deliveries", [
  ["Task", (each) => link(short(each.task), `tasks/${each.task}`)],
  ["Event", (each) => each.event],
  ["State", (each) => badge(each.state)],
  ["Attempts", (each) => number(each.attempts), "right"],
  ["Last attempt", (each) => [each.last_attempt_at ? when(each.last_attempt_at) : "–",
    each.last_failure && h("span", { class: "quiet" }, ` ${fault(each.last_failure, each.last_status)}`)]],
  ["Next", (each) => (each.next_attempt_at ? when(each.next_attempt_at) : "–")],
  [unseen("Actions"), (each) => (each.state !== "pending" || each.attempts > 0) && maySend && button("Send again", (event) => doing(event.currentTarget, told, async () => {
    await post(`webhooks/${id}/deliveries/${each.task}/replay`, undefined, context.signal);
    put(told, h("p", { role: "status" }, `The event of ${short(each.task)} is being sent again.`));
    await again();
  }), "small", { "aria-label": `Send again the event of ${each.task}` })],
], deliveries, "No recent deliveries, and no waiting events.");

const answerOf = (found) => h("p", { role: "status", class: `verdict ${found.delivered ? "good" : "bad"}` },
  found.delivered ? `The receiver accepted the test event in ${span(found.took_ms)}.`
    : `The test event was not delivered: ${fault(found.failure, found.status)}.`);

export const one = async (context) => {
  const { signal } = context;
  const id = encodeURIComponent(context.parts[0]);
  const [head, log, told, answer, replayed] = Array.from({ length: 5 }, () => h("div", {}));
  let previousUntil;
  // Only its own tenant may have a webhook send something, or get its secret.
  let maySend = false;
  const read = () => Promise.all([get(`webhooks/${id}`, signal), get(`webhooks/${id}/deliveries`, signal)]);
  const { again } = await context.watch(REFRESH, [head, log], read, ([webhook, { deliveries, more }]) => {
    previousUntil = webhook.previous_secret_until;
    maySend = mayChange(context) && (webhook.tenant ?? context.tenant) === context.tenant;
    put(head, facts(["Tenant", webhook.tenant], ["URL", webhook.url], ["Events", webhook.events.join(", ")], ["Public inputs", webhook.public_inputs ? "in each event" : "not sent"],
      ["Created", when(webhook.created_at)], ["Waiting", number(webhook.pending)],
      ["Disabled", webhook.disabled_at && ["since ", when(webhook.disabled_at), ": the receiver answered 410 Gone. A delivered test event enables the webhook again."]],
      ["Missed", webhook.missed > 0 ? `${number(webhook.missed)}, because too many events were waiting` : "none"]));
    put(log, deliveryList(id, deliveries, context, maySend, () => again(), replayed), more && h("p", { class: "quiet" }, "More events are waiting."));
  });
  const test = button("Send a test event", async () => {
    put(answer);
    const found = await doing(test, told, () => post(`webhooks/${id}/test`, undefined, signal));
    if (found) put(answer, answerOf(found));
    if (found?.delivered) await again();
  });
  const rotate = button("New secret", () => {
    let known = previousUntil;
    ask("Replace this webhook's secret?", "The current secret ends after a day, and an earlier one at once. The receiver needs the new secret by then.", "Replace the secret", async () => {
      // A blind retry after a lost answer would end the secret that the receiver has.
      const before = known;
      known = (await get(`webhooks/${id}`, signal)).previous_secret_until;
      if (known && known !== before)
        throw new Problem({ code: "console.conflict", title: "the secret has just been replaced", detail: "If you replace it again, the receiver's secret ends at once." });
      shown(await post(`webhooks/${id}/secret`));
      again();
    });
  });
  const end = button("Delete", () => ask("Delete this webhook?", "It sends no more events, and waiting ones are dropped.", "Delete",
    async () => { await remove(`webhooks/${id}`, signal); context.go("webhooks"); }), "danger");
  return [heading("Webhook"), head, mayChange(context) && h("div", { class: "buttons" }, maySend && [test, rotate], end), told, answer, section("Deliveries", replayed, log)];
};
