//! `control_plane replay N`: how many cores can prove for one coordinator.
//!
//! N real proofs are recorded first. Then workers answer each lease at once with one of them, so that only the
//! coordinators limit the rate. The leader verifies each proof, as always. A recorded proof is used for one
//! task at a time, because the leader refuses the proof of another task that it knows.
//!
//! Members, verifier, workers and clients are one process, and all its processor time counts as the
//! coordinator's. The rest is arithmetic: a proof takes so much processor time to make and a task so much here,
//! so a coordinator of 16 cores keeps up with so many cores that prove. Gateways, inputs and the copying of
//! proofs between the members' disks are left out.

use std::process;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use aureole_coordinator::{CircuitKey, Claim, InputKeys, KeyError, Verdict, Verifier, VerifyError};
use aureole_ir::{CheckedCircuit, Limits};
use aureole_ledger::commands::ForgetTasks;
use aureole_ledger::{CircuitFacts, Command, Digest, Outcome, TaskId};
use aureole_merkle::Merkle;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_prover::{Halo2Ipa, ParamsDir};
use aureole_tests::{Native, merkle_input, params_dir, processor_time};
use serde_json::{Value, json};
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinSet;
use tonic::transport::Channel;

use crate::group::{Group, fresh, submission};
use crate::{WARM_UP, hundredths};

/// Levels of the trees that are proved, as in the bench `prove`.
const DEPTHS: [u32; 2] = [8, 32];

/// Cores of the coordinator that the figure is about.
const CORES: f64 = 16.0;

/// How long each size is measured. With 5 s, two runs on one machine differed by a sixth.
const TIME: Duration = Duration::from_secs(30);

/// The same for a quick run.
const TIME_QUICK: Duration = Duration::from_secs(3);

/// Workers that share the recorded proofs.
const WORKERS: u32 = 4;

/// Proving keys that the prover may keep: one circuit's.
const KEY_CACHE_BYTES: u64 = 1 << 30;

/// Proofs of one circuit, and the time that one took.
pub(crate) struct Recording {
    circuit: CheckedCircuit,
    prover: Halo2Ipa,
    pub(crate) public_inputs: Vec<u8>,
    pub(crate) proofs: Vec<Vec<u8>>,
    pub(crate) facts: CircuitFacts,
    /// Processor time of one proof.
    pub(crate) each: Duration,
}

/// The leader's verifier, on threads of this process. Every input has a key.
#[derive(Clone)]
pub(crate) struct Verifying(pub(crate) Arc<Recording>);

/// What all workers share.
struct Scene {
    group: Group,
    /// Recorded proofs that no task has at the moment.
    free: Mutex<mpsc::UnboundedReceiver<Digest>>,
    give_back: mpsc::UnboundedSender<Digest>,
    public_inputs: Digest,
    done: AtomicU64,
}

pub(crate) async fn run(proofs: u32, quick: bool) -> anyhow::Result<()> {
    ensure!(proofs >= WORKERS, "record at least {WORKERS} proofs");
    let time = if quick { TIME_QUICK } else { TIME };
    let mut sizes = Vec::new();
    for depth in DEPTHS {
        sizes.push(size(depth, proofs, time).await?);
    }
    let [small, large] = sizes.as_slice() else {
        bail!("two sizes are measured");
    };
    println!(
        "{}",
        json!({
            "bench": "replay",
            "proofs": proofs,
            "proving_cores": large["proving_cores"],
            "small_proving_cores": small["proving_cores"],
            "tasks_per_s": large["tasks_per_s"],
            "sizes": sizes,
        })
    );
    Ok(())
}

