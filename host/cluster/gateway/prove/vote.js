// The view for a member of a group. It reads and writes the files of `aureole member identity` and `member vote`.
// @ts-check

import { h, put } from "../console/dom.js";
import { counted } from "../console/format.js";
import { hex } from "../console/sha256.js";
import { button, copyable, field, heading, link, problemBox, save, section } from "../console/ui.js";
import { pathInBallot, pathInFolder, readBallot, readSecret, SECRET_PREFIX } from "./ballot.js";
import { loadFirstParty } from "./sources.js";
import { refusal, workForm } from "./work.js";

/** @import { CallOptions, Prover } from "../../../prove/page/web/types.js" */
/** @import { Ballot } from "./ballot.js" */
/** @typedef {{ secret: string, commitment: string }} Identity */

/** A commitment must not be below BN254's modulus, so that a group for Ethereum can refuse it. */
const COMMITMENT_MIN = 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001n;

const randomHex = (/** @type {number} */ bytes) => hex(crypto.getRandomValues(new Uint8Array(bytes)));
const fileInput = () => h("input", { type: "file", required: true });
const outcome = (/** @type {string} */ text) => h("h3", { tabindex: "-1" }, text);
const point = (/** @type {string} */ lead, /** @type {string} */ rest) => h("li", {}, h("strong", {}, lead), " ", rest);

/** A browser that blocks all cookies refuses storage. Its voter gets only the general warning of a second vote. */
const storage = () => {
  try {
    return localStorage;
  } catch {
    return null;
  }
};

/**
 * A second thread would save little, and needs shared memory, which some phones refuse.
 * @type {<T>(name: string, options: CallOptions, work: (prover: Prover) => Promise<T>) => Promise<T>}
 */
const withPlugin = async (name, options, work) => {
  const prover = await loadFirstParty(name, { ...options, threads: 1 });
  return work(prover).finally(() => prover.close());
};

/** @type {Identity | undefined} Saves the start of a prover. It is forgotten when the user leaves the view. */
let lastIdentity;

/**
 * The identity in a file, or a new one. A commitment is the hash of the secret and 0, which `preimage` computes.
 * @type {(file: File | undefined, options: CallOptions) => Promise<Identity>}
 */
const identity = async (file, options) => {
  const given = file && await readSecret(file);
  if (lastIdentity && lastIdentity.secret === given) return lastIdentity;
  lastIdentity = await withPlugin("preimage", options, async (preimage) => {
    for (;;) {
      const secret = given ?? `0x${randomHex(31)}`;
      const [{ values: [commitment] }] = await preimage.check({ message: [secret, "0"] }, options);
      if (given || BigInt(commitment) >= COMMITMENT_MIN) return { secret, commitment };
    }
  });
  return lastIdentity;
};

/** @type {(isListClosed: boolean, left: AbortSignal) => unknown} */
const identityForms = (isListClosed, left) => {
  const shown = (/** @type {string} */ commitment) => [
    h("p", {}, "Give the organiser this commitment, with your name. It puts you on the list, and does not reveal your votes."),
    h("p", { class: "commitment" }, copyable("the commitment", commitment)),
  ];
  const make = workForm("Make an identity", [], left, async (options) => {
    const { secret, commitment } = await identity(undefined, options);
    const download = () => save("member.secret", `${SECRET_PREFIX}${secret}\n`);
    download();
    return [
      outcome("Keep the file member.secret"),
      h("p", {}, "It is in your downloads, and there is no other copy. You need it for each vote. Never share it, not even with the organiser."),
      h("p", {}, button("Download the secret again", download)),
      shown(commitment),
    ];
  });
  const saved = fileInput();
  const show = workForm("Show the commitment", [field("Your saved secret", saved)], left, async (options) => shown((await identity(saved.files[0], options)).commitment));
  return [
    isListClosed
      ? h("p", {}, "The list for this vote is closed. Use the secret that you saved when you joined.")
      : [h("p", {}, "Do this only once, before the organiser makes the ballot."), make],
    h("details", {}, h("summary", {}, "Show my commitment again"), show),
  ];
};

/**
 * Makes a vote, and says what the voter must still do.
 * @type {(input: { secret: string, path: object, scope: string, message: string }, choice: string, options: CallOptions) => Promise<unknown>}
 */
const vote = async (input, choice, options) => {
  const proveWith = (/** @type {string} */ name) => withPlugin(name, options, (member) => member.prove(input, options));
  // Only the plugin can tell that the group was made for its earlier version.
  const file = await proveWith("member").catch((error) => {
    if (error?.path === "/path/root") return proveWith("member@0.1.5");
    throw error;
  });
  // The organiser collects all votes in one folder, so their names must differ.
  const name = `vote-${randomHex(8)}.json`;
  // The mark has neither the choice nor anything about the member.
  const mark = `aureole.voted.${input.scope}`;
  const download = () => {
    save(name, file, "application/json");
    storage()?.setItem(mark, "yes");
  };
  return [
    outcome("Your vote does not count yet"),
    h("p", {}, "Your choice: ", h("strong", {}, h("bdi", {}, choice))),
    storage()?.getItem(mark) && h("p", { class: "notice" }, h("strong", {}, "This may be your second vote. "),
      "This browser has already saved a vote on this question. If you handed that one in, stop here."),
    button("Download your vote", download, "main"),
    h("ol", {},
      point("Download the file.", "This page sends it nowhere."),
      point("Hand it in anonymously,", "for example through the organiser's upload form, without logging in. If you send it by email or chat, the recipient sees how you voted.")),
    h("h4", {}, "Who can see what"),
    h("ul", {},
      point("Anybody with the file", "sees the choice, but not which member made it."),
      point("This site and the upload's site", "see your network address and the time. Use another network, later, if those could identify you."),
      point("Anybody with your secret", "can recognise your votes, and vote as you.")),
  ];
};

