//! The metrics that a node's facts give.

//! Which metrics are reported, and when.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_telemetry::Meters;

use super::super::facts::{ArchiveFacts, JoinedWorker};
use super::*;

fn page(leader: &LeaderFacts) -> String {
    let mut sheet = Sheet::default();
    history(&mut sheet, leader).unwrap();
    workers(&mut sheet, leader).unwrap();
    Meters::new().unwrap().page(sheet).unwrap()
}

#[test]
fn the_clock_difference_is_reported_in_seconds() {
    let mut sheet = Sheet::default();
    clock(&mut sheet, 90_500).unwrap();
    let page = Meters::new().unwrap().page(sheet).unwrap();
    let told = "\naureole_clock_difference_seconds 90.5\n";
    assert!(page.contains(told), "{page}");
}

#[test]
fn the_leader_tells_how_far_the_archive_is_behind() {
    let archive = ArchiveFacts {
        waiting: 7,
        waiting_max: 20_000,
        lag_ms: 1_500,
    };
    let page = page(&LeaderFacts {
        archive,
        ..LeaderFacts::default()
    });
    for told in [
        "waiting_tasks 7\n",
        "waiting_tasks_max 20000\n",
        "lag_seconds 1.5\n",
    ] {
        assert!(
            page.contains(&format!("\naureole_archive_{told}")),
            "{page}"
        );
    }
}

#[test]
fn a_worker_that_drains_in_quarantine_is_missing_once() {
    let worker = |name: &str, draining: bool, quarantined: bool| JoinedWorker {
        name: name.to_owned(),
        slots: 1,
        available: !draining && !quarantined,
        draining,
        quarantined,
        set_aside: false,
    };
    let leader = LeaderFacts {
        workers: vec![worker("a", true, true), worker("b", false, false)],
        ..LeaderFacts::default()
    };
    let page = page(&leader);
    for told in ["joined 2", "available 1", "draining 1", "quarantined 1"] {
        assert!(
            page.contains(&format!("\naureole_workers_{told}\n")),
            "{page}"
        );
    }
}
