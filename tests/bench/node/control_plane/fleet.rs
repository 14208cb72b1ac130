//! `control_plane fleet WORKERS TASKS SECONDS [PROOF_MS]`: three coordinators with a large fleet of workers.
//!
//! Four tenants queue all tasks first. Then the workers join from [a second process](workers), and a fifth tenant
//! submits single tasks. The run ends when all tasks are done, or after SECONDS.
//!
//! The leader refuses a proof that another task has, so workers use numbered copies of one recorded proof. That
//! proof is verified once, and the leader's verifier repeats the verdict for its copies.

mod tally;
pub(crate) mod workers;

use std::process;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use aureole_coordinator::{CircuitKey, Claim, Verdict, Verifier, VerifyError};
use aureole_ledger::commands::ForgetTasks;
use aureole_ledger::limits::FORGET_MAX;
use aureole_ledger::{Command, Digest, Outcome, PlanOptions, TenantId, plan};
use aureole_tests::processor_time;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::tally::{Tally, Times};
use self::workers::{Fleet, Orders};
use crate::group::{Group, fresh, submission_of};
use crate::hundredths;
use crate::queue::{mebibytes, resident};
use crate::replay::{Recording, Verifying};

/// The tenants that fill the queue, with their weights. Each submits the same number of tasks.
const BUSY: [(&str, u32); 4] = [("a", 100), ("b", 100), ("c", 200), ("d", 400)];

/// The tenant that submits single tasks.
const QUIET: &str = "quiet";

/// The pause between that tenant's tasks.
const QUIET_PAUSE: Duration = Duration::from_millis(250);

/// The depth of the Merkle path that is proved.
const DEPTH: u32 = 32;

/// Proofs that are made to measure the time of one.
const RECORDED: u32 = 4;

/// Copies of the proof for each worker. A copy is used again only after its task is forgotten.
const COPIES: u32 = 4;

/// The first bytes of a copy are its number.
const NUMBER_BYTES: usize = size_of::<u32>();

/// Clients that fill the queue.
const CLIENTS: u32 = 256;

/// The pause between two rounds of counting and forgetting finished tasks.
const SWEEP_PAUSE: Duration = Duration::from_millis(100);

/// The pause between two timed plans.
const PLAN_PAUSE: Duration = Duration::from_secs(2);

/// How long a command is retried while the members elect a leader.
const ELECTION_PATIENCE: Duration = Duration::from_secs(30);

/// Repeats the verdict on a recorded proof for its numbered copies.
#[derive(Debug)]
struct ReplayedVerdict(Claim);

pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let numbers: Result<Vec<u32>, _> = arguments.iter().map(|text| text.parse()).collect();
    let (workers, tasks, seconds, proof_ms) = match numbers.as_deref() {
        Ok(&[workers, tasks, seconds]) => (workers, tasks, seconds, None),
        Ok(&[workers, tasks, seconds, proof_ms]) => (workers, tasks, seconds, Some(proof_ms)),
        _ => bail!("give the numbers WORKERS TASKS SECONDS [PROOF_MS], such as 1000 100000 900"),
    };
    ensure!(
        workers > 0 && tasks > 0,
        "give at least one worker and one task"
    );
    workers::raise_open_file_limit()?;
    let (group, mut orders) = prepare(workers).await?;
    orders.proof_ms = proof_ms.map_or(orders.proof_ms, u64::from);
    let empty = resident()?;
    fill(&group, tasks).await?;
    let queued = resident()?;

    let (begun, before) = (Instant::now(), processor_time(process::id())?);
    let fleet = Fleet::start(&orders)?;
    let (mut tally, mut plans) = (Tally::new(tasks), Times::default());
    tokio::select! {
        swept = sweep(&group, &mut tally) => swept?,
        failed = submit_singly(&group) => failed?,
        () = time_plans(&group, &mut plans) => {}
        () = sleep(Duration::from_secs(seconds.into())) => {}
    }
    let took = begun.elapsed().as_secs_f64();
    let spent = processor_time(process::id())?.saturating_sub(before);
    let fleet = tokio::task::spawn_blocking(move || fleet.stop()).await??;
    group.stop().await;

    let done = tally.done();
    ensure!(done > 0, "no task was finished");
    println!("{done} of {tasks} tasks done in {took:.0} s");
    let figures = json!({
        "bench": "fleet",
        "workers": workers,
        "proof_ms": orders.proof_ms,
        "seconds": took.round(),
        "tasks_per_s": (f64::from(done) / took).round(),
        "coordinators_cores": hundredths(spent.as_secs_f64() / took),
        "coordinators_task_ms": hundredths(spent.as_secs_f64() * 1e3 / f64::from(done)),
        "plan_ms": plans.figures(),
        "three_members_mib": {
            "empty": mebibytes(empty as f64).round(),
            "queued": mebibytes(queued as f64).round(),
            "peak": mebibytes(tally.peak_bytes as f64).round(),
        },
        "tasks": tally.figures(),
        "fleet": fleet,
    });
    println!("{figures:#}\n{figures}");
    tally.check()
}

