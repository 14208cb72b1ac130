//! Workers that are not alike: one accepts only small circuits, one cannot write its cache, and one
//! cannot store a ceremony's parameters.

use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{Task, TaskState, WorkerInfo};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, binary, eventually, http, plugin, preimage_input};
use serde_json::json;

use crate::ceremony::{CEREMONY, element};

/// How long a process may take to stop.
const STOP: Duration = Duration::from_secs(30);

fn layout() -> Layout {
    Layout {
        coordinators: 1,
        own_ceremony: true,
        metrics: true,
        ..Layout::default()
    }
}

/// Waits until `w1` is listed as wanted.
async fn first_worker(client: &Client, is_wanted: fn(&WorkerInfo) -> bool) -> anyhow::Result<()> {
    eventually("the first worker's state", || async {
        let workers = client.workers().await?.workers;
        let first = workers.iter().find(|worker| worker.name == "w1");
        Ok(first.is_some_and(is_wanted).then_some(()))
    })
    .await
}

/// Submits tasks together, and waits until all are done.
async fn proved(
    client: &Client,
    plugin: &str,
    inputs: impl Iterator<Item = serde_json::Value>,
) -> anyhow::Result<Vec<Task>> {
    let mut tasks = Vec::new();
    for input in inputs {
        let request = serde_json::from_value(json!({"plugin": plugin, "input": input}))?;
        tasks.push(client.submit(&request).await?);
    }
    for task in &mut tasks {
        *task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        ensure!(task.state == TaskState::Done, "{task:?}");
    }
    Ok(tasks)
}

fn attempts_of_first_worker(tasks: &[Task]) -> usize {
    let attempts = tasks.iter().flat_map(|task| &task.attempts);
    attempts.filter(|attempt| attempt.worker == "w1").count()
}

#[tokio::test]
async fn a_worker_for_small_circuits_gets_no_large_proof_and_explain_says_so() -> anyhow::Result<()>
{
    let mut cluster = Cluster::start(layout()).await?;
    let small = cluster.server_mut("w1")?;
    small.stop(STOP)?;
    let config = fs::read_to_string(small.config())?;
    fs::write(small.config(), format!("{config}\n[limits]\nk_max = 4\n"))?;
    cluster.start_server("w1")?;
    let client = cluster.client("c1")?;
    first_worker(&client, |worker| worker.k_max == Some(4)).await?;
    // Of two idle workers the first by name is asked first.
    cluster.upload(plugin("preimage")?).await?;
    ensure!(cluster.server("w1")?.log()?.contains("ir.k"));
    let tasks = proved(&client, "preimage", (0..4).map(preimage_input)).await?;
    assert_eq!(attempts_of_first_worker(&tasks), 0);

    cluster.server_mut("w2")?.stop(STOP)?;
    let request = json!({"plugin": "preimage", "input": preimage_input(9)});
    let task = client.submit(&serde_json::from_value(request)?).await?;
    let why = client.explain(&task.id).await?.summary;
    ensure!(why.contains("limits.k_max is 4"), "{why}");
    Ok(())
}

#[tokio::test]
async fn a_worker_with_a_broken_disk_proves_what_it_can_and_is_set_aside_for_the_rest()
-> anyhow::Result<()> {
    let cluster = Cluster::start(layout()).await?;
    let client = cluster.client("c1")?;
    first_worker(&client, |worker| worker.joined).await?;
    for folder in ["code", "params/bn254"] {
        let folder = cluster.server("w1")?.data_dir().join(folder);
        fs::remove_dir_all(&folder)?;
        fs::write(folder, "a file in the folder's place")?;
    }
    let imported = Command::new(binary()?)
        .args(["params", "import", CEREMONY])
        .env(
            "AUREOLE_PARAMS_DIR",
            cluster.server("c1")?.data_dir().join("params"),
        )
        .output()?;
    ensure!(imported.status.success(), "{imported:?}");
    cluster.upload(plugin("preimage-evm")?).await?;

    cluster.upload(plugin("preimage")?).await?;
    let tasks = proved(&client, "preimage", (0..4).map(preimage_input)).await?;
    ensure!(attempts_of_first_worker(&tasks) > 0);
    ensure!(tasks.iter().all(|task| task.attempts.len() == 1));

    eventually("the broken worker to be set aside", || async {
        let inputs = (0..6).map(|first| json!({"message": [element(first), element(2)]}));
        proved(&client, "preimage-evm", inputs).await?;
        let mut workers = client.workers().await?.workers.into_iter();
        Ok(workers.find_map(|worker| worker.set_aside))
    })
    .await?;
    let probe = cluster.metrics("w1")?;
    let health = eventually("the worker to be not ready", || async {
        let answer = http::get(probe, "/health/ready")?;
        (answer.status == 503).then(|| answer.json()).transpose()
    })
    .await?;
    let detail = health["checks"][0]["detail"]
        .as_str()
        .context("no detail")?;
    ensure!(detail.contains("task.worker_failed"), "{detail}");
    Ok(())
}
