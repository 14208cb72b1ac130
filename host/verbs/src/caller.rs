//! Who performs a verb: a caller, with its tenant, role and credential, or a gateway.

use std::fmt;

use aureole_api::{Problem, codes};
use aureole_ledger::{KeyId, Role, TenantId, limits::ACTOR_BYTES_MAX};
use serde::{Deserialize, Serialize};

/// The client behind a request. The gateway makes it where it checks a credential, and nowhere else. It goes with
/// every verb to the desk that performs it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    /// Whose tasks and plugins these are.
    pub tenant: TenantId,
    /// What the caller may do.
    pub role: Role,
    /// What the caller showed.
    pub credential: Credential,
}

/// What a caller showed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Credential {
    /// A key of the ledger. The desk looks it up again: a revoked one does nothing more.
    Key(KeyId),
    /// The administrator's first key, which stands in the gateway's configuration.
    Bootstrap(KeyId),
    /// A token of an identity provider, by the subject it names.
    Token(String),
}

/// A gateway that asks on its own account.
#[derive(Clone, Copy, Debug)]
pub struct Gateway;

/// On whose account a verb is performed.
pub trait Asker: Send + Sync + 'static {
    /// The caller, unless a gateway asks for itself.
    fn caller(&self) -> Option<&Caller>;
}

/// The roles that may use a verb.
pub type Roles = &'static [Role];

/// Callers that read what their tenant has.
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
    /// The caller's name on the trail, cut to what fits there.
    #[must_use]
    pub fn actor(&self) -> String {
        let mut actor = self.credential.to_string();
        while actor.len() > ACTOR_BYTES_MAX {
            actor.pop();
        }
        actor
    }

    /// Refuses a caller of another role.
    ///
    /// # Errors
    /// `access.forbidden`, with the roles.
    pub fn check_role(&self, roles: &[Role]) -> Result<(), Problem> {
        if roles.contains(&self.role) {
            return Ok(());
        }
        let names: Vec<&str> = roles.iter().map(|role| role.name()).collect();
        let detail = format!(
            "the key's role is {}; this asks for: {}",
            self.role,
            names.join(", ")
        );
        Err(Problem::new(codes::access::FORBIDDEN, detail))
    }

    /// Whether the caller may know of a tenant's things: of its own tenant's, or as an administrator of every
    /// tenant's.
    #[must_use]
    pub fn sees(&self, tenant: &TenantId) -> bool {
        self.role == Role::Admin || self.tenant == *tenant
    }
}

impl Asker for Caller {
    fn caller(&self) -> Option<&Self> {
        Some(self)
    }
}

impl Asker for Gateway {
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

/// The one answer to every request that shows nothing valid, whatever is wrong with it.
#[must_use]
pub fn unauthenticated() -> Problem {
    Problem::new(
        codes::access::UNAUTHENTICATED,
        "send a valid key in one header: Authorization: Bearer aur_...",
    )
}
