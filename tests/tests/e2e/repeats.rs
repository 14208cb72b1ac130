//! Requests that are made again under their Idempotency-Key: one task and one key, however late.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::rest::Role;
use aureole_tests::http::{self, Answer};
use aureole_tests::{Node, Options, eventually, key_of, preimage_input};
use serde_json::{Value, json};

/// Posts a document under an Idempotency-Key.
fn post(node: &Node, path: &str, name: &str, body: &Value) -> anyhow::Result<Answer> {
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", name),
    ];
    let body = body.to_string();
    http::send(node.url(), "POST", path, &headers, body.as_bytes())
}

/// Waits until a node's own archive has a task.
pub(crate) async fn in_archive(node: &Node, id: &str) -> anyhow::Result<()> {
    eventually("the task in the archive", || async {
        let mut found = false;
        for file in fs::read_dir(node.data_dir())? {
            let path = file?.path();
            // History is in the write-ahead log first.
            if path.to_string_lossy().contains("archive.sqlite") {
                let bytes = fs::read(path).unwrap_or_default();
                found |= bytes.windows(id.len()).any(|part| part == id.as_bytes());
            }
        }
        Ok(found.then_some(()))
    })
    .await
}

/// Proves under a key, and waits until history has the task.
async fn archived(node: &Node, name: &str, number: u64) -> anyhow::Result<Value> {
    let body = preimage_input(number);
    let task = post(node, "/api/v1/tasks/preimage", name, &body)?.json()?;
    let id = task["id"].as_str().context("no task")?;
    node.done(id).await?;
    in_archive(node, id).await?;
    Ok(task)
}

#[tokio::test]
async fn a_submission_made_again_is_the_same_task_when_only_the_archive_has_it()
-> anyhow::Result<()> {
    let options = Options {
        config: "[archive]\nledger_tasks = 0\n".to_owned(),
        ..Options::default()
    };
    let mut node = Node::start_with(options)?.having(&["preimage"]).await?;
    let first = archived(&node, "order-7", 1).await?;
    // The ledger forgets what the archive has before it looks for more.
    archived(&node, "order-8", 2).await?;
    for restarted in [false, true] {
        if restarted {
            node.stop(Duration::from_secs(60))?;
            node.restart()?;
        }
        let again = post(
            &node,
            "/api/v1/tasks/preimage",
            "order-7",
            &preimage_input(1),
        )?;
        ensure!(again.status == 200, "{again:?}");
        let again = again.json()?;
        ensure!(
            again["id"] == first["id"] && again["state"] == "done",
            "{again}"
        );
        ensure!(again["proof"]["base64"].is_string(), "{again}");
        let other = post(
            &node,
            "/api/v1/tasks/preimage",
            "order-7",
            &preimage_input(3),
        )?;
        ensure!(
            other.json()?["code"] == "request.idempotency_conflict",
            "{other:?}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_submission_made_again_is_the_same_task_when_its_plugin_was_retired_since()
-> anyhow::Result<()> {
    let node = Node::with_plugins(&["preimage"]).await?;
    let submit = |name| post(&node, "/api/v1/tasks/preimage", name, &preimage_input(1));
    let first = submit("order-7")?.json()?;
    let id = first["id"].as_str().context("no task")?;
    node.done(id).await?;
    let client = node.client()?;
    let plugin = client.plugin("preimage", Duration::ZERO).await?;
    client.retire_plugin(&plugin.digest).await?;
    let again = submit("order-7")?;
    ensure!(
        again.status == 200 && again.json()?["id"] == id,
        "{again:?}"
    );
    let other = submit("order-8")?;
    ensure!(other.json()?["code"] == "plugin.retired", "{other:?}");
    Ok(())
}

#[tokio::test]
async fn creating_an_api_key_is_idempotent_for_each_administrator() -> anyhow::Result<()> {
    let node = Node::start()?;
    let path = "/api/v1/admin/keys";
    let asked = json!({"tenant": "default", "role": "auditor", "label": "ci"});
    let first = post(&node, path, "deploy-7", &asked)?;
    ensure!(first.status == 201, "{first:?}");
    let (first, again) = (
        first.json()?,
        post(&node, path, "deploy-7", &asked)?.json()?,
    );
    ensure!(first == again, "another key was made");
    let secret = first["secret"].as_str().context("no secret")?;
    let bearer = format!("Bearer {secret}");
    let me = [("authorization", &*bearer)];
    let opens = || http::send(node.url(), "GET", "/api/v1/me", &me, b"");
    ensure!(opens()?.status == 200);
    let other = json!({"tenant": "default", "role": "admin", "label": "ci"});
    let other = post(&node, path, "deploy-7", &other)?;
    ensure!(
        other.json()?["code"] == "request.idempotency_conflict",
        "{other:?}"
    );
    // Another administrator's name is another one.
    let theirs = key_of(node.url(), "default", Role::Admin).await?.secret;
    let theirs = format!("Bearer {theirs}");
    let headers = [
        ("authorization", &*theirs),
        ("content-type", "application/json"),
        ("idempotency-key", "deploy-7"),
    ];
    let body = asked.to_string();
    let theirs = http::send(node.url(), "POST", path, &headers, body.as_bytes())?.json()?;
    ensure!(theirs["key"]["id"] != first["key"]["id"], "{theirs}");
    ensure!(theirs["secret"] != first["secret"]);
    // Repeating the request does not undo a revocation.
    let id = first["key"]["id"].as_str().context("no id")?;
    node.client()?.revoke_key(id).await?;
    let again = post(&node, path, "deploy-7", &asked)?.json()?;
    ensure!(again["key"]["revoked_at"].is_string(), "{again}");
    ensure!(opens()?.status == 401);
    Ok(())
}
