//! One fault of a plan: how it is injected, and the evidence that it happened. The cluster does the
//! healing.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::TaskQuery;
use aureole_client::rest::TaskState;
use aureole_store::Digest;

use super::kind::Kind;
use crate::cluster::{Cluster, INTERNAL_PORT};
use crate::damage;
use crate::processes::Process;
use crate::random::Random;
use crate::wait::eventually;

/// How much longer each sync takes on a slow disk.
const SLOW: Duration = Duration::from_millis(300);

/// The round trip on a slow link.
const FAR: Duration = Duration::from_millis(200);

/// How far a clock jumps, forth or back.
const JUMP_MS: i64 = 1_800_000;

/// How long a process gets to end.
const END: Duration = Duration::from_secs(30);

/// A fault of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Its kind.
    pub kind: Kind,
    /// How long until it is healed.
    pub lasts: Duration,
}

/// Whom a fault hit.
#[derive(Clone, Debug)]
pub(super) struct Victim {
    name: String,
    /// Its process before the fault.
    process: Option<u32>,
    /// The fault's counter before it began. The counter is never reset, and a fault of this kind
    /// may have hit the same process earlier.
    before: u64,
    /// What was seen of it at its beginning, where nothing shows it later.
    seen: Option<String>,
    proof: Option<Proof>,
    /// Its children that stand still.
    children: Vec<Process>,
}

/// A proof that rots on one disk.
#[derive(Clone, Debug)]
struct Proof {
    task: String,
    digest: String,
    file: PathBuf,
}

// === impl Fault ===

impl Fault {
    /// Injects the fault and returns its target. If it can choose, it avoids processes that another
    /// fault has `hit`. Its own target is then added to `hit`.
    pub(super) async fn begin(
        &self,
        cluster: &mut Cluster,
        hit: &mut BTreeSet<String>,
        random: &mut Random,
    ) -> anyhow::Result<Victim> {
        let name = self.choose(cluster, hit, random).await?;
        hit.insert(name.clone());
        let happened = cluster.server(&name)?.faults()?.happened()?;
        let mut victim = Victim {
            process: cluster.server(&name)?.id(),
            name: name.clone(),
            before: self.kind.counted(&happened).map_or(0, |(count, _)| count),
            seen: None,
            proof: None,
            children: Vec::new(),
        };
        match self.kind {
            Kind::KillLeader | Kind::KillFollower | Kind::KillWorker => {
                cluster.server_mut(&name)?.kill()?;
            }
            Kind::KillWorkers => {
                for worker in cluster.workers() {
                    cluster.server_mut(&worker)?.kill()?;
                    hit.insert(worker);
                }
            }
            Kind::Restart => {
                cluster.server_mut(&name)?.stop(END)?;
            }
            Kind::PauseLeader | Kind::PauseWorker => cluster.server(&name)?.pause()?,
            Kind::SlowDisk => cluster.server(&name)?.faults()?.slow_disk(SLOW)?,
            Kind::SlowDisks => {
                for each in cluster.coordinators() {
                    cluster.server(&each)?.faults()?.slow_disk(SLOW)?;
                }
            }
            Kind::SlowLinks => cluster.delay_coordinators(FAR, random)?,
            Kind::HangLeaderDisk | Kind::HangFollowerDisk | Kind::HangWorkerDisk => {
                cluster.server(&name)?.faults()?.hanging_disk()?;
            }
            Kind::HangProvers | Kind::HangVerifier => {
                victim.children = pause_children(cluster, &name).await?;
            }
            Kind::FullDisk => cluster.server(&name)?.faults()?.full_disk()?,
            Kind::FailingDisk => cluster.server(&name)?.faults()?.failing_disk()?,
            Kind::ClockJump => {
                let by = if random.below(2) == 0 {
                    JUMP_MS
                } else {
                    -JUMP_MS
                };
                cluster.server(&name)?.faults()?.shift_clock(by)?;
            }
            Kind::LoseDisk => cluster.lose(&name)?,
            Kind::PowerCut => {
                let gone = cluster.cut_power().await?;
                hit.extend(cluster.coordinators());
                victim.seen = (gone > 0).then(|| format!("{gone} writes without a sync are gone"));
            }
            Kind::RotLog => victim.seen = Some(rot_log(cluster, &name, random)?),
            Kind::RotProof => victim.proof = Some(rot_proof(cluster, &name, random).await?),
            Kind::Remove => cluster.remove(&name).await?,
            Kind::HandOver => {
                let leader = cluster.leader().await?;
                cluster.hand_over(&name).await?;
                victim.seen = (leader != name).then(|| format!("{leader} led, then {name}"));
            }
            Kind::CutLeader | Kind::CutFollower | Kind::CutWorker => {
                let (host, others) = (cluster.host(&name)?, others(cluster, &name));
                cluster.net()?.isolate(host)?;
                victim.seen = cut_off(cluster, &name, &others)?;
            }
            Kind::CutOneWay => {
                let others = others(cluster, &name);
                let other = random.one_of(&others).context("a coordinator is alone")?;
                let (from, to) = (cluster.host(&name)?, cluster.host(other)?);
                cluster.net()?.cut(from, to)?;
                victim.seen = cut_off(cluster, &name, std::slice::from_ref(other))?;
            }
        }
        if self.kind.counted(&happened).is_some() {
            self.happens(cluster, &victim).await?;
        }
        Ok(victim)
    }

