//! The module that proves for Midnight, with KZG over BLS12-381.

use aureole_backend::{Backend as _, JobWitness, KeyDigest, Options, SecondPhase};
use aureole_ir::{CheckedCircuit, Shape};
use aureole_midnight::{KeyPair, ParamsDir};
use aureole_prove_wasm::Problem;
use aureole_prove_wasm::prover::{Keys, Prover};

aureole_prove_wasm::export!(Prover<Midnight>);

struct Midnight(KeyPair);

impl Keys for Midnight {
    fn memory_bytes(shape: &Shape) -> u64 {
        // An estimate reads no parameters.
        let backend =
            aureole_midnight::Midnight::new(ParamsDir::within("".as_ref()), Options::new(0));
        backend.cost(shape, 1).memory.whole_bytes()
    }

    fn new(circuit: &CheckedCircuit, setup: &[u8], key: &[u8]) -> Result<Self, Problem> {
        Ok(Self(KeyPair::new(circuit, setup.to_vec(), key.to_vec())?))
    }

    fn identity(&self) -> (KeyDigest, Vec<u8>) {
        (self.0.key_digest(), Vec::new())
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
        self.0.verifies(circuit, public_inputs, proof)
    }
}
