//! Keeps a plugin's bare name from moving to a version whose verifying key is revoked.
//!
//! A revocation itself moves no name: its callers get a refusal, and not the proofs of an older circuit.

use crate::{Digest, Naming, Refusal, State, TenantId};

/// The level that introduced this rule.
const LEVEL: u32 = 13;

// === impl State ===

impl State {
    /// Refuses a version whose default circuit has a revoked key.
    pub(super) fn check_default_key(&self, component: &Digest) -> Result<(), Refusal> {
        let facts = self.plugin(component).and_then(|it| it.facts.as_ref());
        match facts.and_then(|it| self.ready_circuit(&it.default_circuit?)) {
            Some((_, circuit)) if self.level() >= LEVEL => {
                self.check_unrevoked(&circuit.key_digest)
            }
            _ => Ok(()),
        }
    }

    /// Returns the version that a name means for each of these tenants. Call [`State::pass_over_revoked`] with it
    /// after a change that can move the name.
    pub(super) fn meanings<'a>(
        &self,
        name: Option<&str>,
        tenants: impl IntoIterator<Item = &'a TenantId>,
    ) -> Vec<Meaning> {
        let name = name.filter(|_| self.level() >= LEVEL);
        let meanings = tenants.into_iter().filter_map(|tenant| {
            Some(Meaning {
                tenant: tenant.clone(),
                name: name?.to_owned(),
                version: self.latest_plugin(tenant, name?).map(|it| it.component),
            })
        });
        meanings.collect()
    }

    /// Puts each of an owner's versions on standby that would take the name with a revoked key.
    pub(super) fn pass_over_revoked(&mut self, before: Vec<Meaning>) {
        for Meaning {
            tenant,
            name,
            version,
        } in before
        {
            while let Some(now) = self.latest_plugin(&tenant, &name).map(|it| it.component)
                && Some(now) != version
                && self.owns(&tenant, &now)
                && self.check_default_key(&now).is_err()
                && self.plugin_settings(&tenant, &now).naming != Naming::Standby
            {
                self.update_settings(&tenant, &now, |it| it.naming = Naming::Standby);
            }
        }
    }
}

/// The version that a name meant for a tenant.
pub(super) struct Meaning {
    tenant: TenantId,
    name: String,
    version: Option<Digest>,
}
