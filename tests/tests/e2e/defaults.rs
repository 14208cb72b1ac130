//! Under default settings no verifier passes what a sender could make up, and no command goes on without its check.

use std::fs;

use anyhow::{Context as _, ensure};
use aureole_client::rest::VerifyFileRequest;
use aureole_receipts::{Digest, Receipt};
use aureole_tests::{Node, Options, cli, plugin};
use serde_json::{Value, json};

#[tokio::test]
async fn a_node_and_the_command_ask_for_the_same_comparisons_and_the_log_hides_a_vote()
-> anyhow::Result<()> {
    let (node, folder) = (Node::with_plugins(&["member"]).await?, tempfile::tempdir()?);
    let (client, folder) = (node.client()?, folder.path());
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split_whitespace());
    let members = [
        run("member identity ada.secret")?.text()?,
        run("member identity bob.secret")?.text()?,
    ];
    fs::write(
        folder.join("members.txt"),
        members.map(|it| it.trim().to_owned()).join("\n"),
    )?;
    run("member group members.txt -o group")?.text()?;
    let input = run("member input ada.secret --group group --scope 7 --message 1")?.text()?;
    fs::write(folder.join("input.json"), input)?;
    let task = run("--output json prove member --input input.json --file vote.json")?.json()?;
    let task = node.done(task["id"].as_str().context("no task")?).await?;
    let text = fs::read_to_string(folder.join("vote.json"))?;
    let file: Value = serde_json::from_str(&text)?;
    let root = task.public_inputs.context("no values")?["root"].texts()[0].clone();
    let values = json!({"root": root, "last_index": "1", "lastIndex": "1", "scope": "7"});

    for (exactly, lists, passes) in [
        ("", "", false),
        ("root scope", "", false),
        ("root last_index", "", false),
        ("scope", "root", false),
        ("scope", "root last_index", false),
        ("root last_index scope", "", true),
        ("root lastIndex scope", "", true),
        ("scope", "root,last_index", true),
    ] {
        let mut request =
            json!({"file": text, "key": file["key_digest"], "public_inputs": {}, "one_of": {}});
        let mut line = "verify vote.json".to_owned();
        for name in exactly.split_whitespace() {
            request["public_inputs"][name] = values[name].clone();
            line += &format!(
                " --expect {name}={}",
                values[name].as_str().unwrap_or_default()
            );
        }
        for list in lists.split_whitespace() {
            let own = Vec::from_iter(list.split(',').filter_map(|name| values[name].as_str()));
            let other = vec!["5"; own.len()];
            request["one_of"][list] = json!([other, own]);
            line += &format!(" --one-of {list}={}|{}", other.join(","), own.join(","));
        }
        let verdict = client
            .verify_file(&serde_json::from_value::<VerifyFileRequest>(request)?)
            .await?;
        let offline = run(&line)?;
        ensure!(
            [verdict.valid, offline.code == Some(0)] == [passes; 2],
            "{line}: {verdict:?}, {offline:?}"
        );
    }
    ensure!(
        run("verify vote.json --on-node")?
            .stdout
            .starts_with("NOT verified")
    );

    let receipt: Receipt = serde_json::from_value(client.receipt(&task.id).await?)?;
    let proof = Digest::of(&client.proof(&task.id).await?);
    ensure!(receipt.leaf.proof != proof && receipt.is_of_proof(&proof));
    Ok(())
}

#[tokio::test]
async fn a_revoked_key_is_no_longer_ones_own_and_gets_no_contract() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        unsafe_setup: true,
        ..Options::default()
    })?;
    let (node, folder) = (node.having(&["preimage-evm"]).await?, tempfile::tempdir()?);
    node.upload(plugin("cubic-c")?).await?;
    let cache = folder.path().join("cache");
    let run = |line: &str| {
        let mut command = cli::command(
            &node.data_dir().join("params"),
            Some(node.url()),
            folder.path(),
        )?;
        cli::run(command.env("XDG_CACHE_HOME", &cache).args(line.split(' ')))
    };
    fs::write(folder.path().join("input.json"), r#"{"x": 3}"#)?;
    fs::create_dir(folder.path().join("proof"))?;
    fs::write(folder.path().join("proof/public.json"), "the user's own")?;
    for _ in 0..2 {
        run("prove cubic-c --input input.json -o proof")?.text()?;
    }
    ensure!(fs::read_to_string(folder.path().join("proof/public.json"))? == "the user's own");
    run("prove cubic-c --input input.json --file proof.json")?.text()?;
    run("verify proof.json")?.text()?;
    for plugin in ["cubic-c", "preimage-evm"] {
        let circuit = node.circuit(plugin, json!({})).await?.id;
        run(&format!("verifying-key revoke {circuit} --reason unsound"))?.text()?;
    }
    ensure!(
        run("verify proof.json")?
            .stdout
            .contains("the key is unknown")
    );
    let refused = run("circuit contract preimage-evm --on-node -o Verifier.sol")?;
    ensure!(
        refused.stderr.contains("revoked") && !folder.path().join("Verifier.sol").exists(),
        "{refused:?}"
    );
    Ok(())
}
