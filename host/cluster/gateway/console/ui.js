// Building blocks of pages: tables, badges, errors, dialogs, meters. They keep no state.

import { explained, Problem } from "./api.js";
import { fresh, h, prose, put } from "./dom.js";
import { when } from "./format.js";

// The colour of each state. A badge always shows the state's name too.
const TONES = {
  done: "good", ready: "good", ok: "good", current: "good", joined: "good", satisfied: "good", valid: "good", delivered: "good", leader: "good",
  running: "busy", inspecting: "busy", preparing: "busy", queued: "wait", public: "wait", draining: "wait", superseded: "wait", pending: "wait", learner: "wait",
  failed: "bad", rejected: "bad", revoked: "bad", quarantined: "bad", "set aside": "bad", failing: "bad", "not ready": "bad", "not answering": "bad", lost: "bad", "tenant suspended": "bad", suspended: "bad", invalid: "bad", dead: "bad",
};

export const badge = (state) => h("span", { class: `badge ${TONES[state] ?? "plain"}` }, state);

// Announces a text to screen readers.
export const say = (text) => { document.getElementById("said").textContent = text; };

// A text for screen readers only.
export const unseen = (text) => h("span", { class: "hidden-text" }, text);

// A table that scrolls within itself when it is wider than the window. On a phone, each row of a table with
// many columns or long texts becomes a block.
// Columns are `[title, row => cell, class]`.
export const table = (caption, columns, rows, nothing = "Nothing here yet.") => {
  if (rows.length === 0) return h("p", { class: "quiet" }, nothing);
  const head = h("tr", {}, columns.map(([title, , kind]) => h("th", { scope: "col", class: kind }, title)));
  const body = rows.map((row) => h("tr", {}, columns.map(([title, cell, kind]) =>
    h("td", { class: kind, "data-title": typeof title === "string" && title }, cell(row)))));
  const stacks = columns.length > 3 || columns.some(([, , kind]) => kind === "wide");
  const hasBars = columns.some(([, , kind]) => kind === "bars");
  return h("div", { class: "scroll", role: "region", tabindex: "0", "aria-label": `${caption}: the table` },
    h("table", { class: stacks && !hasBars && "stacks" }, h("caption", { class: "hidden-text" }, caption), h("thead", {}, head), h("tbody", {}, body)));
};

// Names and values in two columns; values that are absent are left out.
export const facts = (...pairs) => h("dl", { class: "facts" }, pairs
  .filter(([, value]) => value !== undefined && value !== null && value !== "")
  .map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))));

export const tile = (name, value, note, tone) => h("div", { class: `tile ${tone ?? ""}` },
  h("span", { class: "tile-name" }, name), h("span", { class: "tile-value" }, value),
  note !== undefined && h("span", { class: "tile-note" }, note));

export const section = (title, ...children) => {
  const id = fresh("part");
  return h("section", { "aria-labelledby": id, class: "part" }, h("h2", { id }, title), ...children);
};

export const heading = (title, ...beside) => h("div", { class: "heading" }, h("h1", { tabindex: "-1" }, title), ...beside);

export const button = (text, onclick, kind, more) =>
  h("button", { type: "button", class: kind, onclick, ...more }, text);

// A dialog's main button: Enter in one of its fields presses it too.
export const submit = (text, onclick, kind) => button(text, onclick, kind, { type: "submit" });

// How long a button says that it has copied, in milliseconds.
const COPIED = 2_000;

// A button that copies an element's text. `name` tells screen readers which text.
export const copy = (name, source, kind = "small") => {
  const control = button("Copy", async () => {
    let isCopied = true;
    try {
      await navigator.clipboard.writeText(source.textContent);
    } catch {
      // Browsers have that clipboard only over HTTPS and on localhost.
      getSelection().selectAllChildren(source);
      isCopied = document.execCommand("copy");
    }
    // The name that a screen reader says, and that voice control hears, has the text that is shown.
    const show = (text, label) => { control.textContent = text; control.setAttribute("aria-label", label); };
    if (isCopied) show("Copied", `Copied ${name}`);
    else show("Copy the selection by hand", "Copy the selection by hand");
    say(control.textContent);
    setTimeout(() => show("Copy", `Copy ${name}`), COPIED);
  }, kind, { "aria-label": `Copy ${name}` });
  return control;
};

// An id, a digest or a command, with a button that copies it.
export const copyable = (name, content, kind) => {
  const code = h("code", { class: kind }, content);
  return h("span", { class: "copyable" }, code, copy(name, code));
};

