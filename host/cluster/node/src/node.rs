//! One process: a coordinator, a worker with its children, a gateway, or several of them.

mod acceptor;
mod bucket;
mod ceremony;
mod coordinator;
mod disk;
mod gateway;
mod midnight;
mod params;
mod runtimes;
mod settings;
mod verifying;
mod worker;

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use aureole_relay::{AuthCache, Coordinators, Relay};
use aureole_store::SharedBlobs;
use aureole_telemetry::Meters;
use aureole_worker::{
    ChildCommand, GpuSettings, ProversConfig, SandboxesConfig, Setup, Worker, cores,
};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use self::coordinator::Member;
use self::gateway::Listeners;
use crate::first_party::{self, Registration};
use crate::memory;
use crate::metrics::{self, Sources};
use aureole_authority::{
    AuthorityError, Identity, IdentityError, PemError, Role, Transport, TransportError, resolve,
};
use aureole_config::{Config, ConfigError, Founding, NodeRole};
use aureole_operator::certificates::{OwnCertificates, renewal::Renewal};
use aureole_operator::private;

/// How long a cluster's start waits for the first-party plugins. Two slow cores prepare them in a third of it.
const FIRST_PARTY_WAIT: Duration = Duration::from_secs(60);

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// A file or folder of the node cannot be used.
    #[error("{path} cannot be used")]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The system's error.
        #[source]
        source: io::Error,
    },
    /// The address cannot be listened on.
    #[error("cannot listen on {address}; is another node running? --listen takes another address")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The system's error.
        #[source]
        source: io::Error,
    },
    /// The address for Midnight's wallets cannot be listened on.
    #[error(
        "cannot listen on {0}; is another proof server running? --midnight takes another address"
    )]
    MidnightListen(SocketAddr, #[source] io::Error),
    /// The client for Midnight's own server cannot be set up.
    #[error("cannot set up the HTTP client for midnight.fallback")]
    MidnightFallback(#[source] io::Error),
    /// Connections between the cluster's processes cannot be set up.
    #[error("cannot set up connections between the cluster's processes")]
    Transport(#[from] TransportError),
    /// This process's certificate cannot be used.
    #[error("this process's certificate cannot be used")]
    Identity(#[from] IdentityError),
    /// The API's certificate or key cannot be used.
    #[error("cannot serve HTTPS with http.certificate_file and http.key_file")]
    Https(#[source] PemError),
    /// The TLS library refuses its settings.
    #[error("cannot set up TLS")]
    Tls(#[from] tokio_rustls::rustls::Error),
    /// The configuration cannot be used.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The authority's key, which signs certificates for join tokens, cannot be used.
    #[error("tls.enrol is true, but the authority's key cannot be used")]
    Authority(#[from] AuthorityError),
    /// The depot cannot be opened.
    #[error("cannot open the depot")]
    Depot(#[from] aureole_store::DepotError),
    /// The vault cannot be opened.
    #[error("cannot open the vault of input keys")]
    Vault(#[from] aureole_store::VaultError),
    /// The vault cannot be swept.
    #[error("cannot remove keys without a task from the vault of input keys")]
    Keys(#[from] aureole_coordinator::blobs::KeysError),
    /// The key that signs the log's checkpoints cannot be used.
    #[error("the key of the log of proofs cannot be used")]
    LogKey(#[from] aureole_operator::log_key::LogKeyError),
    /// The metrics cannot be registered.
    #[error("cannot register the metrics")]
    Meters(#[from] aureole_telemetry::MeterError),
    /// The archive cannot be opened.
    #[error("cannot open the archive")]
    Archive(#[from] aureole_store::ArchiveError),
    /// The file of certificate authorities for webhook receivers cannot be used.
    #[error("the file in webhooks.authorities cannot be used")]
    Webhooks(#[from] aureole_webhooks::TrustError),
    /// The coordinator does not start.
    #[error("cannot start the coordinator")]
    Coordinator(#[from] aureole_coordinator::StartError),
    /// The worker or the verifier does not start.
    #[error("cannot start the child processes")]
    Worker(#[from] aureole_worker::Error),
    /// The system refuses a new thread.
    #[error("cannot start a thread")]
    Thread(#[source] io::Error),
    /// The program cannot find its own executable, which child processes are started from.
    #[error("cannot find this program's executable, which child processes are started from")]
    Program(#[source] io::Error),
}

/// A running process of a cluster, or a whole node.
#[derive(Debug)]
pub struct Node {
    url: Option<String>,
    midnight_url: Option<String>,
    midnight_requests: midnight::Requests,
    member: Option<Member>,
    worker: Option<Worker>,
    metrics_addr: Option<SocketAddr>,
    metrics: Option<JoinHandle<()>>,
    gateway: Option<JoinHandle<()>>,
    /// `None` on a single node, whose requests wait for the plugins that they need.
    first_party: Option<Registration>,
    disk_hangs: Arc<AtomicBool>,
    gateway_stop: CancellationToken,
    stop: CancellationToken,
}

// === impl Node ===

impl Node {
    /// Starts the configured roles. When this returns, the node accepts requests.
    ///
    /// # Errors
    /// [`StartError`] names what could not be opened or started.
    pub async fn start(config: Config) -> Result<Self, StartError> {
        make_private(&config.data_dir)?;
        let auth_cache = match config.is(NodeRole::Gateway) {
            true => AuthCache::new(Some(config.bootstrap_key()?), config.tokens()?),
            false => AuthCache::default(),
        };
        let administrator = auth_cache.administrator();
        // Bind first: a second node with the same address must fail before it touches the folder.
        let listeners = Listeners::bind(&config).await?;
        let collector = match config.metrics.listen {
            Some(address) => Some(bind(address).await?),
            None => None,
        };
        let urls = listeners.as_ref().map(|it| it.urls(&config));
        let [url, midnight_url] = urls.unwrap_or_default();
        let metrics_addr = address_of(collector.as_ref());
        // Without a metrics listener, nothing is counted.
        let meters = match collector {
            Some(_) => Meters::new()?,
            None => Meters::default(),
        };
        let mut sources = Sources::new(meters.clone(), config.role_names());
        let transport = transport(&config)?.confined_to(&config.cluster.routes);
        resolve_coordinators(&config, &transport);
        let stop = CancellationToken::new();
        let api_certificate = listeners.as_ref().and_then(|it| it.certificate.clone());
        let certificates = Arc::new(OwnCertificates::new(&config, &transport, api_certificate)?);
        sources.certificates = Arc::clone(&certificates);
        tokio::spawn(
            stop.clone()
                .run_until_cancelled_owned(Arc::clone(&certificates).reload()),
        );
        let cache = config.cache.open()?;
        let speeds = aureole_coordinator::Speeds::default();
        disk::remove_abandoned_files(&config);
        let disk_hangs = disk::watch(&config, speeds.clone())?;
        sources.disk_hangs = Arc::clone(&disk_hangs);
        let mut member = match config.is(NodeRole::Coordinator) {
            true => {
                let cache = cache.clone();
                Some(
                    Member::start(
                        &config,
                        &transport,
                        cache,
                        &meters,
                        &disk_hangs,
                        speeds.clone(),
                        &stop,
                    )
                    .await?,
                )
            }
            false => None,
        };
        let coordinator = member.as_ref().map(|it| it.coordinator().clone());
        aureole_operator::denylist::start(&config, &transport, coordinator.clone(), &stop);
        let worker = match config.is(NodeRole::Worker) {
            true => {
                let counted = meters.worker();
                let (worker, source) =
                    worker::start(&config, &transport, member.as_mut(), counted, &disk_hangs)
                        .await?;
                if member.is_none() {
                    let timing = worker::watch_speed(source.monitor.clone(), speeds.clone());
                    tokio::spawn(stop.clone().run_until_cancelled_owned(timing));
                    sources.worker_speeds = Some(speeds);
                }
                sources.worker = Some(source);
                Some(worker)
            }
            false => None,
        };
        let local = match &member {
            Some(member) => Some(
                member
                    .open(&config, &transport, &certificates, &stop)
                    .await?,
            ),
            None => None,
        };
        let renewal = Renewal::new(&config, Arc::clone(&certificates), &transport, coordinator);
        tokio::spawn(stop.clone().run_until_cancelled_owned(renewal.run()));
        sources.member = member.as_ref().map(Member::source);
        let blobs = match (&member, &sources.worker) {
            (Some(member), _) => Some(member.blobs().clone()),
            (None, Some(worker)) => worker.blobs.clone().map(|remote| -> SharedBlobs { remote }),
            // A process that is only a gateway makes parameters when it needs them.
            (None, None) => None,
        };
        let gateway_stop = CancellationToken::new();
        let verifier = verifying::of_gateway(&config, local.as_ref(), meters.verify())?;
        let coordinators = match local {
            Some(local) => Coordinators::Local(local),
            None => Coordinators::Remote(config.cluster.coordinators.clone()),
        };
        let relay = Arc::new(Relay::new(
            coordinators,
            transport,
            auth_cache,
            cache.clone(),
            verifier,
            Box::new(move |checks| certificates.warn(checks)),
        ));
        if let (Some(member), false) = (&member, config.unsafe_setup) {
            let sharing = ceremony::CeremonySync {
                coordinator: member.coordinator().clone(),
                relay: relay.clone(),
                depot: member.blobs().clone(),
                folder: config.ceremony_dir(),
            };
            tokio::spawn(sharing.run(stop.clone()));
        }
        if listeners.is_some() {
            sources.platform = Some(relay.clone());
        }
        // Before the first request, which must find the plugins pending.
        let midnight_requests = midnight::Requests::new(&config);
        let midnight = midnight::start(
            &config,
            &relay,
            administrator.clone(),
            &midnight_requests,
            &stop,
        )?;
        let administrator = sources.platform.clone().zip(administrator);
        let pending = relay.first_party().clone();
        let first_party = first_party::register(&config, administrator, pending, &stop);
        let gateway = listeners.map(|listeners| {
            let settings = gateway::settings(&config, &meters, midnight);
            listeners.serve(&config, settings, &relay, cache, &gateway_stop)
        });
        if let Some(blobs) = blobs {
            params::make_missing(&config, blobs, first_party.clone(), &stop)?;
        }
        let metrics = collector
            .map(|collector| tokio::spawn(metrics::serve(collector, sources, stop.clone())));
        // Again, for the entries that the start has made.
        make_private(&config.data_dir)?;
        let authority =
            |url: &str| Some(tracing::field::display(url.split_once("//")?.1.to_owned()));
        tracing::info!(
            address = url.as_deref().and_then(authority),
            metrics = metrics_addr.map(tracing::field::display),
            midnight = midnight_url.as_deref().and_then(authority),
            data = %config.data_dir.display(),
            "the node is ready"
        );
        Ok(Self {
            url,
            midnight_url,
            midnight_requests,
            metrics_addr,
            member,
            worker,
            metrics,
            gateway,
            first_party: (config.cluster.founding != Founding::Alone).then_some(first_party),
            disk_hangs,
            gateway_stop,
            stop,
        })
    }

    /// The address of the metrics listener, if there is one.
    #[must_use]
    pub fn metrics_addr(&self) -> Option<SocketAddr> {
        self.metrics_addr
    }

    /// The URL for Midnight's wallets, if there is one.
    #[must_use]
    pub fn midnight_url(&self) -> Option<&str> {
        self.midnight_url.as_deref()
    }

    /// The URL of the API, if this process serves it.
    #[must_use]
    pub fn url(&self) -> Option<&str> {
        self.url.as_deref()
    }

    /// Waits up to a minute for a new cluster's first-party plugins, because its other gateways do not
    /// know that they are coming. The node keeps preparing them after the timeout.
    pub async fn first_party_ready(&self) {
        let Some(first_party) = self.first_party.clone() else {
            return;
        };
        let registered = tokio::time::timeout(FIRST_PARTY_WAIT, first_party);
        if registered.await.is_err() {
            tracing::warn!(
                "the first-party plugins are not ready yet; the node keeps preparing them"
            );
        }
    }

    /// Runs until asked to stop, then shuts down in order. Midnight's running requests finish first.
    /// Then new requests and leases stop.
    /// Running proofs finish, or are handed back after the drain timeout. The log is closed last.
    ///
    /// Returns the reason if the node stopped without being asked.
    pub async fn run_until(mut self, asked: impl Future<Output = ()>) -> Option<String> {
        let mut unasked = None;
        tokio::select! {
            () = asked => {}
            () = ended(self.gateway.as_mut()) => {
                tracing::error!("the gateway stopped unexpectedly; stopping the node");
                self.gateway = None;
                unasked = Some("the gateway stopped unexpectedly".to_owned());
            }
            reason = halted(self.member.as_ref()) => {
                tracing::error!(reason, "the coordinator stopped unexpectedly; stopping the node");
                unasked = Some(format!("the coordinator stopped unexpectedly: {reason}"));
            }
        }
        if unasked.is_none() {
            self.midnight_requests.drain().await;
        }
        tracing::info!("stopping: running tasks are finished or handed back");
        if let Some(member) = &self.member {
            member.quiesce().await;
        }
        self.gateway_stop.cancel();
        if let Some(worker) = self.worker {
            worker.drain().await;
        }
        if let Some(gateway) = self.gateway
            && let Err(error) = gateway.await
        {
            tracing::error!(%error, "the gateway did not shut down cleanly");
        }
        self.stop.cancel();
        if let Some(metrics) = self.metrics
            && let Err(error) = metrics.await
        {
            tracing::error!(%error, "the metrics listener did not shut down cleanly");
        }
        if let Some(member) = self.member {
            tokio::select! {
                () = member.stop() => {}
                // Whatever was acknowledged is on disk already.
                () = disk::until_hang(&self.disk_hangs) => {
                    return Some("the disk hangs, so the log was not closed".to_owned());
                }
            }
        }
        tracing::info!("stopped");
        unasked
    }
}

async fn ended(task: Option<&mut JoinHandle<()>>) {
    match task {
        Some(task) => drop(task.await),
        None => std::future::pending().await,
    }
}

async fn halted(member: Option<&Member>) -> String {
    match member {
        Some(member) => member.halted().await,
        None => std::future::pending().await,
    }
}

/// The transport to the cluster's other processes. A single node needs no certificate.
fn transport(config: &Config) -> Result<Transport, StartError> {
    let alone = config.is(NodeRole::Coordinator)
        && config.cluster.founding == Founding::Alone
        && config.cluster.listens()?.is_none();
    if alone || !config.tls.enabled {
        return Ok(Transport::Plain);
    }
    let role = match config.is(NodeRole::Coordinator) {
        true => Role::Coordinator,
        false if config.is(NodeRole::Gateway) => Role::Gateway,
        false => Role::Worker,
    };
    let identity = Identity::load(&config.tls_dir(), role)?;
    Ok(Transport::tls(identity))
}

/// Looks up all coordinators in the background, so that a change of leader finds their addresses known.
fn resolve_coordinators(config: &Config, transport: &Transport) {
    let cluster = &config.cluster;
    let addresses = cluster
        .members
        .values()
        .chain(&cluster.coordinators)
        .chain(&cluster.advertise);
    for endpoint in addresses.filter_map(|address| transport.endpoint(address).ok()) {
        tokio::spawn(async move { resolve(&endpoint).await });
    }
}

fn address_of(listener: Option<&TcpListener>) -> Option<SocketAddr> {
    listener.and_then(|listener| listener.local_addr().ok())
}

async fn bind(address: SocketAddr) -> Result<TcpListener, StartError> {
    let listen = |source| StartError::Listen { address, source };
    acceptor::listen(address).await.map_err(listen)
}

fn provers_config(config: &Config) -> Result<ProversConfig, StartError> {
    let command = ChildCommand::current().map_err(StartError::Program)?;
    let params_dir = config.params_dir();
    make_folder(&params_dir)?;
    let slots = config.worker.slots;
    let threads = match config.worker.threads {
        0 => (cores() / slots.max(1)).max(1),
        threads => threads,
    };
    let mut provers = ProversConfig::new(command, params_dir, threads);
    provers.size = match slots {
        // A long queue has a proof on each core, and one more task computes its witness or waits for its verdict.
        0 => cores().saturating_add(1).min(memory::slots_max()),
        slots => slots,
    };
    provers.shares_cores = slots == 0;
    provers.prover = config.worker.prover;
    let (gpus, code_dir) = (config.worker.gpus.clone(), config.data_dir.join("gpu-code"));
    provers.gpus = GpuSettings::new(gpus, config.worker.gpu_k_min, code_dir);
    provers.table_bytes = config.worker.table_bytes;
    provers.key_cache_bytes = config.worker.key_cache_bytes;
    provers.hang_timeout = config.limits.hang_timeout();
    provers.limits.k_max = config.limits.k_max;
    provers.limits.large_key_cells = config.limits.large_key_cells;
    provers.keys_dir = config.data_dir.join("proving-keys");
    provers.key_files_bytes = config.worker.key_files_bytes;
    provers.ceremony_dir = config.ceremony_dir();
    if config.unsafe_setup {
        provers.setup = Setup::Unsafe;
    }
    Ok(provers.within(memory::of_provers(config)))
}

fn sandboxes_config(config: &Config, provers: &ProversConfig) -> SandboxesConfig {
    let code_dir = config.data_dir.join("code");
    let call_time = Duration::from_millis(config.limits.plugin_cpu_ms);
    let mut sandboxes = SandboxesConfig::new(provers.command.clone(), code_dir);
    sandboxes.hang_timeout = provers.hang_timeout;
    sandboxes
        .with_call_time(call_time)
        .within(provers.limits.memory_bytes)
}

fn make_private(path: &Path) -> Result<(), StartError> {
    private::folder(path, private::NODE).map_err(|source| StartError::File {
        path: path.to_owned(),
        source,
    })
}

fn make_folder(path: &Path) -> Result<(), StartError> {
    std::fs::create_dir_all(path).map_err(|source| StartError::File {
        path: path.to_owned(),
        source,
    })
}
