//! Limits on watchers: in total, for each tenant, and separately for health watchers, which need no
//! key.

use std::sync::Arc;

use aureole_api::{Problem, codes};
use aureole_ledger::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{
    limits,
    shares::{Share, Shares},
};

/// The watcher slots of a gateway; clones share them.
#[derive(Clone, Debug)]
pub(crate) struct WatcherSlots {
    all: Arc<Semaphore>,
    watchers_max: u32,
    of_health: Arc<Semaphore>,
    of_tenants: Shares<TenantId>,
}

/// A watcher's slot, freed on drop.
#[derive(Debug)]
pub(crate) struct WatcherSlot {
    _permit: OwnedSemaphorePermit,
    _share: Option<Share<TenantId>>,
}

// === impl WatcherSlots ===

impl WatcherSlots {
    pub(crate) fn new(watchers_max: u32) -> Self {
        Self {
            all: Arc::new(Semaphore::new(watchers_max as usize)),
            watchers_max,
            of_health: Arc::new(Semaphore::new(limits::HEALTH_WATCHERS_MAX as usize)),
            of_tenants: Shares::default(),
        }
    }

    /// Takes a slot for a tenant's watcher.
    ///
    /// # Errors
    /// `node.busy` when all slots are taken, or the tenant has reached its limit.
    pub(crate) fn take(&self, tenant: &TenantId) -> Result<WatcherSlot, Problem> {
        let permit = permit(&self.all)?;
        let mut share = self.of_tenants.open(tenant);
        share.grow_fairly(1, self.watchers_max).map_err(|count| {
            let detail =
                format!("the tenant has {count} watchers, and the rest is kept for others");
            Problem::new(codes::node::BUSY, detail)
        })?;
        Ok(WatcherSlot {
            _permit: permit,
            _share: Some(share),
        })
    }

    /// Takes a slot for a health watcher. These need no key, so they must not use the tenants'
    /// slots.
    ///
    /// # Errors
    /// `node.busy` when all of them are taken.
    pub(crate) fn take_for_health(&self) -> Result<WatcherSlot, Problem> {
        Ok(WatcherSlot {
            _permit: permit(&self.of_health)?,
            _share: None,
        })
    }
}

fn permit(of: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Problem> {
    let busy = |_| {
        Problem::new(
            codes::node::BUSY,
            "this node has too many watchers; try again later",
        )
    };
    Arc::clone(of).try_acquire_owned().map_err(busy)
}

#[cfg(test)]
mod tests {
    //! Tenants and health watchers have separate limits.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use super::*;

    #[test]
    fn a_tenant_that_watches_all_it_may_leaves_slots_to_others() {
        let slots = WatcherSlots::new(limits::WATCHERS_MAX);
        let (greedy, other) = ("greedy".parse().unwrap(), "other".parse().unwrap());
        let mut taken: Vec<WatcherSlot> = (0..limits::WATCHERS_MAX / 2)
            .map(|_| slots.take(&greedy).unwrap())
            .collect();
        let refused = slots.take(&greedy).unwrap_err();
        assert_eq!(refused.code(), "node.busy");
        slots.take(&other).unwrap();
        taken.pop();
        taken.push(slots.take(&greedy).unwrap());
    }

    #[test]
    fn a_health_watcher_takes_no_slot_of_a_tenant() {
        let slots = WatcherSlots::new(1);
        let taken: Vec<WatcherSlot> = (0..limits::HEALTH_WATCHERS_MAX)
            .map(|_| slots.take_for_health().unwrap())
            .collect();
        assert_eq!(slots.take_for_health().unwrap_err().code(), "node.busy");
        slots.take(&"tenant".parse().unwrap()).unwrap();
        drop(taken);
        slots.take_for_health().unwrap();
    }
}
