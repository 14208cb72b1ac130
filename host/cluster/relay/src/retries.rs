//! Deadlines and retries of relayed verbs.
//!
//! A caller gets an answer within [`ANSWER_WITHIN`] plus the verb's own time limit, even if a link
//! is cut or a process hangs. One try may use all the remaining time while its connection is alive.
//! The relay retries, at the same or another leader, only after the connection has died.

use std::time::{Duration, Instant};

use aureole_store::unseen_time;
use aureole_verbs::{Input, LONG};
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};

/// How long a request waits for a new leader after it lost one or found none. An election takes
/// about a second, and a refused client retries anyway.
pub(super) const LEADER_WAIT: Duration = Duration::from_secs(5);

/// Longest time to an answer, on top of the wait that the request asked for. It covers the search
/// for a leader and one verb there. With a second for the network, clients see 8 s.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(7);

/// The first and the longest pause between tries.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(300);

/// The retry schedule and deadline of one request.
pub(super) struct Retries {
    waits: ExponentialBackoff,
    asked: Instant,
    /// When the current try began.
    began: Instant,
    /// When the search for a leader times out. `None` until a leader is lost.
    search: Option<Instant>,
    /// The request's overall deadline.
    until: Instant,
}

/// The remaining time of a long wait, kept across retries.
#[derive(Clone, Copy)]
pub(super) struct Wait {
    until: Option<Instant>,
}

// === impl Retries ===

impl Retries {
    /// Creates the schedule for a verb whose own time limit is `takes`.
    pub(super) fn new(takes: Duration) -> Self {
        let now = Instant::now();
        let longest = takes.saturating_add(ANSWER_WITHIN).min(LONG);
        Self {
            waits: waits(),
            asked: now,
            began: now,
            search: None,
            until: now + longest,
        }
    }

    /// Starts a try and returns its timeout.
    pub(super) fn begin(&mut self) -> Duration {
        self.begin_at(Instant::now())
    }

    fn begin_at(&mut self, now: Instant) -> Duration {
        self.began = now;
        self.until.saturating_duration_since(now)
    }

    /// How long ago the request came in.
    pub(super) fn took(&self) -> Duration {
        self.asked.elapsed()
    }

    /// Sleeps after a failed try. Returns false if there is no time for another.
    pub(super) async fn pause(&mut self) -> bool {
        let Some(wait) = self.next(Instant::now()) else {
            return false;
        };
        tokio::time::sleep(wait).await;
        true
    }

    /// Returns the pause before the next try, or `None` if time is up.
    fn next(&mut self, now: Instant) -> Option<Duration> {
        // A try that ran this long had a leader, so the search for the next one starts afresh.
        if now.duration_since(self.began) > LEADER_WAIT {
            self.search = None;
            self.waits = waits();
        }
        let search = *self.search.get_or_insert(now + LEADER_WAIT);
        let wait = self.waits.next().unwrap_or(PAUSE_MAX);
        (now + wait < search.min(self.until)).then_some(wait)
    }
}

/// What an input adds to its submission's time limit. A gateway sees no progress while the input travels to the leader
/// and on to the other members.
pub(super) fn travel_time(input: &Input) -> Duration {
    unseen_time(input.text().len() as u64)
}

fn waits() -> ExponentialBackoff {
    ExponentialBuilder::new()
        .with_min_delay(PAUSE_MIN)
        .with_max_delay(PAUSE_MAX)
        .with_jitter()
        .without_max_times()
        .build()
}

// === impl Wait ===

impl Wait {
    pub(super) fn new(wait: Duration) -> Self {
        Self {
            until: Instant::now().checked_add(wait),
        }
    }

    pub(super) fn left(self) -> Duration {
        let left = |until: Instant| until.saturating_duration_since(Instant::now());
        self.until.map_or(Duration::MAX, left)
    }
}

#[cfg(test)]
mod tests {
    //! How long the search for a leader lasts, depending on when the last one was lost.

    use super::*;

    /// Returns how long retries continue if every try after `from` fails at once.
    fn search(retries: &mut Retries, from: Instant) -> Duration {
        let mut now = from;
        while let Some(wait) = retries.next(now) {
            now += wait;
            retries.begin_at(now);
        }
        now.duration_since(from)
    }

    #[test]
    fn the_search_for_the_next_leader_lasts_as_long_whenever_the_last_was_lost() {
        for lost_after in [0, 1, 4, 6, 25].map(Duration::from_secs) {
            let mut retries = Retries::new(Duration::from_secs(30));
            let begun = Instant::now();
            retries.begin_at(begun);
            let searched = search(&mut retries, begun + lost_after);
            let most = LEADER_WAIT - 2 * PAUSE_MAX..=LEADER_WAIT;
            assert!(most.contains(&searched), "{lost_after:?}: {searched:?}");
        }
    }

    #[test]
    fn an_answer_comes_in_time_wherever_the_leader_was_lost() {
        let mut retries = Retries::new(Duration::ZERO);
        let begun = Instant::now();
        retries.begin_at(begun);
        let lost = Duration::from_secs(4);
        let searched = search(&mut retries, begun + lost);
        assert!(lost + searched <= ANSWER_WITHIN, "{searched:?}");
        assert!(searched > Duration::from_secs(2), "{searched:?}");
    }
}
