//! A verifying key that the leader only reads needs the word of two workers.

use std::time::Duration;

use aureole_api::internal::v1;
use aureole_ledger::commands::RegisterCircuit;
use aureole_ledger::{Digest, TaskPhase, TenantId};

use crate::kit::{MEMORY, Node, Worker, attempt_of, facts, task_id};

const TASK: u8 = 5;

async fn register(node: &Node) {
    let command = RegisterCircuit {
        plugin: Digest::of(b"component"),
        params: Digest::of(b"large"),
        task: task_id(TASK),
        now: 1,
        tenant: TenantId::default(),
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
    let store = async |bytes: &[u8]| {
        node.depot
            .put(bytes.to_vec())
            .await
            .unwrap()
            .as_bytes()
            .to_vec()
    };
    let prepared = v1::CircuitPrepared {
        circuit: store(b"circuit").await,
        key: Digest::of(key).as_bytes().to_vec(),
        report: store(br#"{"verifying_key": "00"}"#).await,
        k: facts().k,
        proof_bytes: facts().proof_bytes,
        ..v1::CircuitPrepared::default()
    };
    let refused = worker
        .complete(
            held,
            v1::complete_request::Result::CircuitPrepared(prepared),
        )
        .await;
    refused.map(|problem| problem.code)
}

#[tokio::test]
async fn the_first_workers_word_outlasts_the_leader_and_the_second_completes_the_task() {
    let node = Node::ready().await;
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
        let node = Node::ready().await;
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
async fn only_its_own_word_makes_the_second_worker_too_small() {
    for is_true in [false, true] {
        let node = Node::ready().await;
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
    let node = Node::ready().await;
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
