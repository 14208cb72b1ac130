//! The leader's view of workers: one process per name, their resources, and untrusted workers.

use std::time::Duration;

use aureole_ledger::commands::{CancelTask, RegisterPlugin, TrustWorker};
use aureole_ledger::{Digest, Outcome, TaskPhase, TenantId, codes};
use aureole_protocol::internal::v1;
use tonic::Code;

use crate::kit::{
    Client, LEASE, MEMORY, Node, PATIENCE, PROOF, Worker, attempt_of, proved, task_id,
};

fn request(instance: u8) -> v1::JoinRequest {
    v1::JoinRequest {
        worker_id: "w".to_owned(),
        slots: 1,
        instance: vec![instance; 16],
        ..v1::JoinRequest::default()
    }
}

async fn beat(client: &mut Client, instance: u8) -> Result<v1::HeartbeatReply, tonic::Status> {
    let beat = v1::HeartbeatRequest {
        worker_id: "w".to_owned(),
        instance: vec![instance; 16],
        ..v1::HeartbeatRequest::default()
    };
    client
        .heartbeat(beat)
        .await
        .map(tonic::Response::into_inner)
}

#[tokio::test]
async fn a_second_process_of_a_name_waits_until_the_first_falls_silent() {
    let node = Node::ready().await;
    let mut client = node.client();
    let first = client.join(request(1)).await.unwrap().into_inner();
    let refused = client.join(request(2)).await.unwrap_err();
    assert_eq!(refused.code(), Code::AlreadyExists);
    assert!(refused.message().contains("its own id"), "{refused}");
    node.clock.pass(Duration::from_secs(2));
    beat(&mut client, 1).await.unwrap();
    node.clock.pass(Duration::from_secs(2));
    assert!(client.join(request(2)).await.is_err(), "it was heard of");
    node.clock.pass(Duration::from_secs(1));
    let _second = client.join(request(2)).await.unwrap();
    let stale = beat(&mut client, 1).await.unwrap_err();
    assert_eq!(stale.code(), Code::FailedPrecondition);
    drop(first);
    assert_eq!(node.coordinator.workers().len(), 1);
}

#[tokio::test]
async fn a_process_that_ended_frees_its_name_at_once() {
    let node = Node::ready().await;
    let mut client = node.client();
    drop(client.join(request(1)).await.unwrap());
    let _second = client.join(request(2)).await.unwrap();
}

#[tokio::test]
async fn what_a_worker_announces_is_shown_and_changes_with_its_heartbeats() {
    let node = Node::ready().await;
    let mut client = node.client();
    let join = v1::JoinRequest {
        backends: vec!["halo2-ipa".to_owned()],
        draining: true,
        ..request(1)
    };
    let _stream = client.join(join).await.unwrap();
    let beat = v1::HeartbeatRequest {
        worker_id: "w".to_owned(),
        instance: vec![1; 16],
        warm: Some(v1::WarmCircuits {
            circuits: vec![vec![7; 32]],
        }),
        ..v1::HeartbeatRequest::default()
    };
    client.heartbeat(beat).await.unwrap();
    let status = node.coordinator.workers().remove(0);
    assert!(status.draining && status.backends.contains("halo2-ipa"));
    assert_eq!(status.warm.iter().next().unwrap().as_bytes(), &[7; 32]);
}

#[tokio::test]
async fn a_join_with_too_much_in_it_is_refused() {
    let node = Node::new().await;
    let mut client = node.client();
    let warm = Some(v1::WarmCircuits {
        circuits: vec![vec![7; 32]; 65],
    });
    let short = Some(v1::WarmCircuits {
        circuits: vec![vec![7; 31]],
    });
    let mut requests = [request(1), request(1), request(1), request(1)];
    requests[0].warm = warm;
    requests[1].warm = short;
    requests[2].backends = vec![String::new()];
    requests[3].instance = vec![0; 33];
    for (request, field) in requests
        .into_iter()
        .zip(["warm", "warm", "backends", "instance"])
    {
        let status = client.join(request).await.unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument);
        assert!(status.message().starts_with(field), "{status}");
    }
}

