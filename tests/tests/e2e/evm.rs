//! Proofs for Ethereum, from an existing plugin to a contract in an EVM, with the command line alone.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;
use aureole_client::rest::{CheckRequest, TaskRequest, VerifyRequest};
use aureole_tests::{
    Node, Options, binary, cli, fixture, fixture_path, http, plugin, plugin_path, verify_on_chain,
};
use serde_json::{Value, json};

/// The ceremony's smallest file, for circuits of up to 2^8 rows.
const CEREMONY: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../host/prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau"
);

fn run(folder: &Path, line: &str) -> anyhow::Result<Value> {
    cli::aureole(None, folder, line.split(' ').chain(["--output", "json"]))?.json()
}

/// Proves an input, and calls the contract with the proof and with changed ones.
fn prove_and_call(component: &Path, params: &Value, input: &Value) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    fs::copy(component, folder.join("plugin.wasm"))?;
    fs::write(folder.join("params.json"), params.to_string())?;
    fs::write(folder.join("input.json"), input.to_string())?;

    run(folder, &format!("params import {CEREMONY}"))?;
    let proved = run(
        folder,
        "plugin prove plugin.wasm --params params.json --input input.json --for evm -o proof",
    )?;
    assert_eq!(run(folder, "verify proof")?["valid"], true);
    let contract = run(
        folder,
        "circuit contract plugin.wasm --params params.json -o Verifier.sol",
    )?;
    assert_eq!(contract["key_digest"], proved["key_digest"]);
    assert_eq!(contract["gas"], proved["gas"]);

    verify_on_chain(folder, &contract, "proof")?;
    Ok(())
}

fn element(value: u64) -> String {
    format!("0x{value:064x}")
}

#[test]
fn a_contract_verifies_a_preimage_and_reverts_a_forged_proof() -> anyhow::Result<()> {
    let input = json!({"message": [element(1), element(2)]});
    prove_and_call(&plugin_path("preimage-evm")?, &json!({}), &input)
}

#[test]
fn an_input_outside_a_lookup_table_is_refused_by_the_circuit() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let component = fixture_path("both-evm")?.display().to_string();
    let input = json!({"byte": 300, "blinding": 1});
    fs::write(folder.path().join("input.json"), input.to_string())?;
    let check = ["circuit", "check", &component, "--input", "input.json"];
    let checked = cli::aureole(None, folder.path(), check)?;
    assert_eq!(checked.code, Some(1), "{}", checked.stderr);
    assert!(
        checked.stdout.contains("witness.lookup"),
        "{}",
        checked.stdout
    );

    // Its table has 256 rows, so it needs more than the smallest file has.
    run(folder.path(), &format!("params import {CEREMONY}"))?;
    let prove = ["plugin", "prove", &component, "--input", "input.json"];
    let prove = prove.into_iter().chain(["--for", "evm"]);
    let refused = cli::aureole(None, folder.path(), prove)?.stderr;
    assert!(
        refused.contains("powersOfTau28_hez_final_09.ptau"),
        "{refused}"
    );
    Ok(())
}

