//! Prepares a gateway to be a proof server for Midnight.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::rest::{PluginRef, PluginState, Sharing};
use aureole_gateway::{Fallback, MidnightNode, Platform};
use aureole_ledger::Digest;
use aureole_relay::Relay;
use aureole_verbs::{Availability, Caller, GetPlugin, WantMidnightParams};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::StartError;
use crate::first_party::register_one;
use crate::midnight::{BUILT_IN, ZKIR, downloads::Downloads, fallback::HttpFallback, has_ledger_8};
use aureole_config::{Config, Midnight};
use aureole_desk::health::WORKERS;

/// The pause between two looks at a running download.
const DOWNLOAD_LOOK: Duration = Duration::from_millis(200);

/// The pause after the cluster failed to register the plugin.
const PAUSE: Duration = Duration::from_secs(5);

/// The running requests. A wallet cannot return to its task, so they end before any other part of the node stops.
#[derive(Debug)]
pub(super) struct Requests {
    running: TaskTracker,
    drain_time: Duration,
}

/// What the routes need of the node.
#[derive(Debug)]
struct Services {
    relay: Arc<Relay>,
    administrator: Caller,
    plugin: PluginRef,
    circuits: Downloads,
}

/// Opens the listener for wallets, if there is one.
pub(super) async fn bind(config: &Config) -> Result<Option<TcpListener>, StartError> {
    let Some(address) = config.midnight.listen else {
        return Ok(None);
    };
    let bound = super::acceptor::listen(address).await.map(Some);
    bound.map_err(|error| StartError::MidnightListen(address, error))
}

/// How a coordinator answers a gateway that wants parameters which the cluster lacks.
#[cfg(feature = "midnight")]
pub(super) fn params_source(config: &Config) -> impl Fn(u32) -> Availability + use<> {
    let downloads = Downloads::new(config, config.ceremony_dir());
    let is_forgeable = config.unsafe_setup;
    move |k| match is_forgeable {
        true => Availability::Present,
        false => downloads.params(k),
    }
}

/// Returns the settings of the routes if they are on, and starts to register their plugin and download their files.
pub(super) fn start(
    config: &Config,
    relay: &Arc<Relay>,
    administrator: Option<Caller>,
    requests: &Requests,
    stop: &CancellationToken,
) -> Result<Option<aureole_gateway::Midnight>, StartError> {
    let own = &config.midnight;
    let Some(administrator) = administrator.filter(|_| own.is_on()) else {
        return Ok(None);
    };
    if let Some(address) = own.listen.filter(|address| !address.ip().is_loopback()) {
        let lacks = if own.tls {
            "API keys"
        } else {
            "API keys or TLS"
        };
        tracing::warn!(%address, tenant = %own.tenant,
            "Midnight's listener is open to the network, without {lacks}: restrict who reaches it");
    }
    // By digest, so that no tenant's plugin of the same name gets the preimages.
    let plugin = PluginRef::Digest(*Digest::of(ZKIR).as_bytes());
    let default_dir = || config.params_dir().join(Midnight::CIRCUITS);
    let circuits_dir = own.circuits_dir.clone().unwrap_or_else(default_dir);
    let fallback = own.fallback.as_ref().map(|url| {
        tracing::warn!(server = ?url, "requests that Aureole cannot prove go to the fallback server, with their secrets");
        let server = HttpFallback::new(&url.0).map_err(StartError::MidnightFallback);
        server.map(|server| Fallback::new(Arc::new(server), config.data_dir.clone()))
    });
    let services = Arc::new(Services {
        relay: Arc::clone(relay),
        administrator,
        plugin: plugin.clone(),
        circuits: Downloads::new(config, circuits_dir.clone()),
    });
    let (done, registered) = watch::channel(false);
    let preparation = Arc::clone(&services).prepare(done);
    tokio::spawn(stop.clone().run_until_cancelled_owned(preparation));
    Ok(Some(aureole_gateway::Midnight {
        plugin,
        registered,
        node: services,
        fallback: fallback.transpose()?,
        requests: requests.running.clone(),
        circuits_dir,
        keep_proofs: own.keep_proofs,
        origins: own.origins.clone(),
        tenant: None,
    }))
}

