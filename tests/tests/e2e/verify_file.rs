//! A node verifies a proof file in one call, and only under the key that its caller expects.

use anyhow::Context as _;
use aureole_client::rest::{Role, VerifyFileRequest};
use aureole_grpc::v1::{self, proofs_client::ProofsClient};
use aureole_tests::{KEY, Node, PATIENCE, client_of, http, range_input};
use serde_json::{Value, json};

/// A valid proof of another circuit, with the names of `range`.
const LOOK_ALIKE: &str = include_str!("../../../host/verify/tests/vectors/look-alike-range.json");

/// A proof of two inputs of `range`.
const TOGETHER: &str = include_str!("../../../host/verify/tests/vectors/together.json");

#[tokio::test]
async fn a_file_is_valid_only_for_the_key_and_the_public_inputs_that_the_caller_expects()
-> anyhow::Result<()> {
    let node = Node::with_plugins(&["range"]).await?;
    let client = node.client()?;
    let task = node
        .done(&client.submit_to("range", &range_input()).await?.id)
        .await?;
    let text = String::from_utf8(client.proof_file(&task.id).await?.into())?;
    let circuit = task.circuit.context("no circuit")?;
    let verdict = client
        .verify_file(&VerifyFileRequest::for_circuit(&text, &circuit))
        .await?;
    assert!(verdict.valid);
    assert_eq!(Some(verdict.public_inputs), task.public_inputs);
    let key = verdict.key_digest;

    let two = client.together_circuit(&circuit, 2, PATIENCE).await?.id;
    let with = |text: &str, pointer: &str, value: Value| {
        let mut file: Value = serde_json::from_str(text)?;
        *file.pointer_mut(pointer).context("no such member")? = value;
        anyhow::Ok(json!({"key": key, "file": file}))
    };
    let expecting = |inputs| json!({"key": key, "file": text, "public_inputs": inputs});
    let other = "0".repeat(64);
    for (request, outcome) in [
        (expecting(json!({"lo": "0", "hi": "0x64"})), "true"),
        (with(&text, "/circuit", json!(""))?, "true"),
        (json!({"circuit": two, "file": TOGETHER}), "true"),
        (
            expecting(json!({"lo": "18"})),
            "`lo` does not have the expected",
        ),
        (
            json!({"key": key, "file": TOGETHER}),
            "number of inputs is 2",
        ),
        (
            json!({"key": key, "file": LOOK_ALIKE}),
            "the expected key is",
        ),
        (with(LOOK_ALIKE, "/key_digest", json!(key))?, "the proof "),
        (
            with(&text, "/public_inputs/1/values/0", json!("1"))?,
            "does not verify",
        ),
        (
            with(&text, "/public_inputs/1/name", json!("x"))?,
            "not a public input",
        ),
        (
            with(&text, "/public_inputs/1/name", json!("hi"))?,
            "proof.file",
        ),
        (with(&text, "/format", json!("other/1"))?, "proof.file"),
        (json!({"key": key, "file": "{"}), "proof.file"),
        (expecting(json!({"low": "0"})), "public_inputs.length"),
        (json!({"file": text}), "proof.expected_key"),
        (
            json!({"file": text, "circuit": circuit, "key": other}),
            "proof.expected_key",
        ),
        (json!({"file": text, "key": other}), "verifying_key.unknown"),
    ] {
        let answer = http::post_json(
            node.url(),
            "/api/v1/proofs/verify:file",
            &request.to_string(),
        )?
        .json()?;
        let said = json!([answer["valid"], answer["reason"], answer["code"]]).to_string();
        assert!(said.contains(outcome), "{outcome}: {answer}");
        assert_eq!(answer["valid"] == true, outcome == "true");
        assert_eq!(answer["public_inputs"]["lo"].is_null(), outcome != "true");
    }

    let stranger = client_of(node.url(), "stranger", Role::Submitter).await?;
    let refused = stranger
        .verify_file(&VerifyFileRequest::for_key(&text, &key))
        .await;
    assert!(refused.is_err_and(|it| it.code() == Some("verifying_key.unknown")));

    let request = v1::VerifyFileRequest {
        file: text,
        key: Some(key),
        ..Default::default()
    };
    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?;
    let mut grpc = ProofsClient::new(channel.connect().await?);
    let verdict = grpc
        .verify_file(crate::grpc::by(KEY, request)?)
        .await?
        .into_inner();
    assert_eq!((verdict.valid, verdict.circuit), (true, circuit));
    assert_eq!(
        verdict.public_inputs["hi"].values,
        [format!("0x{:064x}", 100)]
    );
    Ok(())
}
