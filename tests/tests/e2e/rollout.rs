//! A version changes without a gap, a dry run tells the truth, and signers and shares can be restricted.

use std::fs;
use std::time::Duration;

use aureole_client::rest::{PluginSettingsRequest, PluginState, Role, VerifyRequest};
use aureole_grpc::v1::{self, circuits_client::CircuitsClient, plugins_client::PluginsClient};
use aureole_handmade::{Constant, multiply};
use aureole_ledger::{Digest, limits::EVICTABLE_PARAMS_BYTES_MAX};
use aureole_tests::{KEY, Node, client_of, eventually};
use serde_json::json;

use crate::apply::Operator;
use crate::grpc::by;

/// Writes `product` as VERSION.wasm, and returns its entry.
fn version(operator: &Operator, version: &str) -> anyhow::Result<String> {
    let mut plugin = Constant::new("product", multiply().0, multiply().1);
    version.clone_into(&mut plugin.version);
    entry(operator, &format!("{version}.wasm"), &plugin.build())
}

fn entry(operator: &Operator, file: &str, component: &[u8]) -> anyhow::Result<String> {
    operator.write(file, component)?;
    Ok(format!(
        "[[plugin]]\nsource = '{file}'\nsha256 = '{}'\n",
        Digest::of(component)
    ))
}

/// A node that has 0.1.0 from a file, and the entries of 0.1.0 and 0.2.0.
fn deployed() -> anyhow::Result<(Operator, Node, String, String)> {
    let mut operator = Operator::new()?;
    let node = operator.start(false)?;
    let (old, new) = (version(&operator, "0.1.0")?, version(&operator, "0.2.0")?);
    agree(&operator, &old, "changed")?;
    Ok((operator, node, old, new))
}

/// Expects these statuses, first of a dry run and then of the real one.
fn agree(operator: &Operator, file: &str, statuses: &str) -> anyhow::Result<()> {
    let planned = statuses
        .split(' ')
        .map(|it| if it == "changed" { "planned" } else { it });
    operator.applies(file, "--dry-run", &Vec::from_iter(planned))?;
    operator.applies(file, "", &Vec::from_iter(statuses.split(' ')))
}

/// The version that takes a task for the bare name.
async fn served(node: &Node) -> anyhow::Result<String> {
    let task = node.client()?.submit_to("product", &json!(0)).await?;
    Ok(task.plugin.unwrap_or_default().replace("product@", ""))
}

#[tokio::test]
async fn a_failed_upgrade_leaves_the_old_version_serving_and_the_corrected_one_replaces_it()
-> anyhow::Result<()> {
    let (operator, node, old, new) = deployed()?;
    let upgrade = format!("{old}retired = true\n{new}");
    agree(
        &operator,
        &upgrade.replace("0.2.0.wasm", "missing.wasm"),
        "failed failed",
    )?;
    assert_eq!(served(&node).await?, "0.1.0");
    let too_large = format!("{upgrade}circuits = [[{}]]", "0,".repeat(40_000));
    agree(&operator, &too_large, "changed failed unchanged failed")?;
    assert_eq!(served(&node).await?, "0.1.0");
    agree(
        &operator,
        &format!("{upgrade}circuits = [7]"),
        "unchanged changed changed changed",
    )?;
    assert_eq!(served(&node).await?, "0.2.0");
    let acts = node.client()?.audit().await?.acts;
    assert_eq!(
        [&*acts[1].act, &*acts[0].act],
        ["plugin_configured", "plugin_retired"]
    );
    agree(&operator, &old, "changed changed")?;
    assert_eq!(served(&node).await?, "0.1.0");
    Ok(())
}

#[tokio::test]
async fn the_file_says_which_version_a_name_means_and_the_earlier_file_rolls_back()
-> anyhow::Result<()> {
    let (operator, node, old, new) = deployed()?;
    let (pin, moved) = ("default = true\n", "unchanged unchanged changed");
    for (file, statuses, expected) in [
        (
            format!("{old}{new}default = false"),
            "unchanged changed",
            "0.1.0",
        ),
        (format!("{old}{new}"), moved, "0.2.0"),
        (old.clone(), "unchanged changed", "0.1.0"),
        (old.clone(), "unchanged", "0.1.0"),
        (format!("{old}{new}{pin}"), moved, "0.2.0"),
        (
            format!("{old}{pin}{new}{pin}"),
            "unchanged unchanged failed",
            "0.2.0",
        ),
        (format!("{old}{pin}{new}"), moved, "0.1.0"),
        (format!("{old}{pin}{new}"), "unchanged unchanged", "0.1.0"),
        (new.clone(), "unchanged changed", "0.2.0"),
    ] {
        agree(&operator, &file, statuses)?;
        assert_eq!(served(&node).await?, expected, "{file}");
    }
    Ok(())
}

