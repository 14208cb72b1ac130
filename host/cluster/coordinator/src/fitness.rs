//! Finds out whether this member could work as the leader, and makes a leader that cannot hand over.
//!
//! Raft notices only a leader that is silent. One whose disk hangs or whose verifier does not start still sends
//! heartbeats. It hands over only to a member that reports no such fault, so a fault that all members share, such as a
//! busy disk or a failed object store, causes no change of leader.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{Instant, sleep};

use crate::blobs::{StorageFault, UpkeepWatch};
use crate::group::Group;
use crate::limits::FITNESS_EVERY;
use crate::outcomes::Outcomes;
use crate::speed::Speeds;
use crate::trials::Trials;
use crate::verify::{SharedVerifier, VerifyError};

/// A member adds this header to its answer to `Hello` while it could not work as the leader.
pub(crate) const UNFIT_HEADER: &str = "aureole-unfit";

/// Why a member could not work as the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HealthFault {
    DiskHangs,
    /// The threads that serve workers and gateways run no task. Raft has a thread of its own.
    Blocked,
    Verifier,
    Storage(StorageFault),
}

/// The state of the parts that a leader needs.
#[derive(Debug, Default)]
pub(crate) struct MemberHealth {
    disk_hangs: Arc<AtomicBool>,
    is_blocked: AtomicBool,
    /// Since when no verifier can be started.
    verifier_down: Mutex<Option<Instant>>,
    pub(crate) upkeep: UpkeepWatch,
    pub(crate) speeds: Speeds,
    pub(crate) outcomes: Outcomes,
    pub(crate) trials: Trials,
}

impl fmt::Display for HealthFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DiskHangs => f.write_str("the coordinator's disk hangs"),
            Self::Blocked => f.write_str("the threads that serve requests are blocked"),
            Self::Verifier => f.write_str("the coordinator cannot start its verifier"),
            Self::Storage(fault) => fault.fmt(f),
        }
    }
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
    pub(crate) fn unfit(&self) -> Option<HealthFault> {
        if self.disk_hangs() {
            Some(HealthFault::DiskHangs)
        } else if self.is_blocked.load(Ordering::Relaxed) {
            Some(HealthFault::Blocked)
        } else if self.verifier_down().is_some() {
            Some(HealthFault::Verifier)
        } else {
            self.upkeep.get()?.borrow().fault.map(HealthFault::Storage)
        }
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
        self.verifier().map(|since| since.elapsed())
    }

    fn verifier(&self) -> MutexGuard<'_, Option<Instant>> {
        self.verifier_down
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a verifier can be started. If not, it is tried again in the background until it starts.
    pub(crate) async fn verifier_starts(self: &Arc<Self>, verifier: &Arc<SharedVerifier>) -> bool {
        if self.verifier_down().is_some() {
            return false;
        }
        let Err(VerifyError { reason }) = verifier.check().await else {
            return true;
        };
        let mut down = self.verifier();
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
            sleep(FITNESS_EVERY).await;
            if verifier.check().await.is_ok() {
                tracing::info!("the verifier starts again");
                *self.verifier() = None;
                return;
            }
        }
    }
}

/// Hands leadership over whenever this member leads and cannot work, until it stops. Must run on Raft's runtime;
/// `serving` is the runtime of everything else.
///
/// Times are counted in checks, so that a pause of the whole process does not count.
pub(crate) async fn hand_over_when_unfit(group: Arc<Group>, serving: Handle, limit: Duration) {
    let (fitness, metrics) = (&group.fitness, group.raft.metrics());
    let mut ping = serving.spawn(async {});
    let (mut blocked, mut lasted) = (Duration::ZERO, Duration::ZERO);
    while metrics.borrow().running_state.is_ok() {
        sleep(FITNESS_EVERY).await;
        blocked += FITNESS_EVERY;
        if ping.is_finished() {
            (ping, blocked) = (serving.spawn(async {}), Duration::ZERO);
        }
        let is_blocked = blocked >= limit;
        fitness.is_blocked.store(is_blocked, Ordering::Relaxed);
        let Some(unfit) = fitness.unfit() else {
            lasted = Duration::ZERO;
            continue;
        };
        lasted += FITNESS_EVERY;
        let is_due = match unfit {
            // The others test their disks four times in `limit`, and may be about to find the same.
            HealthFault::DiskHangs => lasted > FITNESS_EVERY + limit / 4,
            // One failed test is not worth a change of leader.
            HealthFault::Storage(_) => lasted >= limit,
            HealthFault::Blocked | HealthFault::Verifier => true,
        };
        if is_due
            && group.leads()
            && let Some(id) = group.fit_heir().await
        {
            group.hand_over(id, &unfit.to_string()).await;
        }
    }
}
