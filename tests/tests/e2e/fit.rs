//! Resource fit: work that fits no worker is refused with the numbers. Work that fits one worker
//! goes to it, whatever the resources of the other workers and the coordinator.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{CircuitRequest, TaskState};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{Node, Options, eventually, fixture, http, plugin, preimage_input};
use serde_json::{Value, json};

/// Less than any prover has.
const NOTHING: u64 = 8 << 20;

/// Enough to verify proofs of `workload` with k = 12, and too little to make them.
const LITTLE: u64 = 24 << 20;

/// What a process may take to end well.
const END: Duration = Duration::from_secs(30);

/// Says in a configuration what memory there is; 0 is what the machine has.
fn limit(config: &Path, bytes: u64) -> anyhow::Result<()> {
    let text = fs::read_to_string(config)?;
    let others = text.lines().filter(|line| !line.contains("memory_bytes"));
    let others = others.collect::<Vec<_>>().join("\n");
    let section = format!("[worker]\nmemory_bytes = {bytes}");
    Ok(fs::write(config, others.replace("[worker]", &section))?)
}

/// Waits until so many workers take tasks.
async fn workers(client: &Client, count: usize) -> anyhow::Result<()> {
    let wanted = format!("{count} joined,");
    eventually("the workers to join", || async {
        let Ok(health) = client.ready().await else {
            return Ok(None);
        };
        let mut told = health.checks.into_iter().filter_map(|check| check.detail);
        Ok(told.any(|detail| detail.starts_with(&wanted)).then_some(()))
    })
    .await
}

/// What a circuit's proofs take, as its record says.
async fn needed(client: &Client, circuit: &str) -> anyhow::Result<u64> {
    let circuit = client.circuit(circuit, Duration::ZERO).await?;
    let estimate = circuit.estimate.context("a circuit without an estimate")?;
    let parts = ["params_bytes", "key_bytes", "prove_bytes"];
    Ok(parts
        .iter()
        .filter_map(|part| estimate[*part].as_u64())
        .sum())
}

fn refused(answer: &http::Answer, status: u16, code: &str) -> anyhow::Result<String> {
    let problem: Value = answer.json()?;
    ensure!(answer.status == status, "{problem}");
    assert_eq!(problem["code"], code, "{problem}");
    let detail = problem["detail"].as_str();
    Ok(detail.context("no detail")?.to_owned())
}

