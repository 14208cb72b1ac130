//! A team keeps its habits: `docs/circom-team.md`, the shape of snarkjs, and circomkit.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::Context as _;
use aureole_servers::forge;
use aureole_tests::circom::{self, Compiler};
use aureole_tests::{Application, verify_on_chain};
use serde_json::json;

use crate::user::User;

const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Gives a folder circomlib and the client.
fn install_packages(folder: &Path) -> anyhow::Result<()> {
    let packages = folder.join("node_modules");
    fs::create_dir_all(packages.join("circomlib/circuits"))?;
    // This circom follows no link out of its folder.
    for name in [
        "bitify",
        "comparators",
        "aliascheck",
        "binsum",
        "compconstant",
    ] {
        let file = format!("circomlib/circuits/{name}.circom");
        fs::copy(
            circom::packages()?.join("node_modules").join(&file),
            packages.join(file),
        )?;
    }
    Ok(symlink(
        Path::new(CHECKOUT).join("host/client/typescript"),
        packages.join("aureole"),
    )?)
}

#[test]
fn the_page_leads_through_a_backend_ci_and_a_second_version() -> anyhow::Result<()> {
    let user = User::with_real_node()?;
    user.install_circom()?;
    install_packages(user.path())?;
    let page = fs::read_to_string(Path::new(CHECKOUT).join("docs/circom-team.md"))?;
    let mut said = String::new();
    for [before, block] in Vec::from_iter(page.split("```")).as_chunks().0 {
        let (_, code) = block.split_once('\n').context("a block has no language")?;
        match before
            .strip_suffix(" -->\n")
            .and_then(|it| it.rsplit_once("file: "))
        {
            Some((_, file)) => drop(user.write(file, code)?),
            None => said += &user.shell(code)?.text()?,
        }
    }
    assert!(
        said.contains("'3765432109876543211', '1234567890123456789'"),
        "{said}"
    );

    let both = r#"pragma solidity ^0.8.19; import "./WithdrawVerifier.sol"; import "./WithdrawV2Verifier.sol";
        contract Pool { WithdrawVerifier first; IWithdrawV2Verifier second; }"#;
    user.write("Pool.sol", both)?;
    circom::succeed(forge(user.path())?.args(["build", "--root", ".", "Pool.sol"])).map(drop)
}

#[test]
fn every_prover_takes_exact_integers_and_every_verifier_their_list_over_both_curves()
-> anyhow::Result<()> {
    let (app, user) = (Application::new(&[])?, User::with_real_node()?);
    let echo = "template Main() { signal input z[8]; signal output valueZ[8] <== z; signal output a <== z[0] * z[0]; }";
    for prime in ["bn128", "bls12381"] {
        user.compile(prime, echo, &["--prime", prime])?;
        user.run(&format!("plugin build {prime}.r1cs"))?.text()?;
        user.run(&format!("plugin upload {prime}.wasm"))?.text()?;
        let file = format!("{prime}.wasm");
        fs::copy(user.path().join(&file), app.path().join(file))?;
    }
    app.run(Some(user.node()?), &["snarkjs.mjs"])?;
    for prime in ["bn128", "bls12381"] {
        let contract = user.json(&format!("circuit contract {prime} -o Verifier.sol"))?;
        for prover in ["node", "browser"] {
            let folder = app.path().join(format!("{prime}-{prover}"));
            verify_on_chain(user.path(), &contract, &folder.to_string_lossy())?;
        }
    }
    Ok(())
}

#[test]
fn a_circomkit_project_gives_the_named_circuit_and_never_a_stale_one() -> anyhow::Result<()> {
    let user = User::alone()?;
    user.install_circom()?;
    fs::create_dir_all(user.path().join("build/scale"))?;
    fs::create_dir(user.path().join("circuits"))?;
    let entry =
        |factor| json!({"file": "scale", "template": "Scale", "params": [factor], "pubs": ["b"]});
    user.write(
        "circuits.json",
        json!({"scale": entry(json!(3)), "large": entry(json!("123456789012345678901"))})
            .to_string(),
    )?;
    user.write(
        "circomkit.json",
        r#"{"prime": "bls12381", "protocol": "groth16"}"#,
    )?;
    let source = "pragma circom 2.1.5; template Scale(n) { signal input a, b; signal output c <== n * a * b; }";
    user.write("circuits/scale.circom", source)?;
    let compiled = user.write(
        "build/scale/scale.circom",
        format!("{source} component main {{public [b]}} = Scale(3);"),
    )?;
    let r1cs = Compiler::USUAL.compile(&compiled, &["--prime", "bls12381"])?;

    assert!(
        user.refusal("plugin build .")?
            .contains("--circuit: large, scale")
    );
    let taken = user.json("plugin build . --circuit scale")?;
    fs::File::options()
        .write(true)
        .open(r1cs)?
        .set_modified(std::time::UNIX_EPOCH)?;
    // This circom sees only its current folder.
    let build = |name: &str| {
        user.shell(&format!("cd /; aureole plugin build $OLDPWD --circuit {name} -o $OLDPWD/{name}.wasm --output json"))
    };
    let again = build("scale")?;
    assert!(
        again.stderr.contains("older than its sources") && again.stderr.contains("BLS12-381"),
        "{again:?}"
    );
    assert_eq!(again.json()?["package"], taken["package"]);
    assert_eq!(build("large")?.json()?["package"], "large");

    user.write("scale.zkey", "zkey")?;
    assert!(
        user.refusal("plugin build scale.zkey")?
            .contains("give the circuit's .r1cs file")
    );
    Ok(())
}

#[test]
fn a_template_with_thousands_of_instances_is_named_with_the_cure() -> anyhow::Result<()> {
    let user = User::alone()?;
    let templates = "template Term(k) { signal input a; signal output out <== (a - k) * a; }
        template Main() { signal input a; signal output sum; component terms[5200]; var total = 0;
            for (var i = 0; i < 5200; i++) { terms[i] = Term(i); terms[i].a <== a; total += terms[i].out; }
            sum <== total; }";
    user.compile("table", templates, &[])?;
    let said = user.refusal("plugin build table.r1cs")?;
    assert!(
        said.contains("Term has 5200") && said.contains("as an input signal"),
        "{said}"
    );
    Ok(())
}
