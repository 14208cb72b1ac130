//! Workers that delivered invalid proofs.

use serde::{Deserialize, Serialize};

use crate::Millis;

/// A worker's record of invalid proofs and quarantine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrustRecord {
    /// The number of the worker's proofs that did not verify.
    pub invalid_proofs: u32,
    /// When the quarantine began. The worker gets no leases until an operator lifts it.
    pub quarantined_at: Option<Millis>,
}

// === impl TrustRecord ===

impl TrustRecord {
    /// Says whether the worker is in quarantine.
    pub const fn is_quarantined(&self) -> bool {
        self.quarantined_at.is_some()
    }
}
