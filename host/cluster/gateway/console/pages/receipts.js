// The log of proofs: its newest checkpoint, compared with the previous one that this tab saw, and a search
// for a task's proof. Also lists the published and the revoked verifying keys.

import { get, text, withQuery } from "../api.js";
import { h } from "../dom.js";
import { number, short, when } from "../format.js";
import { checkpoint, compared, grew, isSigned, receiptChecks } from "../log.js";
import { hex, unhex } from "../sha256.js";
import { answering, badge, checklist, facts, field, filled, folded, heading, link, problemBox, section, table } from "../ui.js";

const SEEN = "aureole.checkpoint";

// Compares the log with the checkpoint that this tab saw before.
const growth = async (note, opened, signal) => {
  const kept = sessionStorage.getItem(SEEN);
  sessionStorage.setItem(SEEN, note);
  if (!kept) return { name: "This is the first check in this tab; the next one is compared with it.", ok: undefined };
  const older = checkpoint(kept);
  const plain = compared(older, opened);
  if (plain) return plain;
  const proof = await get(withQuery("log/consistency", { from: older.size, to: opened.size }), signal);
  return { name: `Since the last check in this tab, the log has only grown, from ${older.size} to ${opened.size} leaves.`, ok: grew(older, opened, proof.hashes.map(unhex)) };
};

const logSection = async (signal) => {
  const [note, key] = await Promise.all([text("log/checkpoint", signal), text("log/key", signal)]);
  const opened = checkpoint(note);
  const signed = await isSigned(opened, key);
  const checks = [
    { name: "The checkpoint is signed by this log's key.", ok: signed, note: signed === undefined ? "This browser cannot check the signature here; use aureole receipts verify." : undefined },
    await growth(note, opened, signal),
  ];
  return section("Newest checkpoint",
    facts(["Log", h("code", {}, opened.origin)], ["Leaves", number(opened.size)], ["Root", h("code", {}, hex(opened.root))], ["Key", h("code", {}, key.trim())]),
    checklist(checks), folded("Signed checkpoint", note));
};

const inclusion = (context) => {
  const id = h("input", { type: "text", required: true, autocomplete: "off", spellcheck: "false", placeholder: "tsk_…", value: context.query.get("task") ?? "" });
  const told = h("div", {});
  const go = h("button", { type: "submit", class: "main" }, "Check");
  const form = h("form", {}, field("Task", id), h("div", { class: "buttons" }, go), told);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    answering(go, told, async () => {
      const [receipt, key] = await Promise.all([get(`tasks/${encodeURIComponent(filled(id))}/receipt`, context.signal), text("log/key", context.signal)]);
      return [checklist(await receiptChecks(receipt, key)), h("h3", {}, "The leaf"),
        facts(...Object.entries(receipt.leaf).map(([name, value]) => [name.replaceAll("_", " "), h("code", {}, String(value))])), folded("The receipt", receipt)];
    });
  });
  return form;
};

const receiptList = (tasks) => table("Newest proofs in the log", [
  ["Leaf", (task) => number(task.receipt.leaf), "right"],
  ["Task", (task) => link(short(task.id), `tasks/${task.id}`)],
  ["Plugin", (task) => task.plugin ?? "–"],
  ["Proof", (task) => short(task.proof?.digest)],
  ["Accepted", (task) => when(task.finished_at)],
], tasks, "Your tenant has no proofs yet.");

const keys = (list) => [
  table("Names of verifying keys", [
    ["Name", (key) => h("code", {}, key.name)],
    ["Version", (key) => number(key.versions[0]?.version), "right"],
    ["State", (key) => (key.versions[0] ? badge(key.versions[0].state) : "–")],
    ["Circuit", (key) => (key.versions[0] ? link(short(key.versions[0].circuit, 16), `circuits/${key.versions[0].circuit}`) : "–")],
    ["Published", (key) => when(key.versions[0]?.published_at)],
  ], list.keys, "No keys are published."),
  list.revocations.length > 0 && h("h3", {}, "Revoked"),
  list.revocations.length > 0 && table("Revoked keys", [
    ["Key", (each) => short(each.key_digest, 24)],
    ["Revoked", (each) => when(each.at)],
    ["Reason", (each) => each.reason, "wide"],
  ], list.revocations),
];

export const show = async (context) => {
  const { signal } = context;
  const [log, page, named] = await Promise.all([
    logSection(signal).catch((problem) => section("Newest checkpoint", problemBox(problem))),
    get(withQuery("tasks", { state: "done", limit: 50 }), signal),
    get("verifying-keys", signal),
  ]);
  const receipts = page.tasks.filter((task) => task.receipt).sort((a, b) => b.receipt.leaf - a.receipt.leaf);
  return [heading("Receipts"), log, section("Is a task's proof in the log?", inclusion(context)),
    section("Newest proofs in the log", receiptList(receipts)), section("Verifying keys", keys(named))];
};
