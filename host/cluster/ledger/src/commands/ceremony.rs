//! The public parameters of a ceremony, used to make proofs for Ethereum.

use minicbor::{Decode, Encode};

use super::{Step, within};
use crate::limits::CEREMONY_FILES_MAX;
use crate::{CeremonyParams, Millis, Outcome, State};

/// Announces the default ceremony's parameters to all members and workers. The parameters are in the depot.
/// The set with the largest k is kept, because it serves all smaller circuits too.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct KeepParams {
    /// The parameters.
    #[n(0)]
    pub params: CeremonyParams,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

/// Announces one size of any ceremony's parameters. They are in the depot.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct KeepCeremony {
    /// The ceremony's name or fingerprint.
    #[n(0)]
    pub name: String,
    /// The parameters.
    #[n(1)]
    pub params: CeremonyParams,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

// === impl KeepCeremony ===

impl KeepCeremony {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (params, now) = (self.params, self.now);
        within(
            "files of ceremonies",
            state.ceremonies().count() as u64 + 1,
            CEREMONY_FILES_MAX,
        )?;
        let sizes = state
            .facts_mut()
            .ceremonies
            .all
            .entry(self.name.clone())
            .or_default();
        sizes.entry(params.k).or_insert(params.digest);
        match self.name == CeremonyParams::DEFAULT {
            true => KeepParams { params, now }.apply(state),
            false => Ok(Outcome::ParamsKept),
        }
    }
}

// === impl KeepParams ===

impl KeepParams {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let kept = &mut state.facts_mut().ceremonies.default;
        if kept.is_none_or(|kept| kept.k < self.params.k) {
            *kept = Some(self.params);
        }
        Ok(Outcome::ParamsKept)
    }
}