async fn size(depth: u32, proofs: u32, time: Duration) -> anyhow::Result<Value> {
    let recording = tokio::task::spawn_blocking(move || Recording::make(depth, proofs)).await??;
    let recording = Arc::new(recording);
    let verifying = Arc::new(Verifying(Arc::clone(&recording)));
    let group = Group::with(recording.facts, verifying.clone(), verifying).await?;
    group.unlimited().await?;
    let (give_back, free) = mpsc::unbounded_channel();
    for proof in &recording.proofs {
        give_back.send(group.put(proof).await?)?;
    }
    let scene = Arc::new(Scene {
        public_inputs: group.put(&recording.public_inputs).await?,
        group,
        free: Mutex::new(free),
        give_back,
        done: AtomicU64::new(0),
    });
    let mut working = JoinSet::new();
    for worker in 0..WORKERS {
        let (scene, slots) = (Arc::clone(&scene), proofs / WORKERS);
        working.spawn(async move { scene.work(worker, slots).await });
    }
    // As many tasks wait as are under way.
    for _ in 0..2 * proofs {
        scene.submit().await?;
    }
    tokio::time::sleep(WARM_UP).await;
    let (begun, done) = (Instant::now(), scene.done.load(Ordering::Relaxed));
    let before = processor_time(process::id())?;
    tokio::select! {
        () = tokio::time::sleep(time) => {}
        Some(ended) = working.join_next() => bail!("a worker ended: {:?}", ended?),
    }
    let spent = processor_time(process::id())?.saturating_sub(before);
    let tasks = u32::try_from(scene.done.load(Ordering::Relaxed) - done)?;
    ensure!(tasks > 0, "no task was finished");
    let rate = f64::from(tasks) / begun.elapsed().as_secs_f64();
    let each = spent.as_secs_f64() / f64::from(tasks);
    let cores = CORES * recording.each.as_secs_f64() / each;
    working.shutdown().await;
    scene.group.stop().await;
    println!(
        "k = {}: {rate:.0} tasks a second; processor time {:.2} ms a task here, {:.0} ms a proof; {CORES} cores \
         keep up with {cores:.0} that prove",
        recording.facts.k,
        each * 1e3,
        recording.each.as_secs_f64() * 1e3,
    );
    Ok(json!({
        "k": recording.facts.k,
        "tasks_per_s": rate.round(),
        "task_ms": hundredths(each * 1e3),
        "proof_ms": hundredths(recording.each.as_secs_f64() * 1e3),
        "proving_cores": cores.round(),
    }))
}

// === impl Recording ===

impl Recording {
    pub(crate) fn make(depth: u32, count: u32) -> anyhow::Result<Self> {
        let params = json!({"depth": depth});
        let circuit = Native::<Merkle>::recorded(&params)?.check(&Limits::default())?;
        let prover = Halo2Ipa::new(ParamsDir::open(params_dir()?)?, KEY_CACHE_BYTES);
        let input = merkle_input().to_string();
        let witness = aureole_sdk::native::witness::<Merkle>(&params.to_string(), &input)?;
        let keys = prover.proving(&circuit)?.facts();
        let before = processor_time(process::id())?;
        let mut proofs = Vec::new();
        for _ in 0..count {
            proofs.push(prover.prove(&circuit, &witness)?.bytes);
        }
        let spent = processor_time(process::id())?.saturating_sub(before);
        Ok(Self {
            facts: CircuitFacts {
                circuit_digest: Digest::from_bytes(circuit.digest().0),
                key_digest: Digest::from_bytes(keys.key_digest.0),
                report: Digest::of(b"report"),
                k: circuit.shape().k,
                proof_bytes: u32::try_from(keys.proof_bytes)?,
                memory_bytes: 0,
                work: 0,
            },
            circuit,
            prover,
            public_inputs: witness.public_inputs,
            proofs,
            each: spent / count,
        })
    }

    pub(crate) fn verify(&self, claims: &[Claim]) -> Result<Vec<Verdict>, VerifyError> {
        let pairs = claims.iter();
        let pairs: Vec<(&[u8], &[u8])> = pairs
            .map(|claim| (claim.public_inputs.as_slice(), claim.proof.as_slice()))
            .collect();
        let verdicts = self.prover.verify_batch(&self.circuit, &pairs);
        let verdicts = verdicts.map_err(|error| VerifyError {
            reason: error.to_string(),
        })?;
        let verdicts = verdicts.into_iter().map(|verdict| match verdict {
            aureole_prover::Verdict::Valid => Verdict::Valid,
            aureole_prover::Verdict::Invalid { reason } => Verdict::Invalid {
                reason: reason.to_string(),
            },
        });
        Ok(verdicts.collect())
    }
}

