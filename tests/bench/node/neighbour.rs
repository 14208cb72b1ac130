//! `neighbour N`: how much slower a plugin's call is while another plugin attacks.
//!
//! N witness calls of `merkle` are timed alone and N beside each attack, in alternating blocks.
//! They run in the sandboxes of a node with one slot: child processes that the attacker shares.
//! After being stopped, the attacker calls again as soon as a node would let it. The 95th
//! percentiles are compared.
//!
//! The two share what a node's plugins share: the pools, the depot, the code cache, the parent
//! process, the cores and the memory. The children have the niceness they have in a node. Rows that
//! begin with `-` show the cost of an honest neighbour instead of an attack. A row over the target
//! is measured three times, and the median counts.
//!
//! The last line is one JSON object; what comes before is for people.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use aureole_handmade::{
    ATTACK_INPUT, attacks, compile_bombs, heaviest, hostile_circuits, multiply,
};
use aureole_store::{Depot, Digest, Secret};
use aureole_tests::{binary, merkle_input, params_dir, plugin, preimage_input};
use aureole_worker::{ChildCommand, Provers, ProversConfig, Sandboxes, SandboxesConfig};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

/// Blocks a case is measured in, alone and attacked by turns: what else the machine does changes
/// slower than that.
const BLOCKS: usize = 20;

/// What the names of rows begin with that are no attacks: what busy but honest plugins cost on
/// this machine as it is now.
const HONEST: &str = "- honest: ";

/// The ratio that is promised.
const TARGET: f64 = 1.2;

/// How often a case that seems to break the promise is measured in all; the median counts. One
/// stranger's process in a block moves a 95th percentile; three times the same row is no stranger.
const ROUNDS: usize = 3;

/// A call's deadline here: endless attacks are called again and again, not once.
const CALL_TIME: Duration = Duration::from_secs(2);

/// The least time from an attack to the next. In a node each is a task or an upload of its own, and
/// costs at least two commands in the log that are on disk before anything goes on.
const PACE: Duration = Duration::from_millis(2);

/// How an attacker uses what all share.
#[derive(Clone)]
enum Activity {
    /// Calls its `witness` with this input.
    Call(Digest, Arc<String>),
    /// Has a component compiled, another one each time.
    Compile(Arc<Vec<u8>>),
    /// Has the keys of a circuit made.
    Prepare(Arc<Vec<u8>>),
}

/// What all share.
#[derive(Clone)]
struct SharedResources {
    depot: Depot,
    sandboxes: Sandboxes,
    provers: Provers,
    neighbour: Digest,
    params: Arc<Vec<u8>>,
    input: Arc<Vec<u8>>,
}

/// One case, measured.
struct Measured {
    name: String,
    alone: f64,
    beside: f64,
    attacks: u32,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let calls = match std::env::args().nth(1) {
        Some(text) => text
            .parse()
            .context("give the number of calls, such as 100")?,
        None => 200,
    };
    ensure!(calls >= BLOCKS, "give at least {BLOCKS} calls");
    let folder = tempfile::tempdir()?;
    let house = SharedResources::open(folder.path()).await?;
    println!("95th percentile of {calls} witness calls of merkle, milliseconds");
    println!();
    println!(
        "  {:<44} {:>8} {:>8} {:>7} {:>8}",
        "beside", "alone", "beside", "ratio", "attacks"
    );
    let mut measured = Vec::new();
    for (name, way) in house.ways().await? {
        let one = house.settle(name, way, calls).await?;
        let Measured {
            name,
            alone,
            beside,
            attacks,
        } = &one;
        println!(
            "  {name:<44} {alone:>8.2} {beside:>8.2} {:>7.3} {attacks:>8}",
            one.ratio()
        );
        measured.push(one);
    }
    report(&measured, calls)
}

fn report(measured: &[Measured], calls: usize) -> anyhow::Result<()> {
    let worst = measured
        .iter()
        .filter(|one| !one.name.starts_with(HONEST))
        .max_by(|left, right| left.ratio().total_cmp(&right.ratio()))
        .context("nothing was measured")?;
    println!();
    println!(
        "  worst: {} ({:.3}, promised {TARGET})",
        worst.name,
        worst.ratio()
    );
    let over: Vec<&str> = measured
        .iter()
        .filter(|one| one.ratio() > TARGET)
        .map(|one| one.name.as_str())
        .collect();
    println!("  over it: {}", over.join("; "));
    println!();
    let cases: Vec<Value> = measured
        .iter()
        .map(|one| json!({"case": one.name, "ratio": rounded(one.ratio())}))
        .collect();
    let line = json!({
        "bench": "neighbour",
        "ratio": rounded(worst.ratio()),
        "target": TARGET,
        "worst": worst.name,
        "over": over,
        "failures": 0,
        "calls": calls,
        "cases": cases,
    });
    println!("{line}");
    Ok(())
}

// === impl SharedResources ===

impl SharedResources {
    async fn open(folder: &Path) -> anyhow::Result<Self> {
        let command = ChildCommand {
            program: binary()?,
            args: vec!["child".to_owned()],
        };
        let depot = Depot::open(&folder.join("depot"))?;
        let mut config = SandboxesConfig::new(command.clone(), folder.join("code"));
        // As in a node with one slot.
        config.size = 2;
        config.limits.call_time = CALL_TIME;
        let sandboxes = Sandboxes::new(config, depot.clone().into())?;
        let proving = ProversConfig::new(command, params_dir()?, 1);
        let provers = Provers::new(proving, depot.clone().into());
        tokio::try_join!(sandboxes.fill(), provers.fill())?;
        let neighbour = depot.put(plugin("merkle")?).await?;
        let params = sandboxes.describe(&neighbour).await?.value.default_params;
        let params = params.context("merkle has default parameters")?.to_string();
        Ok(Self {
            depot,
            sandboxes,
            provers,
            neighbour,
            params: Arc::new(params.into_bytes()),
            input: Arc::new(merkle_input().to_string().into_bytes()),
        })
    }

