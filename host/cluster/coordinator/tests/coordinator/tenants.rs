//! What the leader keeps of a tenant's work: the cause of a sealed failure, and the size of a circuit.

use aureole_ledger::codes;
use aureole_ledger::commands::{RaiseLevel, RecordCircuitSize, RegisterCircuit};
use aureole_ledger::limits::EVICTABLE_BYTES_MAX;
use aureole_ledger::{CircuitId, Digest, LEVEL, Problem, TaskId, TaskRecord, TenantId};
use aureole_protocol::internal::v1;
use aureole_store::open_input;

use crate::kit::{KEY, Node, attempt_of, facts, submit, task_id};

#[tokio::test]
async fn only_the_key_of_a_sealed_task_opens_the_cause_of_its_failure_and_all_causes_have_one_size()
{
    let node = Node::ready().await;
    let mut worker = node.join("w").await;
    let mut sizes = Vec::new();
    for (number, detail) in [(1, "ASSERTION 7"), (2, "ASSERTION 1234 is false")] {
        let task = TaskId::sealed([number; 16]);
        let _ = submit(&node.coordinator, task).await;
        let problem = v1::Problem {
            code: "input.invalid".to_owned(),
            detail: detail.to_owned(),
            path: Some("/ASSERTION".to_owned()),
            report: None,
        };
        let request = v1::FailRequest {
            worker_id: worker.id.clone(),
            attempt: Some(attempt_of(&worker.lease().await)),
            problem: Some(problem),
            ..v1::FailRequest::default()
        };
        worker.client.fail(request).await.unwrap();
        let state = node.coordinator.read(Clone::clone);
        let stored = state.task(&task).unwrap().problem().unwrap();
        assert_eq!(stored.code, "input.invalid");
        let sealed = node
            .depot
            .get(&stored.report.unwrap(), 1 << 20)
            .await
            .unwrap();
        for bytes in [&state.encode().unwrap()[..], &sealed[..]] {
            assert!(!String::from_utf8_lossy(bytes).contains("ASSERTION"));
        }
        let cause = open_input(&KEY, task, &sealed).unwrap();
        let cause: Problem = serde_json::from_slice(cause.expose()).unwrap();
        assert_eq!(
            cause,
            Problem::new(codes::witness::INPUT_INVALID, detail).at("/ASSERTION")
        );
        sizes.push(sealed.len());
    }
    assert_eq!(sizes[0], sizes[1]);
}

/// Registers a circuit, whose preparation has the same number.
async fn register(node: &Node, number: u8) -> CircuitId {
    let (plugin, params) = (Digest::of(b"component"), Digest::of(&[number]));
    let command = RegisterCircuit {
        plugin,
        params,
        task: task_id(number),
        now: number.into(),
        tenant: TenantId::default(),
        params_bytes: 0,
    };
    let _ = node.coordinator.propose(command).await.unwrap();
    CircuitId::of(&plugin, &params)
}

async fn weigh(node: &Node, circuit: CircuitId, bytes: u64) {
    let now = node.coordinator.now();
    let weigh = RecordCircuitSize {
        circuit,
        bytes,
        now,
    };
    let _ = node.coordinator.propose(weigh).await.unwrap();
}

#[tokio::test]
async fn the_stored_bytes_of_a_preparation_displace_an_unused_circuit_and_none_starts_without_room()
{
    let node = Node::ready().await;
    let _ = node
        .coordinator
        .propose(RaiseLevel { level: LEVEL })
        .await
        .unwrap();
    let mut worker = node.join("w").await;
    for blob in ["circuit", "report"] {
        node.depot.put(blob.as_bytes().to_vec()).await.unwrap();
    }
    let prepared = v1::complete_request::Result::CircuitPrepared(v1::CircuitPrepared {
        circuit: facts().circuit_digest.as_bytes().to_vec(),
        key: facts().key_digest.as_bytes().to_vec(),
        report: facts().report.as_bytes().to_vec(),
        k: facts().k,
        proof_bytes: facts().proof_bytes,
        ..v1::CircuitPrepared::default()
    });
    let is_known = |id| node.coordinator.read(|state| state.circuit(&id).is_some());
    let mut prepare = async |number| {
        let circuit = register(&node, number).await;
        let attempt = attempt_of(&worker.lease().await);
        assert_eq!(worker.complete(attempt, prepared.clone()).await, None);
        circuit
    };
    // Room for one more circuit of thirteen bytes.
    let first = prepare(1).await;
    weigh(&node, first, EVICTABLE_BYTES_MAX - 13).await;
    let second = prepare(2).await;
    assert!(is_known(first));
    prepare(3).await;
    assert!(!is_known(first) && is_known(second));

    weigh(&node, second, 2 * EVICTABLE_BYTES_MAX).await;
    register(&node, 4).await;
    let refused = node.until(4, TaskRecord::is_finished).await;
    assert_eq!(refused.problem().unwrap().code, "quota.circuits");
}