/** @type {(ballot: Ballot, left: AbortSignal) => unknown} */
const ballotForm = (ballot, left) => {
  const secretFile = fileInput();
  const radios = ballot.options.map(() => h("input", { type: "radio", name: "option", required: true }));
  const members = counted(ballot.tree[0].filter((it) => !/^0x0+$/.test(it)).length, "member");
  const fields = [
    h("p", { class: "hint" }, `The ballot lists ${members}. Check that the others have the same code, because a ballot made only for you would reveal your vote:`),
    h("code", { class: "ballot-code" }, ballot.scope.replace(/\d{5}(?=\d)/g, "$& ")),
    h("fieldset", { class: "bare" }, h("legend", { dir: "auto" }, ballot.question),
      ballot.options.map((option, at) => h("label", { class: "option" }, radios[at], h("bdi", {}, option)))),
    h("p", { class: "notice" }, "Hand in only one vote. A second vote with another choice cancels both."),
    field("Your secret", secretFile, "The file member.secret from step 1."),
  ];
  return workForm("Prepare my vote", fields, left, async (options) => {
    const at = radios.findIndex((it) => it.checked);
    const { secret, commitment } = await identity(secretFile.files[0], options);
    return vote({ secret, path: pathInBallot(ballot, commitment), scope: ballot.scope, message: String(at + 1) }, ballot.options[at], options);
  });
};

/** @type {(linkedScope: string | null, left: AbortSignal) => unknown} */
const ballotChooser = (linkedScope, left) => {
  const [chosen, place] = [fileInput(), h("div", {})];
  let shown = new AbortController();
  left.addEventListener("abort", () => shown.abort());
  chosen.addEventListener("change", async () => {
    shown.abort();
    shown = new AbortController();
    const { signal } = shown;
    put(place);
    const content = chosen.files[0] && await readBallot(chosen.files[0]).then((ballot) => {
      if (!linkedScope || linkedScope === ballot.scope) return ballotForm(ballot, signal);
      throw refusal("This ballot does not belong to your link", "It is for another vote, or it was changed. Get the link and the ballot where all members get them.");
    }).catch(problemBox);
    if (!signal.aborted) put(place, content);
  });
  return [field("The ballot", chosen, "The file ballot.json from the organiser."), place];
};

/** @type {(linkedScope: string | null, left: AbortSignal) => unknown} For a group without a ballot. */
const numbersForm = (linkedScope, left) => {
  const secretFile = fileInput();
  const folder = h("input", { type: "file", webkitdirectory: true, onchange: () => { own.value = ""; } });
  const own = h("input", { type: "file", multiple: true, onchange: () => { folder.value = ""; } });
  const numbers = [linkedScope, ""].map((value) => h("input", { type: "text", required: true, autocomplete: "off", value }));
  const fields = [
    field("Your secret", secretFile),
    field("The group's folder", folder, "The organiser publishes it. Your browser may speak of an upload, but the files stay on this device."),
    field("Or only your file from it", own, "Its name is your commitment."),
    field("Number of the vote", numbers[0], "Also called the scope. Check that the other members have the same number and folder."),
    field("Number of your option", numbers[1], "Also called the message."),
    h("p", { class: "notice" }, "Hand in only one vote. A second vote is no correction: either of the two may be the one that counts."),
  ];
  return workForm("Prepare my vote", fields, left, async (options) => {
    const [scope, message] = numbers.map((it) => it.value.trim());
    if (![scope, message].every((it) => /^(\d+|0x[\da-f]+)$/i.test(it))) {
      throw refusal("The vote and the option must be numbers", "Write a number such as 2. The organiser says which number stands for which option.");
    }
    const { secret, commitment } = await identity(secretFile.files[0], options);
    return vote({ secret, path: await pathInFolder([...folder.files, ...own.files], commitment), scope, message }, `option ${message}`, options);
  });
};

/** @type {(query: URLSearchParams, left: AbortSignal) => unknown} */
export const voteView = (query, left) => {
  left.addEventListener("abort", () => { if (!location.hash.startsWith("#/vote")) lastIdentity = undefined; });
  const [form, other] = query.has("scope")
    ? [numbersForm(query.get("scope"), left), link("Vote with a ballot", "vote")]
    : [ballotChooser(query.get("ballot"), left), link("Vote without a ballot", "vote?scope=")];
  return h("div", { class: "voting" },
    heading("Vote as a member of a group"),
    h("p", {}, "Your vote is a file that shows your choice, but not which member you are. Your secret stays on this device. You still trust this site's operator, who could change the page."),
    section("1. Join the group", identityForms(query.has("ballot"), left)),
    section("2. Vote", form),
    h("p", { class: "hint" }, other));
};
