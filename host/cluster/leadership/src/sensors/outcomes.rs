//! Times the leader's work, and counts its callers' calls.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::evidence::{Activity, CallerKind, Tally};
use crate::limits::{WORK_BYTES_A_SECOND, WORK_LATE};
use crate::reason::Trouble;

/// The work of this member. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcomes(Arc<Mutex<OutcomeState>>);

/// The counts saturate, because in a simulation no task takes them.
#[derive(Debug, Default)]
struct OutcomeState {
    /// The work under way, by its deadline and a number of its own.
    running: BTreeMap<(Instant, u64), Trouble>,
    begun: u64,
    /// What has ended in this round.
    round: Activity,
}

/// One piece of the leader's work. It ends when it is dropped.
#[derive(Debug)]
#[must_use = "the work ends when this is dropped"]
pub struct Work {
    outcomes: Outcomes,
    kind: Trouble,
    bytes: u32,
    due: Instant,
    number: u64,
    has_failed: bool,
}

fn count(round: &mut Activity, kind: Trouble, counter: impl FnOnce(&mut Tally) -> &mut u32) {
    let counter = counter(match kind {
        Trouble::Submissions => &mut round.submissions,
        Trouble::Commits => &mut round.commits,
        Trouble::Arrivals => &mut round.arrivals,
        // Only followers learn of this trouble, from their callers.
        Trouble::Unreachable => return,
    });
    *counter = counter.saturating_add(1);
}

// === impl Outcomes ===

impl Outcomes {
    /// Begins a piece of work that moves so many bytes.
    pub(crate) fn begin(&self, kind: Trouble, bytes: u32) -> Work {
        let allowed = WORK_LATE + Duration::from_secs(1) * bytes / WORK_BYTES_A_SECOND;
        let due = Instant::now() + allowed;
        let mut state = self.0.lock();
        state.begun += 1;
        let number = state.begun;
        state.running.insert((due, number), kind);
        Work {
            outcomes: self.clone(),
            kind,
            bytes,
            due,
            number,
            has_failed: false,
        }
    }

    /// Counts a successful call.
    pub(crate) fn note_served(&self, kind: CallerKind) {
        self.0.lock().round.served.count(kind);
    }

    /// Counts a call which says that its sender cannot reach the leader.
    pub(crate) fn note_complaint(&self, kind: CallerKind) {
        self.0.lock().round.complaints.count(kind);
    }

    /// Ends a round, and returns what happened in it.
    pub(crate) fn take(&self) -> Activity {
        let mut state = self.0.lock();
        let mut round = std::mem::take(&mut state.round);
        // Work that hangs must count before it ends, which may be a minute later.
        for (_, kind) in state.running.range(..(Instant::now(), 0)) {
            count(&mut round, *kind, |tally| &mut tally.bad);
        }
        round
    }
}

// === impl Work ===

impl Work {
    /// Ends the work as failed, by a fault of the cluster and not of the request.
    pub fn fail(mut self) {
        self.has_failed = true;
    }

    /// Notes that a large request has arrived whole. Its bytes show that the leader's line is busy, and not broken.
    pub fn note_arrived(&self) {
        let round = &mut self.outcomes.0.lock().round;
        round.bytes = round.bytes.saturating_add(self.bytes.into());
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let mut state = self.outcomes.0.lock();
        state.running.remove(&(self.due, self.number));
        let round = &mut state.round;
        match self.has_failed || self.due < Instant::now() {
            true => count(round, self.kind, |tally| &mut tally.bad),
            false => count(round, self.kind, |tally| &mut tally.good),
        }
        if self.kind == Trouble::Submissions && !self.has_failed {
            round.finished = round.finished.saturating_add(1);
            round.bytes = round.bytes.saturating_add(self.bytes.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn work_is_bad_when_it_fails_or_outlasts_the_time_for_its_size() {
        let outcomes = Outcomes::default();
        let take = || {
            let Tally { good, bad } = outcomes.take().submissions;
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
        assert_eq!(take(), (0, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn late_work_counts_as_load_but_failed_and_broken_off_work_does_not() {
        let outcomes = Outcomes::default();
        let late = outcomes.begin(Trouble::Submissions, 1);
        tokio::time::advance(WORK_LATE * 2).await;
        drop(late);
        outcomes.begin(Trouble::Submissions, 20).fail();
        outcomes.begin(Trouble::Arrivals, 300).note_arrived();
        drop(outcomes.begin(Trouble::Arrivals, 4000));
        let round = outcomes.take();
        assert_eq!((round.finished, round.bytes), (1, 301));
    }
}
