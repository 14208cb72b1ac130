// Saves a form's changes to a document that other users may have changed since the form showed it.
// @ts-check

import { call, Problem, tagged } from "./api.js";

/** @typedef {Record<string, string>} Values A form's values by their fields' names. */

/**
 * Sends only the user's changes, on top of the current document. If another user has changed one of the same fields, it
 * sends nothing and throws a conflict. `shown` then has the current value, so that a second attempt replaces it.
 * Returns whether there was a change to send.
 * @template Document
 * @param {object} form
 * @param {string} form.path The document's path.
 * @param {string} [form.target] The path that takes the change, if it is another one.
 * @param {Values} form.shown The values that the user started from.
 * @param {Values} form.typed
 * @param {Set<string>} [form.edited] Fields that count as changed even if they have their first value again.
 * @param {(current: Document) => Values} form.valuesOf
 * @param {(changed: string[], current: Document) => object} form.request
 * @param {AbortSignal} signal
 */
export const saveChanges = async ({ path, target = path, shown, typed, edited, valuesOf, request }, signal) => {
  const changed = Object.keys(typed).filter((name) => typed[name] !== shown[name] || edited?.has(name));
  if (changed.length === 0) return false;
  const { document, tag } = await tagged(path, signal);
  const current = valuesOf(document);
  const conflicts = changed.filter((name) => current[name] !== shown[name] && current[name] !== typed[name]);
  if (conflicts.length > 0) {
    for (const name of conflicts) shown[name] = current[name];
    const list = conflicts.map((name) => `${name} is now ${current[name] || "empty"}.`).join(" ");
    throw new Problem({ code: "console.conflict", title: "not saved: this was changed elsewhere", detail: `${list} Save again to replace that with your value.` });
  }
  await call("PUT", target, { text: JSON.stringify(request(changed, document)), headers: { "if-match": tag }, signal });
  Object.assign(shown, typed);
  edited?.clear();
  return true;
};
