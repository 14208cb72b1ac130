//! `verify REQUESTS`: what callers' proofs cost a cluster whose gateways verify, and how long the callers wait.
//!
//! It prints the manual's table. `tests/bench/README.md` has the method.

mod callers;
pub(crate) mod upstream;

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::{Role, Sharing, VerifyRequest};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{KEY, PATIENCE, key_of, modules, preimage_input};
use serde_json::{Value, json};

use self::callers::{Caller, Requests, flood};
use crate::figures::{median, rounded, seconds};

const PLUGINS: [&str; 2] = ["merkle", "preimage-evm"];

/// Each caller has a proof of its own, because upstream adds up the equal points of equal proofs.
const CALLERS: usize = 64;

/// The table's rows: a figure's name, its decimal places and its text.
const ROWS: [(&str, usize, &str); 14] = [
    (
        "answered",
        0,
        "of 1,000 requests from 200 connections, those with a verdict",
    ),
    ("rate", 0, "proofs a second, with 64 callers at one gateway"),
    ("valid_ms", 2, "the cluster's processor time for each, ms"),
    ("batch_ms", 2, "upstream's batch verifier, ms"),
    ("valid", 2, "the cluster / upstream"),
    ("mixed_ms", 2, "with one invalid proof in ten, ms"),
    ("single_ms", 2, "upstream's verifier, one at a time, ms"),
    ("mixed", 2, "the cluster / upstream"),
    ("two_ms", 2, "with 32 callers at each of two gateways, ms"),
    ("leader", 3, "the leader's share of that"),
    ("lone_ms", 1, "the time of a lone request, ms"),
    (
        "flooded_ms",
        1,
        "a lone request during another tenant's flood, ms",
    ),
    ("neighbour", 2, "that time / without the flood"),
    ("flooded_tail_ms", 1, "its 90th percentile, ms"),
];

/// One plugin's proofs, and each round's figures by name.
struct Column {
    claim: VerifyRequest,
    requests: Vec<Requests>,
    files: PathBuf,
    figures: BTreeMap<&'static str, Vec<f64>>,
}

pub(crate) async fn run(requests: usize) -> anyhow::Result<Value> {
    let cluster = start().await?;
    let key = key_of(cluster.url("g1")?, "flood", Role::Submitter)
        .await?
        .secret;
    let (lone, mut columns) = ((requests / 1000).clamp(15, 100), Vec::new());
    for plugin in PLUGINS {
        let mut column = Column::prove(&cluster, plugin, &key).await?;
        column.burst(&cluster).await?;
        for _ in 0..(requests / 10_000).clamp(1, 3) {
            column
                .costs(&cluster, (requests / 8000).max(4) * CALLERS)
                .await?;
        }
        column.beside_a_flood(&cluster, lone).await?;
        eprintln!("{plugin}: {:.3?}", column.figures);
        columns.push(column);
    }
    let [one, other] = PLUGINS.map(|plugin| format!("`{plugin}`"));
    println!("{}", json!(["", one, other]));
    for (name, places, text) in ROWS {
        if let [Some(one), Some(other)] = [0, 1].map(|at| columns[at].figure(name)) {
            println!(
                "{}",
                json!([text, format!("{one:.places$}"), format!("{other:.places$}")])
            );
        }
    }
    let both = |name: &'static str| columns.iter().filter_map(move |it| it.figure(name));
    let mut line = json!({
        "bench": "verify",
        "answered": both("answered").reduce(f64::min),
        "memory": memory(&cluster, &columns, requests).await?,
    });
    for name in ["valid", "mixed", "leader", "neighbour"] {
        line[name] = json!(both(name).reduce(f64::max));
    }
    Ok(line)
}

