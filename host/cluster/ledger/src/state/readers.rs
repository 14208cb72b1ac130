//! The tenants that may still read a circuit and verify its proofs after they have lost its plugin.

use std::collections::BTreeSet;

use super::State;
use crate::{CircuitId, CircuitRecord, Digest, Millis, TaskKind, TaskPhase, TenantId, Visibility};

/// The level that introduced readers.
const READERS_LEVEL: u32 = 11;

/// The level from which a second retirement keeps the share that the first has kept.
const KEEPS_SHARE_LEVEL: u32 = 12;

impl State {
    /// Says whether a tenant may read a circuit and verify its proofs. New work needs more: a visible plugin.
    pub fn may_read(&self, tenant: &TenantId, circuit: &CircuitRecord) -> bool {
        let plugin = self.plugin(&circuit.plugin);
        let mut retirements = plugin.into_iter().flat_map(|plugin| &plugin.retirements);
        plugin.is_some_and(|plugin| plugin.is_visible_to(tenant))
            || circuit.readers.contains(tenant)
            || retirements.any(|(owner, (at, shared))| {
                circuit.registered_at <= *at && (owner == tenant || shared.includes(tenant))
            })
    }

    pub(crate) const fn has_readers(&self) -> bool {
        self.level() >= READERS_LEVEL
    }

    /// Lets a tenant read the circuit of its proof for good.
    pub(crate) fn add_reader(&mut self, circuit: CircuitId, tenant: &TenantId) {
        if self.has_readers()
            && let Some(record) = self.facts.circuits.records.get_mut(&circuit)
        {
            record.readers.insert(tenant.clone());
        }
    }

    /// Adds the readers of the proofs that the ledger still has, when the cluster reaches the level.
    pub(crate) fn find_readers(&mut self) {
        let done = self
            .tasks()
            .filter(|task| task.phase() == TaskPhase::Done && !task.id.is_sealed());
        let found = done.filter_map(|task| match task.kind {
            TaskKind::Prove { circuit, .. } => Some((circuit, task.tenant.clone())),
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => None,
        });
        for (circuit, tenant) in BTreeSet::from_iter(found) {
            self.add_reader(circuit, &tenant);
        }
    }

    /// Lets a retiring owner, and the tenants that it shares the plugin with, read the circuits that exist now.
    pub(crate) fn keep_readers(
        &mut self,
        plugin: Digest,
        owner: &TenantId,
        shared: &Visibility,
        now: Millis,
    ) {
        let kept = self
            .plugin(&plugin)
            .and_then(|record| record.retirements.get(owner));
        // A restored plugin is private although its owner unshared nothing.
        if self.level() >= KEEPS_SHARE_LEVEL
            && *shared == Visibility::Private
            && kept.is_some_and(|(_, shared)| *shared != Visibility::Private)
        {
            // The share keeps its time, because the circuits made since then were never shared.
            for circuit in Vec::from_iter(self.circuits_of_plugin(&plugin)) {
                self.add_reader(circuit, owner);
            }
        } else if self.has_readers() {
            // A circuit may have been registered under a leader whose clock was ahead.
            let at = now.max(self.time());
            if let Some(record) = self.plugin_mut(&plugin) {
                record
                    .retirements
                    .insert(owner.clone(), (at, shared.clone()));
            }
        }
    }

    /// Ends the share that an owner's retirement has kept. Returns whether there was one.
    pub(crate) fn drop_readers(&mut self, plugin: &Digest, owner: &TenantId) -> bool {
        let kept = self
            .plugin_mut(plugin)
            .and_then(|record| record.retirements.get_mut(owner));
        kept.is_some_and(|(_, shared)| std::mem::take(shared) != Visibility::Private)
    }
}
