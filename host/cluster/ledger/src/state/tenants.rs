//! Reads tenants, keys, the owners of plugins, and administrative acts from the state.

use std::collections::{BTreeMap, BTreeSet};

use super::{NAME_OWNERS_LEVEL, State};
use crate::plugin::compare_versions;
use crate::{
    AttemptRef, AuditEntry, Digest, FairShare, Holdings, KeyId, KeyRecord, Naming, PluginRecord,
    PluginState, TenantId, TenantRecord, Usage, compare_defaults,
};

/// Component by name and version.
pub(crate) type Names = BTreeMap<String, BTreeMap<String, Digest>>;

// === impl State ===

impl State {
    /// Returns a tenant. A tenant without a record has the default weight and no quotas.
    pub fn tenant(&self, id: &TenantId) -> TenantRecord {
        self.facts()
            .tenants
            .records
            .get(id)
            .copied()
            .unwrap_or_default()
    }

    /// Says whether a tenant exists: it was created, or is the default tenant.
    pub fn has_tenant(&self, id: &TenantId) -> bool {
        *id == TenantId::default() || self.facts().tenants.records.contains_key(id)
    }

    /// Returns every tenant that has a record, by name.
    pub fn tenants(&self) -> impl Iterator<Item = (&TenantId, &TenantRecord)> {
        self.facts().tenants.records.iter()
    }

    /// Returns how many tenants exist, the default tenant included.
    pub fn tenant_count(&self) -> u64 {
        let tenants = &self.facts().tenants.records;
        tenants.len() as u64 + u64::from(!tenants.contains_key(&TenantId::default()))
    }

    /// Returns the tenants that have unfinished tasks, by name, with the number of those tasks.
    pub fn busy_tenants(&self) -> impl Iterator<Item = (&TenantId, u64)> {
        self.index.live()
    }

    /// Returns a key.
    pub fn key(&self, id: &KeyId) -> Option<&KeyRecord> {
        self.facts().tenants.api_keys.get(id)
    }

    /// Returns every key, in the order of their public parts.
    pub fn keys(&self) -> impl Iterator<Item = &KeyRecord> {
        self.facts().tenants.api_keys.values()
    }

    /// Returns the newest administrative acts, newest first.
    pub fn audit(&self) -> impl Iterator<Item = &AuditEntry> {
        self.facts().audit_log.newest()
    }

    /// Returns the administrative acts that are not archived yet, oldest first.
    pub fn unarchived_entries(&self) -> impl Iterator<Item = &AuditEntry> {
        self.facts().audit_log.unarchived()
    }

    /// Returns the number of the last administrative act that the archive has; 0 before the first.
    pub const fn archived_entries(&self) -> u64 {
        self.facts().audit_log.archived()
    }

    /// Returns what a tenant has used so far.
    pub fn usage(&self, tenant: &TenantId) -> Usage {
        self.facts()
            .tenants
            .usage
            .get(tenant)
            .copied()
            .unwrap_or_default()
    }

    /// Returns the final usage of every existing tenant. It leaves out the charges of running
    /// attempts, which are estimates and may shrink. So no figure ever decreases.
    pub fn settled_usage(&self) -> BTreeMap<TenantId, Usage> {
        let mut open = BTreeMap::<&TenantId, u64>::new();
        for (_, AttemptRef { task, attempt }) in self.leases_by_deadline() {
            let held = self.task(&task);
            if let Some((task, lease)) = held.and_then(|task| Some((task, task.lease_of(attempt)?)))
            {
                let charged = open.entry(&task.tenant).or_default();
                *charged = charged.saturating_add(lease.charge);
            }
        }
        let default = TenantId::default();
        let made = self.facts().tenants.records.keys().cloned();
        std::iter::once(default)
            .chain(made)
            .map(|id| {
                let mut usage = self.usage(&id);
                let charged = open.get(&id).copied().unwrap_or(0);
                usage.core_ms = usage.core_ms.saturating_sub(charged);
                (id, usage)
            })
            .collect()
    }

    /// Returns a tenant's usage counters; `None` if the tenant does not exist.
    pub(crate) fn usage_mut(&mut self, tenant: &TenantId) -> Option<&mut Usage> {
        if !self.has_tenant(tenant) {
            return None;
        }
        Some(
            self.facts_mut()
                .tenants
                .usage
                .entry(tenant.clone())
                .or_default(),
        )
    }

    /// Returns a tenant's share of the cluster.
    pub fn share(&self, tenant: &TenantId) -> FairShare {
        FairShare {
            weight: self.tenant(tenant).weight,
            finish: self
                .facts()
                .schedule
                .shares
                .get(tenant)
                .copied()
                .unwrap_or(0),
        }
    }

    /// Returns a tenant's current tasks and plugins in numbers.
    pub fn holdings(&self, tenant: &TenantId) -> Holdings {
        let (live_tasks, queued_bytes) = self.live_of(tenant);
        Holdings {
            live_tasks,
            queued_bytes,
            running: self.running_of(tenant),
            plugins: self.held(tenant).count() as u64,
            stored_bytes: self.stored_bytes_of(tenant),
        }
    }

    /// Returns the bytes of a tenant's components, without those of retired plugins.
    pub(crate) fn stored_bytes_of(&self, tenant: &TenantId) -> u64 {
        let stored = self.held(tenant).filter(|plugin| !plugin.is_retired());
        stored.map(|plugin| plugin.bytes).sum()
    }

