//! The console in a real browser, before a real node: its story is told by `tests/console/story.mjs`.
//! `truth.mjs` has the stories of old facts, conflicts, retries and typed input.
//!
//! The suite `core` finds or installs Chromium and what drives it. The pictures of every page, wide,
//! narrow and dark, are left in `target/console` to be looked at.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_draw::Formulas;
use aureole_ir::Circuit;
use aureole_receipts::{
    Checkpoint, Digest, Head, Leaf, Log, SignerKey, TaskId, Tile, TileBytes, Writer,
};
use aureole_servers::Need;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{KEY, Node, Options, fixture_path, plugin_path};
use serde_json::{Value, json};

/// How many sizes of a log the page's mathematics is held to.
const SIZES: u64 = 40;

fn workspace() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Allows webhooks to a local port with no listener.
const WEBHOOKS: &str =
    "[webhooks]\nenabled = true\nallow = [\"127.0.0.0/8\"]\nallow_http = true\nports = [9]\n";

#[tokio::test]
async fn the_console_does_all_it_says_in_a_real_browser() -> anyhow::Result<()> {
    let program = Need::Browser.require()?;
    let node = Node::start_with(Options {
        unlimited: true,
        // The story cancels a proof while it runs.
        config: format!(
            "{WEBHOOKS}[worker]\nthreads = 1\n{}",
            aureole_tests::SLOW_PROVER
        ),
        unsafe_setup: true,
        ..Options::default()
    })?;
    let mut story = Command::new("node");
    story
        .arg(workspace().join("tests/console/story.mjs"))
        .arg(crate::below_path::proxied(&node).await?)
        .arg(workspace().join("target/console"))
        .arg(plugin_path("merkle")?)
        .arg(fixture_path("workload")?)
        .arg(plugin_path("preimage-evm")?)
        .arg(plugin_path("range")?)
        .env("AUREOLE_KEY", KEY)
        .env("AUREOLE_BROWSER", program)
        .env("AUREOLE_BROWSER_TOOLS", Need::Browser.folder())
        .stdin(Stdio::null());
    let told = tokio::task::spawn_blocking(move || story.output()).await?;
    let told = told.context("node does not start: this test needs Node.js 26 or later")?;
    let steps = String::from_utf8_lossy(&told.stdout);
    println!("{steps}");
    ensure!(
        told.status.success(),
        "{steps}\n{}",
        String::from_utf8_lossy(&told.stderr)
    );
    ensure!(!node.log()?.contains("panicked"), "the node panicked");
    Ok(())
}

/// Runs a story of `truth.mjs`.
async fn truth(url: &str, arguments: &[&str]) -> anyhow::Result<()> {
    let mut story = Command::new(Need::Node.require()?);
    story
        .arg(workspace().join("tests/console/truth.mjs"))
        .args(arguments)
        .env("AUREOLE_URL", url)
        .env("AUREOLE_KEY", KEY)
        .env("AUREOLE_BROWSER", Need::Browser.require()?)
        .env("AUREOLE_BROWSER_TOOLS", Need::Browser.folder())
        .stdin(Stdio::null());
    let told = tokio::task::spawn_blocking(move || story.output()).await??;
    let errors = String::from_utf8_lossy(&told.stderr);
    ensure!(told.status.success(), "{errors}");
    Ok(())
}

async fn truth_of_a_node(story: &str) -> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    truth(node.url(), &[story]).await
}

#[tokio::test]
async fn forms_send_only_changes_and_a_retry_makes_no_second_key() -> anyhow::Result<()> {
    truth_of_a_node("administration").await
}

#[tokio::test]
async fn typed_input_stays_and_results_go_when_their_input_changes() -> anyhow::Result<()> {
    truth_of_a_node("input").await
}

#[tokio::test]
async fn each_press_has_a_result_in_view_that_is_true() -> anyhow::Result<()> {
    truth_of_a_node("results").await
}

