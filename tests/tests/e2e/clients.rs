//! The clients in other languages, and what the one in Rust does at length, against a real node.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_client::{Client, Sort, TaskQuery};
use aureole_servers::Need;
use aureole_tests::{KEY, Node, Options, merkle_input, plugin_path, preimage_input};
use futures::TryStreamExt as _;

#[path = "../../../host/client/examples/batch.rs"]
#[allow(dead_code, reason = "its main is for people")]
mod batch_example;
#[path = "../../../host/client/examples/prove.rs"]
#[allow(dead_code, reason = "its main is for people")]
mod example;

/// Allows webhooks to a local port with no listener.
const CONFIG: &str =
    "[webhooks]\nenabled = true\nallow = [\"127.0.0.0/8\"]\nallow_http = true\nports = [9]\n";

const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Runs a tool with a node's address and key in its environment. A relative folder is below `host/client`.
async fn run(tool: Need, folder: &str, arguments: &[&str], url: &str) -> anyhow::Result<()> {
    let clients = Path::new(CHECKOUT).join("host/client");
    let mut command = Command::new(tool.require()?);
    command
        .current_dir(clients.join(folder))
        .args(arguments)
        .env("CHECKOUT", CHECKOUT)
        .env("AUREOLE_URL", url)
        .env("AUREOLE_KEY", KEY)
        .env_remove("AUREOLE_KEY_FILE")
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null());
    let output = tokio::task::spawn_blocking(move || command.output()).await?;
    let output = output.with_context(|| format!("{} does not start", tool.name()))?;
    ensure!(
        output.status.success(),
        "{}\n{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}

/// Runs a client's tests against a node: `script` calls every operation below a proxy's path, then `suite` runs the rest.
async fn tested(tool: Need, folder: &str, script: &str, suite: &[&str]) -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        config: CONFIG.to_owned(),
        ..Options::default()
    })?;
    let component = std::path::absolute(plugin_path("merkle")?)?;
    let component = component.to_string_lossy();
    let url = crate::below_path::proxied(&node).await?;
    run(tool, folder, &[script, &url, &component], &url).await?;
    let node = node.having(&["preimage", "range", "member"]).await?;
    run(tool, folder, suite, node.url()).await
}

#[tokio::test]
async fn the_python_client_does_all_it_says_against_a_node() -> anyhow::Result<()> {
    Need::OpenSsl.require()?;
    let suite = ["-m", "unittest", "discover", "--start-directory", "tests"];
    tested(Need::Python, "python", "test_aureole.py", &suite).await
}

#[tokio::test]
async fn the_typescript_client_does_all_it_says_against_a_node() -> anyhow::Result<()> {
    let suite = [
        "--test",
        "tests/connections.test.mjs",
        "tests/node.test.mjs",
        "tests/values.test.mjs",
    ];
    tested(Need::Node, "typescript", "test.mjs", &suite).await
}

#[tokio::test]
async fn the_installed_typescript_client_hashes_as_the_circuits_do_and_works_under_jest()
-> anyhow::Result<()> {
    Need::Node.require()?;
    let work = tempfile::tempdir()?;
    let app = work.path().join("app");
    fs::create_dir(&app)?;
    fs::write(app.join("package.json"), "{}")?;
    // The installation writes into the package's folder, which other tests read.
    let package = Path::new(CHECKOUT).join("host/client/typescript");
    let mut copy = Command::new("cp");
    ensure!(
        copy.arg("-R")
            .arg(&package)
            .arg(work.path())
            .status()?
            .success()
    );
    let installed = Command::new("npm")
        .args(["install", "--no-audit", "--no-fund", "--install-links"])
        .args(["../typescript", "jest@30"])
        .current_dir(&app)
        .output()?;
    let errors = String::from_utf8_lossy(&installed.stderr);
    ensure!(installed.status.success(), "{errors}");
    fs::copy(
        package.join("tests/hashes.test.mjs"),
        app.join("hashes.mjs"),
    )?;
    fs::copy(package.join("tests/jest.cjs"), app.join("client.test.js"))?;

    let node = Node::with_plugins(&["merkle", "member", "liabilities"]).await?;
    let app = app.to_string_lossy();
    run(Need::Node, &app, &["hashes.mjs"], node.url()).await?;
    run(Need::Node, &app, &["node_modules/.bin/jest"], node.url()).await
}

#[tokio::test]
async fn the_generated_parts_of_the_clients_are_current() -> anyhow::Result<()> {
    run(Need::Python, ".", &["generate.py", "--check"], "").await
}

#[tokio::test]
async fn the_rust_clients_example_gets_a_proof() -> anyhow::Result<()> {
    let node = Node::shared().await?;
    let client = Client::builder(node.url()).key(KEY).build()?;
    let bundle = example::prove(&client, "merkle", &merkle_input()).await;
    let bundle = bundle.map_err(|error| anyhow::anyhow!("{error}"))?;
    ensure!(!bundle.proof.is_empty(), "an empty proof");
    Ok(())
}

#[tokio::test]
async fn the_rust_client_submits_watches_lists_and_verifies_many_at_once() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let client = Client::builder(node.url()).key(KEY).build()?;
    let inputs = (1..=3).map(preimage_input).collect();
    let batch = batch_example::batch(&client, &"preimage".parse()?, inputs).await;
    let (mut ids, valid) = batch.map_err(|error| anyhow::anyhow!("{error}"))?;
    ensure!(ids.len() == 3 && valid, "{ids:?} {valid}");
    let query = TaskQuery {
        plugin: Some("preimage".to_owned()),
        sort: Sort::Oldest,
        limit: Some(2),
        ..TaskQuery::default()
    };
    let listed: Vec<_> = client.all_tasks(query).try_collect().await?;
    let mut listed: Vec<_> = listed.into_iter().map(|task| task.id).collect();
    listed.sort();
    ids.sort();
    ensure!(listed == ids, "{listed:?}, not {ids:?}");
    Ok(())
}