#[tokio::test]
async fn a_file_without_a_default_reports_an_operators_choice_and_leaves_it() -> anyhow::Result<()>
{
    let (operator, node, old, new) = deployed()?;
    operator.run("plugin upload 0.2.0.wasm")?.text()?;
    let report = operator.run("apply cluster.toml")?.text()?;
    assert!(
        report.contains("the name means 0.2.0 and not 0.1.0"),
        "{report}"
    );
    assert_eq!(served(&node).await?, "0.2.0");

    operator.fails("plugin default product", "NAME@VERSION")?;
    operator.run("plugin default product@0.1.0")?.text()?;
    agree(
        &operator,
        &format!("{old}{new}"),
        "unchanged unchanged unchanged",
    )?;
    version(&operator, "0.3.0")?;
    let said = operator.run("plugin upload 0.3.0.wasm")?.stderr;
    assert!(said.contains("still means product@0.1.0"), "{said}");
    agree(
        &operator,
        &format!("{new}default = true"),
        "unchanged changed",
    )?;
    assert_eq!(served(&node).await?, "0.2.0");
    operator.run("plugin default product --newest")?.text()?;
    assert_eq!(served(&node).await?, "0.3.0");
    Ok(())
}

#[test]
fn a_source_that_contradicts_its_digest_fails_and_an_unreadable_one_is_reported()
-> anyhow::Result<()> {
    let (operator, _node, old, new) = deployed()?;
    let raised = old.replace("0.1.0.wasm", "0.2.0.wasm");
    agree(&operator, &raised, "failed")?;
    operator.fails("apply cluster.toml", "(product@0.1.0)")?;
    let wrong_digest = new.replace("0.2.0.wasm", "0.1.0.wasm");
    agree(
        &operator,
        &format!("{wrong_digest}retired = true"),
        "failed",
    )?;
    agree(&operator, &format!("{new}retired = true"), "unchanged")?;
    operator.write("cluster.toml", old.replace("0.1.0.wasm", "gone.wasm"))?;
    let report = operator.run("apply cluster.toml")?.text()?;
    assert!(
        report.contains("(product@0.1.0)") && report.contains("warning"),
        "{report}"
    );
    // One path may have served both versions in turn.
    agree(
        &operator,
        &format!("{raised}{new}"),
        "unchanged changed changed",
    )
}

#[test]
fn a_dry_run_refuses_what_the_real_run_refuses() -> anyhow::Result<()> {
    let (operator, _node, old, _) = deployed()?;
    let merkle = entry(&operator, "merkle.wasm", &aureole_tests::plugin("merkle")?)?;
    let mut twin = Constant::new("product", multiply().0, multiply().1);
    twin.default_params = None;
    operator.run("plugin key new stranger")?.text()?;
    operator.write("signed.wasm", aureole_tests::plugin("merkle")?)?;
    operator
        .run("plugin sign signed.wasm --key stranger")?
        .text()?;
    let quota = "[[tenant]]\nname = 'default'\nquotas.stored_bytes";
    for (file, statuses) in [
        ("[[tenant]]\nname = 'acme'\nweight = 0".to_owned(), "failed"),
        (
            "[[tenant]]\nname = 'default'\nsuspended = true".to_owned(),
            "failed",
        ),
        (format!("{old}share = ['nobody']"), "failed"),
        (
            format!("{old}share = ['acme']\n[[tenant]]\nname = 'acme'\nweight = 0"),
            "failed failed",
        ),
        (entry(&operator, "text.wasm", b"no component")?, "failed"),
        (entry(&operator, "twin.wasm", &twin.build())?, "failed"),
        (merkle.replace("merkle.wasm", "signed.wasm"), "failed"),
        (format!("{merkle}{quota} = 9"), "changed failed"),
        (
            format!("{merkle}circuits = [{{depth = 999}}]\n{quota} = 'unlimited'"),
            "changed changed failed",
        ),
        (
            format!("{merkle}circuits = [{{height = 2}}]"),
            "unchanged failed",
        ),
    ] {
        agree(&operator, &file, statuses)?;
    }
    Ok(())
}

