//! A whole cluster under test: real processes on loopback ports, or on hosts of a [`Net`].
//!
//! Coordinators, which are gateways too, are `c1`, `c2`, ...; workers `w1`, `w2`, ...
//! Each has a folder, a log and a configuration file of its own, as on machines of their own.

mod arrivals;
mod audit;
mod config;
mod gateways;
mod leftovers;
mod members;
mod offer;
mod power;
mod provers;
mod server;
mod slowed;
mod status;
mod store;
mod traffic;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_receipts::VerifierKey;
use aureole_servers::Minio;
use tempfile::TempDir;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::net::Net;
use crate::place::{binary, plugin};
use crate::wait::eventually;

pub use arrivals::Arrivals;
pub use audit::Verdict;
pub use server::Server;
pub use slowed::{Part, SlowCluster};
pub use status::Status;
pub use store::Store;
pub use traffic::{Acknowledged, Recorded, Traffic, TrafficProfile};

/// How long an inspection may take while other tests use the processors.
const REQUEST_WAIT: Duration = Duration::from_secs(240);

/// Where coordinators that have a host of their own listen for each other.
pub(crate) const INTERNAL_PORT: u16 = 7400;

/// Where their gateways answer.
const REST_PORT: u16 = 8080;

/// Clusters at a time in one process. Most of a story is waiting for elections, leases and pauses, so
/// two share a machine of two cores; more would only slow each other down.
const AT_A_TIME: u32 = 2;

static TURNS: Semaphore = Semaphore::const_new(AT_A_TIME as usize);

/// What a cluster is made of.
#[derive(Clone, Debug)]
pub struct Layout {
    /// Coordinators, each with a gateway.
    pub coordinators: u8,
    /// Workers.
    pub workers: u8,
    /// Proofs that a worker makes at a time.
    pub slots: u32,
    /// Threads of a proof.
    pub threads: u32,
    /// Whether each process has a host of its own, so that links can be cut; needs root.
    pub network: bool,
    /// Whether disks and clocks can be made wrong.
    pub faults: bool,
    /// How long a lease lasts without a heartbeat.
    pub lease_ms: u64,
    /// The time between a leader's heartbeats; the program's default unless given.
    pub heartbeat_ms: Option<u64>,
    /// How long a worker that stops lets its proofs finish, before it hands them back.
    pub drain_ms: u64,
    /// After how long a disk or a child counts as hanging; the program's default unless given.
    pub hang_ms: Option<u64>,
    /// Which log lines they write.
    pub log: &'static str,
    /// Whether each process tells its figures and its health; not on hosts of their own.
    pub metrics: bool,
    /// Sections added to each coordinator's configuration, such as its `[archive]`.
    pub services: String,
    /// Whether no other cluster of this process may run meanwhile, because something is timed.
    pub alone: bool,
    /// Whether it may run beside any number of other clusters, because its test limits them.
    pub side_by_side: bool,
    /// Which executable founds the cluster and runs at first; this build's unless given.
    pub program: Option<PathBuf>,
    /// Whether the coordinators have the loopback addresses `127.64.65.1`, `127.64.65.2` and so on, so
    /// that what they store can be opened again under the same ones. Linux only, one cluster at a time.
    pub lasting: bool,
    /// Whether each process has a folder of its own for a ceremony's parameters.
    pub own_ceremony: bool,
    /// Whether workers prove with stock halo2, for stories that need a proof to take seconds.
    pub slow_prover: bool,
    /// Whether provers make tables of fixed bases.
    pub tables: bool,
    /// Entries of the Raft log between snapshots; the program's default unless given.
    pub snapshot_entries: Option<u32>,
    /// Where blobs are kept; `AUREOLE_TEST_STORE` sets the default.
    pub store: Store,
}

/// A running cluster. Dropped, its processes are killed and its folders removed.
#[derive(Debug)]
pub struct Cluster {
    servers: BTreeMap<String, Server>,
    minio: Option<Minio>,
    net: Option<Net>,
    layout: Layout,
    /// Coordinators that the next healing gives back to the group, each with an empty disk.
    outside: BTreeSet<String>,
    /// The keys that its log of proofs got by restores.
    restored_keys: Vec<VerifierKey>,
    folder: TempDir,
    /// Says that the folder is of a test that runs.
    _held: File,
    _turn: SemaphorePermit<'static>,
}

// === impl Layout ===

