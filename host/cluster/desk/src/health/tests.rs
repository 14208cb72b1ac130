//! Which checks decide readiness, and what they report.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::collections::BTreeSet;
use std::time::Duration;

use aureole_ledger::TrustRecord;

use super::*;

#[test]
fn a_member_that_does_not_answer_is_named_and_one_alone_is_not_counted() {
    let member = |id, answers| MemberStatus {
        id,
        address: format!("c{id}:7400"),
        voter: true,
        will_vote: None,
        leader: id == 1,
        matched: None,
        lag: None,
        answers,
        missing_blobs: None,
        lost_blobs: None,
        level: None,
    };
    let [first, second, third] = [1, 2, 3].map(|id| member(id, Some(true)));
    let whole = members(&[first.clone(), second.clone(), third]);
    assert!(whole.is_some_and(|check| check.ok));
    let lacking = members(&[first.clone(), second.clone(), member(3, Some(false))]);
    let lacking = lacking.unwrap();
    assert!(!lacking.ok);
    let why = lacking.detail.unwrap_or_default();
    assert_eq!(why, "2 of 3 members answer; silent: 3 at c3:7400");
    assert_eq!(members(std::slice::from_ref(&first)), None);
    assert_eq!(members(&[first, member(2, None)]), None, "it does not lead");
}

fn heard(age: Option<u64>, checks: Vec<Check>) -> LeaderReport {
    let age = age.map(Duration::from_secs);
    LeaderReport { age, checks }
}

fn told(name: &str, ok: bool) -> Check {
    check(name, ok, "so it is".to_owned())
}

#[tokio::test]
async fn a_gateway_is_ready_while_a_leader_answered_lately() {
    for (age, ready) in [
        (Some(0), true),
        (Some(5), true),
        (Some(6), false),
        (None, false),
    ] {
        let health = of(None, &heard(age, vec![told(DEPOT, true)]), None).await;
        assert_eq!(health.ready, ready, "{age:?}: {health:?}");
    }
    let health = of(None, &heard(Some(61), Vec::new()), None).await;
    let why = health.checks.first().and_then(|check| check.detail.clone());
    assert_eq!(why.as_deref(), Some("no leader has answered for 61 s"));
}

#[tokio::test]
async fn the_checks_of_a_leader_that_is_gone_are_not_reported() {
    let health = of(None, &heard(Some(6), vec![told(MEMBERS, true)]), None).await;
    let names = Vec::from_iter(health.checks.iter().map(|check| check.name.as_str()));
    assert_eq!(names, [LEDGER]);
}

#[tokio::test]
async fn checks_that_affect_only_submissions_do_not_affect_readiness() {
    for name in [DEPOT, ARCHIVE_BUFFER, WORKERS, ARCHIVE] {
        let health = of(None, &heard(Some(0), vec![told(name, false)]), None).await;
        assert!(health.ready, "{name}");
        assert!(
            health
                .checks
                .iter()
                .any(|check| check.name == name && !check.ok)
        );
    }
}

#[tokio::test]
async fn a_cache_outage_is_reported_and_does_not_affect_readiness() {
    let away = Some(Err("it was not asked".to_owned()));
    let health = of(None, &heard(Some(0), Vec::new()), away).await;
    let cache = health.checks.iter().find(|check| check.name == CACHE);
    assert!(health.ready && cache.is_some_and(|cache| !cache.ok));
    let none = of(None, &heard(Some(0), Vec::new()), None).await;
    assert!(none.checks.iter().all(|check| check.name != CACHE));
}

#[test]
fn the_buffer_of_finished_tasks_warns_before_it_is_full() {
    assert!(buffer(89, 100).ok && !buffer(90, 100).ok);
}

#[test]
fn workers_in_quarantine_or_about_to_leave_take_no_tasks() {
    let worker = |draining, quarantined_at| WorkerStatus {
        id: "w".parse().unwrap(),
        cores: 1,
        memory_bytes: 0,
        slots: 1,
        backends: BTreeSet::new(),
        warm: BTreeSet::new(),
        draining,
        distrust: TrustRecord {
            invalid_proofs: 3,
            quarantined_at,
        },
        k_max: 14,
        gpus: Vec::new(),
        version: String::new(),
        set_aside: None,
    };
    let (well, leaving, banned) = (
        worker(false, None),
        worker(true, None),
        worker(false, Some(1)),
    );
    let none = workforce(&[leaving.clone(), banned.clone()], 0, (2, 0));
    assert!(!none.ok, "{none:?}");
    let told = none.detail.unwrap_or_default();
    assert!(told.ends_with("; 1 in quarantine"), "{told}");
    let one = workforce(&[leaving, banned, well], 2, (2, 1));
    let told = one.detail.unwrap_or_default();
    assert!(told.ends_with("; 2 lost in the last hour"), "{told}");
    assert!(
        one.ok && told.starts_with("1 joined, 1 tasks running, 2 queued"),
        "{told}"
    );
}

#[test]
fn the_buffer_check_reports_its_counts() {
    let full = buffer(90, 100);
    assert!(!full.ok && buffer(89, 100).ok);
    let why = full.detail.unwrap_or_default();
    assert_eq!(why, "90 finished tasks in the ledger, room for 100");
}

#[test]
fn a_member_has_all_blobs_only_when_it_has_looked_and_lacks_none() {
    let upkeep = |rounds, missing| Upkeep {
        rounds,
        missing,
        ..Upkeep::default()
    };
    assert!(!stored(upkeep(0, 0)).ok, "nobody has looked");
    let lacking = stored(upkeep(0, 7));
    let why = lacking.detail.unwrap_or_default();
    assert!(!lacking.ok && why.starts_with("7 are not here"), "{why}");
    assert!(!stored(upkeep(3, 1)).ok);
    assert!(stored(upkeep(1, 0)).ok);
    let unchecked = Upkeep {
        archive_unchecked: true,
        ..upkeep(1, 0)
    };
    assert!(!stored(unchecked).ok, "the archive may name more");
}

#[test]
fn the_disk_check_fails_when_only_the_reserve_is_free() {
    let space = |free: u64| Space {
        total: 100 << 20,
        free: free << 20,
        reserve: 16 << 20,
        inodes: None,
    };
    assert!(room(space(16)).ok);
    let full = room(space(15));
    assert!(!full.ok);
    let why = full.detail.unwrap_or_default();
    assert_eq!(why, "15 MiB free, 16 MiB reserved: new blobs are refused");
    let inodes = Some(Inodes {
        total: 6_400,
        free: 320,
        reserve: 320,
    });
    let full = room(Space {
        inodes,
        ..space(75)
    });
    assert!(!full.ok);
    let why = full.detail.unwrap_or_default();
    assert!(why.contains("320 inodes free, 320 reserved"), "{why}");
}
