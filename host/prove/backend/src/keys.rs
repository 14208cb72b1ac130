//! What identifies a key, and what is known of it.

use std::fmt;

use aureole_ir::Shape;
use serde::{Deserialize, Serialize};

/// A key's identity: SHA-256 over a domain, proof system, crate versions, k, the circuit's
/// digest and the pinned verifying key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct KeyDigest(pub [u8; 32]);

/// What is known of a circuit once it has keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyFacts {
    /// Identity of the key.
    pub key_digest: KeyDigest,
    /// SHA-256 of the key as stock halo2 writes it: `format!("{:?}", key.pinned())`.
    pub pinned_sha256: [u8; 32],
    /// Length of every proof of one witness.
    pub proof_bytes: u64,
    /// Bytes that each further witness adds to a proof.
    pub witness_bytes: u64,
    /// Bytes a proving key takes in memory.
    pub memory_bytes: u64,
    /// Bytes a verifying key takes in memory, about.
    pub verifying_bytes: u64,
}

/// A verifying key that another process made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredKey {
    /// The key's identity, from a trusted source. Bytes of another key are refused.
    pub digest: KeyDigest,
    /// The key in its backend's own form.
    pub bytes: Vec<u8>,
}

/// The cells of a circuit's key: its rows times its fixed, selector and permuted columns, and four that every key has.
#[must_use]
pub fn key_cells(shape: &Shape) -> u64 {
    u64::from(shape.rows)
        * u64::from(shape.fixed_columns + shape.selectors + shape.permutation_columns + 4)
}

// === impl KeyFacts ===

impl KeyFacts {
    /// Length of every proof of so many witnesses.
    #[must_use]
    pub fn proof_bytes_of(&self, witnesses: u32) -> u64 {
        let further = u64::from(witnesses.saturating_sub(1));
        self.proof_bytes
            .saturating_add(further.saturating_mul(self.witness_bytes))
    }
}

// === impl KeyDigest ===

impl fmt::Display for KeyDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for KeyDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Sent between processes as its hex text.
impl Serialize for KeyDigest {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for KeyDigest {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let mut bytes = [0; 32];
        hex::decode_to_slice(&text, &mut bytes).map_err(serde::de::Error::custom)?;
        Ok(Self(bytes))
    }
}
