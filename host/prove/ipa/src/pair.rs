//! Our prover under a verifying key that upstream halo2 has made, for a process that verifies its own proofs.
//!
//! The key's commitments are computed only once, and a program that uses only this type links no upstream prover.

use std::sync::Arc;

use aureole_backend::JobWitness;
use aureole_ir::CheckedCircuit;
use aureole_kernels::Vesta;
use aureole_openings::Ipa;
use aureole_plonk::{Assignment, Generators, KeyCommitments, OsRandomness, ProvingKey};

use crate::{Error, VerifyingKeys, proving::refused, rebuild::guard, transcript::Transcript};

/// Both keys of one circuit.
#[derive(Debug)]
pub struct KeyPair {
    proving: ProvingKey<Ipa>,
    verifying: VerifyingKeys,
}

impl KeyPair {
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        verifying: VerifyingKeys,
        generators: Generators<Vesta>,
        table_bytes: u64,
    ) -> Self {
        let unused = KeyCommitments {
            fixed: Vec::new(),
            permutation: Vec::new(),
        };
        let (proving, _) = Ipa::key(
            circuit,
            Arc::new(generators),
            table_bytes.into(),
            None,
            Some(unused),
        );
        Self { proving, verifying }
    }

    /// The key that verifies the proofs.
    #[must_use]
    pub fn verifying(&self) -> &VerifyingKeys {
        &self.verifying
    }

    /// Makes a proof of one witness. `circuit` is the key's.
    ///
    /// # Errors
    /// As [`ProvingKeys::prove`](crate::ProvingKeys::prove).
    pub fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
    ) -> Result<Vec<u8>, Error> {
        let prove = || {
            let assignment = Assignment::new(self.proving.arithmetic(), circuit, witness.get())?;
            drop(witness);
            let mut transcript = Transcript::new();
            self.verifying.key.hash_into(&mut transcript.0)?;
            let second = &mut |_: &[_]| Err(aureole_plonk::Error::NoSecondPhase);
            Ipa::prove(
                &self.proving,
                vec![assignment],
                second,
                &mut transcript,
                &mut OsRandomness,
            )?;
            Ok(transcript.0.finalize())
        };
        guard("create_proof", prove)?.map_err(refused)
    }
}
