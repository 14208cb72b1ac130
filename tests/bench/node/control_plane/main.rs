//! Three coordinators without provers: `control_plane queue CLIENTS [quick]` measures them with a growing
//! queue of empty tasks, and `control_plane replay PROOFS [quick]` with proofs that were recorded before.
//! `control_plane fleet WORKERS TASKS SECONDS [PROOF_MS]` measures them with many workers that come and go.
//! `control_plane operations SIZE` times each operation of a node with so many tenants, keys and plugins.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

mod fleet;
mod group;
mod operations;
mod queue;
mod replay;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use tokio::task::JoinSet;

use self::group::Client;

/// What `aureole` runs with.
#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

/// The turn before the first that counts.
const WARM_UP: Duration = Duration::from_secs(1);

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(2).collect();
    let quick = arguments.iter().any(|argument| argument == "quick");
    let count = arguments.first().context("give a number, such as 64");
    match std::env::args().nth(1).as_deref() {
        Some("replay") => replay::run(count?.parse()?, quick).await,
        Some("queue") => queue::run(count?.parse()?, quick).await,
        Some("operations") => operations::run(count?.parse()?).await,
        Some("fleet") => fleet::run(&arguments).await,
        Some(fleet::workers::ARGUMENT) => fleet::workers::run().await,
        _ => bail!("name a measurement: `replay`, `queue`, `fleet` or `operations`"),
    }
}

/// Has all clients work for a while; returns tasks a second.
async fn turn(clients: &[Client], time: Duration) -> anyhow::Result<f64> {
    let (over, done) = (
        Arc::new(AtomicBool::new(false)),
        Arc::new(AtomicU64::new(0)),
    );
    let begun = Instant::now();
    let mut working = JoinSet::new();
    for client in clients {
        let (client, over, done) = (client.clone(), Arc::clone(&over), Arc::clone(&done));
        working.spawn(async move {
            while !over.load(Ordering::Relaxed) {
                client.one().await?;
                done.fetch_add(1, Ordering::Relaxed);
            }
            anyhow::Ok(())
        });
    }
    tokio::time::sleep(time).await;
    over.store(true, Ordering::Relaxed);
    while let Some(ended) = working.join_next().await {
        ended??;
    }
    let tasks = u32::try_from(done.load(Ordering::Relaxed))?;
    Ok(f64::from(tasks) / begun.elapsed().as_secs_f64())
}

fn hundredths(ratio: f64) -> f64 {
    (ratio * 100.0).round() / 100.0
}

fn shown(turns: &[f64]) -> String {
    let turns: Vec<String> = turns.iter().map(|rate| format!("{rate:>7.0}")).collect();
    turns.join(" ")
}

fn median(turns: &mut [f64]) -> f64 {
    turns.sort_by(f64::total_cmp);
    turns.get(turns.len() / 2).copied().unwrap_or_default()
}
