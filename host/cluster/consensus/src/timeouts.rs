//! Raft's timeouts. Each is a multiple of the heartbeat, so one setting scales them together.

use std::time::Duration;

/// The timeouts of one member. They decide how soon a leader counts as lost. Safety does not depend
/// on them, so members with different timeouts may share a group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    /// The interval of heartbeats.
    pub(crate) heartbeat: Duration,
}

impl Timeouts {
    /// The timeouts of a member without a setting.
    pub(crate) const DEFAULT: Self = Self {
        heartbeat: crate::limits::HEARTBEAT,
    };

    /// The shortest wait before an election, after the leader's lease has ended. Another member
    /// stands for election 4.5 to 6 heartbeats after the loss of the leader.
    pub(crate) fn election_min(self) -> Duration {
        self.heartbeat * 3 / 2
    }

    /// How long a member that has heard a leader refuses to elect another. In openraft this is also
    /// the longest wait before an election.
    pub(crate) fn leaders_lease(self) -> Duration {
        self.heartbeat * 3
    }

    /// How often a member checks whether it hears a leader. At this rate it has asked the others
    /// before the shortest election timeout ends.
    pub(crate) fn candidacy_pause(self) -> Duration {
        self.heartbeat / 2
    }

    /// How long a member may take to say whether it hears a leader: by then an election would be
    /// over.
    pub(crate) fn candidacy_answer(self) -> Duration {
        self.heartbeat * 5 / 2
    }

    /// How long a member waits for the result of an election, if that is the `count`th since it last had a leader.
    /// The wait doubles, so that it soon exceeds what the slowest disk and link need.
    pub(crate) fn election_backoff(self, count: u32) -> Duration {
        self.leaders_lease() * (1 << (count.clamp(1, 4) - 1))
    }

    /// How long a member starts no election after a write to its log that `took` so long. The others probably have
    /// such disks too, and a winner syncs twice before its first append.
    pub(crate) fn pause_after_write(self, took: Duration) -> Duration {
        took.min(self.member_silence() / 2) * 3
    }

    /// How long a successor may need until its first append, if a `sync` takes so long. It syncs its vote, its victory
    /// and its first entry. Before that, each side may have to finish a write, and the voters sync their votes.
    pub(crate) fn succession(self, sync: Duration) -> Duration {
        self.member_silence() + self.pause_after_write(sync) * 2
    }

    /// After this long without a message between a leader and its followers, they may have elected another.
    pub(crate) fn quorum_silence(self) -> Duration {
        self.leaders_lease() * 2
    }

    /// An append that takes longer delays the next heartbeat too much, so the following ones are made smaller.
    pub(crate) fn slow_append(self) -> Duration {
        self.heartbeat * 2
    }

    /// How long a read waits for a majority on a member that no longer counts as the leader.
    pub(crate) fn read(self) -> Duration {
        self.heartbeat * 5
    }

    /// How long a member or its disk may be silent before it counts as lost. It is also the timeout of an append and
    /// of a vote. By default it allows two syncs of a second, a round trip of 200 ms and the wait for a heartbeat.
    pub(crate) fn member_silence(self) -> Duration {
        self.heartbeat * 13
    }
}
