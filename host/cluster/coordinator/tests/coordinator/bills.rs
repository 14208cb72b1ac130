//! The processor time that workers report is bounded.

use aureole_ledger::BILL_LEVEL;
use aureole_ledger::commands::RaiseLevel;
use aureole_protocol::internal::v1;

use crate::kit::{LEASE, Node, PROOF, attempt_of, proved};

#[tokio::test]
async fn a_worker_cannot_bill_more_than_its_cores_had_time_for() {
    let node = Node::ready().await;
    let raise = RaiseLevel { level: BILL_LEVEL };
    let _ = node.coordinator.propose(raise).await.unwrap();
    let mut worker = node.join("w").await;
    let _ = node.submit(1).await;
    let held = attempt_of(&worker.lease().await);
    node.clock.pass(LEASE / 2);
    let proof = node.depot.put(PROOF.to_vec()).await.unwrap();
    let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
    let request = v1::CompleteRequest {
        worker_id: worker.id.clone(),
        attempt: Some(held),
        result: Some(proved(&proof, &public_inputs)),
        processor_ms: Some(u64::MAX),
        ..v1::CompleteRequest::default()
    };
    let reply = worker.client.complete(request).await.unwrap();
    assert_eq!(reply.into_inner().refused, None);
    let task = node.task(1);
    let lasted = task.finished_at.unwrap() - task.attempts[0].leased_at;
    let cores = u64::from(node.coordinator.workers()[0].cores);
    let billed = node
        .coordinator
        .read(|state| state.task(&task.id)?.processor_ms);
    assert!(
        (lasted..=lasted * (cores + 1)).contains(&billed.unwrap()),
        "{billed:?}"
    );
}
