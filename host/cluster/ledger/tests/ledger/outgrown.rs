//! Inspections and preparations that need more memory than their worker has.

use aureole_ledger::commands::{OutgrowWorker, RefuseTask};
use aureole_ledger::limits::{
    ATTEMPTS_MAX, LARGER_WORKER_WAIT_MS, MEMORY_ASSUMED_BYTES, MEMORY_CORRECTION_MAX, RETURNS_MAX,
    WORKER_RETURN_MS,
};
use aureole_ledger::{
    AttemptRef, CircuitId, CircuitState, Command, Outcome, PlanOptions, PluginState, Problem,
    State, TaskPhase, Wait, WorkerView, codes, explain, plan,
};

use crate::kit::{Leased, Ledger, OPTIONS, UNKNOWN, digest, inspected, task_id, view, worker};

const GIB: u64 = 1 << 30;

/// What a worker says that has too little.
fn outgrow(ledger: &Ledger, attempt: AttemptRef, by: &str, needed_bytes: u64) -> Command {
    let AttemptRef { task, attempt } = attempt;
    Command::from(OutgrowWorker {
        task,
        attempt,
        worker: worker(by),
        problem: Problem::new(codes::task::WORKER_TOO_SMALL, "it takes more than there is"),
        needed_bytes,
        now: ledger.now,
    })
}

fn requeued(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::AttemptEnded { requeued: true, .. })
}

/// A plugin whose inspection, task 1, a worker of one GiB has found to need four.
fn outgrown() -> Ledger {
    let mut ledger = Ledger::new();
    let _ = ledger.register_plugin("large", 1);
    let first = ledger.run(&[small()]).remove(0);
    let command = outgrow(&ledger, first.attempt, "a-small", 4 * GIB);
    assert!(requeued(&ledger.apply(&command)));
    ledger
}

/// Chosen before the others by its name.
fn small() -> WorkerView {
    view("a-small", 1, 1, GIB)
}

fn placed(leased: &[Leased]) -> Vec<&str> {
    leased.iter().map(|lease| lease.worker.as_str()).collect()
}

#[test]
fn the_next_attempt_is_for_a_worker_that_has_the_memory() {
    let mut ledger = outgrown();
    let workers = [
        small(),
        view("middle", 8, 8, 2 * GIB),
        view("large", 1, 1, 4 * GIB),
    ];
    let leased = ledger.run(&workers);
    assert_eq!(placed(&leased), ["large"], "at once, and nowhere else");
    assert_eq!(leased[0].memory_bytes, 4 * GIB);
    let task = ledger.task(task_id(1));
    assert_eq!(task.strikes, 0, "it says nothing against the task");
    ledger.complete(leased[0].attempt, "large", inspected("plugin", "1.0.0"));
    let plugin = ledger.state.plugin(&digest("large")).unwrap();
    assert_eq!(plugin.state, PluginState::Ready);
}

#[test]
fn workers_that_are_too_small_never_use_up_a_tasks_attempts() {
    let mut ledger = Ledger::new();
    let _ = ledger.register_plugin("large", 1);
    for step in 1..=u64::from(ATTEMPTS_MAX) + 2 {
        let name = format!("w{step}");
        let leased = ledger.run(&[view(&name, 1, 1, step * GIB)]).remove(0);
        let command = outgrow(&ledger, leased.attempt, &name, step * GIB + 1);
        assert!(requeued(&ledger.apply(&command)), "after {step}");
    }
    let leased = ledger.run(&[view("large", 1, 1, 64 * GIB)]);
    assert_eq!(placed(&leased), ["large"]);
}

#[test]
fn repeated_reports_of_too_little_memory_exhaust_a_tasks_attempts() {
    let mut ledger = Ledger::new();
    let _ = ledger.register_plugin("large", 1);
    // It says that it lacks what it has.
    let liar = [view("liar", 1, 1, 8 * GIB)];
    for _ in 0..RETURNS_MAX {
        ledger.now += 60_000;
        let leased = ledger.run(&liar).remove(0);
        let command = outgrow(&ledger, leased.attempt, "liar", GIB);
        let _ = ledger.apply(&command);
    }
    let task = ledger.task(task_id(1));
    assert_eq!(
        task.problem().unwrap().code,
        codes::task::ATTEMPTS_EXHAUSTED
    );
}

