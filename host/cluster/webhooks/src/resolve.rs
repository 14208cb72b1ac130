//! Resolves host names: once for each attempt, and the attempt connects to exactly these addresses.

use std::io;
use std::net::{IpAddr, ToSocketAddrs as _};

use async_trait::async_trait;
use aureole_ledger::TenantId;
use thiserror::Error;

use crate::limits::{ADDRESSES_MAX, LOOK_UPS_MAX};
use crate::permits::Permits;

/// Looks names up.
#[async_trait]
pub trait Resolve: Send + Sync + 'static {
    /// The addresses of a tenant's host name, in the order they should be tried in.
    ///
    /// # Errors
    /// [`ResolveError`]: the name has none, the resolver does not answer, or it was not asked.
    async fn resolve(
        &self,
        tenant: &TenantId,
        name: &str,
        port: u16,
    ) -> Result<Vec<IpAddr>, ResolveError>;
}

/// Why a name led nowhere.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ResolveError {
    /// It was not asked for: too many names are being looked up.
    #[error("too many names are being looked up at the moment, the limit is {max}")]
    Busy {
        /// The most at a time.
        max: u64,
    },
    /// What the resolver said.
    #[error(transparent)]
    Failed(#[from] io::Error),
}

/// The machine's own resolver; clones share its limit.
///
/// A look-up blocks a thread until it ends, even if its caller has gone. The thread keeps its
/// permit, so names with silent servers never use more threads than there are permits.
#[derive(Clone, Debug)]
pub struct SystemResolver {
    permits: Permits,
}

// === impl SystemResolver ===

impl Default for SystemResolver {
    fn default() -> Self {
        Self {
            permits: Permits::new(LOOK_UPS_MAX),
        }
    }
}

impl SystemResolver {
    /// Runs a look-up on a thread, if one more may be taken.
    async fn on_thread(
        &self,
        tenant: &TenantId,
        look_up: impl FnOnce() -> io::Result<Vec<IpAddr>> + Send + 'static,
    ) -> Result<Vec<IpAddr>, ResolveError> {
        let busy = ResolveError::Busy {
            max: LOOK_UPS_MAX as u64,
        };
        let permit = self.permits.take(tenant).ok_or(busy)?;
        let found = tokio::task::spawn_blocking(move || {
            let found = look_up();
            drop(permit);
            found
        });
        Ok(found.await.map_err(io::Error::other)??)
    }
}

#[async_trait]
impl Resolve for SystemResolver {
    async fn resolve(
        &self,
        tenant: &TenantId,
        name: &str,
        port: u16,
    ) -> Result<Vec<IpAddr>, ResolveError> {
        let name = name.to_owned();
        self.on_thread(tenant, move || {
            let found = (name.as_str(), port).to_socket_addrs()?;
            let found = found.map(|address| address.ip());
            Ok(found.take(ADDRESSES_MAX).collect())
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    //! Tests of look-ups whose caller has given up.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::future::Future as _;
    use std::sync::mpsc;
    use std::task::{Context, Waker};

    use super::*;

    #[tokio::test]
    async fn look_ups_that_were_given_up_hold_their_threads_and_leave_some_to_other_tenants() {
        let resolver = SystemResolver::default();
        let mut ends = Vec::new();
        let (tenant, other) = (TenantId::default(), "other".parse().unwrap());
        for _ in 0..LOOK_UPS_MAX / 2 {
            let (end, silent) = mpsc::channel::<()>();
            ends.push(end);
            let mut look_up = Box::pin(resolver.on_thread(&tenant, move || {
                let _ended = silent.recv();
                Ok(Vec::new())
            }));
            let polled = look_up
                .as_mut()
                .poll(&mut Context::from_waker(Waker::noop()));
            assert!(polled.is_pending());
            // The caller's patience is over; the thread goes on.
            drop(look_up);
        }
        let refused = resolver
            .resolve(&tenant, "localhost", 443)
            .await
            .unwrap_err();
        assert!(
            matches!(refused, ResolveError::Busy { max: 16 }),
            "{refused}"
        );
        resolver.resolve(&other, "localhost", 443).await.unwrap();
        drop(ends.pop());
        while resolver.permits.take(&tenant).is_none() {
            tokio::task::yield_now().await;
        }
        resolver.resolve(&tenant, "localhost", 443).await.unwrap();
    }
}
