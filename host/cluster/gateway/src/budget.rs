//! The memory budget for request bodies. It has a total, and a tenant may use as much as it leaves
//! free.
//!
//! A body reserves its length as it arrives, and more for the values that are built from it. The unit is the
//! *weight*: one byte of a body, which takes four bytes of memory on its way to the leader.
//! When the budget is used up, the request is refused with `node.busy`. It is never queued, because
//! a waiting request holds a connection.

use std::sync::Arc;

use aureole_api::{Problem, codes::node};
use aureole_ledger::TenantId;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::limits::REQUEST_WEIGHT_MAX;
use crate::shares::{Share, Shares};

/// Bodies up to this weight reserve nothing, so that a few large, slow uploads cannot block all
/// requests. Such bodies of all concurrent requests together weigh as much as the smallest budget.
const FREE: u64 = 16 * 1024;

/// The remaining budget; clones share it.
#[derive(Clone, Debug)]
pub(crate) struct Budget {
    all: Arc<Semaphore>,
    of_tenants: Shares<TenantId>,
    bytes: u32,
}

/// The memory reserved by one request; clones share it. It is released explicitly, or when the last
/// clone is dropped.
#[derive(Clone, Debug)]
pub(crate) struct Reservation {
    budget: Budget,
    held: Arc<Mutex<Permits>>,
}

#[derive(Debug)]
struct Permits {
    of_all: Option<OwnedSemaphorePermit>,
    /// `None` for a call that needs no key.
    of_tenant: Option<Share<TenantId>>,
    /// The weight of the body, and that of the values which are built from it.
    body: u64,
    built: u64,
}

/// The weight of the part of a body read so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Weight(u64);

// === impl Budget ===

impl Budget {
    pub(crate) fn new(bytes: u64) -> Self {
        let all = usize::try_from(bytes).unwrap_or(Semaphore::MAX_PERMITS);
        Self {
            all: Arc::new(Semaphore::new(all.min(Semaphore::MAX_PERMITS))),
            of_tenants: Shares::default(),
            bytes: u32::try_from(bytes).unwrap_or(u32::MAX),
        }
    }

    /// Creates an empty reservation.
    pub(crate) fn open(&self, tenant: Option<&TenantId>) -> Reservation {
        let held = Permits {
            of_all: None,
            body: 0,
            built: 0,
            of_tenant: tenant.map(|tenant| self.of_tenants.open(tenant)),
        };
        Reservation {
            budget: self.clone(),
            held: Arc::new(Mutex::new(held)),
        }
    }
}

// === impl Reservation ===

impl Reservation {
    /// Grows the reservation to cover a body of this weight.
    ///
    /// # Errors
    /// `node.busy`, when the tenant's share or the whole budget is used up.
    pub(crate) fn grow_to(&self, weight: Weight) -> Result<(), Problem> {
        let mut held = self.held.lock();
        self.cover(&mut held, weight.0, 0)
    }

    /// Grows the reservation by the weight of values that are built from the body.
    ///
    /// # Errors
    /// As [`Reservation::grow_to`].
    pub(crate) fn add_built(&self, weight: u64) -> Result<(), Problem> {
        let mut held = self.held.lock();
        self.cover(&mut held, 0, weight)
    }

    /// Returns the weight so far, which also tells how much work the request is.
    pub(crate) fn weight(&self) -> usize {
        let held = self.held.lock();
        usize::try_from(held.body + held.built).unwrap_or(usize::MAX)
    }

    fn cover(&self, held: &mut Permits, body: u64, more_built: u64) -> Result<(), Problem> {
        let body = body.max(held.body);
        let built = held.built + more_built;
        // Without the cap, a request within all limits could be told for ever to try again.
        self.take(held, (body + built).min(REQUEST_WEIGHT_MAX).max(body))?;
        held.body = body;
        held.built = built;
        Ok(())
    }

