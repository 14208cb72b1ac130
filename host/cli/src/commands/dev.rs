//! `aureole dev`: a complete node, or a whole cluster on this machine.

mod cluster;

use std::path::Path;
use std::process::ExitCode;

use aureole_client::is_loopback;
use aureole_config::{Access, Founding, NodeRole};
use aureole_node::{mark_for_first_party, telemetry};
use aureole_operator::first_key::first_key;

use super::serve;
use crate::api_key::FIRST_KEYS;
use crate::arguments::{DEFAULT_URL, Dev};
use crate::context::Context;
use crate::{cache, print};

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
            let imported = cache::usable(cache::imported_dir());
            config.ceremony_dir = config.ceremony_dir.or(imported);
        }
    }
    if config.params_dir.is_none() && config.midnight.circuits_dir.is_none() {
        config.midnight.circuits_dir = cache::usable(super::midnight::installed_dir());
    }
    config
        .midnight
        .fetch
        .get_or_insert(config.cluster.founding == Founding::Alone);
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
    let ended = serve::node(context, config, |url, midnight| {
        let url = url.unwrap_or_default();
        print::announce(format_args!("aureole is ready at {url}"));
        let flags = flags(url, first.as_ref().map(|(_, path)| path.as_path()));
        if let Some((key, path)) = &first {
            print::announce(format_args!(
                "  with curl:        curl -sS {url}/api/v1/me -H 'authorization: Bearer {}'",
                *key.text()
            ));
            let path = quoted(&std::path::absolute(path).unwrap_or_else(|_| path.clone()));
            print::announce(format_args!(
                "  with aureole:     in any folder, add --url {url} --key-file {path}"
            ));
        }
        print::announce(format_args!(
            "  in a browser:     {url}/console, with the same key"
        ));
        print::announce(format_args!(
            "  its plugins:      aureole plugin list{flags}"
        ));
        print::announce(format_args!(
            "  upload a plugin:  aureole plugin upload FILE.wasm{flags}"
        ));
        if let Some(url) = midnight {
            print::announce(format_args!(
                "  for Midnight:     {url} is the proof server"
            ));
        }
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

/// The flags with which a command in this folder reaches this node.
fn flags(url: &str, key_file: Option<&Path>) -> String {
    let mut flags = String::new();
    if url != DEFAULT_URL || std::env::var_os("AUREOLE_URL").is_some() {
        flags = format!(" --url {url}");
    }
    let is_found = |path: &&Path| is_loopback(url) && *path == Path::new(FIRST_KEYS[0]);
    match key_file.filter(|path| !is_found(path)) {
        Some(path) => format!("{flags} --key-file {}", quoted(path)),
        None => flags,
    }
}

/// A path as one word for a shell.
fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    match path
        .chars()
        .all(|it| it.is_alphanumeric() || "/._-".contains(it))
    {
        true => path,
        false => format!("'{}'", path.replace('\'', r"'\''")),
    }
}
