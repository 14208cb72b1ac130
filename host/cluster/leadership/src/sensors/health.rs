//! Finds out whether this member could work as the leader, and puts its report together.

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use super::outcomes::{Outcomes, Work};
use super::speed::Speeds;
use crate::evidence::CallerKind;
use crate::limits::REFUSAL_ROUNDS;
use crate::reason::{HealthFault, LeaderVerdict, StorageFault, Trouble};
use crate::report::Report;

/// The parts of a process that a leader needs beside Raft. Raft's thread calls these methods, so they must not block.
pub trait LeaderParts: Debug + Send + Sync {
    /// Returns the state of the storage of blobs and keys.
    fn storage(&self) -> StorageReport;

    /// Says whether a verifier was needed, and still cannot be started.
    fn lacks_verifier(&self) -> bool;

    /// Tries to start a verifier in the background, so that [`Self::lacks_verifier`] shows a fault.
    fn test_verifier(self: Arc<Self>);
}

/// The state of a member's storage of blobs and keys.
#[derive(Clone, Copy, Debug, Default)]
pub struct StorageReport {
    /// The part that fails now.
    pub fault: Option<StorageFault>,
    /// How many blobs and keys the member lacks, once it has counted them.
    pub lacks: Option<u64>,
    /// How many of those blobs no member has.
    pub lost: Option<u64>,
}

/// The state of the parts that a leader needs.
#[derive(Debug, Default)]
pub struct MemberHealth {
    disk_hangs: Arc<AtomicBool>,
    is_blocked: AtomicBool,
    is_nearly_full: AtomicBool,
    lacks_history: AtomicBool,
    /// For how many more rounds a refused write counts.
    refusal_rounds: AtomicU32,
    published: Mutex<Published>,
    parts: OnceLock<Arc<dyn LeaderParts>>,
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
    /// Makes the sensors. The process sets `disk_hangs`, and may add its own times to `speeds`.
    pub fn new(disk_hangs: Arc<AtomicBool>, speeds: Speeds) -> Self {
        Self {
            disk_hangs,
            speeds,
            ..Self::default()
        }
    }

    /// Adds the state of the process's other parts. Only the first call counts.
    pub fn attach(&self, parts: Arc<dyn LeaderParts>) {
        let _ = self.parts.set(parts);
    }

    /// Returns the state of this member's storage.
    pub fn storage(&self) -> StorageReport {
        self.parts
            .get()
            .map(|parts| parts.storage())
            .unwrap_or_default()
    }

    pub(crate) fn test_verifier(&self) {
        if let Some(parts) = self.parts.get() {
            Arc::clone(parts).test_verifier();
        }
    }

    /// Returns why this member could not work as the leader.
    fn fault(&self) -> Option<HealthFault> {
        let storage = self.storage().fault;
        if self.disk_hangs() {
            Some(HealthFault::DiskHangs)
        } else if self.is_blocked.load(Ordering::Relaxed) {
            Some(HealthFault::Blocked)
        } else if self.parts.get().is_some_and(|parts| parts.lacks_verifier()) {
            Some(HealthFault::Verifier)
        } else if let Some(fault) = storage {
            Some(HealthFault::Storage(fault))
        } else if self.lacks_history.load(Ordering::Relaxed) {
            Some(HealthFault::History)
        } else {
            let was_refused = self.refusal_rounds.load(Ordering::Relaxed) > 0;
            was_refused.then_some(HealthFault::WriteRefused)
        }
    }

    /// Returns what this member tells the others.
    pub fn report(&self) -> Report {
        let mut report = self.published.lock().report.clone();
        report.speed = self.speeds.report();
        report.standing.hears = self.speeds.others().len();
        report.standing.lacks = self.storage().lacks;
        report.condition.latest = self.speeds.latest();
        report.condition.is_nearly_full = self.is_nearly_full.load(Ordering::Relaxed);
        report.condition.fault = self.fault();
        report.is_unfit = report.condition.fault.is_some();
        report
    }

    /// Returns what the check `leader` says.
    pub fn verdict(&self) -> Option<LeaderVerdict> {
        self.published.lock().verdict
    }

    pub(crate) fn publish(&self, report: Report, verdict: Option<LeaderVerdict>) {
        *self.published.lock() = Published { report, verdict };
    }

    pub(crate) fn end_round(&self, is_blocked: bool) {
        self.is_blocked.store(is_blocked, Ordering::Relaxed);
        // Only this call lowers the count, so it cannot fall below zero.
        if self.refusal_rounds.load(Ordering::Relaxed) > 0 {
            self.refusal_rounds.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// Notes that this member's disk had no room for a write.
    pub fn note_disk_full(&self) {
        self.refusal_rounds.store(REFUSAL_ROUNDS, Ordering::Relaxed);
    }

    /// Notes whether this member's disk is near its reserve, which makes it a worse successor.
    pub fn set_nearly_full(&self, is_nearly_full: bool) {
        self.is_nearly_full.store(is_nearly_full, Ordering::Relaxed);
    }

    /// Notes whether this member's copy of the history is unfit for reads, beyond the moment that a batch takes.
    pub fn set_lacks_history(&self, lacks: bool) {
        self.lacks_history.store(lacks, Ordering::Relaxed);
    }

    /// Says whether this member's disk hangs.
    pub fn disk_hangs(&self) -> bool {
        self.disk_hangs.load(Ordering::Relaxed)
    }

    /// Returns this member's recent times, and the other members' reports.
    pub fn speeds(&self) -> &Speeds {
        &self.speeds
    }

    /// Begins a piece of the leader's work that moves so many bytes.
    pub fn begin_work(&self, kind: Trouble, bytes: u32) -> Work {
        self.outcomes.begin(kind, bytes)
    }

    /// Counts a call that this member has served.
    pub fn note_served(&self, kind: CallerKind) {
        self.outcomes.note_served(kind);
    }

    /// Counts a call which says that its sender cannot reach the leader.
    pub fn note_complaint(&self, kind: CallerKind) {
        self.outcomes.note_complaint(kind);
    }
}
