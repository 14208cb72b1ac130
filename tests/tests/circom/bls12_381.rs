//! circom's default curve, from the source to a contract.

use std::fs;

use anyhow::Context as _;
use aureole_servers::forge;
use aureole_tests::circom::{self, Compiler};
use aureole_tests::{Application, cli, verify_on_chain};
use serde_json::Value;

use crate::user::User;

const PRIME: [&str; 2] = ["--prime", "bls12381"];

/// Builds a circuit of the corpus, uploads it, and proves it into the folder of its name.
fn proved(user: &User, name: &str) -> anyhow::Result<()> {
    let r1cs = user.build(name, Compiler::BLS12_381)?;
    user.run(&format!("plugin upload {name}.wasm"))?.text()?;
    user.prove_as_circom_does(name, &r1cs)
}

#[test]
fn a_node_proves_under_the_real_ceremony_for_a_stranger_and_for_a_contract() -> anyhow::Result<()> {
    let user = User::with_real_node()?;
    let r1cs = user.build("shapes", Compiler::BLS12_381)?;
    user.test_and_publish(&PRIME)?;
    user.run("plugin upload shapes.wasm")?.text()?;
    user.prove_as_circom_does("shapes", &r1cs)?;
    let contract = user.json("circuit contract shapes -o Verifier.sol")?;
    verify_on_chain(user.path(), &contract, "shapes")?;

    user.run("prove shapes --input shapes.json --file node.json")?
        .text()?;
    user.run("prove --local shapes.wasm --input shapes.json --file local.json")?
        .text()?;
    user.run("prove shapes --input shapes.json --file small.json --small")?
        .text()?;
    user.run("verifying-key export shapes.wasm -o shapes.key")?
        .text()?;
    let file: Value = serde_json::from_str(&user.read("node.json")?)?;
    let key = file["key_digest"].as_str().context("no key")?;
    let stranger = |line: &str| {
        cli::aureole_with(
            &user.path().join("none"),
            None,
            user.path(),
            line.split(' '),
        )
    };
    for line in [
        format!("verify node.json --key {key}"),
        format!("verify local.json --key {key}"),
        "verify small.json --key shapes.key".to_owned(),
    ] {
        stranger(&line)?.text()?;
    }
    let mut changed = file.clone();
    changed["public_inputs"][0]["values"][0] = format!("0x{:064x}", 1234).into();
    user.write("changed.json", changed.to_string())?;
    assert_eq!(
        stranger(&format!("verify changed.json --key {key}"))?.code,
        Some(1)
    );
    Ok(())
}

#[test]
fn one_proof_of_three_inputs_passes_on_the_node_and_in_its_contract() -> anyhow::Result<()> {
    let user = User::with_real_node()?;
    user.build("shapes", Compiler::BLS12_381)?;
    user.run("plugin upload shapes.wasm")?.text()?;
    let input: Value = serde_json::from_str(&user.read("shapes.json")?)?;
    user.write("three.jsonl", format!("{input}\n").repeat(3))?;
    user.run("prove shapes --inputs three.jsonl --together -o three")?
        .text()?;
    user.run("verify three --on-node")?.text()?;
    let contract = user.json("circuit contract shapes --together 3 -o Verifier.sol")?;
    verify_on_chain(user.path(), &contract, "three").map(drop)
}

#[test]
fn forge_passes_the_tests_of_its_project() -> anyhow::Result<()> {
    let user = User::with_real_node()?;
    proved(&user, "shapes")?;
    user.run("circuit contract shapes --foundry app --proof shapes --nullifier area")?
        .text()?;
    let tested = circom::succeed(forge(&user.path().join("app"))?.arg("test"))?;
    assert!(tested.contains("5 passed; 0 failed"), "{tested}");
    Ok(())
}

