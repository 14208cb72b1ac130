//! Verifying keys.

use aureole_api::rest::{CircuitKey, VerifyingKey, VerifyingKeyList};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};

use crate::{
    Condition, Roles, Verb,
    caller::{ADMINS, AUTHORS, READERS},
};

/// Lists the names of keys that the caller may see, and the revocations of keys that it can use.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListVerifyingKeys;

/// Returns the keys that were published under a name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetVerifyingKey {
    /// The name, as the caller wrote it.
    pub name: String,
}

/// Makes a ready circuit's key the current one under a name. Earlier keys still verify proofs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublishVerifyingKey {
    /// The name, as the caller wrote it.
    pub name: String,
    /// The circuit.
    pub circuit: CircuitId,
    /// The condition for the change.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Returns a ready circuit's key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetCircuitKey {
    /// The circuit.
    pub circuit: CircuitId,
}

/// Revokes a circuit's key permanently, and every other digest of the same halo2 key. A second revocation succeeds and keeps the first reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RevokeVerifyingKey {
    /// The circuit.
    pub circuit: CircuitId,
    /// The reason, as free text.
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
    const TAKES: std::time::Duration = crate::LONG;
}
