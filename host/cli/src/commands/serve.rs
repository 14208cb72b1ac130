//! `aureole serve`: runs one process of a cluster. Also the start and the stop of every node.

use std::io::IsTerminal as _;
use std::process::ExitCode;

use anyhow::anyhow;
use aureole_authority::Token;
use aureole_config::{Config, LogFormat as NodeLogFormat, NodeRole};
use aureole_node::{Node, raise_open_file_limit, telemetry};
use aureole_operator::enrol::{enrol, needs_enrolment};
use futures::FutureExt as _;
use rustix::process::{Resource, Rlimit, setrlimit};
use serde_json::json;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::arguments::{LogFormat, Role, Serve, Settings};
use crate::context::Context;
use crate::output::Output;
use crate::print;

/// Runs a process until SIGINT or SIGTERM, or until its terminal is closed.
pub(crate) async fn run(context: &Context, options: Serve) -> anyhow::Result<ExitCode> {
    let config = configure(options.settings, &options.role, options.join.as_deref())?;
    let told = telemetry::install(&config)?;
    // The line above has checked the log's filter too.
    if options.check {
        close(told).await?;
        print::result(context.output, &json!({"valid": true}), |_| {
            print::line("the configuration is valid");
        })?;
        return Ok(ExitCode::SUCCESS);
    }
    // A collector reads both output streams of a container, so a JSON log must have no plain lines.
    let logs_json = config.log.format == NodeLogFormat::Json;
    let roles: Vec<_> = config.roles.iter().map(|role| role.name()).collect();
    let roles = roles.join(", ");
    let greet = |url: Option<&str>, _: Option<&str>| match url {
        _ if logs_json => {}
        Some(url) => print::announce(format!("aureole ({roles}) is ready at {url}")),
        None => print::announce(format!("aureole ({roles}) is ready")),
    };
    let served = async {
        if let (Some(address), Some(file)) = (&options.join, &options.token_file)
            && needs_enrolment(&config)?
        {
            enrol(&config, address, &Token::load(file)?).await?;
        }
        node(context, config, greet).await
    };
    let logs_failure =
        logs_json && context.output == Output::Text && tracing::enabled!(tracing::Level::ERROR);
    let ended = match served.await {
        Ok(()) => Ok(ExitCode::SUCCESS),
        Err(error) if logs_failure => {
            tracing::error!(error = format!("{error:#}"), "the process has failed");
            Ok(ExitCode::FAILURE)
        }
        Err(error) => Err(error),
    };
    close(told).await?;
    ended
}

/// Sends the spans that wait, which blocks.
pub(super) async fn close(told: telemetry::Installed) -> anyhow::Result<()> {
    Ok(tokio::task::spawn_blocking(move || told.close()).await?)
}

/// Runs a node until SIGINT or SIGTERM; telemetry is installed. `greet` gets the URLs of the API and of
/// Midnight's listener.
pub(super) async fn node(
    context: &Context,
    config: Config,
    greet: impl FnOnce(Option<&str>, Option<&str>),
) -> anyhow::Result<()> {
    no_core_files()?;
    raise_open_file_limit();
    // Installed before the start, so that a signal during the start also stops the node.
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let hangup = signal(SignalKind::hangup())?;
    let has_terminal = std::io::stdin().is_terminal();
    let asked = async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            () = hung_up(hangup, has_terminal) => {}
        }
    };
    let asked = asked.shared();
    let node = Node::start(config).await?;
    tokio::select! {
        () = asked.clone() => {}
        () = node.first_party_ready() => {}
    }
    let url = node.url();
    let metrics = node.metrics_addr();
    let metrics = metrics.map(|address| format!("http://{address}/metrics"));
    let midnight = node.midnight_url();
    let ready = json!({"event": "ready", "url": url, "metrics": metrics, "midnight": midnight});
    print::announcement(context.output, &ready, |_| greet(url, midnight))?;
    match node.run_until(asked).await {
        // A failure, so that a supervisor starts it again and an operator hears of it.
        Some(reason) => Err(anyhow!(reason)),
        None => Ok(()),
    }
}

/// Waits until the terminal is closed that the node was started from. Without one SIGHUP comes from logrotate and the
/// like, which ask for files to be read anew: the node goes on, for systemd takes an end by it for a good one and
/// starts nothing.
async fn hung_up(mut hangup: Signal, has_terminal: bool) {
    while hangup.recv().await.is_some() {
        if has_terminal {
            return;
        }
        tracing::info!(
            "ignoring SIGHUP: restart the node to read its configuration again; it takes new \
             certificates by itself"
        );
    }
    std::future::pending().await
}