impl Default for Layout {
    fn default() -> Self {
        Self {
            coordinators: 3,
            workers: 2,
            slots: 1,
            threads: 1,
            network: false,
            faults: false,
            lease_ms: 10_000,
            heartbeat_ms: None,
            drain_ms: 20_000,
            hang_ms: None,
            log: "info,openraft=warn",
            metrics: false,
            services: String::new(),
            alone: false,
            side_by_side: false,
            program: None,
            lasting: false,
            own_ceremony: false,
            slow_prover: false,
            tables: true,
            snapshot_entries: None,
            store: Store::from_environment(),
        }
    }
}

// === impl Cluster ===

impl Cluster {
    /// Starts a cluster and waits until it takes work.
    ///
    /// # Errors
    /// When it is not built, or does not take work in time; the logs' ends are in the error.
    pub async fn start(layout: Layout) -> anyhow::Result<Self> {
        Self::start_over(layout, |_| Ok(())).await
    }

    /// Starts a cluster over what `put` puts into its folder, where configurations and certificates of a
    /// new one stand already.
    ///
    /// # Errors
    /// As [`Cluster::start`], and when `put` fails.
    pub async fn start_over(
        layout: Layout,
        put: impl FnOnce(&Path) -> anyhow::Result<()>,
    ) -> anyhow::Result<Self> {
        let turns = if layout.alone {
            AT_A_TIME
        } else {
            u32::from(!layout.side_by_side)
        };
        let turn = TURNS.acquire_many(turns).await?;
        leftovers::sweep(&std::env::temp_dir())?;
        let folder = tempfile::Builder::new()
            .prefix(leftovers::PREFIX)
            .tempdir()?;
        let held = leftovers::hold(folder.path())?;
        let hosts = layout.coordinators + layout.workers;
        let net = layout.network.then(|| Net::new(hosts)).transpose()?;
        let servers = config::servers(&layout, net.as_ref(), folder.path())?;
        let minio = store::start(&layout, net.as_ref(), &servers)?;
        put(folder.path())?;
        let mut cluster = Self {
            servers,
            minio,
            net,
            layout,
            outside: BTreeSet::new(),
            restored_keys: Vec::new(),
            folder,
            _held: held,
            _turn: turn,
        };
        for name in cluster.names() {
            cluster.start_server(&name)?;
        }
        let started = async {
            cluster.ready().await?;
            cluster.uses_its_store().await
        };
        match started.await {
            Ok(()) => Ok(cluster),
            Err(error) => Err(error.context(cluster.shown_logs())),
        }
    }

    /// Starts a cluster and uploads first-party plugins.
    ///
    /// # Errors
    /// As [`Cluster::start`], and when a plugin is refused.
    pub async fn with_plugins(layout: Layout, names: &[&str]) -> anyhow::Result<Self> {
        let cluster = Self::start(layout).await?;
        for name in names {
            cluster.upload(plugin(name)?).await?;
        }
        Ok(cluster)
    }