export const link = (text, place) => h("a", { href: `#/${place}` }, text);

// The API advises programs. These codes need other words for a person at a page.
const ADVICE = {
  "access.unauthenticated": "Check that you have copied the whole key. If so, ask your administrator: the key may have ended, or your tenant may be suspended.",
  "request.id": "Check the name or the id. A tenant's name has only lower-case letters, digits and dashes.",
};

// A text without its clauses about HTTP headers, which the page sets by itself.
const forPeople = (text) => text.split(/(?<=[.;]) /).filter((clause) => !/Authorization: Bearer|Idempotency-Key|Retry-After/i.test(clause)).join(" ").replace(/;$/, ".");

// An error of the API: what is wrong, where, and what to do.
export const problemBox = (problem) => {
  const body = problem.body ?? { code: "console.fault", title: "an error in this page", detail: String(problem?.message ?? problem) };
  const advice = h("p", { class: "advice" });
  if (body.code && !body.code.startsWith("console."))
    explained(body.code).then((code) => { if (code) put(advice, h("strong", {}, "What to do: "), prose(ADVICE[body.code] ?? (forPeople(code.what_to_do) || "Try again in a moment."))); });
  else if (body.code === "console.network") put(advice, h("strong", {}, "What to do: "), "Check that the node is running and that this browser can reach it, then try again.");
  else if (body.code === "console.verifier") put(advice, h("strong", {}, "What to do: "), "Download the proof file, and run ", h("code", {}, "aureole verify FILE"), ".");
  return h("div", { class: "problem", role: "alert" },
    h("p", {}, h("strong", {}, prose(body.title ?? "refused")), " ", h("code", {}, body.code ?? "")),
    body.detail && body.detail !== body.title && h("p", {}, prose(forPeople(body.detail))),
    body.path && h("p", {}, "At ", h("code", {}, body.path)),
    advice,
    body.task && h("p", {}, "The task: ", link(h("code", {}, body.task), `tasks/${body.task}`)),
    body.retry_after && h("p", {}, `Try again after ${body.retry_after} s.`),
    body.request_id && h("p", { class: "quiet" }, "Request ", h("code", {}, body.request_id)));
};

// Runs a button's action. The button is disabled meanwhile, and an error is shown in `place`.
export const doing = async (control, place, act) => {
  control.disabled = true;
  put(place);
  try {
    return await act();
  } catch (problem) {
    put(place, problemBox(problem));
    // A form has put the message beside its wrong field.
    if (!document.activeElement?.closest(".wrong")) place.scrollIntoView({ block: "nearest" });
    return undefined;
  } finally {
    control.disabled = false;
  }
};

// Runs a form's action, and shows its result or error in `place` until the user changes the form.
export const answering = async (control, place, act) => {
  let isCurrent = true;
  control.form.addEventListener("input", () => {
    isCurrent = false;
    put(place);
  }, { once: true });
  const result = await doing(control, place, act);
  if (result && isCurrent) put(place, result).scrollIntoView({ block: "nearest" });
};

// The text of a field that must not be empty.
export const filled = (control) => {
  if (control.value.trim() !== "") return control.value.trim();
  control.focus();
  throw new Problem({ code: "console.field", title: `the field ${control.labels[0].textContent} is empty`, detail: "Fill it in, and try again." });
};

// Makes the browser ask before the user leaves a document that has the only copy of something. Returns a function that ends this.
export const warnOnLeaving = (isNeeded) => {
  const warn = (event) => { if (isNeeded()) event.preventDefault(); };
  addEventListener("beforeunload", warn);
  return () => removeEventListener("beforeunload", warn);
};

// A modal dialog. The browser keeps the focus inside and closes it on Escape; the focus then returns to the
// opener. `make` gets a function that closes the dialog, and returns its content.
export const dialog = (title, make, isKept = () => false) => {
  const id = fresh("dialog");
  const opener = document.activeElement;
  const box = h("dialog", { "aria-labelledby": id });
  const close = () => box.close();
  // The form is never submitted natively. The node validates the fields and explains errors.
  const form = h("form", { novalidate: true, onsubmit: (event) => event.preventDefault() }, make(close));
  box.append(h("h2", { id }, title), form);
  box.addEventListener("cancel", (event) => { if (isKept()) event.preventDefault(); });
  box.addEventListener("close", () => {
    // Browsers do not let a page refuse a second Escape.
    if (isKept()) return box.showModal();
    box.remove();
    if (opener?.isConnected) opener.focus({ preventScroll: true });
    else if (document.activeElement === document.body) document.querySelector("h1")?.focus({ preventScroll: true });
  });
  document.body.append(box);
  box.showModal();
  return box;
};

