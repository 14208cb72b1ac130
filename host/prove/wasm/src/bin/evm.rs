//! The module that proves for Ethereum, with KZG over BN254. With the feature `bls12-381` it is the module of that curve.

use std::sync::Arc;

use aureole_backend::{Backend as _, Error, JobWitness, KeyDigest, Options, SecondPhase};
use aureole_ir::{CheckedCircuit, Shape};
use aureole_kzg::{CeremonyName, Halo2Kzg, Params, ProofFormat, ProvingKeys, UnsafeSetup};
use aureole_prove_wasm::prover::{Keys, Prover};
use aureole_prove_wasm::{Problem, limits::TABLE_BYTES};

aureole_prove_wasm::export!(Prover<Evm>);

struct Evm(ProvingKeys);

impl Keys for Evm {
    fn memory_bytes(shape: &Shape) -> u64 {
        // An estimate reads no parameters.
        let backend = Halo2Kzg::new(UnsafeSetup::default(), 0);
        #[cfg(feature = "bls12-381")]
        let backend = backend.over(aureole_kzg::Curve::Bls12381);
        backend.cost(shape, 1).memory.whole_bytes()
    }

    fn new(circuit: &CheckedCircuit, setup: &[u8], _: &[u8]) -> Result<Self, Problem> {
        let ceremony = CeremonyName::of(circuit.circuit()).map_err(Error::from)?;
        if ceremony.is_forgeable() {
            return Err(Problem::new(
                "ceremony.unknown",
                "anybody can forge proofs with the parameters of `--unsafe-setup`: use a ceremony's",
            ));
        }
        let params = Params::from_bytes(setup, ceremony, circuit.shape().k)
            .map_err(|fault| Problem::new(fault.code(), format!("the file of `setup`: {fault}")))?;
        let options = Options {
            table_bytes: TABLE_BYTES,
            ..Options::new(0)
        };
        let keys = ProvingKeys::with_options(Arc::new(circuit.clone()), Arc::new(params), options);
        Ok(Self(keys.map_err(Error::from)?))
    }

    fn identity(&self) -> (KeyDigest, Vec<u8>) {
        (KeyDigest(self.0.digest()), self.0.verifying().export())
    }

    fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
        second: SecondPhase<'_>,
    ) -> Result<Vec<u8>, Problem> {
        let proof = self
            .0
            .prove_all(vec![witness], second, ProofFormat::of(circuit), None);
        Ok(proof.map_err(Error::from)?.bytes)
    }

    fn verifies(&self, circuit: &CheckedCircuit, public_inputs: &[u8], proof: &[u8]) -> bool {
        let key = self.0.verifying();
        key.verify(public_inputs, proof, ProofFormat::of(circuit))
            .is_ok()
    }
}
