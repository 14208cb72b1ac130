//! Published verifying keys by tenant and name.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};

use super::State;
use crate::{TenantId, VerifyingKeyName};

/// Each tenant's key names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub(crate) struct KeyNames(BTreeMap<TenantId, BTreeMap<String, VerifyingKeyName>>);

// === impl KeyNames ===

impl KeyNames {
    /// Returns the record of a tenant's key name, and creates it if it is missing.
    pub(crate) fn entry(&mut self, tenant: &TenantId, name: &str) -> &mut VerifyingKeyName {
        let names = self.0.entry(tenant.clone()).or_default();
        let made = || VerifyingKeyName {
            name: name.to_owned(),
            owner: tenant.clone(),
            versions: Vec::new(),
        };
        names.entry(name.to_owned()).or_insert_with(made)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &VerifyingKeyName> {
        self.0.values().flat_map(BTreeMap::values)
    }
}

// === impl State ===

impl State {
    /// Returns the keys under a tenant's name.
    pub fn verifying_key_named(&self, tenant: &TenantId, name: &str) -> Option<&VerifyingKeyName> {
        self.facts().verifying_keys.names.0.get(tenant)?.get(name)
    }

    /// Returns every name of keys, by tenant and name.
    pub fn verifying_keys(&self) -> impl Iterator<Item = &VerifyingKeyName> {
        self.facts().verifying_keys.names.all()
    }

    /// Returns a tenant's names of keys, in their order.
    pub fn verifying_keys_of(&self, tenant: &TenantId) -> impl Iterator<Item = &VerifyingKeyName> {
        let names = self.facts().verifying_keys.names.0.get(tenant);
        names.into_iter().flat_map(BTreeMap::values)
    }

    /// Returns how many names a tenant publishes keys under.
    pub(crate) fn verifying_key_names_of(&self, tenant: &TenantId) -> u64 {
        let names = self.facts().verifying_keys.names.0.get(tenant);
        names.map_or(0, |names| names.len() as u64)
    }
}
