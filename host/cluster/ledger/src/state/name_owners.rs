//! Which other tenant a shared name stands for.
//!
//! Sharing needs no consent. So only the tenant itself gives a name to another owner, and the name stays
//! there also after that owner has unshared or retired its plugins. The operators' tenant needs no such choice, because
//! it can make a name public too. Below level 15, the first owner that shared a name got it.
//!
//! A name under which nothing is shared with its tenant any more is *dormant*. Beyond their limit, the
//! owners with the most dormant names lose some, so that a flood of names frees no other owner's name.

use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Encode};

use super::State;
use crate::limits::{DORMANT_NAMES_MAX, DORMANT_NAMES_STEP, PUBLISHED_NAMES_MAX};
use crate::{AUDITED_LEVEL, Digest, PluginRecord, ROOM_LEVEL, TenantId, Visibility};

/// The level from which a shared name stays with its first owner.
pub const NAME_OWNERS_LEVEL: u32 = 13;

/// A shared plugin has the name only if all of these owners share it. They are several if the
/// ledger cannot tell who was first, or a chosen component has several sharers.
type Owners = BTreeSet<TenantId>;

/// An entry is removed only at a limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct NameOwners {
    /// The owner that last made a plugin of each name public.
    #[n(0)]
    pub(crate) published: BTreeMap<String, TenantId>,
    /// By the tenant that uses them: the names that were shared with it.
    #[n(1)]
    pub(crate) shared: BTreeMap<TenantId, BTreeMap<String, Owners>>,
}

impl NameOwners {
    /// Returns the number of shared names, counted once for each tenant.
    fn count(&self) -> usize {
        self.shared.values().map(BTreeMap::len).sum()
    }
}

impl State {
    /// Returns the owners that a shared name stands for.
    pub(crate) fn name_owners(&self, tenant: &TenantId, name: &str) -> Option<&Owners> {
        self.facts.plugins.name_owners.shared.get(tenant)?.get(name)
    }

    /// Says whether a plugin is shared with a tenant by the owners that its name stands for.
    pub(crate) fn has_shared_name(&self, tenant: &TenantId, plugin: &PluginRecord) -> bool {
        let facts = plugin.facts.as_ref();
        let owners = facts.and_then(|facts| self.name_owners(tenant, &facts.name));
        let shares = |owner| plugin.sharers(tenant).any(|sharer| sharer == owner);
        owners.is_some_and(|owners| owners.iter().all(shares))
    }

    /// Binds a shared plugin's name for each tenant that need not choose an owner for it.
    pub(crate) fn bind_name(&mut self, component: &Digest, owner: &TenantId, shared: &Visibility) {
        if self.level() < NAME_OWNERS_LEVEL {
            return;
        }
        let before = self.facts.plugins.name_owners.count();
        let mut shared = shared.clone();
        if self.level() >= AUDITED_LEVEL
            && *owner != TenantId::default()
            && let (Visibility::Shared(tenants), Some(name)) =
                (&mut shared, self.name_of(component))
        {
            tenants.retain(|tenant| self.earlier_owner(tenant, name).is_some());
        }
        self.bind_names(&[(*component, owner.clone(), shared)]);
        if self.level() >= ROOM_LEVEL {
            self.limit_names(before);
            self.forget_publishers();
        }
    }

    /// Forgets dormant names now and then, if there are too many. `before` is the count before the last change.
    fn limit_names(&mut self, before: usize) {
        let count = self.facts.plugins.name_owners.count();
        if count > DORMANT_NAMES_MAX && count / DORMANT_NAMES_STEP > before / DORMANT_NAMES_STEP {
            self.forget_dormant_names();
        }
    }

    /// Keeps `DORMANT_NAMES_MAX` dormant names, in equal parts for the owners that have many.
    fn forget_dormant_names(&mut self) {
        let mut in_use = BTreeSet::new();
        for plugin in self.plugins() {
            for shared in plugin.owners.values() {
                if let (Visibility::Shared(tenants), Some(facts)) = (shared, &plugin.facts) {
                    in_use.extend(tenants.iter().map(|tenant| (tenant, &facts.name)));
                }
            }
        }
        let mut counts = BTreeMap::<&Owners, usize>::new();
        let mut dormant = Vec::new();
        for (tenant, names) in &self.facts.plugins.name_owners.shared {
            for (name, owners) in names {
                if in_use.contains(&(tenant, name)) {
                    continue;
                }
                // A stranger can make such entries in another's name, but the next share restores them.
                let rank = if owners.iter().eq(self.earlier_owner(tenant, name)) {
                    usize::MAX
                } else {
                    let count = counts.entry(owners).or_default();
                    *count += 1;
                    *count
                };
                dormant.push((rank, tenant, name));
            }
        }
        dormant.sort_by_key(|(rank, _, _)| *rank);
        let surplus: Vec<_> = dormant
            .into_iter()
            .skip(DORMANT_NAMES_MAX)
            .map(|(_, tenant, name)| (tenant.clone(), name.clone()))
            .collect();
        for (tenant, name) in surplus {
            if let Some(names) = self.facts.plugins.name_owners.shared.get_mut(&tenant) {
                names.remove(&name);
            }
        }
    }

