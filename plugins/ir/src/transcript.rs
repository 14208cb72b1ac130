//! The transcripts among which a circuit over BN254 chooses.

use crate::Backend;

/// The hash from which a proof over BN254 draws its challenges. It decides which verifiers can read the proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Transcript {
    /// snark-verifier's `EvmTranscript`, for contracts.
    Keccak,
    /// The `PoseidonTranscript` of snark-verifier-sdk's `gen_snark_shplonk`, for aggregation circuits.
    Poseidon,
    /// halo2's `Blake2bWrite` with `Challenge255`.
    Blake2b,
}

impl Backend {
    /// The transcript, if this is KZG over BN254.
    #[must_use]
    pub const fn transcript(self) -> Option<Transcript> {
        match self {
            Self::Halo2Kzg { .. } => Some(Transcript::Keccak),
            Self::Halo2KzgWith { transcript, .. } => Some(transcript),
            Self::Halo2Ipa | Self::Midnight(_) | Self::KzgBls12381 => None,
        }
    }

    /// Whether a contract on Ethereum can verify its proofs.
    #[must_use]
    pub const fn has_contract(self) -> bool {
        matches!(self, Self::Halo2Kzg { .. } | Self::KzgBls12381)
    }

    /// KZG over BN254 with this transcript. Other proof systems have no choice and stay as they are.
    #[must_use]
    pub const fn with_transcript(self, transcript: Transcript) -> Self {
        match (self.base(), transcript) {
            (
                Self::Halo2Kzg {
                    compress_selectors,
                    phases,
                },
                Transcript::Poseidon | Transcript::Blake2b,
            ) => Self::Halo2KzgWith {
                transcript,
                compress_selectors,
                phases,
            },
            (base, _) => base,
        }
    }

    /// The same proof system with its default transcript.
    #[must_use]
    pub const fn base(self) -> Self {
        match self {
            Self::Halo2KzgWith {
                compress_selectors,
                phases,
                ..
            } => Self::Halo2Kzg {
                compress_selectors,
                phases,
            },
            other => other,
        }
    }
}