    fn take(&self, held: &mut Permits, weight: u64) -> Result<(), Problem> {
        let has = held.of_all.as_ref();
        let has = has.map_or(0, OwnedSemaphorePermit::num_permits) as u64;
        let wanted = weight.saturating_sub(FREE).saturating_sub(has);
        if wanted == 0 {
            return Ok(());
        }
        let busy = || {
            let detail = "too many large bodies are being read at this moment";
            Problem::new(node::BUSY, detail)
        };
        let wanted = u32::try_from(wanted).map_err(|_| busy())?;
        let all = Arc::clone(&self.budget.all);
        let more = all.try_acquire_many_owned(wanted).map_err(|_| busy())?;
        if let Some(of_tenant) = &mut held.of_tenant {
            let grown = of_tenant.grow_fairly(wanted, self.budget.bytes);
            grown.map_err(|_| {
                let detail = "your tenant's large bodies have reached their memory limit; try \
                    again later";
                Problem::new(node::BUSY, detail)
            })?;
        }
        match &mut held.of_all {
            Some(of_all) => of_all.merge(more),
            None => held.of_all = Some(more),
        }
        Ok(())
    }

    /// Releases the whole reservation, once the gateway no longer holds the body.
    pub(crate) fn release(&self) {
        let mut held = self.held.lock();
        held.of_all = None;
        held.body = 0;
        held.built = 0;
        if let Some(of_tenant) = &mut held.of_tenant {
            of_tenant.release();
        }
    }
}

// === impl Weight ===

impl Weight {
    /// Adds raw bytes.
    pub(crate) fn of_bytes(self, more: &[u8]) -> Self {
        Self(self.0.saturating_add(more.len() as u64))
    }
}

#[cfg(test)]
mod tests {
    //! The tenants' shares of the budget, and the weights of bodies.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use crate::limits::{JSON_IN_FLIGHT_MAX, JSON_MAX, json_in_flight_within};

    use super::*;

    fn bytes(count: u64) -> Weight {
        Weight(count)
    }

    #[test]
    fn a_tenant_may_reserve_half_of_the_free_budget_and_release_it() {
        let budget = Budget::new(1000);
        let (greedy, other) = ("greedy".parse().unwrap(), "other".parse().unwrap());
        let [first, second] = [(); 2].map(|()| budget.open(Some(&greedy)));
        first.grow_to(bytes(FREE + 200)).unwrap();
        first.grow_to(bytes(FREE + 400)).unwrap();
        assert_eq!(
            second.grow_to(bytes(FREE + 101)).unwrap_err().code(),
            "node.busy"
        );
        second.grow_to(bytes(FREE + 100)).unwrap();
        second.grow_to(bytes(FREE)).unwrap();
        let beside = budget.open(Some(&other));
        // The second tenant takes half of the rest.
        assert!(beside.grow_to(bytes(FREE + 251)).is_err());
        beside.grow_to(bytes(FREE + 250)).unwrap();
        assert!(budget.open(None).grow_to(bytes(FREE + 251)).is_err());
        first.release();
        beside.release();
        second.grow_to(bytes(FREE + 500)).unwrap();
        drop((first, second, beside));
        budget.open(None).grow_to(bytes(FREE + 1000)).unwrap();
    }

    #[test]
    fn the_budget_follows_the_memory_and_the_heaviest_request_always_fits_a_tenants_half() {
        let budgets = [0, 128 << 20, 192 << 20, 1 << 40].map(json_in_flight_within);
        assert_eq!(budgets, [32 << 20, 32 << 20, 48 << 20, JSON_IN_FLIGHT_MAX]);
        let budget = Budget::new(budgets[0]);
        let tenant = "tenant".parse().unwrap();
        let heaviest = budget.open(Some(&tenant));
        heaviest.grow_to(bytes(JSON_MAX)).unwrap();
        heaviest.add_built(1 << 30).unwrap();
        assert!(budget.open(Some(&tenant)).grow_to(bytes(1 << 20)).is_err());
    }
}
