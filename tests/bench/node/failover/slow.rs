//! The figures with one slow part: a disk, the name server, a worker's line. Each has a new cluster.

use std::time::{Duration, Instant};

use anyhow::ensure;
use aureole_tests::PATIENCE;
use aureole_tests::cluster::{Layout, Part, SlowCluster};
use serde_json::{Value, json};
use tokio::time::timeout;

/// The default slots of a worker with 16 cores.
const SLOTS: u32 = 17;

/// The size of a full tree for `merkle`.
const INPUT_BYTES: usize = 4_500_000;

const MEGABITS: u64 = 20;

/// Returns the longest time from a slow disk under the leader to a quick task.
pub(crate) async fn leaders_disks() -> anyhow::Result<f64> {
    let mut disk_s = 0.0_f64;
    for sync_ms in [500, 1200, 2000, 4000, 10_000] {
        let took = leaders_disk(sync_ms).await?;
        println!("syncs of {sync_ms} ms on the leader: tasks are quick again after {took:.1} s");
        disk_s = disk_s.max(took);
    }
    Ok(disk_s)
}

pub(crate) async fn measure() -> anyhow::Result<Value> {
    let figures = json!({
        "disk_s": leaders_disks().await?,
        "names_s": killed_with_slow_names().await?,
        "line_ratio": inputs_over_a_line().await?,
    });
    println!("with slow parts: {figures}");
    Ok(figures)
}

/// Returns a cluster that has made a proof, its leader and a follower.
async fn start(part: Part, slots: u32) -> anyhow::Result<(SlowCluster, String, String)> {
    let layout = Layout {
        workers: 1,
        slots,
        ..Layout::default()
    };
    let slowed = SlowCluster::start(layout, part).await?;
    slowed.prove("c1").await?;
    let (leader, follower) = (
        slowed.cluster.leader().await?,
        slowed.cluster.follower().await?,
    );
    Ok((slowed, leader, follower))
}

async fn median(once: impl AsyncFn() -> anyhow::Result<Duration>) -> anyhow::Result<Duration> {
    let mut times = [Duration::ZERO; 7];
    for time in &mut times {
        *time = once().await?;
    }
    times.sort();
    Ok(times[times.len() / 2])
}

async fn leaders_disk(sync_ms: u64) -> anyhow::Result<f64> {
    let (slowed, leader, follower) = start(Part::Disk, 1).await?;
    let usual = median(async || slowed.prove(&follower).await).await?;
    slowed.slow(&leader, Part::Disk, sync_ms)?;
    let began = Instant::now();
    while slowed.prove(&follower).await? >= 2 * usual {
        ensure!(began.elapsed() < PATIENCE, "tasks stay slow");
    }
    Ok(began.elapsed().as_secs_f64())
}

async fn killed_with_slow_names() -> anyhow::Result<f64> {
    let (mut slowed, leader, follower) = start(Part::Names, 1).await?;
    for name in slowed.cluster.names() {
        slowed.slow(&name, Part::Names, 5000)?;
        slowed.disconnect(&name);
    }
    slowed.cluster.server_mut(&leader)?.kill()?;
    let killed = Instant::now();
    timeout(PATIENCE, slowed.submit(&follower, 0)).await?;
    Ok(killed.elapsed().as_secs_f64())
}

async fn inputs_over_a_line() -> anyhow::Result<f64> {
    let (mut slowed, leader, _) = start(Part::Rate, SLOTS).await?;
    slowed.cluster.server_mut("w1")?.stop(PATIENCE)?;
    let mut tasks = Vec::new();
    for _ in 0..SLOTS {
        tasks.extend(timeout(PATIENCE, slowed.submit(&leader, INPUT_BYTES)).await?);
    }
    slowed.slow("w1", Part::Rate, MEGABITS)?;
    slowed.cluster.start_server("w1")?;
    let began = Instant::now();
    for id in &tasks {
        timeout(PATIENCE, slowed.finish(&leader, id)).await??;
    }
    let least = Duration::from_micros((8 * tasks.len() * INPUT_BYTES) as u64 / MEGABITS);
    Ok(began.elapsed().div_duration_f64(least))
}
