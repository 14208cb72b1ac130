//! The Foundry project of a node's circuit: forge tests and deploys it, and viem calls it on anvil.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_servers::{Anvil, Need, Solidity, forge};
use aureole_tests::{Node, Options, cli, plugin};
use serde_json::json;

fn output(command: &mut Command) -> anyhow::Result<String> {
    let ran = command.output()?;
    let text = String::from_utf8([ran.stdout, ran.stderr].concat())?;
    ensure!(ran.status.success(), "{command:?}: {text}");
    Ok(text)
}

/// The alphabet would put `root` last.
#[track_caller]
fn assert_in_order(text: &str) {
    let lines = text.lines().filter(|line| !line.starts_with("  claim "));
    let text = String::from_iter(lines);
    let places = ["root", "last_index", "leaf"].map(|name| text.find(name));
    assert!(places[0].is_some() && places.is_sorted(), "{text}");
}

/// Writes a bundle to `proof` and a project to `app`.
async fn write_project(folder: &Path) -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        unsafe_setup: true,
        ..Options::default()
    })?;
    node.upload(plugin("lean-imt")?).await?;
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    let leaves = [1, 2].map(|leaf| format!("0x{leaf:064x}"));
    fs::write(
        folder.join("input.json"),
        json!({"leaves": leaves, "leaf_index": 1}).to_string(),
    )?;
    fs::write(folder.join("params.json"), r#"{"depth": 1}"#)?;
    assert_in_order(
        &run("prove lean-imt --params params.json --input input.json -o proof")?.text()?,
    );
    assert_in_order(&run("verify proof --on-node")?.text()?);
    assert_in_order(&fs::read_to_string(folder.join("proof/bundle.json"))?);

    // Without `--on-node`, the command would take this folder for a crate.
    fs::create_dir(folder.join("lean-imt"))?;
    let contract = |flags: &str| {
        run(&format!(
            "circuit contract lean-imt --on-node --foundry {flags}"
        ))
    };
    for (flags, words) in [
        ("app --params params.json", "add `--proof proof`"),
        ("app --proof proof", "has the key"),
        (
            "app --params params.json --proof proof --nullifier id",
            "it has root, last_index, leaf",
        ),
        ("app --params params.json --proof proof", "with --nullifier"),
        (
            "app --params params.json --proof proof --nullifier leaf --free id",
            "--free: the circuit has no",
        ),
        (
            "proof --params params.json --proof proof",
            "not an empty folder",
        ),
    ] {
        let refusal = contract(flags)?.stderr;
        assert!(refusal.contains(words), "{flags}: {refusal}");
    }
    let written = contract("app --params params.json --proof proof --nullifier leaf")?.text()?;
    assert!(written.contains("the node's key"), "{written}");
    assert!(
        written.contains("fixed     root, last_index\nunchecked nothing"),
        "{written}"
    );
    let freed =
        contract("freed --params params.json --proof proof --nullifier leaf --free lastIndex")?
            .text()?;
    assert!(
        freed.contains("fixed     root\nunchecked last_index"),
        "{freed}"
    );
    assert_in_order(&written);
    Ok(())
}

#[tokio::test]
async fn forge_tests_and_deploys_the_project_and_viem_spends_its_nullifier_once()
-> anyhow::Result<()> {
    let (anvil, folder) = (Anvil::start()?, tempfile::tempdir()?);
    let (folder, url) = (folder.path(), anvil.url());
    write_project(folder).await?;
    let app = folder.join("app");

    let source = fs::read_to_string(app.join("src/App.sol"))?;
    for comparison in ["values[0] != ROOT", "values[1] != LAST_INDEX"] {
        assert!(source.contains(comparison), "{source}");
    }
    let tested = output(forge(&app)?.args(["test", "--via-ir"]))?;
    assert!(tested.contains("5 passed; 0 failed"), "{tested}");
    // A script holds the verifier's code and more, so it must not count as a contract.
    let sizes = output(forge(&app)?.args(["build", "--sizes"]))?;
    assert!(
        sizes.contains("| App ") && !sizes.contains("| Deploy "),
        "{sizes}"
    );
    let deploy = ["script", "script/Deploy.s.sol", "--broadcast", "--unlocked"];
    output(
        forge(&app)?
            .args(deploy)
            .args(["--sender", Anvil::ACCOUNT, "--rpc-url", &url]),
    )?;

    let program = Need::Node.require()?;
    let node = |words: &[&str]| output(Command::new(&program).args(words).current_dir(&app));
    symlink(
        Need::Foundry.folder().join("node_modules"),
        folder.join("node_modules"),
    )?;
    fs::write(folder.join("call.mjs"), include_str!("foundry.mjs"))?;
    eprintln!("{}", node(&["../call.mjs", &url])?);

    symlink(Solidity::packages("0.8.19")?, app.join("node_modules"))?;
    node(&["script/check-bytecode.mjs"])?;
    let source = fs::read_to_string(app.join("src/Verifier.sol"))?;
    fs::write(
        app.join("Changed.sol"),
        source.replace("0) return hex\"60", "0) return hex\"00"),
    )?;
    let refusal = node(&["script/check-bytecode.mjs", "Changed.sol"])
        .err()
        .context("other bytecode passed")?;
    assert!(
        refusal.to_string().contains("differs from its source"),
        "{refusal}"
    );
    Ok(())
}
