//! Spare circuits: those that the ledger may forget, because no stored proof and no published or
//! revoked key needs them. `commands/spares.rs` decides when it does.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Facts, State};
use crate::{CircuitId, Millis, TenantId};

/// The replicated part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SpareFacts {
    circuits: BTreeMap<CircuitId, Spare>,
    /// When each tenant has paid off the bytes of its forgotten circuits, at `FORGET_BYTES_PER_SECOND`.
    pub(crate) paid_at: BTreeMap<TenantId, Millis>,
}

/// A spare circuit. The order of the first two fields is the order in which circuits are forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Spare {
    /// False if the circuit was rejected.
    pub(crate) is_usable: bool,
    /// When it was last registered or used.
    pub(crate) used_at: Millis,
    /// The size of its parameters; 0 if unknown.
    pub(crate) params_bytes: u64,
    /// The size of the blobs that its preparation stored; 0 if unknown.
    pub(crate) prepared_bytes: u64,
}

/// One tenant's spare circuits. This index is not replicated.
#[derive(Clone, Debug, Default)]
pub(crate) struct TenantSpares {
    pub(crate) order: BTreeSet<(Spare, CircuitId)>,
    pub(crate) params_bytes: u64,
    /// Includes the parameters.
    pub(crate) bytes: u64,
}

/// The indexes of all tenants that have had spare circuits.
#[derive(Clone, Debug, Default)]
pub(super) struct SpareIndex(BTreeMap<TenantId, TenantSpares>);

// === impl Spare ===

impl Spare {
    pub(crate) const fn bytes(&self) -> u64 {
        self.params_bytes.saturating_add(self.prepared_bytes)
    }
}

// === impl SpareIndex ===

impl SpareIndex {
    pub(super) fn of(facts: &Facts) -> Self {
        let mut index = Self::default();
        for (id, spare) in &facts.spares.circuits {
            if let Some(record) = facts.circuits.get(id) {
                index.replace(&record.tenant, *id, None, Some(*spare));
            }
        }
        index
    }

    fn replace(
        &mut self,
        tenant: &TenantId,
        id: CircuitId,
        old: Option<Spare>,
        new: Option<Spare>,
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
    pub(crate) fn spare(&self, id: &CircuitId) -> Option<Spare> {
        self.facts.spares.circuits.get(id).copied()
    }

    pub(crate) fn spares_of(&self, tenant: &TenantId) -> Option<&TenantSpares> {
        self.spares.0.get(tenant)
    }

    pub(crate) fn spares_by_tenant(&self) -> impl Iterator<Item = (&TenantId, &TenantSpares)> {
        self.spares.0.iter()
    }

    /// Makes a known circuit spare. With `None`, the circuit is kept for good.
    pub(crate) fn set_spare(&mut self, id: &CircuitId, new: Option<Spare>) {
        let Some(record) = self.facts.circuits.get(id) else {
            return;
        };
        let circuits = &mut self.facts.spares.circuits;
        let old = match new {
            Some(new) => circuits.insert(*id, new),
            None => circuits.remove(id),
        };
        if old != new {
            self.spares.replace(&record.tenant, *id, old, new);
        }
    }

    /// Changes a spare circuit. Nothing happens to another one.
    pub(crate) fn update_spare(&mut self, id: &CircuitId, change: impl FnOnce(&mut Spare)) {
        if let Some(mut spare) = self.spare(id) {
            change(&mut spare);
            self.set_spare(id, Some(spare));
        }
    }

    /// Drops a circuit that has no unfinished tasks.
    pub(crate) fn remove_circuit(&mut self, id: &CircuitId) {
        self.set_spare(id, None);
        self.facts.readers.with_proofs.remove(id);
        self.catalogue.begin_circuit_change(&self.facts, *id);
        if let Some(record) = self.facts.circuits.remove(id) {
            self.index.discount_circuit(&record);
        }
    }
}