impl std::fmt::Debug for Verifying {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Verifying").finish_non_exhaustive()
    }
}

#[tonic::async_trait]
impl Verifier for Verifying {
    fn build(&self) -> &str {
        "a bench"
    }

    async fn key(&self, _circuit: Digest) -> Result<CircuitKey, VerifyError> {
        let reason = "no circuit is prepared here".to_owned();
        Err(VerifyError { reason })
    }

    async fn verify(
        &self,
        _circuit: Digest,
        claims: &[Claim],
    ) -> Result<Vec<Verdict>, VerifyError> {
        let (recording, claims) = (Arc::clone(&self.0), claims.to_vec());
        let verified = tokio::task::spawn_blocking(move || recording.verify(&claims)).await;
        verified.map_err(|error| VerifyError {
            reason: error.to_string(),
        })?
    }
}

#[tonic::async_trait]
impl InputKeys for Verifying {
    async fn key(&self, _task: TaskId, _input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        Ok(Some([7; 32]))
    }
}

// === impl Scene ===

impl Scene {
    async fn submit(&self) -> anyhow::Result<()> {
        let leader = self.group.leader();
        propose(leader, submission(fresh()?, leader.now())).await
    }

    /// Answers each lease of a worker with a recorded proof.
    async fn work(self: Arc<Self>, worker: u32, slots: u32) -> anyhow::Result<()> {
        let worker_id = format!("replay-{worker}");
        let mut client = self.group.workers().await?;
        let request = v1::JoinRequest {
            worker_id: worker_id.clone(),
            cores: slots,
            memory_bytes: 1 << 40,
            slots,
            ..v1::JoinRequest::default()
        };
        let mut assignments = client.join(request).await?.into_inner();
        let mut answering = JoinSet::new();
        loop {
            tokio::select! {
                assignment = assignments.message() => {
                    let assignment = assignment?.context("the leader ended the stream")?.assignment;
                    if let Some(v1::assignment::Assignment::Lease(lease)) = assignment {
                        let attempt = lease.attempt.context("a lease without an attempt")?;
                        let (scene, client) = (Arc::clone(&self), client.clone());
                        let worker_id = worker_id.clone();
                        answering.spawn(async move { scene.answer(client, worker_id, attempt).await });
                    }
                }
                Some(answered) = answering.join_next() => answered??,
            }
        }
    }

    /// Ends an attempt with a proof, has the task forgotten, and submits another one in its place.
    async fn answer(
        &self,
        mut client: WorkersClient<Channel>,
        worker_id: String,
        attempt: v1::AttemptId,
    ) -> anyhow::Result<()> {
        let proof = self.free.lock().await.recv().await;
        let proof = proof.context("there are no proofs")?;
        let task = TaskId::from_bytes(attempt.task_id.as_slice().try_into()?);
        let proved = v1::Proved {
            proof: proof.as_bytes().to_vec(),
            public_inputs: self.public_inputs.as_bytes().to_vec(),
        };
        let request = v1::CompleteRequest {
            worker_id,
            attempt: Some(attempt),
            result: Some(v1::complete_request::Result::Proved(proved)),
            ..v1::CompleteRequest::default()
        };
        let refused = client.complete(request).await?.into_inner().refused;
        ensure!(refused.is_none(), "a good proof was refused: {refused:?}");
        self.done.fetch_add(1, Ordering::Relaxed);
        let leader = self.group.leader();
        let (tasks, now) = (vec![task], leader.now());
        propose(leader, ForgetTasks { tasks, now }.into()).await?;
        self.give_back.send(proof)?;
        self.submit().await
    }
}

async fn propose(
    leader: &aureole_coordinator::Coordinator,
    command: Command,
) -> anyhow::Result<()> {
    match leader.propose(command).await? {
        Outcome::Refused(refusal) => bail!("{refusal:?}"),
        _ => Ok(()),
    }
}
