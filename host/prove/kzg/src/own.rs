//! Keys and proofs by our prover.

use std::sync::Arc;

use aureole_backend::{JobWitness, KeyFile, SecondPhase};
use aureole_ir::{CheckedCircuit, FieldElement};
use aureole_kernels::{Affine, Arithmetic, Bn254};
use aureole_openings::Shplonk;
use aureole_plonk::{
    Assignment, Budget, Generators, KeyCommitments, ProvingKey, Randomness, Scalar, Scheme,
    Transcript,
};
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
pub(crate) struct Key<S: Scheme> {
    pub(crate) key: ProvingKey<S>,
    pub(crate) hash: Scalar<S>,
}

/// Writes a proof into a transcript.
pub(crate) type Writing<'a, S> =
    &'a mut dyn FnMut(&mut dyn Transcript<<S as Scheme>::Curve>) -> Result<(), Error>;

/// A scheme with its transcripts, and the calls that `aureole-openings` has compiled for it.
pub(crate) trait Compiled: Scheme {
    const PREPARE: fn(&ProvingKey<Self>) -> Result<(), aureole_plonk::Error>;
    const PROVE: Prove<Self>;

    /// The proof that `prove` writes in this format.
    fn written(format: ProofFormat, prove: Writing<'_, Self>) -> Result<Vec<u8>, Error>;
}

pub(crate) type Prove<S> = fn(
    &ProvingKey<S>,
    Vec<Assignment<Scalar<S>>>,
    aureole_plonk::SecondPhase<'_, Scalar<S>>,
    &mut dyn Transcript<<S as Scheme>::Curve>,
    &mut dyn Randomness,
) -> Result<(), aureole_plonk::Error>;

impl Compiled for Shplonk {
    const PREPARE: fn(&ProvingKey<Self>) -> Result<(), aureole_plonk::Error> = Self::prepare;
    const PROVE: Prove<Self> = Self::prove;

    fn written(format: ProofFormat, prove: Writing<'_, Self>) -> Result<Vec<u8>, Error> {
        written(format, prove)
    }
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

impl Key<Shplonk> {
    /// Reads or makes the key, and has stock halo2-axiom read the verifying key with its commitments.
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<Bn254>>,
        tables: Budget,
        file: KeyFile<'_>,
    ) -> Result<(Self, VerifyingKey<G1Affine>), Error> {
        let compress = compresses_selectors(circuit);
        let description = halo2::checked(circuit, Description::without_layout(circuit)?)?;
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
}

impl<S: Compiled> Key<S> {
    pub(crate) fn is_on_card(&self) -> bool {
        self.key.arithmetic().is_on_device::<Scalar<S>>()
    }

    /// Makes the tables, and the mask of the next proof.
    pub(crate) fn prepare(&self) -> Result<(), Error> {
        Ok(guard("create_proof", || S::PREPARE(&self.key))??)
    }

    /// Reads the witnesses' values, and drops the witnesses.
    pub(crate) fn assign(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
    ) -> Result<Vec<Assignment<Scalar<S>>>, Error> {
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
        mut witnesses: Vec<Assignment<Scalar<S>>>,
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
        S::written(format, &mut |transcript| {
            Ok(guard("create_proof", || {
                transcript.common_scalar(self.hash)?;
                let witnesses = std::mem::take(&mut witnesses);
                S::PROVE(&self.key, witnesses, &mut second, transcript, randomness)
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
