//! What a backend predicts for a circuit from its shape alone.

use serde::{Deserialize, Serialize};

/// Memory and time that a circuit needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cost {
    /// Memory of a process that proves. Tables of fixed bases come on top, within
    /// [`Options::table_bytes`](crate::Options::table_bytes).
    pub memory: Estimate,
    /// Peak memory of a process that makes the verifying key and verifies with it.
    pub verifying_bytes: u64,
    /// The time of one proof on any machine, in terms of an MSM.
    pub work: u64,
}

/// Memory that a circuit needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// Public parameters for the circuit's k, shared by all circuits of that k.
    pub params_bytes: u64,
    /// A proving key, kept while warm.
    pub key_bytes: u64,
    /// Peak on top of the two while one proof is made, the process itself included.
    pub prove_bytes: u64,
}

// === impl Estimate ===

impl Estimate {
    /// Memory that a process has which proves: parameters, keys and one proof.
    #[must_use]
    pub fn whole_bytes(self) -> u64 {
        self.params_bytes
            .saturating_add(self.key_bytes)
            .saturating_add(self.prove_bytes)
    }
}
