//! The attempts whose worker was asked to prove again with stock halo2.
//!
//! An invalid proof of Aureole's own prover may be a defect of that prover, so the first one of an attempt costs
//! neither the attempt nor the worker's trust. Any further one does. This is in the leader's memory only: a new leader
//! forgives once more.

use std::collections::BTreeMap;

use aureole_ledger::{AttemptRef, Digest, TaskId};
use parking_lot::Mutex;

/// The forgiven proof of each running attempt that had one.
#[derive(Debug, Default)]
pub(crate) struct Fallbacks(Mutex<BTreeMap<(TaskId, u32), Digest>>);

// === impl Fallbacks ===

impl Fallbacks {
    /// Whether this invalid proof is the attempt's first. A worker that repeats its report gets the same answer.
    /// Attempts of tasks that `is_running` denies are forgotten.
    pub(crate) fn forgives(
        &self,
        attempt: AttemptRef,
        proof: Digest,
        is_running: impl Fn(&TaskId) -> bool,
    ) -> bool {
        let mut forgiven = self.0.lock();
        forgiven.retain(|(task, _), _| is_running(task));
        *forgiven
            .entry((attempt.task, attempt.attempt))
            .or_insert(proof)
            == proof
    }
}
