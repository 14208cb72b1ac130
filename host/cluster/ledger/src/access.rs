//! The roles of API keys.

use std::fmt;
use std::str::FromStr;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::IdError;

/// The permissions of an API key. `host/cluster/verbs` says which roles may call each verb.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Encode, Decode,
)]
#[serde(rename_all = "snake_case")]
#[cbor(index_only)]
pub enum Role {
    /// Runs the cluster: may do everything, including managing tenants and keys.
    #[n(0)]
    Admin,
    /// Publishes plugins, and uses them.
    #[n(1)]
    Author,
    /// Uses plugins: submits tasks, checks inputs, takes proofs.
    #[n(2)]
    Submitter,
    /// Has read-only access to its tenant's resources and history.
    #[n(3)]
    Auditor,
}

// === impl Role ===

impl Role {
    /// Every role, the most privileged first.
    pub const ALL: [Self; 4] = [Self::Admin, Self::Author, Self::Submitter, Self::Auditor];

    /// Returns the role's name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Author => "author",
            Self::Submitter => "submitter",
            Self::Auditor => "auditor",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Role {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        let known = Self::ALL.into_iter().find(|role| role.name() == text);
        known.ok_or(IdError::Role)
    }
}
