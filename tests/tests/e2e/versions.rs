//! A new version of a plugin disturbs no caller, and a retired one stops counting.

use std::time::Duration;

use aureole_client::rest::Role;
use aureole_handmade::{Constant, multiply};
use aureole_tests::{Node, Options, PATIENCE, cli, client_of, eventually, http};
use serde_json::{Value, json};

use crate::repeats::in_archive;

async fn publish(node: &Node, name: &str, version: &str) -> anyhow::Result<()> {
    let mut plugin = Constant::new(name, multiply().0, multiply().1);
    version.clone_into(&mut plugin.version);
    node.upload(plugin.build()).await.map(drop)
}

fn post(node: &Node, path: &str, key: &str, body: &Value) -> anyhow::Result<Value> {
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", key),
    ];
    let (path, body) = (format!("/api/v1/{path}"), body.to_string());
    http::send(node.url(), "POST", &path, &headers, body.as_bytes())?.json()
}

#[tokio::test]
async fn a_repeated_request_gets_its_task_after_the_name_has_moved_to_a_new_version()
-> anyhow::Result<()> {
    let node = Node::start_with(Options {
        config: "[archive]\nledger_tasks = 2\n".to_owned(),
        ..Options::default()
    })?;
    publish(&node, "product", "0.1.0").await?;
    publish(&node, "other", "0.1.0").await?;
    let requests = [
        (
            "tasks",
            "archived",
            json!({"plugin": "product", "input": 0}),
        ),
        ("tasks/product", "plain", json!(0)),
        (
            "tasks",
            "params",
            json!({"plugin": "product", "params": 0, "input": 0}),
        ),
        (
            "tasks:together",
            "together",
            json!({"plugin": "product", "inputs": [0, 0]}),
        ),
    ];
    let mut ids = Vec::new();
    for (path, key, body) in &requests {
        let task = post(&node, path, key, body)?;
        let id = task["id"].as_str().expect("a task");
        ids.push(node.done(id).await?.id);
    }
    in_archive(&node, &ids[0]).await?;
    publish(&node, "product", "0.2.0").await?;
    for ((path, key, body), id) in requests.iter().zip(&ids) {
        let again = post(&node, path, key, body)?;
        assert_eq!(again["id"], *id, "{key}: {again}");
    }
    for other in [
        json!({"plugin": "product", "input": 1}),
        json!({"plugin": "product", "params": 1, "input": 0}),
        json!({"plugin": "product@0.2.0", "input": 0}),
        json!({"plugin": "other", "input": 0}),
    ] {
        let refused = post(&node, "tasks", "archived", &other)?;
        assert_eq!(refused["code"], "request.idempotency_conflict", "{other}");
    }
    let fresh = post(&node, "tasks/product", "fresh", &json!(0))?;
    assert_eq!(fresh["plugin"], "product@0.2.0");
    Ok(())
}

#[tokio::test]
async fn a_name_means_a_pre_release_only_while_there_is_no_release_and_the_list_says_so()
-> anyhow::Result<()> {
    let node = Node::start()?;
    let client = node.client()?;
    for (published, meant) in [
        ("0.1.0-rc.1", "product@0.1.0-rc.1"),
        ("0.1.0", "product@0.1.0"),
        ("0.2.0-rc.1", "product@0.1.0"),
        ("0.2.0+build-7", "product@0.2.0+build-7"),
    ] {
        publish(&node, "product", published).await?;
        let exact = format!("product@{published}");
        assert_eq!(client.plugin(&exact, Duration::ZERO).await?.label(), exact);
        let task = client.submit_to("product", &json!(0)).await?;
        assert_eq!(task.plugin.as_deref(), Some(meant));
        let list = cli::aureole(Some(node.url()), &node.data_dir(), ["plugin", "list"])?.text()?;
        let marked = list.lines().filter(|line| line.contains("(default)"));
        let marked: Vec<_> = marked.filter_map(|line| line.split(' ').next()).collect();
        // A single version needs no mark.
        let expected = Vec::from_iter((list.lines().count() > 1).then_some(meant));
        assert_eq!(marked, expected, "{list}");
    }
    Ok(())
}

#[tokio::test]
async fn a_retired_plugin_is_released_only_after_the_archive_has_lost_its_tasks()
-> anyhow::Result<()> {
    let node = Node::start_with(Options {
        config: "[archive]\nledger_tasks = 0\nkeep_tenants = { brief = \"1s\" }\n".to_owned(),
        log: "info",
        ..Options::default()
    })?;
    let mut circuits = Vec::new();
    for tenant in ["lasting", "brief"] {
        let client = client_of(node.url(), tenant, Role::Author).await?;
        let component = Constant::new(tenant, multiply().0, multiply().1).build();
        let (plugin, _) = client
            .upload_plugin(component.into(), PATIENCE, |_, _| {})
            .await?;
        let task = client.submit_to(tenant, &0).await?;
        circuits.push(task.circuit.expect("a proof has a circuit"));
        in_archive(&node, &task.id).await?;
        client.retire_plugin(&plugin.digest).await?;
    }
    let is_released = |circuit: &str| {
        let log = node.log()?;
        let mut releases = log.lines().filter(|line| line.contains("releasing"));
        anyhow::Ok(releases.any(|line| line.contains(circuit)))
    };
    eventually("the release", || async {
        Ok(is_released(&circuits[1])?.then_some(()))
    })
    .await?;
    assert!(!is_released(&circuits[0])?);
    Ok(())
}
