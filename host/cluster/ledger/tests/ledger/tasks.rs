//! Tasks: submitted once, cancelled in time, forgotten when finished.

use aureole_ledger::commands::{ForgetTasks, SubmitTask};
use aureole_ledger::limits::{FORGET_MAX, SPENT_KEY_KEPT_MS};
use aureole_ledger::{
    CircuitId, Command, CommandError, Idempotency, Outcome, Priority, Refusal, Stage, State,
    TaskId, TaskPhase, TenantId, codes,
};

use crate::kit::{Ledger, digest, idempotency, proved, task_id};

fn keyed(ledger: &Ledger, circuit: CircuitId, task: u8, key: Idempotency) -> Command {
    Command::from(SubmitTask {
        task: task_id(task),
        circuit,
        input: digest(&format!("sealed for {task}")),
        priority: Priority::DEFAULT,
        idempotency: Some(key),
        now: ledger.now,
        tenant: TenantId::default(),
        deadline: None,
        input_bytes: 0,
        labels: Vec::new(),
        submitter: None,
    })
}

#[test]
fn the_same_submission_is_one_task() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let command = ledger.submit_command(circuit, 1);
    assert_eq!(
        ledger.apply(&command),
        Outcome::TaskSubmitted {
            task: task_id(1),
            created: true
        }
    );
    assert_eq!(
        ledger.apply(&command),
        Outcome::TaskSubmitted {
            task: task_id(1),
            created: false
        }
    );
    let other = Command::from(SubmitTask {
        task: task_id(1),
        circuit,
        input: digest("another input"),
        priority: Priority::DEFAULT,
        idempotency: None,
        now: 0,
        tenant: TenantId::default(),
        deadline: None,
        input_bytes: 0,
        labels: Vec::new(),
        submitter: None,
    });
    assert_eq!(ledger.refusal(&other), Refusal::TaskExists(task_id(1)));
}

#[test]
fn tasks_are_listed_by_tenant_phase_and_submission() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let before = ledger.now + 1;
    for number in 1..=40 {
        ledger.now += 1;
        let tenant = if number % 2 == 0 { "even" } else { "odd" };
        ledger.submit_as(tenant, circuit, task_id(number));
    }
    let _ = ledger.apply(&ledger.cancel_command(10));
    let place = |at, id| (at, TaskId::from_bytes([id; 16]));
    let all = (place(before, 0), place(u64::MAX, 255));
    let listed = |tenant: Option<&str>, phase, between, oldest_first| {
        let tenant = tenant.map(|tenant| TenantId::new(tenant).unwrap());
        let state = &ledger.state;
        let tasks = state.tasks_by_time(tenant.as_ref(), phase, between, oldest_first);
        let ids: Vec<TaskId> = tasks.map(|task| task.id).take(4).collect();
        ids
    };
    assert_eq!(
        listed(None, None, all, false),
        [40, 39, 38, 37].map(task_id)
    );
    assert_eq!(listed(None, None, all, true), [1, 2, 3, 4].map(task_id));
    let queued = Some(TaskPhase::Queued);
    let middle = (all.0, place(before + 11, 0));
    let found = listed(Some("even"), queued, middle, false);
    assert_eq!(found, [8, 6, 4, 2].map(task_id), "the tenth was cancelled");
    let cancelled = listed(None, Some(TaskPhase::Cancelled), all, true);
    assert_eq!(cancelled, [task_id(10)]);
    assert_eq!(listed(None, None, (all.1, all.0), true), []);
    // A snapshot brings the same lists.
    let restored = State::decode(&ledger.state.encode().unwrap()).unwrap();
    let restored = restored.tasks_by_time(None, queued, all, false);
    assert_eq!(restored.count(), 39);
}

#[test]
fn an_idempotency_key_stands_for_one_request() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let first = keyed(&ledger, circuit, 1, idempotency("key", "request"));
    let again = keyed(&ledger, circuit, 2, idempotency("key", "request"));
    let other = keyed(&ledger, circuit, 3, idempotency("key", "other request"));
    let one = task_id(1);
    assert_eq!(
        ledger.apply(&first),
        Outcome::TaskSubmitted {
            task: one,
            created: true
        }
    );
    assert_eq!(
        ledger.apply(&again),
        Outcome::TaskSubmitted {
            task: one,
            created: false
        }
    );
    assert_eq!(
        ledger.refusal(&other),
        Refusal::IdempotencyConflict { task: one }
    );
}

