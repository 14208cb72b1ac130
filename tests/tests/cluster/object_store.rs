//! A cluster whose blobs are in MinIO: lost disks, a store that fails, the move, and a restore.
#![cfg(target_os = "linux")]

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_servers::{Minio, Postgres};
use aureole_store::{Blobs as _, Digest, SMALL_BLOB_BYTES_MAX};
use aureole_tests::cluster::{Cluster, Layout, Store, TrafficProfile};
use aureole_tests::{PATIENCE, eventually, http, preimage_input};
use serde_json::{Value, json};

use crate::backup::{log_key, while_stopped};
use crate::story::{calm, clients, ends_well, rounds};

fn layout(store: Store) -> Layout {
    Layout {
        workers: 1,
        store,
        ..Layout::default()
    }
}

/// Clients whose tasks all end with a proof.
fn proving(submissions: u64) -> TrafficProfile {
    TrafficProfile {
        cancel_one_in: 0,
        ..calm(submissions)
    }
}

/// Removes every blob from the disks of all coordinators and workers at once.
async fn lose_all_blobs(cluster: &mut Cluster) -> anyhow::Result<()> {
    for name in cluster.names() {
        cluster.server_mut(&name)?.kill()?;
    }
    for name in cluster.coordinators() {
        fs::remove_dir_all(cluster.server(&name)?.data_dir().join("depot"))?;
    }
    for name in cluster.workers() {
        fs::remove_dir_all(cluster.server(&name)?.data_dir().join("blobs"))?;
    }
    cluster.heal().await
}

async fn move_blobs(cluster: &Cluster, flags: &[&str]) -> anyhow::Result<Value> {
    let arguments = [&["move-blobs", "--output", "json"], flags].concat();
    Ok(serde_json::from_str(&cluster.operate(&arguments).await?)?)
}

async fn refused_move(cluster: &Cluster, reason: &str) -> anyhow::Result<()> {
    let told = format!("{:?}", move_blobs(cluster, &[]).await);
    ensure!(told.starts_with("Err") && told.contains(reason), "{told}");
    Ok(())
}

