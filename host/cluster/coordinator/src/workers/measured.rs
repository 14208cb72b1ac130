//! Bounds the times that a worker reports for the bill.

use aureole_ledger::{AttemptRef, Completion, Stage, WorkerId};

use super::complete::Reported;
use crate::inner::Inner;

// === impl Inner ===

impl Inner {
    /// Returns the microseconds that a proof took on a GPU, but at most those since its lease began. `None` for other
    /// results.
    pub(super) fn time_on_gpu(&self, reported: &Reported) -> Option<u64> {
        let is_from_gpu =
            reported.on_gpu && matches!(reported.completion, Completion::Proved { .. });
        let claimed = reported
            .timings
            .get(&Stage::Prove)
            .filter(|_| is_from_gpu)?;
        let AttemptRef { task, attempt } = reported.attempt;
        let leased_at = self.consensus.read(|state| {
            let lease = state.task(&task)?.lease_of(attempt)?;
            Some(lease.leased_at)
        })?;
        let lasted_ms = self.consensus.now().saturating_sub(leased_at);
        Some(lasted_ms.saturating_mul(1000).min(*claimed))
    }

    /// Returns the processor time to bill for an attempt: what its worker claims, but at most what the
    /// worker's cores can have done since the lease began.
    pub(super) fn billable(
        &self,
        worker: &WorkerId,
        AttemptRef { task, attempt }: AttemptRef,
        claimed_ms: Option<u64>,
    ) -> Option<u64> {
        let claimed_ms = claimed_ms?;
        let (leased_at, threads) = self.consensus.read(|state| {
            let lease = state.task(&task)?.lease_of(attempt)?;
            Some((lease.leased_at, lease.threads))
        })?;
        // An attempt may use its worker's idle cores, and its plugin runs beside the prover's threads.
        let cores = u64::from(self.hub.cores_of(worker).unwrap_or(threads)) + 1;
        let lasted_ms = self.consensus.now().saturating_sub(leased_at);
        let most_ms = lasted_ms.saturating_mul(cores);
        if claimed_ms > most_ms {
            tracing::warn!(%task, attempt, %worker, claimed_ms, most_ms,
                "a worker reported more processor time than its cores allow");
        }
        Some(claimed_ms.min(most_ms))
    }
}
