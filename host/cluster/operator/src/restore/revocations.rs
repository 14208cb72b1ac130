//! What an operator can revoke or suspend by its id.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use aureole_ledger::{AuditAction, Digest, KeyId, Revoked, State, TenantId, TokenId};
use serde::{Deserialize, Serialize};

const TENANT: &str = "tenant:";
const VERIFYING_KEY: &str = "verifying-key:";

/// Something that an operator has revoked or suspended.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RevokedId {
    /// An API key.
    Key(KeyId),
    /// A certificate or a join token.
    Certificate(Revoked),
    /// A suspended tenant.
    Tenant(TenantId),
    /// A verifying key.
    VerifyingKey(Digest),
}

// === impl RevokedId ===

impl RevokedId {
    /// Returns all that a ledger has revoked.
    pub(super) fn all_in(state: &State) -> BTreeSet<Self> {
        let keys = state.keys().filter(|key| key.revoked_at.is_some());
        let tenants = state.tenants().filter(|(_, tenant)| tenant.suspended);
        keys.map(|key| Self::Key(key.id))
            .chain(state.revocation_list().all().map(Self::Certificate))
            .chain(tenants.map(|(id, _)| Self::Tenant(id.clone())))
            .chain(state.revocations().map(|it| Self::VerifyingKey(it.key)))
            .collect()
    }

    /// Returns the act that revokes it again; `None` for an API key or a tenant that the ledger lacks.
    pub(super) fn act(&self, state: &State) -> Option<AuditAction> {
        match self.clone() {
            Self::Key(key) => state.key(&key).map(|_| AuditAction::KeyRevoked { key }),
            Self::Certificate(what) => Some(AuditAction::CertificateRevoked {
                what,
                name: String::new(),
            }),
            Self::Tenant(tenant) => state
                .has_tenant(&tenant)
                .then_some(AuditAction::TenantSuspended { tenant }),
            Self::VerifyingKey(key) => Some(AuditAction::VerifyingKeyRevoked { key }),
        }
    }
}

impl fmt::Display for RevokedId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(id) => write!(f, "{id}"),
            Self::Certificate(id) => write!(f, "{id}"),
            Self::Tenant(id) => write!(f, "{TENANT}{id}"),
            Self::VerifyingKey(key) => write!(f, "{VERIFYING_KEY}{key}"),
        }
    }
}

impl FromStr for RevokedId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let after = |prefix| text.strip_prefix(prefix);
        let certificate = text.parse().ok().map(Revoked::Certificate);
        let token = after(TokenId::ACTOR).and_then(|id| id.parse().ok());
        let certificate = certificate.or(token.map(Revoked::Token));
        (text.parse().ok().map(Self::Key))
            .or(certificate.map(Self::Certificate))
            .or_else(|| after(TENANT)?.parse().ok().map(Self::Tenant))
            .or_else(|| after(VERIFYING_KEY)?.parse().ok().map(Self::VerifyingKey))
            .ok_or(
                "expected an API key's public part (aur_ and 16 hex digits), a certificate's id (crt_...), \
                 join-token:ID, tenant:NAME or verifying-key:DIGEST",
            )
    }
}