/// A process that holds private inputs must not leave them in a file when it crashes. Its children
/// start with the limit, and set it themselves all the same.
fn no_core_files() -> anyhow::Result<()> {
    let none = Rlimit {
        current: Some(0),
        maximum: Some(0),
    };
    setrlimit(Resource::Core, none)
        .map_err(|error| anyhow!("core files could not be turned off: {error}"))
}

fn node_role(role: Role) -> NodeRole {
    match role {
        Role::Coordinator => NodeRole::Coordinator,
        Role::Gateway => NodeRole::Gateway,
        Role::Worker => NodeRole::Worker,
    }
}

/// The file, then the flags over it.
pub(super) fn configure(
    options: Settings,
    roles: &[Role],
    join: Option<&str>,
) -> anyhow::Result<Config> {
    let mut config = match &options.config {
        // Only together they need to say enough: `--join` names a coordinator that the file does not.
        Some(file) => Config::read(file)?,
        None => Config::default(),
    };
    if !roles.is_empty() {
        config.roles = roles.iter().map(|role| node_role(*role)).collect();
    }
    if let Some(address) = join {
        let known = &mut config.cluster.coordinators;
        if !known.iter().any(|known| known == address) {
            known.insert(0, address.to_owned());
        }
    }
    if let Some(data_dir) = options.data_dir {
        config.data_dir = data_dir;
    }
    config.params_dir = options.params_dir.or(config.params_dir);
    if let Some(file) = options.bootstrap_key_file {
        config.access.bootstrap_key = None;
        config.access.bootstrap_key_file = Some(file);
    }
    if let Some(listen) = options.listen {
        config.http.listen = listen;
    }
    config.http.verify = options.http_verify.unwrap_or(config.http.verify);
    config.traces.endpoint = options.traces_endpoint.or(config.traces.endpoint);
    config.metrics.listen = options.metrics_listen.or(config.metrics.listen);
    config.midnight.listen = options.midnight.or(config.midnight.listen);
    if options.midnight_fetch {
        config.midnight.fetch = Some(true);
    }
    if let Some(url) = options.midnight_fallback {
        config.midnight.fallback = Some(url.into());
    }
    if let Some(slots) = options.slots {
        config.worker.slots = slots;
    }
    if let Some(format) = options.log_format {
        config.log.format = match format {
            LogFormat::Human => NodeLogFormat::Human,
            LogFormat::Json => NodeLogFormat::Json,
        };
    }
    if let Some(filter) = options.log {
        config.log.filter = filter;
    }
    Ok(config.validate()?)
}

#[cfg(test)]
mod tests {
    //! Tests of combining the configuration file with flags.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use anyhow::bail;
    use clap::Parser as _;
    use rustix::process::{Signal, getpid, kill_process};
    use tokio::signal::unix::{SignalKind, signal};

    use super::{Config, configure, hung_up};
    use crate::arguments::{Arguments, Command};

    fn configured(arguments: &[&str]) -> anyhow::Result<Config> {
        match Arguments::try_parse_from(arguments)?.command {
            Command::Serve(serve) => configure(serve.settings, &serve.role, serve.join.as_deref()),
            other => bail!("{other:?} serves nothing"),
        }
    }

    #[tokio::test]
    async fn a_hangup_ends_a_node_only_with_its_terminal() {
        let listens = || signal(SignalKind::hangup()).unwrap();
        let (service, in_terminal) = (hung_up(listens(), false), hung_up(listens(), true));
        kill_process(getpid(), Signal::HUP).unwrap();
        in_terminal.await;
        tokio::select! {
            biased;
            () = service => unreachable!("it ends"),
            () = std::future::ready(()) => {}
        }
    }

    #[test]
    fn a_documented_file_needs_no_coordinator_where_a_flag_names_one() {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../configs/worker.toml");
        let alone = ["aureole", "serve", "--config", file];
        let refused = configured(&alone).unwrap_err().to_string();
        assert!(
            refused.contains("cluster.coordinators is empty"),
            "{refused}"
        );
        let joins = ["--join", "a:7400", "--token-file", "token"];
        let config = configured(&[&alone[..], &joins[..]].concat()).unwrap();
        assert_eq!(config.cluster.coordinators, ["a:7400"]);
    }
}
