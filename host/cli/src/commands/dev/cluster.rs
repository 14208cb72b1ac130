//! `aureole dev --nodes 3 --workers 2`: runs a cluster on this machine, with a process for each
//! node.
//!
//! Killed processes are not restarted, so that you can watch how the others react. Running the same
//! command again continues the same cluster.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_config::Config;
use aureole_node::mark_for_first_party;
use aureole_operator::init::{Plan, init_cluster};
use aureole_operator::private;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

use crate::arguments::{Dev, Settings};
use crate::context::Context;
use crate::{cache, print};

/// How long a process may take to be ready: parameters and keys may have to be made, and the first
/// coordinator of a new cluster waits up to a minute for the first-party plugins.
const START_PATIENCE: Duration = Duration::from_secs(120);

/// How long a process may take to stop, its running proofs included.
const STOP_PATIENCE: Duration = Duration::from_secs(40);

/// A cluster's files.
struct ClusterFiles {
    /// The configuration of each process, the coordinators' first.
    configs: Vec<PathBuf>,
    /// The coordinators' internal addresses.
    internal: Vec<String>,
    /// The folder of the administrator's certificate and key.
    admin: PathBuf,
}

/// A process of the cluster.
struct Part {
    name: String,
    log: PathBuf,
    url: Option<String>,
    metrics: Option<String>,
    midnight: Option<String>,
    process: Child,
}

