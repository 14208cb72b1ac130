//! The rules for a hand-over, as one function from observations to a decision. Pure.
//!
//! A leader hands over for the first of these reasons that has a successor, and is not in a pause:
//! 1. It has a fault, and the successor has had none for as long as the members need to find a shared one.
//! 2. Its disk is slow, and the successor's is fast.
//! 3. Its work is late. If a part is slow, the successor must be faster in that part. Otherwise the hand-over is a
//!    guess, which a leader with much work does not make.
//! 4. Callers' complaints outweigh their successful calls.

use std::collections::BTreeMap;
use std::time::Duration;

use super::evidence::{Activity, Calls, Evidence, Lasting, RecentCalls};
use super::limits::{
    FASTER_ROUNDS, ONGOING_ROUNDS, RETRY_DOUBLINGS, RETRY_ROUNDS, ROUND, SHARED_FAULT_ROUNDS,
    SHARED_VERIFIER_ROUNDS,
};
use super::reason::{HandOverReason, HealthFault, LeaderVerdict, Obstacle, StorageFault};
use super::report::{Report, TimedPart, Trial};
use super::successor::{Advantages, Peer};
use super::trials::Trials;

/// What a member sees in one round.
#[derive(Clone, Copy, Debug)]
pub(super) struct Observation<'a> {
    pub(super) term: u64,
    pub(super) role: Role,
    /// What this member's sensors say.
    pub(super) own: &'a Report,
    pub(super) activity: &'a Activity,
    /// The other voters that have recently answered.
    pub(super) peers: &'a [Peer<'a>],
}

/// A member's part in the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It follows, stands for election, or is the only voter.
    Follower,
    /// It leads other voters.
    Leader,
    /// It is still carrying out its last decision.
    HandingOver,
}

/// What a member does after a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// It keeps its role.
    Stay,
    /// It makes another member the leader.
    HandOver {
        /// The successor.
        to: u64,
        /// What is wrong with this leader.
        reason: HandOverReason,
    },
}

/// One member's policy.
#[derive(Clone, Debug)]
pub(super) struct Policy {
    member: u64,
    /// The rounds after which a part that does nothing counts as hanging.
    hang_rounds: u32,
    trials: Trials,
    term: Term,
}

/// What a member forgets when the term ends, because it says nothing about the next leader.
#[derive(Clone, Debug, Default)]
struct Term {
    number: u64,
    /// The complaints that this member has got as a follower.
    complaints: RecentCalls,
    rounds_since_complaint: Option<u32>,
    /// The rounds that this member has led.
    led: u32,
    /// For how many of them it has had a fault, without a break.
    fault_rounds: u32,
    /// The last of them in which each peer was unfit.
    unfit_at: BTreeMap<u64, u32>,
    evidence: Evidence,
    advantages: Advantages,
    transfer: Option<Transfer>,
    verdict: Option<LeaderVerdict>,
}

/// This leader's last try to hand over.
#[derive(Clone, Copy, Debug)]
struct Transfer {
    successor: u64,
    trial: Trial,
    /// The tries before it in this term, which have all failed.
    failures: u32,
    /// The rounds since it ended.
    rounds: u32,
}

/// A reason to hand over that has held for long enough.
#[derive(Clone, Copy, Debug)]
struct Case {
    reason: HandOverReason,
    /// For how many rounds it has held.
    lasted: u32,
    goes_on: bool,
    successor: Result<u64, Obstacle>,
}

