//! A verifying key that the leader only reads needs the word of two workers with different certificates. Proofs may begin before, but not end.

use std::time::Duration;

use aureole_ledger::commands::{RaiseLevel, RegisterCircuit, SubmitTask};
use aureole_ledger::{CircuitId, Digest, LEVEL, Priority, State, TaskPhase, TenantId};
use aureole_protocol::internal::v1;

use crate::kit::{MEMORY, Node, PROOF, Worker, attempt, attempt_of, facts, proved, task_id};

const TASK: u8 = 5;

/// A node that knows its workers' certificates.
async fn ready() -> Node {
    let node = Node::ready().await;
    let raise = RaiseLevel { level: LEVEL };
    let _ = node.coordinator.propose(raise).await.unwrap();
    node
}

async fn register(node: &Node) {
    register_with(node, b"large").await;
}

async fn register_with(node: &Node, params: &[u8]) {
    let command = RegisterCircuit {
        plugin: Digest::of(b"component"),
        params: Digest::of(params),
        task: task_id(TASK),
        now: 1,
        tenant: TenantId::default(),
        params_bytes: 0,
    };
    let _ = node.coordinator.propose(command).await.unwrap();
}

/// Completes the worker's next lease with a stored key, and returns the code of the refusal.
async fn makes(node: &Node, worker: &mut Worker, key: &[u8]) -> Option<String> {
    let held = attempt_of(&worker.lease().await);
    completes(node, worker, held, key).await
}

async fn completes(
    node: &Node,
    worker: &mut Worker,
    held: v1::AttemptId,
    key: &[u8],
) -> Option<String> {
    let result = v1::complete_request::Result::CircuitPrepared(prepared(node, key).await);
    let refused = worker.complete(held, result).await;
    refused.map(|problem| problem.code)
}

