//! How long the parts that a leader needs take on each member, and whether another member would be much faster.
//!
//! The comparison is uneven on purpose. A leader counts as slow only after several slow seconds. Its heir counts as
//! slow after one or two, and for longer. So a slowness that all members share moves no leader, even while it begins
//! or ends.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aureole_store::HostName;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::limits::{
    FITNESS_EVERY, HEIR_WINDOW, REPORT_VALID, SLOW_LINK_SECONDS, SLOW_SECONDS, SLOW_STEP,
    SLOW_STORE, SLOW_WINDOW, SLOWER_FACTOR,
};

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

/// A part of a member or a worker that is slow.
#[derive(Clone, Copy, Debug)]
pub struct SlowPart {
    /// The member's id, or `None` in a worker without a coordinator.
    pub member: Option<u64>,
    /// The part.
    pub part: TimedPart,
    /// How long it takes.
    pub takes: Duration,
}

/// This member's recent times, and the other members' reports. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Speeds(Arc<Mutex<SpeedState>>);

#[derive(Debug, Default)]
struct SpeedState {
    /// The longest time in each second that had any, oldest first.
    own: BTreeMap<TimedPart, VecDeque<(Instant, Duration)>>,
    /// When the running test of a disk began.
    disk_test: Option<Instant>,
    others: BTreeMap<u64, (Instant, SpeedReport)>,
    logged: Vec<TimedPart>,
}

/// What a member tells the others about its speed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SpeedReport {
    /// The parts that have been slow several times.
    pub(crate) slow: BTreeMap<TimedPart, Duration>,
    /// A pessimistic time for each part that was measured.
    at_worst: BTreeMap<TimedPart, Duration>,
}

impl TimedPart {
    const fn slow_from(self) -> Duration {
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

impl fmt::Display for SlowPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.member {
            Some(id) => write!(f, "member {id}")?,
            None => f.write_str("this worker")?,
        }
        let what = match (self.part, self.member) {
            (TimedPart::Disk, _) => "a sync of its disk",
            (TimedPart::Link, Some(_)) => "a round trip to the other members",
            (TimedPart::Link, None) => "a round trip to the leader",
            (TimedPart::ObjectStore, _) => "a test of the object store",
            (TimedPart::Names, _) => "looking up a name",
        };
        write!(f, " is slow: {what} takes {} ms", self.takes.as_millis())
    }
}

/// Estimates how long a submission waits for a leader with these times.
fn submission_time(times: &BTreeMap<TimedPart, Duration>) -> Duration {
    let waits = times.iter().map(|(part, time)| match part {
        TimedPart::Disk | TimedPart::Link => time.saturating_mul(3),
        TimedPart::ObjectStore => *time / 2,
        TimedPart::Names => Duration::ZERO,
    });
    waits.fold(Duration::ZERO, Duration::saturating_add)
}

impl Speeds {
    fn lock(&self) -> MutexGuard<'_, SpeedState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records how long a part of this member has just taken.
    pub fn record(&self, part: TimedPart, took: Duration) {
        let mut state = self.lock();
        let times = state.own.entry(part).or_default();
        match times.back_mut() {
            Some((at, longest)) if at.elapsed() < FITNESS_EVERY => *longest = took.max(*longest),
            _ => {
                times.retain(|(at, _)| at.elapsed() < HEIR_WINDOW);
                times.push_back((Instant::now(), took));
            }
        }
    }

    /// Times a sync. It counts in every second that it lasts, so that a very slow one shows before it ends.
    pub fn test_disk(&self, sync: impl FnOnce()) {
        let began = Instant::now();
        self.lock().disk_test = Some(began);
        sync();
        self.lock().disk_test = None;
        self.record(TimedPart::Disk, began.elapsed());
    }

    /// Returns whether a part has been slow in the last few seconds. If not, the member may have recovered.
    pub(crate) fn was_just_slow(&self, part: TimedPart) -> bool {
        let is_recent = |(at, took): &(Instant, Duration)| {
            at.elapsed() < REPORT_VALID && *took >= part.slow_from()
        };
        self.lock()
            .own
            .get(&part)
            .is_some_and(|times| times.iter().any(is_recent))
    }

    /// Returns this member's report.
    pub(crate) fn report(&self) -> SpeedReport {
        let running = self.lock().disk_test.map(|began| began.elapsed());
        if let Some(took) = running.filter(|took| *took >= SLOW_STEP) {
            self.record(TimedPart::Disk, took);
        }
        let mut report = SpeedReport::default();
        report
            .slow
            .extend(HostName::slow_lookup().map(|took| (TimedPart::Names, took)));
        for (&part, times) in &self.lock().own {
            let nth_longest = |rank: usize, window| {
                let recent = times.iter().filter(|(at, _)| at.elapsed() < window);
                let mut recent = Vec::from_iter(recent.map(|(_, took)| *took));
                recent.sort_unstable_by_key(|took| Reverse(*took));
                recent.get(rank - 1).copied()
            };
            let seconds = match part {
                TimedPart::Link => SLOW_LINK_SECONDS,
                _ => SLOW_SECONDS,
            };
            let slow = nth_longest(seconds, SLOW_WINDOW).filter(|took| *took >= part.slow_from());
            report.slow.extend(slow.map(|took| (part, took)));
            let at_worst = nth_longest(2, HEIR_WINDOW).max(times.back().map(|(_, took)| *took));
            report.at_worst.extend(at_worst.map(|took| (part, took)));
        }
        report
    }

