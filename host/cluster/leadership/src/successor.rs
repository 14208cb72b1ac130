//! Compares the other voters with the leader, and with each other. Pure.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use super::limits::{
    FASTER_BY, FASTER_ROUNDS, LACKING_STEP, QUIET_ROUNDS, ROUND, SUCCESSOR_SILENCE_MAX,
};
use super::report::{PartTimes, Report, TimedPart};

/// A submission waits in turn for its input's file, for that file's folder and for its entry in the log. Each takes a
/// sync and, at most, a round trip. A follower's sync of the entry is left out, because it is not the leader's.
const WAITS_PER_SUBMISSION: u128 = 3;

/// A test of the object store is a write and a read, and a submission needs only the write.
const REQUESTS_PER_STORE_TEST: u128 = 2;

/// Delays are compared in steps of so many milliseconds. Equal machines differ by less than one step.
const DELAY_STEP_MS: u128 = 500;

/// Another voter.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peer<'a> {
    pub(super) id: u64,
    pub(super) report: &'a Report,
    /// How long ago the report came.
    pub(super) age: Duration,
    /// The last entry that it is known to have. Only a leader with a majority knows any.
    pub(super) matched: Option<u64>,
}

/// For how many rounds each peer has been faster than this leader, in each part that is slow here.
#[derive(Clone, Debug, Default)]
pub(super) struct Advantages(BTreeMap<(u64, TimedPart), u32>);

/// Estimates for how many steps a submission would wait if the member with this report led.
pub(super) fn delay(report: &Report) -> u128 {
    let mut millis = 0;
    for (part, typical) in &report.speed.typical {
        // The median shows a new fault only after a quarter minute.
        let latest = report.condition.latest.get(part);
        let latest = latest.filter(|_| report.speed.slow.contains_key(part));
        let time = latest.map_or(typical, |latest| latest.max(typical));
        millis += match part {
            TimedPart::Disk | TimedPart::Link => WAITS_PER_SUBMISSION * time.as_millis(),
            TimedPart::ObjectStore => time.as_millis() / REQUESTS_PER_STORE_TEST,
            // Connections use a name's last known address.
            TimedPart::Names => 0,
        };
    }
    millis / DELAY_STEP_MS
}

fn is_faster(time: Duration, than: Duration) -> bool {
    time.saturating_mul(FASTER_BY) <= than
}

// === impl Peer ===

impl Peer<'_> {
    /// Returns whether it answers, and could work as the leader.
    pub(super) fn is_available(&self) -> bool {
        !self.report.is_unfit && self.matched.is_some() && self.age <= SUCCESSOR_SILENCE_MAX
    }

    /// Returns whether it has room, and would delay submissions no more than the leader.
    pub(super) fn is_no_worse(&self, leader: &Report) -> bool {
        !self.report.condition.is_nearly_full && delay(self.report) <= delay(leader)
    }

    /// Returns whether one part has been slow now and then both here and on the leader.
    pub(super) fn shares_stalls(&self, leader: &Report) -> bool {
        let mut parts = leader.speed.slow.keys();
        parts.any(|part| *part != TimedPart::Names && self.report.speed.slow.contains_key(part))
    }

    /// Returns whether a part is fast now.
    pub(super) fn is_fast(&self, part: TimedPart) -> bool {
        let latest = self.report.condition.latest.get(&part);
        latest.is_some_and(|time| *time < part.slow_from())
    }

    /// Returns whether a part has not been slow for half a minute, and takes much less than the leader's time.
    pub(super) fn is_free_of(&self, part: TimedPart, leaders_time: Duration) -> bool {
        let Report {
            speed, condition, ..
        } = self.report;
        let is_faster = |time: &Duration| is_faster(*time, leaders_time);
        !speed.slow.contains_key(&part)
            && speed.typical.get(&part).is_some_and(is_faster)
            && condition.latest.get(&part).is_none_or(is_faster)
    }

    /// Orders successors, by the most important quality first.
    pub(super) fn merit(&self) -> impl Ord + use<> {
        let standing = &self.report.standing;
        // A caller that cannot reach the leader reaches this member.
        let is_reached = standing
            .complaint
            .is_some_and(|ago| ago < ROUND * QUIET_ROUNDS);
        (
            !self.report.condition.is_nearly_full,
            Reverse(delay(self.report)),
            !standing.was_tried,
            is_reached,
            standing.hears,
            // A member that has not counted yet has only just started, and comes last.
            standing.lacks.map(|lacks| Reverse(lacks / LACKING_STEP)),
            self.matched,
        )
    }
}

// === impl Advantages ===

impl Advantages {
    /// Adds a round. One without the advantage costs two, so stalls that the members have by turns add up to nothing.
    pub(super) fn add(&mut self, leaders_times: &PartTimes, peers: &[Peer<'_>]) {
        let is_ahead = |peer: &Peer<'_>, part: TimedPart| {
            let slow = leaders_times.get(&part);
            let slow = slow.filter(|time| **time >= part.slow_from());
            let times = slow.zip(peer.report.condition.latest.get(&part));
            times.is_some_and(|(leaders, peers)| is_faster(*peers, *leaders))
        };
        if !self.0.is_empty() {
            self.0.retain(|&(id, part), rounds| {
                if !peers
                    .iter()
                    .any(|peer| peer.id == id && is_ahead(peer, part))
                {
                    *rounds = rounds.saturating_sub(2);
                }
                *rounds > 0
            });
        }
        for (&part, time) in leaders_times {
            if *time < part.slow_from() {
                continue;
            }
            for peer in peers.iter().filter(|peer| is_ahead(peer, part)) {
                let rounds = self.0.entry((peer.id, part)).or_default();
                *rounds = (*rounds + 1).min(FASTER_ROUNDS);
            }
        }
    }

    /// Returns whether a peer has been faster in a part for long enough, and still is.
    pub(super) fn is_lasting(&self, peer: u64, part: TimedPart) -> bool {
        self.0.get(&(peer, part)) == Some(&FASTER_ROUNDS)
    }
}
