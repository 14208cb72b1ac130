// Reads a voter's files: the secret, and a ballot or a path. `host/cli/src/commands/member/ballot.rs` defines the ballot.
// @ts-check

import { hex, sha256 } from "../console/sha256.js";
import { refusal } from "./work.js";

/** @typedef {{ question: string, options: string[], root: string, last_index: number, tree: string[][], scope: string }} Ballot */

export const SECRET_PREFIX = "member-secret:";
const FORMAT = "aureole-ballot-1";
/** Room for the largest ballot in UTF-16. No more is read of a file that was chosen by mistake. */
const FILE_BYTES_MAX = 48 << 20;
/** A question or an option. It has no character that could hide or reorder others. */
const TEXT = /^(?=.*\S)[^\p{Cc}\p{Cs}\u200e\u200f\u2028-\u202e\u2066-\u2069]{1,1000}$/u;
const OPTIONS_MAX = 100;

/** @type {(file: File) => Promise<string>} Unlike `Blob.text`, a FileReader takes UTF-16 by its byte-order mark. */
const decoded = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(String(reader.result));
  reader.onerror = () => reject(refusal("The file cannot be read", `Choose ${file.name} again.`));
  reader.readAsText(file.slice(0, FILE_BYTES_MAX), "utf-8");
});

const textOf = async (/** @type {File} */ file) => {
  const text = await decoded(file);
  if (text.startsWith("PK") || /\.(zip|tar|t?gz|bz2|xz|zst|7z|rar)$/i.test(file.name)) {
    throw refusal("This file is an archive", `Unpack ${file.name} first, and choose from its files. On a phone, tap it in the Files app.`);
  }
  return text.trim();
};

const jsonOf = async (/** @type {File} */ file) => {
  const text = await textOf(file);
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
};

export const readSecret = async (/** @type {File} */ file) => {
  const secret = new RegExp(`^${SECRET_PREFIX}(0x[0-9a-fA-F]+|[0-9]+)$`).exec(await textOf(file))?.[1];
  if (!secret) throw refusal("This is not a member's secret", `Choose the file that you saved in step 1, in place of ${file.name}.`);
  return secret;
};

/** @type {(value: unknown) => boolean} */
const isText = (value) => typeof value === "string" && TEXT.test(value);

/** @type {(file: File) => Promise<Ballot>} The scope is computed here, so it binds the texts that the page shows. */
export const readBallot = async (file) => {
  const { format, nonce, root, last_index, question, options, tree, siblings } = await jsonOf(file);
  if (siblings) throw refusal("This file is not a ballot", "Choose the organiser's ballot.json. If the organiser made no ballot, follow the link “Vote without a ballot” below.");
  const isValid = format === FORMAT && [nonce, root, question].every(isText)
    && Array.isArray(options) && options.length >= 2 && options.length <= OPTIONS_MAX && options.every(isText)
    && new Set(options.map((it) => it.trim().replace(/\s+/g, " ").toLowerCase())).size === options.length
    && Array.isArray(tree) && tree.every(Array.isArray) && tree[0]?.length - 1 === last_index;
  if (!isValid) throw refusal("This is not a valid ballot", `Choose the organiser's ballot.json in place of ${file.name}, or download it again.`);
  const digest = sha256(new TextEncoder().encode([format, nonce, root, last_index, question, ...options].join("\n")));
  return { question, options, root, last_index, tree, scope: String(BigInt(`0x${hex(digest.slice(0, 20))}`)) };
};

/** @type {(ballot: Ballot, commitment: string) => object} The plugin checks that the path leads to the root. */
export const pathInBallot = ({ root, last_index, tree }, commitment) => {
  const index = tree[0].indexOf(commitment);
  if (index < 0) throw refusal("You are not in this ballot's list", "Choose the secret with which you joined, or ask the organiser whether your commitment arrived.");
  return { root, last_index, index, siblings: tree.flatMap((nodes, height) => nodes[(index >> height) ^ 1] ?? []) };
};

/** @type {(files: File[], commitment: string) => Promise<object>} A single file may have been renamed. */
export const pathInFolder = async (files, commitment) => {
  const name = `${commitment}.json`;
  const file = files.length === 1 ? files[0] : files.find((each) => each.name === name);
  const path = file && await jsonOf(file);
  if (path?.siblings) return path;
  if (path?.format === FORMAT) throw refusal("This file is a ballot", "Follow the link “Vote with a ballot” below.");
  throw refusal("Your path in the group is missing", `Choose the group's folder, or its file \`${name}\`. If the group has no such file, your commitment is not in the organiser's list.`);
};
