//! Workers that differ, and workers that keep failing.

use std::time::Duration;

use aureole_ledger::commands::{RaiseLevel, RegisterPlugin};
use aureole_ledger::limits::CEREMONY_WAIT_MS;
use aureole_ledger::{Digest, LEVEL, TaskPhase, TenantId, codes};
use aureole_protocol::internal::v1;

use crate::kit::{DESCRIPTION, Node, PROOF, Worker, attempt, attempt_of, task_id};

/// Failed tasks after which a worker is set aside, and the first pause.
const FAILED_TASKS_MAX: usize = 3;
const SET_ASIDE_FIRST_MS: u64 = 5_000;

async fn join_with(node: &Node, name: &str, backends: &[&str]) -> Worker {
    let request = v1::JoinRequest {
        worker_id: name.to_owned(),
        slots: 1,
        backends: backends.iter().map(ToString::to_string).collect(),
        ..v1::JoinRequest::default()
    };
    Worker::join_as(node.client(), request).await
}

/// Queues an inspection as task 1.
async fn upload(node: &Node) {
    let register = RegisterPlugin {
        component: Digest::of(b"upload"),
        bytes: 1,
        task: task_id(1),
        now: node.coordinator.now(),
        tenant: TenantId::default(),
    };
    let _ = node.coordinator.propose(register).await.unwrap();
}

async fn refuse_next(worker: &mut Worker, code: &str) {
    let held = attempt_of(&worker.lease().await);
    worker.fail(held, code, false).await;
}

/// Lets the only worker fail as many new tasks as may set it aside.
async fn fail_tasks(node: &Node, worker: &mut Worker, code: &str) {
    for task in (1..).take(FAILED_TASKS_MAX) {
        let _ = node.submit(task).await;
        let held = attempt_of(&worker.lease().await);
        worker.fail(held, code, true).await;
    }
}

/// What a worker's heartbeat is told about its failures.
async fn set_aside(worker: &mut Worker) -> String {
    let beat = v1::HeartbeatRequest {
        worker_id: worker.id.clone(),
        ..v1::HeartbeatRequest::default()
    };
    let reply = worker.client.heartbeat(beat).await.unwrap();
    reply.into_inner().set_aside
}

#[tokio::test]
async fn the_leader_reads_a_plugins_backend_before_its_first_lease() {
    let node = Node::ready().await;
    node.depot.put(DESCRIPTION.to_vec()).await.unwrap();
    let _first_by_name = join_with(&node, "a", &["halo2-ipa"]).await;
    let mut able = join_with(&node, "b", &["halo2-ipa", "halo2-kzg"]).await;
    let _ = node.submit(1).await;
    assert_eq!(attempt_of(&able.lease().await), attempt(1, 1));
}

#[tokio::test]
async fn an_upload_is_refused_for_good_only_by_the_worker_that_can_do_most() {
    let node = Node::new().await;
    let mut small = join_with(&node, "a", &["halo2-ipa"]).await;
    let mut full = join_with(&node, "b", &["halo2-ipa", "halo2-kzg"]).await;
    upload(&node).await;
    refuse_next(&mut small, codes::circuit::BACKEND.code).await;
    refuse_next(&mut full, codes::circuit::BACKEND.code).await;
    let task = node.task(1);
    assert_eq!(task.problem().unwrap().code, codes::circuit::BACKEND.code);
    assert_eq!((task.attempts.len(), task.strikes), (2, 0));
}

#[tokio::test]
async fn missing_parameters_are_final_only_when_none_are_on_their_way() {
    let node = Node::new().await;
    let mut worker = node.join("w").await;
    upload(&node).await;
    for are_on_their_way in [false, true] {
        let held = attempt_of(&worker.lease().await);
        if are_on_their_way {
            node.coordinator.expect_params();
        }
        worker
            .fail(held, codes::circuit::CEREMONY_MISSING.code, false)
            .await;
        assert_eq!(node.task(1).phase(), TaskPhase::Queued);
        node.clock.pass(Duration::from_millis(CEREMONY_WAIT_MS + 1));
    }
    refuse_next(&mut worker, codes::circuit::CEREMONY_MISSING.code).await;
    let task = node.task(1);
    assert_eq!(
        task.problem().unwrap().code,
        codes::circuit::CEREMONY_MISSING.code
    );
}

#[tokio::test]
async fn a_worker_that_keeps_failing_is_set_aside_until_it_completes_a_trial() {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    fail_tasks(&node, &mut worker, "task.worker_failed").await;
    let mut worker = node.join("w").await;
    assert_eq!(set_aside(&mut worker).await, "task.worker_failed");
    assert!(!node.coordinator.workers()[0].takes_tasks());

    node.clock.pass(Duration::from_millis(SET_ASIDE_FIRST_MS));
    let trial = attempt_of(&worker.lease().await);
    assert_eq!(set_aside(&mut worker).await, "task.worker_failed");
    assert_eq!(worker.prove(&node, trial, PROOF).await, None);
    assert_eq!(set_aside(&mut worker).await, "");
}

#[tokio::test]
async fn crashes_count_against_a_worker_only_when_the_tasks_succeed_elsewhere() {
    let node = Node::ready().await;
    let mut crashing = node.join("crashing").await;
    fail_tasks(&node, &mut crashing, "task.prover_crashed").await;
    assert_eq!(set_aside(&mut crashing).await, "", "the tasks may be bad");
    let mut healthy = node.join("healthy").await;
    node.clock.pass(Duration::from_secs(1));
    for _ in 0..FAILED_TASKS_MAX {
        let retry = attempt_of(&healthy.lease().await);
        assert_eq!(healthy.prove(&node, retry, PROOF).await, None);
    }
    assert_eq!(set_aside(&mut crashing).await, "task.prover_crashed");
    node.coordinator
        .forget_failures(&crashing.id.parse().unwrap());
    assert_eq!(set_aside(&mut crashing).await, "");
}

#[tokio::test]
async fn a_task_fails_at_the_configured_number_of_lost_workers() {
    let node = Node::with(|config| config.losses_max = 4).await;
    let raise = RaiseLevel { level: LEVEL };
    let _ = node.coordinator.propose(raise).await.unwrap();
    upload(&node).await;
    let mut worker = node.join("w").await;
    for _ in 0..4 {
        node.clock.pass(Duration::from_secs(5));
        worker.lease().await;
        worker = node.join("w").await;
    }
    let task = node.task(1);
    assert_eq!(
        task.problem().unwrap().code,
        codes::task::ATTEMPTS_EXHAUSTED.code
    );
    assert_eq!((task.attempts.len(), task.strikes), (4, 0));
}
