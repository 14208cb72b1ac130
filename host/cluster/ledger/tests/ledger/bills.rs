//! Bills: each task counts once, on the day that it ends, with the attempt that ended it.

use aureole_ledger::commands::{CompleteTask, FailAttempt, ForgetTasks, RaiseLevel};
use aureole_ledger::{
    BILL_LEVEL, BillTotals, Command, DAY_MS, Expiry, Outcome, State, TenantId, codes,
};

use crate::kit::{Ledger, digest, proved, task_id};

/// A ledger that has begun to count, with proof 1 queued.
fn counting() -> Ledger {
    let mut ledger = Ledger::with_proof();
    let _ = ledger.apply(&RaiseLevel { level: BILL_LEVEL }.into());
    ledger
}

fn measured(command: Command, processor_ms: u64) -> Command {
    let processor_ms = Some(processor_ms);
    match command {
        Command::CompleteTask(complete) => CompleteTask {
            processor_ms,
            ..complete
        }
        .into(),
        Command::FailAttempt(fail) => FailAttempt {
            processor_ms,
            ..fail
        }
        .into(),
        other => panic!("{other:?} ends no attempt"),
    }
}

/// The only row of a day.
fn row(ledger: &Ledger, day: u64) -> BillTotals {
    let mut rows = ledger.state.bill(day..day + 1, None).into_values();
    let row = rows.next().unwrap_or_default();
    assert_eq!(rows.next(), None);
    row
}

#[test]
fn a_result_that_is_sent_twice_is_billed_once_and_outlives_its_task_and_a_snapshot() {
    let mut ledger = counting();
    let attempt = ledger.lease(1, "w");
    let complete = measured(ledger.complete_command(attempt, "w", proved("proof")), 70);
    for _ in 0..2 {
        assert!(matches!(ledger.apply(&complete), Outcome::Completed { .. }));
    }
    assert_eq!(ledger.task(task_id(1)).processor_ms, Some(70));
    let (tasks, now) = (vec![task_id(1)], ledger.now);
    let _ = ledger.apply(&ForgetTasks { tasks, now }.into());
    assert_eq!(ledger.state.task(&task_id(1)), None);
    ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
    let row = row(&ledger, 0);
    assert_eq!((row.proofs, row.measured, row.processor_ms), (1, 1, 70));
}

#[test]
fn only_the_attempt_that_ends_a_task_is_billed_and_on_the_day_of_its_end() {
    let mut ledger = counting();
    let failed = ledger.lease(1, "w");
    let fail = ledger.fail_command(failed, "w", "task.prover_crashed", true);
    let _ = ledger.apply(&measured(fail, 500));
    ledger.now += DAY_MS;
    let lost = ledger.lease(1, "w");
    let _ = ledger.apply(&ledger.expire_command(lost, Expiry::NodeRestarted));
    let last = ledger.lease(1, "v");
    let late = ledger.complete_command(lost, "w", proved("late"));
    let _ = ledger.refusal(&measured(late, 900));
    let _ = ledger.apply(&measured(
        ledger.complete_command(last, "v", proved("p")),
        70,
    ));
    assert_eq!(row(&ledger, 0), BillTotals::default());
    let row = row(&ledger, 1);
    assert_eq!((row.proofs, row.failed), (1, 0));
    assert_eq!((row.processor_ms, row.failed_processor_ms), (70, 0));
}

#[test]
fn the_time_of_a_failed_task_is_kept_apart_and_counts_once() {
    let mut ledger = counting();
    let attempt = ledger.lease(1, "w");
    let fail = measured(ledger.fail_command(attempt, "w", "witness.bad", false), 9);
    let _ = ledger.apply(&fail);
    let _ = ledger.refusal(&fail);
    let row = row(&ledger, 0);
    assert_eq!((row.proofs, row.failed), (0, 1));
    assert_eq!((row.processor_ms, row.failed_processor_ms), (0, 9));
}

#[test]
fn a_cancelled_task_has_no_time() {
    let mut ledger = counting();
    let attempt = ledger.lease(1, "w");
    assert!(ledger.fail(attempt, "w", codes::task::HANDED_BACK.code, true));
    ledger.lease(1, "w");
    let _ = ledger.apply(&ledger.cancel_command(1));
    let row = row(&ledger, 0);
    assert_eq!((row.cancelled, row.failed, row.processor_ms), (1, 0, 0));
}

#[test]
fn a_proof_of_an_earlier_worker_is_counted_without_time_for_its_tenant_alone() {
    let mut ledger = counting();
    let attempt = ledger.lease(1, "w");
    ledger.complete(attempt, "w", proved("proof"));
    let row = row(&ledger, 0);
    assert_eq!((row.proofs, row.measured), (1, 0));
    let rows = |tenant| ledger.state.bill(0..1, Some(&tenant));
    let own = (TenantId::default(), Some(digest("component")));
    assert!(rows(TenantId::default()).into_keys().eq([own]));
    assert!(rows(TenantId::new("acme").unwrap()).is_empty());
}

#[test]
fn nothing_is_counted_while_a_member_may_run_an_earlier_build() {
    let mut ledger = Ledger::with_proof();
    let level = BILL_LEVEL - 1;
    let _ = ledger.apply(&RaiseLevel { level }.into());
    let attempt = ledger.lease(1, "w");
    ledger.complete(attempt, "w", proved("proof"));
    assert_eq!(row(&ledger, 0), BillTotals::default());
    let _ = ledger.apply(&RaiseLevel { level: BILL_LEVEL }.into());
    assert_eq!(ledger.state.billed_since(), ledger.now);
}