    /// Waits until what it makes has happened to its victim: from then on it lasts.
    async fn happens(&self, cluster: &Cluster, victim: &Victim) -> anyhow::Result<()> {
        let what = format!("`{}` to happen", self.kind.name());
        eventually(&what, || async {
            let happened = cluster.server(&victim.name)?.faults()?.happened()?;
            let counted = self.kind.counted(&happened);
            let grown = counted.is_some_and(|(count, _)| count > victim.before);
            Ok(grown.then_some(()))
        })
        .await
    }

    async fn choose(
        &self,
        cluster: &Cluster,
        hit: &BTreeSet<String>,
        random: &mut Random,
    ) -> anyhow::Result<String> {
        let mut names = match self.kind {
            Kind::KillLeader
            | Kind::PauseLeader
            | Kind::CutLeader
            | Kind::HangLeaderDisk
            | Kind::HangVerifier => {
                return cluster.leader().await;
            }
            Kind::KillFollower | Kind::CutFollower | Kind::HandOver | Kind::HangFollowerDisk => {
                others(cluster, &cluster.leader().await?)
            }
            Kind::KillWorker
            | Kind::KillWorkers
            | Kind::PauseWorker
            | Kind::CutWorker
            | Kind::HangWorkerDisk
            | Kind::HangProvers => cluster.workers(),
            Kind::Restart => cluster.names(),
            Kind::SlowDisk
            | Kind::SlowDisks
            | Kind::SlowLinks
            | Kind::FullDisk
            | Kind::FailingDisk
            | Kind::ClockJump
            | Kind::LoseDisk
            | Kind::PowerCut
            | Kind::RotLog
            | Kind::RotProof
            | Kind::Remove
            | Kind::CutOneWay => cluster.coordinators(),
        };
        names.retain(|name| !hit.contains(name));
        Ok(random.one_of(&names).context("there is nobody")?.clone())
    }

    /// What shows that it happened.
    pub(super) async fn evidence(
        &self,
        cluster: &mut Cluster,
        victim: &Victim,
    ) -> anyhow::Result<Option<String>> {
        let name = &victim.name;
        let process = victim.process.unwrap_or_default();
        Ok(match self.kind {
            Kind::KillLeader | Kind::KillFollower | Kind::KillWorker | Kind::Restart => {
                let gone = !cluster.server(name)?.runs();
                gone.then(|| format!("process {process} of {name} is gone"))
            }
            Kind::KillWorkers => {
                let workers = cluster.workers();
                let mut gone = true;
                for worker in &workers {
                    gone &= !cluster.server(worker)?.runs();
                }
                gone.then(|| format!("{} are gone", workers.join(" and ")))
            }
            Kind::PauseLeader | Kind::PauseWorker => {
                let paused = cluster.server(name)?.is_paused()?;
                paused.then(|| format!("process {process} of {name} stands still"))
            }
            Kind::HangProvers | Kind::HangVerifier => {
                // The cluster's healing does not know them.
                victim.children.iter().try_for_each(Process::resume)?;
                let count = victim.children.len();
                (count > 0).then(|| format!("{count} children of {name} stood still"))
            }
            Kind::SlowLinks => {
                let count = cluster.net()?.held_back();
                (count > 0).then(|| format!("{count} frames came late"))
            }
            Kind::SlowDisk
            | Kind::SlowDisks
            | Kind::FullDisk
            | Kind::FailingDisk
            | Kind::ClockJump
            | Kind::HangLeaderDisk
            | Kind::HangFollowerDisk
            | Kind::HangWorkerDisk => {
                let happened = cluster.server(name)?.faults()?.happened()?;
                let counted = self.kind.counted(&happened);
                let grown = counted.map(|(count, what)| (count - victim.before, what));
                let grown = grown.filter(|(count, _)| *count > 0);
                grown.map(|(count, what)| format!("{count} {what} of {name}"))
            }
            Kind::LoseDisk => {
                let server = cluster.server(name)?;
                let gone = !server.runs() && !server.data_dir().exists();
                gone.then(|| format!("{name} and its disk are gone"))
            }
            Kind::PowerCut
            | Kind::RotLog
            | Kind::HandOver
            | Kind::CutLeader
            | Kind::CutFollower
            | Kind::CutWorker
            | Kind::CutOneWay => victim.seen.clone(),
            Kind::RotProof => {
                let proof = victim.proof.as_ref().context("no proof has rotted")?;
                Some(served_whole(cluster, name, proof).await?)
            }
            Kind::Remove => {
                let members = cluster.members().await?;
                // A member ends by itself once it learns of its removal.
                let state = match cluster.server_mut(name)?.exited()? {
                    Some(_) => "has ended",
                    None => "runs",
                };
                let group = members.join(" and ");
                (!members.contains(name))
                    .then(|| format!("{name} {state}, and {group} are the group"))
            }
        })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, {:.1} s", self.kind.name(), self.lasts.as_secs_f64())
    }
}

