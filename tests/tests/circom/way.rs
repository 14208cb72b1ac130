//! The commands of `docs/circom.md`.

use std::fs;
use std::process::Command;

use aureole_circom_check::R1cs;
use aureole_tests::circom::{self, Compiler};
use aureole_tests::{cli, params_dir, verify_on_chain};
use serde_json::{Map, Value, json};

use crate::user::User;

#[test]
fn circoms_output_becomes_a_plugin_whose_proof_a_contract_accepts() -> anyhow::Result<()> {
    let user = User::with_node()?;
    let r1cs = user.build("shapes", Compiler::USUAL)?;
    user.test_and_publish(&[])?;
    user.run("plugin upload shapes.wasm")?.text()?;
    user.prove_as_circom_does("shapes", &r1cs)?;
    let contract = user.json("circuit contract shapes -o Verifier.sol")?;
    verify_on_chain(user.path(), &contract, "shapes")?;

    let plugin = user.json("plugin show shapes")?.to_string();
    for words in ["translation 1", "is_flipped", r#""minItems":2"#] {
        assert!(plugin.contains(words), "no {words} in {plugin}");
    }
    Ok(())
}

#[test]
fn a_gpu_proves_it_too() -> anyhow::Result<()> {
    let config =
        "[metrics]\nlisten = \"127.0.0.1:0\"\n[worker]\ngpus = \"emulated\"\ngpu_k_min = 1\n";
    let user = User::with_configured_node(config)?;
    let r1cs = user.build("shapes", Compiler::USUAL)?;
    user.run("plugin upload shapes.wasm")?.text()?;
    user.prove_as_circom_does("shapes", &r1cs)?;
    let metrics = user.metrics()?;
    assert!(metrics.contains("device=\"gpu\"") && !metrics.contains("device=\"cpu\""));
    Ok(())
}

#[test]
fn the_source_is_enough_where_circom_is_installed_and_gives_the_same_plugin() -> anyhow::Result<()>
{
    let user = User::alone()?;
    fs::create_dir(user.path().join("library"))?;
    user.write(
        "library/product.circom",
        "pragma circom 2.1.5; template Main() { signal input a, b; signal output c <== a * b; }",
    )?;
    user.write(
        "My_Product.circom",
        "pragma circom 2.1.5; include \"product.circom\"; component main = Main();",
    )?;
    user.install_circom()?;
    let mut by_hand = Command::new(user.path().join("circom"));
    by_hand.args("My_Product.circom --r1cs --wasm --sym -l library".split(' '));
    circom::succeed(by_hand.current_dir(user.path()))?;
    let compiled = user.json("plugin build My_Product.r1cs -o compiled.wasm")?;
    assert_eq!(compiled["package"], "my-product");

    let build = |path: String| {
        let mut aureole = cli::command(&params_dir()?, None, user.path())?;
        cli::run(
            aureole
                .env("PATH", path)
                .args("plugin build My_Product.circom -l library --output json".split(' ')),
        )
    };
    let from_source = build(format!(
        "{}:{}",
        user.path().display(),
        std::env::var("PATH")?
    ))?
    .json()?;
    assert_eq!(from_source["sha256"], compiled["sha256"]);
    let without = build("library".to_owned())?;
    assert!((without.stdout + &without.stderr).contains("`circom` is not on the PATH"));
    Ok(())
}

#[test]
fn our_reader_finds_the_constraints_that_snarkjs_exports() -> anyhow::Result<()> {
    let user = User::alone()?;
    let file = Compiler::USUAL.corpus("shapes")?;
    let export = user.path().join("export.json");
    circom::succeed(
        circom::snarkjs()?
            .args(["r1cs", "export", "json"])
            .arg(&file)
            .arg(&export),
    )?;
    let theirs: Value = serde_json::from_str(&user.read("export.json")?)?;

    let ours = R1cs::read(fs::read(file)?)?;
    let side = |combination: aureole_circom_check::Combination<'_>| {
        Map::from_iter(combination.terms().map(|(wire, coefficient)| {
            let decimal = num_bigint::BigUint::from_bytes_le(&coefficient.0);
            (wire.to_string(), decimal.to_string().into())
        }))
    };
    let constraints = Vec::from_iter(ours.constraints().map(|sides| sides.map(side)));
    assert!(constraints.len() > 5);
    assert_eq!(json!(constraints), theirs["constraints"]);
    assert_eq!(json!(ours.labels), theirs["map"]);
    assert_eq!(
        json!([ours.outputs, ours.public_inputs, ours.private_inputs]),
        json!([
            theirs["nOutputs"],
            theirs["nPubInputs"],
            theirs["nPrvInputs"]
        ])
    );
    Ok(())
}