#[tokio::test]
async fn a_node_proves_for_ethereum_without_an_import() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let node = Node::start_with(Options {
        config: format!("ceremony_dir = {:?}\n", folder.join("bn254")),
        ..Options::default()
    })?;
    let client = node.client()?;
    node.upload(plugin("preimage-evm")?).await?;

    let input = json!({"message": [element(1), element(2)]});
    fs::write(folder.join("input.json"), input.to_string())?;
    let at_node = |line: &str| {
        let words = line.split(' ').chain(["--output", "json"]);
        cli::aureole(Some(node.url()), folder, words)?.json()
    };
    let proved = at_node("prove preimage-evm --input input.json --for evm -o proof")?;
    let contract = at_node("circuit contract preimage-evm -o Verifier.sol")?;
    verify_on_chain(folder, &contract, "proof")?;

    // Without a node, and at the node.
    let verify = ["verify", "proof"];
    let verify = Command::new(binary()?)
        .args(verify)
        .env("AUREOLE_PARAMS_DIR", folder)
        .current_dir(folder)
        .output()?;
    assert!(verify.status.success(), "{verify:?}");
    let task = client
        .task(proved["id"].as_str().context("no id")?, Duration::ZERO)
        .await?;
    let proof = task.proof.context("no proof")?;
    let mut claim = VerifyRequest {
        circuit: task.circuit.context("no circuit")?,
        public_inputs: task.public_inputs.context("no public inputs")?,
        proof: proof.base64.context("no bytes")?,
    };
    assert!(client.verify(&claim).await?.valid);
    let circuit = client.circuit(&claim.circuit, Duration::ZERO).await?;
    let cost = circuit.contract.context("no contract")?;
    assert_eq!(cost.gas, contract["gas"]);
    assert!(!cost.forgeable);
    for elements in claim.public_inputs.values_mut() {
        *elements = serde_json::from_value(json!(element(7)))?;
    }
    assert!(!client.verify(&claim).await?.valid);
    Ok(())
}

#[tokio::test]
async fn a_contract_verifies_one_proof_of_two_inputs() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    run(folder, &format!("params import {CEREMONY}"))?;
    let node = Node::start_with(Options {
        config: format!(
            "ceremony_dir = {:?}\n",
            aureole_tests::params_dir()?.join("bn254")
        ),
        ..Options::default()
    })?;
    node.upload(plugin("preimage-evm")?).await?;
    let lines =
        [[1, 2], [3, 4]].map(|message| json!({"message": message.map(element)}).to_string());
    fs::write(folder.join("lines.jsonl"), lines.join("\n"))?;
    let at_node = |line: &str| {
        let words = line.split(' ').chain(["--output", "json"]);
        cli::aureole(Some(node.url()), folder, words)?.json()
    };
    let proved = at_node("prove preimage-evm --inputs lines.jsonl --together --for evm -o proof")?;
    assert_ne!(proved["together"][0], proved["together"][1]);
    assert_eq!(run(folder, "verify proof")?["valid"], true);
    let contract = at_node("circuit contract preimage-evm --together 2 -o Verifier.sol")?;
    verify_on_chain(folder, &contract, "proof")?;
    Ok(())
}

#[tokio::test]
async fn a_node_with_other_parameters_than_a_circuits_gives_no_verdict_proof_or_contract()
-> anyhow::Result<()> {
    let options = |unsafe_setup| Options {
        unsafe_setup,
        own_params: true,
        ..Options::default()
    };
    for was_unsafe in [false, true] {
        let mut node = Node::start_with(options(was_unsafe))?;
        aureole_tests::released::import_ceremony(&node.data_dir().join("params"))?;
        let circuit = node.upload(plugin("preimage-evm")?).await?.default_circuit;
        let (circuit, input) = (
            circuit.context("no circuit")?,
            json!({"message": ["1", "2"]}),
        );
        let task = node.submit(&circuit, input.clone()).await?.id;
        node.done(&task).await?;
        let bundle = format!("/api/v1/tasks/{task}/bundle");
        let file = http::get(node.url(), &bundle)?.json()?;
        let request = json!({"circuit": circuit, "file": file}).to_string();
        let verify =
            |node: &Node| http::post_json(node.url(), "/api/v1/proofs/verify:file", &request);
        assert_eq!(verify(&node)?.status, 200);

        node.kill()?;
        node.restart_with(options(!was_unsafe))?;
        let contract = format!("/api/v1/circuits/{circuit}/contract");
        for answer in [
            verify(&node)?,
            http::get(node.url(), &bundle)?,
            http::get(node.url(), &contract)?,
        ] {
            let answer = answer.json()?;
            assert_eq!(answer["code"], "node.verifier_failed", "{answer}");
            assert!(answer["detail"].to_string().contains("--unsafe-setup"));
        }
        let (client, task) = (node.client()?, node.submit(&circuit, input).await?);
        let task = client
            .wait_task(&task.id, aureole_tests::PATIENCE, |_| {})
            .await?;
        let error = task.error.context("a proof under another key was served")?;
        assert!(error.detail().contains("--unsafe-setup"), "{error}");
    }
    Ok(())
}