#[tokio::test]
async fn a_failed_delivery_is_sent_again_and_counts_all_its_attempts() -> anyhow::Result<()> {
    let port = aureole_servers::free_port()?.to_string();
    let node = Node::start_with(Options {
        config: WEBHOOKS.replace("[9]", &format!("[{port}]")),
        ..Options::default()
    })?;
    let node = node.having(&["range"]).await?;
    truth(node.url(), &["deliveries", &port]).await
}

#[tokio::test]
async fn a_plugin_waits_for_its_ceremony_and_then_gets_a_form_for_300_values() -> anyhow::Result<()>
{
    let node = Node::start_with(Options {
        own_params: true,
        ..Options::default()
    })?;
    let folder = tempfile::tempdir()?;
    let source = folder.path().join("wide.circom");
    fs::write(&source, "pragma circom 2.1.5; template Wide() { signal input values[300]; signal output squares[300];
        for (var i = 0; i < 300; i++) squares[i] <== values[i] * values[i]; } component main = Wide();")?;
    aureole_tests::circom::Compiler::USUAL.compile(&source, &["--prime", "bls12381"])?;
    aureole_tests::cli::aureole(None, folder.path(), ["plugin", "build", "wide.r1cs"])?.text()?;
    node.upload(fs::read(folder.path().join("wide.wasm"))?)
        .await?;
    let file =
        aureole_tests::midnight::shipped("midnight-transient-crypto", "static/bls_midnight_2p14")?;
    let params = format!(
        "AUREOLE_PARAMS_DIR={}",
        node.data_dir().join("params").display()
    );
    let [program, file] = [aureole_tests::binary()?, file].map(|path| path.display().to_string());
    truth(
        node.url(),
        &[
            "ceremony", "env", &params, &program, "params", "import", &file,
        ],
    )
    .await
}

#[tokio::test]
async fn without_tls_the_key_is_sent_only_if_the_user_says_so() -> anyhow::Result<()> {
    truth_of_a_node("plain").await
}

#[tokio::test]
async fn a_label_stays_text_and_finds_its_task_until_that_is_erased() -> anyhow::Result<()> {
    truth_of_a_node("records").await
}

fn leaf(index: u64) -> Leaf {
    let digest = |name: &str| Digest::of(format!("{name} {index}").as_bytes());
    Leaf {
        task: TaskId::from_bytes(u128::from(index).to_be_bytes()),
        circuit: digest("circuit"),
        key: digest("key"),
        public_inputs: digest("public inputs"),
        proof: digest("proof"),
        verifier: digest("verifier"),
        submitted_ms: 1_700_000_000_000 + index,
        finished_ms: 1_700_000_001_000 + index,
    }
}

/// Logs of every size to [`SIZES`], with each proof that there is about them.
fn logs() -> anyhow::Result<Vec<Value>> {
    let mut tiles: BTreeMap<Tile, Vec<u8>> = BTreeMap::new();
    let mut writer = Writer::new();
    let mut logs = Vec::new();
    for size in 1..=SIZES {
        let done = writer.append(&leaf(size - 1))?;
        let keep = |each: TileBytes| (each.tile, each.bytes);
        tiles.extend(done.completed.into_iter().map(keep));
        tiles.extend(writer.partials().into_iter().map(keep));
        let mut log = Log::new(&tiles, size);
        let inclusions: Vec<_> = (0..size)
            .map(|index| log.inclusion(index))
            .collect::<Result<_, _>>()?;
        let growths: Vec<_> = (1..=size)
            .map(|old| log.consistency(old))
            .collect::<Result<_, _>>()?;
        logs.push(json!({
            "size": size,
            "root": log.root_at(size)?,
            "leaf": leaf(size - 1),
            "leaf_hash": log.leaf_hash(size - 1)?,
            "inclusions": inclusions,
            "growths": growths,
        }));
    }
    Ok(logs)
}

