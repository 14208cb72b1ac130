//! The parts of a proof, and so its exact length.
//!
//! halo2-axiom's verifiers ignore bytes after a proof, natively and in a contract. Here a proof has one
//! length, which follows from the circuit's columns, queries and degree.

use aureole_ir::{CheckedCircuit, Transcript};
use halo2_axiom::{halo2curves::bn256::G1Affine, plonk::VerifyingKey};

/// Bytes of a scalar, and of a coordinate.
pub(crate) const SCALAR_BYTES: u64 = 32;

/// For which verifiers a proof is. One key serves all; the proofs are not the same.
///
/// Over BLS12-381 all proofs are for a contract, and their points take 96 bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProofFormat {
    /// For halo2-axiom's own verifier: points take 32 bytes, challenges come from BLAKE2b.
    Halo2,
    /// For a contract on Ethereum and chains like it: points take 64 bytes, challenges come from
    /// Keccak-256, numbers are big-endian.
    Evm,
    /// For snark-verifier-sdk's aggregation circuits: points take 32 bytes, challenges come from Poseidon.
    Poseidon,
}

/// The parts of a proof, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ProofLayout {
    /// Commitments to the columns and to what the arguments make of them.
    commitments: u64,
    /// Evaluations at one random point and its neighbours.
    evaluations: u64,
    /// Commitments that prove the evaluations.
    openings: u64,
}

// === impl ProofFormat ===

impl ProofFormat {
    /// The format that a circuit has chosen with its transcript.
    #[must_use]
    pub fn of(circuit: &CheckedCircuit) -> Self {
        match circuit.circuit().backend.transcript() {
            Some(Transcript::Poseidon) => Self::Poseidon,
            _ if circuit.circuit().backend.has_contract() => Self::Evm,
            _ => Self::Halo2,
        }
    }

    /// Whether each compressed point has its one encoding: halo2curves ignores the flag for infinity beside other
    /// bits. No valid scalar has that bit.
    pub(crate) fn is_canonical(self, proof: &[u8]) -> bool {
        const INFINITY: u8 = 0x80;
        let mut words = proof.as_chunks::<32>().0.iter();
        self == Self::Evm
            || words.all(|[rest @ .., last]| {
                *last < INFINITY || (*last == INFINITY && *rest == [0; 31])
            })
    }

    fn point_bytes(self) -> u64 {
        match self {
            Self::Halo2 | Self::Poseidon => SCALAR_BYTES,
            Self::Evm => 2 * SCALAR_BYTES,
        }
    }
}

// === impl ProofLayout ===

impl ProofLayout {
    /// Of a proof of so many witnesses.
    pub(crate) fn of(key: &VerifyingKey<G1Affine>, witnesses: u32) -> Self {
        let witnesses = u64::from(witnesses);
        let system = key.cs();
        let degree = length(system.degree());
        let lookups = length(system.lookups().len());
        let permutation = length(system.permutation().get_columns().len());
        // The permutation's columns are multiplied in sets that keep within the degree.
        let sets = permutation.div_ceil(degree.saturating_sub(2).max(1));
        let commitments = [
            witnesses * length(system.num_advice_columns()),
            witnesses * lookups * 3, // permuted input and table, and the product
            witnesses * sets,
            1,                        // random polynomial
            degree.saturating_sub(1), // pieces of the quotient
        ];
        let evaluations = [
            witnesses * length(system.advice_queries().len()),
            length(system.fixed_queries().len()),
            1, // random polynomial
            permutation,
            witnesses * (sets * 3).saturating_sub(1), // two for each set, a third for all but the last
            witnesses * lookups * 5,
        ];
        Self {
            commitments: commitments.iter().sum(),
            evaluations: evaluations.iter().sum(),
            openings: 2,
        }
    }

    /// The length of every proof.
    pub(crate) fn bytes(self, format: ProofFormat) -> u64 {
        let points = self.commitments + self.openings;
        points * format.point_bytes() + self.evaluations * SCALAR_BYTES
    }

    /// Where the evaluations begin and end.
    pub(crate) fn evaluations(self, format: ProofFormat) -> [u64; 2] {
        let start = self.commitments * format.point_bytes();
        [start, start + self.evaluations * SCALAR_BYTES]
    }
}

pub(crate) fn length(items: usize) -> u64 {
    items.try_into().unwrap_or(u64::MAX)
}
