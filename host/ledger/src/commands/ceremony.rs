//! The public parameters of a ceremony, used to make proofs for Ethereum.

use serde::{Deserialize, Serialize};

use super::Step;
use crate::{CeremonyParams, Millis, Outcome, State};

/// Announces a ceremony's parameters to all members and workers. The parameters are in the depot.
/// The set with the largest k is kept, because it serves all smaller circuits too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeepParams {
    /// The parameters.
    pub params: CeremonyParams,
    /// When the command was proposed.
    pub now: Millis,
}

// === impl KeepParams ===

impl KeepParams {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let kept = &mut state.facts_mut().ceremony;
        if kept.is_none_or(|kept| kept.k < self.params.k) {
            *kept = Some(self.params);
        }
        Ok(Outcome::ParamsKept)
    }
}