// Shows a secret that the API never returns again. Only its own button closes the dialog.
export const secretDialog = (title, name, secret, ...texts) => {
  let isSaved = false;
  const stopWarning = warnOnLeaving(() => true);
  dialog(title, (close) => [texts, h("p", {}, copyable(name, secret, "secret")),
    h("div", { class: "buttons" }, button("I have saved it", () => {
      isSaved = true;
      stopWarning();
      close();
    }, "main"))], () => !isSaved);
};

// Closes the dialogs, because their page is gone.
export const dismiss = () => document.querySelectorAll("dialog[open]").forEach((box) => box.close());

// Asks before something that cannot be undone.
export const ask = (title, text, verb, act) => dialog(title, (close) => {
  const place = h("div", {});
  const go = button(verb, async () => {
    const done = await doing(go, place, async () => { await act(); return true; });
    if (done) close();
  }, "danger");
  return [h("p", {}, text), place, h("div", { class: "buttons" }, go, button("Go back", close))];
});

// Asks the same way, and resolves to the user's answer.
export const agreed = (title, text, verb) => new Promise((resolve) => {
  let isAgreed = false;
  ask(title, text, verb, () => { isAgreed = true; }).addEventListener("close", () => resolve(isAgreed));
});

// A labelled control.
export const field = (name, control, hint) => {
  control.id ||= fresh("field");
  const note = hint && fresh("hint");
  if (note) control.setAttribute("aria-describedby", note);
  return h("div", { class: "field" }, h("label", { for: control.id }, name), control,
    hint && h("p", { class: "hint", id: note }, prose(hint)));
};

export const choice = (options, chosen, onchange) => h("select", { onchange },
  options.map(([value, text]) => h("option", { value, selected: value === chosen }, text ?? value)));

// Shows the use of a quota, with a bar if there is a limit.
export const meter = (name, used, limit, show) => h("div", { class: "meter" },
  h("span", {}, name),
  limit === undefined || limit === null
    ? h("span", { class: "quiet" }, `${show(used)}, no limit`)
    : [h("meter", { min: 0, max: Math.max(limit, 1), value: Math.min(used, limit), high: limit * 0.8, "aria-label": name }),
      h("span", { class: "quiet" }, `${show(used)} of ${show(limit)}`)]);

// Saves bytes as a download.
export const save = (name, content, type = "application/octet-stream") => {
  const url = URL.createObjectURL(new Blob([content], { type }));
  const anchor = h("a", { href: url, download: name, class: "hidden-text" }, name);
  document.body.append(anchor);
  anchor.click();
  anchor.remove();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
};

// A list of checks with their results.
export const checklist = (checks) => h("ul", { class: "checks" }, checks.map(({ name, ok, note }) =>
  h("li", { class: ok === true ? "good" : ok === false ? "bad" : "wait" },
    h("span", { class: "mark", "aria-hidden": "true" }, ok === true ? "✓" : ok === false ? "✗" : "–"),
    h("span", {}, h("span", { class: "hidden-text" }, ok === true ? "passed: " : ok === false ? "failed: " : "not checked: "), name,
      note && h("span", { class: "quiet" }, prose(` ${note}`))))));

// The notice for everything under a revoked verifying key.
export const revocation = (revoked, consequence) => revoked && h("div", { class: "problem", role: "alert" },
  h("p", {}, h("strong", {}, "The verifying key was revoked ", when(revoked.at), ". ", consequence)), h("p", {}, "Reason: ", revoked.reason));

// A node's health checks.
export const healthChecks = (health) => table("What the node depends on", [
  ["Check", (check) => check.name],
  ["State", (check) => badge(check.ok ? "ok" : "failing")],
  ["Details", (check) => prose(check.detail), "wide"],
], health.checks);

// Indented JSON in a collapsed section.
export const folded = (title, value) => h("details", {}, h("summary", {}, title),
  h("pre", { tabindex: "0" }, typeof value === "string" ? value : JSON.stringify(value, null, 2)));

// The warnings about a plugin or circuit.
export const lints = (list) => list?.length > 0 && h("ul", { class: "lints" }, list.map((lint) =>
  h("li", {}, h("code", {}, lint.code), " ", h("strong", {}, prose(lint.item)), ": ", prose(lint.detail))));
