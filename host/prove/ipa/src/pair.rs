//! Our prover beside upstream's verifier, for a process that verifies its own proofs.
//!
//! A program that uses only this type links no upstream prover.
#![allow(
    unexpected_cfgs,
    reason = "`cargo xtask modules` sets `halo2_constructors`"
)]

use std::sync::Arc;

use aureole_backend::JobWitness;
use aureole_ir::CheckedCircuit;
use aureole_kernels::{Affine, Vesta};
use aureole_openings::Ipa;
use aureole_plonk::{Assignment, Generators, KeyCommitments, OsRandomness, ProvingKey};
use pasta_curves::Fq;

use crate::{
    Error, VerifyingKeys,
    proving::refused,
    rebuild::{guard, supports},
    transcript::Transcript,
};

/// Both keys of one circuit.
#[derive(Debug)]
pub struct KeyPair {
    proving: ProvingKey<Ipa>,
    verifying: VerifyingKeys,
}

/// A file of public parameters, and all its points.
pub(crate) type ReadParams<'a> = (&'a [u8], &'a [Affine<Fq>]);

/// Upstream reads the file and makes the key itself.
#[cfg(not(halo2_constructors))]
fn verifying_keys(
    circuit: &CheckedCircuit,
    (file, _): ReadParams<'_>,
    _: KeyCommitments<Vesta>,
) -> Result<VerifyingKeys, Error> {
    let params = crate::params_in_memory(circuit.shape().k, file)?;
    VerifyingKeys::new(circuit, Arc::new(params))
}

/// The module for browsers has the constructors of `host/prove/wasm/src/constructors.rs`, which spare that work.
#[cfg(halo2_constructors)]
fn verifying_keys(
    circuit: &CheckedCircuit,
    (_, points): ReadParams<'_>,
    KeyCommitments { fixed, permutation }: KeyCommitments<Vesta>,
) -> Result<VerifyingKeys, Error> {
    use halo2_proofs::{plonk::VerifyingKey, poly::commitment::Params};
    use pasta_curves::EqAffine;

    use crate::rebuild::{Description, Job, Rebuilt, run};

    // Both libraries write the point at infinity as (0, 0).
    let point = |Affine { x, y }| EqAffine::from_xy_unchecked(x, y);
    let [fixed, permutation] = [fixed, permutation]
        .map(|list| Vec::from_iter(list.into_iter().map(|it| point(it.unwrap_or_default()))));
    let (shape, points) = (circuit.shape(), points.iter().copied().map(point));
    let params = Params::from_points(shape.k, &Vec::from_iter(points));
    let mut selectors = vec![vec![false; shape.rows as usize]; shape.selectors as usize];
    for on in &circuit.circuit().layout.selector_rows {
        selectors[on.selector as usize][on.row as usize] = true;
    }
    let job = Job {
        description: Arc::new(Description::new(circuit.circuit())?),
        layout: None,
        advice: Default::default(),
    };
    let key = || VerifyingKey::from_commitments::<Rebuilt>(&params, selectors, fixed, permutation);
    let key = run("keygen_vk", job, || Ok(key()))?;
    VerifyingKeys::of(circuit, Arc::new(params), key)
}

impl KeyPair {
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        params: ReadParams<'_>,
        generators: Generators<Vesta>,
        table_bytes: u64,
    ) -> Result<Self, Error> {
        supports(circuit.circuit())?;
        let key = || {
            Ipa::key(
                circuit,
                Arc::new(generators),
                table_bytes.into(),
                None,
                None,
            )
        };
        let (proving, commitments) = guard("keygen_pk", key)?;
        let verifying = verifying_keys(circuit, params, commitments)?;
        Ok(Self { proving, verifying })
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
