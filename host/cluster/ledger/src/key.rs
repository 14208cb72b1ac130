//! API keys: a public part, and the digest of the secret part.

use minicbor::{Decode, Encode};

use crate::{Digest, KeyId, Millis, Role, TenantId};

/// An API key.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct KeyRecord {
    /// The key's public part.
    #[n(0)]
    pub id: KeyId,
    /// SHA-256 of the key's secret part.
    #[n(1)]
    pub secret: Digest,
    /// The tenant that owns the key.
    #[n(2)]
    pub tenant: TenantId,
    /// The key's role.
    #[n(3)]
    pub role: Role,
    /// The key's purpose, as its creator described it.
    #[n(4)]
    pub label: String,
    /// When the key was created.
    #[n(5)]
    pub created_at: Millis,
    /// When the key expires, if ever.
    #[n(6)]
    pub expires_at: Option<Millis>,
    /// When the key was revoked, if it was.
    #[n(7)]
    pub revoked_at: Option<Millis>,
}

// === impl KeyRecord ===

impl KeyRecord {
    /// Says whether the key is valid at `now`.
    pub fn is_alive(&self, now: Millis) -> bool {
        self.revoked_at.is_none() && self.expires_at.is_none_or(|end| now < end)
    }

    /// Returns when the key expired or was revoked, whichever came first; `None` while it is valid.
    pub fn ended_at(&self, now: Millis) -> Option<Millis> {
        let expired = self.expires_at.filter(|end| *end <= now);
        self.revoked_at.into_iter().chain(expired).min()
    }
}
