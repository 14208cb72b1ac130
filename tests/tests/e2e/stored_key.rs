//! The stored keys of a large circuit. A low limit makes a small circuit large here.

use std::fs;

use anyhow::Context as _;
use aureole_ir::{Circuit, Limits};
use aureole_prover::KeyFiles;
use aureole_tests::{Node, Options, PATIENCE, cli, fixture};
use serde_json::json;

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

#[tokio::test]
async fn proofs_with_a_wrong_key_are_neither_served_nor_logged() -> anyhow::Result<()> {
    let start = async || {
        let node = Node::start_with(Options {
            config: "[limits]\nlarge_key_cells = 0\n".to_owned(),
            ..Options::default()
        })?;
        node.upload(fixture("workload")?).await?;
        let dir = node.data_dir().join("proving-keys");
        anyhow::Ok((
            node,
            KeyFiles {
                dir,
                bytes_max: 1 << 30,
                cells_min: 0,
            },
        ))
    };
    let prove = async |node: &Node| {
        let request = json!({"plugin": "workload", "params": {"k": 11}, "input": {"start": 1}});
        let task = node
            .client()?
            .submit(&serde_json::from_value(request)?)
            .await?;
        anyhow::Ok(node.client()?.wait_task(&task.id, PATIENCE, |_| {}).await?)
    };
    let ((honest, right), (misled, wrong)) = (start().await?, start().await?);
    let task = honest.done(&prove(&honest).await?.id).await?;
    let circuit = honest
        .client()?
        .circuit_ir(&task.circuit.context("no circuit")?)
        .await?;
    let circuit = Circuit::decode(&circuit)?.check(&Limits::default())?;

    // The first commitment to a fixed column becomes the permutation's first.
    let mut key = Vec::new();
    right
        .of(&circuit, &[])
        .read(|from| from.read_to_end(&mut key))
        .context("no key file")?;
    let permuted = 8 + 32 * usize::from(key[0]);
    key.copy_within(permuted..permuted + 64, 4);
    wrong.of(&circuit, &[]).write(0, |to| to.write_all(&key));

    let task = prove(&misled).await?;
    let shown = serde_json::to_string(&task)?;
    assert!(
        task.error.is_some() && shown.contains("circuit.key_mismatch"),
        "{shown}"
    );
    assert!(
        shown.contains("key was not confirmed"),
        "no proof began: {shown}"
    );
    let checkpoint = misled.client()?.log_checkpoint().await;
    assert!(checkpoint.is_err_and(|error| error.to_string().contains("log.empty")));
    Ok(())
}
