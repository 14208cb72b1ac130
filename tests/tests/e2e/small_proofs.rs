//! Small proof files with their key files, `public.json`, and the choice of the only ceremony.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_client::rest::VerifyFileRequest;
use aureole_tests::{Node, Options, cli, params_dir, plugin};
use serde_json::{Value, json};

use crate::device::own_ceremony;

const INPUT: &str = r#"{"message": ["7", "1"]}"#;

/// A whole file with a circuit of its sender's choice.
const LOOK_ALIKE: &str =
    include_str!("../../../host/verify/tests/vectors/look-alike-preimage-evm.json");

/// Runs a command as a user who has chosen no key yet.
fn as_recipient(folder: &Path, line: &str) -> anyhow::Result<cli::CommandOutput> {
    let mut command = cli::command(&params_dir()?, None, folder)?;
    command.env("XDG_CACHE_HOME", folder.join("recipient"));
    cli::run(command.args(line.split(' ')))
}

#[track_caller]
fn assert_refused(ran: &cli::CommandOutput, words: &str) {
    let has_words = ran.stdout.contains(words) || ran.stderr.contains(words);
    assert!(ran.code == Some(1) && has_words, "no `{words}` in {ran:?}");
}

#[tokio::test]
async fn a_small_file_passes_only_with_the_key_file_that_every_source_gives() -> anyhow::Result<()>
{
    let (node, folder) = (Node::start()?, tempfile::tempdir()?);
    let folder = folder.path();
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    let recipient = |line: &str| as_recipient(folder, line);
    let read = |name: &str| fs::read_to_string(folder.join(name));
    node.upload(plugin("preimage-evm")?).await?;
    fs::write(folder.join("plugin.wasm"), plugin("preimage-evm")?)?;
    fs::write(folder.join("input.json"), INPUT)?;
    let task =
        run("prove preimage-evm --input input.json --file small.json --small --output json")?;
    let task = task.json()?["id"].as_str().context("no id")?.to_owned();
    run(&format!("task bundle {task} --file whole.json"))?.text()?;
    run(&format!("task bundle {task} -o bundle"))?.text()?;
    run("prove --local plugin.wasm --input input.json --file local.json --small")?.text()?;
    let small: Value = serde_json::from_str(&read("small.json")?)?;
    assert!(small["circuit"].is_null() && small["verifying_key"].is_null());
    assert!(small["receipt"].is_object() && read("small.json")?.len() < 10_000);
    let digest = small["key_digest"].as_str().context("no key")?;

    run("verifying-key export preimage-evm -o key.json")?.text()?;
    for source in ["plugin.wasm", "whole.json", "bundle"] {
        let export = format!("verifying-key export {source} -o again.json --key {digest}");
        recipient(&export)?.text()?;
        assert_eq!(read("again.json")?, read("key.json")?, "{source}");
    }
    recipient("verify small.json local.json whole.json bundle --key key.json")?.text()?;
    run("verify small.json --on-node")?.text()?;
    let request = VerifyFileRequest::for_key(&read("small.json")?, digest);
    assert!(node.client()?.verify_file(&request).await?.valid);

    let mut changed = small.clone();
    changed["public_inputs"][0]["values"][0] = "99".into();
    fs::write(folder.join("changed.json"), changed.to_string())?;
    fs::write(folder.join("forged.json"), LOOK_ALIKE)?;
    let other = "0".repeat(64);
    for (line, words) in [
        ("verify changed.json --key key.json", "NOT valid"),
        ("verify forged.json --key key.json", "not the one asked for"),
        ("verify small.json", "--key FILE"),
        (&format!("verify small.json --key {digest}"), "--key FILE"),
        ("verify small.json --key whole.json", "cannot vouch"),
        ("verifying-key export forged.json -o no.json", "is unknown"),
        ("verifying-key export small.json -o no.json", "whole file"),
        (
            &format!("verifying-key export whole.json -o no.json --key {other}"),
            "not the one asked for",
        ),
        (
            "prove --local range --example --file no.json --small",
            "only a proof over BN254",
        ),
    ] {
        assert_refused(&recipient(line)?, words);
    }
    assert!(!folder.join("no.json").exists());
    Ok(())
}

#[test]
fn a_bundle_lists_its_public_inputs_as_snarkjs_does_and_is_invalid_with_another_list()
-> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let run = |line: &str| cli::aureole(None, folder, line.split(' '));
    fs::write(folder.join("plugin.wasm"), plugin("preimage-evm")?)?;
    let inputs = [INPUT, &INPUT.replace('7', "8")].join("\n");
    fs::write(folder.join("inputs.jsonl"), inputs)?;
    let prove = "prove --local plugin.wasm --inputs inputs.jsonl --together -o proof";
    for flag in ["", " --for evm"] {
        run(&format!("{prove}{flag}"))?.text()?;
        let text = fs::read_to_string(folder.join("proof/public.json"))?;
        let [first, second]: [String; 2] = serde_json::from_str(&text)?;
        assert_eq!(text, format!("[\n \"{first}\",\n \"{second}\"\n]"));
        let mut words = "0x".to_owned();
        for decimal in [first, second] {
            assert!(decimal.bytes().all(|byte| byte.is_ascii_digit()));
            words += aureole_ir::parse_element(&decimal)?
                .to_hex()
                .trim_start_matches("0x");
        }
        assert!(fs::read_to_string(folder.join("proof/calldata.hex"))?.starts_with(&words));
    }
    run("verify proof")?.text()?;
    fs::write(
        folder.join("proof/public.json"),
        json!(["1", "2"]).to_string(),
    )?;
    assert_refused(&run("verify proof")?, "public.json does not hold");
    Ok(())
}

#[tokio::test]
async fn the_only_imported_ceremony_serves_a_circuit_that_names_none() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let (folder, params) = (folder.path(), folder.path().join("params"));
    let node = Node::start_with(Options {
        config: format!("ceremony_dir = {:?}\n", params.join("bn254")),
        ..Options::default()
    })?;
    let run = |line: &str| cli::aureole_with(&params, Some(node.url()), folder, line.split(' '));
    let import = || {
        let ceremony = own_ceremony(folder)?;
        run(&format!("params import own.params --trust {ceremony}"))?.text()?;
        anyhow::Ok(ceremony)
    };
    // Its default circuit has 2^11 rows.
    let local = "prove --local lean-imt --example --output json";
    assert_refused(&run(local)?, "aureole params fetch 11");

    let ceremony = import()?;
    let here = run(local)?.json()?;
    assert_eq!(here["trusted_ceremony"], ceremony);
    node.upload(plugin("lean-imt")?).await?;
    run("prove lean-imt --example --file small.json --small")?.text()?;
    let key = run("verifying-key export lean-imt -o key.json --output json")?.json()?;
    assert_eq!(key["key_digest"], here["key_digest"]);
    run("verify small.json --key key.json")?.text()?;
    let elsewhere = as_recipient(folder, "verify small.json --key key.json")?;
    assert_refused(&elsewhere, "--trust");

    import()?;
    assert_refused(&run(local)?, "ceremony.missing");
    Ok(())
}
