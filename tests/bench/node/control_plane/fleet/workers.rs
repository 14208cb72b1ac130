//! The workers of the bench `fleet`, in a process of their own, so that the coordinators are measured alone.
//!
//! Each has one slot and, like a real worker, one connection for tasks and one for heartbeats. It answers a lease
//! after the time of a proof. Workers join a tenth at a time. Then a tenth of them is dropped without notice every
//! ten seconds, and as many new ones join.
//!
//! The process reads its orders from its input, and prints its figures when that input closes.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Write as _};
use std::process::{self, Child, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_ledger::Digest;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_tests::processor_time;
use rustix::process::{Resource, getrlimit, setrlimit};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::sleep;
use tonic::Streaming;
use tonic::transport::{Channel, Endpoint};

use super::tally::Times;
use crate::hundredths;

/// The argument that starts this process.
pub(crate) const ARGUMENT: &str = "fleet-workers";

/// The number of waves in which the workers join.
const WAVES: u32 = 10;

/// The pause between two waves at the start.
const JOIN_PAUSE: Duration = Duration::from_millis(500);

/// The pause between two losses of a wave.
const LOSS_PAUSE: Duration = Duration::from_secs(10);

/// A third of the default lease, as in a real worker.
const HEARTBEAT: Duration = Duration::from_millis(3_333);

/// The pause before a worker tries the next coordinator.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// What the workers are to do.
pub(super) struct Orders {
    /// The members' addresses, the leader's first.
    pub(super) coordinators: Vec<String>,
    pub(super) workers: u32,
    pub(super) proof_ms: u64,
    pub(super) circuit: Digest,
    pub(super) public_inputs: Digest,
    pub(super) proofs: Vec<Digest>,
}

/// The workers' process. It ends when this is dropped, because its input closes.
pub(super) struct Fleet(Child);

/// What the workers share.
struct Shared {
    orders: Orders,
    counts: Mutex<Counts>,
}

#[derive(Default)]
struct Counts {
    started: u32,
    dropped: u32,
    proofs: usize,
    /// Ended sessions and refused results, by their reason.
    errors: BTreeMap<String, u32>,
    join_to_lease: Times,
    proof_to_lease: Times,
    heartbeats: Times,
}

struct Worker {
    id: String,
    shared: Arc<Shared>,
}

/// Each worker takes two descriptors in each process.
pub(super) fn raise_open_file_limit() -> anyhow::Result<()> {
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    setrlimit(Resource::Nofile, limit).context("could not raise the limit of open files")
}

/// The main function of the workers' process.
pub(crate) async fn run() -> anyhow::Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let shared = Arc::new(Shared {
        orders: Orders::read(&line)?,
        counts: Mutex::default(),
    });
    let begun = Instant::now();
    let closed = tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink()));
    tokio::select! {
        () = come_and_go(&shared) => {}
        _ = closed => {}
    }
    let cores = processor_time(process::id())?.as_secs_f64() / begun.elapsed().as_secs_f64();
    let mut counts = shared.counts();
    let figures = json!({
        "cores": hundredths(cores),
        "started": counts.started,
        "dropped": counts.dropped,
        "errors": counts.errors,
        "join_to_lease_ms": counts.join_to_lease.figures(),
        "proof_to_lease_ms": counts.proof_to_lease.figures(),
        "heartbeat_ms": counts.heartbeats.figures(),
    });
    println!("{figures}");
    Ok(())
}

async fn come_and_go(shared: &Arc<Shared>) {
    let start = || {
        let mut counts = shared.counts();
        counts.started += 1;
        let (id, shared) = (format!("worker-{}", counts.started), Arc::clone(shared));
        tokio::spawn(Worker { id, shared }.run())
    };
    let wave = shared.orders.workers.div_ceil(WAVES);
    let mut running = VecDeque::new();
    for number in 1..=shared.orders.workers {
        running.push_back(start());
        if number % wave == 0 {
            sleep(JOIN_PAUSE).await;
        }
    }
    loop {
        sleep(LOSS_PAUSE).await;
        for oldest in running.drain(..wave as usize) {
            oldest.abort();
        }
        shared.counts().dropped += wave;
        sleep(JOIN_PAUSE).await;
        running.extend((0..wave).map(|_| start()));
    }
}

async fn connect(address: &str) -> anyhow::Result<WorkersClient<Channel>> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))?;
    Ok(WorkersClient::new(
        endpoint.tcp_nodelay(true).connect().await?,
    ))
}

// === impl Orders ===

impl Orders {
    fn line(&self) -> Value {
        json!([
            self.coordinators,
            self.workers,
            self.proof_ms,
            self.circuit,
            self.public_inputs,
            self.proofs
        ])
    }

    fn read(line: &str) -> anyhow::Result<Self> {
        let (coordinators, workers, proof_ms, circuit, public_inputs, proofs) =
            serde_json::from_str(line)?;
        Ok(Self {
            coordinators,
            workers,
            proof_ms,
            circuit,
            public_inputs,
            proofs,
        })
    }
}

// === impl Fleet ===

