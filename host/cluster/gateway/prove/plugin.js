// The view that proves with any plugin: the user chooses it, writes an input, and gets the proof file.
// @ts-check

import { get, hasKey, text } from "../console/api.js";
import { h, put } from "../console/dom.js";
import { inputDraft } from "../console/draft.js";
import { counted } from "../console/format.js";
import { choice, field, heading, link, revocation, section } from "../console/ui.js";
import { firstParty, loadFile, loadFirstParty, loadOfNode } from "./sources.js";
import { proved, workForm } from "./work.js";

/** @import { AureoleError, Prover } from "../../../prove/page/web/types.js" */
/** @typedef {{ digest: string, name: string, version: string, state: string, default_circuit?: string }} Plugin */
/** @typedef {{ id: string, component: string, plugin: string, params: string }} Circuit */

/** The choice that stands for a component's file. No plugin has this name. */
const FILE = "a file";

/**
 * A circuit with its parameters as text. Numbers pass `JSON.parse` as indices, because older browsers can only round them.
 * @type {(json: string) => Circuit}
 */
const readCircuit = (json) => {
  const tokens = /("(?:[^"\\]|\\.)*")|-?\d[\d.eE+-]*/g;
  /** @type {string[]} */
  const numbers = [];
  const { id, component, plugin, params = null } = JSON.parse(json.replace(tokens, (number, string) => string ?? numbers.push(number) - 1));
  return { id, component, plugin, params: JSON.stringify(params).replace(tokens, (index, string) => string ?? numbers[Number(index)]) };
};

/** @typedef {ReturnType<typeof inputDraft>} Draft */

/** @type {Map<string, Draft>} The inputs by plugin and schema. They outlast a prover and this view, in memory only. */
const drafts = new Map();

/** @type {(prover: Prover, hasDefaults: boolean) => Draft} */
const draftOf = (prover, hasDefaults) => {
  const name = JSON.stringify([prover.name, prover.inputSchema]);
  const known = drafts.get(name);
  if (known?.isTyped()) return known;
  known?.discard();
  const draft = inputDraft(prover.inputSchema, hasDefaults);
  drafts.set(name, draft);
  return draft;
};

/** @type {(prover: Prover, draft: Draft, left: AbortSignal) => unknown[]} */
const proveForm = (prover, draft, left) => [
  h("p", { class: "quiet" }, `The circuit has 2^${prover.k} rows. This browser proves with ${counted(prover.threads, "thread")}.`),
  workForm("Prove", [draft.element], left, async (options) => {
    draft.clear();
    try {
      const input = draft.text();
      const file = await prover.prove(input, options);
      draft.proved(input);
      return proved(`${prover.name}-proof.json`, file);
    } catch (error) {
      const { path } = /** @type {AureoleError} */ (error);
      if (path) draft.mark(path, Object(error).message);
      throw error;
    }
  }, draft.mayProve),
];

/**
 * Asks the console's tab that opened this one for its input. The answer comes before any prover is loaded.
 * @type {(tab: string | null, left: AbortSignal) => { text?: string }}
 */
const inputOfConsole = (tab, left) => {
  /** @type {{ text?: string }} */
  const input = {};
  if (!tab) return input;
  const channel = new BroadcastChannel(tab);
  channel.onmessage = ({ data }) => { input.text = data; };
  channel.postMessage("input");
  left.addEventListener("abort", () => channel.close());
  return input;
};

/** @type {(query: URLSearchParams, left: AbortSignal) => Promise<unknown[]>} */
export const pluginView = async (query, left) => {
  const handed = inputOfConsole(query.get("tab"), left);
  /** @type {Plugin[]} */
  const plugins = hasKey() ? (await get("plugins", left)).plugins : [];
  const id = query.get("circuit");
  const circuit = id ? readCircuit(await text(`circuits/${encodeURIComponent(id)}`, left)) : undefined;
  const linkedParams = circuit && !plugins.some((it) => it.default_circuit === id) ? circuit.params : "";

  const offered = plugins.filter((it) => it.state === "ready" || it.digest === circuit?.component);
  const plugin = choice([
    ...offered.map((it) => [it.digest, `${it.name}@${it.version} of this node`]),
    ...Object.keys(await firstParty(left)).sort().map((name) => [name, name]),
    [FILE, "a component's file …"],
  ], circuit?.component ?? "preimage");
  const [component, setup] = [h("input", { type: "file", accept: ".wasm" }), h("input", { type: "file" })];
  const params = h("textarea", { rows: 2, spellcheck: "false" }, linkedParams);
  const [ofFile, input] = [h("div", { hidden: true }, field("Component", component)), h("div", {})];

  // A loaded prover lasts until the user changes what it was made from. Typed values stay in sight.
  let loaded = new AbortController();
  /** @type {{ title: string, draft: Draft } | undefined} */
  let shown;
  const unload = () => {
    loaded.abort();
    loaded = new AbortController();
    ofFile.hidden = plugin.value !== FILE;
    put(input, shown?.draft.isTyped() && section(shown.title, h("p", { class: "notice" }, "Your values are kept. Press Load to go on."), shown.draft.element));
  };
  left.addEventListener("abort", unload);
  const fields = h("fieldset", { class: "bare", oninput: unload },
    field("Plugin", plugin, !hasKey() && h("span", {}, link("Log in", "login"), " for the plugins that were uploaded to this node.")), ofFile,
    h("details", { open: linkedParams !== "" }, h("summary", {}, "Options"),
      field("The plugin's parameters", params, 'JSON, such as `{"depth": 8}`. Leave it empty for the defaults.'),
      field("Public parameters", setup, "The file from `aureole circuit setup`. The page says when it needs one.")));

  const form = workForm("Load", [fields], left, async (call) => {
    unload();
    const written = params.value.trim();
    const options = { ...call, params: written || undefined, setup: setup.files[0] };
    const ofNode = offered.find((it) => it.digest === plugin.value);
    const linked = plugin.value === circuit?.component && written === linkedParams ? circuit?.id : undefined;
    /** @type {{ key_digest: string }[]} */
    let revocations = [];
    const load = async () => {
      if (!ofNode) return plugin.value === FILE ? loadFile(component.files[0], options) : loadFirstParty(plugin.value, options);
      ({ revocations } = await get("verifying-keys", call.signal));
      return loadOfNode(ofNode.digest, written ? linked : ofNode.default_circuit, options);
    };
    fields.disabled = true;
    const prover = await load().finally(() => { fields.disabled = false; });
    loaded.signal.addEventListener("abort", () => prover.close());
    shown = { title: `2. Write an input for ${prover.name}@${prover.version}`, draft: draftOf(prover, !written) };
    if (handed.text !== undefined && plugin.value === circuit?.component) {
      shown.draft.take(handed.text);
      handed.text = undefined;
    }
    const revoked = revocations.find((it) => it.key_digest === prover.keyDigest);
    put(input, section(shown.title, revocation(revoked, "This node accepts no proof under it."), proveForm(prover, shown.draft, loaded.signal)));
  });
  return [
    heading("Prove in this browser"),
    h("p", {}, "Your input stays on this device. You still trust this node, which sent the page, and the plugin's author, who chose what a proof reveals."),
    section("1. Choose a plugin", form), input,
  ];
};
