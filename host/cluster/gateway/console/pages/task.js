// The page of one task: first what it proved or why it failed, then its stages live and why it waits.

import { blob, events, get, optional, post, remove, text } from "../api.js";
import { h, prose, put } from "../dom.js";
import { bytes, counted, number, short, span, when, words } from "../format.js";
import { claim, readable, spelling } from "../reading.js";
import { ask, badge, button, copyable, doing, facts, folded, heading, link, problemBox, revocation, save, say, section, table, unseen } from "../ui.js";
import { onChain } from "./circuit.js";
import { failures } from "./failures.js";
import { isRefused, labels, STAGES } from "./overview.js";
import { verification } from "./verification.js";

const isFinal = (task) => ["done", "failed", "cancelled"].includes(task.state);
const TICK = 250;
const REFRESH = 2_000;
// The elements of one public input that the table shows.
const VALUES_MAX = 64;

// When each stage of a running task began, as seen by this page.
class Clock {
  constructor() { this.began = new Map(); }

  see(task) {
    const stage = task.state === "queued" ? "queue" : task.stage;
    if (!stage || isFinal(task)) return;
    if (!this.began.has(stage)) this.began.set(stage, stage === "queue" ? new Date(task.submitted_at).valueOf() : Date.now());
    if (this.current !== stage && this.current) this.ended(this.current);
    this.current = stage;
  }

  ended(stage) { this.done = { ...this.done, [stage]: Date.now() - this.began.get(stage) }; }
}

// Counts down between the node's estimates.
const timeLeft = (endsAt) => {
  const seconds = Math.ceil((endsAt - Date.now()) / 1000);
  return h("p", { id: "time-left" }, seconds > 0 ? `About ${seconds < 60 ? `${seconds} s` : span(1000 * seconds)} left.` : "Taking longer than estimated.");
};

const timeline = (task, clock) => {
  const live = !isFinal(task);
  const times = live ? { ...clock.done, ...(clock.current && { [clock.current]: Math.max(0, Date.now() - clock.began.get(clock.current)) }) } : task.timings_ms ?? {};
  const named = [...STAGES, ...Object.keys(times).filter((stage) => !STAGES.includes(stage) && stage !== "total")];
  const rows = named.filter((stage) => times[stage] !== undefined && times[stage] !== null).map((stage) => ({ stage, took: times[stage] }));
  const whole = Math.max(1, rows.reduce((sum, row) => sum + row.took, 0));
  let from = 0;
  for (const row of rows) {
    row.from = from;
    from += row.took;
  }
  return [table("Stages of the task", [
    ["Stage", (row) => (live && row.stage === clock.current ? [badge(task.state), " ", row.stage] : row.stage)],
    ["Took", (row) => span(row.took), "right"],
    [h("span", { class: "ticks" }, unseen("When: "), h("span", {}, "0"), unseen(" to "), h("span", {}, span(whole))), (row) => h("span", { class: "track" }, h("span", { class: `bar stage-${row.stage}`, from: `${(100 * row.from) / whole}%`, share: `${(100 * row.took) / whole}%` })), "bars"],
  ], rows, live ? "Not started yet." : "No times were recorded."),
  // The estimate is for making the proof, and says nothing about its verification.
  live && task.stage !== "verify" && clock.endsAt !== undefined && timeLeft(clock.endsAt),
  task.timings_ms?.total !== undefined && task.timings_ms?.total !== null && h("p", {}, "Total time from submission: ", h("strong", {}, span(task.timings_ms.total)))];
};

const explanation = (told) => [
  h("p", { class: "summary" }, prose(told.summary)),
  facts(["Waits for", words(told.wait)], ["Tasks ahead", told.ahead !== undefined && told.ahead !== null ? `${number(told.ahead)}${told.ahead_is_more ? " or more" : ""}` : undefined],
    ["Queued in total", number(told.queued)], ["Starts in", told.starts_in_ms !== undefined && told.starts_in_ms !== null ? span(told.starts_in_ms) : undefined],
    ["Tenant's share", `${told.tenant}: weight ${told.weight}, ${number(told.tenant_running)} running`],
    ["Expected per attempt", told.estimate && `${span(told.estimate.duration_ms)}, ${bytes(told.estimate.memory_bytes)}, ${counted(told.estimate.threads, "thread")} (${told.estimate.basis})`]),
];

const attempts = (task) => table("Attempts at the task", [
  ["Attempt", (each) => number(each.attempt), "right"],
  ["Worker", (each) => short(each.worker, 24)],
  ["Started", (each) => when(each.leased_at)],
  ["Ended", (each) => (each.ended_at ? when(each.ended_at) : "running")],
  ["Error", (each) => (each.problem ? [h("code", {}, each.problem.code), " ", prose(each.problem.detail)] : ""), "wide"],
], task.attempts ?? [], "None yet.");

