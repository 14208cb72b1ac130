//! What a failure of the cluster's storage costs a task.

use aureole_ledger::commands::RaiseLevel;
use aureole_ledger::limits::{ATTEMPTS_MAX, BACKOFF_MAX_MS, RETURNS_MAX};
use aureole_ledger::{DAY_MS, LEVEL, TenantId, codes};

use crate::kit::{Ledger, task_id};

#[test]
fn a_task_waits_for_the_storage_until_its_deadline_and_uses_no_quota() {
    for code in [
        "node.storage",
        "node.disk_full",
        "node.no_majority",
        "node.input_key",
    ] {
        let (mut ledger, circuit) = Ledger::with_circuit();
        let _ = ledger.apply(&RaiseLevel { level: LEVEL }.into());
        let (tenant, deadline) = (TenantId::default(), ledger.now + DAY_MS);
        ledger.submit_until(&tenant.to_string(), circuit, task_id(1), Some(deadline));
        let (used, share) = (ledger.state.usage(&tenant), ledger.state.share(&tenant));
        for _ in 0..2 * RETURNS_MAX {
            let attempt = ledger.lease(1, "w");
            ledger.now += 1_000;
            assert!(ledger.fail(attempt, "w", code, true), "{code}");
            assert_eq!(ledger.planned(&[("w", 1)]), [], "no back-off");
            ledger.now += BACKOFF_MAX_MS;
        }
        let task = ledger.task(task_id(1));
        assert_eq!((task.strikes, task.returns), (0, 0));
        assert_eq!(ledger.state.usage(&tenant).core_ms, used.core_ms);
        assert!(
            ledger.state.share(&tenant).finish > share.finish,
            "other tenants get their turn"
        );
        ledger.now = deadline;
        for command in ledger.plan(&[]) {
            let _ = ledger.apply(&command);
        }
        assert_eq!(
            ledger.task(task_id(1)).problem().unwrap().code,
            codes::task::DEADLINE
        );
    }
}

#[test]
fn lost_data_is_a_strike_and_so_is_an_outage_among_earlier_builds() {
    for (level, code) in [(LEVEL, "node.data_lost"), (7, "node.storage")] {
        let mut ledger = Ledger::with_proof();
        let _ = ledger.apply(&RaiseLevel { level }.into());
        for strike in 1..=ATTEMPTS_MAX {
            let attempt = ledger.lease(1, "w");
            assert_eq!(ledger.fail(attempt, "w", code, true), strike < ATTEMPTS_MAX);
            ledger.now += BACKOFF_MAX_MS;
        }
    }
}
