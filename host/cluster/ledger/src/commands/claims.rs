//! Claims: random numbers by which a cluster tells itself from its copies.
//!
//! The leader commits a claim here before it writes the claim to a service. So a claim that the
//! ledger lacks was written by another copy of the cluster.

use serde::{Deserialize, Serialize};

use super::Step;
use crate::limits::CLAIMS_KEPT;
use crate::{Outcome, State};

/// A service that a copy of the cluster can reach too, because it has the same configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SharedService {
    /// The prefix in the object store.
    Store,
    /// The database in PostgreSQL.
    Archive,
}

/// Records a claim that the leader is about to write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordClaim {
    /// Where it will be written.
    pub service: SharedService,
    /// The new claim.
    pub claim: u64,
    /// The cluster's claims that the service has now. They stay known however many writes fail.
    pub standing: Vec<u64>,
}

// === impl RecordClaim ===

impl RecordClaim {
    /// The level that introduced claims.
    pub const LEVEL: u32 = 8;

    pub(super) fn apply(&self, state: &mut State) -> Step {
        let claims = state.facts_mut().claims.entry(self.service).or_default();
        if !claims.contains(&self.claim) {
            if claims.len() >= CLAIMS_KEPT {
                let oldest = claims.iter().position(|it| !self.standing.contains(it));
                claims.remove(oldest.unwrap_or(0));
            }
            claims.push(self.claim);
        }
        Ok(Outcome::ClaimRecorded)
    }
}

// === impl State ===

impl State {
    /// Returns this cluster's newest claims on a service, oldest first.
    pub fn claims(&self, service: SharedService) -> &[u64] {
        self.facts().claims.get(&service).map_or(&[], Vec::as_slice)
    }
}
