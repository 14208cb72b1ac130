//! One proof for many inputs, judged by stock halo2 on the author's own circuit.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use aureole_client::rest::{CheckRequest, Task, TaskRequest, TogetherRequest, VerifyRequest};
use aureole_grpc::v1::{self, tasks_client::TasksClient};
use aureole_range::Range;
use aureole_tests::{KEY, Native, Node, PATIENCE, cli, fixture, http, plugin_path, range_input};
use serde_json::{Value, json};

/// An input of `range`, whose public inputs differ for each `hi`.
fn input(value: u64, hi: u64) -> Value {
    let mut input = range_input();
    (input["value"], input["hi"]) = (value.into(), hi.into());
    input
}

fn inputs(count: u64) -> Vec<Value> {
    (0..count).map(|index| input(index, 100 + index)).collect()
}

fn request(inputs: Vec<Value>) -> anyhow::Result<TogetherRequest> {
    Ok(TogetherRequest {
        plugin: Some("range".parse()?),
        inputs,
        ..TogetherRequest::default()
    })
}

fn claim(task: &Task) -> anyhow::Result<VerifyRequest> {
    Ok(VerifyRequest {
        circuit: task.circuit.clone().context("no circuit")?,
        public_inputs: task.public_inputs.clone().context("no public inputs")?,
        proof: task
            .proof
            .clone()
            .and_then(|proof| proof.base64)
            .context("no proof")?,
    })
}

/// Writes inputs with a blank line after each, so that input i is on line 2i + 1.
fn write_lines(folder: &Path, inputs: &[Value]) -> anyhow::Result<()> {
    let lines: Vec<String> = inputs.iter().map(Value::to_string).collect();
    Ok(fs::write(folder.join("lines.jsonl"), lines.join("\n\n"))?)
}

#[tokio::test]
async fn stock_halo2_verifies_one_proof_of_three_inputs_under_the_key_of_a_single_proof()
-> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let client = node.client()?;
    let asked = request(inputs(3))?;
    let task = node
        .done(&client.submit_together_once("three", &asked).await?.id)
        .await?;
    assert_eq!(
        client.submit_together_once("three", &asked).await?.id,
        task.id
    );
    let bundle = client.bundle(&task.id).await?;
    let (circuit, proof) = (bundle.circuit, bundle.proof);

    let native = Native::<Range>::new(&circuit.params, circuit.shape.context("no shape")?.k)?;
    let mut instances = Vec::new();
    assert_eq!(task.together.len(), 3);
    for (input, shown) in asked.inputs.iter().zip(&task.together) {
        instances.push(native.assign(input)?.1);
        assert_eq!(
            instances.last(),
            Some(&native.instance(&shown.public_inputs)?)
        );
    }
    assert!(native.verifies_together(&instances, &proof));
    assert!(!native.verifies_together(&instances[..2], &proof));
    instances.swap(0, 2);
    assert!(!native.verifies_together(&instances, &proof));

    let single = node.circuit("range", circuit.params.clone()).await?;
    assert_eq!((single.inputs, circuit.inputs), (None, Some(3)));
    assert_eq!(single.key_digest, circuit.key_digest);
    assert_ne!(single.circuit_digest, circuit.circuit_digest);
    assert!(proof.len() as u64 / 3 < single.proof_bytes.context("no length")?);
    let memory = |estimate: Option<Value>| estimate?["prove_bytes"].as_u64();
    assert!(memory(circuit.estimate) > memory(single.estimate));
    let again = client.together_circuit(&single.id, 3, PATIENCE).await?;
    assert_eq!(again.id, circuit.id);
    let check = CheckRequest {
        input: input(1, 2),
        reveal: false,
    };
    assert!(client.check(&circuit.id, &check).await?.satisfied);

    let honest = claim(&task)?;
    assert!(client.verify(&honest).await?.valid);
    let mut forged = honest.clone();
    let hi = forged.public_inputs.get_mut("hi").context("no hi")?;
    *hi = aureole_client::rest::Elements::Many(hi.texts().iter().rev().cloned().collect());
    assert!(!client.verify(&forged).await?.valid);
    forged.public_inputs = task.together[0].public_inputs.clone();
    let short = client.verify(&forged).await.expect_err("two are missing");
    assert_eq!(short.code(), Some("public_inputs.length"), "{short}");

    // Both kinds of proof have one key, so revoking it covers both.
    client.revoke_verifying_key(&single.id, "unsound").await?;
    let verdict = client.verify(&honest).await?;
    assert!(verdict.verifies() && !verdict.valid, "{verdict:?}");
    Ok(())
}

