//! Faults in a cluster that has a past: its tasks were archived, its depots collected and its
//! ledger snapshotted before the fault. Old proofs survive, or are reported as lost.
#![cfg(target_os = "linux")]

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, ensure};
use aureole_client::rest::{TaskState, TenantRequest};
use aureole_servers::{Minio, Postgres};
use aureole_store::Digest;
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, eventually, http, preimage_input};
use serde_json::Value;

use crate::story::rounds;

/// What a coordinator may take to end well.
const END: Duration = Duration::from_secs(30);

/// Longer than garbage collection spares an unused blob.
const AGE: Duration = Duration::from_secs(2 * 60 * 60);

/// Few, so that the log of the old tasks is purged soon.
pub(crate) const SNAPSHOT_ENTRIES: u32 = 20;

/// Proofs by the ids of their tasks.
pub(crate) type Proofs = BTreeMap<String, Vec<u8>>;

/// The database to which finished tasks move at once.
struct Archive {
    postgres: Postgres,
    url: String,
}

impl Archive {
    fn start() -> anyhow::Result<Self> {
        let postgres = Postgres::start()?;
        let url = postgres.database()?;
        Ok(Self { postgres, url })
    }

    fn layout(&self) -> Layout {
        Layout {
            workers: 1,
            snapshot_entries: Some(SNAPSHOT_ENTRIES),
            services: format!("[archive]\nurl = \"{}\"\nledger_tasks = 0\n", self.url),
            ..Layout::default()
        }
    }

    /// Proves some inputs at the leader, and waits until their tasks are in the archive.
    async fn prove(&self, cluster: &Cluster, inputs: &[u64]) -> anyhow::Result<Proofs> {
        let client = cluster.client(&cluster.leader().await?)?;
        let mut proofs = Proofs::new();
        for input in inputs {
            let task = client
                .submit_to("preimage", &preimage_input(*input))
                .await?;
            let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
            ensure!(task.state == TaskState::Done, "{task:?}");
            proofs.insert(task.id.clone(), client.proof(&task.id).await?.to_vec());
        }
        eventually("the tasks in the archive", || async {
            let archived = self.postgres.query(&self.url, "SELECT id FROM tasks")?;
            Ok(proofs.keys().all(|id| archived.contains(id)).then_some(()))
        })
        .await?;
        Ok(proofs)
    }
}

fn file_of(cluster: &Cluster, name: &str, proof: &[u8]) -> anyhow::Result<PathBuf> {
    let digest = Digest::of(proof).to_string();
    let (folder, file) = digest.split_at(2);
    let blobs = cluster.server(name)?.data_dir().join("depot/blobs");
    Ok(blobs.join(folder).join(file))
}

fn object_of(proof: &[u8]) -> String {
    format!("{}/cluster/blobs/{}", Minio::BUCKET, Digest::of(proof))
}

/// Makes every blob old, and collects the unused ones.
pub(crate) async fn collect(cluster: &Cluster) -> anyhow::Result<()> {
    for name in cluster.coordinators() {
        let blobs = cluster.server(&name)?.data_dir().join("depot/blobs");
        for folder in blobs.read_dir()? {
            for file in folder?.path().read_dir()? {
                // The input of a task that has just ended may be gone.
                if let Ok(file) = File::open(file?.path()) {
                    file.set_modified(SystemTime::now() - AGE)?;
                }
            }
        }
    }
    let collected = cluster.operate(&["gc"]).await?;
    ensure!(!collected.contains("failed"), "{collected}");
    Ok(())
}

/// Commits so many commands that the log is purged, and a new member never applies the old tasks.
pub(crate) async fn snapshot(cluster: &Cluster) -> anyhow::Result<()> {
    let leader = cluster.leader().await?;
    let client = cluster.client(&leader)?;
    for weight in 1..=3 * SNAPSHOT_ENTRIES {
        let change = TenantRequest {
            weight: Some(weight),
            ..TenantRequest::default()
        };
        client.put_tenant("busy", &change).await?;
    }
    let snapshot = cluster.server(&leader)?.data_dir().join("raft/snapshot");
    ensure!(snapshot.is_file(), "the leader has no snapshot");
    Ok(())
}

/// Waits until the status shows these numbers of missing and lost blobs for a member.
async fn reports(cluster: &Cluster, name: &str, missing: u64, lost: u64) -> anyhow::Result<()> {
    let what = format!("{name} to report {missing} missing blobs, {lost} of them lost");
    eventually(&what, || async {
        let Ok(status) = cluster.operate(&["status", "--output", "json"]).await else {
            return Ok(None);
        };
        let status: Value = serde_json::from_str(&status)?;
        let mut members = status["members"].as_array().context("no members")?.iter();
        let member = members.find(|member| format!("c{}", member["id"]) == name);
        let member = member.filter(|it| it["missing_blobs"] == missing && it["lost_blobs"] == lost);
        Ok(member.map(drop))
    })
    .await
}