/// Records the proof, and starts a group that has the tenants and the proof's copies.
async fn prepare(workers: u32) -> anyhow::Result<(Arc<Group>, Orders)> {
    let recording = tokio::task::spawn_blocking(|| Recording::make(DEPTH, RECORDED)).await??;
    let claim = Claim {
        key: recording.facts.key_digest,
        public_inputs: recording.public_inputs.clone(),
        proof: recording.proofs.first().context("no proof")?.clone(),
    };
    let verdicts = recording.verify(std::slice::from_ref(&claim))?;
    ensure!(
        verdicts == [Verdict::Valid],
        "the recorded proof is invalid"
    );
    let (facts, each) = (recording.facts, recording.each);
    let verifier = Arc::new(ReplayedVerdict(claim.clone()));
    let keys = Arc::new(Verifying(Arc::new(recording)));
    let group = Arc::new(Group::with(facts, verifier, keys).await?);
    for (name, weight) in BUSY.into_iter().chain([(QUIET, 100)]) {
        group.put_tenant(TenantId::new(name)?, Some(weight)).await?;
    }
    let mut proofs = Vec::new();
    for worker in 0..workers {
        let mut puts = JoinSet::new();
        for number in worker * COPIES..(worker + 1) * COPIES {
            let (group, mut copy) = (Arc::clone(&group), claim.proof.clone());
            copy[..NUMBER_BYTES].copy_from_slice(&number.to_le_bytes());
            puts.spawn(async move { group.put(&copy).await });
        }
        for put in puts.join_all().await {
            proofs.push(put?);
        }
    }
    let orders = Orders {
        coordinators: group.serve_workers()?,
        workers,
        proof_ms: u64::try_from(each.as_millis())?,
        circuit: facts.circuit_digest,
        public_inputs: group.put(&claim.public_inputs).await?,
        proofs,
    };
    Ok((group, orders))
}

/// Commits a command at whichever member leads. The commands of this bench are safe to repeat.
async fn commit(group: &Group, command: Command) -> anyhow::Result<()> {
    let begun = Instant::now();
    loop {
        match group.leader().propose(command.clone()).await {
            Ok(Outcome::Refused(refusal)) => bail!("{refusal:?}"),
            Ok(_) => return Ok(()),
            Err(error) if begun.elapsed() > ELECTION_PATIENCE => return Err(error.into()),
            Err(_) => sleep(SWEEP_PAUSE).await,
        }
    }
}

async fn submit(group: &Group, tenant: &str) -> anyhow::Result<()> {
    let command = submission_of(TenantId::new(tenant)?, fresh()?, group.leader().now());
    commit(group, command).await
}

async fn fill(group: &Arc<Group>, tasks: u32) -> anyhow::Result<()> {
    let (begun, mut clients) = (Instant::now(), JoinSet::new());
    for client in 0..CLIENTS {
        let group = Arc::clone(group);
        clients.spawn(async move {
            for task in (client..tasks).step_by(CLIENTS as usize) {
                submit(&group, BUSY[task as usize % BUSY.len()].0).await?;
            }
            anyhow::Ok(())
        });
    }
    while let Some(ended) = clients.join_next().await {
        ended??;
    }
    println!("{tasks} tasks queued in {} s", begun.elapsed().as_secs());
    Ok(())
}

/// Submits the quiet tenant's tasks until a submission fails.
async fn submit_singly(group: &Group) -> anyhow::Result<()> {
    loop {
        sleep(QUIET_PAUSE).await;
        if !group.leader().workers().is_empty() {
            submit(group, QUIET).await?;
        }
    }
}

/// Counts and forgets finished tasks, as the archive's keeper does, until the busy tenants have none left.
async fn sweep(group: &Arc<Group>, tally: &mut Tally) -> anyhow::Result<()> {
    while !tally.is_complete() {
        sleep(SWEEP_PAUSE).await;
        let leader = group.leader();
        // A follower may still have tasks that were counted already.
        if !leader.presides() {
            continue;
        }
        tally.see(leader.id(), resident()?);
        let finished: Vec<_> = leader.read(|state| {
            let proofs = state.finished_tasks().filter(|task| tally.count(task));
            proofs.map(|task| task.id).collect()
        });
        let mut forgetting = JoinSet::new();
        for tasks in finished.chunks(FORGET_MAX) {
            let (group, tasks, now) = (Arc::clone(group), tasks.to_vec(), leader.now());
            forgetting
                .spawn(async move { commit(&group, ForgetTasks { tasks, now }.into()).await });
        }
        while let Some(ended) = forgetting.join_next().await {
            ended??;
        }
    }
    Ok(())
}

/// Makes a plan now and then as the leader does, times it and drops it.
async fn time_plans(group: &Group, times: &mut Times) {
    let options = PlanOptions {
        lease_ms: 10_000,
        leads_since: 0,
    };
    loop {
        sleep(PLAN_PAUSE).await;
        let (leader, begun) = (group.leader(), Instant::now());
        let (workers, backends) = (leader.worker_views(), leader.plugin_backends());
        let now = leader.now();
        leader.read(|state| plan(state, now, &options, &workers, &backends));
        times.add(begun.elapsed());
    }
}

#[tonic::async_trait]
impl Verifier for ReplayedVerdict {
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
        let verdict = |claim: &Claim| {
            let is_copy = claim.public_inputs == self.0.public_inputs
                && claim.proof.get(NUMBER_BYTES..) == self.0.proof.get(NUMBER_BYTES..);
            match is_copy {
                true => Verdict::Valid,
                false => Verdict::Invalid {
                    reason: "it is not a copy of the recorded proof".to_owned(),
                },
            }
        };
        Ok(claims.iter().map(verdict).collect())
    }
}