#[tokio::test]
async fn a_circuit_too_large_for_all_workers_is_refused_with_both_sizes() -> anyhow::Result<()> {
    let mut node = Node::start_with(Options {
        config: format!("[worker]\nmemory_bytes = {NOTHING}\n"),
        ..Options::default()
    })?;
    let config = node.data_dir().with_file_name("node.toml");
    let component = plugin("preimage")?;
    let kind = [("content-type", "application/wasm")];
    let upload = "/api/v1/plugins?wait=60s";
    let answer = http::send(node.url(), "POST", upload, &kind, &component)?;
    let of_upload = refused(&answer, 422, "circuit.too_large_for_workers")?;

    // On a larger machine the same bytes are taken.
    node.stop(END)?;
    limit(&config, 0)?;
    node.restart()?;
    let plugin = node.upload(component).await?;
    let circuit = plugin.default_circuit.context("no default circuit")?;
    let needed = needed(&node.client()?, &circuit).await?;
    let submit = |node: &Node| {
        let input = preimage_input(1).to_string();
        http::post_json(node.url(), "/api/v1/tasks/preimage?wait=60s", &input)
    };
    assert_eq!(submit(&node)?.json()?["state"], "done");

    // The machine shrinks under a circuit that was ready.
    node.stop(END)?;
    limit(&config, NOTHING)?;
    node.restart()?;
    workers(&node.client()?, 1).await?;
    let of_task = refused(&submit(&node)?, 503, "task.too_large_for_workers")?;
    for detail in [of_upload, of_task] {
        for figure in [needed, NOTHING] {
            ensure!(detail.contains(&figure.to_string()), "{figure}: {detail}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_small_worker_and_a_small_coordinator_keep_no_circuit_from_a_large_worker()
-> anyhow::Result<()> {
    let layout = Layout {
        coordinators: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    for name in ["w1", "c1"] {
        let server = cluster.server_mut(name)?;
        server.stop(END)?;
        limit(&server.config(), LITTLE)?;
        cluster.start_server(name)?;
    }
    cluster.ready().await?;
    let client = cluster.client("c1")?;
    workers(&client, 2).await?;
    cluster.upload(fixture("workload")?).await?;
    let request: CircuitRequest =
        serde_json::from_value(json!({"plugin": "workload", "params": {"k": 12}}))?;
    let (circuit, _) = client
        .put_circuit(&request, Duration::from_secs(60))
        .await?;
    ensure!(needed(&client, &circuit.id).await? > LITTLE);
    // Of two that are idle the first by name is asked first.
    let log = cluster.server("w1")?.log()?;
    ensure!(log.contains("task.worker_too_small"), "{log}");

    let request = serde_json::from_value(json!({"circuit": circuit.id, "input": {"start": 3}}))?;
    let task = client.submit(&request).await?;
    let task = client.wait_task(&task.id, END, |_| {}).await?;
    assert_eq!(task.state, TaskState::Done, "{task:?}");
    let made_by: Vec<&str> = task
        .attempts
        .iter()
        .map(|one| one.worker.as_str())
        .collect();
    assert_eq!(made_by, ["w2"]);
    Ok(())
}

#[tokio::test]
async fn by_default_a_worker_has_a_slot_more_than_cores_and_proves_a_queue_with_either_prover()
-> anyhow::Result<()> {
    let cores = u32::try_from(std::thread::available_parallelism()?.get())?;
    for prover in ["aureole", "stock"] {
        let node = Node::start_with(Options {
            config: format!("[worker]\nslots = 0\nprover = \"{prover}\"\n"),
            ..Options::default()
        })?;
        node.upload(plugin("preimage")?).await?;
        let circuit = node.circuit("preimage", json!({})).await?;
        let listed = node.client()?.workers().await?;
        let slots: Vec<_> = listed.workers.iter().map(|worker| worker.slots).collect();
        // The memory may allow as few as 32.
        let allowed = (cores + 1).min(32)..=cores + 1;
        assert!(matches!(slots[..], [Some(slots)] if allowed.contains(&slots)));
        let mut tasks = Vec::new();
        for number in 0..4 {
            tasks.push(node.submit(&circuit.id, preimage_input(number)).await?);
        }
        for task in tasks {
            node.done(&task.id).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_tenants_limit_refuses_its_proofs_and_its_new_circuits_with_the_figures()
-> anyhow::Result<()> {
    let mut node = Node::start_with(Options {
        config: format!("[limits.tenants.acme]\nmemory_bytes = {NOTHING}\n"),
        ..Options::default()
    })?;
    let circuit = node
        .upload(fixture("workload")?)
        .await?
        .default_circuit
        .context("no default circuit")?;
    let needed = needed(&node.client()?, &circuit).await?;

    // The limit was another tenant's so far.
    node.stop(END)?;
    let config = node.data_dir().with_file_name("node.toml");
    fs::write(
        &config,
        fs::read_to_string(&config)?.replace("tenants.acme", "tenants.default"),
    )?;
    node.restart()?;
    workers(&node.client()?, 1).await?;
    let task = http::post_json(node.url(), "/api/v1/tasks/workload", r#"{"start": 3}"#)?;
    let of_task = refused(&task, 422, "limits.cost")?;
    ensure!(of_task.contains(&needed.to_string()), "{of_task}");
    let request = json!({"plugin": "workload", "params": {"k": 9}}).to_string();
    let circuit = http::post_json(node.url(), "/api/v1/circuits?wait=60s", &request)?;
    for detail in [of_task, refused(&circuit, 422, "limits.cost")?] {
        ensure!(
            detail.contains(&format!("the tenant's limit is {NOTHING}")),
            "{detail}"
        );
    }

    // A limit of time refuses a circuit before its parameters are made.
    node.stop(END)?;
    fs::write(
        &config,
        fs::read_to_string(&config)?
            .replace(&format!("memory_bytes = {NOTHING}"), "proof_seconds = 0"),
    )?;
    node.restart()?;
    let request = json!({"plugin": "workload", "params": {"k": 16}}).to_string();
    let circuit = http::post_json(node.url(), "/api/v1/circuits?wait=60s", &request)?;
    let detail = refused(&circuit, 422, "limits.cost")?;
    ensure!(detail.contains("seconds of one core"), "{detail}");
    Ok(())
}
