//! The settings that a backend is constructed with.

use serde::{Deserialize, Serialize};

/// By default, verifying keys may take this part of what proving keys take.
const VERIFYING_PART: u64 = 16;

/// The code that makes proofs. Keys, lengths and verification are the same for both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProverKind {
    /// Aureole's own prover.
    #[default]
    Aureole,
    /// `create_proof` of stock halo2.
    Stock,
}

/// A backend's prover and its memory budgets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// The prover, unless a [job](crate::ProofJob::stock) asks for stock halo2.
    pub prover: ProverKind,
    /// Most bytes of proving keys that stay in memory.
    pub key_cache_bytes: u64,
    /// Most bytes of verifying keys that stay in memory.
    pub verifying_cache_bytes: u64,
    /// Most bytes of tables of fixed bases. With 0 the prover makes none.
    pub table_bytes: u64,
}

// === impl Options ===

impl Options {
    /// The default of [`Options::table_bytes`].
    pub const TABLE_BYTES: u64 = 256 << 20;

    /// The defaults, with so many bytes for proving keys.
    #[must_use]
    pub fn new(key_cache_bytes: u64) -> Self {
        Self {
            prover: ProverKind::default(),
            key_cache_bytes,
            verifying_cache_bytes: key_cache_bytes / VERIFYING_PART,
            table_bytes: Self::TABLE_BYTES,
        }
    }
}