/// Starts three coordinators, a worker and the gateways `g1` and `g2`.
async fn start() -> anyhow::Result<Cluster> {
    let layout = Layout {
        workers: 1,
        slots: 2,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    for name in ["g1", "g2"] {
        cluster.add_gateway(name, "verify = true", None).await?;
    }
    for plugin in PLUGINS {
        cluster
            .upload(fs::read(
                modules("plugins/bundled").join(format!("{plugin}.wasm")),
            )?)
            .await?;
        cluster
            .client("g1")?
            .share_plugin(plugin, &Sharing::Public)
            .await?;
    }
    Ok(cluster)
}

/// Returns the gateway's memory after all requests, divided by that after a tenth of them.
async fn memory(cluster: &Cluster, columns: &[Column], requests: usize) -> anyhow::Result<f64> {
    let proofs = Vec::from_iter(columns.iter().flat_map(|it| it.requests.clone()));
    let (gateway, mut sizes, mut answered) = (cluster.server("g1")?, [0.0; 10], 0);
    for mib in &mut sizes {
        answered += flood(&[cluster.url("g1")?], &proofs, requests / 10, false).await?;
        for id in gateway
            .children()?
            .iter()
            .map(|it| it.id)
            .chain(gateway.id())
        {
            let status = fs::read_to_string(format!("/proc/{id}/status"))?;
            let kib = status
                .lines()
                .find_map(|it| it.strip_prefix("VmRSS:")?.strip_suffix("kB"));
            *mib += kib.context("no resident size")?.trim().parse::<f64>()? / 1024.0;
        }
        eprintln!("{mib:.1} MiB after {answered} requests");
    }
    let [first, .., last] = sizes;
    let sentence = format!(
        "A gateway with its verifiers has {last:.0} MiB after {answered} requests, and had {first:.0} MiB after a tenth of them."
    );
    println!("{}", json!(sentence));
    Ok(rounded(last / first))
}

impl Column {
    async fn prove(cluster: &Cluster, plugin: &str, key: &str) -> anyhow::Result<Self> {
        let (client, mut tasks) = (cluster.client("g1")?, Vec::new());
        for number in 0..CALLERS as u64 {
            let mut input = preimage_input(number);
            if plugin == "merkle" {
                input = json!({"leaves": input["message"], "leaf_index": 0});
            }
            tasks.push(client.submit_to(plugin, &input).await?.id);
        }
        let (mut claims, mut files) = (Vec::new(), Vec::<Value>::new());
        for id in tasks {
            let task = client.wait_task(&id, PATIENCE, |_| {}).await?;
            files.push(serde_json::from_slice(&client.proof_file(&id).await?)?);
            claims.push(VerifyRequest {
                circuit: task.circuit.context("no circuit")?,
                public_inputs: task.public_inputs.context("no public inputs")?,
                proof: task.proof.and_then(|it| it.base64).context("no proof")?,
            });
        }
        let path = cluster.folder().join(plugin);
        fs::write(&path, serde_json::to_vec(&files)?)?;
        let requests = claims.iter().map(|claim| Requests::new(claim, key));
        Ok(Self {
            requests: requests.collect::<Result<_, _>>()?,
            claim: claims.remove(0),
            files: path,
            figures: BTreeMap::new(),
        })
    }

    fn note<const N: usize>(&mut self, figures: [(&'static str, f64); N]) {
        for (name, figure) in figures {
            self.figures.entry(name).or_default().push(figure);
        }
    }

    fn figure(&self, name: &str) -> Option<f64> {
        median(self.figures.get(name)?).ok().map(rounded)
    }

    /// These are the first requests for the circuit, so the gateway has yet to make its key.
    async fn burst(&mut self, cluster: &Cluster) -> anyhow::Result<()> {
        let proofs = Vec::from_iter(self.requests.iter().cycle().take(200).cloned());
        let answered = flood(&[cluster.url("g1")?], &proofs, 1000, false).await?;
        self.note([("answered", answered as f64)]);
        // Both children of both gateways make their keys before anything is timed.
        for name in ["g1", "g2"] {
            Caller::connect(cluster.url(name)?)
                .await?
                .time(&proofs[0])
                .await?;
        }
        Ok(())
    }

    /// One round of the processor's times.
    async fn costs(&mut self, cluster: &Cluster, count: usize) -> anyhow::Result<()> {
        let (leader, urls) = (
            cluster.leader().await?,
            [cluster.url("g1")?, cluster.url("g2")?],
        );
        let spent = || {
            let of = |name: &String| seconds(cluster.server(name)?.id().context("it has ended")?);
            let all: anyhow::Result<f64> = cluster.names().iter().map(of).sum();
            anyhow::Ok([all?, of(&leader)?])
        };
        let measure = async |urls: &[&str], count: usize, mixed: bool| {
            let (before, begun) = (spent()?, Instant::now());
            let answered = flood(urls, &self.requests, count, mixed).await? as f64;
            ensure!(answered > 0.0, "no request got a verdict");
            let (rate, after) = (answered / begun.elapsed().as_secs_f64(), spent()?);
            let [all, leader] = [0, 1].map(|at| after[at] - before[at]);
            Ok([all * 1000.0 / answered, leader / all, rate])
        };
        let [two, leader, _] = measure(&urls, 2 * count, false).await?;
        let [valid, _, rate] = measure(&urls[..1], 2 * count, false).await?;
        let [batch, single] = upstream::measure(&self.files)?;
        let [mixed, ..] = measure(&urls[..1], count, true).await?;
        // A verifier uses small groups for a while after invalid proofs.
        measure(&urls[..1], 4 * CALLERS, false).await?;
        self.note([("two_ms", two), ("leader", leader), ("rate", rate)]);
        self.note([
            ("valid_ms", valid),
            ("batch_ms", batch),
            ("valid", valid / batch),
        ]);
        self.note([
            ("mixed_ms", mixed),
            ("single_ms", single),
            ("mixed", mixed / single),
        ]);
        Ok(())
    }

    async fn beside_a_flood(&mut self, cluster: &Cluster, count: usize) -> anyhow::Result<()> {
        let (urls, request) = ([cluster.url("g1")?], Requests::new(&self.claim, KEY)?);
        let mut caller = Caller::connect(urls[0]).await?;
        let mut times = async || {
            let mut times = Vec::new();
            for _ in 0..10 + count {
                times.push(caller.time(&request).await?);
            }
            // The flood starts during the first ones.
            anyhow::Ok(times.split_off(10))
        };
        let lone = median(&times().await?)?;
        let flooded = tokio::select! {
            times = times() => times?,
            ended = flood(&urls, &self.requests, 2000 * count, false) => bail!("the flood ended early: {ended:?}"),
        };
        self.note([("flooded_tail_ms", crate::figures::percentile(&flooded, 90)?)]);
        let flooded = median(&flooded)?;
        self.note([
            ("lone_ms", lone),
            ("flooded_ms", flooded),
            ("neighbour", flooded / lone),
        ]);
        Ok(())
    }
}
