//! Workers that send heartbeats without progress, a verifier that does not start, and leaders that cannot work.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use aureole_coordinator::{
    CircuitKey, Claim, Coordinator, NoDialer, Verdict, Verifier, VerifyError,
};
use aureole_ledger::commands::RegisterPlugin;
use aureole_ledger::{Digest, TaskPhase, TenantId};
use aureole_protocol::internal::v1;
use tokio::time::{sleep, timeout};

use crate::group::{Group, until};
use crate::kit::{
    Keys, MEMORY, Node, PROOF, Script, Worker, attempt, attempt_of, config, make_ready, proved,
    task_id,
};

/// A hang timeout that keeps the stories short.
const HANG: Duration = Duration::from_millis(100);

async fn impatient_node(hang_timeout: Duration) -> Node {
    let node = Node::with(|config| config.consensus.hang_timeout = hang_timeout).await;
    make_ready(&node.coordinator).await;
    node
}

async fn register(node: &Node, task: u8) {
    let register = RegisterPlugin {
        component: Digest::of(&[task]),
        bytes: 1,
        task: task_id(task),
        now: node.coordinator.now(),
        tenant: TenantId::default(),
    };
    let _ = node.coordinator.propose(register).await.unwrap();
}

#[tokio::test]
async fn a_proof_without_progress_gets_a_second_attempt_and_the_first_may_still_win() {
    let node = impatient_node(HANG).await;
    let mut slow = node.join("slow").await;
    let _ = node.submit(1).await;
    let first = attempt_of(&slow.lease().await);
    let mut other = node.join("other").await;
    assert_eq!(attempt_of(&other.lease().await), attempt(1, 2));
    assert_eq!(slow.prove(&node, first, PROOF).await, None);
    assert_eq!(other.cancel().await, attempt(1, 2));
    assert_eq!(node.task(1).strikes, 0);
}

#[tokio::test]
async fn a_worker_whose_tasks_keep_stalling_is_set_aside() {
    let node = impatient_node(HANG).await;
    let request = v1::JoinRequest {
        worker_id: "stuck".to_owned(),
        cores: 3,
        memory_bytes: 4 * MEMORY,
        slots: 3,
        ..v1::JoinRequest::default()
    };
    let mut stuck = Worker::join_as(node.client(), request).await;
    for task in 1..=3 {
        let _ = node.submit(task).await;
        stuck.lease().await;
    }
    let mut other = node.join("other").await;
    for _ in 1..=3 {
        let second = attempt_of(&other.lease().await);
        assert_eq!(other.prove(&node, second, PROOF).await, None);
    }
    let workers = node.coordinator.workers().into_iter();
    let set_aside: Vec<_> = workers.map(|worker| worker.set_aside).collect();
    assert_eq!(set_aside, [None, Some("task.timeout".to_owned())]);
}

#[tokio::test]
async fn an_inspection_keeps_its_lease_while_it_reports_progress_and_moves_when_it_stops() {
    let node = impatient_node(HANG).await;
    let mut first = node.join("first").await;
    register(&node, 1).await;
    let held = attempt_of(&first.lease().await);
    let mut other = node.join("other").await;
    let report = v1::ProgressRequest {
        worker_id: first.id.clone(),
        attempt: Some(held),
        stage: v1::Stage::Compile.into(),
        offer: None,
    };
    // Time is the subject: this is longer than the silence below.
    for _ in 0..100 {
        first.client.progress(report.clone()).await.unwrap();
        sleep(HANG).await;
    }
    assert_eq!(node.task(1).attempt, 1);
    assert_eq!(attempt_of(&other.lease().await), attempt(1, 2));
    assert_eq!(node.task(1).strikes, 0);
}

/// A verifier whose calls fail a number of times, and that may be unable to start.
#[derive(Debug, Default)]
struct Frail {
    failures: AtomicU32,
    cannot_start: AtomicBool,
}

fn broken<T>() -> Result<T, VerifyError> {
    let reason = "it is broken".to_owned();
    Err(VerifyError { reason })
}

#[tonic::async_trait]
impl Verifier for Frail {
    fn build(&self) -> &str {
        "a test"
    }

    async fn check(&self) -> Result<(), VerifyError> {
        match self.cannot_start.load(Ordering::SeqCst) {
            true => broken(),
            false => Ok(()),
        }
    }

    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        Script.key(circuit).await
    }

    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        self.check().await?;
        match self.failures.swap(0, Ordering::SeqCst) {
            0 => Script.verify(circuit, claims).await,
            _ => broken(),
        }
    }
}

async fn node_with(verifier: Arc<Frail>) -> Node {
    let mut node = Node::new().await;
    node.coordinator.shutdown().await;
    let (config, depot) = (config(node.dir.path()), node.depot.clone().into());
    let (keys, dial) = (Arc::new(Keys), Arc::new(NoDialer));
    let started = Coordinator::start(config, depot, verifier, keys, node.clock.clone(), dial);
    node.coordinator = started.await.unwrap();
    make_ready(&node.coordinator).await;
    node
}

#[tokio::test]
async fn a_verifier_that_dies_once_costs_no_attempt() {
    let verifier = Arc::new(Frail::default());
    let node = node_with(Arc::clone(&verifier)).await;
    let mut worker = node.join("worker").await;
    let _ = node.submit(1).await;
    let held = attempt_of(&worker.lease().await);
    verifier.failures.store(1, Ordering::SeqCst);
    assert_eq!(worker.prove(&node, held, PROOF).await, None);
    assert_eq!(node.task(1).attempts.len(), 1);
}

#[tokio::test]
async fn a_result_waits_for_a_verifier_and_no_lease_is_granted_meanwhile() {
    let verifier = Arc::new(Frail::default());
    let node = node_with(Arc::clone(&verifier)).await;
    let mut worker = node.join("worker").await;
    let _ = node.submit(1).await;
    let held = attempt_of(&worker.lease().await);
    verifier.cannot_start.store(true, Ordering::SeqCst);
    let proof = node.depot.put(PROOF.to_vec()).await.unwrap();
    let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
    let request = v1::CompleteRequest {
        worker_id: worker.id.clone(),
        attempt: Some(held.clone()),
        result: Some(proved(&proof, &public_inputs)),
        ..v1::CompleteRequest::default()
    };
    let refused = worker.client.complete(request).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::Unavailable);
    assert!(node.coordinator.lacks_verifier());

    let mut idle = node.join("idle").await;
    let _ = node.submit(2).await;
    assert!(timeout(5 * HANG, idle.lease()).await.is_err());
    assert_eq!(node.task(2).phase(), TaskPhase::Queued);

    verifier.cannot_start.store(false, Ordering::SeqCst);
    assert_eq!(attempt_of(&idle.lease().await), attempt(2, 1));
    assert_eq!(worker.prove(&node, held, PROOF).await, None);
    assert_eq!(node.task(1).attempts.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_disk_hangs_hands_over_to_the_only_member_whose_disk_works() {
    let mut group = Group::seated(3, 2000).await;
    let mut disks = Vec::new();
    for id in 1..=3 {
        let mut config = group.config(id);
        config.consensus.hang_timeout = Duration::from_secs(2);
        disks.push((id, Arc::clone(&config.consensus.disk_hangs)));
        group.start_with(id, config).await.unwrap();
    }
    for _ in 0..2 {
        let fit = group.leader().await.id() % 3 + 1;
        for (id, hangs) in &disks {
            hangs.store(*id != fit, Ordering::SeqCst);
        }
        let leads = || async { (group.leader().await.id() == fit).then_some(()) };
        until("the member whose disk works to lead", leads).await;
    }
    group.shutdown().await;
}
