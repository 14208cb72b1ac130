//! Accepted tasks wait for a failed vault, disk or object store, and need no archive.
#![cfg(target_os = "linux")]

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::TaskState;
use aureole_ledger::limits::ATTEMPTS_MAX;
use aureole_servers::Postgres;
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, damage, eventually, http, plugin, preimage_input};

use crate::story::rounds;

fn layout(store: Store) -> Layout {
    Layout {
        coordinators: 1,
        workers: 1,
        store,
        ..Layout::default()
    }
}

/// Stops the worker, and submits a task.
async fn accept(cluster: &mut Cluster) -> anyhow::Result<String> {
    cluster.server_mut("w1")?.stop(PATIENCE)?;
    let client = cluster.client("c1")?;
    Ok(client.submit_to("preimage", &preimage_input(1)).await?.id)
}

/// Waits until a task has outlasted its limit of attempts with this code, and `explain` names the cause.
async fn waits(cluster: &Cluster, task: &str, code: &str, cause: &str) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    for least in 1..=ATTEMPTS_MAX as usize {
        eventually(cause, || async {
            let seen = client.task(task, Duration::from_secs(1)).await?;
            ensure!(!seen.state.is_final(), "{seen:?}");
            let problems = seen.attempts.iter().filter_map(|it| it.problem.as_ref());
            let ended = problems.filter(|it| it.code() == code).count();
            let is_named = client.explain(task).await?.summary.contains(cause);
            Ok((ended >= least && is_named).then_some(()))
        })
        .await?;
    }
    depot_check_is(cluster, false).await
}

async fn depot_check_is(cluster: &Cluster, ok: bool) -> anyhow::Result<()> {
    eventually("the check of the depot", || async {
        let mut checks = cluster.client("c1")?.ready().await?.checks.into_iter();
        Ok(checks
            .any(|it| it.name == "depot" && it.ok == ok)
            .then_some(()))
    })
    .await
}

async fn succeeds(cluster: &Cluster, task: &str) -> anyhow::Result<()> {
    let task = cluster
        .client("c1")?
        .wait_task(task, PATIENCE, |_| {})
        .await?;
    ensure!(task.state == TaskState::Done, "{task:?}");
    depot_check_is(cluster, true).await
}

async fn restart(cluster: &mut Cluster, reserve: Option<u64>) -> anyhow::Result<()> {
    cluster.server_mut("c1")?.stop(PATIENCE)?;
    cluster.server("c1")?.keep_back(reserve)?;
    cluster.heal().await
}

#[tokio::test]
async fn an_unreadable_vault_uses_up_no_attempt() -> anyhow::Result<()> {
    rounds(layout(Store::Disks), async |cluster, _| {
        let task = accept(cluster).await?;
        let keys = cluster.server("c1")?.data_dir().join("vault/keys");
        let aside = keys.with_extension("aside");
        fs::rename(&keys, &aside)?;
        cluster.start_server("w1")?;
        waits(cluster, &task, "node.input_key", "vault").await?;
        fs::rename(aside, keys)?;
        succeeds(cluster, &task).await
    })
    .await
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn a_store_that_is_down_uses_up_no_attempt() -> anyhow::Result<()> {
        rounds(layout(Store::Minio), async |cluster, _| {
            let task = accept(cluster).await?;
            cluster.minio()?.kill()?;
            // Without the cache the attempts end at a read, which gives up sooner than a write.
            for file in damage::files(&cluster.server("c1")?.data_dir().join("depot/blobs"))? {
                fs::remove_file(file)?;
            }
            cluster.start_server("w1")?;
            waits(cluster, &task, "node.storage", "object store").await?;
            cluster.minio()?.restart()?;
            succeeds(cluster, &task).await
        })
        .await
    }

    #[tokio::test]
    async fn a_full_disk_rejects_no_plugin_and_fails_no_proof() -> anyhow::Result<()> {
        let layout = Layout {
            slots: 2,
            ..layout(Store::Disks)
        };
        rounds(layout, async |cluster, _| {
            let proof = accept(cluster).await?;
            let headers = [
                ("content-type", "application/wasm"),
                ("prefer", "respond-async"),
            ];
            let (url, path) = (cluster.url("c1")?, "/api/v1/plugins?wait=0s");
            let upload = http::send(url, "POST", path, &headers, &plugin("range")?)?.json()?;
            let inspection = upload["task"].as_str().context("no task")?;
            restart(cluster, Some(1 << 60)).await?;
            waits(cluster, inspection, "node.disk_full", "disk is full").await?;
            restart(cluster, None).await?;
            succeeds(cluster, inspection).await?;
            succeeds(cluster, &proof).await
        })
        .await
    }

    #[tokio::test]
    async fn a_task_whose_blobs_are_damaged_everywhere_fails_instead_of_waiting()
    -> anyhow::Result<()> {
        rounds(layout(Store::Disks), async |cluster, _| {
            let task = accept(cluster).await?;
            for file in damage::files(&cluster.server("c1")?.data_dir().join("depot/blobs"))? {
                fs::write(file, "damaged")?;
            }
            fs::remove_dir_all(cluster.server("w1")?.data_dir().join("blobs"))?;
            restart(cluster, None).await?;
            let task = cluster
                .client("c1")?
                .wait_task(&task, PATIENCE, |_| {})
                .await?;
            let error = format!("{:?}", task.error);
            ensure!(error.contains("node.data_lost"), "{task:?}");
            Ok(())
        })
        .await
    }

    #[tokio::test]
    async fn a_task_ends_while_the_archive_is_down() -> anyhow::Result<()> {
        let postgres = Postgres::start()?;
        let services = format!(
            "[archive]\nurl = \"{}\"\nledger_tasks = 0\n",
            postgres.database()?
        );
        let layout = Layout {
            services,
            ..layout(Store::Disks)
        };
        let mut cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
        let task = accept(&mut cluster).await?;
        postgres.kill()?;
        cluster.start_server("w1")?;
        succeeds(&cluster, &task).await
    }
}