#[test]
fn an_idempotency_key_lasts_a_day_after_its_task_ends_even_if_the_task_is_forgotten() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let (key, other) = (
        idempotency("key", "request"),
        idempotency("key", "other request"),
    );
    let first = keyed(&ledger, circuit, 1, key);
    let _ = ledger.apply(&first);
    let cancel = ledger.cancel_command(1);
    let _ = ledger.apply(&cancel);
    let ended = ledger.now;
    ledger.now += 60 * 60 * 1000;
    let forget = Command::from(ForgetTasks {
        tasks: vec![task_id(1)],
        now: ledger.now,
    });
    assert_eq!(ledger.apply(&forget), Outcome::Forgotten { count: 1 });
    assert!(ledger.state.task(&task_id(1)).is_none());
    ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
    ledger.now = ended + SPENT_KEY_KEPT_MS - 1;
    let again = keyed(&ledger, circuit, 2, key);
    let (task, created) = (task_id(1), false);
    let expected = Outcome::TaskSubmitted { task, created };
    assert_eq!(ledger.apply(&again), expected);
    let misused = keyed(&ledger, circuit, 2, other);
    assert_eq!(
        ledger.refusal(&misused),
        Refusal::IdempotencyConflict { task }
    );
    ledger.now += 1;
    let anew = keyed(&ledger, circuit, 2, other);
    let (task, created) = (task_id(2), true);
    assert_eq!(
        ledger.apply(&anew),
        Outcome::TaskSubmitted { task, created }
    );
}

#[test]
fn only_finished_tasks_are_forgotten() {
    let mut ledger = Ledger::with_proof();
    let forget = Command::from(ForgetTasks {
        tasks: vec![task_id(1), task_id(200), task_id(99)],
        now: ledger.now,
    });
    assert_eq!(ledger.apply(&forget), Outcome::Forgotten { count: 1 });
    assert!(ledger.state.task(&task_id(1)).is_some());
    assert!(ledger.state.task(&task_id(200)).is_none());
    let cancel = ledger.cancel_command(200);
    assert_eq!(ledger.refusal(&cancel), Refusal::UnknownTask(task_id(200)));
}

#[test]
fn a_queued_task_is_cancelled_for_good() {
    let mut ledger = Ledger::with_proof();
    let cancel = ledger.cancel_command(1);
    assert_eq!(ledger.apply(&cancel), Outcome::Cancelled { stop: vec![] });
    assert_eq!(ledger.apply(&cancel), Outcome::Cancelled { stop: vec![] });
    assert_eq!(ledger.task(task_id(1)).phase(), TaskPhase::Cancelled);
    assert!(ledger.plan(&[("w", 1)]).is_empty());
}

#[test]
fn cancelling_a_running_task_names_the_attempt_to_stop() {
    let mut ledger = Ledger::with_proof();
    let attempt = ledger.lease(1, "w");
    let cancel = ledger.cancel_command(1);
    assert_eq!(
        ledger.apply(&cancel),
        Outcome::Cancelled {
            stop: vec![attempt]
        }
    );
    let record = &ledger.task(task_id(1)).attempts[0];
    assert_eq!(record.ended_at, Some(ledger.now));
    assert_eq!(
        record.problem.as_ref().unwrap().code,
        codes::task::CANCELLED
    );
    let late = ledger.complete_command(attempt, "w", proved("proof"));
    let phase = TaskPhase::Cancelled;
    assert_eq!(
        ledger.refusal(&late),
        Refusal::TaskFinished {
            task: task_id(1),
            phase
        }
    );
}

#[test]
fn a_cancel_never_unfinishes() {
    let mut ledger = Ledger::with_proof();
    let attempt = ledger.lease(1, "w");
    ledger.complete(attempt, "w", proved("proof"));
    let cancel = ledger.cancel_command(1);
    let phase = TaskPhase::Done;
    assert_eq!(
        ledger.refusal(&cancel),
        Refusal::TaskFinished {
            task: task_id(1),
            phase
        }
    );
    assert_eq!(ledger.task(task_id(1)).completion(), Some(&proved("proof")));
}

#[test]
fn a_finished_task_knows_how_long_it_queued() {
    let mut ledger = Ledger::with_proof();
    ledger.now += 250;
    let attempt = ledger.lease(1, "w");
    ledger.now += 1000;
    ledger.complete(attempt, "w", proved("proof"));
    let task = ledger.task(task_id(1));
    assert_eq!(task.timings[&Stage::Queue], 250_000);
    assert_eq!(task.finished_at, Some(ledger.now));
    assert_eq!(task.attempts[0].ended_at, Some(ledger.now));
}

#[test]
fn finished_tasks_are_listed_in_the_order_they_ended() {
    let (mut ledger, circuit) = Ledger::with_circuit();
    for task in [3, 1, 2] {
        let command = ledger.submit_command(circuit, task);
        let _ = ledger.apply(&command);
        ledger.now += 1;
        let cancel = ledger.cancel_command(task);
        let _ = ledger.apply(&cancel);
    }
    let ids: Vec<TaskId> = ledger.state.finished_tasks().map(|task| task.id).collect();
    assert_eq!(ids, [200, 201, 3, 1, 2].map(task_id));
}

#[test]
fn a_command_that_names_too_many_tasks_is_not_proposed() {
    let forget = Command::from(ForgetTasks {
        tasks: vec![task_id(1); FORGET_MAX + 1],
        now: 1,
    });
    let max = FORGET_MAX as u64;
    assert_eq!(
        forget.encode(aureole_ledger::LEVEL),
        Err(CommandError::TooMany {
            items: max + 1,
            max
        })
    );
}
