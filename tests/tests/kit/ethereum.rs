//! The author of a plugin for Ethereum, from an empty folder to a contract in an EVM. The commands are those of
//! `docs/ethereum.md`.

use std::fs;
use std::path::Path;

use aureole_tests::{Node, verify_on_chain};

use crate::author::{Author, checkout, ran};
use crate::guide::worked_example;

#[tokio::test]
async fn a_new_plugin_ends_in_a_contract_that_accepts_its_proof_and_reverts_others()
-> anyhow::Result<()> {
    let node = Node::start()?;
    let author = Author::new(Some(node.url()))?;
    author.write("example.sh", &worked_example("ethereum.md")?)?;
    let shell = ["-eu", "example.sh"];
    let output = ran(author.program(Path::new("/bin/sh"))?.args(shell))?.text()?;
    for words in [
        "a contract can verify its proofs",
        "6 of 6 examples as expected",
        "\nvalid\n",
    ] {
        assert!(output.contains(words), "no {words:?} in {output}");
    }

    // Of the crate, and of the node's plugin.
    let of_crate = ["circuit", "contract", "votes", "-o", "VotesVerifier.sol"];
    let of_crate = author.json(&of_crate)?;
    verify_on_chain(author.path(), &of_crate, "proof")?;
    let of_node = ["circuit", "contract", "votes@0.1.0", "-o", "OfNode.sol"];
    let of_node = author.json(&of_node)?;
    assert_eq!(of_node["key_digest"], of_crate["key_digest"]);
    assert_eq!(of_node["key_source"], "node");
    assert_eq!(of_crate["key_source"], "local");

    // Without `--proof`, the project's test has a proof of one of the crate's examples.
    let project = {
        let nullifier = of_crate["public_inputs"][0]["name"]
            .as_str()
            .unwrap_or_default();
        author.json(&[
            "circuit",
            "contract",
            "votes",
            "--foundry",
            "example",
            "--nullifier",
            nullifier,
        ])?
    };
    let proof = fs::read(author.path().join("example/test/proof.json"))?;
    let proof: serde_json::Value = serde_json::from_slice(&proof)?;
    let parts =
        [&proof["publicInputs"][0], &proof["proof"]].map(|part| part.as_str().unwrap_or_default());
    author.write("example/calldata.hex", &parts.concat().replace("0x", ""))?;
    verify_on_chain(author.path(), &project, "example")?;
    Ok(())
}

#[test]
fn a_proof_for_ethereum_needs_a_good_input_but_no_flag() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let sdk = checkout()?.display().to_string();
    let new = ["plugin", "new", "votes", "--for", "evm", "--sdk", &sdk];
    author.run(&new)?.text()?;
    author.write("input.json", r#"{"factors": [3, 5, 7]}"#)?;
    let native = author.run(&["plugin", "prove", "votes", "--input", "input.json"])?;
    assert_eq!(native.code, Some(0), "{}", native.stderr);

    author.write("wrong.json", r#"{"factors": [3, 5]}"#)?;
    let wrong = [
        "plugin",
        "prove",
        "votes",
        "--for",
        "evm",
        "--input",
        "wrong.json",
    ];
    let wrong = author.run(&wrong)?;
    assert!(
        wrong.stderr.contains("must have 3 numbers"),
        "{}",
        wrong.stderr
    );
    Ok(())
}
