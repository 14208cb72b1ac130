//! Sums up how a leader's work has gone, round by round. Pure.
//!
//! Probes cannot see every fault: a throttled line still carries small messages quickly. So the work itself counts.

use serde::{Deserialize, Serialize};

use super::limits::{
    BAD_BALANCE_MAX, BAD_ROUNDS, BUSY_REQUESTS, BUSY_SUBMISSIONS, CALL_ROUNDS, LOAD_ROUNDS,
    ONGOING_ROUNDS, QUIET_ROUNDS, WORK_BYTES_A_SECOND,
};
use super::reason::Trouble;

/// The pieces of work of one kind in one round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub(super) good: u32,
    /// Failed, late, or still running after its deadline.
    pub(super) bad: u32,
}

/// The kinds of processes that call the leader.
#[derive(Clone, Copy, Debug)]
pub enum CallerKind {
    /// A worker.
    Worker,
    /// A gateway.
    Gateway,
}

/// A number of calls of each kind. The kinds are judged apart: busy gateways must not hide that no worker gets through.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Calls {
    pub(super) workers: u32,
    pub(super) gateways: u32,
}

/// What a member has done in one round.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Activity {
    pub(super) submissions: Tally,
    pub(super) commits: Tally,
    pub(super) arrivals: Tally,
    /// The submissions that did not fail, whether they were late or not.
    pub(super) finished: u32,
    /// The bytes of those, and of the large requests that have arrived whole.
    pub(super) bytes: u64,
    /// The successful calls.
    pub(super) served: Calls,
    /// The calls that said that they cannot reach the leader.
    pub(super) complaints: Calls,
}

/// The calls of the last few rounds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RecentCalls([Calls; CALL_ROUNDS]);

/// A run of bad rounds. Single good ones do not end it, because a fault may come in bursts.
#[derive(Clone, Copy, Debug, Default)]
struct Streak {
    /// Rounds since the first bad one; 0 if there is no streak.
    rounds: u32,
    /// A bad round adds two, and a good one takes one away.
    balance: u32,
    /// Rounds since the last bad one.
    quiet: u32,
}

/// A trouble that has lasted long enough to blame the leader.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lasting {
    pub(super) trouble: Trouble,
    pub(super) rounds: u32,
    /// Whether it has shown in the last few rounds.
    pub(super) goes_on: bool,
}

/// How the work has gone since this member became the leader.
#[derive(Clone, Debug, Default)]
pub(super) struct Evidence {
    submissions: Streak,
    commits: Streak,
    arrivals: Streak,
    workers: Streak,
    gateways: Streak,
    served: RecentCalls,
    /// The last rounds, as a ring.
    load: [Activity; LOAD_ROUNDS],
    next: usize,
}

impl Calls {
    pub(super) const fn count(&mut self, kind: CallerKind) {
        let count = match kind {
            CallerKind::Worker => &mut self.workers,
            CallerKind::Gateway => &mut self.gateways,
        };
        *count = count.saturating_add(1);
    }

    pub(super) const fn plus(self, other: Self) -> Self {
        Self {
            workers: self.workers.saturating_add(other.workers),
            gateways: self.gateways.saturating_add(other.gateways),
        }
    }
}

impl RecentCalls {
    pub(super) const fn add(&mut self, round: Calls) {
        let [_, older, old] = self.0;
        self.0 = [older, old, round];
    }

    pub(super) const fn sum(&self) -> Calls {
        let [oldest, older, old] = self.0;
        oldest.plus(older).plus(old)
    }
}

// === impl Streak ===

impl Streak {
    /// Adds a round. It is bad if a third of its work was, and says nothing if it had no work.
    fn add(&mut self, Tally { good, bad }: Tally) {
        if bad > 0 && bad.saturating_mul(2) >= good {
            self.balance = (self.balance + 2).min(BAD_BALANCE_MAX);
            self.quiet = 0;
        } else if self.rounds == 0 {
            return;
        } else {
            self.balance = self.balance.saturating_sub(u32::from(good > 0));
            self.quiet += 1;
        }
        self.rounds = self.rounds.saturating_add(1);
        if self.balance == 0 || self.quiet >= QUIET_ROUNDS {
            *self = Self::default();
        }
    }

    const fn lasting(&self, trouble: Trouble) -> Option<Lasting> {
        if self.rounds - self.quiet < BAD_ROUNDS {
            return None;
        }
        Some(Lasting {
            trouble,
            rounds: self.rounds,
            goes_on: self.quiet < ONGOING_ROUNDS,
        })
    }
}

// === impl Evidence ===

impl Evidence {
    /// Adds a round, with the recent complaints that the followers report.
    pub(super) fn add(&mut self, activity: &Activity, complaints: Calls) {
        self.submissions.add(activity.submissions);
        self.commits.add(activity.commits);
        self.arrivals.add(activity.arrivals);
        self.served.add(activity.served);
        let served = self.served.sum();
        self.workers.add(Tally {
            good: served.workers,
            bad: complaints.workers,
        });
        self.gateways.add(Tally {
            good: served.gateways,
            bad: complaints.gateways,
        });
        self.load[self.next] = *activity;
        self.next = (self.next + 1) % LOAD_ROUNDS;
    }

    /// Returns the kind of work that has been failing or late for long.
    pub(super) fn late_work(&self) -> Option<Lasting> {
        let submissions = self.submissions.lasting(Trouble::Submissions);
        let commits = self.commits.lasting(Trouble::Commits);
        let arrivals = self.arrivals.lasting(Trouble::Arrivals);
        ongoing(ongoing(submissions, commits), arrivals)
    }

    /// Returns whether complaints have outweighed the successful calls for long.
    pub(super) fn complaints(&self) -> Option<Lasting> {
        let workers = self.workers.lasting(Trouble::Unreachable);
        let gateways = self.gateways.lasting(Trouble::Unreachable);
        ongoing(workers, gateways)
    }

    /// Returns whether the leader moves as many bytes as is expected of any line.
    pub(super) fn is_line_busy(&self) -> bool {
        self.mean(|round| round.bytes) >= u64::from(WORK_BYTES_A_SECOND)
    }

    /// Returns whether the leader finishes so much work that the load explains why some of it is late.
    pub(super) fn is_busy(&self) -> bool {
        self.mean(|round| round.finished.into()) >= BUSY_SUBMISSIONS
            || self.mean(|round| round.served.gateways.into()) >= BUSY_REQUESTS
            || self.is_line_busy()
    }

    fn mean(&self, of: impl Fn(&Activity) -> u64) -> u64 {
        let mut sum = 0_u64;
        for round in &self.load {
            sum = sum.saturating_add(of(round));
        }
        sum / LOAD_ROUNDS as u64
    }
}

/// Returns the first trouble, unless only the second goes on.
const fn ongoing(first: Option<Lasting>, second: Option<Lasting>) -> Option<Lasting> {
    match (first, second) {
        (None, _) | (Some(Lasting { goes_on: false, .. }), Some(_)) => second,
        _ => first,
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
            streak.lasting(Trouble::Commits).is_some()
        })
    }

    /// `bad` bad seconds in every `period`.
    fn bursts(bad: u32, period: u32, between: Tally) -> impl Fn(u32) -> Tally {
        move |second| if second % period < bad { BAD } else { between }
    }

    #[test]
    fn lasting_trouble_is_blamed_on_the_leader_within_forty_seconds() {
        assert_eq!(blamed_at(|_| BAD), Some(BAD_ROUNDS));
        let half = Tally { good: 5, bad: 5 };
        assert_eq!(blamed_at(|_| half), Some(BAD_ROUNDS));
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
}