async fn prepared(node: &Node, key: &[u8]) -> v1::CircuitPrepared {
    let store = async |bytes: &[u8]| {
        node.depot
            .put(bytes.to_vec())
            .await
            .unwrap()
            .as_bytes()
            .to_vec()
    };
    v1::CircuitPrepared {
        circuit: store(b"circuit").await,
        key: Digest::of(key).as_bytes().to_vec(),
        report: store(br#"{"verifying_key": "00"}"#).await,
        k: facts().k,
        proof_bytes: facts().proof_bytes,
        ..v1::CircuitPrepared::default()
    }
}

/// A node with the proofs 1 and 2 of a new circuit, and the worker that has offered a key for it.
async fn offered(key: &[u8]) -> (Node, Worker) {
    let node = ready().await;
    let mut worker = node.join("a").await;
    register(&node).await;
    for task in [1, 2] {
        let submit = SubmitTask {
            task: task_id(task),
            circuit: CircuitId::of(&Digest::of(b"component"), &Digest::of(b"large")),
            input: Digest::of(b"sealed"),
            priority: Priority::DEFAULT,
            idempotency: None,
            now: 1_000_000,
            tenant: TenantId::default(),
            deadline: None,
            input_bytes: 0,
            labels: Vec::new(),
            submitter: None,
        };
        let _ = node.coordinator.propose(submit).await.unwrap();
    }
    let request = v1::ProgressRequest {
        worker_id: worker.id.clone(),
        attempt: Some(attempt_of(&worker.lease().await)),
        stage: v1::Stage::Keygen.into(),
        offer: Some(prepared(&node, key).await),
    };
    worker.client.progress(request).await.unwrap();
    (node, worker)
}

/// Sends a valid proof 1, and returns once the leader holds it: the worker's only slot then goes to proof 2.
async fn held_proof(
    node: &Node,
    worker: &mut Worker,
) -> tokio::task::JoinHandle<v1::CompleteReply> {
    let lease = worker.lease().await;
    assert_eq!((attempt_of(&lease), lease.threads), (attempt(1, 1), 2));
    let proof = node.depot.put(PROOF.to_vec()).await.unwrap();
    let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
    let request = v1::CompleteRequest {
        worker_id: worker.id.clone(),
        attempt: lease.attempt,
        result: Some(proved(&proof, &public_inputs)),
        ..v1::CompleteRequest::default()
    };
    let mut client = node.client();
    let reply = tokio::spawn(async move { client.complete(request).await.unwrap().into_inner() });
    assert_eq!(attempt_of(&worker.lease().await), attempt(2, 1));
    reply
}

/// The phase of proof 1, and the size of the log of proofs.
fn served(node: &Node) -> (TaskPhase, u64) {
    (
        node.task(1).phase(),
        node.coordinator.read(|state| state.log().size()),
    )
}

#[tokio::test]
async fn a_proof_begins_with_an_offered_key_and_ends_when_the_second_worker_has_confirmed_it() {
    let (node, mut first) = offered(b"key").await;
    let reply = held_proof(&node, &mut first).await;
    let mut second = node.join("b").await;
    assert_eq!(
        completes(&node, &mut first, attempt(TASK, 1), b"key").await,
        None
    );
    assert_eq!(served(&node), (TaskPhase::Running, 0));

    assert_eq!(makes(&node, &mut second, b"key").await, None);
    assert_eq!(reply.await.unwrap().refused, None);
    assert_eq!(
        (served(&node), node.task(1).attempt),
        ((TaskPhase::Done, 1), 1)
    );
}

#[tokio::test]
async fn a_proof_with_a_wrong_key_is_dropped_and_its_task_waits_again_without_blame() {
    let (node, mut first) = offered(b"lie").await;
    let reply = held_proof(&node, &mut first).await;
    let mut second = node.join("b").await;
    assert_eq!(
        completes(&node, &mut first, attempt(TASK, 1), b"lie").await,
        None
    );
    assert_eq!(
        makes(&node, &mut second, b"key").await.unwrap(),
        "circuit.key_mismatch"
    );

    assert!(reply.await.unwrap().refused.is_some());
    assert_eq!(
        (served(&node), node.task(1).strikes),
        ((TaskPhase::Queued, 0), 0)
    );
    assert_eq!(node.coordinator.read(State::waiting_count), 2);
    assert_eq!(first.heartbeat(&[attempt(2, 1)]).await, [attempt(2, 1)]);
}

#[tokio::test]
async fn a_proof_is_made_again_if_the_confirmed_key_is_not_the_offered_one() {
    let (node, mut first) = offered(b"lie").await;
    let reply = held_proof(&node, &mut first).await;
    let mut second = node.join("b").await;
    assert_eq!(
        completes(&node, &mut first, attempt(TASK, 1), b"key").await,
        None
    );
    assert_eq!(makes(&node, &mut second, b"key").await, None);
    assert!(reply.await.unwrap().refused.is_some());
    node.until(1, |task| task.attempt == 2).await;
    assert_eq!(served(&node), (TaskPhase::Running, 0));
}

#[tokio::test]
async fn a_witness_is_blamed_only_under_a_confirmed_key() {
    for cause in ["plugin.nondeterministic", "witness.unsatisfied"] {
        let (node, mut worker) = offered(b"key").await;
        for code in ["input.invalid", "witness.unsatisfied"] {
            let held = attempt_of(&worker.lease().await);
            worker.fail(held, code, false).await;
        }
        assert_eq!(
            [1, 2].map(|task| node.task(task).phase()),
            [TaskPhase::Failed, TaskPhase::Queued]
        );
        let mut held = attempt(TASK, 1);
        if cause == "witness.unsatisfied" {
            assert_eq!(completes(&node, &mut worker, held, b"key").await, None);
            held = attempt_of(&worker.lease().await);
        }
        worker.fail(held, cause, false).await;
        assert_eq!(node.task(2).problem().unwrap().code, cause);
    }
}

#[tokio::test]
async fn running_and_queued_proofs_fail_with_their_circuit_also_under_the_next_leader() {
    let (node, mut worker) = offered(b"key").await;
    let running = [attempt(TASK, 1), attempt_of(&worker.lease().await)];
    drop(worker);
    let node = node.restart().await;
    let mut worker = Worker::join(node.client(), "a", &running).await;
    assert_eq!(served(&node), (TaskPhase::Running, 0));
    worker
        .fail(attempt(TASK, 1), "plugin.nondeterministic", false)
        .await;
    for task in [1, 2] {
        assert_eq!(
            node.task(task).problem().unwrap().code,
            "plugin.nondeterministic"
        );
    }
    assert_eq!(node.coordinator.read(|state| state.offers().count()), 0);
}

#[tokio::test]
async fn the_first_workers_key_survives_a_restart_and_the_second_worker_confirms_it() {
    let node = ready().await;
    let (mut first, mut second) = (node.join("a").await, node.join("b").await);
    register(&node).await;
    assert_eq!(makes(&node, &mut first, b"key").await, None);
    second.lease().await;
    drop((first, second));

    let node = node.restart().await;
    let mut second = node.join("b").await;
    let _first = node.join("a").await;
    assert_eq!(makes(&node, &mut second, b"key").await, None);
    let task = node.task(TASK);
    assert_eq!((task.phase(), task.strikes), (TaskPhase::Done, 0));
}

#[tokio::test]
async fn a_third_worker_decides_between_two_keys() {
    for [first, second] in [[b"key", b"lie"], [b"lie", b"key"]] {
        let node = ready().await;
        let (mut a, mut b, mut c) = (
            node.join("a").await,
            node.join("b").await,
            node.join("c").await,
        );
        register(&node).await;
        assert_eq!(makes(&node, &mut a, first).await, None);
        assert_eq!(
            makes(&node, &mut b, second).await.as_deref(),
            Some("circuit.key_mismatch")
        );
        node.clock.pass(Duration::from_secs(1));
        assert_eq!(makes(&node, &mut c, b"key").await, None);
        assert_eq!(node.task(TASK).phase(), TaskPhase::Done);
    }
}

#[tokio::test]
async fn the_second_worker_counts_as_too_small_only_after_its_own_report() {
    for is_true in [false, true] {
        let node = ready().await;
        let request = v1::JoinRequest {
            worker_id: "large".to_owned(),
            cores: 2,
            memory_bytes: 100 * MEMORY,
            slots: 1,
            ..v1::JoinRequest::default()
        };
        let mut large = Worker::join_as(node.client(), request).await;
        register(&node).await;
        let held = attempt_of(&large.lease().await);
        let mut small = node.join("small").await;
        large.outgrown(held, 50 * MEMORY).await;
        assert_eq!(makes(&node, &mut large, b"key").await, None);
        assert_ne!(node.task(TASK).phase(), TaskPhase::Done);

        let last = if is_true {
            let held = attempt_of(&small.lease().await);
            small.outgrown(held, 50 * MEMORY).await;
            node.clock.pass(Duration::from_secs(1));
            &mut large
        } else {
            &mut small
        };
        assert_eq!(makes(&node, last, b"key").await, None);
        assert_eq!(node.task(TASK).phase(), TaskPhase::Done);
    }
}

#[tokio::test]
async fn a_running_preparation_completes_under_the_next_leader_in_the_same_attempt() {
    let node = ready().await;
    let (mut first, mut second) = (node.join("a").await, node.join("b").await);
    register(&node).await;
    assert_eq!(makes(&node, &mut first, b"key").await, None);
    let held = attempt_of(&second.lease().await);
    drop((first, second));

    let node = node.restart().await;
    let mut second = Worker::join(node.client(), "b", std::slice::from_ref(&held)).await;
    assert_eq!(completes(&node, &mut second, held, b"key").await, None);
    let task = node.task(TASK);
    assert_eq!((task.phase(), task.attempts.len()), (TaskPhase::Done, 2));
}

#[tokio::test]
async fn two_names_with_one_certificate_or_one_token_do_not_confirm_each_other() {
    for names in [["a", "a.twin"], ["token.a", "token.b"]] {
        let node = ready().await;
        let mut first = node.join(names[0]).await;
        register(&node).await;
        let held = attempt_of(&first.lease().await);
        let (mut twin, honest) = (node.join(names[1]).await, node.join("z").await);
        assert_eq!(completes(&node, &mut first, held, b"lie").await, None);
        // Without the honest worker, the leader makes the key itself.
        drop(honest);
        let refusal = makes(&node, &mut twin, b"lie").await;
        assert_eq!(refusal.as_deref(), Some("circuit.key_mismatch"));
        assert_ne!(node.task(TASK).phase(), TaskPhase::Done);
    }
}

#[tokio::test]
async fn a_worker_cannot_report_another_workers_confirmation_as_its_failure() {
    let node = ready().await;
    let mut liar = node.join("a").await;
    register(&node).await;
    let held = attempt_of(&liar.lease().await);
    let mut other = node.join("b").await;
    assert_eq!(completes(&node, &mut liar, held, b"lie").await, None);
    let claim = node.task(TASK).attempts[0].problem.clone().unwrap();
    let request = v1::FailRequest {
        worker_id: other.id.clone(),
        attempt: other.lease().await.attempt,
        problem: Some(v1::Problem {
            code: claim.code,
            detail: claim.detail.replace("sent by ", "sent by 0"),
            ..v1::Problem::default()
        }),
        retryable: true,
        ..v1::FailRequest::default()
    };
    node.client().fail(request).await.unwrap();
    drop(other);
    node.clock.pass(Duration::from_secs(1));
    let refusal = makes(&node, &mut liar, b"lie").await;
    assert_eq!(refusal.as_deref(), Some("circuit.key_mismatch"));
    let failed = node.task(TASK).attempts[2].problem.clone().unwrap();
    assert!(failed.detail.contains("on the leader"), "{failed:?}");
}

#[tokio::test]
async fn a_key_that_neither_the_leader_nor_a_second_worker_can_make_is_refused() {
    let node = ready().await;
    let mut only = node.join("a").await;
    register_with(&node, b"too large for the leader").await;
    let refusal = makes(&node, &mut only, b"key").await;
    assert_eq!(refusal.as_deref(), Some("node.verifier_failed"));
}
