//! Files that rot while a coordinator is down: flipped bits. What is damaged is found, never served,
//! and repaired from the others.

use std::path::PathBuf;

use anyhow::ensure;
use aureole_tests::cluster::{Cluster, Layout, TrafficProfile};
use aureole_tests::{PATIENCE, Random, damage};

use crate::story::{calm, clients, ends_well, rounds};

/// Starts a coordinator over a log that has rotted. It must refuse, and gets an empty disk, as its
/// operator would give it one.
async fn refuses_and_is_replaced(cluster: &mut Cluster, name: &str) -> anyhow::Result<()> {
    cluster.start_server(name)?;
    let status = cluster.server_mut(name)?.ended(PATIENCE)?;
    ensure!(
        !status.success(),
        "{name} ended well over a log that has rotted"
    );
    cluster.server(name)?.lose_disk()?;
    cluster.replace(name).await
}

fn files(cluster: &Cluster, name: &str, below: &str) -> anyhow::Result<Vec<PathBuf>> {
    let found = damage::files(&cluster.server(name)?.data_dir().join(below))?;
    ensure!(!found.is_empty(), "{name} has no files in {below}");
    Ok(found)
}

#[tokio::test]
async fn flipped_bits_in_a_log_never_become_facts() -> anyhow::Result<()> {
    rounds(Layout::default(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        traffic.goes_on(10).await?;
        let rotten = cluster.follower().await?;
        cluster.server_mut(&rotten)?.kill()?;
        for file in files(cluster, &rotten, "raft")? {
            flip(&file, random)?;
        }
        refuses_and_is_replaced(cluster, &rotten).await?;
        traffic.goes_on(5).await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_corrupt_blob_is_never_served_and_is_repaired() -> anyhow::Result<()> {
    rounds(Layout::default(), async |cluster, random| {
        let habits = TrafficProfile {
            // The same submissions come again below, and must not find a task that was cancelled.
            cancel_one_in: 0,
            ..calm(12)
        };
        let recorded = clients(cluster, habits, random).finish()?;
        ends_well(cluster, &recorded).await?;
        let rotten = cluster.leader().await?;
        let mut flipped = flip_all(cluster, &rotten, "depot", random)?;
        // What a worker keeps: blobs it has pulled, and compiled plugins.
        for worker in cluster.workers() {
            cluster.server(&worker)?.keep_own_code()?;
            flipped += flip_all(cluster, &worker, "", random)?;
        }
        eprintln!("flipped {flipped} bits, one in each file of {rotten}'s depot and the workers");
        cluster.ready().await?;
        // Download every proof again. The leader serves them from its own disk, where all blobs are
        // corrupt.
        cluster.hand_over(&rotten).await?;
        ends_well(cluster, &recorded).await?;
        // And new ones, by workers whose caches are all corrupt.
        let recorded = clients(cluster, calm(24), random).finish()?;
        ends_well(cluster, &recorded).await?;
        cluster.repaired().await
    })
    .await
}

/// Kills a process, flips a bit in each of its files, and starts it again.
fn flip_all(
    cluster: &mut Cluster,
    name: &str,
    below: &str,
    random: &mut Random,
) -> anyhow::Result<usize> {
    cluster.server_mut(name)?.kill()?;
    let files = files(cluster, name, below)?;
    for file in &files {
        flip(file, random)?;
    }
    cluster.start_server(name)?;
    Ok(files.len())
}

/// Flips a bit, unless the file is empty.
fn flip(file: &std::path::Path, random: &mut Random) -> anyhow::Result<()> {
    if std::fs::metadata(file)?.len() > 0 {
        damage::flip_bit(file, random)?;
    }
    Ok(())
}