/// An input of the fixture `shuffle`, whose circuit is one of halo2-base with two phases.
fn shuffle(hidden: [u8; 4], fault: Option<&str>) -> Value {
    json!({"hidden": hidden, "shown": [1, 2, 3, 4], "fault": fault})
}

mod suite_node {
    use super::*;

    #[test]
    fn a_contract_verifies_a_membership_and_reverts_a_forged_proof() -> anyhow::Result<()> {
        let leaves = [1, 2, 3].map(element);
        let input = json!({"leaves": leaves, "leaf_index": 1});
        prove_and_call(&plugin_path("lean-imt")?, &json!({"depth": 2}), &input)
    }

    #[tokio::test]
    async fn a_circuit_with_challenges_proves_no_inputs_together() -> anyhow::Result<()> {
        let node = Node::start_with(Options {
            unsafe_setup: true,
            ..Options::default()
        })?;
        let single = node.upload(fixture("shuffle")?).await?.default_circuit;
        let (client, single) = (node.client()?, single.context("no circuit")?);
        let refused = client
            .together_circuit(&single, 2, aureole_tests::PATIENCE)
            .await;
        let refused = refused.expect_err("it has two phases");
        assert_eq!(refused.code(), Some("circuit.together"), "{refused}");
        Ok(())
    }

    #[tokio::test]
    async fn proofs_of_a_node_without_a_ceremony_say_that_anybody_can_forge_them()
    -> anyhow::Result<()> {
        let node = Node::start_with(Options {
            unsafe_setup: true,
            ..Options::default()
        })?;
        node.upload(plugin("lean-imt")?).await?;
        let leaves = [1, 2, 3].map(element);
        let request = json!({
            "plugin": "lean-imt",
            "params": {"depth": 8},
            "input": {"leaves": leaves, "leaf_index": 1},
        });
        let request: TaskRequest = serde_json::from_value(request)?;
        let submitted = node.client()?.submit(&request).await?;
        let task = node.done(&submitted.id).await?;

        // A circuit that was written for halo2-axiom.
        node.upload(fixture("power")?).await?;
        let prove = async |secret: u32| {
            let request = json!({"plugin": "power", "input": {"secret": secret}});
            let request = serde_json::from_value(request)?;
            let submitted = node.client()?.submit(&request).await?;
            node.done(&submitted.id).await
        };
        let proved = prove(2).await?;
        assert!(proved.proof.context("no proof")?.forgeable);
        let proved = proved.public_inputs.context("no public inputs")?;
        assert_eq!(json!(proved), json!({"power": element(32)}));
        let refused = prove(16).await.expect_err("16 is not below 16");
        assert!(format!("{refused:?}").contains("witness.lookup"));

        let folder = tempfile::tempdir()?;
        let folder = folder.path();
        let circuit = task.circuit.context("no circuit")?;
        let contract = cli::aureole(
            Some(node.url()),
            folder,
            ["circuit", "contract", &circuit, "-o", "Verifier.sol"],
        )?;
        assert!(contract.text()?.contains("anybody can forge"));
        let source = fs::read_to_string(folder.join("Verifier.sol"))?;
        assert!(source.contains("contract ForgeableHalo2Verifier {"));
        Ok(())
    }

