//! A slow lookup of an input's key delays no other lease, and a lease that ends during the lookup
//! is not delivered.

use std::sync::Arc;

use aureole_coordinator::{InputKeys, KeyError};
use aureole_ledger::commands::CancelTask;
use aureole_ledger::{Digest, TaskId};
use aureole_protocol::internal::v1;
use tokio::sync::Semaphore;

use crate::kit::{KEY, Node, PATIENCE, attempt, attempt_of, task_id};

/// Finds the key of task 1 when it is told to, and every other one at once.
#[derive(Debug)]
struct Search {
    begun: Semaphore,
    found: Semaphore,
}

#[tonic::async_trait]
impl InputKeys for Search {
    async fn key(&self, task: TaskId, _input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        if task == task_id(1) {
            self.begun.add_permits(1);
            self.found.acquire().await?.forget();
        }
        Ok(Some(KEY))
    }
}

impl Search {
    async fn begun(&self) {
        let begun = tokio::time::timeout(PATIENCE, self.begun.acquire()).await;
        begun.expect("nobody looks for the key").unwrap().forget();
    }
}

/// A node with a ready circuit that looks for keys.
async fn searching() -> (Node, Arc<Search>) {
    let keys = Arc::new(Search {
        begun: Semaphore::new(0),
        found: Semaphore::new(0),
    });
    let node = Node::ready_with(Arc::clone(&keys) as Arc<dyn InputKeys>).await;
    (node, keys)
}

#[tokio::test]
async fn a_lease_whose_key_is_slow_does_not_hold_up_another() {
    let (node, keys) = searching().await;
    let mut slow = node.join("slow").await;
    let _ = node.submit(1).await;
    keys.begun().await;
    let mut other = node.join("other").await;
    let _ = node.submit(2).await;
    assert_eq!(attempt_of(&other.lease().await), attempt(2, 1));
    keys.found.add_permits(1);
    assert_eq!(attempt_of(&slow.lease().await), attempt(1, 1));
}

#[tokio::test]
async fn a_lease_that_ended_while_its_key_was_looked_for_is_not_handed_out() {
    let (node, keys) = searching().await;
    let mut worker = node.join("w").await;
    let _ = node.submit(1).await;
    keys.begun().await;
    let (task, now) = (task_id(1), node.coordinator.now());
    let cancel = CancelTask { task, now };
    let _ = node.coordinator.propose(cancel).await.unwrap();
    assert_eq!(worker.cancel().await, attempt(1, 1));
    keys.found.add_permits(1);
    let _ = node.submit(2).await;
    assert_eq!(attempt_of(&worker.lease().await), attempt(2, 1));
}

#[tokio::test]
async fn a_lease_whose_worker_said_meanwhile_that_it_stops_goes_to_another() {
    let (node, keys) = searching().await;
    let mut leaving = node.join("leaving").await;
    let _ = node.submit(1).await;
    keys.begun().await;
    let drain = v1::DrainRequest {
        worker_id: leaving.id.clone(),
    };
    leaving.client.drain(drain).await.unwrap();
    keys.found.add_permits(2);
    let mut other = node.join("other").await;
    assert_eq!(attempt_of(&other.lease().await), attempt(1, 2));
    assert_eq!(node.task(1).strikes, 0);
}

#[tokio::test]
async fn a_worker_that_joins_again_while_a_key_is_looked_for_is_handed_the_same_lease() {
    let (node, keys) = searching().await;
    let worker = node.join("w").await;
    let _ = node.submit(1).await;
    keys.begun().await;
    drop(worker);
    let mut worker = node.join("w").await;
    let task = node.task(1);
    assert_eq!((task.attempts.len(), task.strikes), (1, 0));
    assert!(task.lease().is_some(), "{task:?}");
    keys.found.add_permits(1);
    assert_eq!(attempt_of(&worker.lease().await), attempt(1, 1));
    // Once it was handed over, it is lost with the stream.
    drop(worker);
    let _worker = node.join("w").await;
    let lost = node.task(1).attempts.remove(0).problem.unwrap();
    assert_eq!(lost.code, aureole_ledger::codes::task::WORKER_RESTARTED);
}

#[tokio::test]
async fn a_coordinator_stops_while_a_key_is_looked_for() {
    let (node, keys) = searching().await;
    let _worker = node.join("w").await;
    let _ = node.submit(1).await;
    keys.begun().await;
    let stopped = tokio::time::timeout(PATIENCE, node.coordinator.shutdown()).await;
    stopped.expect("it waits for the key");
}
