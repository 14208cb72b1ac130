//! Evictable circuits: those that the ledger may forget, because no stored proof and no published or
//! revoked key needs them. `commands/evictions.rs` decides when it does.

use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Encode};

use super::{Facts, State};
use crate::{CircuitId, Millis, TenantId};

/// An evictable circuit. The order of the first two fields is the order in which circuits are forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Evictable {
    /// False if the circuit was rejected.
    #[n(0)]
    pub(crate) is_usable: bool,
    /// When it was last registered or used.
    #[n(1)]
    pub(crate) used_at: Millis,
    /// The size of its parameters; 0 if unknown.
    #[n(2)]
    pub(crate) params_bytes: u64,
    /// The size of the blobs that its preparation stored; 0 if unknown.
    #[n(3)]
    pub(crate) prepared_bytes: u64,
}

/// One tenant's evictable circuits. This index is not replicated.
#[derive(Clone, Debug, Default)]
pub(crate) struct TenantEvictables {
    pub(crate) order: BTreeSet<(Evictable, CircuitId)>,
    pub(crate) params_bytes: u64,
    /// Includes the parameters.
    pub(crate) bytes: u64,
}

/// The indexes of all tenants that have had evictable circuits.
#[derive(Clone, Debug, Default)]
pub(super) struct EvictableIndex(BTreeMap<TenantId, TenantEvictables>);

// === impl Evictable ===

impl Evictable {
    pub(crate) const fn bytes(&self) -> u64 {
        self.params_bytes.saturating_add(self.prepared_bytes)
    }
}

// === impl EvictableIndex ===

impl EvictableIndex {
    pub(super) fn of(facts: &Facts) -> Self {
        let mut index = Self::default();
        for record in facts.circuits.records.values() {
            if record.evictable.is_some() {
                index.replace(&record.tenant, record.id, None, record.evictable);
            }
        }
        index
    }

    fn replace(
        &mut self,
        tenant: &TenantId,
        id: CircuitId,
        old: Option<Evictable>,
        new: Option<Evictable>,
    ) {
        let own = self.0.entry(tenant.clone()).or_default();
        if let Some(old) = old {
            own.order.remove(&(old, id));
            own.params_bytes = own.params_bytes.saturating_sub(old.params_bytes);
            own.bytes = own.bytes.saturating_sub(old.bytes());
        }
        if let Some(new) = new {
            own.order.insert((new, id));
            own.params_bytes = own.params_bytes.saturating_add(new.params_bytes);
            own.bytes = own.bytes.saturating_add(new.bytes());
        }
    }
}

// === impl State ===

impl State {
    pub(crate) fn evictable(&self, id: &CircuitId) -> Option<Evictable> {
        self.circuit(id)?.evictable
    }

    pub(crate) fn evictables_of(&self, tenant: &TenantId) -> Option<&TenantEvictables> {
        self.evictables.0.get(tenant)
    }

    pub(crate) fn evictables_by_tenant(
        &self,
    ) -> impl Iterator<Item = (&TenantId, &TenantEvictables)> {
        self.evictables.0.iter()
    }

    /// Makes a known circuit evictable. With `None`, the circuit is kept for good.
    pub(crate) fn set_evictable(&mut self, id: &CircuitId, new: Option<Evictable>) {
        let Some(record) = self.facts.circuits.records.get_mut(id) else {
            return;
        };
        let old = std::mem::replace(&mut record.evictable, new);
        if old != new {
            self.evictables.replace(&record.tenant, *id, old, new);
        }
    }

    /// Changes an evictable circuit. Nothing happens to another one.
    pub(crate) fn update_evictable(&mut self, id: &CircuitId, change: impl FnOnce(&mut Evictable)) {
        if let Some(mut evictable) = self.evictable(id) {
            change(&mut evictable);
            self.set_evictable(id, Some(evictable));
        }
    }

    /// Drops a circuit that has no unfinished tasks.
    pub(crate) fn remove_circuit(&mut self, id: &CircuitId) {
        self.set_evictable(id, None);
        self.catalogue.begin_circuit_change(&self.facts, *id);
        if let Some(record) = self.facts.circuits.records.remove(id) {
            self.index.discount_circuit(&record);
        }
    }
}