/// At the moment when a member reports no missing blobs, its disk or the object store has these proofs.
pub(crate) async fn has_all(cluster: &Cluster, name: &str, proofs: &Proofs) -> anyhow::Result<()> {
    reports(cluster, name, 0, 0).await?;
    for (task, proof) in proofs {
        let stored = match cluster.minio() {
            Ok(minio) => minio.request("GET", &object_of(proof), b""),
            Err(_) => fs::read(file_of(cluster, name, proof)?).map_err(Into::into),
        };
        ensure!(
            stored.is_ok_and(|stored| stored == *proof),
            "{name} reports no missing blobs, and lacks the proof of {task}"
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn old_proofs_outlive_the_replacement_of_every_coordinator() -> anyhow::Result<()> {
    let archive = Archive::start()?;
    let story = async |cluster: &mut Cluster| {
        let mut proofs = archive.prove(cluster, &[1, 2, 3]).await?;
        collect(cluster).await?;
        snapshot(cluster).await?;
        proofs.extend(archive.prove(cluster, &[4]).await?);
        for name in cluster.coordinators() {
            cluster.lose(&name)?;
            cluster.replace(&name).await?;
            has_all(cluster, &name, &proofs).await?;
        }
        let client = cluster.client("c1")?;
        for (task, proof) in &proofs {
            ensure!(client.proof(task).await? == *proof, "{task}");
        }
        Ok(())
    };
    each_round(&archive, archive.layout(), story).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_was_down_or_full_gets_the_proofs_archived_meanwhile() -> anyhow::Result<()> {
    let archive = Archive::start()?;
    let story = async |cluster: &mut Cluster| {
        // The plugin's blobs may so far be only on a majority, and must not count below.
        cluster.repaired().await?;
        let away = cluster.follower().await?;
        cluster.server_mut(&away)?.stop(END)?;
        let mut proofs = archive.prove(cluster, &[1, 2]).await?;
        // It comes back with room for nothing.
        cluster.server(&away)?.keep_back(Some(1 << 60))?;
        cluster.start_server(&away)?;
        proofs.extend(archive.prove(cluster, &[3]).await?);
        // A proof and its public inputs for each task.
        reports(cluster, &away, 6, 0).await?;
        cluster.server_mut(&away)?.stop(END)?;
        cluster.server(&away)?.keep_back(None)?;
        cluster.start_server(&away)?;
        has_all(cluster, &away, &proofs).await
    };
    // With an object store, a member needs no copies.
    let layout = Layout {
        store: Store::Disks,
        ..archive.layout()
    };
    each_round(&archive, layout, story).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proof_on_no_disk_is_reported_as_lost_until_a_copy_is_back() -> anyhow::Result<()> {
    let archive = Archive::start()?;
    let story = async |cluster: &mut Cluster| {
        let proofs = archive.prove(cluster, &[1]).await?;
        let (task, proof) = proofs.first_key_value().context("no proof")?;
        let mut holders = cluster.coordinators();
        if cluster.minio().is_ok() {
            holders.retain(|name| file_of(cluster, name, proof).is_ok_and(|file| file.exists()));
        }
        for name in &holders {
            let file = file_of(cluster, name, proof)?;
            eventually("a copy", || async { Ok(file.exists().then_some(())) }).await?;
        }
        for name in &holders {
            fs::remove_file(file_of(cluster, name, proof)?)?;
        }
        if let Ok(minio) = cluster.minio() {
            minio.request("DELETE", &object_of(proof), b"")?;
        }
        let leader = cluster.leader().await?;
        let path = format!("/api/v1/tasks/{task}/proof");
        let refused = http::get(cluster.url(&leader)?, &path)?;
        assert_eq!(refused.json()?["code"], "node.data_lost");
        assert_eq!(refused.header("retry-after"), None);
        reports(cluster, &leader, 1, 1).await?;
        let health = cluster.client(&leader)?.ready().await?;
        let blobs = health.checks.iter().find(|check| check.name == "blobs");
        let told = blobs
            .filter(|check| !check.ok)
            .and_then(|check| check.detail.as_ref());
        ensure!(told.is_some_and(|told| told.contains("lost")), "{health:?}");

        let copy = file_of(cluster, &cluster.follower().await?, proof)?;
        fs::create_dir_all(copy.parent().context("no folder")?)?;
        fs::write(copy, proof)?;
        has_all(cluster, &leader, &proofs).await
    };
    each_round(&archive, archive.layout(), story).await
}

/// Tells a story in each round with an empty archive.
async fn each_round(
    archive: &Archive,
    layout: Layout,
    story: impl AsyncFn(&mut Cluster) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    rounds(layout, async |cluster, _| {
        story(cluster).await?;
        archive
            .postgres
            .query(&archive.url, "TRUNCATE tasks, acts")?;
        Ok(())
    })
    .await
}
