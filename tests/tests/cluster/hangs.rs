//! Parts that hang or cannot start while their process still answers: disks, provers and verifiers. Each task ends or
//! moves, a health check says why, and no task is charged with an attempt.
#![cfg(target_os = "linux")]

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::{Task, TaskState};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, eventually, http, preimage_input};

use crate::story::{calm, clients, ends_well, rounds};
use crate::workers::{done, holder, slow_proof};

/// The ends of an attempt that do not count as a failure of its task.
const FREE: [&str; 6] = [
    "node.storage",
    "task.handed_back",
    "task.lease_expired",
    "task.node_restarted",
    "task.superseded",
    "task.worker_restarted",
];

fn layout(coordinators: u8, workers: u8) -> Layout {
    Layout {
        coordinators,
        workers,
        faults: true,
        metrics: true,
        hang_ms: Some(2_000),
        ..Layout::default()
    }
}

/// Submits a task through a gateway, which may have to find a new leader first.
async fn submit(cluster: &Cluster, gateway: &str, seed: u64) -> anyhow::Result<String> {
    let client = cluster.client(gateway)?;
    eventually("a task to be accepted", || async {
        let task = client.submit_to("preimage", &preimage_input(seed)).await;
        Ok(task.ok().map(|task| task.id))
    })
    .await
}

/// Waits until a task is done, and checks that none of its attempts counted against it.
async fn proved(cluster: &Cluster, gateway: &str, id: &str) -> anyhow::Result<Task> {
    let client = cluster.client(gateway)?;
    let task = eventually("a task to end", || async {
        let task = client.task(id, Duration::from_secs(1)).await.ok();
        Ok(task.filter(|task| task.state.is_final()))
    })
    .await?;
    ensure!(task.state == TaskState::Done, "{task:?}");
    let mut problems = task.attempts.iter().filter_map(|it| it.problem.as_ref());
    ensure!(problems.all(|it| FREE.contains(&it.code())), "{task:?}");
    Ok(task)
}

async fn proves(cluster: &Cluster, gateway: &str, seed: u64) -> anyhow::Result<Task> {
    proved(cluster, gateway, &submit(cluster, gateway, seed).await?).await
}

/// Returns the detail of a process's check, if it fails.
fn failure(cluster: &Cluster, name: &str, check: &str) -> anyhow::Result<Option<String>> {
    let health = http::get(cluster.metrics(name)?, "/health/ready")?.json()?;
    let mut checks = health["checks"].as_array().into_iter().flatten();
    let failed = checks.find(|it| it["name"] == check && it["ok"] == false);
    Ok(failed.map(|it| it["detail"].to_string()))
}

async fn fails(cluster: &Cluster, name: &str, check: &str, cause: &str) -> anyhow::Result<()> {
    eventually(&format!("{name} to say: {cause}"), || async {
        let detail = failure(cluster, name, check)?;
        Ok(detail.filter(|it| it.contains(cause)).map(drop))
    })
    .await
}

async fn passes(cluster: &Cluster, name: &str, check: &str) -> anyhow::Result<()> {
    eventually(&format!("the check {check} of {name} to pass"), || async {
        Ok(failure(cluster, name, check)?.is_none().then_some(()))
    })
    .await
}

async fn leader_after(cluster: &Cluster, old: &str) -> anyhow::Result<String> {
    eventually("another leader", || async {
        Ok(Some(cluster.leader().await?).filter(|new| new != old))
    })
    .await
}

