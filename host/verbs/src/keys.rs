//! Verifying keys.

use aureole_api::rest::{CircuitKey, VerifyingKey, VerifyingKeyList};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};

use crate::{
    Condition, Roles, Verb,
    caller::{ADMINS, AUTHORS, READERS},
};

/// Every name of keys that the caller may see, and the revocations of keys that it can use.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListVerifyingKeys;

/// The keys under a name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetVerifyingKey {
    /// As the caller wrote it.
    pub name: String,
}

/// Makes a ready circuit's key the current one under a name. The keys before it go on verifying.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublishVerifyingKey {
    /// As the caller wrote it.
    pub name: String,
    /// Whose key.
    pub circuit: CircuitId,
    /// The state that the change is meant for.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// A ready circuit's key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetCircuitKey {
    /// Whose.
    pub circuit: CircuitId,
}

/// Revokes a circuit's key for good. Revoking twice is no error, and the first reason stays.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RevokeVerifyingKey {
    /// Whose key.
    pub circuit: CircuitId,
    /// Why, for people.
    pub reason: String,
}

impl Verb for ListVerifyingKeys {
    type Answer = VerifyingKeyList;
    const NAME: &'static str = "verifying_keys";
    const ROLES: Roles = READERS;
}

impl Verb for GetVerifyingKey {
    type Answer = VerifyingKey;
    const NAME: &'static str = "verifying_key";
    const ROLES: Roles = READERS;
}

impl Verb for GetCircuitKey {
    type Answer = CircuitKey;
    const NAME: &'static str = "circuit_key";
    const ROLES: Roles = READERS;
}

impl Verb for PublishVerifyingKey {
    type Answer = VerifyingKey;
    const NAME: &'static str = "publish_verifying_key";
    const ROLES: Roles = AUTHORS;
}

impl Verb for RevokeVerifyingKey {
    type Answer = CircuitKey;
    const NAME: &'static str = "revoke_verifying_key";
    const ROLES: Roles = ADMINS;
}
