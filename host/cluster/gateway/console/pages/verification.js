// Verifies a task's proof file in the browser: the proof with the WebAssembly verifier, then its digest, its place
// in the log and the checkpoint's signature.

import { get, Problem, text } from "../api.js";
import { h, put } from "../dom.js";
import { committed, publicInputsDigest, receiptChecks } from "../log.js";
import { hex, sha256, unbase64 } from "../sha256.js";
import { button, checklist, doing, say } from "../ui.js";

// The verifier throws if it cannot check a file, for example because the circuit is too large for a browser.
const verdictOf = async (file, options) => {
  try {
    const { verify } = await import("../../verify/index.js");
    return await verify(file, options);
  } catch (error) {
    throw new Problem({ code: "console.verifier", title: "this browser could not check the proof", detail: error.message });
  }
};

// Whether the verified public inputs are those of the task, which has the values of all its inputs in turn.
const hasValues = (task, verdict) => Object.entries(task.public_inputs ?? {}).every(([name, shown]) =>
  verdict.inputs.flat().filter((each) => each.name === name).flatMap((each) => each.hex).join() === [shown].flat().join());

const ofProof = (task, proof, verdict) => [{
  name: "The proof holds for the circuit's key and the public inputs shown here.",
  // This page compares every public input with the task itself.
  ok: ["verified", "not_compared"].includes(verdict.outcome) && hasValues(task, verdict),
  note: verdict.outcome !== "not_compared" && verdict.reason && `Do not accept it: ${verdict.reason.message}.`,
}, {
  name: "The proof has the digest that the task shows.", ok: hex(sha256(proof)) === task.proof.digest,
}];

const trusted = ({ first_party: known, key_digest: digest, ceremony }) => h("p", { id: "trusted" },
  "Trusted key: ", h("code", {}, digest), ". ",
  known ? `The verifier knows it as the key of Aureole's own plugin ${known.plugin}.`
    : "This node names it for the circuit. A recipient needs this digest from you, or cannot tell what was proved.",
  ceremony && !ceremony.known && ` Its ceremony ${ceremony.name} is not a known one: this node's operator trusts it.`);

const ofReceipt = async (task, circuit, receipt, signal) => {
  const { leaf, opening } = receipt;
  const checks = await receiptChecks(receipt, await text("log/key", signal));
  const inputs = publicInputsDigest(task.together?.map((each) => each.public_inputs) ?? task.public_inputs, circuit.public_inputs ?? []);
  // The leaf of an anonymous plugin hides the proof's digest.
  const salted = opening && committed({ ...opening, public_inputs: task.proof.digest });
  return [{
    name: "The log's leaf names this task, this circuit, its key and this proof.",
    ok: leaf.task === task.id && [task.proof.digest, salted].includes(leaf.proof) && leaf.circuit === circuit.circuit_digest && leaf.key === circuit.key_digest,
  }, ...checks, ...(opening ? [{ name: "The receipt's public inputs are the ones shown here.", ok: opening.public_inputs === inputs }] : [])];
};

const verified = async (task, signal) => {
  const [written, circuit] = await Promise.all([text(`tasks/${task.id}/bundle`, signal), get(`circuits/${task.circuit}`, signal)]);
  const verdict = await verdictOf(written, { key: circuit.key_digest, ceremonies: [task.proof.trusted_ceremony].filter(Boolean), maxWork: Infinity, signal });
  // The file of an anonymous plugin has no receipt.
  const { proof, receipt = task.receipt && await get(`tasks/${task.id}/receipt`, signal) } = JSON.parse(written);
  return { verdict, checks: [...ofProof(task, unbase64(proof), verdict), ...(receipt ? await ofReceipt(task, circuit, receipt, signal) : [])] };
};

export const verification = (task, context) => {
  const [told, list] = [h("div", {}), h("div", { id: "verdict" })];
  const go = button("Verify here", async () => {
    put(list, h("p", { class: "quiet" }, "Verifying in this browser … A large circuit can take minutes."));
    const found = await doing(go, told, () => verified(task, context.signal));
    put(list);
    if (!found) return;
    const good = found.checks.every((check) => check.ok !== false);
    // A tenant chooses a key by submitting a task. An administrator also sees the tasks of others.
    const isChosen = Boolean(found.verdict.first_party) || task.tenant === context.me.tenant;
    const [tone, words] = !good ? ["bad", "A check failed."] : isChosen ? ["good", "All checks passed."]
      : ["", "The proof fits its circuit. Another tenant chose that circuit, so its claim may be false."];
    put(list, h("p", { class: `verdict ${tone}` }, words), good && isChosen && trusted(found.verdict), checklist(found.checks));
    say(words);
  }, undefined, { id: "verify" });
  return h("div", {}, h("div", { class: "buttons" }, go), told, list);
};
