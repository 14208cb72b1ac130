//! The faults of a member that its process reports in health checks.

use super::Coordinator;
use crate::speed::{SlowPart, Speeds};

impl Coordinator {
    /// Returns the slow parts of this member, and of the voters that answer it.
    pub fn slow_parts(&self) -> Vec<SlowPart> {
        let mut reports = self.speeds().others();
        reports.insert(self.id(), self.speeds().report());
        reports
            .into_iter()
            .flat_map(|(id, report)| report.slow_parts(Some(id)))
            .collect()
    }

    pub(crate) fn speeds(&self) -> &Speeds {
        &self.inner.group.fitness.speeds
    }

    /// Says whether this member's disk hangs.
    pub fn disk_hangs(&self) -> bool {
        self.inner.group.fitness.disk_hangs()
    }

    /// Says whether Raft waits for the disk, so that this member learns nothing about the leader.
    pub fn is_stalled(&self) -> bool {
        *self.inner.group.is_stalled.borrow()
    }

    /// Says whether this member has needed a verifier, and still cannot start one.
    pub fn lacks_verifier(&self) -> bool {
        self.inner.group.fitness.verifier_down().is_some()
    }
}
