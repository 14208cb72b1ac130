//! How long a verb may take, and when the search for a leader ends.
//!
//! A caller is answered within [`ANSWER_WITHIN`] of the time that the verb itself may take, whatever is cut or
//! stands still. A try lasts as long as there is time and its connection lives: a leader is asked once, and it or
//! another one again only when the connection died.

use std::time::{Duration, Instant};

use aureole_verbs::LONG;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};

/// How long a request waits for another leader once it has lost one, or found none, before it is refused: an
/// election takes about a second, and a client that is refused tries again anyway.
pub(super) const LEADER_WAIT: Duration = Duration::from_secs(5);

/// How long an answer takes at the most, beyond what the request asked to wait: the search for a
/// leader, and a verb of the last one that was found. With a second to travel it is 8 s outside.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(7);

/// The first and the longest pause between tries.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(300);

/// Tries until there is an answer or patience ends.
pub(super) struct Tries {
    waits: ExponentialBackoff,
    asked: Instant,
    /// When the try under way began.
    began: Instant,
    /// When the search for a leader ends, if none is found; nothing while none was lost.
    search: Option<Instant>,
    /// When there is an answer, come what may.
    until: Instant,
}

/// What is left of a wait, however often it begins again.
#[derive(Clone, Copy)]
pub(super) struct Wait {
    until: Option<Instant>,
}

// === impl Tries ===

impl Tries {
    /// Tries for a verb that itself takes so long.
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

    /// A try begins; returns how long it may take.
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

    /// After a try without an answer: waits a little; false when patience ended.
    pub(super) async fn pause(&mut self) -> bool {
        let Some(wait) = self.next(Instant::now()) else {
            return false;
        };
        tokio::time::sleep(wait).await;
        true
    }

    /// How long to wait before the next try when one has ended without an answer.
    fn next(&mut self, now: Instant) -> Option<Duration> {
        // What ran for long had a leader: the search for the next one begins now.
        if now.duration_since(self.began) > LEADER_WAIT {
            self.search = None;
            self.waits = waits();
        }
        let search = *self.search.get_or_insert(now + LEADER_WAIT);
        let wait = self.waits.next().unwrap_or(PAUSE_MAX);
        (now + wait < search.min(self.until)).then_some(wait)
    }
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
    //! How long a leader is looked for, whenever it was lost.

    use super::*;

    /// Tries that fail at once from a moment on; how long they go on.
    fn search(tries: &mut Tries, from: Instant) -> Duration {
        let mut now = from;
        while let Some(wait) = tries.next(now) {
            now += wait;
            tries.begin_at(now);
        }
        now.duration_since(from)
    }

    #[test]
    fn the_search_for_the_next_leader_lasts_as_long_whenever_the_last_was_lost() {
        for lost_after in [0, 1, 4, 6, 25].map(Duration::from_secs) {
            let mut tries = Tries::new(Duration::from_secs(30));
            let begun = Instant::now();
            tries.begin_at(begun);
            let searched = search(&mut tries, begun + lost_after);
            let most = LEADER_WAIT - 2 * PAUSE_MAX..=LEADER_WAIT;
            assert!(most.contains(&searched), "{lost_after:?}: {searched:?}");
        }
    }

    #[test]
    fn an_answer_comes_in_time_wherever_the_leader_was_lost() {
        let mut tries = Tries::new(Duration::ZERO);
        let begun = Instant::now();
        tries.begin_at(begun);
        let lost = Duration::from_secs(4);
        let searched = search(&mut tries, begun + lost);
        assert!(lost + searched <= ANSWER_WITHIN, "{searched:?}");
        assert!(searched > Duration::from_secs(2), "{searched:?}");
    }
}
