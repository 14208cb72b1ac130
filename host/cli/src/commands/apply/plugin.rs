//! Applies a `[[plugin]]`: uploads, shares or retires the plugin, and prepares its circuits.

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_client::codes;
use aureole_client::rest::{self, CircuitRequest, CircuitState, PluginRef, PluginState, Sharing};
use aureole_ledger::{CircuitId, Digest};
use serde_json::Value;

use super::{Changes, Run, file::Plugin, found};
use crate::artifact::signature;

/// The wait for a worker. `--timeout` ends it.
const UNTIL_DONE: Duration = Duration::MAX;

pub(super) async fn apply(run: &Run, entry: &Plugin) -> anyhow::Result<Changes> {
    let (client, digest) = (&run.client, entry.sha256.to_string());
    let current = client.plugin(&digest, Duration::ZERO).await;
    // A plugin without `sharing` belongs only to other tenants.
    let mut own = found(current, codes::plugin::UNKNOWN.code)?
        .filter(|it| it.sharing.is_some() && it.state != PluginState::Retired);
    let mut changes = Changes::new();
    if entry.retired {
        if let Some(plugin) = own {
            changes.push(format!("retire {}", plugin.label()));
            if !run.options.dry_run {
                client.retire_plugin(&digest).await?;
            }
        }
        return Ok(changes);
    }
    let ready = own.as_ref().filter(|it| it.state == PluginState::Ready);
    // A node keeps a plugin's first signer, so another signature would change nothing.
    if ready.is_none_or(|it| it.signer.is_none() && entry.signed.is_some()) {
        own = upload(run, entry, &mut changes).await?.or(own);
    }
    let was = own.and_then(|it| it.sharing).unwrap_or_default();
    if let Some(share) = entry.share.as_ref().filter(|it| it.0 != was) {
        changes.push(format!(
            "set share from {} to {}",
            text(&was),
            text(&share.0)
        ));
        if !run.options.dry_run {
            client.share_plugin(&digest, &share.0).await?;
        }
    }
    Ok(changes)
}

/// Fetches and checks the component. Unless the run is dry, uploads it and returns the inspected plugin.
async fn upload(
    run: &Run,
    entry: &Plugin,
    changes: &mut Changes,
) -> anyhow::Result<Option<rest::Plugin>> {
    let artifact = entry.source.artifact().await?;
    let digest = Digest::of(&artifact.component);
    ensure!(
        digest == entry.sha256,
        "the source has the SHA-256 {digest}, not {}: correct `source`, or `sha256` if you trust these bytes",
        entry.sha256
    );
    changes.push("upload".into());
    let signed = entry.signed.as_ref().or(artifact.signature.as_ref());
    if let Some(signed) = signed {
        signature::check(signed, &digest)?;
        changes.push(format!(
            "attach the signature by {}",
            hex::encode(signed.signer)
        ));
    }
    if run.options.dry_run {
        return Ok(None);
    }
    let sent = run
        .client
        .publish_plugin(artifact.component.into(), signed, UNTIL_DONE, |_, _| {});
    let (plugin, _) = sent.await?;
    match plugin.problem {
        Some(problem) => bail!("the node refuses the plugin: {problem}"),
        None => Ok(Some(plugin)),
    }
}

/// Registers a circuit, and waits until a worker has made its keys.
pub(super) async fn prepare(run: &Run, plugin: &Digest, params: &Value) -> anyhow::Result<Changes> {
    let id = CircuitId::of(plugin, &Digest::of(params.to_string().as_bytes())).to_string();
    let current = run.client.circuit(&id, Duration::ZERO).await;
    if found(current, codes::circuit::UNKNOWN.code)?
        .is_some_and(|it| it.state == CircuitState::Ready)
    {
        return Ok(Changes::new());
    }
    let mut changes = vec![format!("prepare {id}")];
    if !run.options.dry_run {
        let request = CircuitRequest {
            plugin: PluginRef::Digest(*plugin.as_bytes()),
            params: Some(params.clone()),
        };
        let (circuit, _) = run.client.put_circuit(&request, Duration::ZERO).await?;
        let circuit = run.client.circuit(&circuit.id, UNTIL_DONE).await?;
        if let Some(problem) = circuit.problem {
            bail!("the node refuses the circuit: {problem}");
        }
        let key = circuit
            .key_digest
            .context("the node returned no verifying key")?;
        changes.push(format!("its verifying key is {key}"));
    }
    Ok(changes)
}

fn text(sharing: &Sharing) -> String {
    match sharing {
        Sharing::Private => "private".into(),
        Sharing::Public => "public".into(),
        Sharing::Shared { with } => format!("[{}]", with.join(", ")),
    }
}
