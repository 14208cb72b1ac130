// The view for a member of a group. It reads and writes the files of `aureole member identity` and `member vote`.
// @ts-check

import { h } from "../console/dom.js";
import { hex } from "../console/sha256.js";
import { button, copyable, field, heading, save, section } from "../console/ui.js";
import { loadFirstParty } from "./sources.js";
import { proved, refusal, workForm } from "./work.js";

/** @import { CallOptions, Prover } from "../../../prove/page/web/types.js" */

const PREFIX = "member-secret:";
/** A commitment must not be below BN254's modulus, so that a group for Ethereum can refuse it. */
const COMMITMENT_MIN = 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001n;
/** A path has under 3 KiB. No more than this is read of a file that was chosen by mistake. */
const FILE_BYTES_MAX = 64 << 10;

const randomHex = (/** @type {number} */ bytes) => hex(crypto.getRandomValues(new Uint8Array(bytes)));

/** @type {<T>(name: string, options: CallOptions, work: (prover: Prover) => Promise<T>) => Promise<T>} */
const withPlugin = async (name, options, work) => {
  const prover = await loadFirstParty(name, options);
  return work(prover).finally(() => prover.close());
};

/**
 * The identity of a secret, or a new one. A commitment is the hash of the secret and 0, which `preimage` computes.
 * @type {(given: string | undefined, options: CallOptions) => Promise<{ secret: string, commitment: string }>}
 */
const identity = (given, options) => withPlugin("preimage", options, async (preimage) => {
  for (;;) {
    const secret = given ?? `0x${randomHex(31)}`;
    const [{ values: [commitment] }] = await preimage.check({ message: [secret, "0"] }, options);
    if (given || BigInt(commitment) >= COMMITMENT_MIN) return { secret, commitment };
  }
});

/** @type {(file: File) => Promise<string>} Unlike `file.text()`, a FileReader also reads UTF-16. */
const textOf = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(String(reader.result).trim());
  reader.onerror = () => reject(refusal("a file cannot be read", `Choose ${file.name} again.`));
  reader.readAsText(file.slice(0, FILE_BYTES_MAX));
});

const secretIn = async (/** @type {File} */ file) => {
  const secret = new RegExp(`^${PREFIX}(0x[0-9a-fA-F]+|[0-9]+)$`).exec(await textOf(file))?.[1];
  if (!secret) throw refusal("this is not a member's secret", `Choose the file that you saved in step 1, in place of ${file.name}.`);
  return secret;
};

/** @type {(files: File[], commitment: string) => Promise<object>} A single file may have been renamed. */
const pathIn = async (files, commitment) => {
  const name = `${commitment}.json`;
  const file = files.length === 1 ? files[0] : files.find((each) => each.name === name);
  const path = file && await textOf(file).then(JSON.parse).catch(() => undefined);
  if (path?.siblings) return path;
  throw refusal("your path in the group is missing", `Choose the group's folder, or its file \`${name}\`. If the group has no such file, your commitment is not in the organiser's list.`);
};

const identityForm = (/** @type {AbortSignal} */ left) => workForm("Make an identity", [], left, async (options) => {
  const { secret, commitment } = await identity(undefined, options);
  const download = () => save("member.secret", `${PREFIX}${secret}\n`);
  download();
  return [
    h("p", { class: "verdict" }, "Keep the downloaded file private. You need it for each vote, and there is no other copy."),
    h("p", {}, "Give the organiser only this commitment:"),
    h("p", { id: "commitment" }, copyable("the commitment", commitment)),
    button("Download the secret again", download, "small"),
  ];
});

/** @type {(query: URLSearchParams, left: AbortSignal) => unknown} */
const ballotForm = (query, left) => {
  const secretFile = h("input", { type: "file", required: true });
  const folder = h("input", { type: "file", webkitdirectory: true, onchange: () => { own.value = ""; } });
  const own = h("input", { type: "file", multiple: true, onchange: () => { folder.value = ""; } });
  const [scope, message] = [query.get("scope"), ""].map((value) => h("input", { type: "text", required: true, autocomplete: "off", value }));
  const fields = [
    field("Your secret", secretFile),
    field("The group's folder", folder, "The organiser publishes it. Your browser may speak of an upload, but the files stay on this device."),
    field("Or only your file from it", own, "Its name is your commitment."),
    field("Scope", scope, "The number of this vote."),
    field("Message", message, "The number of the option that you vote for. It is public."),
  ];
  return workForm("Vote", fields, left, async (options) => {
    const { secret, commitment } = await identity(await secretIn(secretFile.files[0]), options);
    const path = await pathIn([...folder.files, ...own.files], commitment);
    const input = { secret, path, scope: scope.value.trim(), message: message.value.trim() };
    const file = await withPlugin("member", options, (member) => member.prove(input, options));
    // The organiser collects all votes in one folder, so their names must differ.
    return [proved(`vote-${randomHex(8)}.json`, file), h("p", {}, "Your vote counts only after you have sent this file to the organiser.")];
  });
};

/** @type {(query: URLSearchParams, left: AbortSignal) => unknown[]} */
export const voteView = (query, left) => [
  heading("Vote as a member of a group"),
  h("p", {}, "A vote proves that you are in the group, without saying which member you are. Your secret stays on this device. You still trust this node, which sent the page."),
  section("1. Join the group", h("p", {}, "Do this once, before the organiser closes the list."), identityForm(left)),
  section("2. Vote", ballotForm(query, left)),
];
