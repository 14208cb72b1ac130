//! `failover KILLS`: how long submissions are unavailable after the leader of three coordinators is
//! killed, while provers use all cores.
//!
//! The leader is killed with SIGKILL; from then on a client submits through the two gateways that
//! stay, by turns, until it is acknowledged. The killed one comes back before the next kill.
//!
//! Workers get no new proof while there is no leader, so each starts one shortly before the kill
//! that outlasts an election. The provers' CPU use in that time is reported separately. The last
//! line is one JSON object; what comes before is for people.
//!
//! `failover disk` measures only how soon a leader with a slow disk is replaced.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

mod slow;

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{CircuitRequest, PluginRef, Stage, TaskRequest, TaskState};
use aureole_client::{Client, TaskQuery};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{eventually, fixture, http, preimage_input, processor_time};
use serde_json::json;
use tokio::task::JoinSet;

/// Promised: the median, and the 99th percentile.
const TARGETS_S: (f64, f64) = (2.0, 5.0);

/// How long a client waits for one answer: no longer than a gateway waits for a leader.
const ANSWER: Duration = Duration::from_secs(6);

/// The pause before it tries again.
const PAUSE: Duration = Duration::from_millis(10);

/// Some five seconds on one thread: as long as the longest time that is promised.
const SLOW_K: u32 = 16;

/// Quick tasks that wait when the leader is killed. Behind more than sixteen a submission is answered once it
/// is committed; behind fewer it would wait a quarter of a second for a worker, and none is free.
const BACKLOG: usize = 20;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let kills: usize = match std::env::args().nth(1) {
        Some(text) if text == "disk" => {
            println!("{}", json!({"disk_s": slow::leaders_disks().await?}));
            return Ok(());
        }
        Some(text) => text
            .parse()
            .context("give the number of kills, such as 10")?,
        None => 10,
    };
    ensure!(kills > 0, "give at least one kill");
    let slow = slow::measure().await?;
    let layout = Layout {
        log: "warn",
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
    let circuit = slow_circuit(&cluster).await?;
    println!("{kills} kills of the leader, each while every worker proves");
    let (mut gaps, mut least) = (Vec::new(), f64::INFINITY);
    for kill in 1..=kills {
        begin_proofs(&cluster, &circuit).await?;
        let leader = cluster.leader().await?;
        let (watched, before) = (Instant::now(), proved_for(&cluster)?);
        cluster.server_mut(&leader)?.kill()?;
        let killed = Instant::now();
        accepted(&cluster, &leader, kill)?;
        let gap = killed.elapsed().as_secs_f64();
        let proved = proved_for(&cluster)?.saturating_sub(before);
        let workers = cluster.workers().len() as f64;
        let share = proved.as_secs_f64() / watched.elapsed().as_secs_f64() / workers;
        println!("  {kill:>3}  {leader}  {gap:6.3} s, the provers at work for {share:.2} of it");
        gaps.push(gap);
        least = least.min(share);
        cluster.start_server(&leader)?;
        cluster.ready().await?;
    }
    report(gaps, least, &slow)
}

/// Prepares the circuit that keeps the workers busy.
async fn slow_circuit(cluster: &Cluster) -> anyhow::Result<String> {
    cluster.upload(fixture("workload")?).await?;
    let request = CircuitRequest {
        plugin: "workload".parse()?,
        params: Some(json!({"k": SLOW_K})),
    };
    let wait = Duration::from_secs(60);
    let (circuit, _) = cluster.client("c1")?.put_circuit(&request, wait).await?;
    Ok(circuit.id)
}

