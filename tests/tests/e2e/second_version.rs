//! A team ships a second version: its verifiers accept both keys, `apply` tells what changes, and a revocation holds
//! for a renamed circuit.

use std::fs;

use aureole_client::rest::{Role, VerifyFileRequest};
use aureole_grpc::v1::{self, proofs_client::ProofsClient};
use aureole_handmade::{Constant, multiply};
use aureole_ledger::Digest;
use aureole_tests::{KEY, Node, PATIENCE, client_of, http};
use serde_json::{Value, json};

use crate::apply::Operator;

/// A version of the plugin `product`, and its proof as VERSION.json.
struct Proved {
    circuit: String,
    key: String,
    file: String,
}

/// `product` with this name for its gate, which leaves halo2's key as it is.
fn product(version: &str, gate: &str) -> Constant {
    let (mut circuit, witness) = multiply();
    gate.clone_into(&mut circuit.constraint_system.gates[0].name);
    let mut plugin = Constant::new("product", circuit, witness);
    version.clone_into(&mut plugin.version);
    plugin
}

/// Writes VERSION.wasm, and returns its entry for `apply`.
fn entry(operator: &Operator, plugin: &Constant) -> anyhow::Result<String> {
    let (file, component) = (format!("{}.wasm", plugin.version), plugin.build());
    operator.write(&file, &component)?;
    let digest = Digest::of(&component);
    Ok(format!(
        "[[plugin]]\nsource = '{file}'\nsha256 = '{digest}'\ndefault = true\n"
    ))
}

fn json_of(operator: &Operator, line: &str) -> anyhow::Result<Value> {
    operator.run(&format!("--output json {line}"))?.json()
}

fn text(value: &Value) -> String {
    value.as_str().expect("a text").to_owned()
}

fn prove(operator: &Operator, plugin: &Constant) -> anyhow::Result<Proved> {
    let version = &plugin.version;
    entry(operator, plugin)?;
    operator.write("input.json", "0")?;
    let uploaded = json_of(operator, &format!("plugin upload {version}.wasm"))?;
    let task = json_of(
        operator,
        &format!("prove product@{version} --input input.json --file {version}.json"),
    )?;
    assert_eq!(uploaded["key_digest"], task["key_digest"]);
    Ok(Proved {
        circuit: text(&task["circuit"]),
        key: text(&task["key_digest"]),
        file: fs::read_to_string(operator.folder.path().join(format!("{version}.json")))?,
    })
}

/// Three versions with different digests. The first two are published as `shop`.
fn three_versions() -> anyhow::Result<(Operator, Node, [Proved; 3])> {
    let mut operator = Operator::new()?;
    let node = operator.start(false)?;
    let old = prove(&operator, &product("0.1.0", "first"))?;
    let new = prove(&operator, &product("0.2.0", "second"))?;
    let mut other = multiply();
    other.0.k += 1;
    let mut other = Constant::new("product", other.0, other.1);
    "0.3.0".clone_into(&mut other.version);
    let other = prove(&operator, &other)?;
    for Proved { circuit, .. } in [&old, &new] {
        operator
            .run(&format!("verifying-key publish shop {circuit}"))?
            .text()?;
    }
    Ok((operator, node, [old, new, other]))
}

