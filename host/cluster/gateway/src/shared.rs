//! The state shared by all requests: the platform, the settings and the budgets.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use aureole_api::{Problem, rest::Plugin};
use aureole_ledger::TenantId;
use aureole_verbs::{Caller, GetPlugin, Perform, Verb};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::{
    Config, Limiter, Platform, budget::Budget, page_files::PageFiles, shares::Shares,
    tenant_connections::TenantConnections, watch::Hub,
};

/// Cheap to clone; clones share everything.
#[derive(Clone)]
pub(crate) struct Shared {
    pub(crate) platform: Arc<dyn Platform>,
    pub(crate) config: Arc<Config>,
    /// The memory budget for request bodies.
    pub(crate) bodies: Budget,
    /// The rate limiter.
    pub(crate) limiter: Arc<dyn Limiter>,
    /// The number of active requests of each tenant.
    pub(crate) tenant_requests: Shares<TenantId>,
    /// The connections that each tenant keeps busy.
    pub(crate) tenant_connections: TenantConnections,
    /// The free request slots.
    pub(crate) requests: Arc<Semaphore>,
    /// The tasks that are watched.
    pub(crate) hub: Hub,
    pub(crate) prove_page: Arc<OnceLock<PageFiles>>,
    pub(crate) stopping: CancellationToken,
}

// === impl Shared ===

impl Shared {
    pub(crate) fn new(
        platform: Arc<dyn Platform>,
        limiter: Arc<dyn Limiter>,
        config: Config,
        stopping: CancellationToken,
    ) -> Self {
        Self {
            platform,
            limiter,
            tenant_requests: Shares::default(),
            tenant_connections: TenantConnections::new(&config),
            bodies: Budget::new(config.json_in_flight_max),
            requests: Arc::new(Semaphore::new(config.requests_max as usize)),
            hub: Hub::new(config.watchers_max),
            prove_page: Arc::default(),
            config: Arc::new(config),
            stopping,
        }
    }

    /// Waits for the inspection of a plugin that was just uploaded, and returns the plugin as it is then.
    pub(crate) async fn inspected(
        &self,
        caller: &Caller,
        plugin: Plugin,
        wait: Duration,
    ) -> Result<Plugin, Problem> {
        match plugin.exact() {
            Some(exact) if !plugin.is_settled() && !wait.is_zero() => {
                let verb = GetPlugin {
                    plugin: exact,
                    wait,
                };
                self.perform(caller, verb).await
            }
            _ => Ok(plugin),
        }
    }

    /// Performs a verb. If the gateway stops while the verb waits, it is performed again without a
    /// wait, so the client gets the current state instead of a broken connection.
    pub(crate) async fn perform<V: Verb>(
        &self,
        caller: &Caller,
        mut verb: V,
    ) -> Result<V::Answer, Problem>
    where
        dyn Platform: Perform<V>,
    {
        if verb.wait().is_none_or(|wait| wait.is_zero()) {
            return self.platform.perform(caller, verb).await;
        }
        let mut at_once = verb.clone();
        if let Some(wait) = at_once.wait() {
            *wait = Duration::ZERO;
        }
        tokio::select! {
            biased;
            answer = self.platform.perform(caller, verb) => answer,
            () = self.stopping.cancelled() => self.platform.perform(caller, at_once).await,
        }
    }
}
