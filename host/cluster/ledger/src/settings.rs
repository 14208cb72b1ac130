//! An owner's settings of a plugin: whether its bare name means it, and whether sharing discloses its code.

use std::cmp::Ordering;

use minicbor::{Decode, Encode};

use crate::plugin::{compare_versions, prerelease};
use crate::{Digest, PluginRecord, State, TenantId, Visibility};

/// One owner's settings of one version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct PluginSettings {
    /// When the bare name means this version.
    #[n(0)]
    pub naming: Naming,
    /// Whether a file of `aureole apply` chose `naming`, so that the next file may change it.
    #[n(1)]
    pub declared: bool,
    /// Whether this owner's sharing withholds the component. It is not a part of [`Visibility`], so a
    /// client or gateway of an earlier release cannot drop it by changing the sharing.
    #[n(2)]
    pub use_only: bool,
}

/// When a bare name means a version. A later variant wins over an earlier one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(index_only)]
pub enum Naming {
    /// Only while no other version is ready.
    #[n(0)]
    Standby,
    /// While it is the newest ready release.
    #[default]
    #[n(1)]
    Automatic,
    /// Always. An owner pins at most one version of a name.
    #[n(2)]
    Pinned,
}

// === impl PluginSettings ===

impl PluginSettings {
    /// The level that introduced these settings, later signers, and records of a circuit's use.
    pub const LEVEL: u32 = 10;
}

/// Compares two ready versions. The bare name means the greater one.
pub fn compare_defaults(a: (Naming, &str), b: (Naming, &str)) -> Ordering {
    let rank = |(naming, version): (Naming, &str)| (naming, prerelease(version).is_none());
    rank(a).cmp(&rank(b)).then_with(|| match a.0 {
        // The older one wins, so that an upgrade which waits on standby takes no callers.
        Naming::Standby => compare_versions(b.1, a.1),
        Naming::Automatic | Naming::Pinned => compare_versions(a.1, b.1),
    })
}

// === impl State ===

impl State {
    /// Returns a tenant's own settings of a plugin.
    pub fn plugin_settings(&self, tenant: &TenantId, component: &Digest) -> PluginSettings {
        let own = self.facts().plugins.settings.get(tenant);
        own.and_then(|own| own.get(component))
            .copied()
            .unwrap_or_default()
    }

    /// Says whether a tenant owns a plugin, or an owner shares the code with it.
    pub fn may_download(&self, tenant: &TenantId, plugin: &PluginRecord) -> bool {
        let discloses = |owner| !self.plugin_settings(owner, &plugin.component).use_only;
        plugin.owners.contains_key(tenant) || plugin.sharers(tenant).any(discloses)
    }

    /// Returns each version of one name with the naming that holds for a tenant.
    ///
    /// Any tenant with the bytes can become an owner. So only the tenant itself decides among its own
    /// versions, only the publishing owners among public ones, and only the name's owners among
    /// shared ones.
    pub(crate) fn with_namings<'a>(
        &self,
        tenant: &TenantId,
        versions: &[&'a PluginRecord],
    ) -> Vec<(Naming, &'a PluginRecord)> {
        let are_own = versions.iter().any(|it| it.owners.contains_key(tenant));
        let are_public = versions.iter().any(|it| it.is_public());
        let naming = |plugin: &PluginRecord| {
            let of = |owner: &TenantId| self.plugin_settings(owner, &plugin.component).naming;
            if are_own {
                return of(tenant);
            }
            let facts = plugin.facts.as_ref();
            let owners = facts.and_then(|facts| self.name_owners(tenant, &facts.name));
            let deciding = plugin.sharers(tenant).filter(|owner| match are_public {
                true => plugin.owners.get(*owner) == Some(&Visibility::Public),
                false => owners.is_none_or(|owners| owners.contains(*owner)),
            });
            deciding.map(of).max().unwrap_or_default()
        };
        versions.iter().map(|it| (naming(it), *it)).collect()
    }

    /// Changes a tenant's settings of a plugin. Default settings take no room.
    pub(crate) fn update_settings(
        &mut self,
        tenant: &TenantId,
        component: &Digest,
        change: impl FnOnce(&mut PluginSettings),
    ) {
        let mut settings = self.plugin_settings(tenant, component);
        change(&mut settings);
        let all = &mut self.facts_mut().plugins.settings;
        let own = all.entry(tenant.clone()).or_default();
        if settings == PluginSettings::default() {
            own.remove(component);
        } else {
            own.insert(*component, settings);
        }
        if own.is_empty() {
            all.remove(tenant);
        }
    }

    /// Drops the settings of a tenant that does not own the plugin.
    pub(crate) fn clear_settings(&mut self, tenant: &TenantId, component: &Digest) {
        self.update_settings(tenant, component, |it| *it = PluginSettings::default());
    }
}
