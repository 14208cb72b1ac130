//! The sender of a verb: a caller, with its tenant, role and credential, or a gateway.

use std::fmt;

use aureole_api::{Problem, codes};
use aureole_ledger::{KeyId, Role, TenantId, limits::ACTOR_BYTES_MAX};
use serde::{Deserialize, Serialize};

/// The client that sent a request. Only the gateway's check of a credential creates one. It is sent
/// to the desk with every verb.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// The caller's tenant.
    pub tenant: TenantId,
    /// The caller's role, which decides the verbs that it may use.
    pub role: Role,
    /// The credential that the caller presented.
    pub credential: Credential,
}

/// The credential that a caller presented.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Credential {
    /// An API key in the ledger. The desk checks it again, because it may have been revoked.
    Key(KeyId),
    /// The administrator's first key, from the gateway's configuration.
    Bootstrap(KeyId),
    /// A token of an identity provider. Holds the token's subject.
    Token(String),
}

/// A gateway that sends a verb for itself, without a caller.
#[derive(Clone, Copy, Debug)]
pub struct Gateway;

/// The sender of a verb: a [`Caller`] or a [`Gateway`].
pub trait Principal: Send + Sync + 'static {
    /// Returns the caller, or `None` for a gateway's own verb.
    fn caller(&self) -> Option<&Caller>;
}

/// The roles that may use a verb.
pub type Roles = &'static [Role];

/// Callers that read their tenant's resources.
pub(crate) const READERS: Roles = &Role::ALL;

/// Callers that use plugins.
pub(crate) const USERS: Roles = &[Role::Admin, Role::Author, Role::Submitter];

/// Callers that publish plugins.
pub(crate) const AUTHORS: Roles = &[Role::Admin, Role::Author];

/// Callers that run the cluster.
pub(crate) const ADMINS: Roles = &[Role::Admin];

/// Callers that read the audit trail.
pub(crate) const AUDITORS: Roles = &[Role::Admin, Role::Auditor];

// === impl Caller ===

impl Caller {
    /// Returns the caller's name for the audit trail, cut to the length that is allowed there.
    #[must_use]
    pub fn actor(&self) -> String {
        let mut actor = self.credential.to_string();
        while actor.len() > ACTOR_BYTES_MAX {
            actor.pop();
        }
        actor
    }

    /// Checks that the caller has one of the roles.
    ///
    /// # Errors
    /// `access.forbidden`, which lists the roles.
    pub fn check_role(&self, roles: &[Role]) -> Result<(), Problem> {
        if roles.contains(&self.role) {
            return Ok(());
        }
        let names: Vec<&str> = roles.iter().map(|role| role.name()).collect();
        let detail = format!(
            "your role is {}; this operation needs one of these roles: {}",
            self.role,
            names.join(", ")
        );
        Err(Problem::new(codes::access::FORBIDDEN, detail))
    }

    /// Whether the caller may see a tenant's resources. An administrator sees those of all tenants.
    #[must_use]
    pub fn sees(&self, tenant: &TenantId) -> bool {
        self.role == Role::Admin || self.tenant == *tenant
    }
}

impl Principal for Caller {
    fn caller(&self) -> Option<&Self> {
        Some(self)
    }
}

impl Principal for Gateway {
    fn caller(&self) -> Option<&Caller> {
        None
    }
}

// === impl Credential ===

impl fmt::Display for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) | Self::Bootstrap(key) => key.fmt(f),
            Self::Token(subject) => write!(f, "token:{subject}"),
        }
    }
}

/// The answer to a request without a valid credential. It is the same for every cause.
#[must_use]
pub fn unauthenticated() -> Problem {
    Problem::new(
        codes::access::UNAUTHENTICATED,
        "send a valid key in one header: Authorization: Bearer aur_...",
    )
}