    /// Resolves a name and version for a tenant: its own plugin, else a public one, else one that
    /// was shared with it. The plugin may be in any state.
    pub fn plugin_version(
        &self,
        tenant: &TenantId,
        name: &str,
        version: &str,
    ) -> Option<&PluginRecord> {
        let facts = self.facts();
        let of = |names: &Names| {
            let plugin = self.plugin(names.get(name)?.get(version)?)?;
            plugin.is_visible_to(tenant).then_some(plugin)
        };
        let named = facts.plugins.names.get(tenant).and_then(of);
        named
            .or_else(|| of(&facts.plugins.public_names))
            .or_else(|| {
                let offered = self.offered(tenant, name, Some(version));
                offered.into_iter().next()
            })
    }

    /// Returns every version under a name, newest first by semantic version: the tenant's own
    /// plugins, else the public ones, else those that were shared with it.
    pub fn plugin_versions(&self, tenant: &TenantId, name: &str) -> Vec<&PluginRecord> {
        newest_first(self.namespaces(tenant, name).next().unwrap_or_default())
    }

    /// Returns the version that a bare name means for a tenant, if every signer is trusted.
    pub fn latest_plugin(&self, tenant: &TenantId, name: &str) -> Option<&PluginRecord> {
        self.default_plugin(tenant, name, |_| true)
    }

    /// Returns the version that a bare name means for a tenant: the pinned one, or else the greatest
    /// ready and trusted one by [`compare_defaults`].
    pub fn default_plugin(
        &self,
        tenant: &TenantId,
        name: &str,
        is_trusted: impl Fn(&PluginRecord) -> bool,
    ) -> Option<&PluginRecord> {
        let all = || {
            self.namespaces(tenant, name)
                .map(|it| self.with_namings(tenant, &it))
        };
        // A tenant's first version does not hide a public plugin while it is on standby.
        let active = all().find(|it| it.iter().any(|(naming, _)| *naming != Naming::Standby));
        let versions = active.or_else(|| all().next())?.into_iter();
        versions
            .filter(|(_, plugin)| plugin.state == PluginState::Ready)
            .filter(|(naming, plugin)| *naming == Naming::Pinned || is_trusted(plugin))
            .filter_map(|(naming, plugin)| {
                Some(((naming, plugin.facts.as_ref()?.version.as_str()), plugin))
            })
            .max_by(|a, b| compare_defaults(a.0, b.0))
            .map(|(_, plugin)| plugin)
    }

    /// Returns the versions under a name in up to three lists: the tenant's own, the public ones, and
    /// those that were shared with it. No list is empty.
    fn namespaces<'a>(
        &'a self,
        tenant: &TenantId,
        name: &str,
    ) -> impl Iterator<Item = Vec<&'a PluginRecord>> {
        let facts = self.facts();
        let of = move |names: &Names| -> Vec<&'a PluginRecord> {
            let versions = names.get(name).into_iter().flat_map(BTreeMap::values);
            versions
                .filter_map(|component| self.plugin(component))
                .filter(|plugin| plugin.is_visible_to(tenant))
                .collect()
        };
        let named = facts
            .plugins
            .names
            .get(tenant)
            .into_iter()
            .chain([&facts.plugins.public_names]);
        let offered = std::iter::once_with(move || self.offered(tenant, name, None));
        named.map(of).chain(offered).filter(|it| !it.is_empty())
    }

    /// Says whether other tenants share plugins under a name, or a version of it, that it does not
    /// mean for a tenant.
    pub fn is_ambiguous(&self, tenant: &TenantId, name: &str, version: Option<&str>) -> bool {
        self.offered(tenant, name, version).len() < self.called(tenant, name, version).len()
    }

    /// Returns the plugins that the name's owner shares under it. Before names have owners, it returns
    /// nothing if several tenants share one.
    fn offered(&self, tenant: &TenantId, name: &str, version: Option<&str>) -> Vec<&PluginRecord> {
        let mut called = self.called(tenant, name, version);
        if self.level() >= NAME_OWNERS_LEVEL {
            called.retain(|plugin| self.has_shared_name(tenant, plugin));
        } else if are_of_several(&called, tenant) {
            called.clear();
        }
        called
    }

    /// Returns the plugins that other tenants share with a tenant under a name. It reads every
    /// plugin that the tenant sees, so it is the last step of a lookup.
    fn called(&self, tenant: &TenantId, name: &str, version: Option<&str>) -> Vec<&PluginRecord> {
        let is_called = |plugin: &&PluginRecord| {
            let named = plugin.facts.as_ref().is_some_and(|facts| {
                facts.name == name && version.is_none_or(|version| facts.version == version)
            });
            named && !plugin.owners.contains_key(tenant)
        };
        self.plugins_visible_to(tenant).filter(is_called).collect()
    }
}

/// Returns whether more than one tenant shares a plugin with this tenant. The same bytes count as
/// the same plugin.
fn are_of_several(plugins: &[&PluginRecord], tenant: &TenantId) -> bool {
    let sharers = plugins.iter().flat_map(|plugin| plugin.sharers(tenant));
    plugins.len() > 1 && sharers.collect::<BTreeSet<_>>().len() > 1
}

fn newest_first(mut plugins: Vec<&PluginRecord>) -> Vec<&PluginRecord> {
    let version = |plugin: &PluginRecord| {
        let facts = plugin.facts.as_ref();
        facts.map(|facts| facts.version.clone()).unwrap_or_default()
    };
    plugins.sort_by(|a, b| compare_versions(&version(b), &version(a)));
    plugins
}
