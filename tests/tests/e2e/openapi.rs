//! The OpenAPI document against a running node: no 5xx, and no answer that it does not promise.
//!
//! Schemathesis makes the requests; `cargo xtask` installs it. A few with every run of the tests;
//! `cargo xtask schemathesis --seed 1 --examples 100` for the whole.

use std::{env, fs, process::Command};

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use aureole_tests::{KEY, Node, Options, http};
use serde_json::Value;

/// What it looks at: everything but that a key is asked for, which the gateway's own tests do for
/// each row of the table.
const CONFIG: &str = r#"request-timeout = 70.0

[checks]
ignored_auth.enabled = false
positive_data_acceptance.expected-statuses = ["2xx", "304", "307", "401", "403", "404", "409", "412", "413", "422", "429", "503"]
"#;

fn setting(name: &str, default: &str) -> String {
    env::var(name).unwrap_or_else(|_| default.to_owned())
}

#[tokio::test]
async fn schemathesis_finds_no_server_error_and_no_answer_outside_the_document()
-> anyhow::Result<()> {
    let tool = Need::Schemathesis.require()?;
    let options = Options {
        unlimited: true,
        ..Options::default()
    };
    let node = Node::start_with(options)?
        .having(&["merkle", "preimage"])
        .await?;
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("schemathesis.toml"), CONFIG)?;
    let document: Value = http::get(node.url(), "/openapi.json")?.json()?;
    ensure!(document["openapi"] == "3.1.0", "no document: {document}");
    let file = folder.path().join("openapi.json");
    fs::write(&file, document.to_string())?;
    let seed = setting("AUREOLE_SCHEMATHESIS_SEED", "1");
    let (examples, phases) = match env::var("AUREOLE_SCHEMATHESIS_EXAMPLES") {
        Ok(examples) => (examples, "examples,coverage,fuzzing,stateful"),
        Err(_) => ("3".to_owned(), "examples,fuzzing"),
    };
    let key = format!("Authorization: Bearer {KEY}");
    let ran = Command::new(tool)
        .arg("--config-file")
        .arg(folder.path().join("schemathesis.toml"))
        .arg("run")
        .arg(&file)
        .args(["--url", node.url(), "--phases", phases, "-n", &examples])
        .args(["--seed", &seed, "--workers", "1", "--continue-on-failure"])
        .args(["--header", &key])
        .args(["--no-color", "--warnings", "off"])
        .current_dir(folder.path())
        .output()
        .context("schemathesis does not start")?;
    let report = String::from_utf8_lossy(&ran.stdout);
    println!("{report}");
    ensure!(ran.status.success(), "seed {seed}:\n{report}");
    ensure!(!node.log()?.contains("panicked"), "the node panicked");
    Ok(())
}
