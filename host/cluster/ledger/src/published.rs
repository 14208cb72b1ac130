//! Published names of verifying keys, and revoked keys.

use serde::{Deserialize, Serialize};

use crate::{CircuitId, Digest, Millis, TenantId};

/// A name that keys are published under, one after the other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyingKeyName {
    /// The name, `[a-z0-9-]{1,63}`.
    pub name: String,
    /// The tenant that owns the name. Each tenant has its own names.
    pub owner: TenantId,
    /// The keys, oldest first; never empty. The last is the current one. Earlier keys still verify
    /// unless they are revoked.
    pub versions: Vec<VerifyingKeyVersion>,
}

/// A key under a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyingKeyVersion {
    /// The key's version under the name, from 1.
    pub version: u32,
    /// The circuit that the key belongs to.
    pub circuit: CircuitId,
    /// Identity of the key.
    pub key: Digest,
    /// When the key became the current one.
    pub published_at: Millis,
}

/// The record of a revoked verifying key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyingKeyRevocation {
    /// Identity of the key.
    pub key: Digest,
    /// The human-readable reason.
    pub reason: String,
    /// When the key was revoked.
    pub at: Millis,
}