#[tokio::test]
async fn three_invalid_proofs_put_a_worker_into_quarantine_and_none_is_served() {
    let node = Node::ready().await;
    let mut liar = node.join("liar").await;
    for task in 1..=3 {
        let _ = node.submit(task).await;
        let held = attempt_of(&liar.lease().await);
        let mut forged = PROOF.to_vec();
        forged[0] ^= 2;
        assert!(liar.prove(&node, held, &forged).await.is_some());
        let cancel = CancelTask {
            task: task_id(task),
            now: 1,
        };
        let _ = node.coordinator.propose(cancel).await.unwrap();
    }
    let status = node.coordinator.workers().remove(0);
    assert!(status.distrust.quarantined_at.is_some());
    assert_eq!(status.distrust.invalid_proofs, 3);
    let _ = node.submit(9).await;
    let mut honest = node.join("honest").await;
    let held = attempt_of(&honest.lease().await);
    assert_eq!(held.task_id, task_id(9).as_bytes());
    assert_eq!(honest.prove(&node, held, PROOF).await, None);
    assert_eq!(node.task(9).attempts.len(), 1, "the liar never had it");
    // Joining again washes nothing off.
    drop(liar);
    let _again = node.join("liar").await;
    let statuses = node.coordinator.workers();
    let liar = statuses.iter().find(|status| status.id.as_str() == "liar");
    assert!(liar.unwrap().distrust.quarantined_at.is_some());
}

#[tokio::test]
async fn a_copied_proof_counts_as_one_that_does_not_verify() {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    let _ = node.submit(1).await;
    let first = attempt_of(&worker.lease().await);
    assert_eq!(worker.prove(&node, first, PROOF).await, None);
    let mut copied = PROOF.to_vec();
    copied[48..].copy_from_slice(task_id(1).as_bytes());
    let _ = node.submit(2).await;
    let second = attempt_of(&worker.lease().await);
    let refused = worker.prove(&node, second, &copied).await.unwrap();
    assert_eq!(refused.code, codes::proof::INVALID);
    assert!(refused.detail.contains("tsk_0101"), "{}", refused.detail);
    let status = node.coordinator.workers().remove(0);
    assert_eq!(status.distrust.invalid_proofs, 1);
}

#[tokio::test]
async fn of_two_tasks_that_get_the_same_proof_at_once_one_has_it() {
    let node = Node::ready().await;
    let (mut one, mut other) = (node.join("one").await, node.join("other").await);
    let _ = node.submit(1).await;
    let _ = node.submit(2).await;
    let (first, second) = tokio::join!(one.lease(), other.lease());
    let mut proof = PROOF.to_vec();
    proof[48..].copy_from_slice(task_id(3).as_bytes());
    let proof = node.depot.put(proof).await.unwrap();
    let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
    let answers = tokio::join!(
        one.complete(attempt_of(&first), proved(&proof, &public_inputs)),
        other.complete(attempt_of(&second), proved(&proof, &public_inputs)),
    );
    let refused = match answers {
        (None, Some(refused)) | (Some(refused), None) => refused,
        answers => panic!("exactly one is refused: {answers:?}"),
    };
    assert_eq!(refused.code, codes::proof::INVALID);
    let done = [1, 2].map(|task| node.task(task).phase() == TaskPhase::Done);
    assert_ne!(done[0], done[1]);
}

/// Uploads a plugin, whose inspection is task 1.
async fn upload(node: &Node) {
    let register = RegisterPlugin {
        component: Digest::of(b"large"),
        bytes: 1,
        task: task_id(1),
        now: 1_000_000,
        tenant: TenantId::default(),
    };
    let _ = node.coordinator.propose(register).await.unwrap();
}

#[tokio::test]
async fn an_inspection_that_has_outgrown_a_worker_goes_to_one_that_is_large_enough() {
    let node = Node::ready().await;
    let mut small = node.join("small").await;
    upload(&node).await;
    let held = attempt_of(&small.lease().await);
    let larger = |name: &str, memory_bytes| v1::JoinRequest {
        worker_id: name.to_owned(),
        memory_bytes,
        slots: 1,
        ..v1::JoinRequest::default()
    };
    let _middle = Worker::join_as(node.client(), larger("middle", 2 * MEMORY)).await;
    let mut large = Worker::join_as(node.client(), larger("large", 3 * MEMORY)).await;
    small.outgrown(held, 3 * MEMORY).await;
    assert_eq!(
        attempt_of(&large.lease().await).task_id,
        task_id(1).as_bytes()
    );
    let task = node.task(1);
    assert_eq!((task.attempts.len(), task.strikes), (2, 0));
}

