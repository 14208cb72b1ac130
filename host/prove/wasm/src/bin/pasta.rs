//! The module that proves over Pasta, without a trusted setup.

use aureole_backend::{JobWitness, KeyDigest, SecondPhase, Verdict};
use aureole_ipa::{KeyPair, estimate, keys_in_memory, verifying_bytes};
use aureole_ir::{CheckedCircuit, Shape};
use aureole_prove_wasm::prover::{Keys, Prover};
use aureole_prove_wasm::{Problem, host::ask, limits::TABLE_BYTES};

aureole_prove_wasm::export!(Prover<Pasta>);

struct Pasta(KeyPair);

impl Keys for Pasta {
    fn memory_bytes(shape: &Shape) -> u64 {
        estimate(shape).whole_bytes().max(verifying_bytes(shape))
    }

    fn new(circuit: &CheckedCircuit, setup: &[u8], _: &[u8]) -> Result<Self, Problem> {
        let (keys, file) = keys_in_memory(circuit, setup, TABLE_BYTES)?;
        if file != setup {
            ask(&[b"computed", &file]);
        }
        Ok(Self(keys))
    }

    fn identity(&self) -> (KeyDigest, Vec<u8>) {
        (self.0.verifying().key_digest(), Vec::new())
    }

    fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
        _: SecondPhase<'_>,
    ) -> Result<Vec<u8>, Problem> {
        Ok(self.0.prove(circuit, witness)?)
    }

    fn verifies(&self, circuit: &CheckedCircuit, public_inputs: &[u8], proof: &[u8]) -> bool {
        let verdict = self.0.verifying().verify(circuit, 1, public_inputs, proof);
        matches!(verdict, Ok(Verdict::Valid))
    }
}
