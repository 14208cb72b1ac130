//! Three coordinators in one process, each with a log on disk and its own runtime, over loopback
//! TCP. Finished tasks are dropped, as in a cluster that has archived them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use aureole_coordinator::{
    CircuitKey, Claim, Config, Coordinator, Dial, DialError, Founding, InputKeys, KeyError,
    SystemClock, Verdict, Verifier, VerifyError,
};
use aureole_ledger::commands::{
    CompleteTask, ForgetTasks, LeaseTask, PutTenant, RegisterPlugin, SharePlugin, SubmitTask,
};
use aureole_ledger::limits::FORGET_MAX;
use aureole_ledger::{
    Acceptance, CircuitFacts, CircuitId, Command, Completion, Digest, Millis, Outcome, Priority,
    Quotas, TaskId, TenantId, Timings, Visibility, WorkerId,
};
use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_store::Depot;
use tempfile::TempDir;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Channel, Endpoint, Server};

/// How long the members are given to find a leader.
const PATIENCE: Duration = Duration::from_secs(30);

/// The members and their folders.
pub(crate) struct Group {
    members: Vec<Coordinator>,
    leader: Coordinator,
    ended: Arc<Mutex<Vec<TaskId>>>,
    /// One for each member.
    depots: Vec<Depot>,
    dir: TempDir,
}

/// A client of the leader.
#[derive(Clone)]
pub(crate) struct Client {
    leader: Coordinator,
    worker: WorkerId,
    /// Tasks of all clients that have ended, and are not forgotten yet.
    ended: Arc<Mutex<Vec<TaskId>>>,
}

/// What a client has done to a task, in this order.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    Submit,
    Lease,
    Complete,
}

/// Dials plainly.
#[derive(Debug)]
struct Plain;

impl Dial for Plain {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"));
        let endpoint = endpoint.map_err(|error| DialError {
            address: address.to_owned(),
            reason: error.to_string(),
        })?;
        Ok(endpoint.tcp_nodelay(true).connect_lazy())
    }
}

/// For tasks that do nothing: no proof is verified and no input has a key.
#[derive(Debug)]
pub(crate) struct NullVerifier;

#[tonic::async_trait]
impl Verifier for NullVerifier {
    fn build(&self) -> &str {
        "a test"
    }

    async fn key(&self, _circuit: Digest) -> Result<CircuitKey, VerifyError> {
        Err(nobody())
    }

    async fn verify(
        &self,
        _circuit: Digest,
        _claims: &[Claim],
    ) -> Result<Vec<Verdict>, VerifyError> {
        Err(nobody())
    }
}

#[tonic::async_trait]
impl InputKeys for NullVerifier {
    async fn key(&self, _task: TaskId, _input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        Ok(None)
    }
}

fn nobody() -> VerifyError {
    VerifyError {
        reason: "nothing is verified here".to_owned(),
    }
}

// === impl Group ===

impl Group {
    /// A group whose tasks do nothing.
    pub(crate) async fn start() -> anyhow::Result<Self> {
        let facts = CircuitFacts {
            circuit_digest: Digest::of(b"circuit"),
            key_digest: Digest::of(b"key"),
            report: Digest::of(b"report"),
            k: 8,
            proof_bytes: 64,
            memory_bytes: 0,
            work: 0,
        };
        Self::with(facts, Arc::new(NullVerifier), Arc::new(NullVerifier)).await
    }

    /// A group that has a circuit, and a verifier for its proofs.
    pub(crate) async fn with(
        facts: CircuitFacts,
        verifier: Arc<dyn Verifier>,
        keys: Arc<dyn InputKeys>,
    ) -> anyhow::Result<Self> {
        let dir = tempfile::tempdir()?;
        let mut founders = BTreeMap::new();
        for id in 1..=3_u64 {
            founders.insert(id, aureole_servers::free_address()?.to_string());
        }
        let (mut members, mut depots) = (Vec::new(), Vec::new());
        for (id, address) in &founders {
            let mut config = Config::new(*id, dir.path().join(format!("member-{id}")));
            config.consensus.cluster = "control-plane".to_owned();
            config.consensus.address.clone_from(address);
            config.consensus.founding = Founding::Founders(founders.clone());
            let depot = Depot::open(&dir.path().join(format!("depot-{id}")))?;
            depots.push(depot.clone());
            let blobs = depot.into();
            let started = Coordinator::start(
                config,
                blobs,
                Arc::clone(&verifier),
                Arc::clone(&keys),
                Arc::new(SystemClock::default()),
                Arc::new(Plain),
            );
            members.push(served(started.await?, address.parse()?)?);
        }
        let leader = leader(&members).await?;
        make_ready(&leader, facts).await?;
        Ok(Self {
            members,
            leader,
            ended: Arc::default(),
            depots,
            dir,
        })
    }

