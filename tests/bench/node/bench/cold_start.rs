//! `cold-start N`: the time from uploading a plugin to receiving its first proof, relative to doing
//! the same by hand.
//!
//! By hand means reading parameters from disk, `keygen_vk`, `keygen_pk` and `create_proof` on the
//! author's native circuit. The platform also compiles the component, inspects it, records the
//! circuit twice and checks it. Every round has a new node and upload. Measures a small circuit,
//! whose component takes longer to compile than to prove, and a proof of about a second.
//!
//! Then measures the first proofs of two workers of one cluster, each alone. The first worker is
//! timed from the upload: inspection, the verifier's keys, its own keys, the proof. It then loses
//! its folder, restarts and is timed from the submission: it fetches and compiles the component,
//! makes keys and proves. The second worker starts empty and is timed from the submission too. Its
//! time is reported relative to both times of the first.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use aureole_client::Client;
use aureole_client::rest::{TaskRequest, TaskState};
use aureole_merkle::Merkle;
use aureole_sdk::Plugin;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{Native, Node, PATIENCE, fixture, merkle_input, params_afresh, plugin};
use aureole_workload::Workload;
use serde_json::{Value, json};

use crate::figures::{median, rounded};

/// The longest that a node lets a request wait.
const WAIT: Duration = Duration::from_secs(60);

/// How often workers are looked at.
const LOOK: Duration = Duration::from_millis(20);

/// Milliseconds of first proofs.
struct FirstProofTimes {
    /// The first worker's, from the upload.
    uploaded: f64,
    /// The first worker's without anything on its disk, from the submission.
    again: f64,
    /// The second worker's, from the submission.
    second: f64,
}

/// What is proved first.
struct Subject {
    plugin: &'static str,
    component: Vec<u8>,
    /// None for the plugin's own.
    params: Option<Value>,
    input: Value,
}

// === impl Subject ===

impl Subject {
    fn merkle() -> anyhow::Result<Self> {
        Ok(Self {
            plugin: "merkle",
            component: plugin("merkle")?,
            params: None,
            input: merkle_input(),
        })
    }

    /// A proof of about a second.
    fn workload() -> anyhow::Result<Self> {
        Ok(Self {
            plugin: "workload",
            component: fixture("workload")?,
            params: Some(json!({"k": 14})),
            input: json!({"start": 3}),
        })
    }
}

pub(crate) async fn run(rounds: u32) -> anyhow::Result<Value> {
    let merkle = Subject::merkle()?;
    let small = size::<Merkle>(&merkle, rounds).await?;
    let large = size::<Workload>(&Subject::workload()?, rounds).await?;
    let (mut over_first, mut over_cold) = (Vec::new(), Vec::new());
    for round in 1..=rounds {
        let FirstProofTimes {
            uploaded,
            again,
            second,
        } = two_workers(&merkle).await?;
        println!(
            "round {round}: the first worker {uploaded:.0} ms from the upload, {again:.0} ms from a submission, \
             the second {second:.0} ms from a submission"
        );
        over_first.push(second / uploaded);
        over_cold.push(second / again);
    }
    Ok(json!({
        "bench": "cold-start",
        "rounds": rounds,
        "ratio": large["ratio"],
        "small_ratio": small["ratio"],
        "small": small,
        "large": large,
        "second_worker_over_first": rounded(median(&over_first)?),
        "second_worker_over_cold_first": rounded(median(&over_cold)?),
    }))
}

