//! The kinds of faults, and which of them may be there at the same time.

use crate::faults::FaultCounts;

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The leader is killed.
    KillLeader,
    /// A coordinator that does not lead is killed.
    KillFollower,
    /// A worker is killed.
    KillWorker,
    /// All workers are killed.
    KillWorkers,
    /// Any process ends on request.
    Restart,
    /// The leader stands still.
    PauseLeader,
    /// A worker stands still.
    PauseWorker,
    /// Syncs take long on one coordinator.
    SlowDisk,
    /// Syncs take long on all coordinators.
    SlowDisks,
    /// The links between all coordinators are slow.
    SlowLinks,
    /// Syncs do not return on the leader.
    HangLeaderDisk,
    /// Syncs do not return on a follower.
    HangFollowerDisk,
    /// Syncs do not return on a worker.
    HangWorkerDisk,
    /// A worker's child processes stand still.
    HangProvers,
    /// The leader's child processes stand still.
    HangVerifier,
    /// Writes fail on one coordinator.
    FullDisk,
    /// Syncs fail on one coordinator.
    FailingDisk,
    /// One coordinator's clock jumps.
    ClockJump,
    /// A coordinator is killed, and its disk is gone.
    LoseDisk,
    /// The power fails for all coordinators at once: what they had not synced is gone.
    PowerCut,
    /// A bit flips in a coordinator's log while it is down: it refuses to start.
    RotLog,
    /// A bit flips in a proof on a coordinator's disk while it is down: it serves it whole.
    RotProof,
    /// A coordinator that runs is removed from the group, and added again.
    Remove,
    /// Another coordinator is made the leader.
    HandOver,
    /// The leader is cut off from all.
    CutLeader,
    /// A follower is cut off from all.
    CutFollower,
    /// A worker is cut off from all.
    CutWorker,
    /// What one coordinator sends does not reach one other.
    CutOneWay,
}

/// Whom a fault may cost the cluster while it lasts. Two faults meet only when they cost different
/// ones, so that a majority of the coordinators is always there, but for a power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cost {
    /// Workers.
    Workers,
    /// No process is lost: a coordinator keeps running, slower or with a wrong clock.
    Nobody,
    /// A coordinator, or a moment without a leader; a power cut, all of them.
    Coordinator,
}

// === impl Kind ===

impl Kind {
    /// Every kind.
    pub const ALL: [Self; 28] = [
        Self::KillLeader,
        Self::KillFollower,
        Self::KillWorker,
        Self::KillWorkers,
        Self::Restart,
        Self::PauseLeader,
        Self::PauseWorker,
        Self::SlowDisk,
        Self::SlowDisks,
        Self::SlowLinks,
        Self::HangLeaderDisk,
        Self::HangFollowerDisk,
        Self::HangWorkerDisk,
        Self::HangProvers,
        Self::HangVerifier,
        Self::FullDisk,
        Self::FailingDisk,
        Self::ClockJump,
        Self::LoseDisk,
        Self::PowerCut,
        Self::RotLog,
        Self::RotProof,
        Self::Remove,
        Self::HandOver,
        Self::CutLeader,
        Self::CutFollower,
        Self::CutWorker,
        Self::CutOneWay,
    ];

    /// In words.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::KillLeader => "kill the leader",
            Self::KillFollower => "kill a follower",
            Self::KillWorker => "kill a worker",
            Self::KillWorkers => "kill all workers",
            Self::Restart => "restart a process",
            Self::PauseLeader => "pause the leader",
            Self::PauseWorker => "pause a worker",
            Self::SlowDisk => "slow a coordinator's disk",
            Self::SlowDisks => "slow all coordinators' disks",
            Self::SlowLinks => "slow all coordinators' links",
            Self::HangLeaderDisk => "hang the leader's disk",
            Self::HangFollowerDisk => "hang a follower's disk",
            Self::HangWorkerDisk => "hang a worker's disk",
            Self::HangProvers => "hang a worker's children",
            Self::HangVerifier => "hang the leader's verifier",
            Self::FullDisk => "fill a coordinator's disk",
            Self::FailingDisk => "break a coordinator's syncs",
            Self::ClockJump => "jump a coordinator's clock",
            Self::LoseDisk => "lose a coordinator's disk",
            Self::PowerCut => "cut the coordinators' power",
            Self::RotLog => "flip a bit in a log",
            Self::RotProof => "flip a bit in a proof",
            Self::Remove => "remove a coordinator",
            Self::HandOver => "hand the leadership over",
            Self::CutLeader => "cut the leader off",
            Self::CutFollower => "cut a follower off",
            Self::CutWorker => "cut a worker off",
            Self::CutOneWay => "cut one way between coordinators",
        }
    }

    /// Whom it costs the cluster.
    pub(super) const fn cost(self) -> Cost {
        match self {
            Self::KillWorker
            | Self::KillWorkers
            | Self::PauseWorker
            | Self::CutWorker
            | Self::HangWorkerDisk
            | Self::HangProvers => Cost::Workers,
            Self::SlowDisk
            | Self::SlowDisks
            | Self::SlowLinks
            | Self::ClockJump
            | Self::HangVerifier => Cost::Nobody,
            Self::KillLeader
            | Self::KillFollower
            | Self::Restart
            | Self::PauseLeader
            | Self::HangLeaderDisk
            | Self::HangFollowerDisk
            | Self::FullDisk
            | Self::FailingDisk
            | Self::LoseDisk
            | Self::PowerCut
            | Self::RotLog
            | Self::RotProof
            | Self::Remove
            | Self::HandOver
            | Self::CutLeader
            | Self::CutFollower
            | Self::CutOneWay => Cost::Coordinator,
        }
    }

    /// Whether its coordinator comes back with an empty disk. Another disk may be lost only when this
    /// one has everything again.
    pub(super) const fn empties_a_disk(self) -> bool {
        matches!(self, Self::LoseDisk | Self::RotLog | Self::Remove)
    }

    /// How often what it makes has happened, and what that is; nothing for a kind that is seen
    /// otherwise.
    pub(super) const fn counted(self, happened: &FaultCounts) -> Option<(u64, &'static str)> {
        match self {
            Self::SlowDisk | Self::SlowDisks => Some((happened.syncs_delayed, "slow syncs")),
            Self::HangLeaderDisk | Self::HangFollowerDisk | Self::HangWorkerDisk => {
                Some((happened.syncs_delayed, "hanging syncs"))
            }
            Self::FullDisk => Some((happened.writes_failed, "refused writes")),
            Self::FailingDisk => Some((happened.syncs_failed, "failed syncs")),
            Self::ClockJump => Some((happened.clocks_shifted, "wrong looks at the clock")),
            _ => None,
        }
    }

    /// Whether it needs hosts of their own.
    #[must_use]
    pub const fn is_network(self) -> bool {
        matches!(
            self,
            Self::CutLeader
                | Self::CutFollower
                | Self::CutWorker
                | Self::CutOneWay
                | Self::SlowLinks
        )
    }
}
