//! How the leader's work turns out, second by second. [`crate::trials`] acts on it.
//!
//! Probes cannot see every fault: a throttled line still carries small messages quickly. So the work itself is timed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::limits::{BAD_BALANCE_MAX, BAD_SECONDS, QUIET_SECONDS, WORK_BYTES_A_SECOND, WORK_LATE};

/// What goes wrong under a leader. Each is judged alone, so that quick commits cannot hide late submissions.
/// Members exchange these by their position, so a new one goes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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

/// The work of this member as the leader. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcomes(Arc<Mutex<OutcomeState>>);

#[derive(Debug, Default)]
struct OutcomeState {
    /// The work under way, by its deadline and a number of its own.
    running: BTreeSet<(Instant, u64, Trouble)>,
    begun: u64,
    /// The work that has ended in this second.
    ended: BTreeMap<Trouble, Tally>,
}

/// The pieces of work in one second.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    pub(crate) good: u32,
    /// Failed, late, or still running after its deadline.
    pub(crate) bad: u32,
}

/// One piece of the leader's work. It ends when it is dropped.
#[derive(Debug)]
#[must_use = "the work ends when this is dropped"]
pub struct Work {
    outcomes: Outcomes,
    entry: (Instant, u64, Trouble),
    has_failed: bool,
}

/// A run of bad seconds. Single good ones do not end it, because a fault may come in bursts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Streak {
    /// Seconds since the first bad one; 0 if there is no streak.
    seconds: u32,
    /// A bad second adds two, and a good one takes one away.
    balance: u32,
    /// Seconds since the last bad one.
    quiet: u32,
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Submissions => "submissions fail or are late",
            Self::Commits => "commits fail or are late",
            Self::Arrivals => "large requests reach it late",
            Self::Unreachable => "workers or gateways cannot reach it",
        })
    }
}

// === impl Outcomes ===

impl Outcomes {
    fn lock(&self) -> MutexGuard<'_, OutcomeState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins a piece of work that moves so many bytes.
    pub(crate) fn begin(&self, kind: Trouble, bytes: u32) -> Work {
        let allowed = WORK_LATE + Duration::from_secs(1) * bytes / WORK_BYTES_A_SECOND;
        let mut state = self.lock();
        state.begun += 1;
        let entry = (Instant::now() + allowed, state.begun, kind);
        state.running.insert(entry);
        Work {
            outcomes: self.clone(),
            entry,
            has_failed: false,
        }
    }

    /// Ends a second, and returns its tallies.
    pub(crate) fn take(&self) -> BTreeMap<Trouble, Tally> {
        let (mut state, now) = (self.lock(), Instant::now());
        let mut tallies = std::mem::take(&mut state.ended);
        // Work that hangs must count before it ends, which may be a minute later.
        for (_, _, kind) in state.running.iter().take_while(|(due, ..)| *due < now) {
            tallies.entry(*kind).or_default().bad += 1;
        }
        tallies
    }
}

// === impl Work ===

impl Work {
    /// Ends the work as failed, by a fault of the cluster and not of the request.
    pub fn fail(mut self) {
        self.has_failed = true;
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let (mut state, (due, _, kind)) = (self.outcomes.lock(), self.entry);
        state.running.remove(&self.entry);
        let tally = state.ended.entry(kind).or_default();
        let count = match self.has_failed || due < Instant::now() {
            true => &mut tally.bad,
            false => &mut tally.good,
        };
        // In a simulation no task takes the tallies.
        *count = count.saturating_add(1);
    }
}

// === impl Streak ===

impl Streak {
    /// Adds a second. It is bad if a third of its work was, and says nothing if it had no work.
    pub(crate) fn add(&mut self, Tally { good, bad }: Tally) {
        if bad > 0 && bad.saturating_mul(2) >= good {
            (self.balance, self.quiet) = ((self.balance + 2).min(BAD_BALANCE_MAX), 0);
        } else {
            self.balance = self.balance.saturating_sub(u32::from(good > 0));
            self.quiet += 1;
        }
        self.seconds = self.seconds.saturating_add(1);
        if self.balance == 0 || self.quiet >= QUIET_SECONDS {
            *self = Self::default();
        }
    }

    /// Whether the trouble has lasted long enough to blame the leader.
    pub(crate) const fn is_long(self) -> bool {
        self.seconds - self.quiet >= BAD_SECONDS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: Tally = Tally { good: 5, bad: 0 };
    const BAD: Tally = Tally { good: 0, bad: 1 };
    const IDLE: Tally = Tally { good: 0, bad: 0 };

    /// Returns the first second of ten minutes in which the leader is blamed.
    fn blamed_at(tally: impl Fn(u32) -> Tally) -> Option<u32> {
        let mut streak = Streak::default();
        (1..=600).find(|second| {
            streak.add(tally(second - 1));
            streak.is_long()
        })
    }

    /// `bad` bad seconds in every `period`.
    fn bursts(bad: u32, period: u32, between: Tally) -> impl Fn(u32) -> Tally {
        move |second| if second % period < bad { BAD } else { between }
    }

    #[test]
    fn lasting_trouble_is_blamed_on_the_leader_within_forty_seconds() {
        assert_eq!(blamed_at(|_| BAD), Some(BAD_SECONDS));
        let half = Tally { good: 5, bad: 5 };
        assert_eq!(blamed_at(|_| half), Some(BAD_SECONDS));
        for (bad, period, between) in [(3, 6, GOOD), (6, 12, GOOD), (1, 12, IDLE)] {
            let at = blamed_at(bursts(bad, period, between));
            assert!(at.is_some_and(|at| at <= 40), "{bad} in {period}: {at:?}");
        }
    }

    #[test]
    fn brief_stalls_and_a_few_late_requests_are_not() {
        assert_eq!(blamed_at(|_| Tally { good: 9, bad: 1 }), None);
        for (bad, period, between) in [(2, 10, GOOD), (20, 60, GOOD), (20, 60, IDLE)] {
            let at = blamed_at(bursts(bad, period, between));
            assert_eq!(at, None, "{bad} in {period}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn work_is_bad_when_it_fails_or_outlasts_the_time_for_its_size() {
        let outcomes = Outcomes::default();
        let take = || {
            let Tally { good, bad } = outcomes.take()[&Trouble::Submissions];
            (good, bad)
        };
        let small = outcomes.begin(Trouble::Submissions, 0);
        let large = outcomes.begin(Trouble::Submissions, 4 * WORK_BYTES_A_SECOND);
        outcomes.begin(Trouble::Submissions, 0).fail();
        assert_eq!(take(), (0, 1));
        tokio::time::advance(WORK_LATE * 2).await;
        assert_eq!(take(), (0, 1), "it counts before it ends");
        drop((small, large));
        assert_eq!(take(), (1, 1));
        assert!(outcomes.take().is_empty());
    }
}
