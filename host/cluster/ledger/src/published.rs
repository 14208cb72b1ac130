//! Published names of verifying keys, and revoked keys.

use minicbor::{Decode, Encode};

use crate::{CircuitId, Digest, Millis, TenantId};

/// A name that keys are published under, one after the other.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct VerifyingKeyName {
    /// The name, `[a-z0-9-]{1,63}`.
    #[n(0)]
    pub name: String,
    /// The tenant that owns the name. Each tenant has its own names.
    #[n(1)]
    pub owner: TenantId,
    /// The keys, oldest first; never empty. The last is the current one. Earlier keys still verify
    /// unless they are revoked.
    #[n(2)]
    pub versions: Vec<VerifyingKeyVersion>,
}

/// A key under a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct VerifyingKeyVersion {
    /// The key's version under the name, from 1.
    #[n(0)]
    pub version: u32,
    /// The circuit that the key belongs to.
    #[n(1)]
    pub circuit: CircuitId,
    /// Identity of the key.
    #[n(2)]
    pub key: Digest,
    /// When the key became the current one.
    #[n(3)]
    pub published_at: Millis,
}

/// The record of a revoked verifying key.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct VerifyingKeyRevocation {
    /// Identity of the key.
    #[n(0)]
    pub key: Digest,
    /// The human-readable reason.
    #[n(1)]
    pub reason: String,
    /// When the key was revoked.
    #[n(2)]
    pub at: Millis,
}
