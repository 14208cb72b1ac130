//! Where a task goes after a failure, and what a lost worker costs it.

use aureole_ledger::commands::{ExpireLease, RaiseLevel};
use aureole_ledger::limits::{ATTEMPTS_MAX, BACKOFF_MAX_MS};
use aureole_ledger::{
    Expiry, LEVEL, State, TaskPhase, UnmetRequirement, Wait, WorkerHealth, WorkerView, codes,
    explain,
};

use crate::kit::{Leased, Ledger, UNKNOWN, task_id, view};

fn with_health(health: WorkerHealth, name: &str) -> WorkerView {
    WorkerView {
        health,
        ..view(name, 4, 1, 0)
    }
}

fn fail_on(ledger: &mut Ledger, worker: &str) {
    let attempt = ledger.lease(1, worker);
    assert!(ledger.fail(attempt, worker, "task.prover_crashed", true));
    ledger.now += BACKOFF_MAX_MS;
}

/// The workers that one plan gives leases to.
fn chosen(ledger: &Ledger, workers: &[WorkerView]) -> Vec<String> {
    let plan = ledger.plan_on(workers);
    let leases = plan.iter().filter_map(Leased::of);
    leases.map(|lease| lease.worker).collect()
}

#[test]
fn each_retry_goes_to_another_worker_as_long_as_there_is_one() {
    let mut ledger = Ledger::with_proof();
    let workers = [view("a", 1, 8, 0), view("b", 1, 4, 0), view("c", 1, 1, 0)];
    fail_on(&mut ledger, "a");
    assert_eq!(chosen(&ledger, &workers), ["b"]);
    assert_eq!(chosen(&ledger, &workers[..1]), ["a"]);
    fail_on(&mut ledger, "b");
    assert_eq!(chosen(&ledger, &workers), ["c"]);
    assert_eq!(chosen(&ledger, &workers[..2]), ["a"]);
}

#[test]
fn a_retry_waits_for_a_busy_worker_and_younger_tasks_go_on() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    for task in 1..=3 {
        let _ = ledger.apply(&ledger.submit_command(circuit, task));
    }
    fail_on(&mut ledger, "a");
    ledger.lease(2, "busy");
    assert_eq!(ledger.planned(&[("a", 1), ("busy", 1)]), [task_id(3)]);
}

#[test]
fn a_worker_that_is_set_aside_gets_nothing_and_one_on_trial_gets_one_new_task() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    for task in 1..=3 {
        let _ = ledger.apply(&ledger.submit_command(circuit, task));
    }
    let aside = [with_health(WorkerHealth::SetAside, "sick")];
    assert_eq!(ledger.plan_on(&aside), []);
    let told = explain(&ledger.state, ledger.now, &task_id(1), &aside, &UNKNOWN);
    let lacks = [UnmetRequirement::Health].into();
    assert_eq!(told.unwrap().wait, Wait::AbleWorker { lacks });
    let workers = [
        view("well", 4, 8, 0),
        with_health(WorkerHealth::OnTrial, "sick"),
    ];
    assert_eq!(chosen(&ledger, &workers), ["sick", "well", "well"]);
    fail_on(&mut ledger, "gone");
    assert_eq!(chosen(&ledger, &workers), ["well", "sick", "well"]);
}

#[test]
fn lost_workers_have_a_limit_of_their_own() {
    let losses_max = ATTEMPTS_MAX + 4;
    let mut ledger = Ledger::with_proof();
    let _ = ledger.apply(&RaiseLevel { level: LEVEL }.into());
    fail_on(&mut ledger, "w");
    fail_on(&mut ledger, "w");
    for loss in 1..=losses_max {
        assert_eq!(ledger.task(task_id(1)).losses, loss - 1);
        let attempt = ledger.lease(1, "w");
        ledger.now += BACKOFF_MAX_MS;
        let expired = ExpireLease {
            task: attempt.task,
            attempt: attempt.attempt,
            reason: [Expiry::Deadline, Expiry::WorkerRestarted][loss as usize % 2],
            now: ledger.now,
            losses_max: Some(losses_max),
        };
        let _ = ledger.apply(&expired.into());
        ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
        ledger.now += BACKOFF_MAX_MS;
    }
    let task = ledger.task(task_id(1));
    assert_eq!((task.phase(), task.strikes), (TaskPhase::Failed, 2));
    let problem = task.problem().unwrap();
    assert_eq!(problem.code, codes::task::ATTEMPTS_EXHAUSTED);
    assert!(
        problem.detail.starts_with("7 workers were lost"),
        "{problem}"
    );
    assert_eq!(ledger.task(task_id(1)).losses, 0, "the count ends with it");
}
