//! Keys and proofs by our prover.

use std::sync::Arc;

use aureole_backend::{JobWitness, KeyFile, SecondPhase};
use aureole_ir::{CheckedCircuit, FieldElement};
use aureole_kernels::{Affine, Arithmetic, Bn254};
use aureole_openings::Shplonk;
use aureole_plonk::{Assignment, Budget, Generators, KeyCommitments, ProvingKey, Randomness};
use halo2_axiom::{
    SerdeFormat,
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine},
        serde::SerdeObject as _,
    },
    plonk::VerifyingKey,
    poly::{commitment::ParamsProver as _, kzg::commitment::ParamsKZG},
};
use zeroize::Zeroizing;

use crate::{
    Error, ProofFormat, halo2,
    keys::compresses_selectors,
    rebuild::{Description, Rebuilt, guard},
    transcript::written,
};

/// Bytes of k, and of a point, where halo2-axiom writes parameters.
const K_BYTES: usize = 4;
const POINT_BYTES: usize = 64;

/// The first byte of a verifying key as halo2-axiom writes it.
const KEY_VERSION: u8 = 2;

/// A proving key, and the hash of its verifying key, with which every transcript begins.
#[derive(Debug)]
pub(crate) struct Key {
    key: ProvingKey<Shplonk>,
    hash: Fr,
}

/// The points of the parameters. halo2-axiom keeps those for values private, but writes them after the powers.
pub(crate) fn generators(
    arithmetic: Arithmetic,
    params: &ParamsKZG<Bn256>,
) -> Arc<Generators<Bn254>> {
    let affine = |G1Affine { x, y }| Affine { x, y };
    let powers: Vec<_> = params.get_g().iter().copied().map(affine).collect();
    let mut written = Vec::with_capacity(2 * POINT_BYTES * (powers.len() + 4));
    // Writing to memory cannot fail.
    let _ = params.write_custom(&mut written, SerdeFormat::RawBytesUnchecked);
    let for_values = written[K_BYTES..]
        .chunks(POINT_BYTES)
        .skip(powers.len())
        .take(powers.len());
    let for_values: Vec<_> = for_values
        .map(G1Affine::from_raw_bytes_unchecked)
        .map(affine)
        .collect();
    drop(written);
    Arc::new(Generators::new(arithmetic, &powers, &for_values))
}

impl Key {
    /// Reads or makes the key, and has stock halo2-axiom read the verifying key with its commitments.
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        params: &ParamsKZG<Bn256>,
        generators: Arc<Generators<Bn254>>,
        tables: Budget,
        file: KeyFile<'_>,
    ) -> Result<(Self, VerifyingKey<G1Affine>), Error> {
        let compress = compresses_selectors(circuit)?;
        let description = halo2::checked(circuit, params, Description::without_layout(circuit)?)?;
        guard("keygen_pk", || {
            let (key, commitments) = Shplonk::key(circuit, generators, tables, Some(&file), None);
            let bytes = verifying_key_bytes(circuit, &commitments, compress);
            let verifying = VerifyingKey::read::<_, Rebuilt<Fr>>(
                &mut &*bytes,
                SerdeFormat::RawBytesUnchecked,
                description,
            );
            let verifying = verifying.map_err(aureole_plonk::Error::from)?;
            Ok((
                Self {
                    key,
                    hash: verifying.transcript_repr(),
                },
                verifying,
            ))
        })?
    }

    pub(crate) fn is_on_card(&self) -> bool {
        self.key.arithmetic().is_on_device::<Fr>()
    }

    /// Makes the tables, and the mask of the next proof.
    pub(crate) fn prepare(&self) -> Result<(), Error> {
        Ok(guard("create_proof", || Shplonk::prepare(&self.key))??)
    }

    /// Reads the witnesses' values, and drops the witnesses.
    pub(crate) fn assign(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
    ) -> Result<Vec<Assignment<Fr>>, Error> {
        let assign = |witness: JobWitness<'_>| {
            Ok(Assignment::new(
                self.key.arithmetic(),
                circuit,
                witness.get(),
            )?)
        };
        witnesses.into_iter().map(assign).collect()
    }

    pub(crate) fn prove(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<Assignment<Fr>>,
        second: SecondPhase<'_>,
        format: ProofFormat,
        randomness: &mut dyn Randomness,
    ) -> Result<Vec<u8>, Error> {
        let mut second = Some(second);
        let mut second = |drawn: &[FieldElement]| {
            let witness = second
                .take()
                .and_then(|second| second(drawn))
                .ok_or(aureole_plonk::Error::NoSecondPhase)?;
            // Dropping it overwrites the values and the denominators.
            let witness = JobWitness::owned(witness.map_values(Zeroizing::new));
            let has_columns = circuit.circuit().phases().has_second();
            let columns =
                has_columns.then(|| Assignment::new(self.key.arithmetic(), circuit, witness.get()));
            columns.into_iter().collect()
        };
        written(format, |transcript| {
            Ok(guard("create_proof", || {
                transcript.common_scalar(self.hash)?;
                Shplonk::prove(&self.key, witnesses, &mut second, transcript, randomness)
            })??)
        })
    }
}

/// A verifying key as `VerifyingKey::write` writes it.
fn verifying_key_bytes(
    circuit: &CheckedCircuit,
    commitments: &KeyCommitments<Bn254>,
    compress: bool,
) -> Vec<u8> {
    let (shape, mut bytes) = (circuit.shape(), vec![KEY_VERSION]);
    bytes.extend(shape.k.to_le_bytes());
    bytes.push(compress.into());
    bytes.extend((commitments.fixed.len() as u32).to_le_bytes());
    for point in commitments.fixed.iter().chain(&commitments.permutation) {
        // The point at infinity is written as two zeros.
        let Affine { x, y } = point.unwrap_or_default();
        bytes.extend(G1Affine { x, y }.to_raw_bytes());
    }
    if compress {
        // A bit for each row of each selector.
        let (start, each) = (bytes.len(), shape.rows as usize / 8);
        bytes.resize(start + each * shape.selectors as usize, 0);
        for on in &circuit.circuit().layout.selector_rows {
            bytes[start + each * on.selector as usize + on.row as usize / 8] |= 1 << (on.row % 8);
        }
    }
    bytes
}
