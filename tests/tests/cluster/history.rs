//! A cluster without PostgreSQL keeps every finished task and audit entry, whichever member leads.
#![cfg(target_os = "linux")]

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::TaskQuery;
use aureole_client::rest::{TaskRequest, TaskState, TenantRequest};
use aureole_servers::Postgres;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, damage, eventually, http, preimage_input, released_binary};

use crate::aged::{Proofs, collect, has_all, snapshot};
use crate::story::rounds;

/// What a coordinator may take to end well.
pub(crate) const END: Duration = Duration::from_secs(30);

/// More audit entries than the ledger keeps.
const ACTS: u32 = 520;

/// Finished tasks leave the ledger at once, and it has room for only ten.
pub(crate) fn layout(more: &str) -> Layout {
    Layout {
        workers: 1,
        snapshot_entries: Some(20),
        services: format!("[archive]\nledger_tasks = 0\nbuffer_tasks = 10\n{more}"),
        ..Layout::default()
    }
}

pub(crate) async fn prove(
    cluster: &Cluster,
    inputs: impl Iterator<Item = u64>,
) -> anyhow::Result<Proofs> {
    let client = cluster.client(&cluster.leader().await?)?;
    let mut proofs = Proofs::new();
    for input in inputs.map(preimage_input) {
        let task = client.submit_to("preimage", &input).await?;
        let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        ensure!(task.state == TaskState::Done, "{task:?}");
        proofs.insert(task.id.clone(), client.proof(&task.id).await?.to_vec());
    }
    Ok(proofs)
}

/// Waits until the ledger has forgotten every finished task.
pub(crate) async fn archived(cluster: &Cluster) -> anyhow::Result<()> {
    eventually("a ledger without finished tasks", || async {
        let health = cluster.client(&cluster.leader().await?)?.ready().await?;
        let mut details = health.checks.iter().filter_map(|it| it.detail.as_ref());
        Ok(details.any(|it| it.starts_with("0 finished")).then_some(()))
    })
    .await
}

/// As the leader, this member serves and lists each proof.
pub(crate) async fn serves(cluster: &Cluster, name: &str, proofs: &Proofs) -> anyhow::Result<()> {
    cluster.hand_over(name).await?;
    let client = cluster.client(name)?;
    let listed = client.tasks(&TaskQuery::default()).await?.tasks;
    for (task, proof) in proofs {
        ensure!(client.proof(task).await? == *proof, "{name}: {task}");
        ensure!(listed.iter().any(|it| it.id == *task), "{name}: {task}");
    }
    Ok(())
}

/// The leader's audit trail has its first entry, which the ledger has dropped.
async fn has_first_act(cluster: &Cluster) -> anyhow::Result<()> {
    let url = cluster.url(&cluster.leader().await?)?;
    let oldest = http::get(url, "/api/v1/admin/audit?before=2")?.json()?;
    ensure!(oldest["acts"][0]["number"] == 1, "{oldest}");
    Ok(())
}

pub(crate) fn labelled(holder: &str) -> anyhow::Result<TaskRequest> {
    Ok(TaskRequest {
        plugin: Some("preimage".parse()?),
        input: preimage_input(1),
        labels: [("holder".to_owned(), holder.to_owned())].into(),
        ..TaskRequest::default()
    })
}

