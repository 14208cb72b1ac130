//! `aureole dev`: a complete node, or a whole cluster on this machine.

mod cluster;

use std::process::ExitCode;

use aureole_node::{Access, NodeRole, first_key, mark_for_first_party, telemetry};

use super::{Context, serve};
use crate::arguments::Dev;
use crate::print;

/// Runs a node, or a cluster of processes, until SIGINT or SIGTERM.
pub(crate) async fn run(context: &Context, options: Dev) -> anyhow::Result<ExitCode> {
    if let Some(nodes) = options.nodes {
        return cluster::run(context, nodes, &options).await;
    }
    let mut config = serve::configure(options.settings, &[], None)?;
    #[cfg(feature = "evm")]
    {
        config.unsafe_setup = options.unsafe_setup;
        if config.params_dir.is_none() {
            // What this user has imported, and will import.
            let imported = crate::workbench::imported_dir().ok();
            config.ceremony_dir = config.ceremony_dir.or(imported);
        }
    }
    let told = telemetry::install(&config)?;
    let first = match config.access {
        // A user who configured the first key already has it.
        Access {
            bootstrap_key: None,
            bootstrap_key_file: None,
            ..
        } => Some(first_key(&config.data_dir)?),
        _ => None,
    };
    if let Some((key, _)) = &first {
        config.access.bootstrap_key = Some(key.hash().to_string());
    }
    // Without a worker here no plugin could be inspected before the node is ready.
    let wanted = !options.no_plugins && config.is(NodeRole::Worker);
    mark_for_first_party(&config, wanted)?;
    let forgeable = config.unsafe_setup;
    let ended = serve::node(context, config, |url| {
        let url = url.unwrap_or_default();
        print::announce(format_args!("aureole is ready at {url}"));
        if let Some((key, path)) = &first {
            print::announce(format_args!(
                "  with curl:        curl -sS {url}/api/v1/me -H 'authorization: Bearer {}'",
                *key.text()
            ));
            let path = path.display();
            print::announce(format_args!(
                "  with aureole:     no key needed in this folder; elsewhere use --key-file {path}"
            ));
        }
        print::announce(format_args!(
            "  in a browser:     {url}/console, with the same key"
        ));
        print::announce("  its plugins:      aureole plugin list");
        print::announce("  upload a plugin:  aureole plugin upload FILE.wasm");
        print::announce("  stop:             Ctrl-C");
        if forgeable {
            print::announce(format_args!("warning: {}", print::FORGEABLE));
        }
    })
    .await;
    serve::close(told).await?;
    ended?;
    Ok(ExitCode::SUCCESS)
}
