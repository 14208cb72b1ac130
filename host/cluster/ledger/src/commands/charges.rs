//! What an attempt without a result costs its tenant.
//!
//! From level 9 on, the tenant pays for all the time that its failed or stopped work took, and its
//! quota pays nothing for the cluster's faults. Before, each attempt cost its estimate at most.

use crate::codes::{Code, Family};
use crate::limits::ATTEMPT_MS_MIN;
use crate::{AttemptRef, Lease, Millis, Problem, State, codes};

/// The level that introduced these rules.
pub(super) const CHARGES_LEVEL: u32 = 9;

/// Failures that another attempt may avoid, but that a plugin or an input can cause at will. Commands
/// depend on this list, so a change needs a new level.
const CAUSED_BY_TASK: [Code; 3] = [
    codes::task::TIMEOUT,
    codes::task::PROVER_CRASHED,
    codes::task::SANDBOX_CRASHED,
];

/// How an attempt without a result is charged.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Charge {
    /// The tenant caused the end. It pays for the attempt's duration, or for the processor time that
    /// the worker reported if that is more.
    Full { processor_ms: u64 },
    /// Another attempt won. The tenant pays the estimate at most.
    Capped,
    /// The cluster caused the end. From level 9 on this is an [`Self::Outage`], and before it is capped.
    Fault,
    /// The attempt lasted as long as any may, because its task is too heavy or its worker hung. The
    /// quota pays nothing, and fair queueing counts the whole duration.
    Overlong,
    /// The quota pays nothing. The attempt still counts in fair queueing, or tasks that keep waiting
    /// would stay ahead of all others.
    Outage,
}

// === impl Charge ===

impl Charge {
    /// The tenant caused the end, and no processor time was reported.
    pub(super) const DURATION: Self = Self::Full { processor_ms: 0 };

    /// Returns the charge for a lease that was taken away.
    pub(super) const fn of_lost(lease: &Lease) -> Self {
        match lease.expires_at.saturating_sub(lease.leased_at) >= ATTEMPT_MS_MIN {
            true => Self::Overlong,
            false => Self::Fault,
        }
    }

    /// Returns the charge for a reported failure. An unknown failure that may be retried is the
    /// cluster's fault.
    pub(super) fn of_failure(problem: &Problem, retryable: bool, processor_ms: u64) -> Self {
        let code = problem.code.as_str();
        let is_tenants = match retryable {
            true => codes::is_among(code, &CAUSED_BY_TASK) || Family::PLUGIN.has(code),
            false => code != codes::task::INPUT_LOST && !Family::NODE.has(code),
        };
        match is_tenants {
            true => Self::Full { processor_ms },
            false => Self::Fault,
        }
    }
}

// === impl State ===

impl State {
    /// Replaces the estimated charge for a running attempt that ends without a result.
    pub(super) fn settle_attempt(&mut self, attempt: AttemptRef, charge: Charge, now: Millis) {
        let Some(task) = self.task(&attempt.task) else {
            return;
        };
        let Some(lease) = task.lease_of(attempt.attempt) else {
            return;
        };
        let (tenant, lease, deadline) = (task.tenant.clone(), lease.clone(), task.deadline);
        let capped = used_until(&lease, now);
        // Time after the lease's end or the task's deadline passed only because no leader acted.
        let end = now.min(lease.expires_at).min(deadline.unwrap_or(now));
        let lasted = end
            .saturating_sub(lease.leased_at)
            .saturating_sub(lease.gap_ms);
        let (share, quota) = match (charge, self.level() >= CHARGES_LEVEL) {
            (Charge::Outage, _) | (Charge::Fault, true) => (capped, 0),
            (Charge::Overlong, true) => (capped.max(lasted), 0),
            (Charge::Full { processor_ms }, true) => {
                let used = capped.max(lasted).max(processor_ms);
                (used, used)
            }
            _ => (capped, capped),
        };
        self.settle_share(&tenant, &lease, share);
        if let Some(usage) = self.usage_mut(&tenant) {
            usage.correct(now, &lease, quota);
        }
    }
}

/// The part of its estimated charge that a lease has had time to use.
fn used_until(lease: &Lease, now: Millis) -> u64 {
    let lasted = now.saturating_sub(lease.leased_at);
    let used = lasted.saturating_mul(u64::from(lease.threads));
    used.min(lease.charge)
}