    /// Forgets the publishers of names that are no longer public, as far as the limit needs that.
    fn forget_publishers(&mut self) {
        let published = &mut self.facts.plugins.name_owners.published;
        let surplus = published.len().saturating_sub(PUBLISHED_NAMES_MAX);
        let names = published.keys();
        let former = names.filter(|name| !self.facts.plugins.public_names.contains_key(*name));
        for name in Vec::from_iter(former.take(surplus).cloned()) {
            published.remove(&name);
        }
    }

    /// Returns the owner of a name that is not new to a tenant: the tenant itself if it has used the name for
    /// its own plugins, or else the name's last publisher.
    fn earlier_owner<'a>(&'a self, tenant: &'a TenantId, name: &str) -> Option<&'a TenantId> {
        let own = self.facts.plugins.names.get(tenant);
        let own = own.filter(|own| own.contains_key(name)).map(|_| tenant);
        own.or_else(|| self.facts.plugins.name_owners.published.get(name))
    }

    /// Binds the names of the shares that exist, or ended by a retirement, when the cluster reaches
    /// the level.
    pub(crate) fn find_name_owners(&mut self) {
        let mut shares = Vec::new();
        // The retired ones first, so that a current publisher replaces a former one.
        for plugin in self.plugins() {
            let kept = plugin.retirements.iter();
            shares.extend(
                kept.map(|(owner, (_, shared))| (plugin.component, owner.clone(), shared.clone())),
            );
        }
        for plugin in self.plugins() {
            let owners = plugin.owners.iter();
            shares.extend(owners.map(|(owner, it)| (plugin.component, owner.clone(), it.clone())));
        }
        self.bind_names(&shares);
    }

    /// Binds the names of shares that count as made at the same time.
    fn bind_names(&mut self, shares: &[(Digest, TenantId, Visibility)]) {
        let mut offers = BTreeMap::<(&TenantId, String), Owners>::new();
        for (component, owner, shared) in shares {
            let Some(name) = self.name_of(component).map(str::to_owned) else {
                continue;
            };
            match shared {
                Visibility::Private => {}
                Visibility::Public => {
                    self.facts
                        .plugins
                        .name_owners
                        .published
                        .insert(name, owner.clone());
                }
                Visibility::Shared(tenants) => {
                    for tenant in tenants {
                        let owners = offers.entry((tenant, name.clone())).or_default();
                        owners.insert(owner.clone());
                    }
                }
            }
        }
        for ((tenant, name), sharers) in offers {
            let earlier = self.earlier_owner(tenant, &name);
            let owners = earlier.map_or(sharers, |owner| Owners::from([owner.clone()]));
            let shared = &mut self.facts.plugins.name_owners.shared;
            let names = shared.entry(tenant.clone()).or_default();
            names.entry(name).or_insert(owners);
        }
    }

    /// Returns the owners that share another's plugin with a tenant by naming that tenant.
    fn offerers(&self, tenant: &TenantId, component: &Digest) -> Owners {
        let plugin = self
            .plugin(component)
            .filter(|_| !self.owns(tenant, component));
        let owners = plugin.into_iter().flat_map(|plugin| &plugin.owners);
        owners
            .filter(|(_, shared)| matches!(shared, Visibility::Shared(to) if to.contains(tenant)))
            .map(|(owner, _)| owner.clone())
            .collect()
    }

    /// Says whether a tenant may move a name to the owner of this plugin.
    pub fn is_offered_to(&self, tenant: &TenantId, component: &Digest) -> bool {
        !self.offerers(tenant, component).is_empty()
    }

    /// Moves a name to the owners that offer this plugin to a tenant. Returns whether it moved.
    pub(crate) fn move_name(&mut self, tenant: &TenantId, component: &Digest) -> bool {
        let plugin = self.plugin(component);
        let moves = plugin.is_some_and(|plugin| !self.has_shared_name(tenant, plugin));
        let Some(name) = self.name_of(component).filter(|_| moves).map(str::to_owned) else {
            return false;
        };
        let (owners, before) = (
            self.offerers(tenant, component),
            self.facts.plugins.name_owners.count(),
        );
        let names = self.facts.plugins.name_owners.shared.entry(tenant.clone());
        names.or_default().insert(name, owners);
        if self.level() >= AUDITED_LEVEL {
            self.limit_names(before);
        }
        true
    }
}
