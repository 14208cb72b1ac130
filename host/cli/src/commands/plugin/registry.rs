//! A node's plugins: upload, list, show, share, retire.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::bail;
use aureole_client::rest::{PluginState, Sharing};

use crate::arguments::Output;
use crate::artifact::{Artifact, Location};
use crate::commands::Context;
use crate::{print, progress};

/// How long one request waits for the inspection. A node lets it wait a minute at the most, and many
/// a proxy before it less.
const INSPECTION_WAIT: Duration = Duration::from_secs(50);

/// Uploads components, each with its inspection.
pub(super) async fn upload(context: &Context, files: &[PathBuf]) -> anyhow::Result<()> {
    for file in files {
        let location = Location::try_from(file.clone())?;
        let name = location.to_string();
        let name = print::foreign(name.rsplit('/').next().unwrap_or_default());
        send(context, location.artifact().await?, &name).await?;
    }
    Ok(())
}

/// Lists the plugins. Among several versions, the text marks the one that the bare name means.
pub(super) async fn list(context: &Context) -> anyhow::Result<()> {
    let client = context.client()?;
    let list = client.plugins().await?;
    let mut defaults = Vec::new();
    // The list is sorted by name.
    for versions in list.plugins.chunk_by(|a, b| a.name == b.name) {
        if let ([first, _, ..], Output::Text) = (versions, context.output)
            && let Some(name) = &first.name
            // A name that several tenants share means none of their plugins.
            && let Ok(meant) = client.plugin(name, Duration::ZERO).await
            && meant.state == PluginState::Ready
        {
            defaults.push(meant.digest);
        }
    }
    print::result(context.output, &list, |list| {
        print::plugins(list, &defaults)
    })
}

/// Shows one plugin.
pub(super) async fn show(context: &Context, plugin: &str) -> anyhow::Result<()> {
    let shown = context.client()?.plugin(plugin, Duration::ZERO).await?;
    print::result(context.output, &shown, print::plugin)
}

/// Retires one version.
pub(super) async fn retire(context: &Context, plugin: &str) -> anyhow::Result<()> {
    let retired = context.client()?.retire_plugin(plugin).await?;
    print::result(context.output, &retired, |plugin| {
        print::line(format_args!("{} is retired", plugin.label()));
    })
}

/// Sends a component, signed or not, and waits for its inspection.
pub(super) async fn send(
    context: &Context,
    Artifact {
        component,
        signature,
    }: Artifact,
    name: &str,
) -> anyhow::Result<()> {
    let total = component.len() as u64;
    let bar = progress::bytes(context.output, total, &format!("uploading {name}"));
    let (moving, name) = (bar.clone(), name.to_owned());
    let shown = move |sent, _| {
        moving.set_position(sent);
        if sent == total {
            moving.set_message(format!("inspecting {name}"));
        }
    };
    let client = context.client()?;
    let (mut plugin, new) = client
        .publish_plugin(component.into(), signature.as_ref(), INSPECTION_WAIT, shown)
        .await?;
    // A node that has much to do inspects later than a request may wait.
    while plugin.state == PluginState::Inspecting {
        plugin = client.plugin(&plugin.digest, INSPECTION_WAIT).await?;
    }
    bar.finish_and_clear();
    if plugin.state == PluginState::Rejected {
        let problem = plugin.problem.map(|problem| problem.to_string());
        bail!(
            "the node refuses the plugin: {}",
            problem.unwrap_or_default()
        );
    }
    print::result(context.output, &plugin, |plugin| {
        let known = if new { "" } else { " (already uploaded)" };
        print::line(format_args!("{}{known}", plugin.label()));
        print::plugin(&aureole_client::rest::Plugin {
            params_schema: None,
            input_schema: None,
            ..plugin.clone()
        });
    })
}

/// Says who may use a plugin beside its uploader.
pub(super) async fn share(
    context: &Context,
    plugin: &str,
    sharing: &Sharing,
) -> anyhow::Result<()> {
    let client = context.client()?;
    // If the plugin cannot be read, the change itself says why.
    let before = client.plugin(plugin, Duration::ZERO).await.ok();
    let plugin = client.share_plugin(plugin, sharing).await?;
    if let (Some(Sharing::Shared { with: mut lost }), Sharing::Shared { with }) =
        (before.and_then(|before| before.sharing), sharing)
    {
        lost.retain(|tenant| !with.contains(tenant));
        if !lost.is_empty() {
            print::remark(format_args!(
                "warning: --with replaces the list, so the plugin is no longer shared with {}",
                lost.join(", ")
            ));
        }
    }
    print::result(context.output, &plugin, |plugin| {
        let whom = match &plugin.sharing {
            Some(Sharing::Public) => "public".to_owned(),
            Some(Sharing::Shared { with }) => format!("shared with {}", with.join(", ")),
            Some(Sharing::Private) | None => "private".to_owned(),
        };
        print::line(format_args!("{} is {whom}", plugin.label()));
    })
}
