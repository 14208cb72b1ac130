/** A node's proofs in the shape of snarkjs, for circuits that have a contract. */

import { idOf } from "./encode.mjs";
import { AureoleError } from "./errors.mjs";

/** @import { Aureole, Snarkjs } from "../aureole.mjs" */

/**
 * @param {Aureole} node
 * @returns {Snarkjs}
 */
export function snarkjsOf(node) {
  return {
    async fullProve(input, plugin, options) {
      const { id, proof, public_signals: publicSignals } = await node.prove(plugin, input, options);
      if (!proof?.calldata || !publicSignals) {
        throw new AureoleError(`the task ${id} has no public signals, because its circuit has no contract: use prove`);
      }
      return { proof: `0x${proof.calldata.slice(2 + 64 * publicSignals.length)}`, publicSignals };
    },

    async verify(circuit, publicSignals, proof) {
      if (!Array.isArray(publicSignals)) throw new TypeError("publicSignals must be the array that fullProve returns");
      if (typeof proof !== "string" || !/^0x([0-9a-f]{2})+$/i.test(proof)) return false;
      const bytes = Uint8Array.from(proof.slice(2).match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
      const named = idOf(circuit);
      const id = named.startsWith("cir_") ? named : (await node.register(named)).id;
      // A sender's malformed signals are an invalid proof, as they are for snarkjs.
      return node.isValid(id, publicSignals, bytes).catch((error) => {
        if (error instanceof AureoleError && error.path?.startsWith("/public_inputs")) return false;
        throw error;
      });
    },
  };
}
