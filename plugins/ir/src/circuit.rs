//! The circuit: shape, layout and the names of its public inputs.

use std::fmt;

use crate::{Accumulator, ConstraintSystem, Field, Layout, Midnight, Phases, Transcript};

/// The proof system a circuit is written for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Backend {
    /// PLONK with the inner product argument over Vesta: crate `halo2_proofs`.
    Halo2Ipa,
    /// PLONK with KZG commitments over BN254: crate `halo2-axiom`.
    Halo2Kzg {
        /// Whether several selectors may share a fixed column: the proof gets smaller and the key
        /// another one. Stock key generation keeps them apart unless it is told to combine them.
        compress_selectors: bool,
        /// Which advice columns are filled after challenges are drawn.
        phases: Phases,
    },
    /// [`Backend::Halo2Kzg`] with another transcript than Keccak. [`Backend::with_transcript`] makes it.
    #[non_exhaustive]
    Halo2KzgWith {
        /// Never Keccak.
        transcript: Transcript,
        /// As in [`Backend::Halo2Kzg`].
        compress_selectors: bool,
        /// As in [`Backend::Halo2Kzg`].
        phases: Phases,
    },
    /// PLONK with KZG commitments over BLS12-381: crate `midnight-proofs`.
    Midnight(Midnight),
    /// The same in release 0.8 of that crate, with a transcript for contracts. It takes only circuits as those from
    /// circom: one phase, and no lookups or selectors.
    KzgBls12381,
}

/// One named run of instance cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicInput {
    /// Lower-case name, unique within the circuit.
    pub name: String,
    /// Instance column.
    pub column: u32,
    /// Field elements it takes, at least one, after those of the entries before it in the column.
    pub rows: u32,
}

/// A circuit as recorded. It is untrusted until [`Circuit::check`] accepts it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Circuit {
    /// The proof system.
    pub backend: Backend,
    /// The field.
    pub field: Field,
    /// The circuit has 2^k rows.
    pub k: u32,
    /// The shape.
    pub constraint_system: ConstraintSystem,
    /// The rows.
    pub layout: Layout,
    /// What the instance columns hold, in order: a column's length is the sum of its entries'
    /// rows, and zero without one.
    pub public_inputs: Vec<PublicInput>,
    /// The public inputs that verifiers must check with a pairing.
    pub accumulator: Option<Accumulator>,
    /// The name of the ceremony whose parameters its keys are made with, unless that is the default one.
    pub ceremony: Option<String>,
}

/// SHA-256 of a circuit's canonical bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct CircuitDigest(pub [u8; 32]);

// === impl Backend ===

impl Backend {
    /// What plugins and workers call it, such as `halo2-ipa` or `halo2-kzg`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Halo2Ipa => "halo2-ipa",
            Self::Halo2Kzg { .. } => "halo2-kzg",
            Self::Halo2KzgWith {
                transcript: Transcript::Poseidon,
                ..
            } => "halo2-kzg-poseidon",
            Self::Halo2KzgWith { .. } => "halo2-kzg-blake2b",
            Self::Midnight(_) => "midnight",
            Self::KzgBls12381 => "kzg-bls12-381",
        }
    }
}

// === impl Circuit ===

impl Circuit {
    /// The phases of its advice columns and challenges.
    #[must_use]
    pub const fn phases(&self) -> Phases {
        match self.backend {
            Backend::Halo2Ipa | Backend::Midnight(_) | Backend::KzgBls12381 => Phases::ONE,
            Backend::Halo2Kzg { phases, .. } | Backend::Halo2KzgWith { phases, .. } => phases,
        }
    }

    /// How many public inputs each instance column has.
    #[must_use]
    pub fn instance_lengths(&self) -> Vec<u32> {
        let mut lengths = vec![0_u32; self.constraint_system.instance_columns as usize];
        for input in &self.public_inputs {
            if let Some(length) = lengths.get_mut(input.column as usize) {
                *length = length.saturating_add(input.rows);
            }
        }
        lengths
    }
}

// === impl PublicInput ===

impl PublicInput {
    /// `rows` cells of an instance column, after those of the entries before it.
    pub fn new(name: impl Into<String>, column: u32, rows: u32) -> Self {
        Self {
            name: name.into(),
            column,
            rows,
        }
    }
}

// === impl CircuitDigest ===

impl fmt::Display for CircuitDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for CircuitDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
