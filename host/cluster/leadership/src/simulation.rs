//! Runs the policies of three members for hours of model time, under each fault and each pair of faults.

mod world;

use std::thread;

use self::world::{Change, Fault, MEMBERS, Scope, World};
use super::reason::{HandOverReason, HealthFault, LeaderVerdict, Obstacle, Trouble};
use super::report::TimedPart;

const MINUTE: u32 = 60;
const HOUR: u32 = 60 * MINUTE;

/// The faults that one member can have alone, with the second by which a leader with that fault must be gone.
const OF_ONE_MEMBER: [(Fault, u32); 11] = [
    (Fault::SlowDisk { millis: 450 }, 10),
    (Fault::SlowDisk { millis: 2000 }, 12),
    (Fault::SlowLink, 30),
    (Fault::SlowStore, 30),
    (Fault::ThrottledLine, 30),
    (Fault::Full, 6),
    (Fault::NoInodes, 6),
    (Fault::HangingDisk, 30),
    (Fault::NoVerifier, 10),
    (Fault::CutFromWorkers, 45),
    (Fault::CutFromGateways, 45),
];

/// The faults under which no change of leader would help, and which the sensors can tell from a bad leader.
const SHARED: [Fault; 10] = [
    Fault::SlowDisk { millis: 450 },
    Fault::SlowLink,
    Fault::SlowStore,
    Fault::Full,
    Fault::NoInodes,
    Fault::HangingDisk,
    Fault::NoVerifier,
    Fault::Stalls,
    Fault::Overload,
    Fault::OneCallerCut,
];

/// The faults that look like a bad leader, but follow the leadership.
const DECEPTIVE: [Fault; 4] = [
    Fault::ThrottledLine,
    Fault::CutFromWorkers,
    Fault::BlockedWhileLeading,
    Fault::SlowDiskWhileLeading,
];

/// Member 0 leads at first.
fn run(faults: &[(Fault, Scope)], seconds: u32) -> World {
    let mut world = World::new();
    world.run(MINUTE);
    world.set(faults);
    world.run(seconds);
    world
}

fn seconds(changes: &[Change]) -> Vec<u32> {
    changes.iter().map(|change| change.second).collect()
}

/// Returns the most changes in any ten minutes.
fn most_in_ten_minutes(changes: &[Change]) -> usize {
    let from = |first: &Change| {
        let window = first.second..first.second + 10 * MINUTE;
        let within = |change: &&Change| window.contains(&change.second);
        changes.iter().filter(within).count()
    };
    changes.iter().map(from).max().unwrap_or(0)
}

#[test]
fn a_leader_that_alone_is_bad_goes_once_and_in_time() {
    for (fault, limit) in OF_ONE_MEMBER {
        let changes = run(&[(fault, Scope::Member(0))], HOUR).changes;
        eprintln!("{fault:?}: {changes:?}");
        let is_right = matches!(changes[..], [only] if only.second <= limit);
        assert!(is_right, "{fault:?}: {changes:?}");
    }
}

#[test]
fn a_leader_with_a_slow_disk_goes_after_about_eight_seconds_even_if_its_followers_stall() {
    let slow = (Fault::SlowDisk { millis: 450 }, Scope::Member(0));
    for faults in [&[slow][..], &[slow, (Fault::Stalls, Scope::All)]] {
        let changes = run(faults, MINUTE).changes;
        assert!((7..=14).contains(&changes[0].second), "{changes:?}");
        assert_eq!(changes[0].reason, HandOverReason::Slow(TimedPart::Disk));
    }
}

#[test]
fn a_fault_that_all_members_share_moves_nothing_when_it_comes_or_goes() {
    for fault in SHARED {
        let mut world = run(&[(fault, Scope::All)], 2 * HOUR);
        // The members notice a fault at different moments, so each length is another race.
        for length in 1..=45 {
            world.set(&[]);
            world.run(MINUTE + 1);
            world.set(&[(fault, Scope::All)]);
            world.run(length);
        }
        assert_eq!(world.changes, [], "{fault:?}");
    }
}

#[test]
fn a_hand_over_that_did_not_help_is_followed_by_the_long_pause_which_then_doubles() {
    for fault in DECEPTIVE {
        let changes = seconds(&run(&[(fault, Scope::All)], 3 * HOUR).changes);
        let pauses = Vec::from_iter(changes.windows(2).map(|two| (two[1] - two[0]) / MINUTE));
        assert_eq!(pauses, [10, 20, 40, 80], "{fault:?}: {changes:?}");
    }
}

#[test]
fn trouble_in_any_rhythm_moves_the_leader_at_most_three_times_in_ten_minutes() {
    for period in [70, 100, 250, 700, 1300] {
        let mut world = World::new();
        for _ in 0..2 * HOUR / period {
            world.set(&[(Fault::ThrottledLine, Scope::All)]);
            world.run(30);
            world.set(&[]);
            world.run(period - 30);
        }
        let changes = world.changes;
        assert!(changes.len() > 3, "{period}: {changes:?}");
        assert!(most_in_ten_minutes(&changes) <= 3, "{period}: {changes:?}");
    }
}

#[test]
fn a_hand_over_that_helped_does_not_protect_the_next_bad_leader() {
    for (fault, limit) in OF_ONE_MEMBER {
        let mut world = run(&[(fault, Scope::Member(0))], 2 * MINUTE);
        world.set(&[(fault, Scope::Member(world.leader()))]);
        world.run(limit);
        assert_eq!(world.changes.len(), 2, "{fault:?}: {:?}", world.changes);
    }
}

