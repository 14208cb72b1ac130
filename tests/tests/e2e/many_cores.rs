//! A node on a machine with many cores and little memory.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::process::Command;

use aureole_client::rest::TaskState;
use aureole_tests::{Node, Options, PATIENCE, plugin, preimage_input};
use serde_json::json;

const SOURCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/e2e/many_cores.c");

#[tokio::test]
async fn a_node_with_256_cores_proves_and_starts_its_children_on_demand() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let library = folder.path().join("many_cores.so").display().to_string();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", SOURCE, "-o", &library, "-ldl"]);
    let named = format!("-DLIBRARY=\"{library}\"");
    assert!(compiler.arg(named).status()?.success());
    let node = Node::start_with(Options {
        config: "[worker]\nslots = 0\nmemory_bytes = 3758096384\n".to_owned(),
        through: vec!["env".to_owned(), format!("LD_PRELOAD={library}")],
        ..Options::default()
    })?;
    node.upload(plugin("preimage")?).await?;
    let circuit = node.circuit("preimage", json!({})).await?;
    let task = node.submit(&circuit.id, preimage_input(1)).await?;
    let client = node.client()?;
    let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    assert_eq!(task.state, TaskState::Done, "{task:?}");
    // A container's quota of processor time may hide some of the cores.
    let worker = client.workers().await?.workers.remove(0);
    assert!(worker.slots > worker.cores.min(Some(31)), "{worker:?}");
    let children = node.children()?.len();
    assert!(children < 20, "{children} children");
    Ok(())
}