type Rule = fn(&Policy, &Observation<'_>) -> Option<Case>;

/// The rules, the most urgent first.
const RULES: [Rule; 4] = [
    Policy::fault,
    Policy::slow_disk,
    Policy::late_work,
    Policy::complaints,
];

// === impl Policy ===

impl Policy {
    pub(super) fn new(member: u64, hang_timeout: Duration) -> Self {
        let hang_rounds = hang_timeout.as_millis().div_ceil(ROUND.as_millis());
        Self {
            member,
            hang_rounds: u32::try_from(hang_rounds).unwrap_or(u32::MAX),
            trials: Trials::default(),
            term: Term::default(),
        }
    }

    /// Takes one round's observation, and decides.
    pub(super) fn step(&mut self, seen: &Observation<'_>) -> Decision {
        self.trials.begin_round();
        for peer in seen.peers {
            self.trials.hear(peer.report);
        }
        if seen.term != self.term.number {
            self.begin_term(seen.term);
        }
        self.term.note_complaints(seen.activity.complaints);
        self.term.verdict = None;
        if seen.role == Role::Follower {
            return Decision::Stay;
        }
        self.term.note_leading(seen);
        if seen.role == Role::HandingOver {
            return Decision::Stay;
        }
        if let Some(transfer) = &mut self.term.transfer {
            transfer.rounds = transfer.rounds.saturating_add(1);
        }
        for rule in RULES {
            if let Some(case) = rule(self, seen)
                && let Some(to) = self.judge(case)
            {
                let reason = case.reason;
                return Decision::HandOver { to, reason };
            }
        }
        Decision::Stay
    }

    /// Writes what the other members must know into this member's report.
    pub(super) fn tell(&self, report: &mut Report) {
        self.trials.tell(report);
        let complained = self.term.rounds_since_complaint;
        report.standing.complaint = complained.map(|rounds| ROUND * rounds);
        report.condition.complaints = self.term.complaints.sum();
    }

    /// Returns why this leader works badly and stays, or else the last hand-over if it is recent.
    pub(super) fn verdict(&self) -> Option<LeaderVerdict> {
        self.term.verdict.or_else(|| self.trials.verdict())
    }

    fn begin_term(&mut self, number: u64) {
        // On a slow disk the new term may show only after the transfer has given up waiting.
        if let Some(transfer) = self.term.transfer
            && transfer.rounds <= RETRY_ROUNDS
        {
            self.trials.record(transfer.trial);
        }
        self.term = Term {
            number,
            ..Term::default()
        };
    }

    /// Returns the successor if the leader hands over now. Otherwise it notes the obstacle for health.
    fn judge(&mut self, case: Case) -> Option<u64> {
        let reason = case.reason;
        let turn = self.trials.next(reason, case.lasted);
        let wait = turn.wait.max(self.term.transfer.map_or(0, Transfer::wait));
        let obstacle = match case.successor {
            Err(obstacle) => obstacle,
            Ok(_) if wait > 0 => Obstacle::Pause(ROUND * wait),
            // The trouble may have ended during the pause.
            Ok(_) if !case.goes_on => return None,
            Ok(successor) => {
                self.term.transfer = Some(Transfer {
                    successor,
                    trial: Trial {
                        term: self.term.number,
                        member: self.member,
                        reason,
                        count: turn.count,
                    },
                    failures: self.term.transfer.map_or(0, |last| last.failures + 1),
                    rounds: 0,
                });
                self.term.verdict = None;
                return Some(successor);
            }
        };
        // A fault has a health check of its own.
        if !matches!(reason, HandOverReason::Fault(_)) {
            let verdict = LeaderVerdict::Bad { reason, obstacle };
            self.term.verdict.get_or_insert(verdict);
        }
        None
    }

    /// Returns the best of the available peers that pass a test.
    fn best(
        &self,
        seen: &Observation<'_>,
        passes: impl Fn(&Peer<'_>) -> bool,
    ) -> Result<u64, Obstacle> {
        let failed = self.term.transfer.map(|transfer| transfer.successor);
        let candidates = seen.peers.iter();
        candidates
            .filter(|peer| peer.is_available() && passes(peer))
            .max_by_key(|peer| (Some(peer.id) != failed, peer.merit()))
            .map(|peer| peer.id)
            .ok_or(Obstacle::NoBetterMember)
    }

    fn fault(&self, seen: &Observation<'_>) -> Option<Case> {
        let fault = seen.own.condition.fault?;
        let lacks_room = matches!(
            fault,
            HealthFault::Storage(StorageFault::DiskFull) | HealthFault::WriteRefused
        );
        let wait = match fault {
            // The others test their disks four times in a hang timeout, and then need two rounds to report.
            HealthFault::DiskHangs => self.hang_rounds / 4 + 2,
            HealthFault::Verifier => SHARED_VERIFIER_ROUNDS,
            // One failed test is not worth a change of leader.
            HealthFault::Storage(_) if !lacks_room => self.hang_rounds,
            _ => SHARED_FAULT_ROUNDS,
        };
        if self.term.fault_rounds < wait {
            return None;
        }
        Some(Case {
            reason: HandOverReason::Fault(fault),
            // Blocked threads show only after a hang timeout.
            lasted: self.term.fault_rounds.saturating_add(self.hang_rounds),
            goes_on: true,
            successor: self.best(seen, |peer| {
                self.term.has_been_fit(peer, wait)
                    && !(lacks_room && peer.report.condition.is_nearly_full)
            }),
        })
    }

    fn slow_disk(&self, seen: &Observation<'_>) -> Option<Case> {
        let disk = TimedPart::Disk;
        let is_ahead =
            |peer: &Peer<'_>| self.term.advantages.is_lasting(peer.id, disk) && peer.is_fast(disk);
        if !seen.peers.iter().any(is_ahead) {
            return None;
        }
        let successor = self.best(seen, |peer| is_ahead(peer) && peer.is_no_worse(seen.own));
        Some(Case {
            reason: HandOverReason::Slow(disk),
            lasted: FASTER_ROUNDS,
            goes_on: true,
            successor: Ok(successor.ok()?),
        })
    }

    fn late_work(&self, seen: &Observation<'_>) -> Option<Case> {
        let evidence = &self.term.evidence;
        let late = evidence.late_work()?;
        // Work that failed for a peer's fault still counts for a few rounds after that has ended.
        let is_sound = |peer: &Peer<'_>| {
            self.term
                .has_been_fit(peer, ONGOING_ROUNDS + SHARED_FAULT_ROUNDS)
                && peer.is_no_worse(seen.own)
        };
        let mut is_explained = false;
        for (&part, &time) in &seen.own.speed.typical {
            if time < part.slow_from() {
                continue;
            }
            // Round trips wait behind the inputs on a line that is merely full.
            if part == TimedPart::Link && evidence.is_line_busy() {
                continue;
            }
            is_explained = true;
            let is_better = |peer: &Peer<'_>| {
                (peer.is_free_of(part, time) || self.term.advantages.is_lasting(peer.id, part))
                    && is_sound(peer)
            };
            if let Ok(successor) = self.best(seen, is_better) {
                return Some(Case {
                    reason: HandOverReason::Slow(part),
                    ..Case::of(late, Ok(successor))
                });
            }
        }
        let successor = if is_explained {
            Err(Obstacle::NoBetterMember)
        } else if evidence.is_busy() {
            Err(Obstacle::Overload)
        } else {
            self.best(seen, |peer| is_sound(peer) && !peer.shares_stalls(seen.own))
        };
        Some(Case::of(late, successor))
    }

    fn complaints(&self, seen: &Observation<'_>) -> Option<Case> {
        let complaints = self.term.evidence.complaints()?;
        // A slower leader is better than one that the callers cannot reach.
        Some(Case::of(complaints, self.best(seen, |_| true)))
    }
}