    /// The member that leads now; during an election, the first leader.
    pub(crate) fn leader(&self) -> &Coordinator {
        let leading = self.members.iter().find(|member| member.presides());
        leading.unwrap_or(&self.leader)
    }

    /// Puts a blob on every member's disk.
    pub(crate) async fn put(&self, blob: &[u8]) -> anyhow::Result<Digest> {
        for depot in &self.depots {
            depot.put(blob.to_vec()).await?;
        }
        Ok(Digest::of(blob))
    }

    /// A connection of its own to the leader's service for workers.
    pub(crate) async fn workers(&self) -> anyhow::Result<WorkersClient<Channel>> {
        let address = serve_workers(&self.leader)?;
        let endpoint = Endpoint::from_shared(format!("http://{address}"))?;
        Ok(WorkersClient::new(
            endpoint.tcp_nodelay(true).connect().await?,
        ))
    }

    /// Serves workers at every member. Returns the addresses, the leader's first.
    pub(crate) fn serve_workers(&self) -> anyhow::Result<Vec<String>> {
        let mut members: Vec<_> = self.members.iter().collect();
        members.sort_by_key(|member| !member.is_leading());
        members.into_iter().map(serve_workers).collect()
    }

    /// A client in the leader's process.
    pub(crate) fn client(&self) -> Client {
        Client {
            leader: self.leader.clone(),
            worker: WorkerId::new("bench").unwrap_or_else(|_| unreachable!("the name is short")),
            ended: Arc::clone(&self.ended),
        }
    }

    /// Where a member keeps its log.
    pub(crate) fn log(&self) -> PathBuf {
        self.dir.path().join("member-1/log")
    }

    /// Lets the tenant have as many tasks as there are to be.
    pub(crate) async fn unlimited(&self) -> anyhow::Result<()> {
        self.put_tenant(TenantId::default(), None).await
    }

    /// Makes a tenant without quotas.
    pub(crate) async fn put_tenant(
        &self,
        tenant: TenantId,
        weight: Option<u32>,
    ) -> anyhow::Result<()> {
        let none = Quotas {
            live_tasks: None,
            queued_bytes: None,
            core_seconds: None,
            stored_bytes: None,
        };
        let command = PutTenant {
            tenant,
            weight,
            quotas: Some(none),
            suspended: None,
            actor: "bench".to_owned(),
            now: 1,
        };
        commit(&self.leader, command).await
    }

    pub(crate) async fn stop(&self) {
        for member in &self.members {
            member.shutdown().await;
        }
    }
}

/// Has a command committed and applied; fails when it is refused.
pub(crate) async fn commit(
    leader: &Coordinator,
    command: impl Into<Command>,
) -> anyhow::Result<()> {
    match leader.propose(command).await? {
        Outcome::Refused(refusal) => bail!("{refusal:?}"),
        _ => Ok(()),
    }
}

/// Serves a member to the others.
fn served(member: Coordinator, address: SocketAddr) -> anyhow::Result<Coordinator> {
    let incoming = {
        let _on_raft = member.raft_runtime().enter();
        TcpIncoming::bind(address)?.with_nodelay(Some(true))
    };
    let router = Server::builder()
        .add_service(member.raft_service())
        .add_service(member.members_service());
    member
        .raft_runtime()
        .spawn(router.serve_with_incoming(incoming));
    Ok(member)
}

/// Serves workers at a member, and returns the address.
fn serve_workers(member: &Coordinator) -> anyhow::Result<String> {
    let incoming = TcpIncoming::bind(SocketAddr::from(([127, 0, 0, 1], 0)))?;
    let address = incoming.local_addr()?;
    let router = Server::builder().add_service(member.workers_service());
    tokio::spawn(router.serve_with_incoming(incoming.with_nodelay(Some(true))));
    Ok(address.to_string())
}

