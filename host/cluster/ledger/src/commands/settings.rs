//! Changes an owner's settings of a plugin.

use minicbor::{Decode, Encode};

use super::Step;
use super::tenants::check_actor;
use crate::limits::AWAITED_PLUGINS_MAX;
use crate::{
    AuditAction, Digest, Millis, NAME_OWNERS_LEVEL, Naming, Outcome, PluginSettings, Refusal,
    State, TenantId,
};

/// Changes [`PluginSettings`]. An absent field keeps its value.
///
/// A tenant may put a component on standby before it uploads it, so that the upload moves no name.
/// A tenant that pins a plugin which is shared with it moves the name to that plugin's owner.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ConfigurePlugin {
    /// The plugin.
    #[n(0)]
    pub component: Digest,
    /// The owner.
    #[n(1)]
    pub tenant: TenantId,
    /// When the bare name means this version. Pinning it unpins the name's other version.
    #[n(2)]
    pub naming: Option<Naming>,
    /// Whether a file chose `naming`. It counts only together with `naming`.
    #[n(3)]
    pub declared: bool,
    /// Whether sharing withholds the component.
    #[n(4)]
    pub use_only: Option<bool>,
    /// The caller to record in the audit log.
    #[n(5)]
    pub actor: String,
    /// When the command was proposed.
    #[n(6)]
    pub now: Millis,
}

// === impl ConfigurePlugin ===

impl ConfigurePlugin {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (component, tenant) = (&self.component, &self.tenant);
        check_actor(&self.actor)?;
        state.check_active(tenant)?;
        if (self.naming, self.use_only) == (Some(Naming::Pinned), None)
            && state.level() >= NAME_OWNERS_LEVEL
            && state.is_offered_to(tenant, component)
        {
            state.check_default_key(component)?;
            if state.move_name(tenant, component) {
                let settings = PluginSettings {
                    naming: Naming::Pinned,
                    ..PluginSettings::default()
                };
                self.record(state, settings);
            }
            return Ok(Outcome::PluginConfigured);
        }
        let configured = state
            .facts()
            .plugins
            .settings
            .get(tenant)
            .into_iter()
            .flatten();
        let others = configured
            .map(|(other, _)| *other)
            .filter(|it| it != component);
        let (owned, awaited): (Vec<_>, Vec<_>) = others.partition(|it| state.owns(tenant, it));
        if !state.owns(tenant, component) {
            if (self.naming, self.use_only) != (Some(Naming::Standby), None) {
                return Err(Refusal::UnknownPlugin(*component));
            }
            for other in awaited.iter().skip(AWAITED_PLUGINS_MAX - 1) {
                state.clear_settings(tenant, other);
            }
        }
        let before = state.plugin_settings(tenant, component);
        let meanings = state.meanings(state.name_of(component), [tenant]);
        if self.naming > Some(before.naming) {
            state.check_default_key(component)?;
        }
        if self.naming == Some(Naming::Pinned) {
            state.check_usable(component, tenant)?;
            for other in &owned {
                if state.name_of(other) == state.name_of(component) {
                    state.update_settings(tenant, other, |it| {
                        it.naming = it.naming.min(Naming::Automatic);
                    });
                }
            }
        }
        let settings = PluginSettings {
            naming: self.naming.unwrap_or(before.naming),
            declared: self.naming.map_or(before.declared, |_| self.declared),
            use_only: self.use_only.unwrap_or(before.use_only),
        };
        if settings != before {
            state.update_settings(tenant, component, |it| *it = settings);
            self.record(state, settings);
        }
        state.pass_over_revoked(meanings);
        Ok(Outcome::PluginConfigured)
    }

    fn record(&self, state: &mut State, settings: PluginSettings) {
        let act = AuditAction::PluginConfigured {
            component: self.component,
            settings,
        };
        let audit_log = &mut state.facts_mut().audit_log;
        audit_log.add(self.now, &self.actor, self.tenant.clone(), act);
    }
}

// === impl State ===

impl State {
    /// Says whether a tenant has uploaded a plugin.
    pub fn owns(&self, tenant: &TenantId, component: &Digest) -> bool {
        self.plugin(component)
            .is_some_and(|plugin| plugin.owners.contains_key(tenant))
    }

    pub(crate) fn name_of(&self, component: &Digest) -> Option<&str> {
        Some(&self.plugin(component)?.facts.as_ref()?.name)
    }
}
