//! The identity of a member: its cluster, its id, and the incarnation of its disk.
//!
//! The identity is stored in the log's folder. So a folder cannot be started as another member, and
//! a member with a new folder has another incarnation than the one that lost its disk.

use serde::{Deserialize, Serialize};

/// The identity of a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    /// The cluster it belongs to.
    pub(crate) cluster: String,
    /// Its id.
    pub(crate) member: u64,
    /// A random number, chosen when the folder was created.
    pub(crate) incarnation: u64,
}

// === impl Identity ===

impl Identity {
    /// Makes the identity of a new folder.
    ///
    /// # Errors
    /// The system has no randomness.
    pub(crate) fn draw(cluster: &str, member: u64) -> Result<Self, getrandom::Error> {
        Ok(Self {
            cluster: cluster.to_owned(),
            member,
            incarnation: getrandom::u64()?,
        })
    }
}
