//! How long the parts that a leader needs take on each member. Health names the slow ones, and a leader that hands
//! over chooses its heir by these times.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use aureole_store::HostName;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{
    LATEST_WINDOW, REPORT_VALID, ROUND, SLOW_LINK_SECONDS, SLOW_SECONDS, SLOW_STEP, SLOW_WINDOW,
};
use crate::report::{PartTimes, Report, SpeedReport, TimedPart};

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
    others: BTreeMap<u64, Heard>,
    logged: Vec<TimedPart>,
}

/// Another member's report, and when it came.
#[derive(Clone, Debug)]
pub(crate) struct Heard {
    pub(crate) at: Instant,
    pub(crate) report: Report,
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
    /// Records how long a part of this member has just taken.
    pub fn record(&self, part: TimedPart, took: Duration) {
        let mut state = self.0.lock();
        let times = state.own.entry(part).or_default();
        match times.back_mut() {
            Some((at, longest)) if at.elapsed() < ROUND => *longest = took.max(*longest),
            _ => {
                times.retain(|(at, _)| at.elapsed() < SLOW_WINDOW);
                times.push_back((Instant::now(), took));
            }
        }
    }

    /// Times a sync. It counts in every second that it lasts, so that a very slow one shows before it ends.
    pub fn test_disk(&self, sync: impl FnOnce()) {
        let began = Instant::now();
        self.0.lock().disk_test = Some(began);
        sync();
        self.0.lock().disk_test = None;
        self.record(TimedPart::Disk, began.elapsed());
    }

    /// Returns this member's report.
    pub(super) fn report(&self) -> SpeedReport {
        let running = self.0.lock().disk_test.map(|began| began.elapsed());
        if let Some(took) = running.filter(|took| *took >= SLOW_STEP) {
            self.record(TimedPart::Disk, took);
        }
        let mut report = SpeedReport::default();
        report
            .slow
            .extend(HostName::slow_lookup().map(|took| (TimedPart::Names, took)));
        for (&part, times) in &self.0.lock().own {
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

    /// Returns the newest time of each part.
    pub(super) fn latest(&self) -> PartTimes {
        let state = self.0.lock();
        let latest = state.own.iter().filter_map(|(&part, times)| {
            let recent = times.iter().filter(|(at, _)| at.elapsed() < LATEST_WINDOW);
            let longest = recent.chain(times.back()).map(|(_, took)| *took).max()?;
            Some((part, longest))
        });
        latest.collect()
    }

    /// Returns the slow parts of this member, and of the voters that answer it.
    #[must_use]
    pub fn slow_parts_of_all(&self, member: u64) -> Vec<SlowPart> {
        let others = self.others().into_iter();
        let mut reports = BTreeMap::from_iter(others.map(|(id, heard)| (id, heard.report.speed)));
        reports.insert(member, self.report());
        reports
            .into_iter()
            .flat_map(|(id, report)| report.slow_parts(Some(id)))
            .collect()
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
            &mut self.0.lock().logged,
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
    pub fn hear(&self, member: u64, report: Report) {
        let at = Instant::now();
        self.0.lock().others.insert(member, Heard { at, report });
    }

    /// Returns the other members' recent reports.
    pub(crate) fn others(&self) -> BTreeMap<u64, Heard> {
        let others = &mut self.0.lock().others;
        others.retain(|_, heard| heard.at.elapsed() < REPORT_VALID);
        others.clone()
    }

    /// Returns whether any member has recently found this part slow. All then test theirs often, so that a leader
    /// learns whether the fault is its own.
    #[must_use]
    pub fn is_in_doubt(&self, part: TimedPart) -> bool {
        let is_slow = |speed: &SpeedReport, latest: &PartTimes| {
            let latest = latest.get(&part);
            speed.slow.contains_key(&part) || latest.is_some_and(|took| *took >= part.slow_from())
        };
        let others = self.others();
        let mut reports = others.values().map(|heard| &heard.report);
        !others.is_empty()
            && (is_slow(&self.report(), &self.latest())
                || reports.any(|report| is_slow(&report.speed, &report.condition.latest)))
    }
}

impl SpeedReport {
    /// Lists the slow parts of the member that made this report.
    fn slow_parts(self, member: Option<u64>) -> impl Iterator<Item = SlowPart> {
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
    use crate::successor::delay;

    /// Gives a disk a time in milliseconds for each second of a minute.
    async fn report(millis: impl Fn(u64) -> u64) -> Report {
        let speeds = Speeds::default();
        for second in 0..60 {
            speeds.record(TimedPart::Disk, Duration::from_millis(millis(second)));
            tokio::time::advance(ROUND).await;
        }
        let mut report = Report {
            speed: speeds.report(),
            ..Report::default()
        };
        report.condition.latest = speeds.latest();
        report
    }

    #[tokio::test(start_paused = true)]
    async fn a_disk_that_stalls_now_and_then_is_named_but_does_not_spoil_an_heir() {
        let stalls = report(|second| if second % 10 < 2 { 2000 } else { 5 }).await;
        assert_eq!((stalls.speed.slow.len(), delay(&stalls)), (1, 0));
        let slow = report(|_| 500).await;
        assert_eq!((slow.speed.slow.len(), delay(&slow)), (1, 3));
        let busy = report(|_| 150).await;
        assert_eq!((busy.speed.slow.len(), delay(&busy)), (0, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn one_slow_sync_on_another_member_puts_the_disk_in_doubt() {
        let other = Speeds::default();
        other.record(TimedPart::Disk, SLOW_STEP);
        let speeds = Speeds::default();
        let mut report = Report::default();
        speeds.hear(2, report.clone());
        assert!(!speeds.is_in_doubt(TimedPart::Disk));
        report.condition.latest = other.latest();
        speeds.hear(2, report);
        assert!(speeds.is_in_doubt(TimedPart::Disk));
    }
}