/// Gives every worker a proof, waits until all make them, and fills the queue behind them. The proofs of the
/// kill before end first, at much the same time, so that these begin together.
async fn begin_proofs(cluster: &Cluster, circuit: &str) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    let slow = |start: usize| TaskRequest {
        circuit: Some(circuit.to_owned()),
        input: json!({"start": start}),
        // Before all that are quick.
        priority: Some(9),
        ..TaskRequest::default()
    };
    let tasks = submit_all(&client, (1..=cluster.workers().len()).map(slow)).await?;
    eventually("every worker to prove", || async {
        for id in &tasks {
            let task = client.task(id, Duration::ZERO).await?;
            // One that has ended already shows in what the provers have of the processors.
            if task.stage != Some(Stage::Prove) && !task.state.is_final() {
                return Ok(None);
            }
        }
        Ok(Some(()))
    })
    .await?;
    let queued = TaskQuery {
        state: Some(TaskState::Queued),
        limit: Some(50),
        ..TaskQuery::default()
    };
    let waiting = client.tasks(&queued).await?.tasks.len();
    let plugin: PluginRef = "preimage".parse()?;
    let quick = |number: usize| TaskRequest {
        plugin: Some(plugin.clone()),
        input: preimage_input(number as u64),
        priority: Some(0),
        ..TaskRequest::default()
    };
    submit_all(&client, (waiting..BACKLOG).map(quick)).await?;
    Ok(())
}

/// Submits all at the same time, for an answer may wait until its proof begins; returns the tasks' ids.
async fn submit_all(
    client: &Client,
    requests: impl Iterator<Item = TaskRequest>,
) -> anyhow::Result<Vec<String>> {
    let mut submissions = JoinSet::new();
    for request in requests {
        let client = client.clone();
        submissions.spawn(async move { client.submit(&request).await });
    }
    let mut ids = Vec::new();
    while let Some(submitted) = submissions.join_next().await {
        ids.push(submitted??.id);
    }
    Ok(ids)
}

/// What the processes below the workers have had of the processors.
fn proved_for(cluster: &Cluster) -> anyhow::Result<Duration> {
    let mut all = Duration::ZERO;
    for worker in cluster.workers() {
        for child in cluster.server(&worker)?.children()? {
            // One that has ended since has nothing to tell.
            all += processor_time(child.id).unwrap_or_default();
        }
    }
    Ok(all)
}

/// Submits through those who stay until a task is acknowledged.
fn accepted(cluster: &Cluster, killed: &str, kill: usize) -> anyhow::Result<()> {
    let stay = cluster
        .coordinators()
        .into_iter()
        .filter(|name| name != killed);
    let urls: Vec<&str> = stay
        .collect::<Vec<_>>()
        .iter()
        .map(|name| cluster.url(name))
        .collect::<Result<_, _>>()?;
    let body = json!({"plugin": "preimage", "input": preimage_input(kill as u64)}).to_string();
    let key = format!("kill-{kill}");
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", key.as_str()),
    ];
    let start = Instant::now();
    for url in urls.iter().cycle() {
        let answer = http::send_within(
            ANSWER,
            url,
            "POST",
            "/api/v1/tasks",
            &headers,
            body.as_bytes(),
        );
        if answer.is_ok_and(|answer| answer.status < 300) {
            break;
        }
        ensure!(
            start.elapsed() < aureole_tests::PATIENCE,
            "no submission was accepted"
        );
        std::thread::sleep(PAUSE);
    }
    Ok(())
}

fn report(
    mut gaps: Vec<f64>,
    provers_at_work: f64,
    slow: &serde_json::Value,
) -> anyhow::Result<()> {
    gaps.sort_by(f64::total_cmp);
    let at = |share: usize| {
        let last = gaps.len() - 1;
        gaps.get((last * share).div_ceil(100))
            .copied()
            .context("nothing was measured")
    };
    let (median, p99) = (at(50)?, at(99)?);
    let (median_target, p99_target) = TARGETS_S;
    println!();
    println!("  median {median:.3} s, promised {median_target} s");
    println!("  99th percentile {p99:.3} s, promised {p99_target} s");
    println!("  the provers were at work for {provers_at_work:.2} of the time, at the least");
    println!();
    let line = json!({
        "bench": "failover",
        "slow": slow,
        "kills": gaps.len(),
        "median_s": median,
        "p99_s": p99,
        "median_target_s": median_target,
        "p99_target_s": p99_target,
        "provers_at_work": (provers_at_work * 100.0).round() / 100.0,
    });
    println!("{line}");
    Ok(())
}
