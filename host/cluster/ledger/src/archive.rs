//! Remembers which archive has the cluster's history.
//!
//! The database increases a counter whenever it receives finished tasks, and the ledger notes the
//! counter before it removes them. So a database with a lower counter is an older copy without some
//! of the history.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::{ArchiveId, State};

/// An archive and the value of its counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct ArchiveMark {
    /// The archive's id.
    #[n(0)]
    pub archive: ArchiveId,
    /// The counter. It rises whenever records are moved into the archive.
    #[n(1)]
    pub through: u64,
}

// === impl ArchiveMark ===

impl ArchiveMark {
    /// Says whether a database with this mark has all the history of one with the `other` mark.
    pub fn includes(self, other: Self) -> bool {
        self.archive == other.archive && self.through >= other.through
    }
}

// === impl State ===

impl State {
    /// Returns the archive that holds the history; `None` until an archive is marked.
    pub const fn archive(&self) -> Option<ArchiveMark> {
        self.facts().storage.archive
    }
}
