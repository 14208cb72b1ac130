//! Test helpers: a coordinator in a temporary folder, a manual clock, a worker driven by the test
//! and a scripted verifier.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use aureole_coordinator::{
    CircuitKey, Claim, Clock, Config, Coordinator, InputKeys, KeyError, NoDialer, Verdict,
    Verifier, VerifyError, WorkersService,
};
use aureole_ledger::commands::{CompleteTask, LeaseTask, RegisterPlugin, SharePlugin, SubmitTask};
use aureole_ledger::{
    Acceptance, CertificateFacts, CertificateId, CertificateOrigin, CircuitFacts, CircuitId,
    Command, Completion, Digest, Outcome, Priority, Reading, TaskId, TaskRecord, TenantId, Timings,
    Visibility, WorkerId,
};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_protocol::internal::v1::workers_server::WorkersServer;
use aureole_store::Depot;
use tempfile::TempDir;
use tonic::Streaming;

pub(crate) const LEASE: Duration = Duration::from_secs(10);
pub(crate) const PATIENCE: Duration = Duration::from_secs(20);
pub(crate) const PROOF: &[u8] = b"a proof of sixty-four bytes, which is what the circuit's have...";
/// The description of the ready plugin. It is in the depot only if a test puts it there.
pub(crate) const DESCRIPTION: &[u8] = br#"{"name": "merkle", "backend": "halo2-kzg"}"#;
pub(crate) const KEY: [u8; 32] = [0x5e; 32];

/// Clocks that move when they are told.
#[derive(Debug)]
pub(crate) struct ManualClock {
    /// Milliseconds on the monotonic clock, and on the wall clock until a test sets that.
    passed: AtomicU64,
    /// What the wall clock was set by.
    set: AtomicI64,
}

impl ManualClock {
    pub(crate) fn pass(&self, time: Duration) {
        self.passed
            .fetch_add(u64::try_from(time.as_millis()).unwrap(), Ordering::SeqCst);
    }

