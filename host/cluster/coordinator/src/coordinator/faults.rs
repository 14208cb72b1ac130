//! The faults of a member: what its process reports to it, and shows in health checks.

use aureole_leadership::{
    CallerKind, LeaderParts as _, LeaderVerdict, MemberHealth, SlowPart, Speeds, Trouble, Work,
};

use super::Coordinator;

impl Coordinator {
    /// Returns the slow parts of this member, and of the voters that answer it.
    pub fn slow_parts(&self) -> Vec<SlowPart> {
        self.speeds().slow_parts_of_all(self.id())
    }

    /// Begins a piece of work by which this leader is judged. It may take longer for each byte that it moves.
    pub fn begin_work(&self, kind: Trouble, bytes: u64) -> Work {
        self.health()
            .begin_work(kind, u32::try_from(bytes).unwrap_or(u32::MAX))
    }

    /// Notes that a gateway gets no answer from an address, if another member leads there.
    pub fn note_unreachable(&self, address: &str) {
        self.note_complaint(CallerKind::Gateway, address);
    }

    /// Notes a worker's call, with the addresses from which that worker gets no answer.
    pub fn note_worker_call<'a>(&self, unreachable: impl Iterator<Item = &'a str>) {
        self.health().note_served(CallerKind::Worker);
        for address in unreachable {
            self.note_complaint(CallerKind::Worker, address);
        }
    }

    fn note_complaint(&self, kind: CallerKind, address: &str) {
        let leader = self.inner.consensus.leader().now();
        if leader.is_some_and(|leader| leader.address == address && leader.id != self.id()) {
            self.health().note_complaint(kind);
        }
    }

    /// Notes that this member has answered a client's request. Such answers count against the gateways' complaints.
    pub fn note_request_served(&self) {
        self.health().note_served(CallerKind::Gateway);
    }

    /// Notes that this member's disk had no room for a write. It counts as unfit to lead for a few seconds.
    pub fn note_disk_full(&self) {
        self.health().note_disk_full();
    }

    /// Notes that this member's copy of the history is not known to be whole, and how many tasks it has fetched. No
    /// change of the voters relies on it meanwhile. `None` ends that.
    pub fn note_history_fetched(&self, tasks: Option<u64>) {
        *self.inner.parts.fetched_tasks.lock() = tasks;
    }

    /// Notes whether this member's copy of the history is unfit for reads. It counts as unfit to lead meanwhile.
    pub fn set_lacks_history(&self, lacks: bool) {
        self.health().set_lacks_history(lacks);
    }

    /// Returns why this leader works badly and stays, or why an earlier one has recently handed over.
    pub fn leader_verdict(&self) -> Option<LeaderVerdict> {
        self.health().verdict()
    }

    pub(crate) fn health(&self) -> &MemberHealth {
        self.inner.consensus.health()
    }

    pub(crate) fn speeds(&self) -> &Speeds {
        self.health().speeds()
    }

    /// Says whether this member's disk hangs.
    pub fn disk_hangs(&self) -> bool {
        self.health().disk_hangs()
    }

    /// Says whether Raft waits for the disk, so that this member learns nothing about the leader.
    pub fn is_stalled(&self) -> bool {
        self.inner.consensus.is_stalled()
    }

    /// Says whether this member has needed a verifier, and still cannot start one.
    pub fn lacks_verifier(&self) -> bool {
        self.inner.parts.lacks_verifier()
    }
}
