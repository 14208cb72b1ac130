//! What a member tells the others about itself, in fields of its answer to `Hello`.
//!
//! The encoding has no field names, and members of earlier releases read it. So the bytes of these types must not
//! change: new facts go into a new field of that answer.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::evidence::Calls;
use super::limits::{SLOW_STEP, SLOW_STORE};
use super::reason::{HandOverReason, HealthFault, Trouble};

/// The time of each part.
pub(super) type PartTimes = BTreeMap<TimedPart, Duration>;

/// All of those fields. Those that its release does not send are empty.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// Whether it could not work as the leader.
    pub is_unfit: bool,
    /// Its times in the last half minute.
    pub speed: SpeedReport,
    /// What it knows of hand-overs.
    pub standing: Standing,
    /// Its state in the last few seconds.
    pub condition: Condition,
}

/// A part that a member waits for. Members exchange these by their position, so a new one goes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TimedPart {
    /// A sync of a disk.
    Disk,
    /// A round trip to a majority of the members.
    Link,
    /// A small write to the object store, and a read.
    ObjectStore,
    /// The look-up of a host name.
    Names,
}

/// A member's times in the last half minute.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpeedReport {
    /// The parts that have been slow several times.
    pub(super) slow: PartTimes,
    /// The median time of each part that was measured.
    pub(super) typical: PartTimes,
}

/// What a member knows of hand-overs for bad work, and how well it is connected.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    /// How long ago a caller said that it cannot reach the leader.
    pub(super) complaint: Option<Duration>,
    /// The last such hand-overs, and how long ago they were.
    pub(super) trials: Vec<(Trial<Trouble>, Duration)>,
    /// Whether this member has recently handed over.
    pub(super) was_tried: bool,
    /// The other voters that answer it.
    pub(super) hears: usize,
    /// The blobs and keys that it lacks, once it has counted them.
    pub(super) lacks: Option<u64>,
}

/// A member's state in the last few seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    pub(super) fault: Option<HealthFault>,
    /// Whether its disk is near its reserve.
    pub(super) is_nearly_full: bool,
    /// The newest time of each part that was measured.
    pub(super) latest: PartTimes,
    /// The calls that said that they cannot reach the leader.
    pub(super) complaints: Calls,
    /// The last hand-over for a reason that [`Standing`] cannot express, and how long ago it was.
    pub(super) trial: Option<(Trial, Duration)>,
}

/// A hand-over that may not help, and is therefore followed by a pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Trial<Reason = HandOverReason> {
    /// The term that it ended. Of two trials, the members keep the later.
    pub(super) term: u64,
    /// The member that handed over.
    pub(super) member: u64,
    pub(super) reason: Reason,
    /// Its number in a run of trials, from 1. It decides the length of the pause.
    pub(super) count: u32,
}

impl Condition {
    /// Says whether the member could answer no read of the history.
    #[must_use]
    pub fn lacks_history(&self) -> bool {
        self.fault == Some(HealthFault::History)
    }
}

impl TimedPart {
    /// The time from which this part counts as slow.
    #[must_use]
    pub const fn slow_from(self) -> Duration {
        match self {
            Self::ObjectStore => SLOW_STORE,
            _ => SLOW_STEP,
        }
    }

    /// Its name in metrics and log lines.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Disk => "disk",
            Self::Link => "link",
            Self::ObjectStore => "object_store",
            Self::Names => "names",
        }
    }
}

impl<Reason> Trial<Reason> {
    pub(super) fn with_reason<Other>(&self, reason: Other) -> Trial<Other> {
        Trial {
            term: self.term,
            member: self.member,
            reason,
            count: self.count,
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::fmt::Debug;

    use serde::de::DeserializeOwned;

    use super::*;
    use crate::StorageFault;

    /// Two seconds and five nanoseconds.
    const TIME: Duration = Duration::new(2, 5);

    #[track_caller]
    fn has_bytes<T: Serialize + DeserializeOwned + Debug + PartialEq>(value: &T, body: &[u8]) {
        assert_eq!(postcard::to_vec(value).unwrap(), body);
        assert_eq!(&postcard::from_bytes::<T>(body).unwrap(), value);
    }

    fn trial<Reason>(reason: Reason) -> (Trial<Reason>, Duration) {
        let trial = Trial {
            term: 9,
            member: 7,
            reason,
            count: 6,
        };
        (trial, TIME)
    }

    #[test]
    fn a_members_speed_and_standing_keep_their_bytes() {
        use TimedPart::{Disk, Link, Names, ObjectStore};
        use Trouble::{Arrivals, Commits, Submissions, Unreachable};
        has_bytes(&[Disk, Link, ObjectStore, Names], &[0, 1, 2, 3]);
        has_bytes(
            &[Submissions, Commits, Arrivals, Unreachable],
            &[0, 1, 2, 3],
        );
        let speed = SpeedReport {
            slow: [(Names, TIME)].into(),
            typical: [(Disk, TIME), (Link, Duration::ZERO)].into(),
        };
        has_bytes(&speed, &[1, 3, 2, 5, 2, 0, 2, 5, 1, 0, 0]);
        let standing = Standing {
            complaint: Some(TIME),
            trials: vec![trial(Unreachable)],
            was_tried: true,
            hears: 4,
            lacks: Some(8),
        };
        has_bytes(&standing, &[1, 2, 5, 1, 9, 7, 3, 6, 2, 5, 1, 4, 1, 8]);
    }

    #[test]
    fn a_members_condition_keeps_its_bytes() {
        use HealthFault::{Blocked, DiskHangs, Storage, Verifier, WriteRefused};
        use StorageFault::{Depot, DiskFull, ObjectStore, Vault};
        has_bytes(&[DiskFull, Depot, Vault, ObjectStore], &[0, 1, 2, 3]);
        let faults = [
            DiskHangs,
            Blocked,
            Verifier,
            Storage(Vault),
            WriteRefused,
            HealthFault::History,
        ];
        has_bytes(&faults, &[0, 1, 2, 3, 2, 4, 5]);
        let condition = Condition {
            fault: Some(Verifier),
            is_nearly_full: true,
            latest: [(TimedPart::Disk, TIME)].into(),
            complaints: Calls {
                workers: 3,
                gateways: 4,
            },
            trial: Some(trial(HandOverReason::Slow(TimedPart::Disk))),
        };
        let bytes = [1, 2, 1, 1, 0, 2, 5, 3, 4, 1, 9, 7, 1, 0, 6, 2, 5];
        has_bytes(&condition, &bytes);
    }
}
