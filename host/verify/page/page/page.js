// @ts-check
// Verifies a dropped file in a worker, and says what was checked. A file's text only ever becomes text nodes.

/** @import { Answer, Verdict } from "../web/types.js" */

/** The limit of the file's format. */
const FILE_BYTES_MAX = 32 << 20;

/** Characters that the page shows of one text from a file. */
const CHARS_MAX = 2000;

const byId = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (document.getElementById(id));

/** @type {{ name: string, blob: Blob } | undefined} */
let chosen;
/** @type {Worker | undefined} The worker of the check that runs. */
let worker;
/** @type {Worker | undefined} The worker of the last check, which has kept its key. */
let idle;

/** @param {string} id */
function embedded(id) {
  const text = atob(byId(id).textContent ?? "");
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

const packed = embedded("module");
const script = URL.createObjectURL(new Blob([embedded("worker")], { type: "text/javascript" }));

/**
 * Makes an element. Control and direction characters could disguise a text, so they are replaced.
 * @param {string} name A tag, then its classes after dots.
 * @param {(Node | string | false | null | undefined)[]} children
 */
function element(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const made = document.createElement(tag);
  made.classList.add(...classes);
  for (const child of children) {
    if (child) made.append(typeof child === "string" ? child.replace(/[\p{Cc}\p{Cf}]/gu, "\ufffd") : child);
  }
  return made;
}

const short = (/** @type {string} */ text) => (text.length > CHARS_MAX ? `${text.slice(0, CHARS_MAX)}…` : text);

/** @param {string[][]} rows */
const table = (rows) => element("dl", ...rows.flatMap(([name, value]) => [element("dt", name), element("dd", value)]));

/**
 * @param {string} title
 * @param {(string | false | null | undefined)[]} lines
 */
const list = (title, lines) => [element("h2", title), element("ul", ...lines.map((line) => line && element("li", line)))];

/**
 * @param {string} label
 * @param {() => void} onclick
 */
const button = (label, onclick) => Object.assign(element("button", label), { onclick });

/** @param {Verdict} verdict */
function answer({ outcome, reason, trust, first_party, published }) {
  const section = `section.answer.${outcome}`;
  if (outcome === "invalid") {
    return element(section, element("h2", "Not valid"), element("p", `Do not accept this proof: ${reason?.message}.`));
  }
  if (outcome === "unknown_key") {
    const why = "The proof holds only for a circuit of the sender's choice, which may prove nothing.";
    const advice = "Get the circuit's key digest from a source that you trust, and name it below.";
    return element(section, element("h2", "Not verified: unknown key"), element("p", why), element("p", advice));
  }
  const key = trust === "named" ? "a key that you named" : `the key of Aureole's own plugin “${first_party?.plugin}”`;
  const claims = (first_party?.claims ?? []).map((claim) => element("p.claim", claim));
  if (published === "not_compared") {
    const why = `The proof holds under ${key}, but its sender may have made up the list or the group.`;
    const advice = element("p", `Do not accept it yet: ${reason?.message}.`);
    const next = button("Choose the published file", () => byId("published").click());
    return element("section.answer.not_compared", element("h2", "Not yet compared with what was published"), ...claims, element("p", why), advice, next);
  }
  const holds = `The proof holds under ${key}${published ? ", and has the published values" : ""}.`;
  return element(section, element("h2", "Verified"), ...claims, element("p", holds));
}

/** @type {string[] | undefined} Those of the chosen ballot. */
let options;

/** @param {Verdict} verdict */
function values({ outcome, inputs, published }) {
  // The verifier has compared the vote with this ballot, whose scope covers its options.
  const optionOf = (/** @type {string} */ name, /** @type {string} */ text) => {
    const option = name === "message" && published === "matches" && options?.[Number(text) - 1];
    return option ? `${text}: ${option}` : text;
  };
  const each = inputs.flatMap((input, index) => [
    inputs.length > 1 && element("h3", `Input ${index + 1} of ${inputs.length}`),
    table(input.map(({ name, signal, values }) => [signal ?? name, optionOf(name, values.join(", "))])),
  ]);
  return element("section", element("h2", outcome === "verified" ? "Proved values" : "Values in the file, not verified"), ...each);
}

/** @param {Verdict} verdict */
function checks({ key_digest, key_file_digest, trust, first_party, expected, published, ceremony, receipt }) {
  const params = JSON.stringify(first_party?.params);
  const checked = list("What this page checked", [
    `The proof fits these values and the key ${key_file_digest ? `file ${key_file_digest}` : key_digest}.`,
    trust === "named" && "That key is one that you named.",
    first_party && `That key belongs to the plugin “${first_party.plugin}”${params === "{}" ? "" : ` with the parameters ${params}`}.`,
    ...expected.map(({ name, value }) => `${name} is ${value}, as you expected.`),
    ceremony && `The proof is for Ethereum, and relies on the ${ceremony.known ? "public " : ""}ceremony “${ceremony.name}”.`,
    receipt?.signed_by && `The log “${receipt.signed_by}” accepted it at ${receipt.accepted_at}, as entry ${receipt.index}.`,
  ]);
  const open = list("What it cannot tell", [
    trust === "none" && "What the circuit proves. The sender chose it, and the names of its values.",
    published === "matches"
      ? "Whether everybody sees the same published values, and whether the others are yours: account and balance, or message."
      : "Whether these are the values that matter to you. Compare them with those that were published or agreed.",
    "Who made the proof, and whether its key has been revoked since.",
  ]);
  return [element("section", ...checked), element("section", ...open)];
}

/** @param {Verdict} verdict */
function sendersWords({ sender, first_party, receipt, attachment }) {
  /** @type {string[][]} */
  const rows = [];
  if (!first_party) {
    rows.push(["Plugin", sender.plugin], ...sender.claims.map((claim) => ["Claim", claim]));
    if (sender.params !== null) rows.push(["Parameters", JSON.stringify(sender.params)]);
  }
  if (receipt && !receipt.signed_by) rows.push(["Accepted", receipt.accepted_at]);
  if (attachment !== null) rows.push(["Attachment", JSON.stringify(attachment)]);
  const shown = table(rows.map(([name, value]) => [name, short(value)]));
  return rows.length > 0 && element("section.sender", element("h2", "The sender's words, not checked"), shown);
}

/**
 * @param {string} state
 * @param {(Node | false)[]} parts
 */
function show(state, ...parts) {
  byId("result").replaceChildren(element("div", element("p.quiet", chosen && `File: ${chosen.name}`), ...parts));
  byId("result").dataset.state = state;
}

/** @param {Answer} given */
function report(given) {
  if ("error" in given) {
    const { work } = given;
    const anyway = work ? button("Check it anyway", () => check(work)) : null;
    show("error", element("section.answer.error", element("h2", "Could not be checked"), element("p", short(given.error)), anyway));
    return;
  }
  const { verdict } = given;
  const checked = verdict.outcome === "invalid" ? [] : checks(verdict);
  const state = verdict.published === "not_compared" ? verdict.published : verdict.outcome;
  show(state, answer(verdict), values(verdict), ...checked, sendersWords(verdict));
}

/** What the form asks for, or why it cannot be read. */
function wanted() {
  const expect = [];
  for (const line of byId("expect").value.split("\n").filter((line) => line.trim())) {
    const [, name, value] = /^\s*([^=\s]+)\s*=\s*(\S.*)$/.exec(line) ?? [];
    if (!name) return `“${line}” is not an expected value: write a name and a value, such as lo=18`;
    expect.push({ name, value: value.trim() });
  }
  const lists = [];
  for (const line of byId("one-of").value.split("\n").filter((line) => line.trim())) {
    const [, name, values] = /^\s*([^=\s]+)\s*=\s*(\S.*)$/.exec(line) ?? [];
    if (!name) return `“${line}” is not a list of values: write a name and its values, such as root=0x12|0x34`;
    lists.push({ name, values: values.split("|").map((value) => value.trim()) });
  }
  const [keys, log] = [byId("key").value.trim(), byId("log").value.trim()];
  return { keys: keys ? keys.split(/[\s,]+/).filter(Boolean) : null, expect, one_of: lists, log_keys: log ? [log] : [] };
}

/**
 * One byte above the limit is enough for the verifier to refuse a file.
 * @param {Blob} file
 */
async function bytesOf(file) {
  return new Uint8Array(await file.slice(0, FILE_BYTES_MAX + 1).arrayBuffer());
}

/**
 * A small file's JSON, if it has any. The verifier does not rely on it.
 * @param {Blob | undefined} file
 */
async function documentOf(file) {
  const text = file && file.size < 1 << 22 ? await file.text().catch(() => "") : "";
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** @param {number} [maxWork] */
async function check(maxWork) {
  if (!chosen) return;
  worker?.terminate();
  worker = undefined;
  const recipient = wanted();
  if (typeof recipient === "string") return report({ error: recipient });
  const stop = button("Stop", () => finish({ error: "you stopped the check" }));
  show("busy", element("section", element("h2", "Checking…"), element("p", "Most proofs take a second."), stop));
  window.scrollTo(0, 0);
  const own = idle ?? new Worker(script);
  idle = undefined;
  worker = own;
  // The answer about an earlier file must never stand under a later file's name.
  const finish = (/** @type {Answer} */ given) => {
    if (worker !== own) return;
    worker = undefined;
    if (given.reusable) idle = own;
    else own.terminate();
    report(given);
  };
  own.onmessage = (event) => finish(event.data);
  own.onerror = () => finish({ error: "the verifier could not start: use a current browser" });
  try {
    const file = await bytesOf(chosen.blob);
    const published = await Promise.all(Array.from(byId("published").files ?? [], bytesOf));
    options = (await documentOf(byId("published").files?.[0]))?.options;
    const keyFiles = await Promise.all(Array.from(byId("key-file").files ?? [], bytesOf));
    const keySizes = keyFiles.length > 0 ? keyFiles.map((bytes) => bytes.length) : null;
    own.postMessage({ packed, recipient: [recipient, published[0]?.length, maxWork, keySizes], files: [...published, ...keyFiles, file] });
  } catch {
    finish({ error: "the file could not be read: choose it again, and not a folder" });
  }
}

/** @param {File | null | undefined} file */
function choose(file) {
  if (!file) return;
  chosen = { name: file.name, blob: file };
  check();
}

byId("file").addEventListener("change", () => {
  choose(byId("file").files?.[0]);
  // The same file can then be chosen again after a change.
  byId("file").value = "";
});
function publishedChanged() {
  byId("forget").hidden = !byId("published").value;
  check();
}
byId("published").addEventListener("change", publishedChanged);
byId("forget").addEventListener("click", () => {
  byId("published").value = "";
  publishedChanged();
});
// A verdict, and a check that still runs, are about the values from before the edit.
byId("wanted").addEventListener("input", () => {
  if (!chosen) return;
  worker?.terminate();
  worker = undefined;
  show("changed", element("section", element("h2", "Not checked with these values"), element("p", "Press “Check again” when you have finished.")));
});
byId("wanted").addEventListener("submit", (event) => {
  event.preventDefault();
  if (chosen) check();
  else byId("file").click();
});
function keysChanged() {
  byId("forget-keys").hidden = !byId("key-file").value;
  if (byId("key-file").value) byId("key-file").closest("details")?.setAttribute("open", "");
}
byId("key-file").addEventListener("change", keysChanged);
byId("forget-keys").addEventListener("click", () => {
  byId("key-file").value = "";
  keysChanged();
  check();
});
window.addEventListener("dragover", (event) => event.preventDefault());
window.addEventListener("drop", async (event) => {
  if (!event.dataTransfer?.files.length) return;
  event.preventDefault();
  const { files } = event.dataTransfer;
  // Only the field for key files makes a key trusted: a file that came as a proof must not name its own key.
  if (event.target === byId("key-file")) {
    byId("key-file").files = files;
    keysChanged();
    return check();
  }
  const kept = new DataTransfer();
  kept.items.add(files[0]);
  const format = event.target === byId("published") ? "published" : (await documentOf(files[0]))?.format;
  if (format === "aureole-key/1") {
    byId("key-file").closest("details")?.setAttribute("open", "");
    return show("error", element("section.answer.error", element("h2", "That is a key file"), element("p", "If it comes from the circuit's author, choose it under “Or key files” below.")));
  }
  if (!["published", "aureole-ballot-1"].includes(format) && !["published.json", "ballot.json"].includes(kept.files[0].name)) return choose(kept.files[0]);
  byId("published").files = kept.files;
  publishedChanged();
});

const carried = embedded("proof");
if (carried.length > 0) {
  const file = new File([carried], "the proof in this page", { type: "application/json" });
  byId("save").setAttribute("href", URL.createObjectURL(file));
  byId("carried").hidden = false;
  choose(file);
}