#[tokio::test]
async fn a_leader_whose_disk_hangs_hands_over_and_every_gateway_goes_on() -> anyhow::Result<()> {
    rounds(layout(3, 1), async |cluster, random| {
        let old = cluster.leader().await?;
        proves(cluster, &old, 1_001).await?;
        cluster.server(&old)?.faults()?.hanging_disk()?;
        leader_after(cluster, &old).await?;
        fails(cluster, &old, "depot", "the disk hangs").await?;
        for (seed, gateway) in (1_002..).zip(cluster.coordinators()) {
            proves(cluster, &gateway, seed).await?;
        }
        let metrics = http::get(cluster.metrics(&old)?, "/metrics")?;
        ensure!(metrics.status == 200, "{old} has no metrics");
        cluster.heal().await?;
        passes(cluster, &old, "depot").await?;
        let recorded = clients(cluster, calm(5), random).finish()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_worker_whose_disk_hangs_gives_up_its_tasks_until_the_disk_answers() -> anyhow::Result<()>
{
    rounds(layout(1, 2), async |cluster, _| {
        cluster.server("w1")?.faults()?.hanging_disk()?;
        let mut tasks = Vec::new();
        for seed in 0..6 {
            tasks.push(submit(cluster, "c1", seed).await?);
        }
        for task in &tasks {
            proved(cluster, "c1", task).await?;
        }
        fails(cluster, "w1", "joined", "its disk hangs").await?;
        cluster.server_mut("w2")?.stop(PATIENCE)?;
        fails(cluster, "c1", "workers", "no worker takes tasks").await?;
        cluster.server("w1")?.faults()?.heal()?;
        ensure!(holder(&proves(cluster, "c1", 6).await?)? == "w1");
        passes(cluster, "w1", "joined").await
    })
    .await
}

mod suite_cluster {
    use super::*;

    #[tokio::test]
    async fn an_idle_worker_leaves_a_leader_whose_log_waits_for_the_disk() -> anyhow::Result<()> {
        // The test of the disk stays quiet, so only Raft's own wait is noticed.
        let layout = Layout {
            hang_ms: Some(600_000),
            ..layout(3, 1)
        };
        rounds(layout, async |cluster, _| {
            let old = cluster.leader().await?;
            proves(cluster, &old, 1).await?;
            cluster.server(&old)?.faults()?.hanging_disk()?;
            // This writes to the log and stores no blob. Its answer depends on the timing of the election.
            let _ = cluster.run(&old, &["admin", "tenant", "set", "acme"]);
            let new = leader_after(cluster, &old).await?;
            fails(cluster, &old, "ledger", "waits for the disk").await?;
            proves(cluster, &new, 2).await.map(drop)
        })
        .await
    }

    #[tokio::test]
    async fn a_lone_coordinator_whose_disk_hangs_refuses_tasks_and_ends_when_it_is_told_to()
    -> anyhow::Result<()> {
        rounds(layout(1, 1), async |cluster, _| {
            cluster.server("c1")?.faults()?.hanging_disk()?;
            fails(cluster, "c1", "depot", "the disk hangs").await?;
            let body = serde_json::json!({"plugin": "preimage", "input": preimage_input(1)});
            let (url, json) = (cluster.url("c1")?, [("content-type", "application/json")]);
            let refused = http::send(
                url,
                "POST",
                "/api/v1/tasks",
                &json,
                body.to_string().as_bytes(),
            )?;
            ensure!(
                refused.json()?["code"] == "node.storage",
                "{:?}",
                refused.json()
            );
            // This makes the log wait for the disk too.
            let _ = cluster.run("c1", &["admin", "tenant", "set", "acme"]);
            let stopped = cluster.server_mut("c1")?.stop(PATIENCE);
            ensure!(!cluster.server("c1")?.runs(), "{stopped:?}");
            Ok(())
        })
        .await
    }

    #[tokio::test]
    async fn a_proof_that_computes_goes_on_while_its_workers_disk_hangs() -> anyhow::Result<()> {
        let layout = Layout {
            hang_ms: Some(1_000),
            slow_prover: true,
            ..layout(1, 1)
        };
        rounds(layout, async |cluster, _| {
            let task = slow_proof(cluster).await?;
            cluster.server("w1")?.faults()?.hanging_disk()?;
            fails(cluster, "w1", "joined", "its disk hangs").await?;
            cluster.server("w1")?.faults()?.heal()?;
            let ended = done(cluster, &task).await?;
            ensure!(ended.attempts.len() == task.attempts.len(), "{ended:?}");
            Ok(())
        })
        .await
    }

    #[tokio::test]
    async fn provers_sandboxes_and_verifiers_that_hang_are_replaced() -> anyhow::Result<()> {
        rounds(layout(1, 1), async |cluster, _| {
            proves(cluster, "c1", 1).await?;
            for (seed, name) in [(2, "w1"), (3, "c1")] {
                let mut children = cluster.server(name)?.children()?;
                children.retain(|child| child.pause().is_ok());
                ensure!(!children.is_empty(), "{name} has no children");
                proves(cluster, "c1", seed).await?;
                let logged = cluster.server(name)?.log()?;
                ensure!(logged.contains("was suspended"), "{name} met no hang");
            }
            Ok(())
        })
        .await
    }

    #[tokio::test]
    async fn a_leader_that_cannot_start_its_verifier_hands_over() -> anyhow::Result<()> {
        rounds(layout(3, 1), async |cluster, _| {
            cluster.link_params("c1").await?;
            cluster.hand_over("c1").await?;
            proves(cluster, "c1", 1).await?;
            cluster.break_provers("c1")?;
            // A busy machine may have elected another leader, which would prove the task without a fault.
            cluster.hand_over("c1").await?;
            proves(cluster, "c1", 2).await?;
            fails(cluster, "c1", "verifier", "cannot be started").await?;
            leader_after(cluster, "c1").await?;
            cluster.mend_provers("c1")?;
            passes(cluster, "c1", "verifier").await
        })
        .await
    }

    #[tokio::test]
    async fn a_task_waits_for_the_only_verifier_and_for_the_only_worker() -> anyhow::Result<()> {
        rounds(layout(1, 1), async |cluster, _| {
            for (seed, name, check) in [(1, "c1", "verifier"), (3, "w1", "joined")] {
                cluster.link_params(name).await?;
                proves(cluster, "c1", seed).await?;
                cluster.break_provers(name)?;
                let task = submit(cluster, "c1", seed + 1).await?;
                fails(cluster, name, check, "cannot").await?;
                cluster.mend_provers(name)?;
                proved(cluster, "c1", &task).await?;
                passes(cluster, name, check).await?;
            }
            Ok(())
        })
        .await
    }

    #[tokio::test]
    async fn children_start_after_an_upgrade_has_removed_the_running_program() -> anyhow::Result<()>
    {
        rounds(layout(1, 1), async |cluster, _| {
            let program = cluster.server("c1")?.executable()?;
            let release = tempfile::tempdir_in(program.parent().context("no folder")?)?;
            let link = release.path().join("aureole");
            fs::hard_link(&program, &link)?;
            for name in cluster.names() {
                cluster.server_mut(&name)?.stop(PATIENCE)?;
                cluster.server_mut(&name)?.switch_to(Some(link.clone()));
            }
            cluster.heal().await?;
            proves(cluster, "c1", 1).await?;
            release.close()?;
            for name in cluster.names() {
                cluster.kill_provers(&name)?;
            }
            // The first task may still meet a prover that is dying.
            let first = submit(cluster, "c1", 2).await?;
            let client = cluster.client("c1")?;
            let first = client.wait_task(&first, PATIENCE, |_| {}).await?;
            ensure!(first.state == TaskState::Done, "{first:?}");
            Ok(())
        })
        .await
    }
}
