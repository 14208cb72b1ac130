//! A concurrency limit that tenants share. A tenant gets a permit only while it holds fewer than are
//! free, so its silent receivers and name servers never take all of them.

use std::sync::Arc;

use aureole_ledger::TenantId;
use parking_lot::Mutex;

/// The tenant of each permit that is held; clones share them.
#[derive(Clone, Debug)]
pub(crate) struct Permits {
    max: usize,
    holders: Arc<Mutex<Vec<TenantId>>>,
}

/// One permit, released on drop.
#[derive(Debug)]
pub(crate) struct Permit {
    permits: Permits,
    tenant: TenantId,
}

// === impl Permits ===

impl Permits {
    pub(crate) fn new(max: usize) -> Self {
        let holders = Arc::default();
        Self { max, holders }
    }

    pub(crate) fn take(&self, tenant: &TenantId) -> Option<Permit> {
        let mut holders = self.holders.lock();
        let held = holders.iter().filter(|holder| *holder == tenant).count();
        if held >= self.max.saturating_sub(holders.len()) {
            return None;
        }
        holders.push(tenant.clone());
        Some(Permit {
            permits: self.clone(),
            tenant: tenant.clone(),
        })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut holders = self.permits.holders.lock();
        if let Some(index) = holders.iter().position(|holder| *holder == self.tenant) {
            holders.swap_remove(index);
        }
    }
}
