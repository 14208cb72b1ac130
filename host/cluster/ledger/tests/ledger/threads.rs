//! The threads of a lease on workers with many cores, and what they cost.

use aureole_ledger::commands::RaiseLevel;
use aureole_ledger::{Command, LEVEL, Stage, TenantId, Timings};

use crate::kit::{Ledger, proved, view, wide_id};

const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// About the work of a Merkle path of 32, and of a circuit at k = 17.
const SMALL: u64 = 64_000;
const LARGE: u64 = 9_000_000;

/// A ledger of a level, with so many queued proofs of one circuit.
fn queued(level: u32, memory_bytes: u64, work: u64, proofs: u16) -> Ledger {
    let (mut ledger, _) = Ledger::with_circuit();
    let _ = ledger.apply(&RaiseLevel { level }.into());
    let circuit = ledger.add_circuit("subject", memory_bytes, work);
    (0..proofs).for_each(|task| ledger.submit_as("default", circuit, wide_id(task)));
    ledger
}

#[test]
fn proofs_that_fill_the_memory_share_all_cores() {
    for (slots, cores, at_once) in [(17, 16, 11), (64, 64, 44)] {
        let mut ledger = queued(LEVEL, 5 * GIB / 2, LARGE, 200);
        let workers = [view("w", slots, cores, u64::from(cores) * GIB * 7 / 4)];
        let mut running = ledger.run(&workers);
        for _ in 0..50 {
            let threads: u32 = running.iter().map(|leased| leased.threads).sum();
            assert_eq!((running.len(), threads), (at_once, cores));
            ledger.complete(running.remove(0).attempt, "w", proved("proof"));
            running.extend(ledger.run(&workers));
        }
    }
}

#[test]
fn a_lone_proof_gets_the_threads_that_it_can_use_and_the_memory_for_them() {
    for (cores, work, memory_bytes, threads, leased_bytes) in [
        (16, LARGE, 64 * GIB, 16, GIB + 14 * 8 * MIB),
        (64, LARGE, 64 * GIB, 64, GIB + 62 * 8 * MIB),
        (64, SMALL, 64 * GIB, 8, GIB + 6 * 8 * MIB),
        (64, LARGE, GIB + 85 * MIB, 12, GIB + 10 * 8 * MIB),
        (64, LARGE, GIB, 2, GIB),
    ] {
        let mut ledger = queued(LEVEL, GIB, work, 1);
        let attempt = ledger.run(&[view("w", cores, cores, memory_bytes)])[0].attempt;
        let lease = ledger.state.task(&attempt.task).unwrap().lease().unwrap();
        assert_eq!((lease.threads, lease.memory_bytes), (threads, leased_bytes));
    }
}

/// The core-milliseconds of a lone proof on a worker with so many cores.
fn charge(level: u32, work: u64, cores: u32, prove_ms: u64, processor_ms: u64) -> u64 {
    let mut ledger = queued(level, GIB, work, 1);
    let used = |ledger: &Ledger| ledger.state.usage(&TenantId::default()).core_ms;
    let before = used(&ledger);
    let attempt = ledger.run(&[view("w", cores, cores, 0)])[0].attempt;
    let command = ledger.complete_command(attempt, "w", proved("proof"));
    let Command::CompleteTask(mut complete) = command else {
        panic!("{command:?} completes no task");
    };
    complete.timings = Timings::from([(Stage::Prove, prove_ms * 1000)]);
    complete.processor_ms = Some(processor_ms);
    let _ = ledger.apply(&complete.into());
    used(&ledger) - before
}

#[test]
fn a_proof_is_charged_by_the_speed_up_of_its_circuit_from_level_12_on() {
    assert_eq!(charge(LEVEL, SMALL, 64, 100, 400), 278);
    assert_eq!(charge(LEVEL, LARGE, 64, 1000, 40_000), 29_130);
    assert_eq!(charge(11, SMALL, 64, 100, 400), 432);
    assert_eq!(charge(11, LARGE, 64, 1000, 40_000), 18_746);
}

#[test]
fn a_proof_that_took_or_gave_back_cores_is_charged_for_those_that_it_had() {
    // It was leased one thread and had sixteen, or the reverse.
    assert_eq!(charge(LEVEL, LARGE, 1, 2000, 32_000), 24_902);
    assert_eq!(charge(LEVEL, LARGE, 16, 25_000, 25_000), 25_000);
    assert_eq!(charge(11, LARGE, 1, 2000, 32_000), 2000);
    // A short proof's processor time may be that of its plugin's compilation.
    assert_eq!(charge(LEVEL, SMALL, 1, 100, 2000), 100);
}