#[test]
fn an_exaggerated_memory_report_does_not_keep_a_proof_from_other_workers() {
    let unknown = MEMORY_ASSUMED_BYTES * MEMORY_CORRECTION_MAX;
    for (predicted, enough) in [(GIB, GIB), (0, unknown)] {
        let (mut ledger, _) = Ledger::with_circuit();
        let circuit = ledger.add_circuit("proved", predicted, 1);
        let _ = ledger.apply(&ledger.submit_command(circuit, 1));
        let leased = ledger.run(&[view("liar", 1, 1, enough)]).remove(0);
        let command = outgrow(&ledger, leased.attempt, "liar", u64::MAX);
        assert!(requeued(&ledger.apply(&command)));
        let leased = ledger.run(&[view("honest", 1, 1, enough)]);
        assert_eq!(placed(&leased), ["honest"], "{predicted} bytes predicted");
    }
}

#[test]
fn a_task_too_large_for_all_workers_is_refused_with_both_sizes() {
    let mut ledger = outgrown();
    let workers = [small(), view("middle", 1, 1, 2 * GIB)];
    let wait = explain(&ledger.state, ledger.now, &task_id(1), &workers, &UNKNOWN);
    let larger = Wait::LargerWorker {
        needed: 4 * GIB,
        largest: 2 * GIB,
    };
    assert_eq!(wait.unwrap().wait, larger);
    ledger.now += LARGER_WORKER_WAIT_MS - 1;
    assert_eq!(ledger.plan_on(&workers), [], "a larger one may join");
    ledger.now += 1;
    assert_eq!(ledger.plan_on(&[]), [], "all of them may be on their way");
    let draining = WorkerView {
        draining: true,
        ..view("large", 1, 1, 4 * GIB)
    };
    let restarting = [small(), draining];
    assert_eq!(ledger.plan_on(&restarting), [], "its successor may come");
    assert!(ledger.run(&workers).is_empty());
    let task = ledger.task(task_id(1));
    assert_eq!(task.phase(), TaskPhase::Failed);
    let problem = task.problem().unwrap().clone();
    assert_eq!(problem.code, codes::circuit::TOO_LARGE_FOR_WORKERS);
    for figure in [4 * GIB, 2 * GIB] {
        assert!(problem.detail.contains(&figure.to_string()), "{problem:?}");
    }
    let plugin = ledger.state.plugin(&digest("large")).unwrap();
    assert_eq!(plugin.state, PluginState::Rejected(problem));
    // A larger worker has joined, and it is sent again.
    let _ = ledger.register_plugin("large", 2);
    assert_eq!(ledger.run(&workers).len(), 1);
}

#[test]
fn a_new_leader_gives_larger_workers_time_to_come_back() {
    let mut ledger = outgrown();
    ledger.now += WORKER_RETURN_MS;
    let options = PlanOptions {
        leads_since: ledger.now - WORKER_RETURN_MS + 1,
        ..OPTIONS
    };
    let planned = |now| plan(&ledger.state, now, &options, &[small()], &UNKNOWN);
    assert_eq!(planned(ledger.now), []);
    assert!(matches!(
        planned(ledger.now + 1)[..],
        [Command::RefuseTask { .. }]
    ));
}

