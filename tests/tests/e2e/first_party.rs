//! A new node installs the first-party plugins once, without an upload. The administrator's later
//! changes to them persist.

use std::time::Duration;

use aureole_client::rest::{Plugin, PluginState, Role, Sharing};
use aureole_tests::{MERKLE_REQUEST, Node, Options, client_of, http};

/// How long a node takes to end that does nothing.
const STOP: Duration = Duration::from_secs(30);

fn as_users_start_it() -> Options {
    Options {
        first_party: true,
        ..Options::default()
    }
}

async fn ready(node: &Node) -> anyhow::Result<Vec<Plugin>> {
    let mut plugins = node.client()?.plugins().await?.plugins;
    plugins.retain(|plugin| plugin.state == PluginState::Ready);
    Ok(plugins)
}

fn names(plugins: &[Plugin]) -> Vec<&str> {
    let names = plugins.iter().map(|plugin| plugin.name.as_deref());
    names.map(Option::unwrap_or_default).collect()
}

#[tokio::test]
async fn a_new_node_proves_the_readme_request_without_an_upload_and_registers_its_plugins_once()
-> anyhow::Result<()> {
    let mut node = Node::start_with(as_users_start_it())?;
    let answer = http::post_json(node.url(), "/api/v1/tasks/merkle", MERKLE_REQUEST)?;
    let task = answer.json()?;
    // The plain call waits for the proof; a machine too slow for that answers 202 and goes on.
    assert!([200, 202].contains(&answer.status), "{task}");
    node.done(task["id"].as_str().unwrap_or_default()).await?;

    let first = ready(&node).await?;
    assert_eq!(names(&first), ["merkle", "preimage", "range"]);
    for plugin in &first {
        assert_eq!(plugin.sharing, Some(Sharing::Public), "{}", plugin.label());
    }
    let other = client_of(node.url(), "acme", Role::Submitter).await?;
    assert_eq!(names(&other.plugins().await?.plugins), names(&first));

    let range = first.last().map(Plugin::label).unwrap_or_default();
    node.client()?.retire_plugin(&range).await?;
    node.stop(STOP)?;
    node.restart()?;
    let second = ready(&node).await?;
    assert_eq!(names(&second), ["merkle", "preimage"]);
    for (before, after) in first.iter().zip(&second) {
        assert_eq!(before.registered_at, after.registered_at);
    }
    Ok(())
}

#[tokio::test]
async fn a_node_that_started_without_the_plugins_stays_without_them() -> anyhow::Result<()> {
    let mut node = Node::start()?;
    assert!(ready(&node).await?.is_empty());
    node.stop(STOP)?;
    node.restart_with(as_users_start_it())?;
    assert!(ready(&node).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_node_that_requires_signatures_starts_and_says_what_it_left_out() -> anyhow::Result<()> {
    let signer = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    let node = Node::start_with(Options {
        config: format!("[plugins]\nrequire_signature = true\ntrusted_signers = [\"{signer}\"]\n"),
        ..as_users_start_it()
    })?;
    assert!(ready(&node).await?.is_empty());
    let log = node.log()?;
    assert!(
        log.contains("plugin.unsigned") && log.contains("merkle"),
        "{log}"
    );
    Ok(())
}
