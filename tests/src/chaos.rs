//! Chaos testing: a real cluster under client load and a random mixture of faults. Faults come one
//! after the other, or two at once if they leave a majority. Only a power cut briefly leaves no
//! majority.
//!
//! The plan follows from a seed and is printed first. After each fault the run checks that it
//! really happened, and fails if it did not. At the end all faults are healed, all acknowledged
//! tasks finish, and the usual cluster audit decides the result.

mod fault;
mod kind;
mod plan;

use std::collections::BTreeSet;
use std::fmt;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_client::TaskQuery;
use aureole_client::rest::TaskState;

use crate::cluster::{Cluster, Layout, Traffic, TrafficProfile, Verdict};
use crate::net::Net;
use crate::random::Random;
use crate::wait::eventually;

pub use fault::Fault;
pub use kind::Kind;
pub use plan::plan;

/// The least that clients get done between two faults.
const BETWEEN: u64 = 3;

/// What a run is.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// How long faults go on; healing comes on top.
    pub minutes: u64,
    /// Decides everything that is chosen.
    pub seed: u64,
}

/// A fault and what came of it.
#[derive(Clone, Debug)]
pub struct Step {
    /// What was planned.
    pub fault: Fault,
    /// When it began, since the clients did.
    pub at: Duration,
    /// Whether the one before it went on.
    pub beside: bool,
    /// What shows that it happened; nothing when it did not.
    pub evidence: Option<String>,
    /// Submissions acknowledged until it was healed, from the beginning of the first that was there.
    pub acknowledged: u64,
    /// How long the run held its clients afterwards, while an empty disk was filled again.
    pub held: Option<Duration>,
}

/// What a run showed.
#[derive(Clone, Debug)]
pub struct Report {
    /// The faults in their order.
    pub steps: Vec<Step>,
    /// Kinds of faults that this machine cannot make, and why.
    pub left_out: Option<String>,
    /// The longest time without an acknowledgement.
    pub longest_gap: Duration,
    /// What the audit found after the healing.
    pub verdict: Verdict,
    /// How long healing and auditing took.
    pub healing: Duration,
}

// === impl Step ===

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let beside = if self.beside { '+' } else { ' ' };
        let (at, fault) = (self.at.as_secs(), self.fault.to_string());
        let evidence = self.evidence.as_deref();
        let evidence = evidence.unwrap_or("NO: this run is no pass");
        let acknowledged = self.acknowledged;
        write!(
            f,
            "{at:>4} s {beside} {fault:<40} {acknowledged:>12}  {evidence}"
        )?;
        self.held.map_or(Ok(()), |held| {
            write!(f, "; clients were held for {} s", held.as_secs())
        })
    }
}

// === impl Report ===

impl Report {
    /// Whether every planned fault happened and the audit found nothing.
    #[must_use]
    pub fn passes(&self) -> bool {
        !self.steps.is_empty() && self.missed() == 0 && self.verdict.wrong.is_empty()
    }

    /// Planned faults that did not happen.
    #[must_use]
    pub fn missed(&self) -> usize {
        self.steps
            .iter()
            .filter(|step| step.evidence.is_none())
            .count()
    }

    /// How often two faults overlapped.
    #[must_use]
    pub fn overlaps(&self) -> usize {
        self.steps.iter().filter(|step| step.beside).count()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{:>6}   {:<40} {:>12}  happened",
            "at", "fault", "acknowledged"
        )?;
        for step in &self.steps {
            writeln!(f, "{step}")?;
        }
        writeln!(f)?;
        for kind in Kind::ALL {
            let of_kind = || self.steps.iter().filter(|step| step.fault.kind == kind);
            let happened = of_kind().filter(|step| step.evidence.is_some()).count();
            let planned = of_kind().count();
            writeln!(
                f,
                "{:<34} planned {planned:>3}, happened {happened:>3}",
                kind.name()
            )?;
        }
        if let Some(why) = &self.left_out {
            writeln!(f, "left out: {why}")?;
        }
        let longest = self.longest_gap.as_secs_f64();
        writeln!(
            f,
            "\nlongest time without an acknowledgement: {longest:.1} s"
        )?;
        write!(
            f,
            "healed and audited in {:.0} s: {}",
            self.healing.as_secs_f64(),
            self.verdict
        )
    }
}