impl Term {
    /// Returns whether a peer has been fit for so many rounds. A shared fault may end a moment earlier on that peer.
    fn has_been_fit(&self, peer: &Peer<'_>, rounds: u32) -> bool {
        let unfit_at = self.unfit_at.get(&peer.id);
        unfit_at.is_none_or(|round| self.led - round >= rounds)
    }

    fn note_complaints(&mut self, complaints: Calls) {
        self.complaints.add(complaints);
        if complaints != Calls::default() {
            self.rounds_since_complaint = Some(0);
        } else if let Some(rounds) = &mut self.rounds_since_complaint {
            *rounds = rounds.saturating_add(1);
        }
    }

    fn note_leading(&mut self, seen: &Observation<'_>) {
        self.led = self.led.saturating_add(1);
        self.fault_rounds = match seen.own.condition.fault {
            Some(_) => self.fault_rounds.saturating_add(1),
            None => 0,
        };
        let mut complaints = Calls::default();
        for peer in seen.peers {
            complaints = complaints.plus(peer.report.condition.complaints);
            if peer.report.is_unfit {
                self.unfit_at.insert(peer.id, self.led);
            }
        }
        self.evidence.add(seen.activity, complaints);
        self.advantages.add(&seen.own.condition.latest, seen.peers);
    }
}

impl Transfer {
    /// Returns the rounds until the next try. The term goes on, so this one has failed.
    fn wait(self) -> u32 {
        (RETRY_ROUNDS << self.failures.min(RETRY_DOUBLINGS)).saturating_sub(self.rounds)
    }
}

impl Case {
    const fn of(lasting: Lasting, successor: Result<u64, Obstacle>) -> Self {
        Self {
            reason: HandOverReason::Trouble(lasting.trouble),
            lasted: lasting.rounds,
            goes_on: lasting.goes_on,
            successor,
        }
    }
}
