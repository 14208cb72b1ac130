//! A node's plugins: upload, list, show, choose the default, share, retire.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::{
    Naming, PluginRef, PluginSettingsRequest, PluginState, PreflightRequest, Sharing,
};
use aureole_ledger::Signer;

use crate::artifact::{Artifact, Location};
use crate::context::Context;
use crate::output::Output;
use crate::{print, progress};

/// How long one request waits for the inspection. A node lets it wait a minute at the most, and many
/// a proxy before it less.
const INSPECTION_WAIT: Duration = Duration::from_secs(45);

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
pub(super) async fn list(context: &Context, signer: Option<&str>) -> anyhow::Result<()> {
    let client = context.client()?;
    let mut list = client.plugins().await?;
    let mut defaults = Vec::new();
    // The list is sorted by name.
    for versions in list.plugins.chunk_by(|a, b| a.name == b.name) {
        if let ([first, _, ..], Output::Text) = (versions, context.output)
            && let Some(name) = &first.name
            // A shared name may mean none of them.
            && let Ok(meant) = client.plugin(name, Duration::ZERO).await
            && meant.state == PluginState::Ready
        {
            defaults.push(meant.digest);
        }
    }
    if let Some(signer) = signer {
        let signer = format!(
            "ed25519:{}",
            signer.trim_start_matches("ed25519:").to_lowercase()
        );
        ensure!(
            signer.parse::<Signer>().is_ok(),
            "--signer takes a public key of 64 hex digits, as in `trusted_signers`"
        );
        list.plugins
            .retain(|it| it.signer.as_ref() == Some(&signer));
        // Only the digest names another tenant's plugin.
        return print::result(context.output, &list, |list| {
            for it in &list.plugins {
                print::line(format_args!(
                    "{}  {:<11} {}",
                    it.digest,
                    print::state(it.state),
                    it.label()
                ));
            }
        });
    }
    print::result(context.output, &list, |list| {
        print::plugins(list, &defaults)
    })
}

/// Shows one plugin.
pub(super) async fn show(context: &Context, plugin: &str) -> anyhow::Result<()> {
    let client = context.client()?;
    let shown = client.plugin(plugin, Duration::ZERO).await?;
    print::result(context.output, &shown, print::plugin)?;
    // Only the plugin's owner sees its sharing and settings.
    if context.output == Output::Text && shown.sharing.is_some() {
        let settings = client.plugin_settings(&shown.digest).await?;
        print::line(format_args!(
            "  settings: {}",
            serde_json::to_string(&settings)?
        ));
    }
    Ok(())
}

/// Pins a version, or lets the name follow the newest one.
pub(super) async fn default(context: &Context, plugin: &str, newest: bool) -> anyhow::Result<()> {
    ensure!(
        plugin.parse::<PluginRef>()?.is_exact() != newest,
        "give NAME@VERSION to choose that version, or NAME and --newest"
    );
    let client = context.client()?;
    let bare = plugin.split('@').next().unwrap_or(plugin);
    // If the plugin cannot be read, the change itself says why.
    let before = client.plugin(bare, Duration::ZERO).await.ok();
    if newest {
        // The pinned version goes last, so that the name moves once.
        let mut versions = client.versions(plugin).await?.plugins;
        versions.sort_by_key(|it| {
            before
                .as_ref()
                .is_some_and(|before| before.digest == it.digest)
        });
        for it in &versions {
            if client.plugin_settings(&it.digest).await?.naming != Naming::Automatic {
                let change = PluginSettingsRequest::naming(Naming::Automatic);
                client.configure_plugin(&it.digest, &change).await?;
            }
        }
    } else {
        let change = PluginSettingsRequest::naming(Naming::Pinned);
        client.configure_plugin(plugin, &change).await?;
    }
    let chosen = client.plugin(plugin, Duration::ZERO).await?;
    let name = chosen.name.as_deref().context("the plugin has no name")?;
    // Another tenant's plugin gives the name to its owner, who chooses the version.
    let meant = client.plugin(name, Duration::ZERO).await?;
    if let Some(warning) = left_behind(
        before.and_then(|it| it.sharing).as_ref(),
        meant.sharing.as_ref(),
    ) {
        print::remark(format_args!("warning: {warning}"));
    }
    print::result(context.output, &meant, |meant| {
        print::line(format_args!("{name} means {}", meant.label()));
    })
}

/// The warning for a name that moves to a version which some of its callers cannot use.
pub(crate) fn left_behind(from: Option<&Sharing>, to: Option<&Sharing>) -> Option<String> {
    let tenants = match (from?, to?) {
        (Sharing::Private, _) | (_, Sharing::Public) => return None,
        (Sharing::Public, _) => "all tenants".to_owned(),
        (Sharing::Shared { with }, to) => {
            let mut lost = with.clone();
            lost.retain(|it| !matches!(to, Sharing::Shared { with } if with.contains(it)));
            lost.join(", ")
        }
    };
    (!tenants.is_empty()).then(|| format!("only the previous version is shared with {tenants}: share this one too, so that they get it"))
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
    if let (Some(name), Output::Text) = (&plugin.name, context.output)
        && let Ok(meant) = client.plugin(name, Duration::ZERO).await
        && meant.digest != plugin.digest
    {
        print::remark(format_args!(
            "{name} still means {}; `aureole plugin default {}` changes that",
            meant.label(),
            plugin.label()
        ));
    }
    let mut key_digest = None;
    if let (Some(circuit), Output::Json) = (&plugin.default_circuit, context.output) {
        // The upload has succeeded, whatever happens to this request.
        let circuit = client.circuit(circuit, Duration::ZERO).await;
        key_digest = circuit.ok().and_then(|circuit| circuit.key_digest);
    }
    let keyed = print::WithKey {
        document: &plugin,
        key_digest,
    };
    print::result(context.output, &keyed, |_| {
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
    use_only: Option<bool>,
) -> anyhow::Result<()> {
    let client = context.client()?;
    // If the plugin cannot be read, the change itself says why.
    let before = client.plugin(plugin, Duration::ZERO).await.ok();
    // All calls must reach the same version, even if the name moves meanwhile.
    let exact = before.as_ref().map_or(plugin, |it| &it.digest);
    let configure = async |use_only| {
        client
            .configure_plugin(exact, &PluginSettingsRequest::use_only(use_only))
            .await
    };
    // The code is withheld before more tenants get the plugin, and disclosed after others have lost it.
    if use_only == Some(true) {
        let mut plan = PreflightRequest::default();
        match sharing {
            Sharing::Shared { with } => plan.tenants.clone_from(with),
            other => plan.public = *other == Sharing::Public,
        }
        client
            .preflight_plugin(exact, &plan)
            .await
            .context("could not share the plugin for use only")?;
        configure(true).await?;
    }
    let plugin = client.share_plugin(exact, sharing).await?;
    if use_only == Some(false) {
        configure(false).await?;
    }
    if context.output == Output::Text
        && *sharing != Sharing::Private
        && let Ok(settings) = client.plugin_settings(exact).await
    {
        print::remark(match settings.use_only {
            true => "for use only: the other tenants cannot download its code",
            false => "the other tenants can download its code; --use-only withholds it",
        });
    }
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
