//! Published verifying keys by tenant and name.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};

use super::State;
use crate::{TenantId, VerifyingKeyName};

/// Each tenant's key names. They are serialized as one list of names and records, and each record
/// names its owner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "Vec<(String, VerifyingKeyName)>")]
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

    fn all(&self) -> impl Iterator<Item = &VerifyingKeyName> {
        self.0.values().flat_map(BTreeMap::values)
    }
}

impl From<Vec<(String, VerifyingKeyName)>> for KeyNames {
    fn from(list: Vec<(String, VerifyingKeyName)>) -> Self {
        let mut names = Self::default();
        for (name, record) in list {
            let of_owner = names.0.entry(record.owner.clone()).or_default();
            of_owner.insert(name, record);
        }
        names
    }
}

impl Serialize for KeyNames {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let list: Vec<(&str, &VerifyingKeyName)> =
            self.all().map(|record| (&*record.name, record)).collect();
        list.serialize(serializer)
    }
}

// === impl State ===

impl State {
    /// Returns the keys under a tenant's name.
    pub fn verifying_key_named(&self, tenant: &TenantId, name: &str) -> Option<&VerifyingKeyName> {
        self.facts().verifying_keys.0.get(tenant)?.get(name)
    }

    /// Returns every name of keys, by tenant and name.
    pub fn verifying_keys(&self) -> impl Iterator<Item = &VerifyingKeyName> {
        self.facts().verifying_keys.all()
    }

    /// Returns a tenant's names of keys, in their order.
    pub fn verifying_keys_of(&self, tenant: &TenantId) -> impl Iterator<Item = &VerifyingKeyName> {
        let names = self.facts().verifying_keys.0.get(tenant);
        names.into_iter().flat_map(BTreeMap::values)
    }

    /// Returns how many names a tenant publishes keys under.
    pub(crate) fn verifying_key_names_of(&self, tenant: &TenantId) -> u64 {
        let names = self.facts().verifying_keys.0.get(tenant);
        names.map_or(0, |names| names.len() as u64)
    }
}