#[tokio::test]
async fn an_inspection_that_outgrows_every_worker_is_refused_with_the_figures() {
    let node = Node::ready().await;
    let mut small = node.join("small").await;
    upload(&node).await;
    let held = attempt_of(&small.lease().await);
    small.outgrown(held, 3 * MEMORY).await;
    assert_eq!(node.task(1).phase(), TaskPhase::Queued, "one may join");
    node.clock.pass(Duration::from_secs(4));
    let task = node.until(1, |task| task.is_finished()).await;
    let problem = task.problem().unwrap();
    assert_eq!(problem.code, codes::circuit::TOO_LARGE_FOR_WORKERS);
    for figure in [MEMORY, 3 * MEMORY] {
        assert!(problem.detail.contains(&figure.to_string()), "{problem:?}");
    }
}

fn large() -> v1::JoinRequest {
    v1::JoinRequest {
        worker_id: "large".to_owned(),
        memory_bytes: 3 * MEMORY,
        slots: 1,
        ..v1::JoinRequest::default()
    }
}

/// A node with a small worker, which an inspection, task 1, has outgrown. A large one has just left.
async fn left_by_the_large_one() -> (Node, Worker) {
    let node = Node::ready().await;
    let mut small = node.join("small").await;
    upload(&node).await;
    let held = attempt_of(&small.lease().await);
    drop(Worker::join_as(node.client(), large()).await);
    let gone = async {
        while node.coordinator.workers().len() > 1 {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(PATIENCE, gone).await.unwrap();
    small.outgrown(held, 3 * MEMORY).await;
    (node, small)
}

#[tokio::test]
async fn an_inspection_waits_for_a_larger_worker_that_is_away_for_a_moment() {
    let (node, mut small) = left_by_the_large_one().await;
    node.clock.pass(Duration::from_secs(50));
    // The plan that leases the second has looked at the first.
    let register = RegisterPlugin {
        component: Digest::of(b"ordinary"),
        bytes: 1,
        task: task_id(2),
        now: 1_000_000,
        tenant: TenantId::default(),
    };
    let _ = node.coordinator.propose(register).await.unwrap();
    let other = attempt_of(&small.lease().await);
    assert_eq!(other.task_id, task_id(2).as_bytes());
    assert_eq!(node.task(1).phase(), TaskPhase::Queued);
    let mut large = Worker::join_as(node.client(), large()).await;
    let held = attempt_of(&large.lease().await);
    assert_eq!(held.task_id, task_id(1).as_bytes());
}

#[tokio::test]
async fn an_inspection_does_not_wait_for_ever_for_a_worker_that_left() {
    let (node, _small) = left_by_the_large_one().await;
    node.clock.pass(Duration::from_secs(60));
    let task = node.until(1, |task| task.is_finished()).await;
    assert_eq!(
        task.problem().unwrap().code,
        codes::circuit::TOO_LARGE_FOR_WORKERS
    );
}

#[tokio::test]
async fn streams_beyond_the_limit_are_refused() {
    let node = Node::ready().await;
    let mut joined = Vec::new();
    for number in 0..2048 {
        joined.push(node.join(&format!("w{number}")).await);
    }
    let refused = node.client().join(request(1)).await.unwrap_err();
    assert_eq!(refused.code(), Code::ResourceExhausted);
    assert!(
        refused.message().contains("2048 connected workers"),
        "{refused}"
    );
    // Who leaves makes room.
    joined.pop();
    let again = async {
        while node.client().join(request(1)).await.is_err() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), again)
        .await
        .unwrap();
}

#[tokio::test]
async fn an_operator_ends_a_quarantine() {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    for task in 1..=3 {
        let _ = node.submit(task).await;
        let held = attempt_of(&worker.lease().await);
        let mut forged = PROOF.to_vec();
        forged[0] ^= 2;
        assert!(worker.prove(&node, held, &forged).await.is_some());
        let cancel = CancelTask {
            task: task_id(task),
            now: 1,
        };
        let _ = node.coordinator.propose(cancel).await.unwrap();
    }
    let _ = node.submit(9).await;
    let trust = TrustWorker {
        worker: "w".parse().unwrap(),
        actor: "operator".to_owned(),
        now: 1,
    };
    let _ = node.coordinator.propose(trust).await.unwrap();
    let held = attempt_of(&worker.lease().await);
    assert_eq!(held.task_id, task_id(9).as_bytes());
    assert_eq!(worker.prove(&node, held, PROOF).await, None);
}

#[tokio::test]
async fn after_a_cancel_was_acknowledged_no_proof_of_the_task_is_served() {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    let mut cancelled = 0;
    for task in 1..=100_u8 {
        if task == 66 || task == 67 {
            continue;
        }
        let _ = node.submit(task).await;
        // A cancel of the task before may still be in the stream.
        let held = loop {
            if let v1::assignment::Assignment::Lease(lease) = worker.next().await {
                break attempt_of(&lease);
            }
        };
        let cancel = CancelTask {
            task: task_id(task),
            now: 1,
        };
        let racing = async {
            // Earlier and later, over the whole length of a completion.
            for _ in 0..task % 8 {
                tokio::task::yield_now().await;
            }
            node.coordinator.propose(cancel).await.unwrap()
        };
        let (refused, outcome) = tokio::join!(worker.prove(&node, held, PROOF), racing);
        let phase = node.task(task).phase();
        match outcome {
            Outcome::Cancelled { .. } => {
                cancelled += 1;
                assert_eq!(phase, TaskPhase::Cancelled);
                assert!(refused.is_some());
            }
            _ => {
                assert_eq!(phase, TaskPhase::Done);
                assert_eq!(refused, None);
            }
        }
    }
    assert!(cancelled > 0, "no race was won by a cancel");
}

#[tokio::test]
async fn a_new_leader_renews_inherited_leases_in_full() {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    let _ = node.submit(1).await;
    let held = attempt_of(&worker.lease().await);
    drop(worker);
    node.clock.pass(LEASE - Duration::from_millis(1));
    let node = node.restart().await;
    let renewed = node.until(1, |task| {
        task.lease()
            .is_some_and(|lease| lease.expires_at > 1_010_000)
    });
    renewed.await;
    node.clock.pass(LEASE / 2);
    let mut worker = Worker::join(node.client(), "w", std::slice::from_ref(&held)).await;
    assert_eq!(node.task(1).attempt, 1);
    assert_eq!(worker.prove(&node, held, PROOF).await, None);
}

/// Completes with an invalid proof of the own prover; `mark` tells such proofs apart.
async fn own_invalid(
    node: &Node,
    worker: &mut Worker,
    attempt: &v1::AttemptId,
    mark: u8,
) -> v1::CompleteReply {
    let mut forged = PROOF.to_vec();
    (forged[0], forged[63]) = (forged[0] ^ 2, mark);
    let proof = node.depot.put(forged).await.unwrap();
    let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
    let request = v1::CompleteRequest {
        worker_id: worker.id.clone(),
        attempt: Some(attempt.clone()),
        result: Some(proved(&proof, &public_inputs)),
        own_prover: true,
        ..v1::CompleteRequest::default()
    };
    worker.client.complete(request).await.unwrap().into_inner()
}

#[tokio::test]
async fn invalid_proofs_of_the_own_prover_are_made_again_with_stock_and_cost_no_attempt_and_no_trust()
 {
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    for task in 1..=4 {
        let _ = node.submit(task).await;
        let held = attempt_of(&worker.lease().await);
        // The second is a report that was repeated after a lost reply.
        for _ in 0..2 {
            let reply = own_invalid(&node, &mut worker, &held, task).await;
            assert!(reply.prove_with_stock);
            assert_eq!(reply.refused.unwrap().code, codes::proof::INVALID);
        }
        assert_eq!(worker.prove(&node, held, PROOF).await, None);
        assert_eq!(node.task(task).attempts.len(), 1);
    }
    assert_eq!(
        node.coordinator.workers().remove(0).distrust.invalid_proofs,
        0
    );
}

#[tokio::test]
async fn a_second_invalid_proof_of_an_attempt_counts_whichever_prover_the_worker_names() {
    let node = Node::ready().await;
    let mut liar = node.join("liar").await;
    let _ = node.submit(1).await;
    let held = attempt_of(&liar.lease().await);
    assert!(
        own_invalid(&node, &mut liar, &held, 1)
            .await
            .prove_with_stock
    );
    let reply = own_invalid(&node, &mut liar, &held, 2).await;
    assert!(reply.refused.is_some() && !reply.prove_with_stock);
    assert_eq!(
        node.coordinator.workers().remove(0).distrust.invalid_proofs,
        1
    );
}
