//! Failures of the cluster's own storage. They say nothing about a task, so the task waits for the
//! repair, until its deadline.

use crate::codes;
use crate::{Attempt, Problem};

/// The part of the storage that failed an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The object store or a disk failed.
    Storage,
    /// A disk is full.
    DiskFull,
    /// Too few coordinators stored a blob.
    NoMajority,
    /// The key of the input could not be read.
    Vault,
}

// === impl Outage ===

impl Outage {
    /// Below this level, an outage is a strike against the task.
    pub(crate) const LEVEL: u32 = 8;

    /// Recognises an outage. Commands depend on this list, so a change needs a new level.
    pub fn of(problem: &Problem) -> Option<Self> {
        let outages = [
            (codes::node::STORAGE, Self::Storage),
            (codes::node::DISK_FULL, Self::DiskFull),
            (codes::node::NO_MAJORITY, Self::NoMajority),
            (codes::node::INPUT_KEY, Self::Vault),
        ];
        let found = outages.into_iter().find(|(code, _)| problem.code == *code);
        found.map(|(_, outage)| outage)
    }
}

// === impl Attempt ===

impl Attempt {
    /// Returns the outage that ended this attempt.
    pub fn outage(&self) -> Option<Outage> {
        self.problem.as_ref().and_then(Outage::of)
    }
}
