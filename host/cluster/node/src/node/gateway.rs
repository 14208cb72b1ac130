//! The gateway role of a process: its listeners with their TLS, and its limits.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use aureole_gateway::limits::json_in_flight_within;
use aureole_gateway::{Limiter, MemoryLimiter, Rates};
use aureole_relay::Relay;
use aureole_store::Cache;
use aureole_telemetry::Meters;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_rustls::rustls::ServerConfig;
use tokio_util::sync::CancellationToken;

use super::{StartError, address_of, bind, midnight};
use crate::descriptors;
use crate::first_party;
use crate::memory;
use crate::rates::SharedLimiter;
use aureole_authority::ApiCertificate;
use aureole_config::{Config, NodeRole};

/// The listeners of a gateway, before it serves them.
pub(super) struct Listeners {
    api: TcpListener,
    wallets: Option<TcpListener>,
    /// Set if either listener has TLS.
    pub(super) certificate: Option<Arc<ApiCertificate>>,
    tls: Option<Arc<ServerConfig>>,
}

// === impl Listeners ===

impl Listeners {
    /// Opens the listeners, if the process is a gateway.
    pub(super) async fn bind(config: &Config) -> Result<Option<Self>, StartError> {
        if !config.is(NodeRole::Gateway) {
            return Ok(None);
        }
        let http = &config.http;
        let has_tls = http.has_tls() || (config.midnight.tls && config.midnight.listen.is_some());
        let certificate = has_tls.then(|| ApiCertificate::open(config.api_files()));
        let certificate = certificate
            .transpose()
            .map_err(StartError::Https)?
            .map(Arc::new);
        match certificate.as_ref().map(|it| it.check_dates()) {
            // The other roles keep the quorum and the proofs going, and the API takes new files without a restart.
            Some(Err(error)) if config.roles.len() > 1 => {
                tracing::error!(%error, "clients will refuse the API's certificate");
            }
            Some(checked) => checked.map_err(StartError::Https)?,
            None => {}
        }
        let tls = certificate
            .clone()
            .map(ApiCertificate::server)
            .transpose()?;
        let is_exposed = !http.listen.ip().to_canonical().is_loopback();
        if is_exposed && !http.has_tls() && http.trusted_proxies.is_empty() {
            tracing::warn!(address = %http.listen,
                "the API has no TLS, so keys and private inputs cross the network in the clear: set \
                 http.tls, or name the proxy that adds TLS in http.trusted_proxies");
        }
        Ok(Some(Self {
            api: bind(http.listen).await?,
            wallets: midnight::bind(config).await?,
            certificate,
            tls: tls.map(Arc::new),
        }))
    }

    /// The URLs of the API and of Midnight's listener.
    pub(super) fn urls(&self, config: &Config) -> [Option<String>; 2] {
        let api = (Some(&self.api), config.http.has_tls());
        [api, (self.wallets.as_ref(), config.midnight.tls)].map(|(listener, has_tls)| {
            let scheme = if has_tls { "https" } else { "http" };
            Some(format!("{scheme}://{}", address_of(listener)?))
        })
    }

    /// Serves the API, and Midnight's wallets as one tenant, until `stop` is cancelled.
    pub(super) fn serve(
        self,
        config: &Config,
        mut settings: aureole_gateway::Config,
        relay: &Arc<Relay>,
        cache: Option<Cache>,
        stop: &CancellationToken,
    ) -> JoinHandle<()> {
        let limiter = limiter(config, cache);
        let serve = |listener, mut settings: aureole_gateway::Config, has_tls: bool| {
            settings.tls = self.tls.clone().filter(|_| has_tls);
            let stopped = stop.clone().cancelled_owned();
            aureole_gateway::serve(listener, relay.clone(), limiter.clone(), settings, stopped)
        };
        let mut served = vec![serve(self.api, settings.clone(), config.http.has_tls())];
        if let (Some(listener), Some(midnight)) = (self.wallets, &mut settings.midnight) {
            midnight.tenant = Some(config.midnight.tenant.clone());
            served.push(serve(listener, settings, config.midnight.tls));
        }
        tokio::spawn(async {
            futures::future::join_all(served).await;
        })
    }
}

pub(super) fn settings(
    config: &Config,
    meters: &Meters,
    midnight: Option<aureole_gateway::Midnight>,
) -> aureole_gateway::Config {
    let ordinary = aureole_gateway::Config::default();
    let listeners = 1 + u32::from(config.midnight.listen.is_some());
    let connections =
        descriptors::connections("http", listeners * ordinary.connections_max).div_ceil(listeners);
    aureole_gateway::Config {
        midnight,
        json_in_flight_max: json_in_flight_within(memory::of_bodies(config) / u64::from(listeners)),
        connections_max: connections,
        connections_of_address_max: (connections / 2).max(1),
        trusted_proxies: config.http.trusted_proxies.clone(),
        origins: config.http.origins.clone(),
        first_party: first_party::all,
        idle_timeout: Duration::from_millis(config.http.idle_ms),
        meters: meters.http(),
        tenant_requests_max: match config.access.tenant_requests {
            0 => u32::MAX,
            most => most,
        },
        ..ordinary
    }
}

fn limiter(config: &Config, cache: Option<Cache>) -> Arc<dyn Limiter> {
    let rates = Rates {
        tenant: NonZeroU32::new(config.access.tenant_rate),
        key: NonZeroU32::new(config.access.key_rate),
    };
    match cache {
        Some(cache) => Arc::new(SharedLimiter::new(cache, rates)),
        None => Arc::new(MemoryLimiter::new(rates)),
    }
}
