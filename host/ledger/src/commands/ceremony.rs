//! The public parameters of a ceremony, which proofs for Ethereum are made with.

use serde::{Deserialize, Serialize};

use super::Step;
use crate::{CeremonyParams, Millis, Outcome, State};

/// Tells all members and workers of a ceremony's parameters, which are in the depot. Those for the most rows
/// stay: they serve all smaller circuits too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeepParams {
    /// The parameters.
    pub params: CeremonyParams,
    /// When it was proposed.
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
