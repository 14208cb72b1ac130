//! Why a leader hands over or stays, in the words of the log and of health.
//!
//! Members exchange the variants of the serialised enums by their position, so a new one goes last.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::report::TimedPart;

/// Why a member could not work as the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HealthFault {
    /// A write to its disk does not end.
    DiskHangs,
    /// The threads that serve workers and gateways run no task. Raft has a thread of its own.
    Blocked,
    /// No verifier can be started.
    Verifier,
    /// A test of its storage fails.
    Storage(StorageFault),
    /// Its storage passes the test, but has just had no room for a write.
    WriteRefused,
    /// Its copy of the history is behind, differs from the others or is damaged.
    History,
}

/// The part of a member's storage that fails. Its text names no path or address: clients see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StorageFault {
    /// The disk has reached its reserve.
    DiskFull,
    /// The folder of blobs cannot be used.
    Depot,
    /// The folder of the inputs' keys cannot be used.
    Vault,
    /// The object store refuses requests, or does not answer.
    ObjectStore,
}

/// What goes wrong under a leader. Each is judged alone, so that quick commits cannot hide late submissions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trouble {
    /// An input is stored on a majority, and its task is committed.
    Submissions,
    /// A command is committed.
    Commits,
    /// A large request travels from a gateway to the leader.
    Arrivals,
    /// Workers or gateways tell the followers that they cannot reach the leader.
    Unreachable,
}

/// Why a leader hands over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HandOverReason {
    /// It cannot work.
    Fault(HealthFault),
    /// This part is slow, and the successor's is faster.
    Slow(TimedPart),
    /// Its work goes badly, and no sensor says why.
    Trouble(Trouble),
}

/// Why a leader whose work goes badly stays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It finishes much work, and another member would get the same load.
    Overload,
    /// The other members are unfit, or as slow.
    NoBetterMember,
    /// This much remains of the pause after the last hand-over.
    Pause(Duration),
}

/// What the check `leader` says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderVerdict {
    /// This leader's work goes badly.
    Bad {
        /// What goes wrong.
        reason: HandOverReason,
        /// Why it does not hand over.
        obstacle: Obstacle,
    },
    /// An earlier leader has recently handed over.
    HandedOver {
        /// That leader.
        member: u64,
        /// What went wrong.
        reason: HandOverReason,
        /// How long ago.
        ago: Duration,
    },
}

impl fmt::Display for HealthFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DiskHangs => f.write_str("the coordinator's disk hangs"),
            Self::Blocked => f.write_str("the threads that serve requests are blocked"),
            Self::Verifier => f.write_str("the coordinator cannot start its verifier"),
            Self::Storage(fault) => fault.fmt(f),
            Self::History => f.write_str("the coordinator's copy of the history is not whole"),
            Self::WriteRefused => f.write_str("the coordinator's disk had no room for a write"),
        }
    }
}

impl fmt::Display for StorageFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::DiskFull => "the coordinator's disk is full",
            Self::Depot => "the coordinator cannot use its folder of blobs",
            Self::Vault => "the coordinator cannot use its vault of input keys",
            Self::ObjectStore => "the object store is down, full or refuses the coordinator",
        })
    }
}

impl fmt::Display for HandOverReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Fault(fault) => return fault.fmt(f),
            Self::Slow(TimedPart::Disk) => "its disk is slow",
            Self::Slow(TimedPart::Link) => "its link to the other members is slow",
            Self::Slow(TimedPart::ObjectStore) => "its link to the object store is slow",
            Self::Slow(TimedPart::Names) => "its look-ups of names are slow",
            Self::Trouble(Trouble::Submissions) => "submissions fail or are late",
            Self::Trouble(Trouble::Commits) => "commits fail or are late",
            Self::Trouble(Trouble::Arrivals) => "large requests reach it late",
            Self::Trouble(Trouble::Unreachable) => "workers or gateways cannot reach it",
        })
    }
}

impl fmt::Display for LeaderVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bad { reason, obstacle } => match obstacle {
                Obstacle::Overload => write!(f, "{reason}; it stays, because it is overloaded"),
                Obstacle::NoBetterMember => {
                    write!(f, "{reason}; it stays, because no other member is better")
                }
                Obstacle::Pause(rest) => {
                    let rest = rest.as_secs();
                    write!(f, "{reason}; the next change of leader is in {rest} s")
                }
            },
            Self::HandedOver {
                member,
                reason,
                ago,
            } => {
                let ago = ago.as_secs();
                write!(f, "member {member} handed over {ago} s ago: {reason}")
            }
        }
    }
}