    /// The attacks, each with its number in the catalogue.
    async fn ways(&self) -> anyhow::Result<Vec<(String, Activity)>> {
        let honest = self.depot.put(plugin("preimage")?).await?;
        self.sandboxes.compile(&honest).await?;
        let input = Arc::new(preimage_input(1).to_string());
        let component = Arc::new(plugin("preimage")?);
        let circuit = Arc::new(multiply().0.encode());
        let mut ways = vec![
            (format!("{HONEST}calls"), Activity::Call(honest, input)),
            (
                format!("{HONEST}compilations"),
                Activity::Compile(component),
            ),
            (format!("{HONEST}preparations"), Activity::Prepare(circuit)),
        ];
        let input = Arc::new(ATTACK_INPUT.to_owned());
        for attack in attacks() {
            let component = self.depot.put(attack.build()).await?;
            self.sandboxes.compile(&component).await?;
            ways.push((
                format!("{} {}", attack.case, attack.name),
                Activity::Call(component, Arc::clone(&input)),
            ));
        }
        for bomb in compile_bombs() {
            let name = format!("{} {}", bomb.case, bomb.name);
            ways.push((name, Activity::Compile(Arc::new(bomb.bytes))));
        }
        let name = "10 as much as a compiler is given".to_owned();
        ways.push((name, Activity::Compile(Arc::new(heaviest()))));
        for case in hostile_circuits() {
            if [34, 47].contains(&case.case) {
                let name = format!("{} {}", case.case, case.name);
                ways.push((name, Activity::Prepare(Arc::new(case.circuit.encode()))));
            }
        }
        Ok(ways)
    }

    /// Measures a case, and again when it is over the target.
    async fn settle(&self, name: String, way: Activity, calls: usize) -> anyhow::Result<Measured> {
        let first = self.measure(name.clone(), way.clone(), calls).await?;
        if first.ratio() <= TARGET {
            return Ok(first);
        }
        let mut rounds = vec![first];
        while rounds.len() < ROUNDS {
            rounds.push(self.measure(name.clone(), way.clone(), calls).await?);
        }
        rounds.sort_by(|left, right| left.ratio().total_cmp(&right.ratio()));
        Ok(rounds.swap_remove(ROUNDS / 2))
    }

    async fn measure(&self, name: String, way: Activity, calls: usize) -> anyhow::Result<Measured> {
        let (mut alone, mut beside) = (Vec::new(), Vec::new());
        let count = Arc::new(AtomicU32::new(0));
        for _ in 0..BLOCKS {
            self.calls(&mut alone, calls / BLOCKS).await?;
            let attacker = self.attack(way.clone(), Arc::clone(&count));
            let attacked = self.calls(&mut beside, calls / BLOCKS).await;
            attacker.abort();
            // Its child is killed with it, and replaced.
            let _ = attacker.await;
            attacked.with_context(|| format!("a call of the neighbour's failed beside {name}"))?;
            self.sandboxes.fill().await?;
        }
        Ok(Measured {
            name,
            alone: percentile(&mut alone),
            beside: percentile(&mut beside),
            attacks: count.load(Ordering::Relaxed),
        })
    }

    /// Calls of the neighbour's, timed; the first two are not, they find their sandbox.
    async fn calls(&self, times: &mut Vec<f64>, calls: usize) -> anyhow::Result<()> {
        for call in 0..calls + 2 {
            let input = Secret::new(self.input.to_vec());
            let start = Instant::now();
            self.sandboxes
                .witness(&self.neighbour, &self.params, &input)
                .await?;
            if call >= 2 {
                times.push(start.elapsed().as_secs_f64() * 1000.0);
            }
        }
        Ok(())
    }

    /// Attacks until it is aborted, and counts.
    fn attack(&self, way: Activity, count: Arc<AtomicU32>) -> JoinHandle<()> {
        let house = self.clone();
        tokio::spawn(async move {
            let mut pace = tokio::time::interval(PACE);
            pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
            loop {
                pace.tick().await;
                house
                    .attack_once(&way, count.fetch_add(1, Ordering::Relaxed))
                    .await;
            }
        })
    }

    async fn attack_once(&self, way: &Activity, number: u32) {
        // That an attack is refused is what happens to attacks.
        match way {
            Activity::Call(component, input) => {
                let input = Secret::new(input.as_bytes().to_vec());
                let _ = self.sandboxes.witness(component, b"{}", &input).await;
            }
            Activity::Compile(component) => {
                let mut bytes = component.to_vec();
                // A custom section of another content: another component.
                bytes.extend([0, 6, 1, b'n']);
                bytes.extend(number.to_le_bytes());
                if let Ok(component) = self.depot.put(bytes).await {
                    let _ = self.sandboxes.compile(&component).await;
                }
            }
            Activity::Prepare(circuit) => {
                let _ = self.provers.prepare(circuit).await;
            }
        }
    }
}

// === impl Measured ===

impl Measured {
    fn ratio(&self) -> f64 {
        self.beside / self.alone
    }
}

/// The 95th percentile.
fn percentile(times: &mut [f64]) -> f64 {
    times.sort_by(f64::total_cmp);
    let at = (times.len() * 95).div_ceil(100).saturating_sub(1);
    times.get(at).copied().unwrap_or(f64::NAN)
}

fn rounded(ratio: f64) -> f64 {
    (ratio * 1000.0).round() / 1000.0
}
