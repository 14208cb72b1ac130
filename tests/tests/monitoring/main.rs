//! Tests `deployments/monitoring` with a real Prometheus that scrapes a real cluster: each alert
//! fires when it should, and no dashboard query is empty.

mod alerts;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_servers::{Postgres, Prometheus, promtool};
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{eventually, fixture, http, preimage_input};
use serde_json::{Value, json};

/// Coordinators and workers of the cluster that is collected.
const PROCESSES: usize = 5;

/// How long a request may wait for its task.
const WAIT: Duration = Duration::from_secs(60);

/// Proofs of seconds each that wait while the dashboards are asked: two workers are busy for minutes.
const BACKLOG: u64 = 100;

fn monitoring() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/monitoring")
}

/// host:port of each process's figures.
fn targets(cluster: &Cluster) -> anyhow::Result<Vec<String>> {
    let names = cluster.names();
    let targets = names.iter().map(|name| {
        let url = cluster.metrics(name)?;
        Ok(url.trim_start_matches("http://").to_owned())
    });
    targets.collect()
}

/// A Prometheus that collects these at an interval, with these alerts.
fn collector(targets: &[String], rules: &Path, interval: &str) -> anyhow::Result<Prometheus> {
    let config = json!({
        "global": {"scrape_interval": interval, "evaluation_interval": "1s"},
        "rule_files": [rules.canonicalize()?],
        "scrape_configs": [{
            "job_name": "aureole",
            "static_configs": [{"targets": targets}],
        }],
    });
    // JSON is YAML.
    Prometheus::start(&config.to_string())
}

fn ask(prometheus: &Prometheus, path: &str) -> anyhow::Result<Value> {
    let answer = http::get(&prometheus.url(), path)?;
    let told = answer.json()?;
    ensure!(told["status"] == "success", "{path}: {told}");
    Ok(told["data"].clone())
}

fn query(prometheus: &Prometheus, query: &str) -> anyhow::Result<Vec<Value>> {
    let data = ask(
        prometheus,
        &format!("/api/v1/query?query={}", encoded(query)),
    )?;
    Ok(data["result"].as_array().cloned().unwrap_or_default())
}

/// Text as it stands in a query of a URL.
fn encoded(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'-' | b'.' => {
            char::from(byte).to_string()
        }
        other => format!("%{other:02X}"),
    };
    text.bytes().map(byte).collect()
}

/// Dashboard, panel and query, of every dashboard.
fn queries() -> anyhow::Result<Vec<(String, String, String)>> {
    let mut queries = Vec::new();
    for file in std::fs::read_dir(monitoring().join("dashboards"))? {
        let board: Value = serde_json::from_slice(&std::fs::read(file?.path())?)?;
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        for panel in board["panels"].as_array().context("no panels")? {
            for target in panel["targets"].as_array().into_iter().flatten() {
                queries.push((
                    text(&board["title"]),
                    text(&panel["title"]),
                    text(&target["expr"]),
                ));
            }
        }
    }
    Ok(queries)
}

/// A query without its fallback value, which would give a result even if no process exported the
/// series.
fn bare(query: &str) -> anyhow::Result<String> {
    let asked = match query.split_once(" or label_replace(vector(0)") {
        Some((asked, _)) => asked,
        None => query,
    };
    let asked = asked.replace(" or vector(0)", "");
    ensure!(!asked.contains("vector("), "another way out: {query}");
    Ok(asked)
}

/// The names of our own series in a text.
fn series(text: &str) -> impl Iterator<Item = &str> {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    text.split(move |letter| !is_part(letter))
        .filter(|name| name.starts_with("aureole_"))
}

/// Proofs, an input that its circuit refuses, a request that fails by our fault, and a queue that stays:
/// what the dashboards tell of.
async fn work(cluster: &Cluster, postgres: &Postgres) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    for number in 0..3 {
        let task = client
            .submit_to("preimage", &preimage_input(number))
            .await?;
        eventually("a proof", || async {
            let task = client.task(&task.id, WAIT).await?;
            Ok(task.state.is_final().then_some(()))
        })
        .await?;
    }
    // Refused by the plugin: the second is a number, and not below the modulus. A panel tells of that.
    let (leaf, too_large) = (format!("0x{:064x}", 1), format!("0x{}", "f".repeat(64)));
    client
        .submit_to("preimage", &json!({"message": [leaf, too_large]}))
        .await?;
    postgres.kill()?;
    eventually("a list that lacks its history", || async {
        let answer = http::get(cluster.url("c1")?, "/api/v1/tasks")?;
        Ok((answer.status == 503).then_some(()))
    })
    .await?;
    postgres.restart()?;
    cluster.upload(fixture("workload")?).await?;
    let slow = serde_json::from_value(json!({"plugin": "workload", "params": {"k": 13}}))?;
    let (slow, _) = client.put_circuit(&slow, WAIT).await?;
    for start in 0..BACKLOG {
        let task = json!({"circuit": slow.id, "input": {"start": start}});
        client.submit(&serde_json::from_value(task)?).await?;
    }
    Ok(())
}

#[test]
fn each_alert_fires_when_it_should_and_is_silent_otherwise() -> anyhow::Result<()> {
    for arguments in [
        ["check", "rules", "alerts.yaml"],
        ["test", "rules", "alerts.test.yaml"],
        ["check", "config", "prometheus.yml"],
    ] {
        let told = promtool()?
            .args(arguments)
            .current_dir(monitoring())
            .output()?;
        ensure!(told.status.success(), "{arguments:?}: {told:?}");
    }
    Ok(())
}

