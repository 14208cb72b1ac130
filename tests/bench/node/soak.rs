//! `soak TASKS`: a coordinator's memory and disk while it finishes many tasks.
//!
//! One coordinator with its gateway and one worker run with the default limits. Each task proves the smallest
//! circuit with an input of its own, and has an idempotency key, as the clients give it. The last line is one JSON
//! object; what comes before is for people.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{CircuitRequest, TaskRequest, TaskState};
use aureole_tests::PATIENCE;
use aureole_tests::cluster::{Cluster, Layout};
use serde_json::json;

/// The most tasks that a batch may have.
const BATCH: u32 = 100;

/// Lines of figures in a run: one for each 10,000 of 200,000 tasks.
const LINES: u32 = 20;

/// What a folder takes of its disk.
#[derive(Clone, Copy, Default)]
struct DiskUse {
    inodes: u64,
    bytes: u64,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let tasks = std::env::args().nth(1).and_then(|text| text.parse().ok());
    let tasks: u32 = tasks.context("give the number of tasks, such as 200000")?;
    let step = LINES * BATCH;
    ensure!(
        tasks > 0 && tasks.is_multiple_of(step),
        "give a multiple of {step} tasks"
    );
    let layout = Layout {
        coordinators: 1,
        workers: 1,
        slots: 2,
        log: "warn",
        ..Layout::default()
    };
    let cluster = Cluster::with_plugins(layout, &["cubic-c"]).await?;
    let client = cluster.client("c1")?;
    let request = CircuitRequest {
        plugin: "cubic-c".parse()?,
        params: None,
    };
    let (circuit, _) = client.put_circuit(&request, PATIENCE).await?;
    let coordinator = cluster.server("c1")?;
    let process = coordinator.id().context("the coordinator has ended")?;
    let before = disk_use(&coordinator.data_dir())?;
    let begun = Instant::now();
    let mut memory = Vec::new();
    let mut running = submit(&client, &circuit.id, 0).await?;
    println!("    tasks  seconds  own memory, MiB");
    for done in (1..=tasks / BATCH).map(|batch| batch * BATCH) {
        // The next batch is queued first, so that the worker is never idle.
        let awaited = running.clone();
        if done < tasks {
            running = submit(&client, &circuit.id, done).await?;
        }
        let task = client.wait_task(&awaited, PATIENCE * 10, |_| {}).await?;
        ensure!(task.state == TaskState::Done, "{:?}", task.error);
        if done.is_multiple_of(tasks / LINES) {
            let mib = own_memory_kib(process)? / 1024;
            println!("{done:>9} {:>8} {mib:>16}", begun.elapsed().as_secs());
            memory.push(mib);
        }
    }
    let failed = client.usage("default").await?.failed;
    ensure!(failed == 0, "{failed} tasks failed");
    let after = disk_use(&coordinator.data_dir())?;
    let line = json!({
        "bench": "soak",
        "tasks": tasks,
        "memory_mib": memory,
        "disk_bytes_per_task": after.bytes.saturating_sub(before.bytes) / u64::from(tasks),
        "inodes": after.inodes.saturating_sub(before.inodes),
    });
    println!("{line}");
    Ok(())
}

/// Submits a batch whose inputs begin at `first`, and returns the id of its last task.
async fn submit(client: &Client, circuit: &str, first: u32) -> anyhow::Result<String> {
    let requests = (first..first + BATCH).map(|number| TaskRequest {
        circuit: Some(circuit.to_owned()),
        input: json!({"x": number}),
        ..TaskRequest::default()
    });
    let requests: Vec<_> = requests.collect();
    let key = format!("soak-{first}");
    // A busy machine may refuse a part of a batch for a moment. A repetition creates only the missing tasks.
    aureole_tests::eventually("a whole batch to be accepted", || async {
        let report = client.submit_batch_once(&key, requests.clone()).await?;
        let tasks = report.items.into_iter().map(|item| item.task);
        let tasks: Option<Vec<_>> = tasks.collect();
        Ok(tasks.and_then(|mut tasks| tasks.pop()).map(|task| task.id))
    })
    .await
}

/// The resident memory of a process, without the files that it maps, such as its program. Linux only.
fn own_memory_kib(process: u32) -> anyhow::Result<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status"))?;
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("RssAnon:"));
    let kib = line.and_then(|line| line.split_whitespace().next());
    Ok(kib.context("the system reports no RssAnon")?.parse()?)
}

fn disk_use(folder: &Path) -> anyhow::Result<DiskUse> {
    let mut sum = DiskUse::default();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        // The node may have removed the file since it was listed.
        let Ok(about) = entry.metadata() else {
            continue;
        };
        let below = match about.is_dir() {
            true => disk_use(&entry.path())?,
            false => DiskUse::default(),
        };
        sum.inodes += below.inodes + 1;
        // The system counts in blocks of 512 bytes.
        sum.bytes += below.bytes + about.blocks() * 512;
    }
    Ok(sum)
}