impl Fleet {
    pub(super) fn start(orders: &Orders) -> anyhow::Result<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        command
            .arg(ARGUMENT)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = command.spawn().context("could not start the workers")?;
        let input = child.stdin.as_mut().context("the workers have no input")?;
        input.write_all(format!("{}\n", orders.line()).as_bytes())?;
        Ok(Self(child))
    }

    /// Ends the workers, and returns their figures.
    pub(super) fn stop(self) -> anyhow::Result<Value> {
        let output = self.0.wait_with_output()?;
        ensure!(
            output.status.success(),
            "the workers ended with {}",
            output.status
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

// === impl Shared ===

impl Shared {
    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn count_error(&self, reason: String) {
        *self.counts().errors.entry(reason).or_default() += 1;
    }

    /// Returns the copy of the proof that was used longest ago.
    fn next_proof(&self) -> Digest {
        let mut counts = self.counts();
        counts.proofs += 1;
        self.orders.proofs[counts.proofs % self.orders.proofs.len()]
    }
}

// === impl Worker ===

impl Worker {
    /// After an error the worker gives up its attempt and tries the next coordinator.
    async fn run(self) {
        for address in self.shared.orders.coordinators.iter().cycle() {
            if let Err(error) = self.session(address).await {
                let status = error.downcast_ref::<tonic::Status>();
                let reason = status.map_or_else(|| error.to_string(), |it| it.code().to_string());
                self.shared.count_error(reason);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn session(&self, address: &str) -> anyhow::Result<()> {
        let begun = Instant::now();
        let mut client = connect(address).await?;
        let request = v1::JoinRequest {
            worker_id: self.id.clone(),
            cores: 1,
            memory_bytes: 4 << 30,
            slots: 1,
            backends: vec!["halo2-ipa".to_owned(), "halo2-kzg".to_owned()],
            version: env!("CARGO_PKG_VERSION").to_owned(),
            ..v1::JoinRequest::default()
        };
        let assignments = client.join(request).await?.into_inner();
        let running = watch::Sender::new(None);
        tokio::select! {
            ended = self.prove(client, assignments, &running, begun) => ended,
            ended = self.beat(address, &running) => ended,
        }
    }

    async fn prove(
        &self,
        mut client: WorkersClient<Channel>,
        mut assignments: Streaming<v1::Assignment>,
        running: &watch::Sender<Option<v1::AttemptId>>,
        joined_at: Instant,
    ) -> anyhow::Result<()> {
        let orders = &self.shared.orders;
        let mut proved_at = None::<Instant>;
        loop {
            let assignment = assignments.message().await?.context("the stream ended")?;
            let Some(v1::assignment::Assignment::Lease(lease)) = assignment.assignment else {
                continue;
            };
            match proved_at {
                Some(at) => self.shared.counts().proof_to_lease.add(at.elapsed()),
                None => self.shared.counts().join_to_lease.add(joined_at.elapsed()),
            }
            running.send_replace(lease.attempt.clone());
            let progress = client.progress(v1::ProgressRequest {
                worker_id: self.id.clone(),
                attempt: lease.attempt.clone(),
                stage: v1::Stage::Prove.into(),
                offer: None,
            });
            let (reported, ()) =
                tokio::join!(progress, sleep(Duration::from_millis(orders.proof_ms)));
            reported?;
            proved_at = Some(Instant::now());
            let proved = v1::Proved {
                proof: self.shared.next_proof().as_bytes().to_vec(),
                public_inputs: orders.public_inputs.as_bytes().to_vec(),
            };
            let request = v1::CompleteRequest {
                worker_id: self.id.clone(),
                attempt: lease.attempt,
                timings: vec![v1::StageTiming {
                    stage: v1::Stage::Prove.into(),
                    micros: orders.proof_ms * 1_000,
                }],
                result: Some(v1::complete_request::Result::Proved(proved)),
                ..v1::CompleteRequest::default()
            };
            // Like a real worker, it takes the next lease while its proof waits for a batch.
            let (mut client, running) = (client.clone(), watch::Sender::clone(running));
            let (shared, attempt) = (Arc::clone(&self.shared), request.attempt.clone());
            tokio::spawn(async move {
                match client
                    .complete(request)
                    .await
                    .map(|it| it.into_inner().refused)
                {
                    Ok(None) => {}
                    Ok(Some(refused)) => shared.count_error(refused.code),
                    Err(status) => shared.count_error(status.code().to_string()),
                }
                running.send_modify(|held| {
                    if *held == attempt {
                        *held = None;
                    }
                });
            });
        }
    }

    async fn beat(
        &self,
        address: &str,
        running: &watch::Sender<Option<v1::AttemptId>>,
    ) -> anyhow::Result<()> {
        let mut client = connect(address).await?;
        let mut warm = Some(v1::WarmCircuits {
            circuits: vec![self.shared.orders.circuit.as_bytes().to_vec()],
        });
        loop {
            let request = v1::HeartbeatRequest {
                worker_id: self.id.clone(),
                running: running.borrow().iter().cloned().collect(),
                warm: warm.take(),
                ..v1::HeartbeatRequest::default()
            };
            let begun = Instant::now();
            client.heartbeat(request).await?;
            self.shared.counts().heartbeats.add(begun.elapsed());
            sleep(HEARTBEAT).await;
        }
    }
}
