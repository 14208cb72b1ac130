//! A concurrency limit, shared fairly among tenants, for work that callers wait for: verifications
//! and input checks.
//!
//! A tenant gets a permit only while it holds fewer than are free. So the first tenant can take
//! half of the permits, and the next one half of the rest. There is no queue: a request that gets
//! no permit is refused at once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aureole_api::{Problem, codes};
use aureole_ledger::TenantId;

/// Counts the permits that each tenant holds.
#[derive(Debug)]
pub(super) struct Permits {
    /// The name of the work in messages, in the plural.
    work: &'static str,
    max: usize,
    held: Mutex<BTreeMap<TenantId, usize>>,
}

/// One permit, released on drop.
#[derive(Debug)]
pub(super) struct Permit {
    permits: Arc<Permits>,
    tenant: TenantId,
}

/// Why a tenant got no permit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NoPermit {
    /// Permits that the tenant holds.
    pub(super) held: usize,
    /// Permits that are free.
    pub(super) free: usize,
}

// === impl Permits ===

impl Permits {
    /// Creates `max` free permits.
    pub(super) fn new(work: &'static str, max: usize) -> Arc<Self> {
        let held = Mutex::default();
        Arc::new(Self { work, max, held })
    }

    /// Runs work if the tenant gets a permit. The work is spawned: a caller that disconnects must
    /// not kill a child with warm keys, or release the permit while the child still works.
    pub(super) async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        tenant: &TenantId,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Problem> {
        let (what, max) = (self.work, self.max);
        let permit = self.take(tenant).map_err(|NoPermit { held, free }| {
            let detail = format!(
                "too many {what} at once: your tenant runs {held}, and the remaining capacity \
                 ({free} of {max}) is kept for other tenants; try again"
            );
            Problem::new(codes::node::BUSY, detail)
        })?;
        let running = tokio::spawn(async move {
            let done = work.await;
            drop(permit);
            done
        });
        running.await.map_err(|error| {
            tracing::error!(%error, what, "work for a caller ended without a result");
            Problem::new(codes::node::INTERNAL, "the work could not be finished")
        })
    }

    /// Takes a permit, if the tenant holds fewer than are free.
    pub(super) fn take(self: &Arc<Self>, tenant: &TenantId) -> Result<Permit, NoPermit> {
        let mut all = self.held();
        let free = self.max.saturating_sub(all.values().sum());
        let held = all.get(tenant).copied().unwrap_or(0);
        if held >= free {
            return Err(NoPermit { held, free });
        }
        all.insert(tenant.clone(), held + 1);
        Ok(Permit {
            permits: Arc::clone(self),
            tenant: tenant.clone(),
        })
    }

    fn held(&self) -> MutexGuard<'_, BTreeMap<TenantId, usize>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl Permit ===

impl Drop for Permit {
    fn drop(&mut self) {
        let mut all = self.permits.held();
        if let Some(held) = all.get_mut(&self.tenant) {
            *held -= 1;
            // Remove idle tenants from the map.
            if *held == 0 {
                all.remove(&self.tenant);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    //! How tenants share the permits.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn tenant(name: &str) -> TenantId {
        name.parse().unwrap()
    }

    /// Takes as many permits as a tenant can get.
    fn all(permits: &Arc<Permits>, name: &str) -> Vec<Permit> {
        std::iter::from_fn(|| permits.take(&tenant(name)).ok()).collect()
    }

    #[test]
    fn a_tenant_takes_no_more_permits_than_it_leaves_free() {
        let permits = Permits::new("tests", 16);
        let first = all(&permits, "a");
        let second = all(&permits, "b");
        let third = all(&permits, "c");
        assert_eq!((first.len(), second.len(), third.len()), (8, 4, 2));
        let refused = permits.take(&tenant("a")).unwrap_err();
        assert_eq!(refused, NoPermit { held: 8, free: 2 });
        drop((first, second, third));
        assert!(permits.held().is_empty());
        assert_eq!(all(&permits, "c").len(), 8);
    }

    #[test]
    fn every_tenant_is_refused_when_no_permit_is_free() {
        let permits = Permits::new("tests", 2);
        let held: Vec<_> = ["a", "b"].map(|name| all(&permits, name)).into();
        assert_eq!(held.iter().map(Vec::len).sum::<usize>(), 2);
        let refused = permits.take(&tenant("c")).unwrap_err();
        assert_eq!(refused, NoPermit { held: 0, free: 0 });
    }
}