    /// Uploads a component and waits until it is ready.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn upload(&self, component: Vec<u8>) -> anyhow::Result<()> {
        let client = self.client("c1")?;
        let (plugin, _) = client
            .upload_plugin(component.into(), REQUEST_WAIT, |_, _| {})
            .await?;
        ensure!(
            plugin.is_settled(),
            "{} is still being inspected",
            plugin.label()
        );
        Ok(())
    }

    /// Makes the audit trust the key that the log of proofs got by a restore.
    pub fn trust(&mut self, key: VerifierKey) {
        self.restored_keys.push(key);
    }

    /// What it is made of.
    #[must_use]
    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// The names of all processes.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        self.servers.keys().cloned().collect()
    }

    /// The coordinators' names.
    #[must_use]
    pub fn coordinators(&self) -> Vec<String> {
        (1..=self.layout.coordinators)
            .map(|id| format!("c{id}"))
            .collect()
    }

    /// The workers' names.
    #[must_use]
    pub fn workers(&self) -> Vec<String> {
        (1..=self.layout.workers)
            .map(|id| format!("w{id}"))
            .collect()
    }

    /// One process.
    ///
    /// # Errors
    /// When there is none of that name.
    pub fn server(&self, name: &str) -> anyhow::Result<&Server> {
        let server = self.servers.get(name);
        server.with_context(|| format!("the cluster has no {name}"))
    }

    /// One process, to kill or stop.
    ///
    /// # Errors
    /// When there is none of that name.
    pub fn server_mut(&mut self, name: &str) -> anyhow::Result<&mut Server> {
        let server = self.servers.get_mut(name);
        server.with_context(|| format!("the cluster has no {name}"))
    }

    /// Starts a process that does not run, with the folder that it had.
    ///
    /// # Errors
    /// When it runs already or cannot be started.
    pub fn start_server(&mut self, name: &str) -> anyhow::Result<()> {
        let server = self.servers.get_mut(name);
        let server = server.with_context(|| format!("the cluster has no {name}"))?;
        server.start(self.net.as_ref())
    }

    /// Its hosts' network.
    ///
    /// # Errors
    /// When it was started without.
    pub fn net(&mut self) -> anyhow::Result<&mut Net> {
        self.net
            .as_mut()
            .context("this cluster was started without a network of its own")
    }

    /// A process's host in the network.
    ///
    /// # Errors
    /// When it was started without.
    pub fn host(&self, name: &str) -> anyhow::Result<u8> {
        self.server(name)?
            .host
            .context("this cluster was started without a network of its own")
    }

    /// Where a coordinator's gateway answers.
    ///
    /// # Errors
    /// When it has no gateway.
    pub fn url(&self, name: &str) -> anyhow::Result<&str> {
        let url = self.server(name)?.url.as_deref();
        url.with_context(|| format!("{name} has no gateway"))
    }

    /// Where all gateways answer.
    #[must_use]
    pub fn urls(&self) -> Vec<String> {
        self.servers
            .values()
            .filter_map(|server| server.url.clone())
            .collect()
    }

    /// Where a process tells its figures and its health.
    ///
    /// # Errors
    /// When the cluster was started without.
    pub fn metrics(&self, name: &str) -> anyhow::Result<&str> {
        let url = self.server(name)?.metrics.as_deref();
        url.with_context(|| format!("{name} tells no figures"))
    }

    /// A client of one gateway.
    ///
    /// # Errors
    /// When it has no gateway.
    pub fn client(&self, name: &str) -> anyhow::Result<Client> {
        crate::client(self.url(name)?)
    }

    /// Waits until every gateway that runs takes work.
    ///
    /// # Errors
    /// When one does not in time, or a coordinator has ended whose disk refused nothing.
    pub async fn ready(&mut self) -> anyhow::Result<()> {
        self.ready_after(BTreeSet::new()).await
    }

    /// The same, of a cluster in which some may be about to end by themselves, as they do when their
    /// disk is full or fails: each is started again, once, and those that were already never.
    async fn ready_after(&mut self, mut restarted: BTreeSet<String>) -> anyhow::Result<()> {
        for name in self.coordinators() {
            if !self.server(&name)?.runs() {
                continue;
            }
            let client = self.client(&name)?;
            let mut told;
            let waiting = format!("{name} to take work");
            let start = std::time::Instant::now();
            loop {
                if self.ended_by_its_disk(&name)? {
                    ensure!(restarted.insert(name.clone()), "{name} ended once more");
                    self.start_server(&name)?;
                }
                match client.ready().await {
                    Ok(health) if health.ready => break,
                    Ok(health) => told = format!("{:?}", health.checks),
                    Err(error) => told = format!("{error:#}"),
                }
                ensure!(
                    start.elapsed() < crate::PATIENCE,
                    "waited for {waiting}, in vain: {told}"
                );
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
        Ok(())
    }

    /// Whether a process that ran has ended since, as it may when its disk refused something.
    ///
    /// # Errors
    /// When it has ended without that reason, or otherwise than by itself.
    fn ended_by_its_disk(&mut self, name: &str) -> anyhow::Result<bool> {
        let server = self.server_mut(name)?;
        let Some(status) = server.exited()? else {
            return Ok(false);
        };
        let may = server.may_end_by_itself()?;
        ensure!(may && status.code().is_some(), "{name} ended with {status}");
        Ok(true)
    }

    /// Who leads, as a majority says. A killed leader does not count, although its followers name it
    /// until they miss its heartbeats.
    ///
    /// # Errors
    /// When no leader is elected in time.
    pub async fn leader(&self) -> anyhow::Result<String> {
        eventually("somebody to lead", || async {
            let mut votes = BTreeMap::<u64, usize>::new();
            for name in self.coordinators() {
                if let Ok(status) = self.status(&name)
                    && let Some(leader) = status.leader
                {
                    *votes.entry(leader).or_default() += 1;
                }
            }
            let members = usize::from(self.layout.coordinators).saturating_sub(self.outside.len());
            let majority = members / 2 + 1;
            let leader = votes.into_iter().find(|(_, votes)| *votes >= majority);
            let leader = leader.map(|(id, _)| format!("c{id}"));
            Ok(leader.filter(|name| self.server(name).is_ok_and(Server::runs)))
        })
        .await
    }

    /// A coordinator that does not lead.
    ///
    /// # Errors
    /// As [`Cluster::leader`].
    pub async fn follower(&self) -> anyhow::Result<String> {
        let leader = self.leader().await?;
        let followers = self.coordinators();
        let mut followers = followers.into_iter().filter(|name| *name != leader);
        followers.next().context("the leader is alone")
    }

    /// The group as one coordinator sees it.
    ///
    /// # Errors
    /// When it does not answer.
    pub fn status(&self, name: &str) -> anyhow::Result<Status> {
        status::ask(self.server(name)?)
    }

    /// Runs a command of the binary against one gateway.
    ///
    /// # Errors
    /// When it fails, with what it said.
    pub fn run(&self, name: &str, arguments: &[&str]) -> anyhow::Result<String> {
        let mut command = Command::new(binary()?);
        command
            .args(arguments)
            .args(["--url", self.url(name)?])
            .env("AUREOLE_KEY", crate::KEY);
        output(&mut command)
    }

    /// Ends every fault, starts who does not run, waits until all take work again, and gives back to the
    /// group who was lost with its disk ([`Cluster::lose`]) or removed ([`Cluster::remove`]).
    ///
    /// # Errors
    /// When one does not in time, or a process has ended by itself whose disk refused nothing since
    /// the last healing.
    pub async fn heal(&mut self) -> anyhow::Result<()> {
        if let Some(net) = &mut self.net {
            net.heal()?;
        }
        let mut restarted = BTreeSet::new();
        for name in self.names() {
            let server = self.server(&name)?;
            if let Ok(faults) = server.faults() {
                faults.heal()?;
            }
            if self.outside.contains(&name) {
                self.lose(&name)?;
                continue;
            }
            if server.runs() {
                if self.ended_by_its_disk(&name)? {
                    restarted.insert(name.clone());
                } else {
                    self.server(&name)?.resume()?;
                }
            }
            if !self.server(&name)?.runs() {
                self.start_server(&name)?;
            }
        }
        if let Err(error) = self.ready_after(restarted).await {
            return Err(error.context(self.shown_logs()));
        }
        for name in self.outside.clone() {
            self.replace(&name).await?;
        }
        self.servers
            .values_mut()
            .try_for_each(Server::forget_refusals)
    }

    /// Gives the links between all coordinators this round trip, until the next healing.
    ///
    /// # Errors
    /// As [`Net::delay`].
    pub fn delay_coordinators(
        &mut self,
        round_trip: Duration,
        random: &mut crate::Random,
    ) -> anyhow::Result<()> {
        let names = self.coordinators();
        for (at, one) in names.iter().enumerate() {
            for other in names.iter().take(at) {
                let (one, other) = (self.host(one)?, self.host(other)?);
                self.net()?
                    .delay(one, other, round_trip / 2, round_trip / 20, random.fork())?;
            }
        }
        Ok(())
    }

    /// The folder of a shared file, for people.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The ends of all logs.
    #[must_use]
    pub fn shown_logs(&self) -> String {
        let logs: Vec<String> = self.servers.values().map(Server::shown_log).collect();
        logs.join("\n\n")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.shown_logs());
        }
        // Processes end before their folders go.
        self.servers.clear();
        // Thousands of small synced files take seconds to remove. Do not wait for that: the next
        // story begins, and the removal outlives this process.
        let removal = Command::new("rm")
            .arg("-rf")
            .arg(self.folder.path())
            .spawn();
        self.folder.disable_cleanup(removal.is_ok());
    }
}

/// Runs a command and returns what it printed.
fn output(command: &mut Command) -> anyhow::Result<String> {
    let output = command.output()?;
    ensure!(
        output.status.success(),
        "{command:?} ended with {}: {}{}",
        output.status,
        String::from_utf8_lossy(&output.stderr),
        String::from_utf8_lossy(&output.stdout)
    );
    Ok(String::from_utf8(output.stdout)?)
}

/// A path as configuration has it.
fn quoted(path: &Path) -> String {
    format!("{:?}", path.display().to_string())
}