// === impl Requests ===

impl Requests {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            running: TaskTracker::new(),
            drain_time: Duration::from_millis(config.midnight.drain_ms),
        }
    }

    /// Refuses new requests, and waits for the running ones.
    pub(super) async fn drain(&self) {
        self.running.close();
        if self.running.is_empty() {
            return;
        }
        tracing::info!(
            requests = self.running.len(),
            "stopping: waiting for Midnight's running requests"
        );
        if tokio::time::timeout(self.drain_time, self.running.wait())
            .await
            .is_err()
        {
            tracing::warn!(
                requests = self.running.len(),
                "midnight.drain_ms is over; the remaining requests fail"
            );
        }
    }
}

// === impl Services ===

impl Services {
    async fn prepare(self: Arc<Self>, done: watch::Sender<bool>) {
        if has_ledger_8(&self.circuits.folder).await {
            tracing::warn!(
                "the installed circuit for fees is that of Midnight's ledger 8; for a public network, run \
                 `aureole midnight install`"
            );
        }
        // The downloads run while the plugin is compiled.
        for circuit in BUILT_IN {
            self.circuits.circuit(circuit);
        }
        self.params(1).await;
        while !self.has_plugin().await
            && let Err(problem) = register_one(&*self.relay, &self.administrator, ZKIR).await
        {
            tracing::error!(%problem, "cannot register the plugin zkir, which Midnight's routes need");
            if problem.status() < 500 {
                break;
            }
            tokio::time::sleep(PAUSE).await;
        }
        done.send_replace(true);
    }

    async fn has_plugin(&self) -> bool {
        let platform: &dyn Platform = &*self.relay;
        let known = platform
            .perform(&self.administrator, GetPlugin::now(self.plugin.clone()))
            .await;
        known.is_ok_and(|it| it.state == PluginState::Ready && it.sharing == Some(Sharing::Public))
    }

    /// `None` without a leader.
    async fn params(&self, k: u32) -> Option<Availability> {
        self.relay.tell_leader(WantMidnightParams { k }).await.ok()
    }
}

#[async_trait]
impl MidnightNode for Services {
    async fn fetch_circuit(&self, name: &str) {
        let circuit = BUILT_IN.into_iter().find(|it| it.name == name);
        while circuit.is_some_and(|it| self.circuits.circuit(it) == Availability::Coming) {
            tokio::time::sleep(DOWNLOAD_LOOK).await;
        }
    }

    async fn fetch_params(&self, k: u8) -> bool {
        loop {
            match self.params(k.into()).await {
                Some(Availability::Coming) => tokio::time::sleep(DOWNLOAD_LOOK).await,
                ended => return ended == Some(Availability::Present),
            }
        }
    }

    async fn obstacle(&self) -> Option<&'static str> {
        let (params, has_plugin, health) =
            tokio::join!(self.params(1), self.has_plugin(), self.relay.health());
        let lacks_workers = health.checks.iter().any(|it| it.name == WORKERS && !it.ok);
        match params {
            Some(Availability::Coming) => Some(
                "Midnight's parameters are being downloaded; if this lasts, see the server's log",
            ),
            Some(Availability::Missing) => Some(
                "Midnight's parameters are missing; run `aureole params fetch 15 --ceremony midnight`",
            ),
            _ if !has_plugin => {
                Some("the plugin zkir is not registered; the server's log has the cause")
            }
            _ => lacks_workers.then_some("no worker takes tasks"),
        }
    }

    async fn version(&self) -> &'static str {
        match has_ledger_8(&self.circuits.folder).await {
            true => "8.1.3",
            false => "9.0.2",
        }
    }
}
