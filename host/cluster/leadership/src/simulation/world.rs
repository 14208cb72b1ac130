//! A model of three members: what their sensors say under faults, and how their leader's work turns out.
//!
//! The model keeps the delays that make the rules hard. A report is a round old when it is read. A member that waits
//! for its next test notices a fault seconds after the others, and a median follows after a quarter minute.

use std::time::Duration;

use crate::evidence::{Activity, Calls, Tally};
use crate::limits::{HANG_TIMEOUT, ROUND, SLOW_WINDOW, TRANSFER_PATIENCE, WORK_LATE};
use crate::policy::{Decision, Observation, Policy, Role};
use crate::reason::{HandOverReason, HealthFault, LeaderVerdict, StorageFault};
use crate::report::{Report, TimedPart};
use crate::successor::Peer;

pub(super) const MEMBERS: usize = 3;

const PARTS: [TimedPart; 3] = [TimedPart::Disk, TimedPart::Link, TimedPart::ObjectStore];

/// The milliseconds of a healthy part.
const FAST: u32 = 5;

/// The seconds by which each member's tests lag behind a change. The first leader is the first to notice.
const LAGS: [u32; MEMBERS] = [0, 1, 1];

/// The same for a disk that hangs, which is tested every five seconds.
const HANG_LAGS: [u32; MEMBERS] = [0, 2, 5];

const HANG: u32 = HANG_TIMEOUT.as_secs() as u32;
const WINDOW: u32 = SLOW_WINDOW.as_secs() as u32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    SlowDisk {
        millis: u32,
    },
    /// The leader's own work makes its disk slow.
    SlowDiskWhileLeading,
    /// The disk stalls for two seconds in every twenty. The members do so by turns.
    Stalls,
    SlowLink,
    SlowStore,
    /// Inputs are late, and no probe shows it.
    ThrottledLine,
    NearlyFull,
    Full,
    /// Writes fail although the test of the storage passes.
    NoInodes,
    HangingDisk,
    NoVerifier,
    BlockedWhileLeading,
    CutFromWorkers,
    CutFromGateways,
    /// One worker and one gateway of many fail to reach any leader.
    OneCallerCut,
    /// More submissions than any member can finish in time.
    Overload,
    /// The member's log is too short for a transfer.
    FarBehind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    Member(usize),
    All,
}

/// A change of leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Change {
    /// Counted from the first fault.
    pub(super) second: u32,
    pub(super) to: usize,
    pub(super) reason: HandOverReason,
    pub(super) is_to_slower: bool,
}

/// A member's faults, in a form that is quick to read.
#[derive(Clone, Copy, Debug, Default)]
struct Faults {
    /// The milliseconds that they add to each of [`PARTS`].
    millis: [u32; 3],
    /// One bit for each of the other faults.
    others: u32,
}

/// What a member has measured of one part.
#[derive(Clone, Copy, Debug, Default)]
struct Gauge {
    /// One bit for each of the last 30 seconds in which it was slow.
    slow_seconds: u32,
    slow_millis: u32,
    /// The slow, the typical and the latest time in the member's report.
    reported: [u32; 3],
}

#[derive(Debug)]
struct Member {
    policy: Policy,
    faults: Faults,
    /// Its faults before the last change, which its sensors still show for a moment.
    before: Faults,
    gauges: [Gauge; 3],
    /// Whether it has tried its verifier, and failed.
    lacks_verifier: bool,
}

#[derive(Clone, Copy, Debug)]
struct Transfer {
    change: Change,
    ends: u32,
}

#[derive(Debug)]
pub(super) struct World {
    members: [Member; MEMBERS],
    reports: [Report; MEMBERS],
    second: u32,
    first_fault: Option<u32>,
    /// When the faults last changed.
    changed: u32,
    term: u64,
    leader: usize,
    elected: u32,
    transfer: Option<Transfer>,
    pub(super) tries: u32,
    pub(super) changes: Vec<Change>,
}

impl Fault {
    const fn bit(self) -> u32 {
        1 << match self {
            Self::SlowDisk { .. } | Self::SlowLink | Self::SlowStore => 0,
            Self::SlowDiskWhileLeading => 1,
            Self::Stalls => 2,
            Self::ThrottledLine => 3,
            Self::NearlyFull => 4,
            Self::Full => 5,
            Self::NoInodes => 6,
            Self::HangingDisk => 7,
            Self::NoVerifier => 8,
            Self::BlockedWhileLeading => 9,
            Self::CutFromWorkers => 10,
            Self::CutFromGateways => 11,
            Self::OneCallerCut => 12,
            Self::Overload => 13,
            Self::FarBehind => 14,
        }
    }
}

impl Faults {
    const fn add(&mut self, fault: Fault) {
        self.others |= fault.bit();
        match fault {
            Fault::SlowDisk { millis } => self.millis[0] += millis,
            Fault::SlowLink => self.millis[1] += 1000,
            Fault::SlowStore => self.millis[2] += 4000,
            _ => {}
        }
    }