    #[tokio::test]
    async fn a_proof_with_the_poseidon_transcript_verifies_everywhere_but_has_no_contract()
    -> anyhow::Result<()> {
        let (folder, node) = (tempfile::tempdir()?, Node::start()?);
        let folder = folder.path();
        node.upload(fixture("power")?).await?;
        fs::copy(fixture_path("power")?, folder.join("plugin.wasm"))?;
        fs::write(folder.join("input.json"), r#"{"secret": 2}"#)?;
        let at_node = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
        let circuit = at_node("circuit show power --output json")?.json()?;
        assert_eq!(circuit["setup"]["backend"], "halo2-kzg-poseidon");
        let key = circuit["key_digest"].as_str().context("no key")?;

        for plugin in ["power", "--local plugin.wasm"] {
            for (flag, path) in [("-o", "proof"), ("--file", "proof.json")] {
                let ran = at_node(&format!("prove {plugin} --input input.json {flag} {path}"))?;
                let said = ran.stderr.clone() + &ran.text()?;
                assert!(!said.contains("contract"), "{said}");
                assert_eq!(
                    run(folder, &format!("verify {path} --key {key}"))?["valid"],
                    true
                );
                let verdict = at_node(&format!("verify {path} --on-node"))?.text()?;
                assert!(verdict.starts_with("valid\n"), "{verdict}");
            }
            assert!(!folder.join("proof/calldata.hex").exists());
        }
        for plugin in ["power", "plugin.wasm"] {
            let refused = at_node(&format!("circuit contract {plugin} -o Verifier.sol"))?.stderr;
            assert!(refused.contains("need the Keccak transcript"), "{refused}");
        }
        Ok(())
    }

    #[test]
    fn a_contract_verifies_a_proof_of_two_phases_that_was_made_without_a_node() -> anyhow::Result<()>
    {
        prove_and_call(
            &fixture_path("shuffle")?,
            &json!({}),
            &shuffle([4, 2, 1, 3], None),
        )
    }

    #[tokio::test]
    async fn a_nodes_prover_asks_the_sandbox_for_the_second_phase_and_checks_it()
    -> anyhow::Result<()> {
        let node = Node::start_with(Options {
            unsafe_setup: true,
            ..Options::default()
        })?;
        let client = node.client()?;
        node.upload(fixture("shuffle")?).await?;
        let prove = async |input: Value| {
            let request = serde_json::from_value(json!({"plugin": "shuffle", "input": input}))?;
            let submitted = client.submit(&request).await?;
            node.done(&submitted.id).await
        };
        let circuit = prove(shuffle([4, 2, 1, 3], None))
            .await?
            .circuit
            .context("no circuit")?;

        for (input, checked, words) in [
            (shuffle([4, 2, 1, 1], None), false, "at shuffle offset"),
            // These two pass a check without a proof, and fail with the proof's own challenge.
            (
                shuffle([4, 2, 1, 3], Some("other_challenge")),
                true,
                "the cell is the challenge",
            ),
            (shuffle([4, 2, 1, 3], Some("panic")), true, "plugin.trap"),
        ] {
            let request = CheckRequest {
                input: input.clone(),
                reveal: false,
            };
            assert_eq!(client.check(&circuit, &request).await?.satisfied, checked);
            let refused = format!(
                "{:?}",
                prove(input).await.expect_err("the witness is wrong")
            );
            assert!(refused.contains(words), "no {words} in {refused}");
        }
        prove(shuffle([1, 2, 4, 3], None)).await?;
        Ok(())
    }

    #[test]
    fn the_sandbox_runs_the_ecdsa_circuit_of_halo2_ecc() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let folder = folder.path();
        fs::copy(fixture_path("base")?, folder.join("base.wasm"))?;
        fs::write(folder.join("params.json"), r#"{"work": "ecdsa"}"#)?;
        fs::write(folder.join("input.json"), r#"{"secret": 3}"#)?;
        let checked = run(
            folder,
            "circuit check base.wasm --params params.json --input input.json",
        )?;
        assert_eq!(checked["satisfied"], true);
        Ok(())
    }
}
