//! The memory that bodies take together: so much over all, and half of it of one tenant.
//!
//! A body takes as it comes, by what it is in memory and not by its length alone. What finds nothing left is
//! refused with `node.busy`, never queued: a reader that waits holds a connection.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aureole_api::{Problem, codes::node, json::VALUES_MAX};
use aureole_ledger::TenantId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::shares::{Share, Shares};

/// Bodies up to this weight take nothing, so that a few large ones that come in slowly cannot shut everybody
/// out.
const FREE: u64 = 64 * 1024;

/// What an object counts for beside its brace. A value takes up to sixteen times its text in memory; the first
/// entry of an object makes room for eleven, which takes 632 bytes however short it is.
const OBJECT: u64 = 39;

/// Likewise of a list: its first entry makes room for four, of 128 bytes.
const LIST: u64 = 7;

/// What a field of a gRPC message counts for beside its bytes. An empty text in a list takes two bytes, and 144 in
/// memory until the handler has its type.
const FIELD: u64 = 8;

/// What objects and lists of one body count for at the most. An object with an entry is two values, and no
/// document has more than so many; braces in a text take nothing.
const ROOM_MAX: u64 = VALUES_MAX as u64 / 2 * OBJECT;

/// What may still be taken; clones share it.
#[derive(Clone, Debug)]
pub(crate) struct Budget {
    all: Arc<Semaphore>,
    of_tenants: Shares<TenantId>,
    of_tenant_max: u32,
}

/// What a request has taken; clones share it. It is given back with the last of them, or before.
#[derive(Clone, Debug)]
pub(crate) struct Taken {
    budget: Budget,
    held: Arc<Mutex<Held>>,
}

#[derive(Debug)]
struct Held {
    of_all: Option<OwnedSemaphorePermit>,
    /// Nothing for a call that needs no key.
    of_tenant: Option<Share<TenantId>>,
}

/// How heavy a body is as far as it has come.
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
            of_tenant_max: u32::try_from(bytes / 2).unwrap_or(u32::MAX),
        }
    }

    /// Begins a body that has taken nothing yet.
    pub(crate) fn open(&self, tenant: Option<&TenantId>) -> Taken {
        let held = Held {
            of_all: None,
            of_tenant: tenant.map(|tenant| self.of_tenants.open(tenant)),
        };
        Taken {
            budget: self.clone(),
            held: Arc::new(Mutex::new(held)),
        }
    }
}

// === impl Taken ===

impl Taken {
    /// Takes what a body of such a weight needs beyond what it has.
    ///
    /// # Errors
    /// `node.busy`, when the tenant has its half or nothing is left.
    pub(crate) fn reach(&self, weight: Weight) -> Result<(), Problem> {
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
            let grown = of_tenant.grow(wanted, self.budget.of_tenant_max);
            grown.map_err(|_| {
                let detail = "large bodies of your tenant have all the memory that one may take";
                Problem::new(node::BUSY, detail)
            })?;
        }
        match &mut held.of_all {
            Some(of_all) => of_all.merge(more),
            None => held.of_all = Some(more),
        }
        Ok(())
    }

    /// Gives all of it back: nobody here has the body any more.
    pub(crate) fn give_back(&self) {
        let mut held = self.held();
        held.of_all = None;
        if let Some(of_tenant) = &mut held.of_tenant {
            of_tenant.give_back();
        }
    }

    fn held(&self) -> MutexGuard<'_, Held> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl Weight ===

impl Weight {
    /// The weight with more bytes that stay bytes.
    pub(crate) fn of_bytes(self, more: &[u8]) -> Self {
        Self {
            bytes: self.bytes.saturating_add(more.len() as u64),
            ..self
        }
    }

    /// The weight with more text that is, or holds, JSON.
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

    /// The weight with so many fields of a gRPC message.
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
    //! Who has how much, and what weighs how much.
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
    fn a_tenant_takes_half_and_what_it_gives_back_is_there_again() {
        let budget = Budget::new(1000);
        let (greedy, other) = ("greedy".parse().unwrap(), "other".parse().unwrap());
        let [first, second] = [(); 2].map(|()| budget.open(Some(&greedy)));
        first.reach(bytes(FREE + 200)).unwrap();
        first.reach(bytes(FREE + 400)).unwrap();
        assert_eq!(
            second.reach(bytes(FREE + 101)).unwrap_err().code(),
            "node.busy"
        );
        second.reach(bytes(FREE + 100)).unwrap();
        second.reach(bytes(FREE)).unwrap();
        let beside = budget.open(Some(&other));
        beside.reach(bytes(FREE + 500)).unwrap();
        // Nothing is left over all.
        assert!(budget.open(None).reach(bytes(FREE + 1)).is_err());
        first.give_back();
        second.reach(bytes(FREE + 500)).unwrap();
        drop((first, second, beside));
        budget.open(None).reach(bytes(FREE + 1000)).unwrap();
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
        budget.open(Some(&tenant)).reach(heaviest).unwrap();
    }
}