    const fn has(&self, fault: Fault) -> bool {
        self.others & fault.bit() != 0
    }

    const fn gets_the_log(&self) -> bool {
        !self.has(Fault::FarBehind) && !self.has(Fault::HangingDisk)
    }

    /// Returns the milliseconds that a submission waits for this member, if it leads.
    const fn wait(&self) -> u32 {
        let [disk, link, store] = self.millis;
        4 * disk + 3 * link + store / 2
    }
}

impl Gauge {
    /// Adds a second, and updates the report as the real sensor would.
    fn add(&mut self, part: TimedPart, millis: u32, report: &mut Report) {
        let is_slow = millis > FAST;
        if !is_slow && self.slow_seconds == 0 && self.reported[2] == FAST {
            return;
        }
        self.slow_seconds = ((self.slow_seconds << 1) | u32::from(is_slow)) & ((1 << WINDOW) - 1);
        if is_slow {
            self.slow_millis = millis;
        }
        let seconds = self.slow_seconds.count_ones();
        let slow = if seconds >= 3 { self.slow_millis } else { 0 };
        let typical = if seconds > WINDOW / 2 {
            self.slow_millis
        } else {
            FAST
        };
        if self.reported == [slow, typical, millis] {
            return;
        }
        self.reported = [slow, typical, millis];
        let time = |millis: u32| Duration::from_millis(millis.into());
        match slow {
            0 => report.speed.slow.remove(&part),
            _ => report.speed.slow.insert(part, time(slow)),
        };
        report.speed.typical.insert(part, time(typical));
        report.condition.latest.insert(part, time(millis));
    }
}

// === impl World ===

impl World {
    pub(super) fn new() -> Self {
        Self {
            members: std::array::from_fn(|id| Member {
                policy: Policy::new(id as u64, HANG_TIMEOUT),
                faults: Faults::default(),
                before: Faults::default(),
                gauges: Default::default(),
                lacks_verifier: false,
            }),
            reports: Default::default(),
            second: 0,
            first_fault: None,
            changed: 0,
            term: 1,
            leader: 0,
            elected: 0,
            transfer: None,
            tries: 0,
            changes: Vec::new(),
        }
    }

    /// Replaces the faults.
    pub(super) fn set(&mut self, faults: &[(Fault, Scope)]) {
        self.changed = self.second;
        self.first_fault.get_or_insert(self.second);
        for (id, member) in self.members.iter_mut().enumerate() {
            member.before = std::mem::take(&mut member.faults);
            for (fault, scope) in faults {
                if [Scope::All, Scope::Member(id)].contains(scope) {
                    member.faults.add(*fault);
                }
            }
        }
    }

    pub(super) const fn leader(&self) -> usize {
        self.leader
    }

    pub(super) fn verdict(&self) -> Option<LeaderVerdict> {
        self.members[self.leader].policy.verdict()
    }

    /// Returns whether a member has no fault that it could find as a follower.
    pub(super) fn is_fit(&self, member: usize) -> bool {
        let faults = &self.members[member].faults;
        let unfit = [Fault::Full, Fault::NoInodes, Fault::HangingDisk];
        !unfit.into_iter().any(|fault| faults.has(fault))
    }

    pub(super) fn run(&mut self, seconds: u32) {
        for _ in 0..seconds {
            self.second += 1;
            self.end_transfer();
            // The leader goes first, so it reads the reports of the last round.
            self.step(self.leader);
            self.step((self.leader + 1) % MEMBERS);
            self.step((self.leader + 2) % MEMBERS);
        }
    }

    fn end_transfer(&mut self) {
        let Some(Transfer { mut change, ends }) = self.transfer else {
            return;
        };
        if self.second < ends {
            return;
        }
        self.transfer = None;
        if self.members[change.to].faults.gets_the_log() {
            change.second = self.second - self.first_fault.unwrap_or(0);
            self.changes.push(change);
            self.term += 1;
            self.leader = change.to;
            self.elected = self.second;
        }
    }

    fn step(&mut self, id: usize) {
        self.sense(id);
        let activity = match id == self.leader {
            true => self.leaders_activity(),
            false => self.followers_activity(),
        };
        let peer = |id: usize| Peer {
            id: id as u64,
            report: &self.reports[id],
            age: ROUND,
            matched: Some(id as u64),
        };
        let role = match self.transfer {
            _ if id != self.leader => Role::Follower,
            Some(_) => Role::HandingOver,
            None => Role::Leader,
        };
        let policy = &mut self.members[id].policy;
        let decision = policy.step(&Observation {
            term: self.term,
            role,
            own: &self.reports[id],
            activity: &activity,
            peers: &[peer((id + 1) % MEMBERS), peer((id + 2) % MEMBERS)],
        });
        policy.tell(&mut self.reports[id]);
        if let Decision::HandOver { to, reason } = decision {
            assert_eq!(role, Role::Leader);
            self.begin_transfer(to as usize, reason);
        }
    }

