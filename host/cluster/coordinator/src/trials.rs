//! A leader whose work goes badly hands over on trial. [`crate::outcomes`] judges the work.
//!
//! The cause may lie with no member: an overload, one tenant's requests, a worker that lies. So the members tell each
//! other about the trials, and the pause before the next one grows.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use crate::group::Group;
use crate::limits::{
    COMPLAINT_VALID, FITNESS_EVERY, QUIET_SECONDS, TRIAL_MEMORY, TRIAL_PAUSE_MAX, TRIAL_PAUSES,
};
use crate::outcomes::{Streak, Tally, Trouble};
use crate::speed::TimedPart;

/// One hand-over on trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trial {
    /// The term that it ended. Of two trials, the members keep the later.
    term: u64,
    /// The member that handed over.
    member: u64,
    trouble: Trouble,
    /// Its number in a run of trials, from 1.
    count: u32,
}

/// What a member tells the others, beside its speed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Standing {
    /// How long ago a caller said that it cannot reach the leader.
    complaint: Option<Duration>,
    /// The last trials that this member knows of, and how long ago they were.
    trials: Vec<(Trial, Duration)>,
    /// Whether this member has recently handed over on trial.
    pub(crate) was_tried: bool,
    /// The other voters that answer it.
    pub(crate) hears: usize,
    /// The blobs and keys that it lacks, once it has counted them.
    pub(crate) lacks: Option<u64>,
}

/// What this member knows about trials.
#[derive(Debug, Default)]
pub(crate) struct Trials(Mutex<TrialState>);

#[derive(Debug, Default)]
struct TrialState {
    /// The last trial after callers' complaints, and the last for any other trouble. Each kind has pauses of its
    /// own, so that a worker that lies cannot protect a slow leader.
    last: BTreeMap<bool, (Trial, Instant)>,
    tried_at: Option<Instant>,
    /// When a caller last complained here, and in which term.
    complaint: Option<(Instant, u64)>,
    /// When another member last got a complaint.
    complaint_elsewhere: Option<Instant>,
    /// The trouble that this leader has had for long.
    lasting: Option<Trouble>,
}

/// What the check `leader` says.
#[derive(Clone, Copy, Debug)]
pub enum LeaderVerdict {
    /// This leader's work goes badly.
    Bad {
        /// What goes wrong.
        trouble: Trouble,
        /// The rest of the pause after the last trial.
        next_trial: Duration,
    },
    /// An earlier leader has recently handed over.
    HandedOver {
        /// That leader.
        member: u64,
        /// What went wrong.
        trouble: Trouble,
        /// How long ago.
        ago: Duration,
    },
}

impl fmt::Display for LeaderVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bad {
                trouble,
                next_trial,
            } => match next_trial.as_secs() {
                0 => write!(f, "{trouble}; it looks for a member to hand over to"),
                wait => write!(f, "{trouble}; the next change of leader is in {wait} s"),
            },
            Self::HandedOver {
                member,
                trouble,
                ago,
            } => {
                let ago = ago.as_secs();
                write!(f, "member {member} handed over {ago} s ago: {trouble}")
            }
        }
    }
}

impl Trial {
    /// The pause before the next trial.
    fn pause(self) -> Duration {
        let (index, last) = (self.count.saturating_sub(1), TRIAL_PAUSES.len() - 1);
        let listed = TRIAL_PAUSES[last.min(index as usize)];
        let doublings = (index as usize).saturating_sub(last).min(16);
        listed.saturating_mul(1 << doublings).min(TRIAL_PAUSE_MAX)
    }
}

impl Standing {
    /// Whether this member is reached by a caller that cannot reach the leader.
    pub(crate) fn has_complaint(&self) -> bool {
        self.complaint
            .is_some_and(|ago| ago < FITNESS_EVERY * QUIET_SECONDS)
    }
}

// === impl Trials ===

impl Trials {
    fn lock(&self) -> MutexGuard<'_, TrialState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes that a caller cannot reach the leader of a term.
    pub(crate) fn complain(&self, term: u64) {
        self.lock().complaint = Some((Instant::now(), term));
    }