/// Runs a cluster until SIGINT or SIGTERM.
pub(super) async fn run(context: &Context, nodes: u32, options: &Dev) -> anyhow::Result<ExitCode> {
    let (workers, settings) = (options.workers, &options.settings);
    ensure!(
        settings.config.is_none() && settings.listen.is_none(),
        "--nodes creates the configurations and chooses the ports itself: leave --config (or \
         AUREOLE_CONFIG) and --listen out"
    );
    let folder = settings.data_dir.as_deref();
    let folder = std::path::absolute(folder.unwrap_or(Path::new(".aureole-cluster")))?;
    let params = match &settings.params_dir {
        Some(params) => std::path::absolute(params)?,
        // The user's own folder has what was imported, and what will be.
        None if cache::usable(cache::imported_dir()).is_some() => {
            std::path::absolute(cache::params_dir()?)?
        }
        None => std::path::absolute(folder.join("params"))?,
    };
    let laid = match folder.join("ca.pem").exists() {
        true => laid_before(&folder, nodes, workers)?,
        false => lay(&folder, nodes, workers, params.clone())?,
    };
    private::folder(&folder, private::KEYS)?;
    private::folder(&laid.admin, private::KEYS)?;
    if let Some(first) = laid.configs.first() {
        mark_for_first_party(&Config::load(first)?, !options.no_plugins && workers > 0)?;
    }
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut asked = pin!(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    });
    let mut parts = Vec::new();
    // Wallets know one address, so the first gateway takes it.
    let mut midnight = settings.midnight;
    for config in &laid.configs {
        parts.push(start(config, &params, settings, midnight.take())?);
    }
    let ready = async {
        for part in &mut parts {
            part.ready().await?;
        }
        anyhow::Ok(())
    };
    let is_ready = tokio::select! {
        ready = ready => {
            ready?;
            true
        }
        () = &mut asked => false,
    };
    if is_ready {
        tell(context, &folder, &laid, &parts)?;
        asked.await;
    }
    let mut well = true;
    for part in &parts {
        part.send(Signal::TERM);
    }
    for part in &mut parts {
        well &= part.stopped().await;
    }
    Ok(if well {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Makes a new cluster.
fn lay(folder: &Path, nodes: u32, workers: u32, params: PathBuf) -> anyhow::Result<ClusterFiles> {
    let addresses = free_addresses(2 * nodes as usize)?;
    let (internal, http) = addresses.split_at(nodes as usize);
    let plan = Plan {
        coordinators: internal.iter().map(ToString::to_string).collect(),
        http: http.to_vec(),
        https: false,
        workers,
        enrol: false,
        origin: None,
        params_dir: Some(params),
    };
    let founded = init_cluster(folder, &plan)?;
    Ok(ClusterFiles {
        configs: [founded.coordinators, founded.workers].concat(),
        internal: plan.coordinators,
        admin: founded.admin,
    })
}

/// Finds the cluster that an earlier call made: it goes on with its data, at its addresses.
fn laid_before(folder: &Path, nodes: u32, workers: u32) -> anyhow::Result<ClusterFiles> {
    let configs = |role: &str| -> Vec<PathBuf> {
        let files = (1_u32..).map(|number| folder.join(format!("{role}-{number}/node.toml")));
        files.take_while(|file| file.exists()).collect()
    };
    let (coordinators, proving) = (configs("coordinator"), configs("worker"));
    ensure!(
        (coordinators.len(), proving.len()) == (nodes as usize, workers as usize),
        "{} has a cluster of --nodes {} --workers {}: start it with these, remove the folder, or \
         choose another one with --data-dir",
        folder.display(),
        coordinators.len(),
        proving.len()
    );
    let mut internal = Vec::new();
    for file in &coordinators {
        let cluster = Config::load(file)?.cluster;
        let own = cluster.id.map(|id| id.to_string());
        let own = own.and_then(|id| cluster.members.get(&id).cloned());
        internal.push(own.with_context(|| format!("{} has no address", file.display()))?);
    }
    Ok(ClusterFiles {
        configs: [coordinators, proving].concat(),
        internal,
        admin: folder.join("admin"),
    })
}

/// Free addresses on the loopback interface, with ports below those that systems give to outgoing connections:
/// one of these could take an address before its node does.
fn free_addresses(count: usize) -> anyhow::Result<Vec<SocketAddr>> {
    let ports = 15_000..32_000_u16;
    let random = getrandom::u32()? % u32::from(ports.end - ports.start);
    let free = ports.clone().skip(random as usize).chain(ports);
    let free = free.map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let free = free.filter(|address| TcpListener::bind(address).is_ok());
    let free: Vec<_> = free.take(count).collect();
    ensure!(
        free.len() == count,
        "could not find {count} free ports on {}",
        Ipv4Addr::LOCALHOST
    );
    Ok(free)
}

fn start(
    config: &Path,
    params: &Path,
    settings: &Settings,
    midnight: Option<SocketAddr>,
) -> anyhow::Result<Part> {
    let folder = config
        .parent()
        .context("a configuration without a folder")?;
    let name = folder
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned();
    let log = folder.join("log");
    let lines = std::fs::File::options()
        .create(true)
        .append(true)
        .open(&log)?;
    let mut command = Command::new(std::env::current_exe()?);
    let filter = settings.log.as_deref().unwrap_or("info,openraft=warn");
    command
        .args(["--output", "json", "serve", "--log", filter, "--config"])
        .arg(config)
        // What the environment says of these is meant for one process, and would count for each.
        .arg("--data-dir")
        .arg(folder)
        .arg("--params-dir")
        .arg(params)
        .env_remove("AUREOLE_ROLE")
        .env_remove("AUREOLE_BOOTSTRAP_KEY_FILE");
    if let Some(mut address) = settings.metrics_listen {
        address.set_port(0);
        command.args(["--metrics-listen", &address.to_string()]);
    }
    if let Some(endpoint) = &settings.traces_endpoint {
        command.args(["--traces-endpoint", endpoint]);
    }
    if let Some(address) = midnight {
        command.args(["--midnight", &address.to_string()]);
    }
    if settings.midnight_fetch {
        command.arg("--midnight-fetch");
    }
    if let Some(url) = &settings.midnight_fallback {
        command.env("AUREOLE_MIDNIGHT_FALLBACK", url);
    }
    if let Some(slots) = settings.slots {
        command.args(["--slots", &slots.to_string()]);
    }
    let process = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(lines)
        // Ctrl-C reaches this process alone, which passes it on.
        .process_group(0)
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("{name} could not be started"))?;
    Ok(Part {
        name,
        log,
        url: None,
        metrics: None,
        midnight: None,
        process,
    })
}

fn tell(
    context: &Context,
    folder: &Path,
    laid: &ClusterFiles,
    parts: &[Part],
) -> anyhow::Result<()> {
    let internal = |index: usize| laid.internal.get(index);
    let described = parts.iter().enumerate().map(|(index, part)| {
        json!({
            "name": part.name,
            "pid": part.process.id(),
            "url": part.url,
            "internal": internal(index),
            "metrics": part.metrics,
            "midnight": part.midnight,
        })
    });
    let ready = json!({
        "event": "ready",
        "folder": folder,
        "admin": laid.admin,
        "processes": described.collect::<Vec<Value>>(),
    });
    print::announcement(context.output, &ready, |_| greet(folder, laid, parts))
}

fn greet(folder: &Path, laid: &ClusterFiles, parts: &[Part]) {
    let internal = |index: usize| laid.internal.get(index);
    for (index, part) in parts.iter().enumerate() {
        let pid = part.process.id().unwrap_or_default();
        let (url, internal) = (part.url.as_deref().unwrap_or("-"), internal(index));
        let internal = internal.map_or("-", String::as_str);
        print::announce(format_args!(
            "{:<15} pid {pid:<8} {url:<24} internal {internal}",
            part.name
        ));
    }
    let (admin, first) = (laid.admin.display(), internal(0).map_or("", String::as_str));
    let url = parts.first().and_then(|part| part.url.as_deref());
    let url = url.unwrap_or_default();
    print::announce(format_args!(
        "  status:    aureole cluster status --coordinator {first} --admin {admin}"
    ));
    print::announce(format_args!(
        "  use it:    export AUREOLE_URL={url} AUREOLE_KEY_FILE={admin}/admin.key"
    ));
    if let Some(url) = parts.first().and_then(|part| part.midnight.as_ref()) {
        print::announce(format_args!("  Midnight:  {url} is the proof server"));
    }
    print::announce("  kill one:  kill -9 PID; the others continue without it");
    print::announce(format_args!("  logs:      {}/*/log", folder.display()));
    print::announce("  stop:      Ctrl-C; the same command continues this cluster");
}

// === impl Part ===

impl Part {
    /// Waits until the process says that it is ready.
    async fn ready(&mut self) -> anyhow::Result<()> {
        let stdout = self
            .process
            .stdout
            .take()
            .context("a process without output")?;
        let mut lines = BufReader::new(stdout).lines();
        let line = timeout(START_PATIENCE, lines.next_line()).await;
        let Ok(Ok(Some(line))) = line else {
            let log = self.log.display();
            bail!("{} did not become ready: see {log}", self.name);
        };
        let ready: Value = serde_json::from_str(&line)?;
        let text = |name: &str| ready.get(name).and_then(Value::as_str).map(str::to_owned);
        (self.url, self.metrics) = (text("url"), text("metrics"));
        self.midnight = text("midnight");
        Ok(())
    }

    fn send(&self, signal: Signal) {
        let pid = self
            .process
            .id()
            .and_then(|id| Pid::from_raw(i32::try_from(id).ok()?));
        if let Some(pid) = pid {
            // One that ended a moment ago needs no signal.
            let _ = kill_process(pid, signal);
        }
    }

    /// Waits until the process has ended; false if it had to be killed.
    async fn stopped(&mut self) -> bool {
        if timeout(STOP_PATIENCE, self.process.wait()).await.is_ok() {
            return true;
        }
        print::announce(format_args!(
            "killing {}: it did not stop in time",
            self.name
        ));
        let _ = self.process.kill().await;
        false
    }
}