    fn begin_transfer(&mut self, to: usize, reason: HandOverReason) {
        let leaders = self.members[self.leader].faults;
        let successors = self.members[to].faults;
        let takes = match successors.gets_the_log() {
            // The leader first finishes the write that it has begun.
            true => 1 + leaders.millis[0] / 1000,
            false => TRANSFER_PATIENCE.as_secs() as u32,
        };
        let own_load = u32::from(leaders.has(Fault::SlowDiskWhileLeading)) * 4 * 1000;
        self.tries += 1;
        self.transfer = Some(Transfer {
            change: Change {
                second: 0,
                to,
                reason,
                is_to_slower: successors.wait() > leaders.wait() + own_load,
            },
            ends: self.second + takes,
        });
    }

    const fn stalls(&self, id: usize) -> bool {
        self.members[id].faults.has(Fault::Stalls) && (self.second + 7 * id as u32) % 20 < 2
    }

    /// Updates the part of a member's report that comes from its sensors.
    fn sense(&mut self, id: usize) {
        let leads = id == self.leader;
        let age = self.second - self.changed;
        let stalls = self.stalls(id);
        let doubts_verifier = self.members[self.leader].lacks_verifier;
        let member = &mut self.members[id];
        let report = &mut self.reports[id];
        let seen = if age > LAGS[id] {
            member.faults
        } else {
            member.before
        };
        let mut millis = seen.millis;
        if seen.has(Fault::HangingDisk) {
            millis[0] += 10_000;
        }
        if stalls || (leads && seen.has(Fault::SlowDiskWhileLeading)) {
            millis[0] += 1000;
        }
        member.gauges[0].add(PARTS[0], FAST + millis[0], report);
        member.gauges[1].add(PARTS[1], FAST + millis[1], report);
        member.gauges[2].add(PARTS[2], FAST + millis[2], report);
        // A follower needs its verifier only when it hears that the leader's fails.
        member.lacks_verifier =
            seen.has(Fault::NoVerifier) && (member.lacks_verifier || leads || doubts_verifier);
        let is_blocked = leads && seen.has(Fault::BlockedWhileLeading);
        let fault = if member.faults.has(Fault::HangingDisk) && age > HANG + HANG_LAGS[id] {
            Some(HealthFault::DiskHangs)
        } else if is_blocked && age.min(self.second - self.elected) > HANG {
            Some(HealthFault::Blocked)
        } else if member.lacks_verifier {
            Some(HealthFault::Verifier)
        } else if seen.has(Fault::Full) {
            Some(HealthFault::Storage(StorageFault::DiskFull))
        } else if seen.has(Fault::NoInodes) {
            Some(HealthFault::WriteRefused)
        } else {
            None
        };
        report.condition.fault = fault;
        report.condition.is_nearly_full = seen.has(Fault::NearlyFull) || seen.has(Fault::Full);
        report.is_unfit = fault.is_some();
    }

    fn leaders_activity(&self) -> Activity {
        let faults = &self.members[self.leader].faults;
        let next = &self.members[(self.leader + 1) % MEMBERS].faults;
        let last = &self.members[(self.leader + 2) % MEMBERS].faults;
        // A majority needs only the faster follower.
        let wait = faults.wait().max(next.wait().min(last.wait()));
        let fails = faults.has(Fault::Full)
            || faults.has(Fault::NoInodes)
            || faults.has(Fault::HangingDisk);
        let is_late = wait > WORK_LATE.as_secs() as u32 * 1000
            || self.stalls(self.leader)
            || faults.has(Fault::SlowDiskWhileLeading)
            || faults.has(Fault::ThrottledLine)
            || faults.has(Fault::Overload);
        let count = match faults.has(Fault::Overload) && !faults.has(Fault::ThrottledLine) {
            true => 100,
            false => 2,
        };
        let bad = if fails || is_late { count } else { 0 };
        let is_cut_off =
            faults.has(Fault::CutFromGateways) || faults.has(Fault::BlockedWhileLeading);
        let mut activity = Activity::default();
        if !is_cut_off {
            activity.submissions = Tally {
                good: count - bad,
                bad,
            };
            activity.finished = if fails { 0 } else { count };
            activity.served.gateways = activity.finished + 2;
        }
        activity.served.workers = if faults.has(Fault::CutFromWorkers) {
            0
        } else {
            4
        };
        activity
    }

    fn followers_activity(&self) -> Activity {
        let leaders = &self.members[self.leader].faults;
        // A caller complains only after its call has timed out, and a worker then tries the other members in turn.
        let age = self.second - self.changed.max(self.elected);
        let all_workers = leaders.has(Fault::CutFromWorkers) && age % 10 == 9;
        let all_gateways = leaders.has(Fault::CutFromGateways) && age > 5;
        let one_of_each = leaders.has(Fault::OneCallerCut) && age % 12 == 11;
        Activity {
            complaints: Calls {
                workers: u32::from(all_workers || one_of_each),
                gateways: u32::from(all_gateways || one_of_each),
            },
            ..Activity::default()
        }
    }
}
