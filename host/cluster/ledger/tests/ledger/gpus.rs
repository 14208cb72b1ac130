//! Large proofs go to workers with a GPU while it has room, and the bill counts them.

use aureole_ledger::commands::RaiseLevel;
use aureole_ledger::{
    CircuitFacts, Command, Completion, GPU_LEVEL, GpuTotals, Outcome, PluginBackends, Stage, State,
    Wait, WorkerGpu, WorkerView, explain, plan,
};

use crate::kit::{Leased, Ledger, OPTIONS, digest, facts, proved, task_id, view};

const GIB: u64 = 1 << 30;

/// Three queued proofs at k = 10, each of which needs 4 GiB.
fn three_proofs() -> Ledger {
    let mut ledger = Ledger::with_plugin("component");
    let registered = ledger.apply(&ledger.circuit_command("component", "params", 100));
    let Outcome::CircuitRegistered { circuit, .. } = registered else {
        panic!("{registered:?}");
    };
    let attempt = ledger.lease(100, "w");
    let large = CircuitFacts {
        memory_bytes: 4 * GIB,
        work: 1000,
        ..facts("large")
    };
    let _ =
        ledger.apply(&ledger.complete_command(attempt, "w", Completion::CircuitPrepared(large)));
    for task in 1..=3 {
        let _ = ledger.apply(&ledger.submit_command(circuit, task));
    }
    ledger
}

fn with_gpu(gibibytes: u64, k_min: u32) -> WorkerView {
    let (name, memory_bytes) = ("card".to_owned(), gibibytes * GIB);
    WorkerView {
        gpus: vec![WorkerGpu {
            name,
            memory_bytes,
            k_min,
        }],
        ..view("gpu", 4, 2, 64 * GIB)
    }
}

fn backend(name: &str) -> PluginBackends {
    [(digest("component"), name.to_owned())].into()
}

#[test]
fn a_gpu_gets_the_proofs_that_it_can_make_and_hold_and_a_larger_processor_the_others() {
    let ledger = three_proofs();
    for (gpu, name, expected) in [
        (with_gpu(16, 10), "halo2-kzg", "gpu gpu gpu"),
        (with_gpu(9, 10), "halo2-kzg-poseidon", "gpu gpu cpu"),
        (with_gpu(3, 10), "halo2-kzg", "cpu cpu cpu"),
        (with_gpu(16, 11), "halo2-kzg", "cpu cpu cpu"),
        (with_gpu(16, 10), "halo2-ipa", "cpu cpu cpu"),
    ] {
        let workers = [view("cpu", 64, 64, 64 * GIB), gpu];
        let plan = plan(
            &ledger.state,
            ledger.now,
            &OPTIONS,
            &workers,
            &backend(name),
        );
        let placed = Vec::from_iter(plan.iter().filter_map(Leased::of).map(|it| it.worker));
        assert_eq!(placed.join(" "), expected, "{name}: {:?}", workers[1].gpus);
    }
}

#[test]
fn a_proof_waits_while_running_ones_fill_the_only_gpu_and_its_explanation_says_so() {
    let (mut ledger, workers, backends) = (three_proofs(), [with_gpu(9, 10)], backend("halo2-kzg"));
    let attempt = ledger.lease(1, "gpu");
    let _ = ledger.lease(2, "gpu");
    let told = |ledger: &Ledger, task| {
        explain(
            &ledger.state,
            ledger.now,
            &task_id(task),
            &workers,
            &backends,
        )
        .unwrap()
    };
    assert!(told(&ledger, 1).has_gpu);
    let (worker, needed, free) = (workers[0].id.clone(), 4 * GIB, GIB);
    assert_eq!(
        told(&ledger, 3).wait,
        Wait::GpuMemory {
            worker,
            needed,
            free
        }
    );
    let _ = ledger.apply(&ledger.complete_command(attempt, "gpu", proved("proof")));
    assert_eq!(told(&ledger, 3).wait, Wait::Nothing);
}

#[test]
fn a_gpus_proof_is_billed_once_outlives_a_snapshot_and_leaves_the_processors_pace_alone() {
    let mut ledger = three_proofs();
    let _ = ledger.apply(&RaiseLevel { level: GPU_LEVEL }.into());
    let (pace, attempt) = (ledger.state.unit_nanos(), ledger.lease(1, "gpu"));
    let Command::CompleteTask(mut complete) =
        ledger.complete_command(attempt, "gpu", proved("proof"))
    else {
        panic!("another command");
    };
    complete.timings = [(Stage::Prove, 7), (Stage::Gpu, 7)].into();
    for _ in 0..2 {
        assert!(matches!(
            ledger.apply(&complete.clone().into()),
            Outcome::Completed { .. }
        ));
    }
    let state = State::decode(&ledger.state.encode().unwrap()).unwrap();
    let sums = Vec::from_iter(state.bill(0..1, None).into_values().map(|row| row.gpu));
    assert_eq!(
        sums,
        [GpuTotals {
            proofs: 1,
            micros: 7
        }]
    );
    assert_eq!(state.unit_nanos(), pace);
}
