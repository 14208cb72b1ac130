//! Bounds the processor time that a worker reports.

use aureole_ledger::{AttemptRef, BILL_LEVEL, WorkerId};

use crate::inner::Inner;

// === impl Inner ===

impl Inner {
    /// Returns the processor time to bill for an attempt: what its worker claims, but at most what the
    /// worker's cores can have done since the lease began. `None` while some members run an earlier
    /// build, which would stop at a command with the time.
    pub(super) fn billable(
        &self,
        worker: &WorkerId,
        AttemptRef { task, attempt }: AttemptRef,
        claimed_ms: Option<u64>,
    ) -> Option<u64> {
        let claimed_ms = claimed_ms?;
        let (leased_at, threads) = self.consensus.read(|state| {
            let lease = state.task(&task)?.lease_of(attempt)?;
            (state.level() >= BILL_LEVEL).then_some((lease.leased_at, lease.threads))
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
