//! Failed and stopped work costs its tenant all the time that it took. The cluster's faults cost no quota.

use aureole_ledger::commands::{ExpireTask, FailAttempt, OutgrowWorker, RaiseLevel, RenewLeases};
use aureole_ledger::limits::ATTEMPT_MS_MIN;
use aureole_ledger::{
    AttemptRef, Command, Expiry, LEVEL, Millis, Outcome, Problem, State, TenantId, codes,
};

use crate::kit::{LEASE_MS, Ledger, task_id, worker};

/// The estimate of a proof without any figures.
const ESTIMATE: u64 = 1_000;

/// A ledger in which the task 1 has just been leased, and what its tenant had used before.
struct Running {
    ledger: Ledger,
    attempt: AttemptRef,
    before: (u64, u64),
}

/// Returns the default tenant's milliseconds for its quota, and for its fair share.
fn used(ledger: &Ledger) -> (u64, u64) {
    let tenant = TenantId::default();
    let (usage, share) = (ledger.state.usage(&tenant), ledger.state.share(&tenant));
    (usage.core_ms, share.finish / 1000)
}

impl Running {
    fn proof(level: u32, deadline_in: Option<Millis>) -> Self {
        let (mut ledger, circuit) = Ledger::with_circuit();
        let deadline = deadline_in.map(|ms| ledger.now + ms);
        ledger.submit_until("default", circuit, task_id(1), deadline);
        Self::leased(ledger, level)
    }

    fn preparation() -> Self {
        let mut ledger = Ledger::with_plugin("component");
        let _ = ledger.apply(&ledger.circuit_command("component", "params", 1));
        Self::leased(ledger, LEVEL)
    }

    fn leased(mut ledger: Ledger, level: u32) -> Self {
        let _ = ledger.apply(&RaiseLevel { level }.into());
        let before = used(&ledger);
        let attempt = ledger.lease(1, "w");
        Self {
            ledger,
            attempt,
            before,
        }
    }

    /// Lets time pass while the worker renews its lease.
    fn work(mut self, ms: Millis) -> Self {
        for _ in 0..ms / 1_000 {
            self = self.renew_after(1_000);
        }
        self
    }

    fn renew_after(mut self, ms: Millis) -> Self {
        self.ledger.now += ms;
        let renew = RenewLeases {
            worker: worker("w"),
            leases: vec![self.attempt],
            expires_at: self.ledger.now + LEASE_MS,
            now: self.ledger.now,
        };
        let _ = self.ledger.apply(&renew.into());
        self
    }

    /// Ends the attempt, and returns its cost for the quota and for the fair share.
    fn end(mut self, command: impl FnOnce(&Ledger, AttemptRef) -> Command) -> (u64, u64) {
        self.ledger.state = State::decode(&self.ledger.state.encode().unwrap()).unwrap();
        let outcome = self.ledger.apply(&command(&self.ledger, self.attempt));
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        let (quota, share) = used(&self.ledger);
        (quota - self.before.0, share - self.before.1)
    }

    fn fail(self, code: &str, retryable: bool) -> (u64, u64) {
        self.end(|ledger, attempt| ledger.fail_command(attempt, "w", code, retryable))
    }
}

fn expire(ledger: &Ledger, attempt: AttemptRef) -> Command {
    let (task, now) = (attempt.task, ledger.now);
    ExpireTask { task, now }.into()
}

#[test]
fn a_timeout_a_crash_and_a_bad_witness_cost_their_whole_time_from_level_9_on() {
    for (code, retryable) in [
        ("plugin.timeout", false),
        ("witness.unsatisfied", false),
        ("task.timeout", true),
        ("task.prover_crashed", true),
        ("task.sandbox_crashed", true),
    ] {
        for (level, cost) in [(LEVEL, 30_000), (8, ESTIMATE)] {
            let running = Running::proof(level, None).work(30_000);
            assert_eq!(running.fail(code, retryable), (cost, cost), "{code}");
        }
    }
}

#[test]
fn a_failure_on_several_cores_costs_its_processor_time() {
    let cost = Running::proof(LEVEL, None)
        .work(5_000)
        .end(|ledger, attempt| {
            let Command::FailAttempt(fail) =
                ledger.fail_command(attempt, "w", "input.invalid", false)
            else {
                panic!("no failure");
            };
            let processor_ms = Some(18_000);
            FailAttempt {
                processor_ms,
                ..fail
            }
            .into()
        });
    assert_eq!(cost, (18_000, 18_000));
}

#[test]
fn a_cancelled_task_and_a_late_one_cost_the_time_that_they_ran() {
    let running = || Running::proof(LEVEL, Some(30_000)).work(30_000);
    assert_eq!(
        running().end(|ledger, _| ledger.cancel_command(1)),
        (30_000, 30_000)
    );
    assert_eq!(running().end(expire), (30_000, 30_000));
}

#[test]
fn keys_cost_their_time_also_if_they_are_refused_or_wait_for_a_second_worker() {
    let running = || Running::preparation().work(60_000);
    assert_eq!(running().fail("params.invalid", false), (60_000, 60_000));
    let unconfirmed = running().end(|ledger, AttemptRef { task, attempt }| {
        Command::from(OutgrowWorker {
            task,
            attempt,
            worker: worker("w"),
            problem: Problem::new(codes::task::KEY_UNCONFIRMED, "so"),
            needed_bytes: 0,
            now: ledger.now,
        })
    });
    assert_eq!(unconfirmed, (60_000, 60_000));
}

#[test]
fn a_fault_of_the_cluster_costs_no_quota_and_only_a_turn_in_the_queue() {
    let running = || Running::proof(LEVEL, None).work(30_000);
    for (code, retryable) in [
        ("node.storage", true),
        ("node.verifier_failed", true),
        ("node.data_lost", true),
        ("task.worker_failed", true),
        (codes::task::HANDED_BACK.code, true),
        (codes::proof::INVALID.code, true),
        (codes::task::INPUT_LOST.code, false),
    ] {
        assert_eq!(running().fail(code, retryable), (0, ESTIMATE), "{code}");
    }
    for reason in [
        Expiry::Deadline,
        Expiry::WorkerRestarted,
        Expiry::NodeRestarted,
    ] {
        let mut running = running();
        running.ledger.now += LEASE_MS;
        let cost = running.end(|ledger, attempt| ledger.expire_command(attempt, reason));
        assert_eq!(cost, (0, ESTIMATE), "{reason:?}");
    }
}

#[test]
fn an_attempt_that_outlasts_its_longest_lease_counts_whole_in_the_fair_share() {
    let running = Running::proof(LEVEL, None).work(ATTEMPT_MS_MIN);
    let cost = running.end(|ledger, attempt| ledger.expire_command(attempt, Expiry::Deadline));
    assert_eq!(cost, (0, ATTEMPT_MS_MIN));
}

#[test]
fn the_time_without_a_leader_is_not_charged() {
    let outage = 20 * 60_000;
    let interrupted = |deadline| {
        Running::proof(LEVEL, deadline)
            .work(3_000)
            .renew_after(outage)
    };
    let cost = 3_000 + LEASE_MS + 2_000;
    assert_eq!(
        interrupted(None).work(2_000).fail("plugin.timeout", false),
        (cost, cost)
    );
    let (quota, share) = interrupted(Some(outage / 2)).end(expire);
    assert!(quota.max(share) <= 3_000 + LEASE_MS, "{quota}, {share}");
}
