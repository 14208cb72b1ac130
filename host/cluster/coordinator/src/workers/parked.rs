//! Lets the proofs of a deep queue wait for each other, because a batch is far cheaper to verify.
//!
//! A parked attempt keeps its lease, but the planner gives its slot, cores and memory to the next task.

use std::time::Duration;

use aureole_ledger::{AttemptRef, Millis, State};

use crate::inner::Inner;
use crate::limits::{PARK_ATTEMPT_MS_MAX, PARK_LEASES_MAX, PARK_MS, PARK_QUEUE_MIN, PARK_SHARE};

/// An attempt whose proof waits for a batch. It is parked until this is dropped.
pub(super) struct ParkedAttempt<'a> {
    inner: &'a Inner,
    attempt: AttemptRef,
    /// How long the proof may wait.
    pub(super) wait: Duration,
}

impl Inner {
    /// Parks an attempt that has reported its proof, if that proof may wait.
    pub(super) fn park(&self, attempt: AttemptRef) -> Option<ParkedAttempt<'_>> {
        let now = self.consensus.now();
        let wait = self.consensus.read(|state| wait(state, attempt, now))?;
        Some(self.park_for(attempt, wait))
    }

    /// Parks an attempt in any case.
    pub(super) fn park_for(&self, attempt: AttemptRef, wait: Duration) -> ParkedAttempt<'_> {
        self.hub.set_parked(attempt, true);
        self.consensus.changes().notify_one();
        ParkedAttempt {
            inner: self,
            attempt,
            wait,
        }
    }
}

impl Drop for ParkedAttempt<'_> {
    fn drop(&mut self) {
        self.inner.hub.set_parked(self.attempt, false);
    }
}

fn wait(state: &State, attempt: AttemptRef, now: Millis) -> Option<Duration> {
    let task = state.task(&attempt.task)?;
    let lease = task.leases().find(|it| it.attempt == attempt.attempt)?;
    let share = lease.leased_at.saturating_sub(task.submitted_at) / PARK_SHARE;
    let may_wait = state.queued_count() >= PARK_QUEUE_MIN
        && share >= *PARK_MS.start()
        && task.deadline.is_none()
        && now.saturating_sub(lease.leased_at) <= PARK_ATTEMPT_MS_MAX
        && state.distrust(&lease.worker).invalid_proofs == 0
        && state.leases_of(&lease.worker).count() <= PARK_LEASES_MAX;
    may_wait.then(|| Duration::from_millis(share.min(*PARK_MS.end())))
}