pub(crate) async fn leader(members: &[Coordinator]) -> anyhow::Result<Coordinator> {
    let begun = Instant::now();
    while begun.elapsed() < PATIENCE {
        for member in members {
            if member.is_leading() && member.linearizable().await.is_ok() {
                return Ok(member.clone());
            }
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    bail!(
        "the members found no leader within {} s",
        PATIENCE.as_secs()
    )
}

fn circuit() -> CircuitId {
    CircuitId::of(&Digest::of(b"component"), &Digest::of(b"params"))
}

/// Registers a public plugin with a circuit, as its inspection would.
async fn make_ready(leader: &Coordinator, facts: CircuitFacts) -> anyhow::Result<()> {
    let (task, worker) = (fresh()?, WorkerId::new("inspector")?);
    let component = Digest::of(b"component");
    let register = RegisterPlugin {
        component,
        bytes: 1,
        task,
        now: 1,
        tenant: TenantId::default(),
    };
    commit(leader, register).await?;
    commit(leader, lease(task, worker.clone())).await?;
    let inspected = Completion::PluginInspected {
        name: "no-op".to_owned(),
        version: "1.0.0".to_owned(),
        description: Digest::of(b"description"),
        default_params: Some(Digest::of(b"params")),
        default_circuit: Some(facts),
    };
    commit(leader, complete(task, worker, inspected)).await?;
    let share = SharePlugin {
        component,
        tenant: TenantId::default(),
        visibility: Visibility::Public,
        actor: "bench".to_owned(),
        now: 3,
    };
    commit(leader, share).await
}

/// A new, unique task id.
pub(crate) fn fresh() -> anyhow::Result<TaskId> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).context("the system has no randomness")?;
    Ok(TaskId::from_bytes(bytes))
}

pub(crate) fn submission(task: TaskId, now: Millis) -> Command {
    submission_of(TenantId::default(), task, now)
}

pub(crate) fn submission_of(tenant: TenantId, task: TaskId, now: Millis) -> Command {
    Command::from(SubmitTask {
        task,
        circuit: circuit(),
        input: Digest::of(task.as_bytes()),
        priority: Priority::DEFAULT,
        idempotency: None,
        now,
        tenant,
        deadline: None,
        input_bytes: 0,
        labels: Vec::new(),
        submitter: None,
    })
}

pub(crate) fn lease(task: TaskId, worker: WorkerId) -> Command {
    Command::from(LeaseTask {
        task,
        attempt: 1,
        worker,
        expires_at: u64::MAX,
        now: 2,
        threads: 1,
        memory_bytes: 0,
        speculative: false,
    })
}

pub(crate) fn complete(task: TaskId, worker: WorkerId, completion: Completion) -> Command {
    Command::from(CompleteTask {
        task,
        attempt: 1,
        worker,
        completion,
        timings: Timings::new(),
        now: 3,
        peak_memory_bytes: None,
        acceptance: Acceptance::none(),
        processor_ms: None,
    })
}

// === impl Client ===

impl Client {
    /// Takes a task a step further. Who ends the last one of as many as a command holds has them forgotten.
    pub(crate) async fn step(&self, step: Step, task: TaskId) -> anyhow::Result<()> {
        let worker = self.worker.clone();
        match step {
            Step::Submit => commit(&self.leader, submission(task, 1)).await,
            Step::Lease => commit(&self.leader, lease(task, worker)).await,
            Step::Complete => {
                let proved = Completion::Proved {
                    proof: Digest::of(b"proof"),
                    public_inputs: Digest::of(b"public inputs"),
                };
                commit(&self.leader, complete(task, worker, proved)).await?;
                match self.archived(task) {
                    Some(tasks) => commit(&self.leader, ForgetTasks { tasks, now: 4 }).await,
                    None => Ok(()),
                }
            }
        }
    }

    /// Notes a task that has ended; returns those that a keeper of the archive would have forgotten by now.
    fn archived(&self, task: TaskId) -> Option<Vec<TaskId>> {
        let mut ended = self.ended.lock().unwrap_or_else(PoisonError::into_inner);
        ended.push(task);
        (ended.len() >= FORGET_MAX).then(|| std::mem::take(&mut *ended))
    }

    /// Puts one task through: submitted, leased, completed.
    pub(crate) async fn one(&self) -> anyhow::Result<()> {
        let task = fresh()?;
        for step in [Step::Submit, Step::Lease, Step::Complete] {
            self.step(step, task).await?;
        }
        Ok(())
    }
}