#[test]
fn every_alert_has_a_test_and_a_line_in_the_handbook() -> anyhow::Result<()> {
    let read = |path: PathBuf| std::fs::read_to_string(path);
    let rules = read(monitoring().join("alerts.yaml"))?;
    let tests = read(monitoring().join("alerts.test.yaml"))?;
    let handbook = read(monitoring().join("../../docs/operating/symptoms.md"))?;
    let faults = include_str!("alerts.rs");
    let names: Vec<&str> = rules
        .lines()
        .filter_map(|line| line.trim().strip_prefix("- alert: "))
        .collect();
    ensure!(names.len() > 10, "{names:?}");
    for name in names {
        ensure!(faults.contains(name), "no real fault fires {name}");
        ensure!(
            tests.contains(&format!("alertname: {name}\n")),
            "{name} has no test"
        );
        ensure!(
            handbook.contains(&format!("`{name}`")),
            "{name} is not in the handbook"
        );
    }
    Ok(())
}

/// Whether a process says that it lives, and that it is ready.
fn health(cluster: &Cluster, name: &str) -> anyhow::Result<(bool, bool)> {
    let asked = |path| -> anyhow::Result<_> { http::get(cluster.metrics(name)?, path) };
    let (live, ready) = (asked("/health/live")?, asked("/health/ready")?);
    let told = ready.json()?["ready"] == true;
    ensure!(told == (ready.status == 200), "{name}: {ready:?}");
    Ok((live.status == 200, told))
}

#[tokio::test]
async fn a_cluster_without_postgres_reports_its_archive_and_each_process_tells_its_health()
-> anyhow::Result<()> {
    let layout = Layout {
        metrics: true,
        workers: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    let page = eventually("a leader's page", || async {
        let page = http::get(cluster.metrics(&cluster.leader().await?)?, "/metrics")?;
        let page = String::from_utf8(page.body)?;
        Ok(page.contains("\naureole_tasks_running ").then_some(page))
    })
    .await?;
    assert!(page.contains("aureole_archive_waiting_tasks"), "{page}");
    // A coordinator without a gateway has no other address to ask either.
    let file = cluster.server("c3")?.config();
    let config = std::fs::read_to_string(&file)?;
    let alone = config.replace("[\"coordinator\", \"gateway\"]", "[\"coordinator\"]");
    ensure!(alone != config, "{config}");
    cluster.server_mut("c3")?.kill()?;
    std::fs::write(&file, alone)?;
    cluster.start_server("c3")?;
    for name in ["w1", "c3"] {
        eventually(&format!("{name} to be ready"), || async {
            // It may not listen yet.
            let told = health(&cluster, name).unwrap_or_default();
            Ok((told == (true, true)).then_some(()))
        })
        .await?;
    }
    // The alerts of a coordinator's disk and log need its own word.
    let page = http::get(cluster.metrics("c3")?, "/metrics")?;
    let page = String::from_utf8(page.body)?;
    for told in [
        "aureole_ready",
        "aureole_health_check{check=\"depot\"}",
        "aureole_health_check{check=\"receipts\"}",
    ] {
        assert!(page.contains(&format!("\n{told} ")), "{told}: {page}");
    }
    for name in ["c1", "c2"] {
        cluster.server_mut(name)?.kill()?;
    }
    for name in ["w1", "c3"] {
        eventually(&format!("{name} to miss its leader"), || async {
            Ok((health(&cluster, name)? == (true, false)).then_some(()))
        })
        .await?;
    }
    Ok(())
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn every_query_of_every_dashboard_returns_data_of_a_real_cluster() -> anyhow::Result<()> {
        let postgres = Postgres::start()?;
        let layout = Layout {
            metrics: true,
            slow_prover: true,
            store: Store::Minio,
            services: format!("[archive]\nurl = \"{}\"\n", postgres.database()?),
            ..Layout::default()
        };
        let cluster = Cluster::with_plugins(layout, &["preimage"]).await?;
        let targets = targets(&cluster)?;
        ensure!(targets.len() == PROCESSES, "{targets:?}");
        let prometheus = collector(&targets, &monitoring().join("alerts.yaml"), "1s")?;
        work(&cluster, &postgres).await?;
        let ask_for = |text: &str| query(&prometheus, text);
        let queries = queries()?;
        ensure!(queries.len() > 40, "only {} queries", queries.len());
        for (board, panel, query) in &queries {
            let what = format!("{board}, {panel}: {query}");
            let query = bare(query)?;
            eventually(&what, || async {
                let rows = ask_for(&query)?;
                Ok((!rows.is_empty()).then_some(()))
            })
            .await?;
        }
        let names = ask(&prometheus, "/api/v1/label/__name__/values")?;
        let told: BTreeSet<&str> = names
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let alerts = std::fs::read_to_string(monitoring().join("alerts.yaml"))?;
        let mut asked: BTreeSet<&str> = series(&alerts).collect();
        asked.extend(queries.iter().flat_map(|(_, _, query)| series(query)));
        let unknown: Vec<_> = asked.difference(&told).collect();
        ensure!(unknown.is_empty(), "nobody tells {unknown:?}");
        let up = ask_for("up{job=\"aureole\"} == 1")?;
        ensure!(up.len() == PROCESSES, "{up:?}");
        let rules = ask(&prometheus, "/api/v1/rules")?;
        for rule in rules["groups"][0]["rules"].as_array().context("no rules")? {
            ensure!(rule["health"] == "ok", "{rule}");
            ensure!(rule["state"] != "firing", "{rule}");
        }
        Ok(())
    }
}
