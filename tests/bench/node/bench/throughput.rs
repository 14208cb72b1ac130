//! `throughput N`: proofs per second of a default node with a deep queue, relative to Zakura at its best.
//!
//! Both sides start from the leaves, so synthesis counts for both. The node also stores each input,
//! checks each witness, and has stock halo2 verify each proof.

use std::time::Instant;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{TaskRequest, TaskState};
use aureole_tests::{Node, Options, PATIENCE, merkle_input};
use serde_json::{Value, json};

use crate::figures::{median, rounded};
use crate::peer::Zakura;

/// Of the Merkle path.
const DEPTH: u32 = 32;

/// Turns of each side.
const ROUNDS: u32 = 5;

/// Proofs made one by one for the time of a lone proof.
const LONE: u32 = 5;

/// What the platform did with a deep queue.
struct Deep {
    per_s: f64,
    /// Of each proof, from its lease to its end, in milliseconds.
    latencies: Vec<f64>,
}

pub(crate) async fn run(proofs: u32) -> anyhow::Result<Value> {
    let cores = u32::try_from(std::thread::available_parallelism()?.get())?;
    let node = Node::start_with(Options::as_by_default())?;
    let node = node.having(&["merkle"]).await?;
    let (client, circuit) = (
        node.client()?,
        node.circuit("merkle", json!({"depth": DEPTH})).await?,
    );
    let k = circuit.shape.context("the circuit has no shape")?.k;
    let mut zakura = Zakura::start(DEPTH, k)?;
    // Every slot has its keys, and the scheduler has seen what a proof takes.
    deep(&client, &circuit.id, 6 * cores).await?;
    zakura.rate(1, cores)?;
    let mut lone = Vec::new();
    for _ in 0..LONE {
        lone.extend(deep(&client, &circuit.id, 1).await?.latencies);
    }
    let lone = median(&lone)?;
    let (mut rates, mut slowest) = ([const { Vec::new() }; 3], 0.0_f64);
    for round in 1..=ROUNDS {
        let (one_loop, loops) = (zakura.rate(1, proofs)?, zakura.rate(cores, proofs)?);
        let deep = deep(&client, &circuit.id, proofs).await?;
        slowest = deep.latencies.iter().copied().fold(slowest, f64::max);
        println!(
            "round {round}, proofs/s: one loop {one_loop:.2}, a loop for each core {loops:.2}, the node {:.2}",
            deep.per_s
        );
        for (rates, rate) in rates.iter_mut().zip([one_loop, loops, deep.per_s]) {
            rates.push(rate);
        }
    }
    let [one_loop, loops, platform] = &rates;
    let platform = median(platform)?;
    println!("a lone proof takes {lone:.0} ms, the slowest of a deep queue {slowest:.0} ms");
    Ok(json!({
        "bench": "throughput",
        "platform_per_s": rounded(platform),
        "over_best": rounded(platform / median(one_loop)?.max(median(loops)?)),
        "lone_ms": rounded(lone),
        "slowest_over_lone": rounded(slowest / lone),
    }))
}

/// Submits so many at once and waits for all.
async fn deep(client: &Client, circuit: &str, proofs: u32) -> anyhow::Result<Deep> {
    let begun = Instant::now();
    let mut tasks = Vec::new();
    for _ in 0..proofs {
        let request = TaskRequest {
            circuit: Some(circuit.to_owned()),
            input: merkle_input(),
            ..TaskRequest::default()
        };
        tasks.push(client.submit(&request).await?.id);
    }
    let mut latencies = Vec::new();
    for task in &tasks {
        let task = client.wait_task(task, PATIENCE, |_| {}).await?;
        ensure!(
            task.state == TaskState::Done,
            "a proof failed: {:?}",
            task.error
        );
        let times = task.timings_ms.context("a task has no times")?;
        let parts = [times.witness, times.check, times.prove, times.verify];
        latencies.push(parts.into_iter().flatten().sum());
    }
    Ok(Deep {
        per_s: f64::from(proofs) / begun.elapsed().as_secs_f64(),
        latencies,
    })
}
