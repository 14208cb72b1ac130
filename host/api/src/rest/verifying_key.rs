//! Verifying keys on the wire: published, rotated, revoked.

use serde::{Deserialize, Serialize};

use super::Timestamp;
#[cfg(feature = "schema")]
use super::form;

/// A circuit's verifying key.
///
/// halo2 keys have no binary form. A verifier makes the key from the circuit's canonical bytes and
/// compares its digest with this one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CircuitKey {
    /// The circuit.
    pub circuit: String,
    /// The key's digest: a hash over proof system, crate versions, k, circuit and pinned key.
    pub key_digest: String,
    /// SHA-256 of the circuit's canonical bytes.
    pub circuit_digest: String,
    /// The path of these bytes on this node.
    pub url: String,
    /// The exact size of its proofs.
    pub proof_bytes: u64,
    /// Its published names, each with the key's version.
    #[serde(default)]
    pub names: Vec<String>,
    /// Set if the key is revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Revocation>,
    /// In the answer to a revocation: the other digests of the same halo2 key, which are revoked too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also_revoked: Vec<String>,
}

/// The revocation of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Revocation {
    /// The key's digest.
    pub key_digest: String,
    /// The reason.
    pub reason: String,
    /// When it was revoked.
    pub at: Timestamp,
}

/// A published name and its keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct VerifyingKey {
    /// The name.
    pub name: String,
    /// The tenant that owns it. Each tenant has its own names.
    #[serde(default)]
    pub tenant: String,
    /// The keys, newest first. The first is the current one. Earlier ones still verify their
    /// proofs, unless they are revoked.
    pub versions: Vec<VerifyingKeyVersion>,
}

/// A version of a published key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct VerifyingKeyVersion {
    /// Its number, from 1.
    pub version: u32,
    /// Its state.
    pub state: VerifyingKeyState,
    /// The circuit.
    pub circuit: String,
    /// The key's digest.
    pub key_digest: String,
    /// When it became the current one.
    pub published_at: Timestamp,
    /// Set if the key is revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Revocation>,
}

/// The state of a published key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum VerifyingKeyState {
    /// The current key, for new proofs.
    Current,
    /// A newer key has replaced it. It still verifies its proofs.
    Superseded,
    /// Revoked: its proofs are no longer valid.
    Revoked,
}

/// Published names and revoked keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct VerifyingKeyList {
    /// The names in alphabetical order.
    pub keys: Vec<VerifyingKey>,
    /// The revoked keys of the circuits that the caller may use, published or not.
    pub revocations: Vec<Revocation>,
}

/// A request to publish a circuit's key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct VerifyingKeyRequest {
    /// The circuit.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: String,
}

/// A request to revoke a circuit's key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct RevocationRequest {
    /// The reason, shown with every proof under this key: 1 to 512 bytes of plain text.
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 512), regex(pattern = form::PLAIN)))]
    pub reason: String,
}
