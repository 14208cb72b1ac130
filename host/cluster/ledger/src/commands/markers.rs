//! Ownership markers: random numbers by which a cluster tells itself from its copies.
//!
//! The leader commits a marker here before it writes the marker to a service. So a marker that the
//! ledger lacks was written by another copy of the cluster.

use minicbor::{Decode, Encode};

use super::Step;
use crate::limits::CLAIMS_KEPT;
use crate::{Outcome, State};

/// A service that a copy of the cluster can reach too, because it has the same configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(index_only)]
pub enum SharedService {
    /// The prefix in the object store.
    #[n(0)]
    Store,
    /// The database in PostgreSQL.
    #[n(1)]
    Archive,
}

/// Records a marker that the leader is about to write.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RecordMarker {
    /// Where it will be written.
    #[n(0)]
    pub service: SharedService,
    /// The new marker.
    #[n(1)]
    pub marker: u64,
    /// The cluster's markers that the service has now. They stay known however many writes fail.
    #[n(2)]
    pub standing: Vec<u64>,
}

// === impl RecordMarker ===

impl RecordMarker {
    /// The level that introduced markers.
    pub const LEVEL: u32 = 8;

    pub(super) fn apply(&self, state: &mut State) -> Step {
        let markers = state
            .facts_mut()
            .storage
            .ownership_markers
            .entry(self.service)
            .or_default();
        if !markers.contains(&self.marker) {
            if markers.len() >= CLAIMS_KEPT {
                let oldest = markers.iter().position(|it| !self.standing.contains(it));
                markers.remove(oldest.unwrap_or(0));
            }
            markers.push(self.marker);
        }
        Ok(Outcome::MarkerRecorded)
    }
}

// === impl State ===

impl State {
    /// Returns this cluster's newest markers on a service, oldest first.
    pub fn ownership_markers(&self, service: SharedService) -> &[u64] {
        self.facts()
            .storage
            .ownership_markers
            .get(&service)
            .map_or(&[], Vec::as_slice)
    }
}
