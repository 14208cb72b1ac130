//! A new node installs the first-party plugins once, without an upload. The administrator's later
//! changes to them persist.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use aureole_client::rest::{Plugin, PluginState, Role, Sharing};
use aureole_tests::{
    MERKLE_REQUEST, Node, Options, binary, client_of, http, once_compiled, params_dir,
};
use serde_json::json;

/// How long a node takes to end that does nothing.
const STOP: Duration = Duration::from_secs(30);

fn as_users_start_it() -> Options {
    Options {
        first_party: true,
        log: "info",
        ..Options::default()
    }
}

async fn ready(node: &Node) -> anyhow::Result<Vec<Plugin>> {
    let client = node.client()?;
    let mut plugins = once_compiled("the list of plugins", || async {
        let plugins = client.plugins().await?.plugins;
        Ok(plugins.iter().all(Plugin::is_settled).then_some(plugins))
    })
    .await?;
    plugins.retain(|plugin| plugin.state == PluginState::Ready);
    Ok(plugins)
}

fn names(plugins: &[Plugin]) -> Vec<&str> {
    let names = plugins.iter().map(|plugin| plugin.name.as_deref());
    names.map(Option::unwrap_or_default).collect()
}

#[tokio::test]
async fn a_new_node_lets_a_request_wait_only_for_a_plugin_that_it_brings() -> anyhow::Result<()> {
    let node = Node::start_with(as_users_start_it())?;
    let listed = node.client()?.plugins().await?.plugins;
    let member = listed.iter().find(|plugin| plugin.label() == "member");
    assert_eq!(member.map(|it| it.state), Some(PluginState::Inspecting));
    let first = http::get(node.url(), "/api/v1/plugins/range")?;
    assert!([200, 503].contains(&first.status), "{}", first.json()?);
    assert_eq!(http::get(node.url(), "/api/v1/plugins/other")?.status, 404);
    Ok(())
}

#[test]
fn the_banners_command_reaches_a_node_with_another_port_and_folder() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let mut node = Command::new(binary()?)
        .args(["dev", "--no-plugins", "--listen", "127.0.0.1:0"])
        .args(["--data-dir", "my data", "--params-dir"])
        .arg(params_dir()?)
        .current_dir(folder.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let mut banner = node
        .stdout
        .take()
        .into_iter()
        .flat_map(|it| BufReader::new(it).lines());
    let command = banner.find_map(|line| {
        let line = line.ok()?;
        Some(
            line.split_once("its plugins:")?
                .1
                .trim()
                .replacen("aureole", "\"$0\"", 1),
        )
    });
    let listed = Command::new("sh")
        .args(["-c", command.as_deref().unwrap_or("false")])
        .arg(binary()?)
        .current_dir(folder.path())
        .output();
    node.kill()?;
    node.wait()?;
    let listed = listed?;
    assert!(listed.status.success(), "{command:?}: {listed:?}");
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

mod suite_node {
    use super::*;

    #[tokio::test]
    async fn a_new_node_proves_the_readme_request_without_an_upload_and_registers_its_plugins_once()
    -> anyhow::Result<()> {
        let mut node = Node::start_with(as_users_start_it())?;
        let answer = once_compiled("the plugin", || async {
            let answer = http::post_json(node.url(), "/api/v1/tasks/merkle", MERKLE_REQUEST)?;
            Ok((answer.status != 503).then_some(answer))
        })
        .await?;
        let task = answer.json()?;
        // The plain call waits for the proof; a machine too slow for that answers 202 and goes on.
        assert!([200, 202].contains(&answer.status), "{task}");
        node.done(task["id"].as_str().unwrap_or_default()).await?;

        // The plugins for Ethereum wait for a request, also over a restart, and need no file.
        assert!(!node.log()?.contains("lean-imt"));
        node.stop(STOP)?;
        node.restart()?;
        let request = json!({"plugin": "preimage-evm", "input": {"message": ["1", "2"]}});
        let task = once_compiled("the plugin for Ethereum", || async {
            let answer = http::post_json(node.url(), "/api/v1/tasks", &request.to_string())?;
            (answer.status != 503).then(|| answer.json()).transpose()
        })
        .await?;
        node.done(task["id"].as_str().unwrap_or_default()).await?;

        // A list has the rest prepared. On a busy machine each may take as long as a proof.
        http::get(node.url(), "/api/v1/plugins")?;
        for name in ["lean-imt", "liabilities", "member", "member-evm"] {
            let line = format!("is ready plugin=\"{name}\"");
            once_compiled(name, || async {
                Ok(node.log()?.contains(&line).then_some(()))
            })
            .await?;
        }
        let first = ready(&node).await?;
        assert_eq!(
            names(&first),
            [
                "lean-imt",
                "liabilities",
                "member",
                "member-evm",
                "merkle",
                "preimage",
                "preimage-evm",
                "range"
            ]
        );
        // Its default circuit has 2^11 rows.
        let request = serde_json::from_value(json!({"plugin": "lean-imt"}))?;
        let refused = format!(
            "{:?}",
            node.client()?
                .put_circuit(&request, aureole_tests::PATIENCE)
                .await
        );
        assert!(refused.contains("aureole params fetch 11"), "{refused}");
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
        assert_eq!(
            names(&second),
            [
                "lean-imt",
                "liabilities",
                "member",
                "member-evm",
                "merkle",
                "preimage",
                "preimage-evm"
            ]
        );
        for (before, after) in first.iter().zip(&second) {
            assert_eq!(before.registered_at, after.registered_at);
        }
        Ok(())
    }
}