    /// Sets the wall clock.
    pub(crate) fn set(&self, by_ms: i64) {
        self.set.fetch_add(by_ms, Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn read(&self) -> Reading {
        let passed = self.passed.load(Ordering::SeqCst);
        Reading {
            stopwatch: Duration::from_millis(passed),
            wall: passed.saturating_add_signed(self.set.load(Ordering::SeqCst)),
        }
    }
}

/// Accepts what begins like `PROOF`, fails on a proof that begins with `!`, refuses any other.
#[derive(Debug)]
pub(crate) struct Script;

#[tonic::async_trait]
impl Verifier for Script {
    fn build(&self) -> &str {
        "a test"
    }

    async fn describes(&self, _: Digest, _: &Completion) -> Result<bool, VerifyError> {
        Ok(true)
    }

    async fn makes(
        &self,
        _: Digest,
        params: Digest,
        made: &CircuitFacts,
    ) -> Result<bool, VerifyError> {
        match params == Digest::of(b"too large for the leader") {
            true => Err(VerifyError {
                reason: "out of memory".to_owned(),
            }),
            false => Ok(made.key_digest == facts().key_digest),
        }
    }

    async fn key(&self, circuit: Digest) -> Result<CircuitKey, VerifyError> {
        assert_eq!(circuit, facts().circuit_digest);
        Ok(CircuitKey {
            digest: facts().key_digest,
            halo2: facts().key_digest,
            proof_bytes: facts().proof_bytes,
        })
    }

    async fn verify(&self, circuit: Digest, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        assert_eq!(circuit, facts().circuit_digest);
        let verdicts = claims.iter().map(|claim| {
            assert_eq!(claim.public_inputs, b"public inputs");
            match claim.proof.first() {
                // The rest is what makes one proof unlike another.
                _ if claim.proof[..32] == PROOF[..32] => Ok(Verdict::Valid),
                Some(b'!') => Err(VerifyError {
                    reason: "the verifier crashed".to_owned(),
                }),
                _ => Ok(Verdict::Invalid {
                    reason: "the equation does not hold".to_owned(),
                }),
            }
        });
        verdicts.collect()
    }
}

/// Task 66 has lost its key, task 67's cannot be read.
#[derive(Debug)]
pub(crate) struct Keys;

#[tonic::async_trait]
impl InputKeys for Keys {
    async fn key(&self, task: TaskId, _input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        match task.as_bytes()[0] {
            66 => Ok(None),
            67 => Err("disk on fire".into()),
            _ => Ok(Some(KEY)),
        }
    }
}

pub(crate) fn facts() -> CircuitFacts {
    CircuitFacts {
        circuit_digest: Digest::of(b"circuit"),
        key_digest: Digest::of(b"key"),
        report: Digest::of(b"report"),
        k: 8,
        proof_bytes: u32::try_from(PROOF.len()).unwrap(),
        memory_bytes: 0,
        work: 0,
    }
}

pub(crate) fn task_id(number: u8) -> TaskId {
    TaskId::from_bytes([number; 16])
}

pub(crate) fn circuit_id() -> CircuitId {
    CircuitId::of(&Digest::of(b"component"), &Digest::of(b"params"))
}

pub(crate) type Client = WorkersClient<WorkersServer<WorkersService>>;

/// A coordinator and what it stands on.
pub(crate) struct Node {
    pub(crate) coordinator: Coordinator,
    pub(crate) clock: Arc<ManualClock>,
    pub(crate) depot: Depot,
    pub(crate) dir: TempDir,
}

/// Polls the clock often: the clock of these tests advances without waking any timer.
pub(crate) fn config(dir: &Path) -> Config {
    let mut config = Config::new(1, dir.join("raft"));
    config.lease = LEASE;
    config.tick = Duration::from_millis(5);
    config
}

pub(crate) async fn start(config: Config, depot: Depot, clock: Arc<ManualClock>) -> Coordinator {
    start_with(config, depot, clock, Arc::new(Keys)).await
}

async fn start_with(
    config: Config,
    depot: Depot,
    clock: Arc<ManualClock>,
    keys: Arc<dyn InputKeys>,
) -> Coordinator {
    Coordinator::start(
        config,
        depot.into(),
        Arc::new(Script),
        keys,
        clock,
        Arc::new(NoDialer),
    )
    .await
    .unwrap()
}

impl Node {
    pub(crate) async fn new() -> Self {
        Self::with(|_| {}).await
    }

    pub(crate) async fn with(change: impl FnOnce(&mut Config)) -> Self {
        Self::made(change, Arc::new(Keys)).await
    }

    /// A node with a ready plugin and circuit, and keys from elsewhere.
    pub(crate) async fn ready_with(keys: Arc<dyn InputKeys>) -> Self {
        let node = Self::made(|_| {}, keys).await;
        make_ready(&node.coordinator).await;
        node
    }

    async fn made(change: impl FnOnce(&mut Config), keys: Arc<dyn InputKeys>) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let clock = Arc::new(ManualClock {
            passed: AtomicU64::new(10_000_000),
            set: AtomicI64::new(0),
        });
        let depot = Depot::open(&dir.path().join("depot")).unwrap();
        let mut config = config(dir.path());
        change(&mut config);
        let coordinator = start_with(config, depot.clone(), Arc::clone(&clock), keys).await;
        Self {
            coordinator,
            clock,
            depot,
            dir,
        }
    }

    /// A node with a ready plugin and circuit.
    pub(crate) async fn ready() -> Self {
        let node = Self::new().await;
        make_ready(&node.coordinator).await;
        node
    }

    /// Stops and starts in the same folder.
    pub(crate) async fn restart(self) -> Self {
        let Self {
            coordinator,
            clock,
            depot,
            dir,
        } = self;
        coordinator.shutdown().await;
        drop(coordinator);
        let coordinator = start(config(dir.path()), depot.clone(), Arc::clone(&clock)).await;
        Self {
            coordinator,
            clock,
            depot,
            dir,
        }
    }

    pub(crate) async fn submit(&self, task: u8) -> Outcome {
        submit(&self.coordinator, task_id(task)).await
    }

    pub(crate) fn task(&self, task: u8) -> TaskRecord {
        self.coordinator
            .read(|state| state.task(&task_id(task)).unwrap().clone())
    }

    pub(crate) fn client(&self) -> Client {
        WorkersClient::new(self.coordinator.workers_service())
    }

    pub(crate) async fn join(&self, worker: &str) -> Worker {
        Worker::join(self.client(), worker, &[]).await
    }

    /// Waits until a task is as wanted.
    pub(crate) async fn until(&self, task: u8, wanted: impl Fn(&TaskRecord) -> bool) -> TaskRecord {
        let wanted_view = |view: &aureole_coordinator::TaskView| wanted(&view.task);
        let view = self
            .coordinator
            .wait_task(task_id(task), wanted_view, PATIENCE)
            .await
            .unwrap();
        assert!(wanted(&view.task), "out of patience: {view:?}");
        view.task
    }
}

pub(crate) async fn submit(coordinator: &Coordinator, task: TaskId) -> Outcome {
    let command = SubmitTask {
        task,
        circuit: circuit_id(),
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
    coordinator.propose(command).await.unwrap()
}

/// Registers a plugin with a circuit, as its inspection would.
pub(crate) async fn make_ready(coordinator: &Coordinator) {
    let (task, worker) = (task_id(200), WorkerId::new("inspector").unwrap());
    let component = Digest::of(b"component");
    let completion = Completion::PluginInspected {
        name: "merkle".to_owned(),
        version: "1.0.0".to_owned(),
        description: Digest::of(DESCRIPTION),
        default_params: Some(Digest::of(b"params")),
        default_circuit: Some(facts()),
    };
    let (attempt, now, expires_at) = (1, 1_000_000, u64::MAX);
    for command in [
        Command::from(RegisterPlugin {
            component,
            bytes: 1,
            task,
            now,
            tenant: TenantId::default(),
        }),
        Command::from(LeaseTask {
            task,
            attempt,
            worker: worker.clone(),
            expires_at,
            now,
            threads: 1,
            memory_bytes: 0,
            speculative: false,
        }),
        Command::from(CompleteTask {
            task,
            attempt,
            worker,
            completion,
            timings: Timings::new(),
            now,
            peak_memory_bytes: None,
            acceptance: Acceptance::none(),
            processor_ms: None,
        }),
        Command::from(SharePlugin {
            component,
            tenant: TenantId::default(),
            visibility: Visibility::Public,
            actor: "operator".to_owned(),
            now,
        }),
    ] {
        let outcome = coordinator.propose(command).await.unwrap();
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    }
}

/// The memory of a worker by hand.
pub(crate) const MEMORY: u64 = 1 << 30;

/// A worker by hand.
pub(crate) struct Worker {
    pub(crate) id: String,
    pub(crate) client: Client,
    pub(crate) stream: Streaming<v1::Assignment>,
}

/// A worker's call, with its certificate. The names `a` and `a.twin` have the same one, and those that begin with
/// `token.` have different ones from one join token.
fn certified<T>(worker: &str, message: T) -> tonic::Request<T> {
    let (name, origin) = match worker.split_once('.') {
        Some(("token", _)) => (
            worker,
            CertificateOrigin::Token(aureole_ledger::TokenId::from_bytes([1; 8])),
        ),
        other => (other.map_or(worker, |it| it.0), CertificateOrigin::Operator),
    };
    let id = CertificateId::from_bytes(
        *Digest::of(name.as_bytes())
            .as_bytes()
            .first_chunk()
            .unwrap(),
    );
    let mut request = tonic::Request::new(message);
    request.extensions_mut().insert(CertificateFacts {
        id,
        name: format!("aureole://test/worker/{name}"),
        origin,
        signed_at: 0,
        expires_at: u64::MAX,
        authority: id,
    });
    request
}

impl Worker {
    pub(crate) async fn join(client: Client, id: &str, running: &[v1::AttemptId]) -> Self {
        let request = v1::JoinRequest {
            worker_id: id.to_owned(),
            cores: 2,
            memory_bytes: MEMORY,
            slots: 1,
            running: running.to_vec(),
            ..v1::JoinRequest::default()
        };
        Self::join_as(client, request).await
    }

    pub(crate) async fn join_as(mut client: Client, request: v1::JoinRequest) -> Self {
        let id = request.worker_id.clone();
        let stream = client
            .join(certified(&id, request))
            .await
            .unwrap()
            .into_inner();
        Self { id, client, stream }
    }

    pub(crate) async fn next(&mut self) -> v1::assignment::Assignment {
        let next = tokio::time::timeout(PATIENCE, self.stream.message()).await;
        next.expect("no assignment came")
            .unwrap()
            .unwrap()
            .assignment
            .unwrap()
    }

    pub(crate) async fn lease(&mut self) -> v1::Lease {
        match self.next().await {
            v1::assignment::Assignment::Lease(lease) => lease,
            other => panic!("expected a lease, got {other:?}"),
        }
    }

    pub(crate) async fn cancel(&mut self) -> v1::AttemptId {
        match self.next().await {
            v1::assignment::Assignment::Cancel(attempt) => attempt,
            other => panic!("expected a cancel, got {other:?}"),
        }
    }

    pub(crate) async fn heartbeat(&mut self, running: &[v1::AttemptId]) -> Vec<v1::AttemptId> {
        let worker_id = self.id.clone();
        let request = v1::HeartbeatRequest {
            worker_id,
            running: running.to_vec(),
            ..v1::HeartbeatRequest::default()
        };
        self.client
            .heartbeat(certified(&self.id, request))
            .await
            .unwrap()
            .into_inner()
            .lost
    }

    pub(crate) async fn fail(&mut self, attempt: v1::AttemptId, code: &str, retryable: bool) {
        let problem = v1::Problem {
            code: code.to_owned(),
            detail: "so".to_owned(),
            path: None,
            report: None,
        };
        let request = v1::FailRequest {
            worker_id: self.id.clone(),
            attempt: Some(attempt),
            problem: Some(problem),
            retryable,
            ..v1::FailRequest::default()
        };
        self.client.fail(request).await.unwrap();
    }

    /// Says that an attempt needs more memory than there is.
    pub(crate) async fn outgrown(&mut self, attempt: v1::AttemptId, needed_memory_bytes: u64) {
        let problem = v1::Problem {
            code: "task.worker_too_small".to_owned(),
            detail: "so".to_owned(),
            ..v1::Problem::default()
        };
        let request = v1::FailRequest {
            worker_id: self.id.clone(),
            attempt: Some(attempt),
            problem: Some(problem),
            retryable: true,
            needed_memory_bytes,
            processor_ms: None,
        };
        self.client.fail(request).await.unwrap();
    }

    pub(crate) async fn complete(
        &mut self,
        attempt: v1::AttemptId,
        result: v1::complete_request::Result,
    ) -> Option<v1::Problem> {
        let request = v1::CompleteRequest {
            worker_id: self.id.clone(),
            attempt: Some(attempt),
            timings: vec![v1::StageTiming {
                stage: v1::Stage::Prove.into(),
                micros: 1234,
            }],
            result: Some(result),
            ..v1::CompleteRequest::default()
        };
        self.client
            .complete(certified(&self.id, request))
            .await
            .unwrap()
            .into_inner()
            .refused
    }

    /// Puts a proof into the depot and completes with it.
    pub(crate) async fn prove(
        &mut self,
        node: &Node,
        attempt: v1::AttemptId,
        proof: &[u8],
    ) -> Option<v1::Problem> {
        let mut proof = proof.to_vec();
        if proof == PROOF {
            proof[48..].copy_from_slice(&attempt.task_id);
        }
        let proof = node.depot.put(proof).await.unwrap();
        let public_inputs = node.depot.put(b"public inputs".to_vec()).await.unwrap();
        self.complete(attempt, proved(&proof, &public_inputs)).await
    }
}

pub(crate) fn proved(proof: &Digest, public_inputs: &Digest) -> v1::complete_request::Result {
    v1::complete_request::Result::Proved(v1::Proved {
        proof: proof.as_bytes().to_vec(),
        public_inputs: public_inputs.as_bytes().to_vec(),
    })
}

pub(crate) fn attempt_of(lease: &v1::Lease) -> v1::AttemptId {
    lease.attempt.clone().unwrap()
}

pub(crate) fn attempt(task: u8, attempt: u32) -> v1::AttemptId {
    v1::AttemptId {
        task_id: task_id(task).as_bytes().to_vec(),
        attempt,
    }
}

/// Verifies nothing and has no keys: for coordinators without workers.
#[derive(Debug)]
pub(crate) struct NullVerifier;

#[tonic::async_trait]
impl Verifier for NullVerifier {
    fn build(&self) -> &str {
        "a test"
    }

    async fn key(&self, _circuit: Digest) -> Result<CircuitKey, VerifyError> {
        Err(VerifyError {
            reason: "nobody verifies here".to_owned(),
        })
    }

    async fn verify(
        &self,
        _circuit: Digest,
        _claims: &[Claim],
    ) -> Result<Vec<Verdict>, VerifyError> {
        Err(VerifyError {
            reason: "nobody verifies here".to_owned(),
        })
    }
}

#[tonic::async_trait]
impl InputKeys for NullVerifier {
    async fn key(&self, _task: TaskId, _input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        Ok(None)
    }
}
