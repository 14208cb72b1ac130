//! Owners of a plugin, sharing, and retirement.
//!
//! A component is stored once, even if several tenants upload it. Each of them shares and retires
//! it independently.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};

use super::tenants::check_actor;
use super::{Step, within};
use crate::limits::SHARED_WITH_MAX;
use crate::state::Names;
use crate::{
    AuditAction, Digest, Millis, Naming, Outcome, PluginRecord, PluginState, Problem, Refusal,
    State, TaskState, TenantId, Visibility, codes,
};

/// Shares a tenant's plugin with other tenants.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct SharePlugin {
    /// The plugin.
    #[n(0)]
    pub component: Digest,
    /// The tenant that shares it.
    #[n(1)]
    pub tenant: TenantId,
    /// The tenants that may use it.
    #[n(2)]
    pub visibility: Visibility,
    /// The caller to record in the audit log.
    #[n(3)]
    pub actor: String,
    /// When the command was proposed.
    #[n(4)]
    pub now: Millis,
}

/// Takes a plugin out of use.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RetirePlugin {
    /// The plugin.
    #[n(0)]
    pub component: Digest,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
    /// The tenant that retires it, while others keep it. All tenants if absent.
    #[n(2)]
    pub tenant: Option<TenantId>,
    /// The caller to record in the audit log.
    #[n(3)]
    pub actor: String,
}

// === impl SharePlugin ===

impl SharePlugin {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (component, tenant) = (&self.component, &self.tenant);
        check_actor(&self.actor)?;
        let plugin = state.plugin(component);
        let before = plugin.and_then(|plugin| plugin.owners.get(tenant));
        let is_same = *before.ok_or(Refusal::UnknownPlugin(*component))? == self.visibility;
        if is_same && !state.drop_readers(component, tenant) {
            return Ok(Outcome::PluginShared);
        }
        if self.visibility != Visibility::Private {
            state.check_usable(component, tenant)?;
        }
        if let Visibility::Shared(with) = &self.visibility {
            let (count, max) = (with.len() as u64, SHARED_WITH_MAX as u64);
            within("tenants that a plugin is shared with", count, max)?;
            if let Some(unknown) = with.iter().find(|with| !state.has_tenant(with)) {
                return Err(Refusal::UnknownTenant(unknown.clone()));
            }
        }
        if self.visibility == Visibility::Public {
            state.claim_public(component)?;
        }
        let plugin = state.plugin_mut(component);
        if let Some(shown) = plugin.and_then(|plugin| plugin.owners.get_mut(tenant)) {
            shown.clone_from(&self.visibility);
        }
        state.bind_name(component, tenant, &self.visibility);
        state.drop_readers(component, tenant);
        state.release_public(component);
        let act = AuditAction::PluginShared {
            component: *component,
            visibility: self.visibility.clone(),
        };
        let audit_log = &mut state.facts_mut().audit_log;
        audit_log.add(self.now, &self.actor, tenant.clone(), act);
        Ok(Outcome::PluginShared)
    }
}

// === impl RetirePlugin ===

impl RetirePlugin {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (component, tenant, now) = (&self.component, self.tenant.as_ref(), self.now);
        check_actor(&self.actor)?;
        let held =
            |plugin: &&PluginRecord| tenant.is_none_or(|tenant| plugin.owners.contains_key(tenant));
        let plugin = state.plugin(component).filter(held);
        let plugin = plugin.ok_or(Refusal::UnknownPlugin(*component))?;
        if plugin.is_retired() {
            return Ok(Outcome::PluginRetired { stop: Vec::new() });
        }
        let (owners, inspection) = (plugin.owners.clone(), plugin.task);
        let meanings = state.meanings(state.name_of(component), owners.keys());
        let concerned = tenant.or_else(|| owners.keys().next()).cloned();
        let act = AuditAction::PluginRetired {
            component: *component,
        };
        let audit_log = &mut state.facts_mut().audit_log;
        audit_log.add(now, &self.actor, concerned.unwrap_or_default(), act);
        for (owner, shared) in &owners {
            if tenant.is_none_or(|tenant| tenant == owner) {
                state.keep_readers(*component, owner, shared, now);
            }
        }
        if let Some(tenant) = tenant.filter(|_| owners.len() > 1) {
            if let Some(plugin) = state.plugin_mut(component) {
                plugin.owners.remove(tenant);
            }
            state.clear_settings(tenant, component);
            state.release_public(component);
            state.pass_over_revoked(meanings);
            return Ok(Outcome::PluginRetired { stop: Vec::new() });
        }
        // A restored plugin still withholds its code, but has lost its pin.
        for owner in owners.keys() {
            state.update_settings(owner, component, |it| {
                (it.naming, it.declared) = (Naming::Automatic, false);
            });
        }
        if let Some(plugin) = state.plugin_mut(component) {
            plugin.state = PluginState::Retired { at: now };
            for visibility in plugin.owners.values_mut() {
                *visibility = Visibility::Private;
            }
        }
        state.release_public(component);
        state.pass_over_revoked(meanings);
        let Ok(task) = state.unfinished(&inspection) else {
            return Ok(Outcome::PluginRetired { stop: Vec::new() });
        };
        let stop = task.running();
        let problem = Problem::new(codes::plugin::RETIRED, "the plugin was retired");
        state.finish_task(&inspection, TaskState::Failed(problem), now);
        Ok(Outcome::PluginRetired { stop })
    }
}

