//! A plugin declares an accumulator, and its public inputs are not a valid one.

use std::fs;

use anyhow::Context as _;
use aureole_tests::{Node, cli, fixture};
use serde_json::Value;

#[tokio::test]
async fn a_bad_accumulator_gets_no_proof_and_its_proof_from_elsewhere_is_invalid()
-> anyhow::Result<()> {
    let (node, folder) = (Node::start()?, tempfile::tempdir()?);
    let folder = folder.path();
    node.upload(fixture("memory")?).await?;
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    fs::write(folder.join("input.json"), "[1, 2, 3, 4]")?;
    fs::write(folder.join("declared.json"), r#"{"twist": "accumulator"}"#)?;
    let refusal = run("prove memory --params declared.json --input input.json")?.stderr;
    assert!(
        refusal.contains("witness.unsatisfied") && refusal.contains("accumulator"),
        "{refusal}"
    );

    fs::write(folder.join("memory.wasm"), fixture("memory")?)?;
    for plugin in ["memory", "memory.wasm"] {
        let ran = run(&format!(
            "circuit check {plugin} --params declared.json --input input.json"
        ))?;
        assert!(
            ran.stdout.contains("accumulator") && ran.code == Some(1),
            "{plugin}: {}{}",
            ran.stdout,
            ran.stderr
        );
    }

    // halo2 has the same key without the declaration, so it accepts this proof for both circuits.
    run("prove memory --input input.json -o proof")?.text()?;
    let declared = run("circuit show memory --params declared.json --output json")?.json()?;
    let circuit = node
        .client()?
        .circuit_ir(declared["id"].as_str().context("no id")?)
        .await?;
    let mut manifest: Value = serde_json::from_slice(&fs::read(folder.join("proof/bundle.json"))?)?;
    for digest in ["circuit_digest", "key_digest"] {
        manifest[digest] = declared[digest].clone();
    }
    fs::write(folder.join("proof/bundle.json"), manifest.to_string())?;
    fs::write(folder.join("proof/circuit.bin"), circuit)?;
    fs::copy(
        folder.join("declared.json"),
        folder.join("proof/circuit-params.json"),
    )?;
    for line in [
        "verify proof",
        "verify proof --on-node",
        "verify proof proof --on-node",
    ] {
        let ran = run(line)?;
        let is_invalid = ran.stdout.starts_with("NOT valid") && ran.stdout.contains("accumulator");
        assert!(
            is_invalid && ran.code == Some(1),
            "{line}: {}{}",
            ran.stdout,
            ran.stderr
        );
    }
    Ok(())
}
