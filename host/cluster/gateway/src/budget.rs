//! The memory budget for request bodies. It has a total, and a tenant may use as much as it leaves
//! free.
//!
//! A body reserves memory as it arrives, by its estimated size in memory rather than its length.
//! When the budget is used up, the request is refused with `node.busy`. It is never queued, because
//! a waiting request holds a connection.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aureole_api::{Problem, codes::node, json::VALUES_MAX};
use aureole_ledger::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::shares::{Share, Shares};

/// Bodies up to this weight reserve nothing, so that a few large, slow uploads cannot block all
/// requests.
const FREE: u64 = 64 * 1024;

/// The extra weight of an object. A value needs up to sixteen times its text in memory. An object's
/// first entry allocates space for eleven, which is 632 bytes however short the entry is.
const OBJECT: u64 = 39;

/// The extra weight of a list: its first entry allocates space for four, which is 128 bytes.
const LIST: u64 = 7;

/// The extra weight of a field in a gRPC message. An empty string in a list has two bytes on the
/// wire, and 144 in memory until the handler has converted it.
const FIELD: u64 = 8;

/// The maximum extra weight of one body. An object with an entry is two values, and a document has
/// at most `VALUES_MAX`. Further braces can only be inside strings, where they allocate nothing.
const ROOM_MAX: u64 = VALUES_MAX as u64 / 2 * OBJECT;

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
}

/// The estimated memory cost of the part of a body read so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Weight {
    bytes: u64,
    room: u64,
}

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
        let mut held = self.held();
        let has = held.of_all.as_ref();
        let has = has.map_or(0, OwnedSemaphorePermit::num_permits) as u64;
        let wanted = weight.total().saturating_sub(FREE).saturating_sub(has);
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
        let mut held = self.held();
        held.of_all = None;
        if let Some(of_tenant) = &mut held.of_tenant {
            of_tenant.release();
        }
    }

    fn held(&self) -> MutexGuard<'_, Permits> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl Weight ===

impl Weight {
    /// Adds raw bytes.
    pub(crate) fn of_bytes(self, more: &[u8]) -> Self {
        Self {
            bytes: self.bytes.saturating_add(more.len() as u64),
            ..self
        }
    }

    /// Adds text that is or contains JSON.
    pub(crate) fn of_json(self, more: &[u8]) -> Self {
        let room = more.iter().map(|byte| match byte {
            b'{' => OBJECT,
            b'[' => LIST,
            _ => 0,
        });
        Self {
            room: self.room.saturating_add(room.sum()),
            ..self.of_bytes(more)
        }
    }

    /// Adds `count` fields of a gRPC message.
    pub(crate) fn with_fields(self, count: u32) -> Self {
        let room = u64::from(count) * FIELD;
        Self {
            room: self.room.saturating_add(room),
            ..self
        }
    }

    fn total(self) -> u64 {
        self.bytes.saturating_add(self.room.min(ROOM_MAX))
    }
}

#[cfg(test)]
mod tests {
    //! The tenants' shares of the budget, and the weights of bodies.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use crate::limits::{JSON_IN_FLIGHT_MAX, JSON_MAX};

    use super::*;

    fn bytes(count: u64) -> Weight {
        Weight {
            bytes: count,
            room: 0,
        }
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
    fn an_object_weighs_what_it_takes_and_the_heaviest_document_fits_into_a_tenants_half() {
        let weight = |text: &str| Weight::default().of_json(text.as_bytes()).total();
        assert_eq!(weight("\"text\""), 6);
        // 632 bytes for the entry, and 32 for the object itself.
        assert!(weight("{\"\":0},") * 16 >= 632 + 32);
        assert!(weight("[0],") * 16 >= 128 + 32);
        let braces = "{".repeat(1 << 20);
        let heaviest = (0..JSON_MAX >> 20).fold(Weight::default(), |weight, _| {
            weight.of_json(braces.as_bytes())
        });
        assert_eq!(heaviest.total(), JSON_MAX + ROOM_MAX);
        let budget = Budget::new(JSON_IN_FLIGHT_MAX);
        let tenant = "tenant".parse().unwrap();
        budget.open(Some(&tenant)).grow_to(heaviest).unwrap();
    }
}
