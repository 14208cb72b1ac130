//! Plugins travel through a real OCI registry, to and from `oras`, with docker's credentials.

use std::fs;

use aureole_sdk::Plugin as _;
use aureole_servers::Registry;
use aureole_tests::plugin;
use serde_json::Value;

use crate::apply::Operator;

const VERSION: &str = aureole_merkle::Merkle::VERSION;

fn oras(operator: &Operator, line: &str) -> anyhow::Result<Vec<u8>> {
    let output = Registry::oras()
        .args(line.split(' '))
        .args(["--plain-http", "--registry-config", "config.json"])
        .current_dir(&operator.folder)
        .output()?;
    assert!(output.status.success(), "{output:?}");
    Ok(output.stdout)
}

fn log_in(operator: &Operator, registry: &Registry) -> anyhow::Result<()> {
    let (user, password, address) = (Registry::USER, Registry::PASSWORD, registry.address());
    // With an entry in the file, oras does not look for the system's keychain.
    operator.write(
        "config.json",
        format!(r#"{{"auths": {{"{address}": {{}}}}}}"#),
    )?;
    oras(
        operator,
        &format!("login -u {user} -p {password} {address}"),
    )
    .map(drop)
}

#[test]
fn a_published_plugin_is_pulled_by_oras_and_proves_on_a_node_that_declares_it() -> anyhow::Result<()>
{
    let (registry, mut operator) = (Registry::start()?, Operator::new()?);
    log_in(&operator, &registry)?;
    let name = format!("{}/team/merkle", registry.address());
    let publish = format!("plugin publish merkle.wasm --to oci://{name}");
    let entry = operator.run(&format!("{publish} --key key"))?.text()?;
    let fetch = format!("manifest fetch {name}:{VERSION}");
    let first = oras(&operator, &fetch)?;
    operator.run(&publish)?.text()?;
    assert_eq!(oras(&operator, &fetch)?, first, "the signature stays");
    let manifest: Value = serde_json::from_slice(&first)?;
    assert_eq!(
        manifest["config"]["mediaType"],
        "application/vnd.wasm.config.v0+json"
    );
    assert_eq!(
        manifest["layers"][0]["digest"],
        format!("sha256:{}", operator.digest)
    );
    oras(&operator, &format!("pull {name}:{VERSION} -o pulled"))?;
    assert!(fs::read(operator.folder.path().join("pulled/merkle.wasm"))? == plugin("merkle")?);

    let _node = operator.start(true)?;
    operator.applies(&entry, "", &["changed"])?;
    operator.run("prove merkle --example -o proof")?.text()?;
    drop(registry);
    operator.applies(&entry, "", &["unchanged"])
}

#[test]
fn a_component_from_oras_is_uploaded_and_other_artifacts_are_refused() -> anyhow::Result<()> {
    let (registry, mut operator) = (Registry::start()?, Operator::new()?);
    let _node = operator.start(true)?;
    let name = format!("{}/merkle", registry.address());
    let upload = |tag| format!("plugin upload oci://{name}:{tag}");
    operator.fails(&upload("good"), "docker login")?;
    log_in(&operator, &registry)?;
    operator.fails(&upload("good"), "manifest unknown")?;

    let signed = operator
        .run("--output json plugin sign merkle.wasm --key key")?
        .json()?;
    let signature = signed["signature"].as_str().unwrap_or_default();
    oras(
        &operator,
        &format!("push {name}:good merkle.wasm:application/wasm -a aureole.signature={signature}"),
    )?;
    assert!(
        operator
            .run(&upload("good"))?
            .text()?
            .contains(&operator.digest)
    );

    oras(&operator, &format!("push {name}:untyped merkle.wasm"))?;
    operator.fails(&upload("untyped"), "FILE.wasm:application/wasm")?;
    operator.write("large", vec![0; (8 << 20) + 1])?;
    oras(
        &operator,
        &format!("push {name}:{VERSION} large:application/wasm"),
    )?;
    operator.fails(&upload(VERSION), "the limit is 8388608")?;
    operator.fails(
        &format!("plugin publish merkle.wasm --to oci://{name}"),
        "raise the plugin's version",
    )
}
