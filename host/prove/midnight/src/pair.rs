//! Our prover under a given verifying key, for a process that has no disk and verifies its own proofs.
//!
//! The key's commitments are not computed again. If they belong to another circuit, no proof verifies.

use std::sync::Arc;

use aureole_backend::{Error, JobWitness, KeyDigest};
use aureole_ir::CheckedCircuit;
use aureole_openings::Midnight;
use aureole_plonk::{KeyCommitments, OsRandomness, ProvingKey};

use crate::verifying::{VerifyingKey, check_gates};
use crate::{ParamsDir, guard, own, params::published_generators};

/// Both keys of one circuit, without precomputed tables.
#[derive(Debug)]
pub struct KeyPair {
    proving: ProvingKey<Midnight>,
    verifying: VerifyingKey,
}

impl KeyPair {
    /// Takes the published parameters for the circuit's k, and its verifying key without a tag or a length.
    ///
    /// # Errors
    /// If either has another digest than it should.
    pub fn new(circuit: &CheckedCircuit, params: Vec<u8>, key: Vec<u8>) -> Result<Self, Error> {
        guard("keygen_pk", || {
            check_gates(circuit)?;
            // A verifier reads no file: the one point that it needs is built in.
            let verifying = VerifyingKey::read(circuit, &ParamsDir::within("".as_ref()), key)?;
            let generators = Arc::new(published_generators(circuit.shape().k, params)?);
            let unused = KeyCommitments {
                fixed: Vec::new(),
                permutation: Vec::new(),
            };
            let (proving, _) = Midnight::key(circuit, generators, 0.into(), None, Some(unused));
            Ok(Self { proving, verifying })
        })
    }

    /// Identity of the key.
    #[must_use]
    pub fn key_digest(&self) -> KeyDigest {
        self.verifying.facts.key_digest
    }

    /// Makes a proof. `circuit` is the key's.
    ///
    /// # Errors
    /// If the witness has another shape, or fails a lookup.
    pub fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
    ) -> Result<Vec<u8>, Error> {
        guard("create_proof", || {
            own::prove(
                &self.proving,
                &self.verifying,
                circuit,
                witness,
                &mut OsRandomness,
            )
        })
    }

    /// Whether Midnight's verifier accepts a proof.
    #[must_use]
    pub fn verifies(&self, circuit: &CheckedCircuit, public_inputs: &[u8], proof: &[u8]) -> bool {
        self.verifying.verify(circuit, public_inputs, proof).is_ok()
    }
}