/// One subject, by hand and by the platform in turns.
async fn size<P: Plugin>(subject: &Subject, rounds: u32) -> anyhow::Result<Value> {
    let (mut by_hand, mut platform) = (Vec::new(), Vec::new());
    let mut k = 0;
    for round in 1..=rounds {
        let node = Node::start()?;
        let client = node.client()?;
        let begun = Instant::now();
        node.upload(subject.component.clone()).await?;
        let (circuit, proof) = proved(&client, subject).await?;
        let through = begun.elapsed();
        let circuit = client.circuit(&circuit, WAIT).await?;
        k = circuit.shape.context("the circuit has no shape")?.k;
        drop(node);

        let begun = Instant::now();
        let native = Native::<P>::with(&circuit.params, params_afresh(k)?)?;
        let (assigned, instance) = native.assign(&subject.input)?;
        native.prove(assigned, &instance)?;
        let alone = begun.elapsed();
        ensure!(
            native.verifies(&instance, &proof),
            "stock halo2 refuses our proof"
        );
        println!(
            "{}, k = {k}, round {round}: by hand {:.0} ms, platform {:.0} ms",
            subject.plugin,
            alone.as_secs_f64() * 1e3,
            through.as_secs_f64() * 1e3
        );
        by_hand.push(alone.as_secs_f64() * 1e3);
        platform.push(through.as_secs_f64() * 1e3);
    }
    let (by_hand, platform) = (median(&by_hand)?, median(&platform)?);
    Ok(json!({
        "k": k,
        "by_hand_ms": rounded(by_hand),
        "platform_ms": rounded(platform),
        "ratio": rounded(platform / by_hand),
    }))
}

/// First proofs of two workers of a new cluster, of which never more than one runs.
async fn two_workers(subject: &Subject) -> anyhow::Result<FirstProofTimes> {
    let layout = Layout {
        workers: 2,
        threads: u32::try_from(std::thread::available_parallelism()?.get())?,
        log: "warn",
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    let client = cluster.client(&cluster.leader().await?)?;
    let (one, other) = match cluster.workers().as_slice() {
        [one, other] => (one.clone(), other.clone()),
        _ => bail!("a cluster of two workers was started"),
    };
    cluster.server_mut(&other)?.kill()?;
    until_joined(&client, 1).await?;
    let begun = Instant::now();
    cluster.upload(subject.component.clone()).await?;
    proved(&client, subject).await?;
    let uploaded = begun.elapsed().as_secs_f64() * 1e3;
    cluster.server_mut(&one)?.kill()?;
    until_joined(&client, 0).await?;
    fs::remove_dir_all(cluster.server(&one)?.data_dir())?;
    let again = alone(&mut cluster, &client, &one, subject).await?;
    cluster.server_mut(&one)?.kill()?;
    until_joined(&client, 0).await?;
    let second = alone(&mut cluster, &client, &other, subject).await?;
    Ok(FirstProofTimes {
        uploaded,
        again,
        second,
    })
}

/// Starts a worker, which is the only one; milliseconds from a submission to its first proof.
async fn alone(
    cluster: &mut Cluster,
    client: &Client,
    worker: &str,
    subject: &Subject,
) -> anyhow::Result<f64> {
    cluster.start_server(worker)?;
    until_joined(client, 1).await?;
    let begun = Instant::now();
    proved(client, subject).await?;
    Ok(begun.elapsed().as_secs_f64() * 1e3)
}

/// Waits until so many workers are joined.
async fn until_joined(client: &Client, workers: usize) -> anyhow::Result<()> {
    let begun = Instant::now();
    while begun.elapsed() < PATIENCE {
        let all = client.workers().await?.workers;
        if all.iter().filter(|worker| worker.joined).count() == workers {
            return Ok(());
        }
        tokio::time::sleep(LOOK).await;
    }
    bail!("{workers} workers were waited for, in vain")
}

/// Submits a proof and waits until it is in hand; returns its circuit as well.
async fn proved(client: &Client, subject: &Subject) -> anyhow::Result<(String, Vec<u8>)> {
    let request = TaskRequest {
        plugin: Some(subject.plugin.parse()?),
        params: subject.params.clone(),
        input: subject.input.clone(),
        ..TaskRequest::default()
    };
    let task = client.submit(&request).await?;
    let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    ensure!(
        task.state == TaskState::Done,
        "a proof failed: {:?}",
        task.error
    );
    let circuit = task.circuit.context("the task has no circuit")?;
    Ok((circuit, client.proof(&task.id).await?.into()))
}