    /// Returns this process's own slow parts. `member` is its id, if it has a coordinator.
    #[must_use]
    pub fn slow_parts(&self, member: Option<u64>) -> Vec<SlowPart> {
        self.report().slow_parts(member).collect()
    }

    /// Logs each part that has turned slow since the last call.
    pub fn log_slow_parts(&self, member: Option<u64>) {
        let slow = self.slow_parts(member);
        let logged = std::mem::replace(
            &mut self.lock().logged,
            slow.iter().map(|it| it.part).collect(),
        );
        // A slow look-up has its own line, with the name.
        for slow in slow
            .iter()
            .filter(|it| !logged.contains(&it.part) && it.part != TimedPart::Names)
        {
            tracing::warn!(part = slow.part.label(), "{slow}");
        }
    }

    /// Keeps another member's report.
    pub(crate) fn hear(&self, member: u64, report: SpeedReport) {
        self.lock().others.insert(member, (Instant::now(), report));
    }

    /// Returns the other members' recent reports.
    pub(crate) fn others(&self) -> BTreeMap<u64, SpeedReport> {
        let others = &mut self.lock().others;
        others.retain(|_, (at, _)| at.elapsed() < REPORT_VALID);
        others
            .iter()
            .map(|(id, (_, report))| (*id, report.clone()))
            .collect()
    }

    /// Returns whether any member has recently found this part slow. All then test theirs often, so that they can compare.
    #[must_use]
    pub fn is_in_doubt(&self, part: TimedPart) -> bool {
        let others = self.others();
        let is_slow = |report: &SpeedReport| report.at_worst.get(&part) >= Some(&part.slow_from());
        !others.is_empty() && (is_slow(&self.report()) || others.values().any(is_slow))
    }
}

impl SpeedReport {
    /// Returns whether a submission would be much faster if the other member led, and save at least `gain`.
    pub(crate) fn is_much_slower_than(&self, other: &Self, gain: Duration) -> bool {
        let is_known =
            |part: &TimedPart| *part == TimedPart::Names || other.at_worst.contains_key(part);
        self.slow.keys().all(is_known)
            && submission_time(&self.slow).saturating_sub(gain)
                > submission_time(&other.at_worst).saturating_mul(SLOWER_FACTOR)
    }

    /// Lists the slow parts of the member that made this report.
    pub(crate) fn slow_parts(self, member: Option<u64>) -> impl Iterator<Item = SlowPart> {
        self.slow.into_iter().map(move |(part, takes)| SlowPart {
            member,
            part,
            takes,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::HAND_OVER_GAIN;

    /// Gives two members' disks a time in milliseconds for each second, and returns when the first would hand over.
    async fn hands_over(leader: impl Fn(u64) -> u64, heir: impl Fn(u64) -> u64) -> Option<u64> {
        let (one, other) = (Speeds::default(), Speeds::default());
        for second in 0..120 {
            one.record(TimedPart::Disk, Duration::from_millis(leader(second)));
            other.record(TimedPart::Disk, Duration::from_millis(heir(second)));
            if one
                .report()
                .is_much_slower_than(&other.report(), HAND_OVER_GAIN)
            {
                return Some(second);
            }
            tokio::time::advance(FITNESS_EVERY).await;
        }
        None
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_leader_that_is_often_much_slower_than_its_heir_hands_over() {
        for slow in (0..8).map(|doublings| 200 << doublings) {
            let every = |period| {
                move |second: u64| {
                    if second.is_multiple_of(period) {
                        slow
                    } else {
                        5
                    }
                }
            };
            let from = |first: u64| {
                move |second| {
                    if (first..50).contains(&second) {
                        slow
                    } else {
                        5
                    }
                }
            };
            assert_eq!(hands_over(every(1), |_| 5).await, Some(2), "steady");
            assert_eq!(hands_over(every(10), |_| 5).await, Some(20), "bursts");
            assert_eq!(hands_over(every(20), |_| 5).await, None, "rare");
            assert_eq!(hands_over(every(1), |_| slow / 2).await, None, "similar");
            assert_eq!(hands_over(from(10), from(12)).await, None, "shared");
        }
        assert_eq!(hands_over(|_| 190, |_| 1).await, None, "only busy");
    }
}