#[tokio::test]
async fn a_removed_signers_plugins_are_stopped_and_listed_until_they_are_signed_anew_or_retired()
-> anyhow::Result<()> {
    let mut operator = Operator::new()?;
    let mut node = operator.start(true)?;
    let (good, _) = (version(&operator, "0.1.0")?, version(&operator, "0.2.0")?);
    for file in ["0.1.0.wasm", "0.2.0.wasm"] {
        operator
            .run(&format!("plugin sign {file} --key key"))?
            .text()?;
        operator.run(&format!("plugin upload {file}"))?.text()?;
    }
    let circuit = node.circuit("product", json!(1)).await?.id;
    let fresh = operator.run("--output json plugin key new fresh")?.json()?;
    let fresh = fresh["public_key"].as_str().unwrap_or_default();
    let config = node.data_dir().with_file_name("node.toml");
    fs::write(
        &config,
        fs::read_to_string(&config)?.replace(&operator.signer, fresh),
    )?;
    node.kill()?;
    node.restart()?;
    let client = node.client()?;
    for refused in [
        served(&node).await.err(),
        node.submit(&circuit, json!(0)).await.err(),
        node.circuit("product@0.1.0", json!(2)).await.err(),
        client.component("product").await.err().map(Into::into),
    ] {
        assert!(
            format!("{refused:?}").contains("signer_untrusted"),
            "{refused:?}"
        );
    }
    let is_reported = async || {
        anyhow::Ok(
            client
                .ready()
                .await?
                .checks
                .iter()
                .any(|it| it.name == "signers"),
        )
    };
    eventually("health reports the plugins", async || {
        Ok(is_reported().await?.then_some(()))
    })
    .await?;
    agree(&operator, &good, "failed")?;

    operator.run("plugin sign 0.1.0.wasm --key fresh")?.text()?;
    agree(&operator, &good, "changed")?;
    agree(&operator, &good, "unchanged")?;
    assert_eq!(served(&node).await?, "0.1.0");
    let bad = client.plugin("product@0.2.0", Duration::ZERO).await?;
    assert_eq!(bad.state, PluginState::Rejected);
    let left = operator
        .run(&format!("plugin list --signer {}", operator.signer))?
        .text()?;
    assert_eq!(
        Vec::from_iter(left.split_whitespace()),
        [&*bad.digest, "rejected", "product@0.2.0"]
    );
    client.retire_plugin(&bad.digest).await?;
    eventually("health is good", async || {
        Ok((!is_reported().await?).then_some(()))
    })
    .await
}

#[tokio::test]
async fn a_share_for_use_only_proves_and_withholds_the_code_until_the_owner_says_otherwise()
-> anyhow::Result<()> {
    let (operator, node, old, _) = deployed()?;
    let acme = client_of(node.url(), "acme", Role::Author).await?;
    operator.write(
        "cluster.toml",
        format!("{old}share = ['acme']\nuse_only = true"),
    )?;
    operator.fails(
        "plugin share product --with nobody --use-only",
        "no tenant nobody",
    )?;
    for (line, refusal) in [
        ("plugin share product --with acme", None),
        (
            "plugin share product --with acme --use-only",
            Some("plugin.use_only"),
        ),
        ("plugin share product --public", Some("plugin.use_only")),
        ("plugin share product --public --with-code", None),
        ("apply cluster.toml", Some("plugin.use_only")),
    ] {
        operator.run(line)?.text()?;
        let error = acme.component("product").await.err();
        assert_eq!(error.as_ref().and_then(|it| it.code()), refusal, "{line}");
    }
    let lifted = acme
        .configure_plugin("product", &PluginSettingsRequest::use_only(false))
        .await;
    assert_eq!(
        lifted.expect_err("it is refused").code(),
        Some("plugin.not_yours")
    );
    let task = acme.submit_to("product", &json!(0)).await?;
    acme.bundle(&node.done(&task.id).await?.id).await?;
    Ok(())
}

