// Verifies a proof. The browser checks the digests, the place in the log and the checkpoint's signature. The
// node verifies the proof itself.

import { blob, get, post, text } from "../api.js";
import { h, put } from "../dom.js";
import { publicInputsDigest, receiptChecks } from "../log.js";
import { base64, hex, sha256 } from "../sha256.js";
import { button, checklist, doing, say } from "../ui.js";

const ofProof = async (task, signal) => {
  const proof = await blob(`tasks/${task.id}/proof`, signal);
  const verdict = await post("proofs/verify", { circuit: task.circuit, public_inputs: task.public_inputs ?? {}, proof: base64(proof) }, signal);
  const digest = hex(sha256(proof));
  return [{
    name: "The downloaded proof has the digest that the task shows.", ok: digest === task.proof.digest && proof.length === task.proof.bytes,
  }, {
    name: "The proof is valid for the circuit's key and these public inputs, and the key is not revoked.",
    ok: verdict.valid, note: verdict.reason ?? (verdict.revoked ? `The key is revoked: ${verdict.revoked.reason}` : undefined),
  }, ...(verdict.forgeable ? [{
    name: "The key was made with a ceremony's parameters.", ok: false, note: "It was made with --unsafe-setup: anybody can forge this proof.",
  }] : []), ...(verdict.trusted_ceremony ? [{
    name: "The operator trusts the key's ceremony.", ok: true, note: `It is not a known ceremony. Its fingerprint is ${verdict.trusted_ceremony}.`,
  }] : [])];
};

const ofReceipt = async (task, signal) => {
  const [receipt, key, circuit] = await Promise.all([
    get(`tasks/${task.id}/receipt`, signal), text("log/key", signal), get(`circuits/${task.circuit}`, signal),
  ]);
  const { leaf, opening } = receipt;
  const checks = await receiptChecks(receipt, key);
  const inputs = publicInputsDigest(task.together?.map((each) => each.public_inputs) ?? task.public_inputs, circuit.public_inputs ?? []);
  return [{
    name: "The log's leaf names this task, this circuit, its key and this proof.",
    ok: leaf.task === task.id && leaf.proof === task.proof.digest && leaf.circuit === circuit.circuit_digest && leaf.key === circuit.key_digest,
  }, ...checks, ...(opening ? [{ name: "The receipt's public inputs are the ones shown here.", ok: opening.public_inputs === inputs }] : [])];
};

export const verification = (task, context) => {
  const [told, list] = [h("div", {}), h("div", { id: "verdict" })];
  const go = button("Verify here", async () => {
    const checks = await doing(go, told, async () => {
      put(list, h("p", { class: "quiet" }, "Verifying …"));
      try {
        return [...await ofProof(task, context.signal), ...(task.receipt ? await ofReceipt(task, context.signal) : [])];
      } catch (problem) {
        put(list);
        throw problem;
      }
    });
    if (!checks) return;
    const good = checks.every((check) => check.ok !== false);
    put(list, h("p", { class: `verdict ${good ? "good" : "bad"}` }, good ? "All checks passed." : "A check failed."), checklist(checks));
    say(good ? "All checks passed" : "A check failed");
  }, undefined, { id: "verify" });
  return h("div", {}, h("div", { class: "buttons" }, go), told, list);
};
