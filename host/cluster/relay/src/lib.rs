//! The relay: sends the gateway's verbs to the leader's desk.
//!
//! ```text
//!            this member leads:    linearizable? ──▸ its desk
//! gateway ──▸ relay
//!            another member leads: Desk.Call, Desk.Upload, Desk.Fetch ──▸ linearizable? ──▸ its desk
//! ```
//!
//! Every answer comes from a leader that a majority confirmed after the request arrived, so it is
//! never stale. Without a majority the answer is `node.no_leader`.
//!
//! Every verb is idempotent: registrations and cancels by nature, a submission because the gateway
//! chooses the task's id before the first try. So if the leader is lost during a request, the relay
//! retries at the next leader, and a long wait continues there. The caller gets an answer in time
//! even if the network fails: see `retries`.

mod auth_cache;
mod circuit_files;
mod error;
mod first_party;
mod leader;
mod local;
mod perform;
mod probe;
mod remote;
mod retries;
mod service;
mod task_cache;
#[cfg(test)]
mod tests;
mod tokens;
mod unknown_keys;
mod verifying;

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::{Problem, rest};
use aureole_authority::Transport;
use aureole_desk::health;
use aureole_gateway::Platform;
use aureole_protocol::leader::LeaderSearch;
use aureole_store::Cache;
use aureole_verbs::{Caller, KeyHash};

pub use auth_cache::AuthCache;
pub use circuit_files::CircuitFiles;
pub use first_party::{Component, Pending};
pub use local::Local;
pub use remote::BYTES_HEADER;
pub use service::DeskService;
pub use tokens::{Grants, TenantRule, Tokens};
pub use verifying::GatewayVerifier;

use self::probe::LeaderProbe;
use self::remote::Remote;
use self::task_cache::TaskCache;

/// How a relay finds the leader.
#[derive(Debug)]
pub enum Coordinators {
    /// This process has a coordinator, which knows the leader.
    Local(Local),
    /// The relay searches for the leader at these addresses.
    Remote(Vec<String>),
}

/// Adds this process's own warnings to its health checks.
pub type AddWarnings = Box<dyn Fn(&mut Vec<rest::Check>) + Send + Sync>;

/// Sends the gateway's verbs to the leader.
pub struct Relay {
    local: Option<Local>,
    remote: Remote,
    probe: LeaderProbe,
    task_cache: TaskCache,
    auth_cache: AuthCache,
    first_party: Pending,
    /// Set if this process verifies its callers' proofs.
    verifier: Option<GatewayVerifier>,
    add_warnings: AddWarnings,
}

// === impl Relay ===

impl Relay {
    /// Creates a relay. With a `cache` it serves finished tasks from there, and with a `verifier` it
    /// verifies its callers' proofs.
    #[must_use]
    pub fn new(
        coordinators: Coordinators,
        transport: Transport,
        auth_cache: AuthCache,
        cache: Option<Cache>,
        verifier: Option<GatewayVerifier>,
        add_warnings: AddWarnings,
    ) -> Self {
        let (local, addresses) = match coordinators {
            Coordinators::Local(local) => (Some(local), Vec::new()),
            Coordinators::Remote(addresses) => (None, addresses),
        };
        Self {
            local,
            remote: Remote::new(transport, LeaderSearch::new(addresses)),
            probe: LeaderProbe::default(),
            task_cache: TaskCache::new(cache),
            auth_cache,
            first_party: Pending::default(),
            verifier,
            add_warnings,
        }
    }

    /// The first-party plugins that this process has yet to register.
    pub fn first_party(&self) -> &Pending {
        &self.first_party
    }

    /// The desk of this process, if it has one.
    fn local(&self) -> Option<&Local> {
        self.local.as_ref()
    }
}

#[async_trait]
impl Platform for Relay {
    async fn authenticate(&self, key: &KeyHash, client: IpAddr) -> Result<Option<Caller>, Problem> {
        self.caller_of_key(key, client).await
    }

    async fn authenticate_token(&self, token: &str) -> Result<Option<(Caller, Duration)>, Problem> {
        self.caller_of_token(token).await
    }

    async fn health(&self) -> rest::Health {
        let leader_report = self.leader_report().await;
        let local = self.local().map(|local| (&local.desk, local.member));
        let mut health = health::of(local, &leader_report, self.task_cache.state().await).await;
        (self.add_warnings)(&mut health.checks);
        health
    }
}

impl fmt::Debug for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Relay").finish_non_exhaustive()
    }
}
