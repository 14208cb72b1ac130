//! Tells consensus whether the storage and the verifier work, so that it can hand leadership to a better member,
//! and what this member has, so that it can change the voters safely.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use async_trait::async_trait;
use aureole_consensus::{Holdings, Inventory};
use aureole_leadership::{HealthFault, LeaderParts, StorageReport};
use aureole_protocol::internal::v1::Recount;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::blobs::{Counter, Upkeep};
use crate::limits::VERIFIER_RETRY;
use crate::verify::{SharedVerifier, VerifyError};

/// The state of the parts that a leader needs beside Raft.
#[derive(Debug)]
pub(crate) struct Parts {
    /// The counters of this member's disk upkeep. Set when the upkeep starts.
    upkeep: OnceLock<(watch::Receiver<Upkeep>, Counter)>,
    /// Set while this member's copy of the history is not whole: the tasks that it has fetched.
    pub(crate) fetched_tasks: Mutex<Option<u64>>,
    /// Weak, because Raft's services may outlive the coordinator, and must not keep its verifier's processes.
    verifier: Weak<SharedVerifier>,
    /// Since when no verifier can be started.
    verifier_down: Mutex<Option<Instant>>,
}

impl Parts {
    pub(crate) fn new(verifier: &Arc<SharedVerifier>) -> Self {
        Self {
            upkeep: OnceLock::new(),
            fetched_tasks: Mutex::default(),
            verifier: Arc::downgrade(verifier),
            verifier_down: Mutex::default(),
        }
    }

    /// Only the first call counts.
    pub(crate) fn attach_upkeep(&self, upkeep: watch::Receiver<Upkeep>, counter: Counter) {
        let _ = self.upkeep.set((upkeep, counter));
    }

    pub(crate) fn upkeep(&self) -> Option<Upkeep> {
        self.upkeep.get().map(|(upkeep, _)| *upkeep.borrow())
    }

    /// Returns for how long no verifier could be started.
    pub(crate) fn verifier_down(&self) -> Option<Duration> {
        self.verifier_down.lock().map(|since| since.elapsed())
    }

    /// Returns whether a verifier can be started. If not, it is tried again in the background until it starts.
    pub(crate) async fn verifier_starts(self: &Arc<Self>) -> bool {
        let Some(verifier) = self.verifier.upgrade().filter(|_| !self.lacks_verifier()) else {
            return false;
        };
        let Err(VerifyError { reason }) = verifier.check().await else {
            return true;
        };
        let mut down = self.verifier_down.lock();
        if down.is_none() {
            *down = Some(Instant::now());
            tracing::error!(reason, "{}", HealthFault::Verifier);
            tokio::spawn(Arc::clone(self).await_verifier());
        }
        false
    }

    /// Ends when the verifier starts, or the coordinator is gone.
    async fn await_verifier(self: Arc<Self>) {
        loop {
            sleep(VERIFIER_RETRY).await;
            let Some(verifier) = self.verifier.upgrade() else {
                return;
            };
            if verifier.check().await.is_ok() {
                tracing::info!("the verifier starts again");
                *self.verifier_down.lock() = None;
                return;
            }
        }
    }
}

#[async_trait]
impl Inventory for Parts {
    async fn holdings(&self, recount: Recount) -> Holdings {
        let lacking = match self.upkeep.get() {
            Some((_, counter)) => counter.lacking(recount).await,
            None => Some(0),
        };
        Holdings {
            lacking,
            fetched_tasks: *self.fetched_tasks.lock(),
        }
    }
}

impl LeaderParts for Parts {
    fn storage(&self) -> StorageReport {
        let report = |upkeep: Upkeep| StorageReport {
            fault: upkeep.fault,
            lacks: upkeep.lacks(),
            lost: upkeep.lost(),
        };
        self.upkeep().map(report).unwrap_or_default()
    }

    fn lacks_verifier(&self) -> bool {
        self.verifier_down.lock().is_some()
    }

    fn test_verifier(self: Arc<Self>) {
        tokio::spawn(async move { self.verifier_starts().await });
    }
}