/// Runs chaos and says what it showed. Lines for people go to `tell`.
///
/// # Errors
/// When the cluster cannot be started, watched or healed.
pub async fn run(options: Options, tell: impl Fn(&str)) -> anyhow::Result<Report> {
    let mut random = Random::from_seed(options.seed);
    // Asked first: a machine that cannot cut links leaves those faults out, and says so.
    let left_out = Net::new(1).err().map(|error| format!("{error:#}"));
    let layout = Layout {
        network: left_out.is_none(),
        faults: true,
        lease_ms: 3_000,
        // Most hangs must last long enough to be noticed.
        hang_ms: Some(2_000),
        ..Layout::default()
    };
    let plan = plan(options.minutes, left_out.is_none(), &mut random);
    let faults = plan.iter().flatten().count();
    let overlap = faults - plan.len();
    tell(&format!(
        "{faults} faults are planned, {overlap} of them beside another"
    ));
    let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    let habits = TrafficProfile {
        pause: Duration::from_millis(150),
        ..TrafficProfile::default()
    };
    let traffic = Traffic::start(cluster.urls(), habits, &mut random);
    let began = Instant::now();
    proves(&cluster).await?;
    let mut steps = Vec::new();
    for round in plan {
        let suffered = suffer(&mut cluster, &traffic, &round, began, &mut random).await;
        let suffered = suffered.with_context(|| {
            let faults: Vec<String> = round.iter().map(Fault::to_string).collect();
            format!("{}\nunder: {}", cluster.shown_logs(), faults.join("; "))
        })?;
        suffered.iter().for_each(|step| tell(&step.to_string()));
        steps.extend(suffered);
    }
    let recorded = traffic.stop()?;
    tell("healing");
    let healing = Instant::now();
    let verdict = cluster.audit(&recorded).await?;
    if !verdict.wrong.is_empty() {
        tell(&cluster.shown_logs());
    }
    Ok(Report {
        steps,
        left_out,
        longest_gap: recorded.longest_gap(),
        verdict,
        healing: healing.elapsed(),
    })
}

/// Waits for the first proof: some faults are of one.
async fn proves(cluster: &Cluster) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    let done = TaskQuery {
        state: Some(TaskState::Done),
        ..TaskQuery::default()
    };
    eventually("a first proof", || async {
        let page = client.tasks(&done).await;
        Ok(page.is_ok_and(|page| !page.tasks.is_empty()).then_some(()))
    })
    .await
}

/// One round of faults, from the beginning of the first to the healing of all.
async fn suffer(
    cluster: &mut Cluster,
    traffic: &Traffic,
    round: &[Fault],
    began: Instant,
    random: &mut Random,
) -> anyhow::Result<Vec<Step>> {
    traffic.goes_on(BETWEEN).await?;
    let before = traffic.acknowledged();
    let (mut hit, mut suffered) = (BTreeSet::new(), Vec::new());
    let mut rest = round.iter().peekable();
    while let Some(fault) = rest.next() {
        let at = began.elapsed();
        let victim = fault.begin(cluster, &mut hit, random).await?;
        suffered.push((fault, at, victim));
        // The next one begins while this one lasts, and they end together.
        let next = rest.peek().map_or(Duration::ZERO, |next| next.lasts);
        tokio::time::sleep(fault.lasts.saturating_sub(next)).await;
    }
    let mut steps = Vec::new();
    for (fault, at, victim) in suffered {
        let evidence = fault.evidence(cluster, &victim).await?;
        let beside = !steps.is_empty();
        steps.push(Step {
            fault: *fault,
            at,
            beside,
            evidence,
            acknowledged: traffic.acknowledged() - before,
            held: None,
        });
    }
    cluster.heal().await?;
    if let Some(step) = steps
        .iter_mut()
        .find(|step| step.fault.kind.empties_a_disk())
    {
        let held = Instant::now();
        traffic.hold(true);
        cluster.repaired().await?;
        traffic.hold(false);
        step.held = Some(held.elapsed());
    }
    Ok(steps)
}
