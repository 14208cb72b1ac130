//! The runbook that replaces the authority, under load.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_tests::cluster::{Cluster, Layout, Traffic, TrafficProfile};
use aureole_tests::{Random, eventually};

use crate::kit::{aureole, certificates, enrolling, join_by_token, joined, logged, refused};

const RUNBOOK: &str = include_str!("../../../docs/operating/emergencies.md");

/// Waits until every process has taken new files so many times.
async fn taken(cluster: &Cluster, names: &[&str], times: usize) -> anyhow::Result<()> {
    for name in names {
        eventually(&format!("{name} to take its files"), || async {
            let log = cluster.server(name)?.log()?;
            let taken = log
                .lines()
                .filter(|it| it.contains("took new") && it.contains("node.pem"));
            Ok((taken.count() >= times).then_some(()))
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_authority_is_replaced_under_load_and_the_old_ones_certificates_stop_working()
-> anyhow::Result<()> {
    let steps = RUNBOOK
        .lines()
        .filter_map(|line| line.trim().strip_prefix("aureole "));
    let steps = steps.filter(|line| line.starts_with("cluster authority"));
    let steps = steps.filter_map(|line| Some(line.split_once('#')?.0.trim()));
    let steps = Vec::from_iter(steps.map(|line| line.replace("--dir D", "--dir cluster")));
    let [new, renew, drop] = &steps[..] else {
        anyhow::bail!("the runbook has other steps: {steps:?}");
    };
    let mut cluster = enrolling(Layout {
        workers: 3,
        ..Layout::default()
    })
    .await?;
    // The operator's folder does not have the third worker's certificate, so that worker is forgotten.
    let config = cluster.server("w3")?.config();
    let text = std::fs::read_to_string(&config)?;
    cluster.server_mut("w3")?.kill()?;
    std::fs::write(config, text.replace("cluster/worker-3", "forgotten"))?;
    std::fs::rename(
        cluster.folder().join("cluster/worker-3"),
        cluster.folder().join("forgotten"),
    )?;
    cluster.start_server("w3")?;
    let mut copy = Command::new("cp");
    ensure!(
        copy.args(["-r", "cluster", "stolen"])
            .current_dir(cluster.folder())
            .status()?
            .success()
    );
    joined(&cluster, &["w1", "w2", "w3"]).await?;
    let profile = TrafficProfile {
        submissions: u64::MAX,
        pause: Duration::from_millis(500),
        ..TrafficProfile::default()
    };
    let traffic = Traffic::start(cluster.urls(), profile, &mut Random::seeded()?);
    traffic.goes_on(10).await?;

    // The processes read their folders below `cluster`, so there is nothing to copy.
    aureole(&cluster, new)?.text()?;
    taken(&cluster, &["c1", "c2", "c3", "w1", "w2"], 1).await?;
    join_by_token(&mut cluster, "w2").await?;
    refused(&cluster, drop, "authority renew")?;
    traffic.goes_on(10).await?;

    let renewed = aureole(&cluster, &format!("--output json {renew}"))?.json()?;
    taken(&cluster, &["c1", "c2", "c3", "w1"], 2).await?;
    eventually("every connection to have moved", || async {
        let is_old = |it: &serde_json::Value| {
            it["connected"] == true && it["authority"] != renewed["authority"]
        };
        Ok((!certificates(&cluster)?.iter().any(is_old)).then_some(()))
    })
    .await
    .with_context(|| cluster.shown_logs())?;
    logged(&cluster, "w3", "the authority was replaced").await?;
    traffic.goes_on(10).await?;

    aureole(&cluster, drop)?.text()?;
    taken(&cluster, &["c1", "c2", "c3", "w1"], 3).await?;
    traffic.goes_on(10).await?;
    joined(&cluster, &["w1", "w2"]).await?;
    // A thief can read the new authority's certificate, and sign with the old key.
    aureole(
        &cluster,
        "cluster certificate --dir stolen --role admin --name thief -o thief",
    )?
    .text()?;
    let both =
        ["thief/ca.pem", "cluster/ca.pem"].map(|file| std::fs::read(cluster.folder().join(file)));
    let [old, current] = both;
    std::fs::write(
        cluster.folder().join("thief/ca.pem"),
        [old?, current?].concat(),
    )?;
    refused(
        &cluster,
        "cluster status --admin thief",
        "no coordinator answers",
    )?;
    logged(&cluster, "c1", "the authority was replaced").await?;

    cluster.server_mut("w3")?.kill()?;
    let recorded = traffic.stop()?;
    // The audit wants a valid proof for every acknowledged task, and one unbroken log of proofs.
    let verdict = cluster.audit(&recorded).await?;
    eprintln!(
        "{verdict}; {} calls were refused, and {} broke",
        recorded.refused, recorded.broken
    );
    verdict.holds()
}
