//! How long the parts that a leader needs take on each member. Health names the slow ones, and a leader that hands
//! over chooses its heir by these times.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aureole_store::HostName;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::limits::{
    FITNESS_EVERY, REPORT_VALID, SLOW_LINK_SECONDS, SLOW_SECONDS, SLOW_STEP, SLOW_STORE,
    SLOW_WINDOW,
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
    /// The median time of each part that was measured. Release 0.1.3 sends a pessimistic time here.
    typical: BTreeMap<TimedPart, Duration>,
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
                times.retain(|(at, _)| at.elapsed() < SLOW_WINDOW);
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
            let recent = times.iter().filter(|(at, _)| at.elapsed() < SLOW_WINDOW);
            let mut recent = Vec::from_iter(recent.map(|(_, took)| *took));
            recent.sort_unstable_by_key(|took| Reverse(*took));
            let seconds = match part {
                TimedPart::Link => SLOW_LINK_SECONDS,
                _ => SLOW_SECONDS,
            };
            let slow = recent.get(seconds - 1);
            let slow = slow.filter(|took| **took >= part.slow_from());
            report.slow.extend(slow.map(|took| (part, *took)));
            // An idle part is tested seldom.
            let last = times.back().map(|(_, took)| took);
            let typical = recent.get(recent.len() / 2).or(last);
            report.typical.extend(typical.map(|took| (part, *took)));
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

    /// Returns whether any member has recently found this part slow. All then test theirs often, so that a
    /// leader can choose its heir.
    #[must_use]
    pub fn is_in_doubt(&self, part: TimedPart) -> bool {
        let others = self.others();
        let is_slow = |report: &SpeedReport| report.slow.contains_key(&part);
        !others.is_empty() && (is_slow(&self.report()) || others.values().any(is_slow))
    }
}

impl SpeedReport {
    /// Estimates for how many half seconds a submission would typically wait if this member led. Equal machines
    /// differ by less than one.
    pub(crate) fn delay(&self) -> u128 {
        let waits = self.typical.iter().map(|(part, time)| match part {
            TimedPart::Disk | TimedPart::Link => 3 * time.as_millis(),
            TimedPart::ObjectStore => time.as_millis() / 2,
            TimedPart::Names => 0,
        });
        waits.sum::<u128>() / 500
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

    /// Gives a disk a time in milliseconds for each second of a minute.
    async fn report(millis: impl Fn(u64) -> u64) -> SpeedReport {
        let speeds = Speeds::default();
        for second in 0..60 {
            speeds.record(TimedPart::Disk, Duration::from_millis(millis(second)));
            tokio::time::advance(FITNESS_EVERY).await;
        }
        speeds.report()
    }

    #[tokio::test(start_paused = true)]
    async fn a_disk_that_stalls_now_and_then_is_named_but_does_not_spoil_an_heir() {
        let stalls = report(|second| if second % 10 < 2 { 2000 } else { 5 }).await;
        assert_eq!((stalls.slow.len(), stalls.delay()), (1, 0));
        let slow = report(|_| 500).await;
        assert_eq!((slow.slow.len(), slow.delay()), (1, 3));
        let busy = report(|_| 150).await;
        assert_eq!((busy.slow.len(), busy.delay()), (0, 0));
    }
}
