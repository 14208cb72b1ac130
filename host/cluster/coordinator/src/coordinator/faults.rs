//! The faults of a member that its process reports in health checks.

use super::Coordinator;
use crate::outcomes::{Trouble, Work};
use crate::speed::{SlowPart, Speeds};
use crate::trials::LeaderVerdict;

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

    /// Begins a piece of work by which this leader is judged. It may take longer for each byte that it moves.
    pub fn begin_work(&self, kind: Trouble, bytes: u64) -> Work {
        let outcomes = &self.inner.group.fitness.outcomes;
        outcomes.begin(kind, u32::try_from(bytes).unwrap_or(u32::MAX))
    }

    /// Notes that a worker or a gateway gets no answer from an address, if another member leads there.
    pub fn note_unreachable(&self, address: &str) {
        let (group, leader) = (&self.inner.group, self.inner.leader.now());
        if leader.is_some_and(|leader| leader.address == address && leader.id != self.id()) {
            group.fitness.trials.complain(group.term());
        }
    }

    /// Returns this leader's lasting trouble, or that of a leader which has recently handed over.
    pub fn leader_verdict(&self) -> Option<LeaderVerdict> {
        self.inner.group.fitness.trials.verdict()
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