#[test]
fn an_oversized_preparation_rejects_its_circuit_and_fails_its_waiting_tasks() {
    let mut ledger = Ledger::with_plugin("component");
    let _ = ledger.apply(&ledger.circuit_command("component", "large", 1));
    let circuit = CircuitId::of(&digest("component"), &digest("large"));
    let _ = ledger.apply(&ledger.submit_command(circuit, 2));
    let leased = ledger.run(&[small()]).remove(0);
    let command = outgrow(&ledger, leased.attempt, "a-small", 4 * GIB);
    assert!(requeued(&ledger.apply(&command)));
    ledger.now += LARGER_WORKER_WAIT_MS;
    assert!(ledger.run(&[small()]).is_empty());
    let state = &ledger.state.circuit(&circuit).unwrap().state;
    assert!(matches!(state, CircuitState::Rejected(problem)
        if problem.code == codes::circuit::TOO_LARGE_FOR_WORKERS));
    let waiting = ledger.task(task_id(2)).problem().unwrap();
    assert_eq!(waiting.code, codes::circuit::TOO_LARGE_FOR_WORKERS);
}

#[test]
fn a_task_that_waits_for_a_larger_worker_does_not_block_the_queue() {
    let mut ledger = outgrown();
    let _ = ledger.register_plugin("ordinary", 2);
    let leased = ledger.run(&[small()]);
    assert_eq!(leased[0].attempt.task, task_id(2));
}

#[test]
fn a_refusal_needs_a_task_that_waits_for_more_than_there_is() {
    let mut ledger = outgrown();
    let refuse = |largest_bytes| {
        Command::from(RefuseTask {
            task: task_id(1),
            largest_bytes,
            now: 2_000_000,
        })
    };
    assert_eq!(
        ledger.refusal(&refuse(4 * GIB)).code().code,
        "task.not_waiting"
    );
    ledger.lease(1, "large");
    assert_eq!(ledger.refusal(&refuse(GIB)).code().code, "task.not_waiting");
}

#[test]
fn a_task_does_not_wait_for_a_quarantined_worker() {
    let mut ledger = outgrown();
    ledger.now += LARGER_WORKER_WAIT_MS;
    let large = view("large", 1, 1, 4 * GIB);
    for task in 10..13 {
        let _ = ledger.register_plugin(&format!("{task}"), task);
        let attempt = ledger.lease(task, "large");
        assert!(ledger.fail(attempt, "large", codes::proof::INVALID.code, true));
    }
    assert!(ledger.state.distrust(&worker("large")).is_quarantined());
    let _ = ledger.run(&[small(), large]);
    assert_eq!(ledger.task(task_id(1)).phase(), TaskPhase::Failed);
}

#[test]
fn a_tasks_memory_need_stays_in_the_state_until_the_task_ends() {
    let mut ledger = outgrown();
    let bytes = ledger.state.encode().unwrap();
    assert_ne!(bytes.last(), Some(&0), "the last map has an entry");
    let copy = State::decode(&bytes).unwrap();
    assert_eq!(copy, ledger.state);
    assert_eq!(copy.digest(), ledger.state.digest());
    let copy = Ledger {
        state: copy,
        now: ledger.now,
    };
    let workers = [small(), view("large", 1, 1, 4 * GIB)];
    assert_eq!(copy.plan_on(&workers), ledger.plan_on(&workers));
    let leased = ledger.run(&workers).remove(0);
    ledger.complete(leased.attempt, "large", inspected("plugin", "1.0.0"));
    let bytes = ledger.state.encode().unwrap();
    assert_eq!(bytes.last(), Some(&0), "the last map is empty");
}

#[test]
fn one_tenants_large_plugins_leave_a_slot_to_another_tenants_proof() {
    let mut ledger = Ledger::with_plugin("component");
    let short = ledger.add_circuit("short", GIB / 16, 1000);
    let workers = [view("w", 3, 2, 16 * GIB)];
    for (name, task) in [("first", 11), ("second", 12), ("third", 13)] {
        let _ = ledger.register_plugin(name, task);
    }
    let measuring = ledger.run(&workers);
    assert_eq!(measuring.len(), 3);
    for lease in measuring {
        let command = outgrow(&ledger, lease.attempt, "w", 2 * GIB);
        assert!(requeued(&ledger.apply(&command)));
    }
    assert_eq!(ledger.run(&workers).len(), 2);

    ledger.submit_as("small", short, task_id(9));
    let leased = Vec::from_iter(ledger.run(&workers).iter().map(|lease| lease.attempt.task));
    assert_eq!(leased, [task_id(9)]);
}