#[tokio::test]
async fn a_cluster_that_lost_all_coordinators_blobs_serves_every_proof() -> anyhow::Result<()> {
    rounds(layout(Store::Minio), async |cluster, random| {
        let recorded = clients(cluster, proving(8), random).finish()?;
        let large = (0..=250_u8).collect::<Vec<_>>().repeat(70_000);
        ensure!(large.len() as u64 > SMALL_BLOB_BYTES_MAX);
        let blobs = cluster.blobs_at("c1").await?;
        let digest = blobs.put(large.clone().into()).await?;
        // Some tasks may still be waiting, so their inputs must survive too.
        lose_all_blobs(cluster).await?;
        ends_well(cluster, &recorded).await?;
        lose_all_blobs(cluster).await?;
        ends_well(cluster, &recorded).await?;
        let blobs = cluster.blobs_at("c2").await?;
        ensure!(blobs.get(&digest, u64::MAX).await? == large);
        cluster.repaired().await
    })
    .await
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn a_store_that_is_killed_stalled_or_full_under_load_loses_nothing() -> anyhow::Result<()>
    {
        type Change = fn(&Minio) -> anyhow::Result<()>;
        let faults: [(Change, Change); 3] = [
            (Minio::kill, Minio::restart),
            (Minio::pause, Minio::resume),
            (|it| it.set_full(true), |it| it.set_full(false)),
        ];
        rounds(layout(Store::Minio), async |cluster, random| {
            let traffic = clients(cluster, calm(u64::MAX), random);
            for (begin, end) in faults {
                traffic.goes_on(8).await?;
                begin(cluster.minio()?)?;
                let task = json!({"plugin": "preimage", "input": preimage_input(1 << 40)});
                let answer =
                    http::post_json(cluster.url("c1")?, "/api/v1/tasks", &task.to_string())?;
                let problem = answer.json()?;
                ensure!(answer.status == 503, "{problem}");
                ensure!(problem["code"] == "node.storage", "{problem}");
                ensure!(problem.to_string().contains("object store"), "{problem}");
                ensure!(answer.header("retry-after").is_some(), "{problem}");
                end(cluster.minio()?)?;
            }
            traffic.goes_on(8).await?;
            let recorded = traffic.stop()?;
            ends_well(cluster, &recorded).await?;
            lose_all_blobs(cluster).await?;
            ends_well(cluster, &recorded).await
        })
        .await
    }

    #[tokio::test]
    async fn a_running_cluster_moves_its_blobs_and_goes_on_after_an_interruption()
    -> anyhow::Result<()> {
        let postgres = Postgres::start()?;
        let archive = || -> anyhow::Result<String> {
            let url = postgres.database()?;
            Ok(format!("[archive]\nurl = \"{url}\"\nledger_tasks = 0\n"))
        };
        let layout = Layout {
            services: archive()?,
            ..layout(Store::Disks)
        };
        let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
        let (minio, mut random) = (Minio::start()?, aureole_tests::Random::seeded()?);
        let client = cluster.client("c1")?;
        let mut proofs = Vec::new();
        for input in 0..6 {
            let input = preimage_input((1 << 40) + input);
            let task = client.submit_to("preimage", &input).await?;
            client.wait_task(&task.id, PATIENCE, |_| {}).await?;
            proofs.push((client.proof(&task.id).await?, task.id));
        }
        refused_move(&cluster, "has no object store").await?;
        // Nothing refers to it yet, like the proof of a task that is just ending.
        let blobs = cluster.blobs_at("c2").await?;
        let early = blobs.put("a result".into()).await?;

        let traffic = clients(&cluster, calm(u64::MAX), &mut random);
        let on_disks = fs::read_to_string(cluster.server("c3")?.config())?;
        for name in cluster.coordinators() {
            if name == "c3" {
                cluster.hand_over("c1").await?;
                refused_move(&cluster, "3] have not connected").await?;
            }
            traffic.goes_on(3).await?;
            let server = cluster.server_mut(&name)?;
            server.stop(Duration::from_secs(30))?;
            let config = fs::read_to_string(server.config())?;
            fs::write(server.config(), config + &minio.section("one"))?;
            cluster.heal().await?;
        }
        minio.kill()?;
        refused_move(&cluster, "run the command again").await?;
        minio.restart()?;
        let moved = eventually("the move", || async {
            Ok(move_blobs(&cluster, &[]).await.ok())
        });
        assert_eq!(moved.await?["missing"], 0);
        traffic.goes_on(3).await?;
        let recorded = traffic.stop()?;

        lose_all_blobs(&mut cluster).await?;
        for (proof, task) in &proofs {
            assert_eq!(client.proof(task).await?, *proof);
        }
        let blobs = cluster.blobs_at("c1").await?;
        assert_eq!(blobs.get(&early, u64::MAX).await?, "a result");
        ends_well(&mut cluster, &recorded).await?;

        let (proof, task) = proofs.first().context("no proof")?;
        let object = format!("{}/one/blobs/{}", Minio::BUCKET, Digest::of(proof));
        minio.request("DELETE", &object, b"")?;
        refused_move(&cluster, "1 blobs are lost").await?;
        let answer = http::get(cluster.url("c1")?, &format!("/api/v1/tasks/{task}/proof"))?;
        assert_eq!(answer.json()?["code"], "node.data_lost");

        let server = cluster.server_mut("c3")?;
        server.kill()?;
        fs::write(server.config(), on_disks)?;
        cluster.start_server("c3")?;
        assert!(!cluster.server_mut("c3")?.ended(PATIENCE)?.success());
        assert!(cluster.server("c3")?.log()?.contains("depot.s3 is not set"));
        Ok(())
    }

    #[tokio::test]
    async fn a_restored_cluster_removes_no_blob_until_it_takes_the_store_over() -> anyhow::Result<()>
    {
        rounds(layout(Store::Minio), async |cluster, random| {
            let recorded = clients(cluster, proving(4), random).finish()?;
            ends_well(cluster, &recorded).await?;
            let (all, first) = (cluster.coordinators(), log_key(cluster).await?);
            let restore = "mv data old; cp -a old data; rm -r data/depot";
            while_stopped(cluster, &all, restore).await?;
            let restored = log_key(cluster).await?;
            ensure!(restored != first, "the restore was not noticed");
            cluster.trust(restored);
            let refused = cluster
                .operate(&["gc"])
                .await
                .map_err(|why| why.to_string());
            ensure!(
                refused
                    .as_ref()
                    .is_err_and(|why| why.contains("--take-over")),
                "{refused:?}"
            );
            assert_eq!(move_blobs(cluster, &[]).await?["collects"], false);
            let taken = move_blobs(cluster, &["--take-over"]).await?;
            assert_eq!(taken["collects"], true);
            let collected = cluster.operate(&["gc"]).await?;
            ensure!(!collected.contains("failed"), "{collected}");
            ends_well(cluster, &recorded).await
        })
        .await
    }
}