    /// Learns from another member.
    pub(crate) fn hear(&self, standing: &Standing) {
        let (mut state, now) = (self.lock(), Instant::now());
        let complained = standing.complaint.and_then(|ago| now.checked_sub(ago));
        state.complaint_elsewhere = state.complaint_elsewhere.max(complained);
        for &(trial, ago) in &standing.trials {
            let kind = trial.trouble == Trouble::Unreachable;
            // A known trial keeps its time, which would otherwise creep by each message's delay.
            if state
                .last
                .get(&kind)
                .is_none_or(|it| it.0.term < trial.term)
            {
                let at = now.checked_sub(ago).unwrap_or(now);
                state.last.insert(kind, (trial, at));
            }
        }
    }

    /// Returns how long a trial for this trouble must still wait, and its number.
    fn next(&self, trouble: Trouble) -> (Duration, u32) {
        match self.lock().last.get(&(trouble == Trouble::Unreachable)) {
            // Lasting trouble brings a trial as soon as a pause is over. So a longer calm shows that one has helped.
            Some((last, at)) if at.elapsed() < TRIAL_MEMORY.max(last.pause() * 2) => (
                last.pause().saturating_sub(at.elapsed()),
                last.count.saturating_add(1),
            ),
            _ => (Duration::ZERO, 1),
        }
    }

    fn record(&self, trial: Trial) {
        let (mut state, now) = (self.lock(), Instant::now());
        state.tried_at = Some(now);
        let kind = trial.trouble == Trouble::Unreachable;
        state.last.insert(kind, (trial, now));
    }

    /// Returns the part of this member's standing that concerns trials.
    fn standing(&self, term: u64) -> Standing {
        let state = self.lock();
        // A complaint about an earlier leader says nothing about this one.
        let complaint = state.complaint.filter(|(_, about)| *about == term);
        Standing {
            complaint: complaint.map(|(at, _)| at.elapsed()),
            trials: Vec::from_iter(state.last.values().map(|(it, at)| (*it, at.elapsed()))),
            was_tried: state.tried_at.is_some_and(|at| at.elapsed() < TRIAL_MEMORY),
            ..Standing::default()
        }
    }

    /// Returns this leader's lasting trouble, or else the last trial if it is recent.
    pub(crate) fn verdict(&self) -> Option<LeaderVerdict> {
        let lasting = self.lock().lasting;
        if let Some(trouble) = lasting {
            let (next_trial, _) = self.next(trouble);
            return Some(LeaderVerdict::Bad {
                trouble,
                next_trial,
            });
        }
        let (trial, at) = *self.lock().last.values().max_by_key(|(it, _)| it.term)?;
        (at.elapsed() < TRIAL_MEMORY).then(|| LeaderVerdict::HandedOver {
            member: trial.member,
            trouble: trial.trouble,
            ago: at.elapsed(),
        })
    }
}

impl Group {
    pub(crate) fn term(&self) -> u64 {
        self.raft.metrics().borrow().current_term
    }

    /// Returns what this member tells the others.
    pub(crate) fn own_standing(&self) -> Standing {
        let upkeep = self.fitness.upkeep.get();
        Standing {
            hears: self.fitness.speeds.others().len(),
            lacks: upkeep.and_then(|upkeep| upkeep.borrow().lacks()),
            ..self.fitness.trials.standing(self.term())
        }
    }
}

