//! Upstream's verifying key over either curve, and what each upstream verifier is asked.

use std::fmt::{self, Write as _};

use aureole_ir::CheckedCircuit;
use halo2_axiom::{
    halo2curves::{bn256::G1Affine, serde::SerdeObject as _},
    plonk::VerifyingKey,
};
use sha2::{Digest as _, Sha256};

#[cfg(feature = "bls12-381")]
use crate::bls12_381;
use crate::{Error, Origin, Params, ProofFormat, halo2, params::Points, proof::ProofLayout};

#[allow(clippy::large_enum_variant, reason = "keys are few, and shared")]
pub(crate) enum StockKey {
    Bn254(VerifyingKey<G1Affine>),
    #[cfg(feature = "bls12-381")]
    Bls12381(bls12_381::Key),
}

/// An upstream verifier with its key, in two steps, so that one pairing can serve many proofs.
pub(crate) trait Verifier: Copy {
    /// The pairing equation that a proof's commitments must satisfy.
    type Equation;

    /// Reads a proof whose length was checked, with the public inputs of each of its witnesses.
    fn equation(
        self,
        public_inputs: &[&[u8]],
        proof: &[u8],
        format: ProofFormat,
    ) -> Result<Self::Equation, Error>;

    /// Returns whether all equations hold. They are added with random weights, so that one pairing decides.
    fn all_hold(self, equations: &[&Self::Equation]) -> Result<bool, Error>;
}

/// Hashes the text of a pinned key.
struct PinnedSink(Sha256);

impl StockKey {
    /// Runs stock `keygen_vk` on the rebuilt circuit.
    pub(crate) fn new<O: Origin>(
        circuit: &CheckedCircuit,
        params: &Params<O>,
    ) -> Result<Self, Error> {
        params.fit(circuit)?;
        Self::made(circuit, &params.points)
    }

    fn made(circuit: &CheckedCircuit, points: &Points) -> Result<Self, Error> {
        Ok(match points {
            Points::Bn254(params, _) => Self::Bn254(halo2::verifying_key(circuit, params)?),
            #[cfg(feature = "bls12-381")]
            Points::Bls12381(points) => Self::Bls12381(bls12_381::Key::new(circuit, points)?),
        })
    }

    /// The circuit's key with the bytes of [`StockKey::commitments`], unless those are malformed. It can verify, and
    /// make no proving key. The points must [fit](Params::fit).
    pub(crate) fn read(
        circuit: &CheckedCircuit,
        points: &Points,
        commitments: &[u8],
    ) -> Result<Option<Self>, Error> {
        Ok(match points {
            Points::Bn254(..) => halo2::read_key(circuit, commitments)?.map(Self::Bn254),
            #[cfg(feature = "bls12-381")]
            Points::Bls12381(points) => {
                bls12_381::Key::read(circuit, points, commitments)?.map(Self::Bls12381)
            }
        })
    }

    /// The commitments to the fixed columns, then to the permutation's, each with both coordinates.
    pub(crate) fn commitments(&self) -> Vec<u8> {
        match self {
            Self::Bn254(key) => {
                let points = key
                    .fixed_commitments()
                    .iter()
                    .chain(key.permutation().commitments());
                points.flat_map(G1Affine::to_raw_bytes).collect()
            }
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(key) => key.commitments(),
        }
    }

    /// SHA-256 of the key as halo2-axiom writes it. The text of `midnight-proofs` differs between equal keys, so there
    /// it is of the hash with which each transcript begins.
    pub(crate) fn pinned_sha256(&self) -> [u8; 32] {
        match self {
            Self::Bn254(key) => text_sha256(&key.pinned()),
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(key) => Sha256::digest(key.hash().to_bytes_le()).into(),
        }
    }

    /// The length of every proof of so many witnesses.
    #[cfg_attr(
        not(feature = "bls12-381"),
        expect(unused_variables, reason = "halo2-axiom's key has the circuit")
    )]
    pub(crate) fn proof_bytes(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        format: ProofFormat,
    ) -> u64 {
        match self {
            Self::Bn254(key) => ProofLayout::of(key, witnesses).bytes(format),
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(_) => bls12_381::proof_bytes(circuit, witnesses),
        }
    }
}

/// SHA-256 of a key's text without its commitments.
pub(crate) fn system_sha256(key: &VerifyingKey<G1Affine>) -> [u8; 32] {
    text_sha256(&(key.get_domain().pinned(), key.cs().pinned()))
}

fn text_sha256(value: &dyn fmt::Debug) -> [u8; 32] {
    let mut pinned = PinnedSink(Sha256::new());
    // Writing to a hash cannot fail.
    let _ = write!(pinned, "{value:?}");
    pinned.0.finalize().into()
}

impl fmt::Write for PinnedSink {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.update(text);
        Ok(())
    }
}