#[tokio::test]
async fn a_node_accepts_a_list_of_keys_or_their_name_and_says_which_key_matched()
-> anyhow::Result<()> {
    let (_operator, node, [old, new, other]) = three_versions()?;
    let client = node.client()?;
    for (proved, version) in [(&old, Some(1)), (&new, Some(2)), (&other, None)] {
        let by_list = VerifyFileRequest::for_keys(&proved.file, [&old.key, &new.key]);
        let by_name = VerifyFileRequest::for_key_name(&proved.file, "shop");
        let (by_list, by_name) = (
            client.verify_file(&by_list).await?,
            client.verify_file(&by_name).await?,
        );
        assert_eq!(by_name.key_version, version);
        for verdict in [by_list, by_name] {
            assert_eq!(verdict.valid, version.is_some(), "{verdict:?}");
            assert_eq!(
                verdict.key_digest,
                if verdict.valid { &*proved.key } else { "" }
            );
        }
    }

    let valid = client
        .verify_file(&VerifyFileRequest::for_key(&old.file, &old.key))
        .await?;
    let (name, value) = valid
        .public_inputs
        .first_key_value()
        .expect("a public input");
    let keys = [&old.key, &new.key];
    for (mut request, outcome) in [
        (
            json!({"keys": keys, "one_of": {name: ["1", value]}}),
            "true",
        ),
        (
            json!({"keys": keys, "one_of": {name: ["1", "2"]}}),
            "none of the values",
        ),
        (json!({"keys": keys, "one_of": {name: []}}), "list is empty"),
        (
            json!({"keys": keys, "one_of": {name: [["1", value]]}}),
            "has 2 elements",
        ),
        (
            json!({"keys": keys, "one_of": {name: [value, "x"]}}),
            "public_inputs.encoding",
        ),
        (
            json!({"keys": keys, "one_of": {"typo": [value]}}),
            "not a public input",
        ),
        (json!({"keys": []}), "`keys` is empty"),
        (json!({"keys": [&old.key, "shop"]}), "/keys/1"),
        (json!({"keys": keys, "key_name": "shop"}), "several ways"),
        (json!({"keys": [], "circuit": old.circuit}), "several ways"),
        (json!({"key_name": "typo"}), "verifying_key.unknown"),
    ] {
        request["file"] = json!(old.file);
        let answer = http::post_json(
            node.url(),
            "/api/v1/proofs/verify:file",
            &request.to_string(),
        )?
        .json()?;
        assert!(answer.to_string().contains(outcome), "{outcome}: {answer}");
        assert_eq!(answer["valid"] == true, outcome == "true", "{answer}");
        assert_eq!(answer["public_inputs"][name].is_null(), outcome != "true");
    }

    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?;
    let mut grpc = ProofsClient::new(channel.connect().await?);
    let accepted = value.texts()[0].as_str();
    for (keys, values, expected) in [
        (&keys[..], &["1", accepted][..], Some(true)),
        (&keys, &["1"], Some(false)),
        (&keys, &[], None),
        (&[], &[accepted], None),
    ] {
        let values = values.iter().map(|&value| v1::Elements {
            values: vec![value.to_owned()],
        });
        let values = v1::verify_file_request::Alternatives {
            values: values.collect(),
        };
        let request = v1::VerifyFileRequest {
            file: new.file.clone(),
            keys: keys.iter().map(|&key| key.clone()).collect(),
            one_of: [(name.clone(), values)].into(),
            ..Default::default()
        };
        let answer = grpc.verify_file(crate::grpc::by(KEY, request)?).await;
        assert_eq!(
            answer.ok().map(|verdict| verdict.into_inner().valid),
            expected
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_command_accepts_a_list_of_keys_or_their_name_until_a_key_is_revoked()
-> anyhow::Result<()> {
    let (operator, _node, [old, new, other]) = three_versions()?;
    let lists = [
        format!("--key {} --key {}", old.key, new.key),
        format!("--key {},{}", old.key, new.key),
        "--key-name shop".to_owned(),
    ];
    for keys in &lists {
        for place in ["", "--on-node"] {
            let report = json_of(
                &operator,
                &format!("verify 0.1.0.json 0.2.0.json {keys} {place}"),
            )?;
            assert_eq!(report["verdicts"][0]["key_digest"], old.key);
            assert_eq!(report["verdicts"][1]["key_digest"], new.key);
            operator.fails(&format!("verify 0.3.0.json {keys} {place}"), "asked for")?;
        }
    }
    operator.fails(
        &format!("verify 0.1.0.json --key {},", old.key),
        "is not a digest",
    )?;
    let verdict = json_of(&operator, "verify 0.2.0.json --key-name shop")?;
    assert_eq!(verdict["key_version"], 2);
    let public = &verdict["verdict"]["inputs"][0][0];
    let verify = format!(
        "verify 0.2.0.json --key-name shop --one-of {}=1|",
        text(&public["name"])
    );
    operator
        .run(&format!("{verify}{}", text(&public["hex"][0])))?
        .text()?;
    operator.fails(&format!("{verify}2"), "not in your list")?;

    operator
        .run(&format!("verifying-key publish shop {}", other.circuit))?
        .text()?;
    operator
        .run(&format!(
            "verifying-key revoke {} --reason unsound",
            old.circuit
        ))?
        .text()?;
    operator.fails("verify 0.1.0.json --key-name shop", "revoked: unsound")?;
    operator.run("verify 0.3.0.json --key-name shop")?.text()?;
    Ok(())
}

#[tokio::test]
async fn another_tenants_name_does_not_count_for_an_administrator() -> anyhow::Result<()> {
    let mut operator = Operator::new()?;
    let node = operator.start(false)?;
    let stranger = client_of(node.url(), "stranger", Role::Author).await?;
    let component = product("0.1.0", "first").build();
    let (plugin, _) = stranger
        .upload_plugin(component.into(), PATIENCE, |_, _| {})
        .await?;
    let circuit = plugin.default_circuit.expect("a default circuit");
    stranger.publish_verifying_key("shop", &circuit).await?;
    let task = stranger.submit_to("product", &json!(0)).await?;
    node.done(&task.id).await?;
    let file = String::from_utf8(stranger.proof_file(&task.id).await?.into())?;
    let request = VerifyFileRequest::for_key_name(&file, "shop");
    assert!(stranger.verify_file(&request).await?.valid);

    let refused = node
        .client()?
        .verify_file(&request)
        .await
        .expect_err("a verdict");
    assert_eq!(refused.code(), Some("verifying_key.unknown"));
    operator.write("proof.json", file)?;
    operator.fails(
        "verify proof.json --key-name shop",
        "your tenant has published no key",
    )
}

#[tokio::test]
async fn a_revocation_covers_a_renamed_circuit_whenever_that_was_uploaded() -> anyhow::Result<()> {
    let (operator, node, [old, renamed, larger]) = three_versions()?;
    let client = node.client()?;
    // The same shape and number of rows, so only halo2's key tells the two apart.
    let (mut circuit, witness) = multiply();
    circuit.layout.copies = Default::default();
    let mut unlike = Constant::new("product", circuit, witness);
    "0.4.0".clone_into(&mut unlike.version);
    let unlike = prove(&operator, &unlike)?;
    let replay = |key: &str| VerifyFileRequest::for_key(&old.file.replace(&old.key, key), key);
    assert!(client.verify_file(&replay(&renamed.key)).await?.valid);

    let revoked = client
        .revoke_verifying_key(&old.circuit, "a constraint is missing")
        .await?;
    assert_eq!(revoked.also_revoked, [&*renamed.key]);

    entry(&operator, &product("0.5.0", "later"))?;
    let later = json_of(&operator, "plugin upload 0.5.0.wasm")?;
    for key in [renamed.key, text(&later["key_digest"])] {
        let verdict = client.verify_file(&replay(&key)).await?;
        assert!(!verdict.valid);
        let reason = verdict.revoked.expect("a revocation").reason;
        assert!(
            reason.contains("same halo2 key") && reason.ends_with("a constraint is missing"),
            "{reason}"
        );
    }
    let refused = client
        .submit_to("product@0.5.0", &json!(0))
        .await
        .expect_err("a task");
    assert_eq!(refused.code(), Some("verifying_key.revoked"));
    let served = client.submit_to("product", &json!(0)).await?;
    assert_eq!(served.plugin.as_deref(), Some("product@0.4.0"));
    for Proved { key, file, .. } in [larger, unlike] {
        assert!(
            client
                .verify_file(&VerifyFileRequest::for_key(&file, &key))
                .await?
                .valid
        );
    }
    Ok(())
}

#[test]
fn apply_and_its_dry_run_say_whether_the_key_changes_and_which_fields_become_required()
-> anyhow::Result<()> {
    let mut operator = Operator::new()?;
    let _node = operator.start(false)?;
    let mut demanding = product("0.3.0", "renamed");
    demanding.input_schema = json!({"required": ["issuer"]}).to_string();
    let mut previous = Value::Null;
    for (plugin, key_changes, fields) in [
        (product("0.1.0", "first"), Value::Null, Value::Null),
        (product("0.1.1", "first"), json!(false), json!([])),
        (product("0.2.0", "renamed"), json!(true), json!([])),
        (demanding, json!(false), json!(["/issuer"])),
    ] {
        operator.write(
            "cluster.toml",
            entry(&operator, &plugin)? + "circuits = [7]",
        )?;
        let key =
            json_of(&operator, &format!("plugin check {}.wasm", plugin.version))?["key_digest"]
                .take();
        let plan = operator.run("apply cluster.toml --dry-run")?.text()?;
        assert_eq!(
            plan.contains("renaming a gate"),
            key_changes == true,
            "{plan}"
        );
        assert_eq!(
            plan.contains("required field /issuer"),
            fields[0].is_string(),
            "{plan}"
        );
        for flags in ["--dry-run", ""] {
            let report = json_of(&operator, &format!("apply cluster.toml {flags}"))?;
            let name = &report["entries"][2];
            assert_eq!(name["kind"], "name");
            assert_eq!(
                (&name["key_changes"], &name["new_required_fields"]),
                (&key_changes, &fields),
                "{report:#}"
            );
            assert_eq!(name["keys"][0]["previous_key_digest"], previous);
            if flags.is_empty() {
                assert_eq!(report["entries"][1]["key_digest"], key);
            }
        }
        let repeated = json_of(&operator, "apply cluster.toml")?;
        assert!(key.is_string());
        for entry in [&repeated["entries"][0], &repeated["entries"][1]] {
            assert_eq!(
                (&entry["status"], &entry["key_digest"]),
                (&json!("unchanged"), &key)
            );
        }
        previous = key;
    }
    Ok(())
}
