//! Raft's timeouts. Each is a multiple of the heartbeat, so one setting scales them together.

use std::time::Duration;

/// The timeouts of one member. They decide how soon a leader counts as lost. Safety does not depend
/// on them, so members with different timeouts may share a group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    /// The interval of heartbeats. It is also openraft's timeout for one append.
    pub(crate) heartbeat: Duration,
}

impl Timeouts {
    /// The timeouts of a member without a setting.
    pub(crate) const DEFAULT: Self = Self {
        heartbeat: crate::limits::HEARTBEAT,
    };

    /// The shortest wait before an election, after the leader's lease has ended. Another member
    /// stands for election 4.5 to 7.5 heartbeats after the loss of the leader, because openraft
    /// checks the clock every one and a half heartbeats.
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

    /// A leader without answers from a majority for this long stops acting as the leader, because
    /// the others may have elected another.
    pub(crate) fn quorum_silence(self) -> Duration {
        self.leaders_lease() * 2
    }

    /// How long a read waits for a majority to confirm the leader: three tries of one heartbeat
    /// each, plus a margin.
    pub(crate) fn read(self) -> Duration {
        self.heartbeat * 5
    }

    /// How recently a member must have answered the leader's heartbeats to count as reachable.
    pub(crate) fn member_silence(self) -> Duration {
        self.heartbeat * 10
    }
}
