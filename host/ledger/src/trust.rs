//! Workers that delivered invalid proofs.

use serde::{Deserialize, Serialize};

use crate::Millis;

/// What is held against a worker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Distrust {
    /// How many of its proofs did not verify.
    pub invalid_proofs: u32,
    /// Since when it gets no leases because of them, until an operator trusts it again.
    pub quarantined_at: Option<Millis>,
}

// === impl Distrust ===

impl Distrust {
    /// Says whether it gets no leases.
    pub const fn is_quarantined(&self) -> bool {
        self.quarantined_at.is_some()
    }
}
