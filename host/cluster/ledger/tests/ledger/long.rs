//! Proofs of minutes: they leave room for short ones, and an operator can limit them.

use aureole_ledger::Ceiling;
use aureole_ledger::limits::RESERVE_AFTER_MS;

use crate::kit::{Ledger, task_id, view};

const GIB: u64 = 1 << 30;

/// Ten minutes of one core.
const LONG_WORK: u64 = 600_000_000_000 / aureole_ledger::limits::WORK_UNIT_NANOS;

#[test]
fn a_queue_of_long_proofs_does_not_hold_up_another_tenants_short_one() {
    // Slots end the queue's share in the first case, and memory in the second.
    for (memory, at_once) in [(GIB, 2), (10 * GIB, 1)] {
        let mut ledger = Ledger::with_plugin("component");
        let long = ledger.add_circuit("long", memory, LONG_WORK);
        let short = ledger.add_circuit("short", GIB / 16, 1000);
        let workers = [view("w", 3, 2, 16 * GIB)];
        for task in 1..=4 {
            ledger.submit_as("large", long, task_id(task));
        }
        ledger.now += RESERVE_AFTER_MS;
        assert_eq!(ledger.run(&workers).len(), at_once);
        assert!(ledger.state.reservation().is_some());

        ledger.submit_as("small", short, task_id(9));
        let leased = Vec::from_iter(ledger.run(&workers).iter().map(|lease| lease.attempt.task));
        assert_eq!(leased, [task_id(9)]);
    }
}

#[test]
fn a_worker_with_more_cores_than_slots_keeps_a_slot_for_short_proofs() {
    let mut ledger = Ledger::with_plugin("component");
    let long = ledger.add_circuit("long", GIB / 16, LONG_WORK);
    let workers = [view("w", 64, 192, 1024 * GIB)];
    for task in 1..=70 {
        ledger.submit_as("large", long, task_id(task));
    }
    while !ledger.run(&workers).is_empty() {}
    assert_eq!(ledger.state.running_count(), 63);
}

#[test]
fn a_proof_above_a_tenants_time_is_refused_with_both_figures() {
    let mut ledger = Ledger::with_plugin("component");
    let long = ledger.add_circuit("long", GIB, LONG_WORK);
    let within = |seconds| {
        Ceiling {
            memory_bytes: Some(GIB),
            proof_seconds: Some(seconds),
        }
        .admit(&ledger.state, &long)
    };
    within(600).unwrap();
    let detail = within(599).unwrap_err().detail;
    assert!(
        detail.ends_with("about 600 seconds of one core, the tenant's limit is 599"),
        "{detail}"
    );
}
