//! Workers at the object store: large blobs bypass the coordinators, and keys and parameters are shared.
#![cfg(target_os = "linux")]

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{TaskState, Timestamp};
use aureole_servers::Minio;
use aureole_store::{Blobs as _, Digest, SMALL_BLOB_BYTES_MAX};
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, eventually, fixture, params_dir};
use serde_json::json;
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::large::ALL_LARGE;

/// The smallest parameters that are shared.
const PARAMS: &str = "halo2-ipa-vesta-k15.params";

fn layout(workers: u8) -> Layout {
    Layout {
        coordinators: 1,
        workers,
        store: Store::Minio,
        ..Layout::default()
    }
}

#[tokio::test]
async fn a_workers_large_blob_is_stored_and_read_without_a_coordinator() -> anyhow::Result<()> {
    let cluster = Cluster::start(layout(1)).await?;
    let large = (0..=250_u8).collect::<Vec<_>>().repeat(70_000);
    ensure!(large.len() as u64 > SMALL_BLOB_BYTES_MAX);
    let log = tempfile::NamedTempFile::new()?;
    let to_file = tracing_subscriber::fmt().with_writer(log.reopen()?);
    let _logging = to_file.finish().set_default();
    let writer = cluster.blobs_at("c1").await?;
    let digest = writer.put(large.clone().into()).await?;
    let depot = cluster.server("c1")?.data_dir().join("depot");
    let mut find = std::process::Command::new("find");
    let found = find.arg(depot).args(["-size", "+16M"]).output()?;
    ensure!(
        found.status.success() && found.stdout.is_empty(),
        "{found:?}"
    );
    let reader = cluster.blobs_at("c1").await?;
    ensure!(reader.get(&digest, u64::MAX).await? == large);
    let log = fs::read_to_string(log.path())?;
    ensure!(!log.contains("directly"), "a transfer fell back: {log}");
    Ok(())
}

/// Starts a worker that has only the parameters of every start, and for which every circuit is large.
fn start_new(cluster: &mut Cluster, name: &str) -> anyhow::Result<()> {
    let (worker, shared) = (cluster.server(name)?, params_dir()?);
    let own = worker.data_dir().join("own-params");
    fs::create_dir_all(&own)?;
    for k in 4..=14 {
        for extension in ["params", "ordinates"] {
            let file = format!("halo2-ipa-vesta-k{k}.{extension}");
            // A missing one is computed.
            let _ = fs::copy(shared.join(&file), own.join(&file));
        }
    }
    let config = fs::read_to_string(worker.config())?;
    let config = config.replace(&shared.display().to_string(), &own.display().to_string());
    fs::write(worker.config(), config + ALL_LARGE)?;
    cluster.start_server(name)
}

/// Has a worker prove alone, and returns the lines of its log about fetched files.
async fn prove_on(cluster: &mut Cluster, name: &str) -> anyhow::Result<String> {
    let client = cluster.client("c1")?;
    let request = json!({"plugin": "workload", "params": {"k": 15}, "input": {"start": 3}});
    let task = client.submit(&serde_json::from_value(request)?).await?;
    let task = client.wait_task(&task.id, 3 * PATIENCE, |_| {}).await?;
    ensure!(task.state == TaskState::Done, "{task:?}");
    let log = cluster.server(name)?.log()?;
    let lines = log
        .lines()
        .filter(|it| it.contains("fetched a shared file"));
    Ok(lines.collect())
}

/// The kinds of the files that a worker wrote after its last fetch. A file that is made again replaces the old one.
fn made_after_fetch(cluster: &Cluster, name: &str) -> anyhow::Result<Vec<String>> {
    let worker = cluster.server(name)?;
    let log = worker.log()?;
    let line = log.lines().rfind(|it| it.contains("fetched a shared file"));
    let time = line.and_then(|it| it.split_whitespace().next());
    let fetched: Timestamp = time.context("nothing was fetched")?.parse()?;
    let fetched = UNIX_EPOCH + Duration::from_millis(fetched.millis() + 1);
    let mut files = vec![worker.data_dir().join("own-params").join(PARAMS)];
    for key in fs::read_dir(worker.data_dir().join("proving-keys"))? {
        files.push(key?.path());
    }
    let mut made = Vec::new();
    for file in files {
        if file.metadata()?.created()? > fetched {
            made.extend(file.extension().map(|it| it.display().to_string()));
        }
    }
    Ok(made)
}

/// Waits until the worker has shared so many files, and stops it.
async fn retire(cluster: &mut Cluster, name: &str, files: usize) -> anyhow::Result<()> {
    let worker = cluster.server(name)?;
    eventually("the worker to share its files", || async {
        let log = worker.log()?;
        let shared = log.lines().filter(|it| it.contains("shared a file"));
        Ok((shared.count() >= files).then_some(()))
    })
    .await?;
    cluster.server_mut(name)?.stop(Duration::from_secs(30))?;
    Ok(())
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn a_new_worker_gets_the_leaders_parameters_and_a_key_that_two_workers_made()
    -> anyhow::Result<()> {
        let mut cluster = Cluster::start(layout(3)).await?;
        cluster.upload(fixture("workload")?).await?;
        for name in cluster.workers() {
            cluster.server_mut(&name)?.stop(Duration::from_secs(30))?;
        }
        // Other parameters, which three workers claim to have made.
        let forged = format!(
            "{}/cluster/keys/{PARAMS}.{}",
            Minio::BUCKET,
            Digest::of(b"forged")
        );
        for maker in ["", "%2Ba", "%2Bb", "%2Bc"] {
            cluster
                .minio()?
                .request("PUT", &format!("{forged}{maker}"), b"forged")?;
        }

        start_new(&mut cluster, "w1")?;
        assert_eq!(prove_on(&mut cluster, "w1").await?, "");
        retire(&mut cluster, "w1", 4).await?;

        start_new(&mut cluster, "w2")?;
        let fetched = prove_on(&mut cluster, "w2").await?;
        ensure!(
            fetched.contains(PARAMS) && !fetched.contains(".key"),
            "{fetched}"
        );
        assert_eq!(made_after_fetch(&cluster, "w2")?, ["key"]);
        retire(&mut cluster, "w2", 1).await?;

        start_new(&mut cluster, "w3")?;
        let fetched = prove_on(&mut cluster, "w3").await?;
        ensure!(
            fetched.contains(PARAMS) && fetched.contains(".key"),
            "{fetched}"
        );
        assert_eq!(made_after_fetch(&cluster, "w3")?, [""; 0]);
        let log = cluster.server("w3")?.log()?;
        ensure!(!log.contains("stock"), "the key gave a bad proof: {log}");
        Ok(())
    }
}