#[tokio::test]
async fn the_node_draws_a_circuit_with_its_regions_and_formulas() -> anyhow::Result<()> {
    let node = Node::start_with(Options::default())?;
    let node = node.having(&["range"]).await?;
    let (client, circuit) = (node.client()?, node.circuit("range", json!({})).await?);
    let drawing = client.drawing(&circuit.id).await?;
    let recorded = Circuit::decode(&client.circuit_ir(&circuit.id).await?)?;
    let system = &recorded.constraint_system;
    let formulas = Formulas::new(system, recorded.field);
    let constraints = system.gates.iter().flat_map(|gate| &gate.constraints);
    let expected = constraints.map(|each| formulas.polynomial(each.expression).polynomial);
    let drawn = drawing.constraints.into_iter().map(|each| each.polynomial);
    assert_eq!(drawn.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    assert_eq!(
        (drawing.lookups.len(), drawing.more),
        (system.lookups.len(), 0)
    );
    let svg = drawing.svg.context("no picture")?;
    assert!(svg.contains("<title>range@"), "{svg}");
    assert!(svg.contains("class=\"region"), "{svg}");
    Ok(())
}

#[tokio::test]
async fn the_consoles_mathematics_is_that_of_the_log() -> anyhow::Result<()> {
    let logs = logs()?;
    let root = serde_json::from_value(logs.last().context("no log")?["root"].clone())?;
    let signer = SignerKey::from_seed("console.example/log", &[7; 32])?;
    let head = Head { size: SIZES, root };
    let note = Checkpoint::new("console.example/log", head)?.sign(&[&signer])?;
    let vectors = json!({
        "logs": logs,
        "checkpoint": note.to_string(),
        "key": signer.verifier().to_string(),
    });
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("vectors.json");
    fs::write(&file, vectors.to_string())?;
    let mut checks = Command::new(Need::Node.require()?);
    checks
        .arg(workspace().join("tests/console/mathematics.mjs"))
        .arg(&file)
        .stdin(Stdio::null());
    let told = tokio::task::spawn_blocking(move || checks.output()).await?;
    let told = told.context("node does not start: this test needs Node.js 26 or later")?;
    ensure!(
        told.status.success(),
        "{}",
        String::from_utf8_lossy(&told.stderr)
    );
    Ok(())
}

mod suite_node {
    use super::*;

    #[tokio::test]
    async fn no_page_shows_a_killed_or_stopped_leader_as_live() -> anyhow::Result<()> {
        let layout = Layout {
            workers: 1,
            ..Layout::default()
        };
        let cluster = Cluster::with_plugins(layout, &["range"]).await?;
        let mut coordinators = BTreeMap::new();
        for (id, name) in (1..).zip(cluster.coordinators()) {
            let (url, pid) = (cluster.url(&name)?, cluster.server(&name)?.id());
            coordinators.insert(id, json!({"url": url, "pid": pid}));
        }
        let mut workers = Vec::new();
        for name in cluster.workers() {
            workers.push(cluster.server(&name)?.id());
        }
        let processes = json!({"coordinators": coordinators, "workers": workers}).to_string();
        let leader = cluster.leader().await?;
        truth(cluster.url(&leader)?, &["cluster", &processes]).await
    }

    #[tokio::test]
    async fn typed_input_reaches_the_page_that_proves_and_outlasts_its_prover() -> anyhow::Result<()>
    {
        truth_of_a_node("prove").await
    }

    #[tokio::test]
    async fn a_tasks_page_vouches_for_no_strangers_circuit_and_names_no_anonymous_task()
    -> anyhow::Result<()> {
        let node = Node::with_plugins(&["member"]).await?;
        node.upload(fs::read(fixture_path("workload")?)?).await?;
        truth(node.url(), &["recipients"]).await
    }

    #[tokio::test]
    async fn a_list_keeps_updating_or_says_that_it_is_paused() -> anyhow::Result<()> {
        truth_of_a_node("lists").await
    }
}