/// Judges this member whenever it leads. Runs on Raft's runtime until the member stops.
///
/// Times are counted in rounds, so that a pause of the whole process does not count.
pub(crate) async fn hand_over_on_trial(group: Arc<Group>) {
    let (health, metrics) = (&group.fitness, group.raft.metrics());
    let (trials, member) = (&health.trials, group.identity.member);
    let (mut streaks, mut term) = (BTreeMap::<Trouble, Streak>::new(), 0);
    while metrics.borrow().running_state.is_ok() {
        tokio::spawn(ask_voters(Arc::clone(&group)));
        sleep(FITNESS_EVERY).await;
        health.speeds.log_slow_parts(Some(member));
        let mut tallies = health.outcomes.take();
        let complained = trials.lock().complaint_elsewhere;
        if complained.is_some_and(|at| at.elapsed() < COMPLAINT_VALID) {
            tallies.insert(Trouble::Unreachable, Tally { good: 0, bad: 1 });
        }
        // A leader on a bad line loses its majority for moments. That must not end its streaks.
        let is_leader = metrics.borrow().state.is_leader();
        if !is_leader || term != group.term() || group.voters().len() < 2 {
            (streaks, tallies, term) = (BTreeMap::new(), BTreeMap::new(), group.term());
        }
        for trouble in tallies.keys() {
            streaks.entry(*trouble).or_default();
        }
        for (trouble, streak) in &mut streaks {
            streak.add(tallies.get(trouble).copied().unwrap_or_default());
        }
        let long = streaks.iter().filter(|(_, streak)| streak.is_long());
        let lasting = long.map(|(it, _)| *it).min_by_key(|it| trials.next(*it).0);
        let before = std::mem::replace(&mut trials.lock().lasting, lasting);
        let Some(trouble) = lasting else {
            continue;
        };
        let (pause, count) = trials.next(trouble);
        if before.is_none() {
            tracing::warn!(next_trial = ?pause, "this leader works badly: {trouble}");
        }
        // The trouble may have ended during the pause.
        let goes_on = tallies.get(&trouble).is_some_and(|tally| tally.bad > 0);
        if pause.is_zero()
            && goes_on
            && let Some(heir) = group.best_heir(group.timeouts.member_silence()).await
        {
            group.hand_over(heir, &trouble.to_string()).await;
            // A try that fails has held up the proposals, so the next one needs a new streak.
            streaks.clear();
            if term != group.term() {
                trials.record(Trial {
                    term,
                    member,
                    trouble,
                    count,
                });
            }
        }
    }
}

/// Collects the other voters' reports, and times the round trip to a majority.
async fn ask_voters(group: Arc<Group>) {
    let (group, voters, began) = (&*group, group.voters(), Instant::now());
    let mut answers = FuturesUnordered::new();
    for &id in &voters {
        if id != group.identity.member {
            answers.push(group.ask_fitness(id, group.timeouts.member_silence()));
        }
    }
    let mut answered = 0;
    while let Some(answer) = answers.next().await {
        answered += usize::from(answer.is_some());
        if answer.is_some() && answered == voters.len() / 2 {
            group
                .fitness
                .speeds
                .record(TimedPart::Link, began.elapsed());
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    /// Three members take turns as the leader. Returns the seconds at which they hand over.
    async fn changes(hours: u64, wants_one: impl Fn(u64) -> bool) -> Vec<u64> {
        let (members, trouble) = (<[Trials; 3]>::default(), Trouble::Submissions);
        let mut changes = Vec::new();
        for second in (0..hours * 3600).step_by(10) {
            let leader = &members[changes.len() % 3];
            let (pause, count) = leader.next(trouble);
            if wants_one(second) && pause.is_zero() {
                changes.push(second);
                leader.record(Trial {
                    term: second + 1,
                    member: 1,
                    trouble,
                    count,
                });
            }
            let standing = leader.standing(0);
            members.iter().for_each(|member| member.hear(&standing));
            advance(Duration::from_secs(10)).await;
        }
        changes
    }

    #[tokio::test(start_paused = true)]
    async fn trouble_that_no_trial_mends_moves_the_leader_ever_less_often() {
        let expected = [0, 30, 90, 690, 1890, 4290, 9090, 18690];
        assert_eq!(changes(6, |_| true).await, expected);
    }

    #[tokio::test(start_paused = true)]
    async fn trouble_in_any_rhythm_moves_the_leader_at_most_three_times_in_ten_minutes() {
        for period in [40, 100, 250, 700, 1300, 2600] {
            let changes = changes(3, |second| second % period < 30 + period / 10).await;
            assert!(changes.len() > 3, "{period}: {changes:?}");
            let is_calm = changes.windows(4).all(|four| four[3] - four[0] > 600);
            assert!(is_calm, "{period}: {changes:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_lying_worker_does_not_delay_the_trial_of_a_slow_leader() {
        let trials = Trials::default();
        trials.record(Trial {
            term: 9,
            member: 1,
            trouble: Trouble::Unreachable,
            count: 5,
        });
        assert_eq!(trials.next(Trouble::Commits), (Duration::ZERO, 1));
        assert!(!trials.next(Trouble::Unreachable).0.is_zero());
        advance(TRIAL_PAUSE_MAX).await;
        assert_eq!(trials.next(Trouble::Unreachable), (Duration::ZERO, 1));
    }
}
