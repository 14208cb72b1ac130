//! Indexes plugins by the tenants that own or see them, and circuits by their verifying keys.
//!
//! So a tenant's request reads its own records, however many the cluster has. The indexes only name
//! candidates: each lookup checks the records themselves.

use std::collections::{BTreeMap, BTreeSet};

use super::{Facts, State};
use crate::{CircuitId, CircuitRecord, CircuitState, Digest, PluginRecord, TenantId, Visibility};

/// The indexes. They are not replicated, and empty sets are removed.
#[derive(Clone, Debug, Default)]
pub(super) struct Catalogue {
    owned: BTreeMap<TenantId, BTreeSet<Digest>>,
    /// The plugins that an owner shares with each tenant by name.
    shared: BTreeMap<TenantId, BTreeSet<Digest>>,
    public: BTreeSet<Digest>,
    circuits_of_keys: BTreeMap<Digest, BTreeSet<CircuitId>>,
    /// The records that were last handed out for a change. They are candidates of every lookup, and
    /// are indexed when the next one is handed out.
    changing_plugin: Option<Digest>,
    changing_circuit: Option<CircuitId>,
}

// === impl Catalogue ===

impl Catalogue {
    pub(super) fn of(facts: &Facts) -> Self {
        let mut catalogue = Self::default();
        for plugin in facts.plugins.records.values() {
            catalogue.add_plugin(plugin);
        }
        for circuit in facts.circuits.records.values() {
            catalogue.add_circuit(circuit);
        }
        catalogue
    }

    /// Call this before a plugin is inserted, changed or removed.
    pub(super) fn begin_plugin_change(&mut self, facts: &Facts, component: Digest) {
        let previous = self.changing_plugin.replace(component);
        if previous == Some(component) {
            return;
        }
        if let Some(previous) = previous.and_then(|previous| facts.plugins.records.get(&previous)) {
            self.add_plugin(previous);
        }
        if let Some(plugin) = facts.plugins.records.get(&component) {
            self.remove_plugin(plugin);
        }
    }

    /// Call this before a circuit is inserted, changed or removed.
    pub(super) fn begin_circuit_change(&mut self, facts: &Facts, id: CircuitId) {
        let previous = self.changing_circuit.replace(id);
        if previous == Some(id) {
            return;
        }
        if let Some(previous) = previous.and_then(|previous| facts.circuits.records.get(&previous))
        {
            self.add_circuit(previous);
        }
        if let Some(key) = facts.circuits.records.get(&id).and_then(key_of) {
            remove(&mut self.circuits_of_keys, &key, &id);
        }
    }

    fn add_plugin(&mut self, plugin: &PluginRecord) {
        let component = plugin.component;
        for owner in plugin.owners.keys() {
            let owned = self.owned.entry(owner.clone()).or_default();
            owned.insert(component);
        }
        for tenant in named_tenants(plugin) {
            let shared = self.shared.entry(tenant.clone()).or_default();
            shared.insert(component);
        }
        if plugin.is_public() {
            self.public.insert(component);
        }
    }

    fn remove_plugin(&mut self, plugin: &PluginRecord) {
        for owner in plugin.owners.keys() {
            remove(&mut self.owned, owner, &plugin.component);
        }
        for tenant in named_tenants(plugin) {
            remove(&mut self.shared, tenant, &plugin.component);
        }
        self.public.remove(&plugin.component);
    }

    fn add_circuit(&mut self, circuit: &CircuitRecord) {
        if let Some(key) = key_of(circuit) {
            let circuits = self.circuits_of_keys.entry(key).or_default();
            circuits.insert(circuit.id);
        }
    }
}

/// Returns the tenants that any owner shares a plugin with by name.
fn named_tenants(plugin: &PluginRecord) -> impl Iterator<Item = &TenantId> {
    let lists = plugin.owners.values().filter_map(|shared| match shared {
        Visibility::Shared(tenants) => Some(tenants),
        Visibility::Private | Visibility::Public => None,
    });
    lists.flatten()
}

const fn key_of(circuit: &CircuitRecord) -> Option<Digest> {
    match &circuit.state {
        CircuitState::Ready(facts) => Some(facts.key_digest),
        CircuitState::Preparing | CircuitState::Rejected(_) => None,
    }
}

fn remove<K: Ord, V: Ord>(sets: &mut BTreeMap<K, BTreeSet<V>>, key: &K, value: &V) {
    if let Some(set) = sets.get_mut(key) {
        set.remove(value);
        if set.is_empty() {
            sets.remove(key);
        }
    }
}

// === impl State ===

impl State {
    /// Returns the plugins that a tenant has uploaded, in the order of their digests.
    pub fn held(&self, tenant: &TenantId) -> impl Iterator<Item = &PluginRecord> {
        self.plugins_among([self.catalogue.owned.get(tenant)])
            .filter(move |plugin| plugin.owners.contains_key(tenant))
    }

    /// Returns the plugins that a tenant owns or may use, in the order of their digests.
    pub fn plugins_visible_to(&self, tenant: &TenantId) -> impl Iterator<Item = &PluginRecord> {
        let catalogue = &self.catalogue;
        let sets = [
            catalogue.owned.get(tenant),
            catalogue.shared.get(tenant),
            Some(&catalogue.public),
        ];
        self.plugins_among(sets)
            .filter(move |plugin| plugin.is_visible_to(tenant))
    }

    /// Returns the ready circuits that have a verifying key, in the order of their ids.
    pub fn circuits_with_key(&self, key: Digest) -> impl Iterator<Item = &CircuitRecord> {
        let indexed = self.catalogue.circuits_of_keys.get(&key);
        let mut ids = indexed.cloned().unwrap_or_default();
        ids.extend(self.catalogue.changing_circuit);
        let circuits = ids.into_iter().filter_map(|id| self.circuit(&id));
        circuits.filter(move |circuit| key_of(circuit) == Some(key))
    }

    fn plugins_among<const N: usize>(
        &self,
        sets: [Option<&BTreeSet<Digest>>; N],
    ) -> impl Iterator<Item = &PluginRecord> {
        let indexed = sets.into_iter().flatten().flatten().copied();
        let components: BTreeSet<Digest> = indexed.chain(self.catalogue.changing_plugin).collect();
        components
            .into_iter()
            .filter_map(|component| self.plugin(&component))
    }
}
