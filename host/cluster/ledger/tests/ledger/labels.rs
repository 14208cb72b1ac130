//! Labels and erasures: what lists find, and what goes when.

use aureole_ledger::commands::{
    CreateWebhook, EraseTask, ForgetErased, ForgetTasks, RaiseLevel, SubmitTask,
};
use aureole_ledger::limits::ERASURES_MAX;
use aureole_ledger::{
    CircuitId, Command, EventSet, LEVEL, Label, Millis, Outcome, Refusal, State, TaskId, TaskPhase,
    TenantId, WebhookId, WebhookRecord,
};

use crate::kit::{Ledger, proved, task_id, wide_id};

fn order(value: &str) -> Label {
    Label::new("order", value)
}

fn ledger() -> (Ledger, CircuitId) {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let _ = ledger.apply(&RaiseLevel { level: LEVEL }.into());
    (ledger, circuit)
}

fn submit(ledger: &mut Ledger, circuit: CircuitId, task: u8, value: &str) {
    let Command::SubmitTask(submit) = ledger.submit_command(circuit, task) else {
        unreachable!()
    };
    let labels = vec![order(value)];
    let outcome = ledger.apply(&SubmitTask { labels, ..submit }.into());
    assert!(matches!(outcome, Outcome::TaskSubmitted { .. }));
}

fn erase(task: TaskId, now: Millis) -> Command {
    let tenant = TenantId::default();
    EraseTask {
        task,
        tenant,
        now,
        actor: None,
    }
    .into()
}

/// The tasks with a label, newest first. A state from a snapshot must find the same.
fn found(
    state: &State,
    value: &str,
    tenant: Option<&str>,
    phase: Option<TaskPhase>,
) -> Vec<TaskId> {
    let (label, tenant) = (
        order(value),
        tenant.map(|name| TenantId::new(name).unwrap()),
    );
    let all = ((0, task_id(0)), (Millis::MAX, task_id(0)));
    let list = |state: &State| {
        let tasks = state.tasks_with_label(&label, tenant.as_ref(), phase, all, false);
        Vec::from_iter(tasks.map(|task| task.id))
    };
    let restored = State::decode(&state.encode().unwrap()).unwrap();
    assert_eq!(list(&restored), list(state));
    list(state)
}

#[test]
fn a_label_finds_its_tasks_in_each_phase_until_they_are_forgotten() {
    let (mut ledger, circuit) = ledger();
    for (task, value) in [(1, "7"), (2, "8"), (3, "7"), (4, "7"), (1, "a repetition")] {
        submit(&mut ledger, circuit, task, value);
    }
    let attempt = ledger.lease(1, "w");
    ledger.complete(attempt, "w", proved("one"));
    ledger.lease(3, "w");
    let state = &ledger.state;
    assert_eq!(state.task(&task_id(1)).unwrap().labels, [order("7")]);
    assert_eq!(found(state, "7", None, None), [4, 3, 1].map(task_id));
    assert_eq!(found(state, "7", Some("other"), None), []);
    for (phase, task) in [
        (TaskPhase::Done, 1),
        (TaskPhase::Running, 3),
        (TaskPhase::Queued, 4),
    ] {
        assert_eq!(
            found(state, "7", Some("default"), Some(phase)),
            [task_id(task)]
        );
    }
    let (tasks, now) = (vec![task_id(1)], ledger.now);
    let _ = ledger.apply(&ForgetTasks { tasks, now }.into());
    assert_eq!(found(&ledger.state, "7", None, None), [4, 3].map(task_id));
    assert_eq!(ledger.state.task(&task_id(1)), None);
}

#[test]
fn an_erasure_takes_labels_and_events_at_once_and_the_task_once_the_archive_has_it() {
    let (mut ledger, circuit) = ledger();
    let webhook = WebhookRecord {
        id: WebhookId::from_bytes([1; 16]),
        tenant: TenantId::default(),
        url: "https://hooks.example/".to_owned(),
        events: EventSet::ALL,
        public_inputs: true,
        created_at: ledger.now,
        missed: 0,
        status: None,
    };
    let _ = ledger.apply(
        &CreateWebhook {
            webhook,
            actor: None,
        }
        .into(),
    );
    let (task, now) = (task_id(1), ledger.now);
    for (number, value) in [(1, "planted"), (2, "8")] {
        submit(&mut ledger, circuit, number, value);
        let early = erase(task_id(number), now);
        assert_eq!(
            ledger.refusal(&early),
            Refusal::NotErasable(task_id(number))
        );
        let attempt = ledger.lease(number, "w");
        ledger.complete(attempt, "w", proved(value));
    }
    let tenant = TenantId::new("other").unwrap();
    let foreign = EraseTask {
        task,
        tenant,
        now,
        actor: None,
    }
    .into();
    assert_eq!(ledger.refusal(&foreign), Refusal::UnknownTask(task));
    let log = ledger.state.log().clone();
    for at in [now, now + 1] {
        assert_eq!(ledger.apply(&erase(task, at)), Outcome::TaskErased);
    }
    assert_eq!(ledger.state.entry(&task).unwrap().erased_at, Some(now));
    assert_eq!(ledger.state.pending_count(), 1);
    assert_eq!(found(&ledger.state, "planted", None, None), []);
    let snapshot = ledger.state.encode().unwrap();
    assert!(!String::from_utf8_lossy(&snapshot).contains("planted"));
    let tasks = vec![task, task_id(2)];
    let forgotten = ledger.apply(&ForgetErased { tasks, now }.into());
    assert_eq!(forgotten, Outcome::Forgotten { count: 1 });
    assert!(ledger.state.task(&task).is_none() && ledger.state.erasures().is_empty());
    assert_eq!(*ledger.state.log(), log);
}

#[test]
fn an_erasure_outlasts_a_task_that_was_just_archived_whole() {
    let (mut ledger, circuit) = ledger();
    submit(&mut ledger, circuit, 1, "7");
    let _ = ledger.apply(&ledger.cancel_command(1));
    let (tasks, now) = (vec![task_id(1)], ledger.now);
    let _ = ledger.apply(&erase(task_id(1), now));
    let _ = ledger.apply(&ForgetTasks { tasks, now }.into());
    assert_eq!(ledger.state.erasures().get(&task_id(1)), Some(&now));
}

#[test]
fn erasures_that_wait_for_the_archive_have_a_limit() {
    let mut state = State::new();
    for number in 0..ERASURES_MAX as u16 {
        assert_eq!(state.apply(&erase(wide_id(number), 1)), Outcome::TaskErased);
    }
    let refusal = Refusal::ErasuresWait { max: ERASURES_MAX };
    let one_more = erase(wide_id(u16::MAX), 1);
    assert_eq!(state.apply(&one_more), Outcome::Refused(refusal));
    assert_eq!(state.apply(&erase(wide_id(0), 1)), Outcome::TaskErased);
}

#[test]
fn a_cluster_with_a_member_of_the_last_release_takes_neither_labels_nor_erasures() {
    let (ledger, circuit) = ledger();
    let Command::SubmitTask(submit) = ledger.submit_command(circuit, 1) else {
        unreachable!()
    };
    let labels = vec![order("7")];
    for command in [SubmitTask { labels, ..submit }.into(), erase(task_id(1), 1)] {
        assert_eq!(command.level(), 14);
    }
}