// === impl State ===

impl State {
    /// Checks that a component could have a name and version, and claims neither.
    ///
    /// # Errors
    /// Another component has them: one of the tenant, or a public one if this one is to be public.
    pub fn check_label(
        &self,
        tenant: &TenantId,
        component: &Digest,
        (name, version): (String, String),
        is_public: bool,
    ) -> Result<(), Refusal> {
        let is_taken = |names: &Names| {
            let owner = names.get(&name).and_then(|versions| versions.get(&version));
            owner.is_some_and(|owner| owner != component)
        };
        if self.facts().plugins.names.get(tenant).is_some_and(is_taken) {
            return Err(Refusal::VersionTaken { name, version });
        }
        if is_public && is_taken(&self.facts().plugins.public_names) {
            return Err(Refusal::PublicNameTaken { name, version });
        }
        Ok(())
    }

    /// Adds a tenant to the owners of a plugin, and removes it from the owners of the `idle` ones.
    pub(super) fn hold(
        &mut self,
        component: &Digest,
        tenant: &TenantId,
        idle: &[Digest],
    ) -> Result<(), Refusal> {
        let plugin = self
            .plugin(component)
            .ok_or(Refusal::UnknownPlugin(*component))?;
        if plugin.owners.contains_key(tenant) {
            return Ok(());
        }
        if let Some(facts) = plugin.facts.clone() {
            let label = (facts.name.as_str(), facts.version.as_str());
            if self.claim_name(tenant, label, *component) != *component {
                return Err(Refusal::VersionTaken {
                    name: facts.name,
                    version: facts.version,
                });
            }
        }
        self.leave_plugins(idle, tenant);
        if let Some(plugin) = self.plugin_mut(component) {
            plugin.owners.insert(tenant.clone(), Visibility::Private);
        }
        Ok(())
    }

    /// Removes a tenant from the owners of plugins. A plugin without owners is forgotten, and so are
    /// its circuits.
    pub(super) fn leave_plugins(&mut self, plugins: &[Digest], tenant: &TenantId) {
        for component in plugins {
            self.clear_settings(tenant, component);
            let Some(plugin) = self.plugin_mut(component) else {
                continue;
            };
            plugin.owners.remove(tenant);
            if plugin.owners.is_empty() {
                self.facts_mut().plugins.records.remove(component);
                let circuits: Vec<_> = self.circuits_of_plugin(component).collect();
                for circuit in &circuits {
                    self.remove_circuit(circuit);
                }
            }
        }
    }

    /// Claims the plugin's name and version for each owner, and removes the owners that have
    /// another component under them.
    ///
    /// # Errors
    /// The conflicting component of one owner, if every owner has a conflict.
    pub(super) fn claim_for_holders(
        &mut self,
        component: Digest,
        label: (&str, &str),
    ) -> Result<(), Digest> {
        let owners = self.plugin(&component).map(|plugin| plugin.owners.clone());
        let mut left = BTreeMap::new();
        let mut other = component;
        for (tenant, visibility) in owners.unwrap_or_default() {
            let owner = self.claim_name(&tenant, label, component);
            if owner == component {
                left.insert(tenant, visibility);
            } else {
                other = owner;
            }
        }
        if left.is_empty() {
            return Err(other);
        }
        if let Some(plugin) = self.plugin_mut(&component) {
            plugin.owners = left;
        }
        Ok(())
    }

    /// Reserves the public name of a plugin.
    fn claim_public(&mut self, component: &Digest) -> Result<(), Refusal> {
        let facts = self
            .plugin(component)
            .and_then(|plugin| plugin.facts.clone());
        let facts = facts.ok_or(Refusal::PluginInspecting(*component))?;
        let versions = self
            .facts_mut()
            .plugins
            .public_names
            .entry(facts.name.clone())
            .or_default();
        let owner = versions.entry(facts.version.clone()).or_insert(*component);
        if owner == component {
            return Ok(());
        }
        Err(Refusal::PublicNameTaken {
            name: facts.name,
            version: facts.version,
        })
    }

    /// Frees the public name of a plugin that is no longer public.
    fn release_public(&mut self, component: &Digest) {
        let Some(plugin) = self.plugin(component).filter(|plugin| !plugin.is_public()) else {
            return;
        };
        let Some(name) = plugin.facts.as_ref().map(|facts| facts.name.clone()) else {
            return;
        };
        let public = &mut self.facts_mut().plugins.public_names;
        if let Some(versions) = public.get_mut(&name) {
            versions.retain(|_, owner| owner != component);
            if versions.is_empty() {
                public.remove(&name);
            }
        }
    }
}
