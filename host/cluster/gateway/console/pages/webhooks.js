// The tenant's webhooks and their deliveries.

import { get, post, remove, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { number, short, span, when } from "../format.js";
import { ask, badge, button, copyable, dialog, doing, facts, field, heading, link, problemBox, section, submit, table, unseen } from "../ui.js";

const REFRESH = 5_000;
const EVENTS = [["task.done", "a proof was made"], ["task.failed", "a task failed"], ["task.cancelled", "a task was stopped"]];
// Texts for the API's codes of failed deliveries.
const FAULTS = {
  unresolved: "the host name has no address", denied: "the address is not allowed", connect: "could not connect",
  tls: "the TLS connection failed", timeout: "no answer in time", answer: "invalid HTTP response", forgotten: "no longer known", unattempted: "not tried yet",
};

const fault = (code, status) => (code === "status" ? `the receiver answered with status ${status}` : FAULTS[code] ?? code);

const mayChange = (context) => context.may("admin", "author", "submitter");

// Shows the new secret. The API never returns it again.
const shown = (made) => dialog("The webhook's new secret", (close) => [
  h("p", {}, "The receiver needs this secret to check signatures (Standard Webhooks). It is shown only now."),
  made.previous_secret_until && h("p", {}, "Until ", when(made.previous_secret_until), ", events are also signed with the previous secret."),
  h("p", {}, copyable("the secret", made.secret, "secret")),
  h("div", { class: "buttons" }, button("I have saved it", close, "main"))]);

const make = (context, again) => dialog("New webhook", (close) => {
  const url = h("input", { type: "url", required: true, maxlength: 1024, placeholder: "address of your server", autocomplete: "off" });
  const events = EVENTS.map(([name, text]) => [name, h("input", { type: "checkbox", checked: true, id: `event-${name}` }), text]);
  const inputs = h("input", { type: "checkbox", id: "event-inputs" });
  const told = h("div", {});
  const go = submit("Create", async () => {
    const asked = { url: url.value.trim(), public_inputs: inputs.checked, events: events.filter(([, box]) => box.checked).map(([name]) => name) };
    const made = await doing(go, told, () => post("webhooks", asked, context.signal));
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

const list = (webhooks) => table("Webhooks", [
  ["Webhook", (each) => link(h("code", {}, each.id), `webhooks/${each.id}`)],
  ["URL", (each) => [each.url, each.disabled_at && h("span", { class: "quiet" }, " disabled")], "wide"],
  ["Events", (each) => each.events.join(", ")],
  ["Waiting", (each) => number(each.pending), "right"],
  ["Missed", (each) => number(each.missed), "right"],
  ["Created", (each) => when(each.created_at)],
], webhooks, "No webhooks. Create one to get an event when a task ends.");

export const show = async (context) => {
  const [place, told] = [h("div", {}), h("div", {})];
  const refresh = async () => {
    put(place, list((await get("webhooks", context.signal)).webhooks));
    put(told);
  };
  const failed = (problem) => put(told, problemBox(problem));
  const again = () => refresh().catch(failed);
  await refresh();
  setTimeout(() => context.every(REFRESH, refresh, failed), REFRESH);
  return [heading("Webhooks"), told, place,
    mayChange(context) && h("div", { class: "buttons" }, button("New webhook", () => make(context, again), "main"))];
};

const deliveryList = (id, deliveries, context, again, told) => table("Deliveries", [
  ["Task", (each) => link(short(each.task), `tasks/${each.task}`)],
  ["Event", (each) => each.event],
  ["State", (each) => badge(each.state)],
  ["Attempts", (each) => number(each.attempts), "right"],
  ["Last attempt", (each) => [each.last_attempt_at ? when(each.last_attempt_at) : "–",
    each.last_failure && h("span", { class: "quiet" }, ` ${fault(each.last_failure, each.last_status)}`)]],
  ["Next", (each) => (each.next_attempt_at ? when(each.next_attempt_at) : "–")],
  [unseen("Actions"), (each) => each.state !== "pending" && mayChange(context) && button("Send again", (event) => doing(event.currentTarget, told, async () => {
    await post(`webhooks/${id}/deliveries/${each.task}/replay`, undefined, context.signal);
    await again();
  }), "small", { "aria-label": `Send again the event of ${each.task}` })],
], deliveries, "No recent deliveries, and no waiting events.");

const answerOf = (found) => h("p", { role: "status", class: `verdict ${found.delivered ? "good" : "bad"}` },
  found.delivered ? `The receiver accepted the test event in ${span(found.took_ms)}.`
    : `The test event was not delivered: ${fault(found.failure, found.status)}.`);

export const one = async (context) => {
  const { signal } = context;
  const id = encodeURIComponent(context.parts[0]);
  const [head, log, told, answer] = Array.from({ length: 4 }, () => h("div", {}));
  const refresh = async () => {
    const [webhook, { deliveries, more }] = await Promise.all([get(`webhooks/${id}`, signal), get(withQuery(`webhooks/${id}/deliveries`, {}), signal)]);
    put(head, facts(["URL", webhook.url], ["Events", webhook.events.join(", ")], ["Public inputs", webhook.public_inputs ? "in each event" : "not sent"],
      ["Created", when(webhook.created_at)], ["Waiting", number(webhook.pending)],
      ["Disabled", webhook.disabled_at && ["since ", when(webhook.disabled_at), ": the receiver answered 410 Gone. A delivered test event enables the webhook again."]],
      ["Missed", webhook.missed > 0 ? `${number(webhook.missed)}, because too many events were waiting` : "none"]));
    put(log, deliveryList(id, deliveries, context, again, told), more && h("p", { class: "quiet" }, "More events are waiting."));
  };
  const failed = (problem) => put(told, problemBox(problem));
  const again = () => refresh().catch(failed);
  await refresh();
  setTimeout(() => context.every(REFRESH, refresh, failed), REFRESH);
  const test = button("Send a test event", async () => {
    put(answer);
    const found = await doing(test, told, () => post(`webhooks/${id}/test`, undefined, signal));
    if (found) put(answer, answerOf(found));
    if (found?.delivered) await again();
  });
  const rotate = button("New secret", async () => {
    const made = await doing(rotate, told, () => post(`webhooks/${id}/secret`, undefined, signal));
    if (made) shown(made);
  });
  const end = button("Delete", () => ask("Delete this webhook?", "It sends no more events, and waiting ones are dropped.", "Delete",
    async () => { await remove(`webhooks/${id}`, signal); context.go("webhooks"); }), "danger");
  return [heading("Webhook"), told, head, mayChange(context) && h("div", { class: "buttons" }, test, rotate, end), answer, section("Deliveries", log)];
};
