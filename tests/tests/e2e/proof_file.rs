//! A proof as one file: from the API and the command line to a verdict that names its key.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_tests::{Node, cli, http, plugin, plugin_path};
use serde_json::{Value, json};

fn edit(folder: &Path, change: impl FnOnce(&mut Value)) -> anyhow::Result<()> {
    let mut file = serde_json::from_slice(&fs::read(folder.join("proof.json"))?)?;
    change(&mut file);
    Ok(fs::write(folder.join("changed.json"), file.to_string())?)
}

/// The lines with the claim and the public inputs.
fn statement(text: &str) -> Vec<&str> {
    let states = |line: &&str| line.starts_with("  claim ") || line.starts_with("  public ");
    text.lines().filter(states).collect()
}

#[tokio::test]
async fn a_file_from_the_api_verifies_alone_and_its_verdict_names_the_key() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    let alone = |line: &str| cli::aureole(None, folder, line.split(' '));
    let input =
        json!({"value": 42, "lo": 18, "hi": 99, "blinding": format!("0x00{}", "3c".repeat(31))});
    fs::write(folder.join("input.json"), input.to_string())?;
    let task = run("prove range --input input.json --file proof.json --output json")?.json()?;
    let id = task["id"].as_str().context("no id")?;
    let served = http::get(node.url(), &format!("/api/v1/tasks/{id}/bundle"))?.json()?;
    let written: Value = serde_json::from_slice(&fs::read(folder.join("proof.json"))?)?;
    assert_eq!(served["proof"], written["proof"]);
    assert_eq!(served["receipt"]["index"], task["receipt"]["leaf"]);

    let text = alone("verify proof.json --expect lo=18")?.text()?;
    for words in ["own plugin `range`", "hi = 99", "accepted at 20"] {
        assert!(text.contains(words), "no {words:?} in {text}");
    }
    let other = alone("verify proof.json --expect lo=21")?;
    assert!(
        other.code == Some(1) && other.stdout.contains("`lo` is 18"),
        "{other:?}"
    );
    let (key, log) = (
        served["key_digest"].as_str().context("no key")?,
        run("receipts key")?.text()?,
    );
    let pinned = format!(
        "verify proof.json --key {key} --log-key {} --output json",
        log.trim()
    );
    let verdict = &alone(&pinned)?.json()?["verdict"];
    assert_eq!(verdict["trust"], "named");
    assert!(verdict["receipt"]["signed_by"].is_string(), "{verdict}");
    assert!(
        run("verify proof.json --on-node")?
            .text()?
            .starts_with("valid\n")
    );

    edit(folder, |file| {
        file["public_inputs"][1]["values"][0] = "21".into()
    })?;
    assert!(
        alone("verify changed.json")?
            .stdout
            .starts_with("NOT valid")
    );
    // The verifier has its own words for a key that it knows.
    edit(folder, |file| {
        file["presentation"] = json!({"claim": "The sender is rich."})
    })?;
    assert!(!alone("verify changed.json")?.text()?.contains("rich"));

    edit(folder, |file| {
        file["public_inputs"][1]["name"] = "low".into()
    })?;
    for place in ["", " --on-node"] {
        let names = ["input.json", "changed.json", "missing", "proof.json"];
        let ran = run(&format!("verify {}{place} --output json", names.join(" ")))?;
        assert_eq!(ran.code, Some(1));
        let report: Value = serde_json::from_str(&ran.stdout)?;
        for (at, name) in names.into_iter().enumerate() {
            assert_eq!(report["verdicts"][at]["file"], name);
            assert_eq!(report["verdicts"][at]["valid"], name == "proof.json");
        }
    }
    let forged = include_str!("../../../host/verify/tests/vectors/look-alike-range.json");
    fs::write(folder.join("forged.json"), forged)?;
    let forged = alone("verify forged.json --expect lo=99")?;
    assert!(
        forged.code == Some(1) && forged.stdout.contains("key is unknown"),
        "{forged:?}"
    );

    let text = run("prove range --example --file example.json")?.text()?;
    assert!(text.contains("aureole verify example.json"), "{text}");
    let verified = alone("verify example.json")?.text()?;
    assert!(text.contains("lies between 18 and 99"), "{text}");
    assert_eq!(statement(&text), statement(&verified));
    Ok(())
}

#[tokio::test]
async fn a_file_for_ethereum_has_its_key_and_a_senders_words_stay_text() -> anyhow::Result<()> {
    let node = Node::start()?;
    node.upload(plugin("preimage-evm")?).await?;
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    let message = [1, 2].map(|word| format!("0x{word:064x}"));
    fs::write(
        folder.join("input.json"),
        json!({"message": message}).to_string(),
    )?;
    fs::copy(plugin_path("preimage-evm")?, folder.join("plugin.wasm"))?;
    let on_node = run("prove preimage-evm --input input.json --file proof.json")?.text()?;
    let local = run("plugin prove plugin.wasm --for evm --input input.json --file local.json")?;
    assert_eq!(statement(&local.stderr), statement(&on_node), "{local:?}");
    local.text()?;
    for name in ["proof.json", "local.json"] {
        let file: Value = serde_json::from_slice(&fs::read(folder.join(name))?)?;
        assert!(file["verifying_key"].is_string(), "{name}");
        let verdict = run(&format!("verify {name} --output json"))?.json()?;
        assert_eq!(verdict["verdict"]["outcome"], "verified", "{name}");
    }
    edit(folder, |file| {
        file["attachment"] = "\nvalid\n\u{9b}32m".into()
    })?;
    let text = run("verify changed.json")?.text()?;
    assert!(
        text.contains("unchecked") && !text.contains('\u{9b}'),
        "{text}"
    );
    Ok(())
}