#[tokio::test]
async fn grpc_pins_a_version_checks_a_plan_and_keeps_a_circuit() -> anyhow::Result<()> {
    let (_operator, node, ..) = deployed()?;
    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?
        .connect()
        .await?;
    let (mut plugins, mut circuits) = (
        PluginsClient::new(channel.clone()),
        CircuitsClient::new(channel),
    );
    let plugin = || "product@0.1.0".to_owned();
    for (naming, use_only) in [(None, Some(true)), (Some(v1::Naming::Pinned.into()), None)] {
        let change = v1::ConfigurePluginRequest {
            plugin: plugin(),
            naming,
            declared: None,
            use_only,
        };
        plugins.configure_plugin(by(KEY, change)?).await?;
    }
    let request = by(KEY, v1::GetPluginSettingsRequest { plugin: plugin() })?;
    let settings = plugins.get_plugin_settings(request).await?.into_inner();
    assert_eq!(
        (settings.naming(), settings.use_only),
        (v1::Naming::Pinned, true)
    );
    for (tenant, is_allowed) in [("default", true), ("nobody", false)] {
        let plan = v1::PreflightPluginRequest {
            plugin: plugin(),
            tenants: vec![tenant.into()],
            ..Default::default()
        };
        assert_eq!(
            plugins.preflight_plugin(by(KEY, plan)?).await.is_ok(),
            is_allowed
        );
    }
    let circuit = node.circuit("product", json!(1)).await?.id;
    let request = by(
        KEY,
        v1::KeepCircuitRequest {
            circuit: circuit.clone(),
        },
    )?;
    assert_eq!(
        circuits.keep_circuit(request).await?.into_inner().id,
        circuit
    );
    circuits
        .list_ceremonies(by(KEY, v1::ListCeremoniesRequest {})?)
        .await?;
    Ok(())
}

#[test]
fn a_name_that_moves_without_some_of_its_tenants_says_so() -> anyhow::Result<()> {
    let (operator, _node, old, new) = deployed()?;
    operator.write(
        "cluster.toml",
        format!("{new}{old}share = ['acme']\n[[tenant]]\nname = 'acme'"),
    )?;
    for (line, warns) in [
        ("apply cluster.toml", true),
        ("plugin default product@0.1.0", false),
        ("plugin default product@0.2.0", true),
    ] {
        let output = operator.run(line)?;
        let said = output.stderr.clone() + &output.text()?;
        assert_eq!(said.contains("is shared with acme"), warns, "{said}");
    }
    Ok(())
}

#[tokio::test]
async fn a_rollback_onto_a_revoked_key_fails_and_the_serving_version_keeps_the_name()
-> anyhow::Result<()> {
    let (operator, node, old, _) = deployed()?;
    let client = node.client()?;
    let weak = client
        .plugin("product", Duration::ZERO)
        .await?
        .default_circuit;
    let (mut circuit, witness) = multiply();
    circuit.k += 1;
    let mut mended = Constant::new("product", circuit, witness);
    "0.3.0".clone_into(&mut mended.version);
    let mended = entry(&operator, "0.3.0.wasm", &mended.build())?;
    let upgrade = format!("{old}retired = true\n{mended}");
    agree(&operator, &upgrade, "changed changed changed")?;
    client
        .revoke_verifying_key(&weak.unwrap_or_default(), "unsound")
        .await?;

    agree(&operator, &old, "failed unchanged")?;
    // These have the circuit of 0.1.0 under newer versions.
    let again = version(&operator, "0.4.0")?;
    operator.applies(&again, "", &["failed", "unchanged"])?;
    version(&operator, "0.5.0")?;
    operator.run("plugin upload 0.5.0.wasm")?;
    operator.fails("plugin default product@0.5.0", "revoked")?;
    assert_eq!(served(&node).await?, "0.3.0");
    Ok(())
}

mod suite_node {
    use super::*;

    #[tokio::test]
    async fn an_unused_circuit_is_forgotten_before_a_declared_a_kept_and_a_verifying_one()
    -> anyhow::Result<()> {
        const TEXT_BYTES: usize = 800 << 10;
        let (operator, node, old, _) = deployed()?;
        let client = node.client()?;
        agree(
            &operator,
            &format!("{old}circuits = [1]"),
            "unchanged changed",
        )?;
        let large = |number| json!({"number": number, "text": "x".repeat(TEXT_BYTES)});
        let mut ids = Vec::new();
        for params in [json!(1), json!(2), json!(3), large(0)] {
            ids.push(node.circuit("product", params).await?.id);
        }
        operator.run(&format!("circuit keep {}", ids[1]))?.text()?;
        // All circuits of this plugin have the same key.
        let task = node
            .done(&client.submit_to("product", &json!(0)).await?.id)
            .await?;
        let proof = task.proof.and_then(|it| it.base64);
        let claim = json!({"circuit": ids[2], "public_inputs": task.public_inputs, "proof": proof});
        let claim: VerifyRequest = serde_json::from_value(claim)?;
        for number in 1..=EVICTABLE_PARAMS_BYTES_MAX / TEXT_BYTES as u64 {
            node.circuit("product", large(number)).await?;
            if number % 100 == 0 {
                assert!(client.verify(&claim).await?.valid);
            }
        }
        let mut known = Vec::new();
        for id in &ids {
            known.push(client.circuit(id, Duration::ZERO).await.is_ok());
        }
        assert_eq!(known, [true, true, true, false]);
        Ok(())
    }
}
