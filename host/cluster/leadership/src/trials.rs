//! The pauses between hand-overs. Pure.
//!
//! A fault may follow the leadership, as a worker that lies does. So the members tell each other about their
//! hand-overs, and the pause before the next one grows.

use std::time::Duration;

use super::limits::{LONG_PAUSE, PAUSE_MAX, RELAPSE_ROUNDS, ROUND, SHORT_PAUSES, TRIAL_MEMORY};
use super::reason::{HandOverReason, HealthFault, LeaderVerdict, Trouble};
use super::report::{Report, Trial};

/// The number of the first trial in a run that is followed by the long pause.
const FIRST_LONG: u32 = SHORT_PAUSES.len() as u32 + 1;

/// Each kind of reason has pauses of its own, so that a worker that lies cannot protect a leader with a slow disk.
#[derive(Clone, Copy, Debug)]
enum Kind {
    Complaints,
    LateWork,
    Measured,
}

/// A trial, and the round in which it happened by this member's count. That may be before the member started.
#[derive(Clone, Copy, Debug)]
struct Dated {
    trial: Trial,
    round: i64,
}

/// What a member knows about trials.
#[derive(Clone, Debug, Default)]
pub(super) struct Trials {
    round: i64,
    /// The last trial of each kind.
    last: [Option<Dated>; 3],
    /// The round of this member's own last trial.
    own: Option<i64>,
}

/// When the next trial may begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Turn {
    /// The rounds that remain of the pause.
    pub(super) wait: u32,
    /// Its number in the run.
    pub(super) count: u32,
}

impl Kind {
    /// Returns `None` for a fault that each member finds whether it leads or not. Its successor is known to be free of
    /// it, so the hand-over helps, and needs no pause.
    const fn of(reason: HandOverReason) -> Option<Self> {
        match reason {
            HandOverReason::Trouble(Trouble::Unreachable) => Some(Self::Complaints),
            HandOverReason::Trouble(_) => Some(Self::LateWork),
            HandOverReason::Slow(_)
            | HandOverReason::Fault(HealthFault::Blocked | HealthFault::WriteRefused) => {
                Some(Self::Measured)
            }
            HandOverReason::Fault(_) => None,
        }
    }
}

/// Returns the rounds of the pause after the trial with this number.
fn pause(count: u32) -> u32 {
    match SHORT_PAUSES.get(count.saturating_sub(1) as usize) {
        Some(short) => *short,
        None => LONG_PAUSE
            .saturating_mul(2_u32.saturating_pow(count - FIRST_LONG))
            .min(PAUSE_MAX),
    }
}

// === impl Trials ===

impl Trials {
    pub(super) const fn begin_round(&mut self) {
        self.round += 1;
    }

    fn rounds_since(&self, round: i64) -> u32 {
        u32::try_from(self.round - round).unwrap_or(u32::MAX)
    }

    /// Learns from another member.
    pub(super) fn hear(&mut self, report: &Report) {
        for (trial, ago) in &report.standing.trials {
            let reason = HandOverReason::Trouble(trial.reason);
            self.learn(trial.with_reason(reason), *ago);
        }
        if let Some((trial, ago)) = report.condition.trial {
            self.learn(trial, ago);
        }
    }

    fn learn(&mut self, trial: Trial, ago: Duration) {
        let Some(kind) = Kind::of(trial.reason) else {
            return;
        };
        match &mut self.last[kind as usize] {
            Some(known) if known.trial.term > trial.term => {}
            // A known trial keeps its time, which would otherwise creep by each message's delay.
            Some(known) if known.trial.term == trial.term => {
                known.trial.count = known.trial.count.max(trial.count);
            }
            last => {
                let rounds = u32::try_from(ago.as_secs() / ROUND.as_secs()).unwrap_or(u32::MAX);
                let round = self.round - i64::from(rounds);
                *last = Some(Dated { trial, round });
            }
        }
    }

    /// Notes that this member has just handed over.
    pub(super) fn record(&mut self, trial: Trial) {
        self.own = Some(self.round);
        self.learn(trial, Duration::ZERO);
    }

    /// Returns the turn of a trial for a reason that has held for so many rounds. If the reason came back right after
    /// a hand-over, the last trial of its kind has not helped, and its pause becomes the long one.
    pub(super) fn next(&mut self, reason: HandOverReason, lasted: u32) -> Turn {
        let first = Turn { wait: 0, count: 1 };
        let Some(kind) = Kind::of(reason) else {
            return first;
        };
        let Some(mut last) = self.last[kind as usize] else {
            return first;
        };
        let age = self.rounds_since(last.round);
        // One cause makes several kinds of work late, whereas two measured reasons are two faults.
        let is_same = last.trial.reason == reason || !matches!(kind, Kind::Measured);
        // A trial of another kind may have come between. Two faults would otherwise pass the leadership to and fro.
        let mut newest = last.round;
        for other in self.last.iter().flatten() {
            newest = newest.max(other.round);
        }
        let is_back = self.rounds_since(newest).saturating_sub(lasted) <= RELAPSE_ROUNDS;
        if is_same && is_back && age < LONG_PAUSE {
            last.trial.count = last.trial.count.max(FIRST_LONG);
            self.last[kind as usize] = Some(last);
        }
        let pause = pause(last.trial.count);
        // Lasting trouble brings a trial as soon as a pause is over. So a longer calm shows that it has ended.
        if age >= TRIAL_MEMORY.max(2 * pause) {
            return first;
        }
        Turn {
            wait: pause.saturating_sub(age),
            count: last.trial.count.saturating_add(1),
        }
    }

    /// Writes the trials into this member's report.
    pub(super) fn tell(&self, report: &mut Report) {
        let is_recent = |round| self.rounds_since(round) < TRIAL_MEMORY;
        report.standing.was_tried = self.own.is_some_and(is_recent);
        report.standing.trials.clear();
        report.condition.trial = None;
        for last in &self.last {
            let Some(Dated { trial, round }) = *last else {
                continue;
            };
            let ago = ROUND * self.rounds_since(round);
            match trial.reason {
                HandOverReason::Trouble(trouble) => {
                    let trial = trial.with_reason(trouble);
                    report.standing.trials.push((trial, ago));
                }
                _ => report.condition.trial = Some((trial, ago)),
            }
        }
    }

    /// Returns the last trial, if it is recent.
    pub(super) fn verdict(&self) -> Option<LeaderVerdict> {
        let known = self.last.iter().flatten();
        let last = known.max_by_key(|dated| dated.trial.term)?;
        let age = self.rounds_since(last.round);
        (age < TRIAL_MEMORY).then(|| LeaderVerdict::HandedOver {
            member: last.trial.member,
            reason: last.trial.reason,
            ago: ROUND * age,
        })
    }
}
