//! The bundle of a large circuit has its verifying key. A low limit makes a small circuit large here.

use std::fs;

use anyhow::Context as _;
use aureole_tests::{Node, Options, cli, fixture};

#[tokio::test]
async fn a_bundles_stored_key_is_read_only_under_the_digest_that_the_user_names()
-> anyhow::Result<()> {
    let node = Node::start_with(Options {
        config: "[limits]\nlarge_key_cells = 0\n".to_owned(),
        ..Options::default()
    })?;
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    node.upload(fixture("memory")?).await?;
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    fs::write(folder.join("input.json"), "[1, 2, 3, 4]")?;
    run("prove memory --input input.json -o proof")?.text()?;
    let circuit = run("circuit show memory --output json")?.json()?;
    let digest = circuit["key_digest"].as_str().context("no key")?;
    let pinned = format!("verify proof --key {digest}");
    assert!(run(&pinned)?.text()?.starts_with("valid"));
    let other = run(&format!("verify proof --key {}", "0".repeat(64)))?.stderr;
    assert!(other.contains("not the one asked for"), "{other}");

    // The commitments follow the parameters' digest and the secret's point, and get another order.
    let file = folder.join("proof/verifying-key.hex");
    let key = fs::read(&file)?;
    let mut changed = key.clone();
    changed[2 * (32 + 128)..].rotate_left(128);
    fs::write(&file, changed)?;
    let refusal = run(&pinned)?.stderr;
    assert!(refusal.contains("key digest"), "{refusal}");
    assert!(run("verify proof")?.text()?.starts_with("valid"));

    fs::write(&file, key)?;
    fs::remove_file(folder.join("proof/calldata.hex"))?;
    let mut proof = fs::read(folder.join("proof/proof.bin"))?;
    proof[..128].rotate_left(64);
    fs::write(folder.join("proof/proof.bin"), proof)?;
    assert!(run(&pinned)?.stdout.starts_with("NOT valid"));
    Ok(())
}
