//! Promise P1: what was acknowledged outlives the loss of any one coordinator with its disk, over and
//! over, plugins as well as tasks.
//!
//! No worker proves during the losses, so that writes come as fast as the coordinators accept them
//! and only acknowledged data exists. At the end a worker proves the tasks from the data that
//! survived.

use std::collections::BTreeSet;

use aureole_client::codes;
use aureole_client::rest::{PluginState, TaskState};
use aureole_tests::cluster::{Cluster, Layout, Recorded, TrafficProfile};
use aureole_tests::{PATIENCE, Random, http, once_compiled, plugin, preimage_input};
use serde_json::json;

use crate::story::{clients, number_of_rounds, rounds};

/// Tasks that are acknowledged in a round, and disks that are lost, each with a plugin uploaded just
/// before. Ten of several rounds are the ten thousand and the thirty that are promised.
const SEVERAL: (u64, u64) = (1_000, 3);

/// The same of a round that is the only one.
const ONE: (u64, u64) = (200, 2);

/// Of the oldest tasks so many are proved in the end: their inputs were there before any disk was lost.
const PROVED: usize = 16;

/// A component that has not been uploaded yet: a valid one with an extra, meaningless section.
fn another_component(random: &mut Random) -> anyhow::Result<Vec<u8>> {
    let mut component = plugin("preimage")?;
    // A custom section: its kind, its length, its name, its content.
    component.extend([0, 37, 4]);
    component.extend(b"more");
    component.extend(random.element());
    Ok(component)
}

/// Uploads a component through some gateway and returns where it is to be found.
fn upload(cluster: &Cluster, random: &mut Random) -> anyhow::Result<String> {
    let urls = cluster.urls();
    let url = random.one_of(&urls).map(String::as_str).unwrap_or_default();
    let headers = [
        ("content-type", "application/wasm"),
        ("prefer", "respond-async"),
    ];
    let component = another_component(random)?;
    let answer = http::send(url, "POST", "/api/v1/plugins?wait=0s", &headers, &component)?;
    anyhow::ensure!(
        answer.status < 300,
        "{}: {:?}",
        answer.status,
        answer.json()
    );
    let digest = answer.json()?["digest"].as_str().map(str::to_owned);
    digest.ok_or_else(|| anyhow::anyhow!("no digest in {:?}", answer.json()))
}

/// Looks through all gateways that everything acknowledged is there, and that it is what was sent.
fn all_there(
    cluster: &Cluster,
    recorded: &Recorded,
    plugins: &BTreeSet<String>,
) -> anyhow::Result<()> {
    let urls = cluster.urls();
    for url in &urls {
        for digest in plugins {
            let shown = http::get(url, &format!("/api/v1/plugins/{digest}"))?;
            anyhow::ensure!(
                shown.status == 200,
                "plugin {digest} is lost: {:?}",
                shown.json()
            );
        }
    }
    for ((number, acknowledged), url) in recorded.acknowledged.iter().zip(urls.iter().cycle()) {
        let shown = http::get(url, &format!("/api/v1/tasks/{}", acknowledged.id))?;
        anyhow::ensure!(
            shown.status == 200,
            "task {number} is lost: {:?}",
            shown.json()
        );
        assert_eq!(shown.json()?["state"], "queued", "nobody works");
        // The same request under its key is the same task only if the request is known. Each is a
        // write again, so some of them are asked.
        if number % 8 > 0 {
            continue;
        }
        let body = json!({"plugin": "preimage", "input": preimage_input(*number)}).to_string();
        let key = format!("submission-{number}");
        let headers = [
            ("content-type", "application/json"),
            ("idempotency-key", key.as_str()),
        ];
        let again = http::send(url, "POST", "/api/v1/tasks", &headers, body.as_bytes())?;
        assert_eq!(again.json()?["id"], acknowledged.id.as_str());
    }
    recorded.history.check()?;
    Ok(())
}

/// Has the one worker read what is left of it all: components, and inputs with their keys. What the ledger
/// knows says nothing of them.
async fn all_usable(
    cluster: &mut Cluster,
    recorded: &Recorded,
    plugins: &BTreeSet<String>,
) -> anyhow::Result<()> {
    cluster.start_server("w1")?;
    let client = cluster.client("c1")?;
    for digest in plugins {
        let inspected = once_compiled("the plugin's inspection", || async {
            let plugin = client.plugin(digest, PATIENCE).await?;
            Ok((plugin.state != PluginState::Inspecting).then_some(plugin))
        })
        .await?;
        // Its name and version are another's, which only its bytes tell.
        let why = inspected.problem.as_ref();
        let read = why.is_some_and(|why| why.is(codes::plugin::VERSION_IMMUTABLE));
        assert!(read, "{inspected:?}");
    }
    for acknowledged in recorded.acknowledged.values().take(PROVED) {
        let task = client.wait_task(&acknowledged.id, PATIENCE, |_| {}).await?;
        assert_eq!(task.state, TaskState::Done, "{task:?}");
    }
    Ok(())
}

#[tokio::test]
async fn acknowledged_data_survives_successive_disk_losses() -> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        ..Layout::default()
    };
    let (tasks, losses) = if number_of_rounds()? > 1 {
        SEVERAL
    } else {
        ONE
    };
    rounds(layout, async |cluster, random| {
        cluster.server_mut("w1")?.kill()?;
        let habits = TrafficProfile {
            clients: 8,
            submissions: tasks,
            cancel_one_in: 0,
            look_one_in: 16,
            ..TrafficProfile::default()
        };
        let traffic = clients(cluster, habits, random);
        let mut plugins = BTreeSet::new();
        let names = cluster.coordinators();
        for loss in 1..=losses {
            plugins.insert(upload(cluster, random)?);
            traffic.goes_on(tasks / (losses + 1)).await?;
            let lost = random
                .one_of(&names)
                .map(String::as_str)
                .unwrap_or_default();
            cluster.server_mut(lost)?.kill()?;
            cluster.server(lost)?.lose_disk()?;
            cluster.replace(lost).await?;
            // Another disk may be lost when this one has everything again.
            traffic.hold(true);
            cluster.repaired().await?;
            traffic.hold(false);
            let acknowledged = traffic.acknowledged();
            eprintln!("loss {loss}: {lost}, after {acknowledged} tasks");
        }
        let recorded = traffic.finish()?;
        assert_eq!(recorded.acknowledged.len() as u64, tasks);
        all_there(cluster, &recorded, &plugins)?;
        all_usable(cluster, &recorded, &plugins).await
    })
    .await
}