#[tokio::test]
async fn a_bad_input_is_named_by_its_place_and_nothing_is_proved() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let client = node.client()?;
    let refusal = |inputs: Vec<Value>| {
        let body = json!({"plugin": "range", "inputs": inputs}).to_string();
        http::post_json(node.url(), "/api/v1/tasks:together?wait=60s", &body)?.json()
    };
    for count in [0, 65] {
        assert_eq!(refusal(inputs(count))?["code"], "task.inputs");
    }
    let mut beyond_the_field = input(1, 100);
    beyond_the_field["blinding"] = format!("0x{}", "f".repeat(64)).into();
    let mut of_another_type = input(1, 100);
    of_another_type["value"] = true.into();
    for (bad, code, path) in [
        (of_another_type, "input.schema", "/inputs/2/value"),
        (beyond_the_field, "input.invalid", "/inputs/2/blinding"),
    ] {
        let problem = refusal(vec![input(1, 100), input(2, 100), bad.clone(), bad])?;
        assert_eq!(problem["code"], code, "{problem}");
        assert_eq!(problem["path"], path, "{problem}");
        if let Some(task) = problem["task"].as_str() {
            let task = client.task(task, Duration::ZERO).await?;
            assert!(task.proof.is_none() && task.attempts.len() == 1, "{task:?}");
        }
    }

    // This plugin leaves the check to its circuit.
    node.upload(fixture("both")?).await?;
    let bytes = [1, 300, 400].map(|byte| json!({"byte": byte, "blinding": 1}));
    let body = json!({"plugin": "both", "inputs": bytes}).to_string();
    let problem = http::post_json(node.url(), "/api/v1/tasks:together?wait=60s", &body)?.json()?;
    assert_eq!(problem["code"], "witness.lookup", "{problem}");
    assert_eq!(problem["path"], "/inputs/1", "{problem}");
    assert_eq!(problem["failures"][0]["fault"], "lookup", "{problem}");

    let one = node
        .done(&client.submit_together(&request(inputs(1))?).await?.id)
        .await?;
    assert_eq!(one.together.len(), 1);
    let alone = TaskRequest {
        circuit: one.circuit,
        input: input(1, 100),
        ..TaskRequest::default()
    };
    let refused = client.submit(&alone).await.expect_err("it takes a list");
    assert_eq!(refused.code(), Some("task.inputs"), "{refused}");
    Ok(())
}

#[tokio::test]
async fn inputs_are_proved_together_over_grpc() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?;
    let mut tasks = TasksClient::new(channel.connect().await?);
    let mut request = tonic::Request::new(v1::SubmitTogetherRequest {
        plugin: Some("range".to_owned()),
        inputs: inputs(2).iter().map(Value::to_string).collect(),
        wait: Some("60s".to_owned()),
        ..v1::SubmitTogetherRequest::default()
    });
    let key = format!("Bearer {KEY}").parse()?;
    request.metadata_mut().insert("authorization", key);
    let task = tasks.submit_together(request).await?.into_inner();
    let bounds = task
        .together
        .iter()
        .map(|each| each.public_inputs["hi"].values.concat());
    assert_eq!(
        Vec::from_iter(bounds),
        [100, 101].map(|hi| format!("0x{hi:064x}"))
    );
    Ok(())
}

#[tokio::test]
async fn the_command_line_proves_the_lines_of_a_file_on_a_node_and_locally() -> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    fs::copy(plugin_path("range")?, folder.join("range.wasm"))?;
    let run = |line: &str| cli::aureole(Some(node.url()), folder, line.split(' '));
    let json = |line: &str| run(&format!("{line} --output json"))?.json();
    write_lines(folder, &inputs(3))?;
    let task = json("prove range --inputs lines.jsonl --together -o there")?;
    let local = json("prove --local range.wasm --inputs lines.jsonl --together -o here")?;
    assert_eq!(local["together"], task["together"]);
    assert_eq!(local["public_inputs"], task["public_inputs"]);
    for bundle in ["there", "here", "there --on-node", "here --on-node"] {
        let verdict = json(&format!("verify {bundle}"))?;
        assert_eq!(verdict["valid"], true, "{bundle}");
        assert_eq!(verdict["together"], task["together"], "{bundle}");
    }
    let id = task["id"].as_str().context("no id")?;
    run(&format!("receipts show {id} -o receipt.json"))?.text()?;
    let key = run("receipts key")?.text()?;
    let receipt = json(&format!(
        "receipts verify receipt.json --key {} --bundle there",
        key.trim()
    ))?;
    assert_eq!(receipt["valid"], true);

    let manifest = folder.join("here/bundle.json");
    let mut forged: Value = serde_json::from_slice(&fs::read(&manifest)?)?;
    forged["public_inputs"]["hi"][2] = forged["public_inputs"]["hi"][0].clone();
    fs::write(manifest, forged.to_string())?;
    let refused = run("verify here")?;
    assert!(
        refused.code == Some(1) && refused.stdout.contains("NOT valid"),
        "{}",
        refused.stderr
    );

    for bad in [input(101, 100), json!({"value": true})] {
        write_lines(folder, &[input(1, 100), bad])?;
        for target in ["range", "--local range.wasm"] {
            let refused = run(&format!("prove {target} --inputs lines.jsonl --together"))?;
            assert!(
                refused.code == Some(1) && refused.stderr.contains("line 3 of lines.jsonl"),
                "{}",
                refused.stderr
            );
        }
    }
    Ok(())
}
