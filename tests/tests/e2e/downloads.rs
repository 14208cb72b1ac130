//! A node serves the files with which a caller proves on its own device.

use std::fs;

use anyhow::Context as _;
use aureole_grpc::v1::{self, circuits_client::CircuitsClient, plugins_client::PluginsClient};
use aureole_handmade::{Constant, multiply};
use aureole_ledger::Digest;
use aureole_tests::{KEY, Node, Options, cli, http, params_dir, plugin};
use futures::TryStreamExt as _;
use serde_json::json;

use crate::grpc::by;

async fn joined(
    answer: tonic::Response<tonic::Streaming<v1::BytesPart>>,
) -> anyhow::Result<Vec<u8>> {
    let parts: Vec<_> = answer.into_inner().try_collect().await?;
    Ok(parts.into_iter().flat_map(|part| part.bytes).collect())
}

/// Runs a command that saves a file, and returns the file.
fn saved(node: &Node, line: &str) -> anyhow::Result<Vec<u8>> {
    let folder = tempfile::tempdir()?;
    let arguments = line.split(' ').chain(["-o", "file"]);
    let printed = cli::aureole(Some(node.url()), folder.path(), arguments)?.text()?;
    let file = fs::read(folder.path().join("file"))?;
    assert_eq!(printed, format!("{}  file\n", Digest::of(&file)));
    Ok(file)
}

#[tokio::test]
async fn a_component_is_served_as_it_was_uploaded_until_it_is_retired() -> anyhow::Result<()> {
    let (node, uploaded) = (Node::start()?, plugin("preimage")?);
    let name = &*node.upload(uploaded.clone()).await?.label();
    for name in ["preimage", name, &Digest::of(&uploaded).to_string()] {
        assert!(saved(&node, &format!("plugin download {name}"))? == uploaded);
    }
    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?;
    let mut plugins = PluginsClient::new(channel.connect().await?);
    let request = by(
        KEY,
        v1::DownloadComponentRequest {
            plugin: name.into(),
        },
    )?;
    assert!(joined(plugins.download_component(request).await?).await? == uploaded);

    node.client()?.retire_plugin(name).await?;
    let refused = http::get(node.url(), &format!("/api/v1/plugins/{name}/component"))?;
    assert_eq!(refused.json()?["code"], "plugin.retired");
    Ok(())
}

#[tokio::test]
async fn pastas_parameters_are_the_provers_own_file_also_in_several_parts() -> anyhow::Result<()> {
    let node = Node::start()?;
    let (mut circuit, witness) = multiply();
    circuit.k = 14;
    let plugin = node
        .upload(Constant::new("wide", circuit, witness).build())
        .await?;
    let circuit = plugin.default_circuit.context("no circuit")?;
    let file = saved(&node, "circuit setup wide")?;
    assert!(file == fs::read(params_dir()?.join("halo2-ipa-vesta-k14.params"))?);

    let (path, tag) = (
        format!("/api/v1/circuits/{circuit}/setup"),
        format!("\"{}\"", Digest::of(&file)),
    );
    let again = http::send(node.url(), "GET", &path, &[("if-none-match", &tag)], b"")?;
    assert_eq!(again.status, 304);
    let channel = tonic::transport::Channel::from_shared(node.url().to_owned())?;
    let mut circuits = CircuitsClient::new(channel.connect().await?);
    let request = by(KEY, v1::DownloadSetupRequest { circuit })?;
    assert!(joined(circuits.download_setup(request).await?).await? == file);
    Ok(())
}

#[tokio::test]
async fn a_ceremonys_parameters_have_the_circuits_digest_and_forgeable_ones_are_refused()
-> anyhow::Result<()> {
    for unsafe_setup in [false, true] {
        let node = Node::start_with(Options {
            unsafe_setup,
            ..Options::default()
        })?;
        let node = node.having(&["preimage-evm"]).await?;
        let circuit = node.circuit("preimage-evm", json!({})).await?;
        let answer = http::get(
            node.url(),
            &format!("/api/v1/circuits/{}/setup", circuit.id),
        )?;
        let digest = Digest::of(&answer.body).to_string();
        match unsafe_setup {
            false => assert_eq!(circuit.params_digest(), Some(&*digest)),
            true => assert_eq!(answer.json()?["code"], "circuit.no_setup"),
        }
    }
    Ok(())
}
