//! Workers that delivered invalid proofs.

use minicbor::{Decode, Encode};

use crate::Millis;

/// A worker's record of invalid proofs and quarantine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct TrustRecord {
    /// The number of the worker's proofs that did not verify.
    #[n(0)]
    pub invalid_proofs: u32,
    /// When the quarantine began. The worker gets no leases until an operator lifts it.
    #[n(1)]
    pub quarantined_at: Option<Millis>,
}

// === impl TrustRecord ===

impl TrustRecord {
    /// Says whether the worker is in quarantine.
    pub const fn is_quarantined(&self) -> bool {
        self.quarantined_at.is_some()
    }
}