// The task's circuit and plugin. An archived task may outlive both.
const sourcesOf = async (task, signal) => {
  const circuit = task.circuit ? await optional(get(`circuits/${task.circuit}`, signal)) : undefined;
  const plugin = circuit && await optional(get(`plugins/${circuit.component}`, signal));
  return { circuit, plugin };
};

// Shortens the hashes in a claim. The table below it has them in full.
const headline = (sentence) => sentence.split(/\b(0x[0-9a-f]{64})\b/).map((part, at) =>
  (at % 2 === 1 ? h("code", { title: part }, `${part.slice(0, 8)}…${part.slice(-4)}`) : part));

// The claim for each input, and the public inputs. The task has them by the alphabet, and the circuit knows their order.
const statement = (task, { circuit, plugin }) => {
  const schema = plugin?.params_schema;
  const claims = (task.together?.length > 0 ? task.together : [task])
    .map((each) => claim(readable(each.public_inputs ?? {}, schema), schema, circuit?.params)).filter(Boolean);
  const place = ([name]) => circuit?.public_inputs?.findIndex((input) => input.name === name) ?? 0;
  const rows = [...readable(task.public_inputs ?? {}, schema)].sort((a, b) => place(a) - place(b));
  const said = claims.length > 0 ? claims.map(headline) : [prose(plugin?.summary)].filter(Boolean);
  return [said.map((each) => h("p", { class: "claim" }, each)),
    said.length > 0 && h("p", { class: "quiet" }, "In the words of the plugin ", link(task.plugin, `plugins/${plugin.digest}`), "."),
    table("Public inputs", [
      ["Public input", ([name]) => h("code", {}, spelling(name, plugin))],
      ["Value", ([, values]) => [values.slice(0, VALUES_MAX).map((each) => h("div", {}, h("code", { class: "formula" }, each))),
        values.length > VALUES_MAX && `and ${number(values.length - VALUES_MAX)} more`], "wide"],
      ["Meaning", ([name]) => prose(plugin?.public_inputs?.find((each) => each.name === name)?.summary), "wide"],
    ], rows, "No public inputs.")];
};

const exported = async (task, signal) => {
  const [{ selfVerifyingPage }, page, file] = await Promise.all([import("../../verify/index.js"), text("/verify", signal), blob(`tasks/${task.id}/bundle`, signal)]);
  return selfVerifyingPage(page, file);
};

// The node leaves the task out of an anonymous plugin's proof file, so the file's name must not have it either.
const isAnonymous = (plugin) => !plugin || ["member", "member-evm"].includes(plugin.name)
  || [plugin.input_schema, plugin.params_schema].some((schema) => (schema?.["x-aureole-anonymous"] ?? false) !== false);

const fileName = (task, plugin) => (isAnonymous(plugin) ? `proof-${task.proof.digest.slice(0, 16)}` : task.id);

const downloads = (task, { circuit, plugin }, { signal }) => {
  const name = fileName(task, plugin);
  const told = h("div", {});
  const offer = (label, ending, content, kind) => {
    const control = button(label, () => doing(control, told, async () => save(`${name}.${ending}`, await content())), kind);
    return control;
  };
  return [
    h("p", {}, "The proof file has all that a recipient needs, for ", h("code", {}, "aureole verify"), " or ",
      h("a", { href: "verify" }, "the verifier's page"), ". The web page has the file inside, and verifies itself offline."),
    h("div", { class: "buttons" },
      offer("Download the proof file", "json", () => blob(`tasks/${task.id}/bundle`, signal), "main"),
      offer("Export as a web page", "html", () => exported(task, signal)),
      offer("Download the bare proof", "proof", () => blob(`tasks/${task.id}/proof`, signal)),
      task.receipt && offer("Download the receipt", "receipt.json", async () => `${JSON.stringify(await get(`tasks/${task.id}/receipt`, signal), null, 2)}\n`)),
    h("p", {}, copyable("the command", `aureole verify ${name}.json${circuit?.key_digest ? ` --key ${circuit.key_digest}` : ""}`, "command")),
    told];
};

const ethereum = (task, { circuit, plugin }, context) => {
  const calldata = button("Download the calldata", () => save(`${fileName(task, plugin)}.calldata.hex`, task.proof.calldata, "text/plain"), undefined, { id: "download-calldata" });
  return section("On Ethereum", circuit?.contract ? onChain(circuit, context, calldata) : h("div", { class: "buttons" }, calldata));
};

const proved = (task, sources, context, revoked) => [
  section(revoked ? "What the proof claimed" : "What was proved",
    task.proof.forgeable && h("div", { class: "problem" }, h("p", {}, "For trials only: this proof was made with --unsafe-setup, and anybody can forge such proofs.")),
    statement(task, sources)),
  section("Proof",
    facts(["Size", bytes(task.proof.bytes)], ["SHA-256", copyable("the proof's digest", task.proof.digest)],
      ["In the log", task.receipt ? [`leaf ${number(task.receipt.leaf)}, `, link("the log", "receipts")] : "not yet"]),
    downloads(task, sources, context), verification(task, context)),
  task.proof.calldata && ethereum(task, sources, context)];

