//! Limits the connections that one tenant keeps busy.
//!
//! Behind a proxy all connections come from one address, and each waiting request or watcher may hold
//! one. So a connection counts for a tenant while it carries a request or a stream of that tenant.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

use aureole_api::{Problem, codes};
use aureole_ledger::TenantId;
use parking_lot::Mutex;

use crate::{
    Config,
    limits::CONNECTIONS_RESERVED_PART,
    shares::{Share, Shares},
};

/// A tenant's use of one connection. It ends when the last clone is dropped.
pub(crate) type ConnectionUse = Arc<Share<TenantId>>;

/// The busy connections of all tenants; clones share them.
#[derive(Clone, Debug)]
pub(crate) struct TenantConnections {
    shares: Shares<TenantId>,
    all: u32,
    is_fair: bool,
}

/// A request extension: the tenants that use the request's connection. HTTP/2 carries several
/// requests on one connection, which then counts once.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionUsers(Arc<Mutex<BTreeMap<TenantId, Weak<Share<TenantId>>>>>);

// === impl TenantConnections ===

impl TenantConnections {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            shares: Shares::default(),
            all: config.connections_max,
            is_fair: config.shares_fairly(),
        }
    }

    /// Counts a connection for a tenant, unless it counts already.
    ///
    /// # Errors
    /// `access.concurrency`, when the remaining connections are kept for others.
    pub(crate) fn enter(
        &self,
        ConnectionUsers(users): &ConnectionUsers,
        tenant: &TenantId,
    ) -> Result<ConnectionUse, Problem> {
        let mut users = users.lock();
        if let Some(used) = users.get(tenant).and_then(Weak::upgrade) {
            return Ok(used);
        }
        let reserved = self.all / CONNECTIONS_RESERVED_PART;
        let mut share = self.shares.open(tenant);
        let grown = share.grow_if(1, |has, taken| {
            let free = self.all.saturating_sub(taken);
            free > reserved && (has < free || !self.is_fair)
        });
        grown.map_err(|count| {
            let detail = format!(
                "the tenant's requests and watchers hold {count} connections, and the rest is kept \
                 for other callers: close some, or use HTTP/2 or a webhook"
            );
            Problem::new(codes::access::CONCURRENCY, detail).retry_after(1)
        })?;
        let used = Arc::new(share);
        users.retain(|_, used| used.strong_count() > 0);
        users.insert(tenant.clone(), Arc::downgrade(&used));
        Ok(used)
    }
}

#[cfg(test)]
mod tests {
    //! How tenants share the connections.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use super::*;

    /// Uses as many new connections as a tenant gets.
    fn all(connections: &TenantConnections, tenant: &str) -> Vec<ConnectionUse> {
        let tenant = tenant.parse().unwrap();
        let enter = || connections.enter(&ConnectionUsers::default(), &tenant);
        std::iter::from_fn(|| enter().ok()).collect()
    }

    #[test]
    fn each_tenant_leaves_half_of_the_rest_and_all_together_leave_some_for_health_checks() {
        let connections = TenantConnections::new(&Config::default());
        let held = ["a", "b", "c", "d", "e", "f"].map(|tenant| all(&connections, tenant));
        assert_eq!(held.each_ref().map(Vec::len), [512, 256, 128, 64, 32, 0]);
    }

    #[test]
    fn many_requests_on_one_connection_count_once() {
        let connections = TenantConnections::new(&Config::default());
        let (users, tenant) = (ConnectionUsers::default(), "a".parse().unwrap());
        let streams = [(); 32].map(|()| connections.enter(&users, &tenant).unwrap());
        assert_eq!(all(&connections, "a").len(), 511);
        drop(streams);
        assert_eq!(all(&connections, "a").len(), 512);
    }

    #[test]
    fn a_tenant_without_a_limit_still_leaves_some_for_health_checks() {
        let connections = TenantConnections::new(&Config {
            tenant_requests_max: u32::MAX,
            ..Config::default()
        });
        assert_eq!(all(&connections, "only").len(), 1024 - 32);
    }
}
