//! Handles results with the same proof one after another.
//!
//! The ledger knows whether a proof was already accepted for another task, but only after the first
//! result was applied. So a second result with the same proof waits until the first is decided.
//! This is kept in memory on the leader, which handles all results.

use std::collections::BTreeSet;
use std::sync::Arc;

use aureole_ledger::Digest;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// A lock for each proof whose completion is running. The running completions bound their number.
#[derive(Debug, Default)]
pub(crate) struct ProofLocks {
    taken: Mutex<BTreeSet<Digest>>,
    /// Wakes all waiting tasks when a turn has ended. There are hardly ever any.
    ended: Notify,
}

/// The lock on one proof. Dropping it releases the lock.
#[derive(Debug)]
pub(crate) struct ProofGuard {
    proof_locks: Arc<ProofLocks>,
    proof: Digest,
}

// === impl ProofLocks ===

impl ProofLocks {
    /// Waits until no other completion with the same proof is running, and takes the lock.
    ///
    /// # Cancel safety
    /// A dropped call takes no lock.
    pub(crate) async fn take(self: &Arc<Self>, proof: Digest) -> ProofGuard {
        loop {
            // Created before the check, so that a release in between is not missed.
            let ended = self.ended.notified();
            if self.taken.lock().insert(proof) {
                let proof_locks = Arc::clone(self);
                return ProofGuard { proof_locks, proof };
            }
            ended.await;
        }
    }
}

// === impl ProofGuard ===

impl Drop for ProofGuard {
    fn drop(&mut self) {
        self.proof_locks.taken.lock().remove(&self.proof);
        self.proof_locks.ended.notify_waiters();
    }
}