#[test]
fn the_search_forges_a_proof_of_a_circuit_that_lacks_a_constraint() -> anyhow::Result<()> {
    let user = User::alone()?;
    let templates =
        "template Main() { signal input a; signal output c; signal b <-- a * a; c <== b * a; }";
    user.compile("loose", templates, &PRIME)?;
    user.write("input.json", r#"{"a": 3}"#)?;
    user.run("plugin build loose.r1cs -o loose.wasm")?.text()?;
    let said = user.refusal("plugin fuzz loose.wasm --input input.json")?;
    assert!(said.contains("= forged:"), "{said}");
    Ok(())
}

#[test]
fn a_teams_own_ceremony_from_snarkjs_serves_once_it_is_trusted() -> anyhow::Result<()> {
    let user = User::alone()?;
    let [new, own] = ["new.ptau", "own.ptau"].map(|name| user.path().join(name));
    circom::succeed(
        circom::snarkjs()?
            .args(["powersoftau", "new", "bls12381", "6"])
            .arg(&new),
    )?;
    circom::succeed(
        circom::snarkjs()?
            .args(["powersoftau", "contribute", "-e=dice", "-n=one"])
            .args([&new, &own]),
    )?;
    let run = |line: &str| {
        cli::aureole_with(
            &user.path().join("params"),
            None,
            user.path(),
            line.split(' '),
        )
    };
    let said = run("params import own.ptau")?.stderr;
    let mut words = said.split(|it: char| !it.is_ascii_hexdigit());
    let fingerprint = words
        .find(|word| word.len() == 64)
        .with_context(|| said.clone())?;
    run(&format!("params import own.ptau --trust {fingerprint}"))?.text()?;

    user.write(
        "params.json",
        format!(r#"{{"$ceremony": "{fingerprint}"}}"#),
    )?;
    user.write("input.json", r#"{"a": 3}"#)?;
    let cube = "template Main() { signal input a; signal b <== a * a; signal output c <== b * a; }";
    let prove = |name: &str, options: &[&str]| {
        user.compile(name, cube, options)?;
        run(&format!("plugin build {name}.r1cs -o {name}.wasm"))?.text()?;
        run(&format!(
            "prove --local {name}.wasm --params params.json --input input.json --file {name}.json"
        ))
    };
    prove("cube", &PRIME)?.text()?;
    let verdict = run("verify cube.json --output json")?.json()?;
    assert_eq!(verdict["valid"], true, "{verdict}");
    let said = prove("other", &[])?.stderr;
    assert!(
        said.contains("BN254") && said.contains("BLS12-381"),
        "{said}"
    );
    Ok(())
}

/// These take minutes, so they have the suite `circom`.
mod long {
    use super::*;

    #[test]
    fn contracts_accept_proofs_of_many_hashes_and_of_256_public_signals() -> anyhow::Result<()> {
        for (name, gas_max) in [
            ("hashes", 440_000),
            ("sha256", 440_000),
            ("wide", 1_000_000),
        ] {
            let user = User::with_node()?;
            proved(&user, name)?;
            let contract = user.json(&format!("circuit contract {name} -o Verifier.sol"))?;
            let deployed = verify_on_chain(user.path(), &contract, name)?;
            // The limit of EIP-170.
            assert!(deployed.code_bytes <= 24_576, "{deployed:?}");
            assert!(deployed.calls[0].gas() <= Some(gas_max), "{deployed:?}");
        }
        Ok(())
    }

    #[test]
    fn chromium_proves_under_the_real_ceremony_for_the_contract_of_a_node() -> anyhow::Result<()> {
        let (app, user) = (Application::new(&[])?, User::with_real_node()?);
        proved(&user, "shapes")?;
        for file in ["shapes.wasm", "shapes.json"] {
            fs::copy(user.path().join(file), app.path().join(file))?;
        }
        app.run(None, &["bls12-381.mjs"])?;
        let contract = user.json("circuit contract shapes -o Verifier.sol")?;
        verify_on_chain(user.path(), &contract, "shapes")?;
        fs::copy(
            app.path().join("calldata.hex"),
            user.path().join("shapes/calldata.hex"),
        )?;
        verify_on_chain(user.path(), &contract, "shapes").map(drop)
    }
}
