//! Remembers which archive has the cluster's history.
//!
//! The database increases a counter whenever it receives finished tasks, and the ledger notes the
//! counter before it removes them. So a database with a lower counter is an older copy without some
//! of the history.

use serde::{Deserialize, Serialize};

use crate::{ArchiveId, State};

/// An archive, and how far it has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveMark {
    /// Which archive.
    pub archive: ArchiveId,
    /// How often something was moved into it.
    pub through: u64,
}

// === impl State ===

impl State {
    /// Returns the archive that history is in; `None` before the first that was seen.
    pub const fn archive(&self) -> Option<ArchiveMark> {
        self.facts().archive
    }
}
