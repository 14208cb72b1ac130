//! `scale PROOFS [quick]`: proofs per second with one and with two workers of one thread each.
//!
//! There is only one coordinator, which leaves the rest of the machine to the workers. The same
//! proofs are made with one worker and with two, in turns. Two cores of a shared machine do not
//! always give twice the speed, so one and two independent processes of stock halo2 prove in the
//! same rounds and show the possible gain. The last line is one JSON object; what comes before is
//! for people.
//!
//! All proofs of a round are submitted at the same time. A submission is answered when its witness has
//! passed its check, or after a quarter of a second in the queue: one after the other they would be four a
//! second at the most, and two workers would wait for them.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

use std::io::{self, BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{CircuitRequest, TaskRequest, TaskState};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{Native, PATIENCE, eventually, fixture};
use aureole_workload::Workload;
use serde_json::json;
use tokio::task::JoinSet;

/// What is promised on two cores.
const TARGET: f64 = 1.9;

/// Rounds of one worker and two, by turns: what else the machine does changes slower than that. One when it
/// is to be quick.
const ROUNDS: usize = 3;

/// A proof takes some tenths of a second on one thread: far more than what surrounds it.
const K: u32 = 12;

/// The hidden part of one process of stock halo2.
const STOCK: &str = "stock";

/// Proofs that each such process makes in a round.
const STOCK_PROOFS: u32 = 5;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let proofs: usize = match std::env::args().nth(1) {
        Some(part) if part == STOCK => return stock(),
        Some(text) => text
            .parse()
            .context("give the proofs of a round, such as 20")?,
        None => 20,
    };
    ensure!(proofs >= 2, "give at least two proofs a round");
    let rounds = match std::env::args().nth(2) {
        Some(_) => 1,
        None => ROUNDS,
    };
    let layout = Layout {
        coordinators: 1,
        workers: 2,
        log: "warn",
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &[]).await?;
    cluster.upload(fixture("workload")?).await?;
    let request = CircuitRequest {
        plugin: "workload".parse()?,
        params: Some(json!({"k": K})),
    };
    let wait = Duration::from_secs(60);
    let (circuit, _) = cluster.client("c1")?.put_circuit(&request, wait).await?;
    let [mut one, mut two] = [Vec::new(), Vec::new()];
    let [mut stock_one, mut stock_two] = [Vec::new(), Vec::new()];
    warm(&cluster, &circuit.id).await?;
    for round in 1..=rounds {
        let both = rate(&cluster, &circuit.id, proofs).await?;
        stock_two.push(stock_rate(2)?);
        cluster.server_mut("w2")?.stop(Duration::from_secs(30))?;
        let alone = rate(&cluster, &circuit.id, proofs).await?;
        stock_one.push(stock_rate(1)?);
        cluster.start_server("w2")?;
        warm(&cluster, &circuit.id).await?;
        println!("  round {round}: {alone:.3} proofs/s with one worker, {both:.3} with two");
        one.push(alone);
        two.push(both);
    }
    let (one, two) = (median(one)?, median(two)?);
    let ratio = two / one;
    let stock_ratio = median(stock_two)? / median(stock_one)?;
    println!("\n  {one:.3} and {two:.3} proofs/s: ratio {ratio:.3}, promised {TARGET}");
    println!("  two processes of stock halo2 over one: {stock_ratio:.3}\n");
    let line = json!({
        "bench": "scale",
        "proofs": proofs,
        "one_worker_per_s": one,
        "two_workers_per_s": two,
        "ratio": ratio,
        "stock_ratio": stock_ratio,
        "target": TARGET,
    });
    println!("{line}");
    Ok(())
}

/// Has both workers make their keys, before anything is timed: each takes one of some proofs, once it has
/// joined.
async fn warm(cluster: &Cluster, circuit: &str) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    eventually("both workers to join", || async {
        let workers = client.workers().await?.workers;
        let joined = workers.iter().filter(|worker| worker.joined).count();
        Ok((joined == cluster.workers().len()).then_some(()))
    })
    .await?;
    rate(cluster, circuit, 4).await?;
    Ok(())
}

/// Submits so many proofs at once and waits for all.
async fn rate(cluster: &Cluster, circuit: &str, proofs: usize) -> anyhow::Result<f64> {
    let client = cluster.client("c1")?;
    let start = Instant::now();
    let mut submitted = JoinSet::new();
    for number in 1..=proofs {
        let request = TaskRequest {
            circuit: Some(circuit.to_owned()),
            input: json!({"start": number}),
            ..TaskRequest::default()
        };
        let client = client.clone();
        submitted.spawn(async move { client.submit(&request).await });
    }
    let mut tasks = Vec::new();
    while let Some(task) = submitted.join_next().await {
        tasks.push(task??.id);
    }
    for task in &tasks {
        let task = client.wait_task(task, PATIENCE, |_| {}).await?;
        ensure!(
            task.state == TaskState::Done,
            "a proof failed: {:?}",
            task.error
        );
    }
    let proofs = u32::try_from(proofs)?;
    Ok(f64::from(proofs) / start.elapsed().as_secs_f64())
}

/// Proofs per second of so many processes of stock halo2, each with one thread.
fn stock_rate(processes: u32) -> anyhow::Result<f64> {
    let mut provers = Vec::new();
    for _ in 0..processes {
        let mut prover = Command::new(std::env::current_exe()?)
            .arg(STOCK)
            .env("RAYON_NUM_THREADS", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let told = prover.stdout.take().context("its output is piped")?;
        provers.push((prover, BufReader::new(told)));
    }
    // All have their keys before any proves.
    for (_, told) in &mut provers {
        told.read_line(&mut String::new())?;
    }
    let start = Instant::now();
    for (prover, _) in &mut provers {
        // Its input ends, which is the sign.
        drop(prover.stdin.take());
    }
    for (prover, _) in &mut provers {
        ensure!(prover.wait()?.success(), "a process of stock halo2 failed");
    }
    Ok(f64::from(processes * STOCK_PROOFS) / start.elapsed().as_secs_f64())
}

/// One process of stock halo2: makes keys, says so, and proves when its input has ended.
fn stock() -> anyhow::Result<()> {
    let native = Native::<Workload>::new(&json!({"k": K}), K)?;
    println!("ready");
    io::copy(&mut io::stdin(), &mut io::sink())?;
    for start in 1..=STOCK_PROOFS {
        let (assigned, instance) = native.assign(&json!({"start": start}))?;
        native.prove(assigned, &instance)?;
    }
    Ok(())
}

fn median(mut figures: Vec<f64>) -> anyhow::Result<f64> {
    figures.sort_by(f64::total_cmp);
    figures
        .get(figures.len() / 2)
        .copied()
        .context("nothing was measured")
}