/// All coordinators but one.
fn others(cluster: &Cluster, name: &str) -> Vec<String> {
    let mut others = cluster.coordinators();
    others.retain(|other| other != name);
    others
}

/// Suspends a process's children. A new leader starts its verifier with the first proof.
async fn pause_children(cluster: &Cluster, name: &str) -> anyhow::Result<Vec<Process>> {
    eventually("a child process to suspend", || async {
        let mut children = cluster.server(name)?.children()?;
        children.retain(|child| child.pause().is_ok());
        Ok((!children.is_empty()).then_some(children))
    })
    .await
}

/// Kills a coordinator, flips a bit in its log and starts it again: it must refuse. It is left as its
/// operator would leave it, with an empty disk.
fn rot_log(cluster: &mut Cluster, name: &str, random: &mut Random) -> anyhow::Result<String> {
    cluster.server_mut(name)?.kill()?;
    let log = cluster.server(name)?.data_dir().join(damage::LOG);
    let (at, bit) = damage::flip_bit(&log, random)?;
    cluster.start_server(name)?;
    let status = cluster.server_mut(name)?.ended(END)?;
    let flipped = format!("bit {bit} of byte {at} of its log");
    ensure!(!status.success(), "{name} ended well over {flipped}");
    cluster.lose(name)?;
    Ok(format!("{name} refused to start over {flipped}"))
}

/// Kills a coordinator, flips a bit in a proof on its disk and starts it again.
async fn rot_proof(
    cluster: &mut Cluster,
    name: &str,
    random: &mut Random,
) -> anyhow::Result<Proof> {
    let (client, data) = (cluster.client(name)?, cluster.server(name)?.data_dir());
    let done = TaskQuery {
        state: Some(TaskState::Done),
        ..TaskQuery::default()
    };
    let proof = eventually("a proof on a coordinator's disk", || async {
        // It may not know a leader yet.
        let tasks = client.tasks(&done).await.map(|page| page.tasks);
        for task in tasks.unwrap_or_default() {
            let digest = task.proof.context("a done task shows no proof")?.digest;
            let file = data.join(damage::blob(&digest)?);
            if file.exists() {
                let task = task.id;
                return Ok(Some(Proof { task, digest, file }));
            }
        }
        Ok(None)
    })
    .await?;
    cluster.server_mut(name)?.kill()?;
    damage::flip_bit(&proof.file, random)?;
    cluster.start_server(name)?;
    Ok(proof)
}

/// Downloads a proof from the coordinator on whose disk it rotted, and waits until the disk has it whole
/// again.
async fn served_whole(cluster: &Cluster, name: &str, proof: &Proof) -> anyhow::Result<String> {
    // The leader serves from its own disk.
    cluster.hand_over(name).await?;
    let client = cluster.client(name)?;
    let served = eventually("a rotten proof to be served", || async {
        Ok(client.proof(&proof.task).await.ok())
    })
    .await?;
    let is_whole = |bytes: &[u8]| Digest::of(bytes).to_string() == proof.digest;
    ensure!(is_whole(&served), "{name} served a rotten proof: {proof:?}");
    eventually("a rotten proof to be replaced", || async {
        let there = std::fs::read(&proof.file)?;
        Ok(is_whole(&there).then_some(()))
    })
    .await?;
    let task = &proof.task;
    Ok(format!(
        "{name} served the proof of {task} whole, and has it"
    ))
}

/// Reports which of the other hosts is unreachable from `name` although it answers this process.
/// Call it right after cutting the link: after an additional power cut, no host would answer.
fn cut_off(cluster: &mut Cluster, name: &str, others: &[String]) -> anyhow::Result<Option<String>> {
    let from = cluster.host(name)?;
    for other in others {
        let to = cluster.host(other)?;
        let net = cluster.net()?;
        if net.answers(to, INTERNAL_PORT) && !net.reaches(from, to, INTERNAL_PORT)? {
            return Ok(Some(format!("{other} is out of reach of {name}")));
        }
    }
    Ok(None)
}