async fn many_acts(cluster: &Cluster) -> anyhow::Result<()> {
    let client = cluster.client(&cluster.leader().await?)?;
    for weight in 1..=ACTS {
        let change = TenantRequest {
            weight: Some(weight),
            ..TenantRequest::default()
        };
        client.put_tenant("busy", &change).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_was_down_has_the_whole_history_after_the_leaders_loss() -> anyhow::Result<()>
{
    rounds(layout(""), async |cluster, _| {
        let mut proofs = prove(cluster, 1..2).await?;
        archived(cluster).await?;
        let away = cluster.follower().await?;
        cluster.server_mut(&away)?.kill()?;
        many_acts(cluster).await?;
        proofs.extend(prove(cluster, 2..7).await?);
        archived(cluster).await?;
        let lost = cluster.leader().await?;
        cluster.server_mut(&lost)?.kill()?;
        cluster.start_server(&away)?;
        serves(cluster, &away, &proofs).await?;
        has_first_act(cluster).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coordinator_that_lost_its_file_collects_no_proof_and_gets_the_file_back()
-> anyhow::Result<()> {
    rounds(layout(""), async |cluster, _| {
        let proofs = prove(cluster, 1..3).await?;
        archived(cluster).await?;
        let name = cluster.follower().await?;
        has_all(cluster, &name, &proofs).await?;
        cluster.server_mut(&name)?.stop(END)?;
        for file in ["archive.sqlite", "archive.sqlite-wal", "archive.sqlite-shm"] {
            let _ = fs::remove_file(cluster.server(&name)?.data_dir().join(file));
        }
        cluster.start_server(&name)?;
        cluster.ready().await?;
        // An operator's mistake gives nothing up.
        cluster.hand_over(&name).await?;
        let told = cluster.operate(&["archive", "--accept"]).await?;
        ensure!(told.starts_with("history is in"), "{told}");
        collect(cluster).await?;
        serves(cluster, &name, &proofs).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_outlives_the_replacement_of_every_coordinator() -> anyhow::Result<()> {
    rounds(layout(""), async |cluster, _| {
        let proofs = prove(cluster, 1..3).await?;
        archived(cluster).await?;
        snapshot(cluster).await?;
        for name in ["c2", "c3", "c1"] {
            cluster.lose(name)?;
            cluster.replace(name).await?;
            has_all(cluster, name, &proofs).await?;
        }
        collect(cluster).await?;
        serves(cluster, "c1", &proofs).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_expired_task_is_gone_from_every_copy() -> anyhow::Result<()> {
    rounds(layout("keep = \"15s\"\n"), async |cluster, _| {
        let client = cluster.client("c1")?;
        let task = client.submit_to("preimage", &preimage_input(1)).await?;
        let path = format!("/api/v1/tasks/{}", task.id);
        for name in cluster.coordinators() {
            cluster.hand_over(&name).await?;
            eventually("the task to expire", || async {
                let answer = http::get(cluster.url(&name)?, &path)?;
                Ok((answer.status == 404).then_some(()))
            })
            .await?;
        }
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_task_leaves_every_disk_and_a_shared_blob_stays_for_its_other_task()
-> anyhow::Result<()> {
    rounds(layout(""), async |cluster, _| {
        let client = cluster.client(&cluster.leader().await?)?;
        let prove = async |holder| {
            let task = client.submit(&labelled(holder)?).await?;
            anyhow::Ok(client.wait_task(&task.id, PATIENCE, |_| {}).await?)
        };
        let (task, twin) = (prove("planted").await?, prove("another").await?);
        let proof = task.proof.context("no proof")?.digest;
        let shared = task.receipt.context("no receipt")?.public_inputs_digest;
        archived(cluster).await?;
        let away = cluster.follower().await?;
        let with_label = |cluster: &Cluster, name: &str| {
            damage::files_with(&cluster.server(name)?.data_dir(), "planted")
        };
        eventually("the label in a follower's copy", || async {
            let mut files = with_label(cluster, &away)?.into_iter();
            Ok(files.find(|file| file.to_string_lossy().contains("archive.sqlite")))
        })
        .await?;
        cluster.server_mut(&away)?.kill()?;
        cluster
            .client(&cluster.leader().await?)?
            .erase(&task.id)
            .await?;
        // The others purge their logs, so the follower learns of the erasure only from a snapshot.
        eventually("running members without the label", || async {
            // The command fails for the follower, and still collects on the others.
            drop(cluster.operate(&["gc"]).await);
            let mut files = Vec::new();
            for name in cluster.coordinators().iter().filter(|name| **name != away) {
                files.extend(with_label(cluster, name)?);
            }
            Ok(files.is_empty().then_some(()))
        })
        .await?;
        cluster.start_server(&away)?;
        cluster.ready().await?;
        let is_gone = async |cluster: &Cluster, digest: &str| {
            eventually("disks without the label and the blob", || async {
                collect(cluster).await?;
                for name in cluster.coordinators() {
                    let blob = cluster
                        .server(&name)?
                        .data_dir()
                        .join(damage::blob(digest)?);
                    if blob.exists() || !with_label(cluster, &name)?.is_empty() {
                        return Ok(None);
                    }
                }
                Ok(Some(()))
            })
            .await
        };
        is_gone(cluster, &proof).await?;
        cluster.hand_over(&away).await?;
        let client = cluster.client(&away)?;
        ensure!(
            client
                .task(&task.id, Duration::ZERO)
                .await?
                .erased_at
                .is_some()
        );
        ensure!(client.task(&twin.id, Duration::ZERO).await? == twin);
        // The twin has the same public inputs, so their blob has stayed.
        let blob = cluster
            .server(&away)?
            .data_dir()
            .join(damage::blob(&shared)?);
        ensure!(blob.exists());
        client.erase(&twin.id).await?;
        is_gone(cluster, &shared).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_moves_into_an_empty_postgres_database() -> anyhow::Result<()> {
    let postgres = Postgres::start()?;
    rounds(layout(""), async |cluster, _| {
        let (url, proofs) = (postgres.database()?, prove(cluster, 1..3).await?);
        archived(cluster).await?;
        for name in cluster.coordinators() {
            cluster.server_mut(&name)?.stop(END)?;
            let file = cluster.server(&name)?.config();
            let with_url = format!("[archive]\nurl = \"{url}\"\n");
            let config = fs::read_to_string(&file)?.replace("[archive]\n", &with_url);
            fs::write(file, config)?;
            cluster.start_server(&name)?;
            cluster.ready().await?;
        }
        // The step for another database must not give the files' history up.
        let told = cluster.operate(&["archive", "--accept"]).await?;
        ensure!(told.starts_with("history is in"), "{told}");
        let moved = postgres.query(&url, "SELECT id FROM tasks")?;
        ensure!(proofs.keys().all(|id| moved.contains(id)), "{moved}");
        collect(cluster).await?;
        serves(cluster, "c2", &proofs).await
    })
    .await
}

mod suite_upgrade {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "builds the released program, unless AUREOLE_RELEASED names it"]
    async fn an_upgrade_goes_on_proving_and_keeps_every_proof() -> anyhow::Result<()> {
        let layout = Layout {
            program: Some(released_binary()?),
            ..layout("")
        };
        rounds(layout, async |cluster, _| {
            let mut proofs = prove(cluster, 1..4).await?;
            for (name, input) in cluster.coordinators().into_iter().zip(4..) {
                let server = cluster.server_mut(&name)?;
                server.stop(END)?;
                server.switch_to(None);
                cluster.start_server(&name)?;
                cluster.ready().await?;
                cluster.hand_over("c1").await?;
                proofs.extend(prove(cluster, input..=input).await?);
            }
            archived(cluster).await?;
            let last = cluster.coordinators().pop().context("no coordinator")?;
            serves(cluster, &last, &proofs).await
        })
        .await
    }
}
