//! Finds out whether this member could work as the leader, and puts its report together.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::outcomes::Outcomes;
use super::speed::Speeds;
use crate::blobs::UpkeepWatch;
use crate::leadership::limits::{REFUSAL_ROUNDS, ROUND};
use crate::leadership::reason::{HealthFault, LeaderVerdict};
use crate::leadership::report::Report;
use crate::verify::{SharedVerifier, VerifyError};

/// The state of the parts that a leader needs.
#[derive(Debug, Default)]
pub(crate) struct MemberHealth {
    disk_hangs: Arc<AtomicBool>,
    is_blocked: AtomicBool,
    is_nearly_full: AtomicBool,
    /// For how many more rounds a refused write counts.
    refusal_rounds: AtomicU32,
    /// Since when no verifier can be started.
    verifier_down: Mutex<Option<Instant>>,
    published: Mutex<Published>,
    pub(crate) upkeep: UpkeepWatch,
    pub(crate) speeds: Speeds,
    pub(crate) outcomes: Outcomes,
}

/// What the policy said in its last round.
#[derive(Debug, Default)]
struct Published {
    /// Its part of this member's report.
    report: Report,
    verdict: Option<LeaderVerdict>,
}

// === impl MemberHealth ===

impl MemberHealth {
    pub(crate) fn new(disk_hangs: Arc<AtomicBool>, speeds: Speeds) -> Self {
        Self {
            disk_hangs,
            speeds,
            ..Self::default()
        }
    }

    /// Returns why this member could not work as the leader.
    fn fault(&self) -> Option<HealthFault> {
        let storage = self.upkeep.get().and_then(|upkeep| upkeep.borrow().fault);
        if self.disk_hangs() {
            Some(HealthFault::DiskHangs)
        } else if self.is_blocked.load(Ordering::Relaxed) {
            Some(HealthFault::Blocked)
        } else if self.verifier_down().is_some() {
            Some(HealthFault::Verifier)
        } else if let Some(fault) = storage {
            Some(HealthFault::Storage(fault))
        } else {
            let was_refused = self.refusal_rounds.load(Ordering::Relaxed) > 0;
            was_refused.then_some(HealthFault::WriteRefused)
        }
    }

    /// Returns what this member tells the others.
    pub(crate) fn report(&self) -> Report {
        let mut report = self.published.lock().report.clone();
        report.speed = self.speeds.report();
        report.standing.hears = self.speeds.others().len();
        report.standing.lacks = self.upkeep.get().and_then(|upkeep| upkeep.borrow().lacks());
        report.condition.latest = self.speeds.latest();
        report.condition.is_nearly_full = self.is_nearly_full.load(Ordering::Relaxed);
        report.condition.fault = self.fault();
        report.is_unfit = report.condition.fault.is_some();
        report
    }

    /// Returns what the check `leader` says.
    pub(crate) fn verdict(&self) -> Option<LeaderVerdict> {
        self.published.lock().verdict
    }

    pub(in crate::leadership) fn publish(&self, report: Report, verdict: Option<LeaderVerdict>) {
        *self.published.lock() = Published { report, verdict };
    }

    pub(in crate::leadership) fn end_round(&self, is_blocked: bool) {
        self.is_blocked.store(is_blocked, Ordering::Relaxed);
        // Only this call lowers the count, so it cannot fall below zero.
        if self.refusal_rounds.load(Ordering::Relaxed) > 0 {
            self.refusal_rounds.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// Notes that this member's disk had no room for a write.
    pub(crate) fn note_disk_full(&self) {
        self.refusal_rounds.store(REFUSAL_ROUNDS, Ordering::Relaxed);
    }

    pub(crate) fn set_nearly_full(&self, is_nearly_full: bool) {
        self.is_nearly_full.store(is_nearly_full, Ordering::Relaxed);
    }

    /// Returns whether an attempt could succeed. If not, leases would only use up their tasks' attempts.
    pub(crate) fn may_lease(&self) -> bool {
        !self.disk_hangs() && self.verifier_down().is_none()
    }

    pub(crate) fn disk_hangs(&self) -> bool {
        self.disk_hangs.load(Ordering::Relaxed)
    }

    /// Returns for how long no verifier could be started.
    pub(crate) fn verifier_down(&self) -> Option<Duration> {
        self.verifier_down.lock().map(|since| since.elapsed())
    }

    /// Returns whether a verifier can be started. If not, it is tried again in the background until it starts.
    pub(crate) async fn verifier_starts(self: &Arc<Self>, verifier: &Arc<SharedVerifier>) -> bool {
        if self.verifier_down().is_some() {
            return false;
        }
        let Err(VerifyError { reason }) = verifier.check().await else {
            return true;
        };
        let mut down = self.verifier_down.lock();
        if down.is_none() {
            *down = Some(Instant::now());
            tracing::error!(reason, "{}", HealthFault::Verifier);
            tokio::spawn(Arc::clone(self).await_verifier(Arc::clone(verifier)));
        }
        false
    }

    async fn await_verifier(self: Arc<Self>, verifier: Arc<SharedVerifier>) {
        // The last reference means that the coordinator is gone.
        while Arc::strong_count(&self) > 1 {
            sleep(ROUND).await;
            if verifier.check().await.is_ok() {
                tracing::info!("the verifier starts again");
                *self.verifier_down.lock() = None;
                return;
            }
        }
    }
}