#[test]
fn the_pause_after_a_useless_hand_over_does_not_protect_a_leader_with_a_slow_disk() {
    for fault in [Fault::CutFromWorkers, Fault::ThrottledLine] {
        let mut world = run(&[(fault, Scope::All)], 3 * MINUTE);
        let slow = (
            Fault::SlowDisk { millis: 450 },
            Scope::Member(world.leader()),
        );
        world.set(&[(fault, Scope::All), slow]);
        world.run(10);
        assert_eq!(world.changes.len(), 2, "{fault:?}: {:?}", world.changes);
    }
}

#[test]
fn a_full_leader_keeps_its_role_beside_members_that_are_about_to_fill_up() {
    let faults = [
        (Fault::NearlyFull, Scope::All),
        (Fault::Full, Scope::Member(0)),
    ];
    assert_eq!(run(&faults, HOUR).changes, []);
}

#[test]
fn a_transfer_that_fails_is_tried_with_the_other_member_and_ever_less_often() {
    let slow = (Fault::SlowDisk { millis: 450 }, Scope::Member(0));
    for behind in [1, 2] {
        let world = run(&[slow, (Fault::FarBehind, Scope::Member(behind))], MINUTE);
        assert_eq!(world.leader(), 3 - behind);
    }
    let world = run(&[slow, (Fault::FarBehind, Scope::All)], HOUR);
    assert!((10..20).contains(&world.tries), "{}", world.tries);
}

#[test]
fn health_says_why_a_leader_stays_and_why_the_last_one_went() {
    let obstacle = |fault| match run(&[(fault, Scope::All)], 2 * MINUTE).verdict() {
        Some(LeaderVerdict::Bad { obstacle, .. }) => Some(obstacle),
        _ => None,
    };
    assert_eq!(obstacle(Fault::Overload), Some(Obstacle::Overload));
    assert_eq!(obstacle(Fault::SlowLink), Some(Obstacle::NoBetterMember));
    let paused = obstacle(Fault::ThrottledLine);
    assert!(matches!(paused, Some(Obstacle::Pause(_))), "{paused:?}");
    for (fault, expected) in [
        (
            Fault::SlowStore,
            HandOverReason::Slow(TimedPart::ObjectStore),
        ),
        (
            Fault::NoInodes,
            HandOverReason::Fault(HealthFault::WriteRefused),
        ),
        (
            Fault::CutFromWorkers,
            HandOverReason::Trouble(Trouble::Unreachable),
        ),
    ] {
        let verdict = run(&[(fault, Scope::Member(0))], 2 * MINUTE).verdict();
        let is_named = matches!(
            verdict,
            Some(LeaderVerdict::HandedOver { member: 0, reason, .. }) if reason == expected
        );
        assert!(is_named, "{fault:?}: {verdict:?}");
    }
}

/// Checks the promises that hold under any two faults.
fn check_pair(pair: [(Fault, Scope); 2]) {
    let world = run(&pair, HOUR);
    let changes = &world.changes;
    let story = format!("{pair:?}: {changes:?}");
    for change in changes {
        assert!(world.is_fit(change.to), "an unfit successor, {story}");
        let is_forced = matches!(
            change.reason,
            HandOverReason::Fault(_) | HandOverReason::Trouble(Trouble::Unreachable)
        );
        assert!(
            is_forced || !change.is_to_slower,
            "a slower successor, {story}"
        );
    }
    let is_harmless = |(fault, scope): &(Fault, Scope)| match scope {
        Scope::All => SHARED.contains(fault),
        Scope::Member(member) => *member != 0,
    };
    let is_deceptive =
        |(fault, scope): &(Fault, Scope)| *scope == Scope::All && !SHARED.contains(fault);
    if pair.iter().all(is_harmless) {
        assert!(changes.is_empty(), "a needless change, {story}");
    } else if pair.iter().any(is_deceptive) {
        assert!(most_in_ten_minutes(changes) <= 3, "{story}");
        assert!(changes.len() <= 6, "{story}");
    } else {
        // The first successor may have a fault that shows only when it leads.
        assert!(changes.len() < MEMBERS, "{story}");
    }
    if pair.iter().all(|(_, scope)| *scope != Scope::All) && !pair.iter().all(is_harmless) {
        assert!(changes[0].second <= 45, "the leader stayed, {story}");
        let is_bad = |(_, scope): &(Fault, Scope)| *scope == Scope::Member(world.leader());
        assert!(!pair.iter().any(is_bad), "a bad member leads, {story}");
    }
}

#[test]
fn under_every_pair_of_faults_changes_are_few_and_go_to_a_better_member() {
    let mut faults = Vec::new();
    for (fault, _) in OF_ONE_MEMBER {
        // Member 2 is the first choice of a leader that knows no difference.
        faults.extend([0, 2].map(|member| (fault, Scope::Member(member))));
    }
    let of_all = SHARED.into_iter().chain(DECEPTIVE);
    faults.extend(of_all.map(|fault| (fault, Scope::All)));
    let mut pairs = Vec::new();
    for (at, second) in faults.iter().enumerate() {
        pairs.extend(faults[..at].iter().map(|first| [*first, *second]));
    }
    let threads = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        for share in pairs.chunks(pairs.len().div_ceil(threads)) {
            scope.spawn(|| share.iter().copied().for_each(check_pair));
        }
    });
}