// Whether the circuit's form has the input of this task.
const isInForm = (task, draft) => draft?.sent.has(task.id) && draft.sent.get(task.id) === draft.canonical();

const failureSection = (task, context) => section(isRefused(task) ? "Why it was refused" : "Why it failed", problemBox({ body: task.error }),
  task.error.failures?.length > 0 && failures(task.error.failures),
  isInForm(task, context.drafts.get(task.circuit)) && h("p", {}, link("Back to the form", `circuits/${task.circuit}`), ", which still has your values."));

const cancelling = (task, { signal }) =>
  button("Cancel", () => ask("Cancel this task?", "The proof is stopped, and the input is deleted. This cannot be undone.", "Cancel the task",
    () => remove(`tasks/${task.id}`, signal)), "danger");

const erasing = (task, { signal }) => task.kind === "prove" && !task.erased_at
  && button("Erase", () => ask("Erase this task?", "Its proof, public inputs, receipt and labels are deleted. This cannot be undone.", "Erase the task",
    () => post(`tasks/${task.id}/erase`, undefined, signal)), "danger");

const acts = (task, context) => context.may("admin", "author", "submitter") && (isFinal(task) ? erasing : cancelling)(task, context);

// Reports each change of a task at once. The page also polls, and shows the errors of a node that is away.
const follow = async (id, changed, isOver, signal) => {
  while (!signal.aborted && !isOver()) {
    await events(`tasks/${id}/events`, (name) => { if (name === "task") changed(); }, signal).catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, REFRESH));
  }
};

export const show = async (context) => {
  const { signal } = context;
  const id = encodeURIComponent(context.parts[0]);
  const clock = new Clock();
  const [answer, head, stages, why, rest] = Array.from({ length: 5 }, () => h("div", {}));
  const [title, cancel] = [h("span", { id: "state" }), h("span", {})];
  const explained = section("Explanation", why);
  let task;
  let sources;
  let drawn;
  const read = async () => {
    const found = await get(`tasks/${id}`, signal);
    // A circuit that is still being prepared has no public inputs and no key.
    if (!sources || sources.circuit?.state === "preparing") sources = await sourcesOf(found, signal);
    const told = isFinal(found) ? undefined : await get(`tasks/${id}/explain`, signal);
    const key = found.proof && sources.circuit?.state === "ready" ? await optional(get(`circuits/${found.circuit}/key`, signal)) : undefined;
    return { found, told, revoked: key?.revoked };
  };
  const watched = await context.watch(REFRESH, [title, answer, head, stages, why, rest], read, ({ found, told, revoked }) => {
    if (task && !isFinal(task) && isFinal(found)) say(`The task is ${found.state}`);
    task = found;
    clock.see(task);
    clock.endsAt = typeof told?.ends_in_ms === "number" ? Date.now() + told.ends_in_ms : undefined;
    explained.hidden = !told;
    put(why, told && explanation(told));
    put(stages, timeline(task, clock));
    // The explanation changes with each read. Buttons that are replaced that often would lose clicks.
    const text = JSON.stringify([task, revoked]);
    if (text === drawn) return;
    drawn = text;
    put(title, badge(revoked ? "revoked" : task.state));
    put(cancel, acts(task, context));
    put(head, facts(["Id", copyable("the task's id", task.id)], ["Kind", task.kind],
      ["Plugin", task.plugin && link(task.plugin.length > 40 ? short(task.plugin) : task.plugin, `plugins/${encodeURIComponent(task.plugin)}`)],
      ["Circuit", task.circuit && copyable("the circuit's id", link(task.circuit, `circuits/${task.circuit}`))],
      ["Tenant", task.tenant], ["Priority", task.priority], ["Submitted", when(task.submitted_at)],
      ["Deadline", task.deadline && when(task.deadline)], ["Ended", task.finished_at && when(task.finished_at)],
      ["Proved on", task.device && (task.device === "gpu" ? "a GPU" : "the processor")], ["Labels", task.labels && labels(task)]));
    put(answer, revocation(revoked, "This proof is not valid."), task.state === "failed" && task.error && failureSection(task, context),
      task.erased_at && h("p", { id: "erased" }, "This task's proof, public inputs and labels were erased: ", when(task.erased_at), "."),
      task.proof && proved(task, sources, context, revoked));
    put(rest, section("Attempts", attempts(task)), isFinal(task) && folded("Task as JSON", task));
  });
  follow(id, watched.again, () => isFinal(task), signal);
  // The clock stands still while the node is silent, because the stage may have ended.
  const ticking = setInterval(() => { if (!isFinal(task) && !watched.isOld()) put(stages, timeline(task, clock)); }, TICK);
  signal.addEventListener("abort", () => clearInterval(ticking));
  const name = sources.plugin?.name ? `Task of ${sources.plugin.name}` : "Task";
  context.title(name);
  return [heading(name, title, cancel), answer, section("Stages", stages), explained, section("Details", head), rest];
};
