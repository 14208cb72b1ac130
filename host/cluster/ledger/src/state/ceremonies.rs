//! Which ceremonies' parameters the cluster holds.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::State;
use crate::Digest;

/// A ceremony's public parameters, for circuits of up to 2^k rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct CeremonyParams {
    /// The parameters have 2^k points.
    #[n(0)]
    pub k: u32,
    /// The blob that contains the parameters.
    #[n(1)]
    pub digest: Digest,
}

// === impl CeremonyParams ===

impl CeremonyParams {
    /// The ceremony of circuits that name none.
    pub const DEFAULT: &str = "hermez";

    /// The level from which a cluster holds several ceremonies, and several sizes of each.
    pub const LEVEL: u32 = 6;
}

// === impl State ===

impl State {
    /// Returns the default ceremony's largest parameters, if any were imported.
    pub const fn ceremony(&self) -> Option<CeremonyParams> {
        self.facts.ceremonies.default
    }

    /// Returns all parameters with the names of their ceremonies. One may come twice.
    pub fn ceremonies(&self) -> impl Iterator<Item = (&str, CeremonyParams)> {
        let named = self.facts.ceremonies.all.iter().flat_map(|(name, sizes)| {
            sizes
                .iter()
                .map(move |(&k, &digest)| (name.as_str(), CeremonyParams { k, digest }))
        });
        named.chain(
            self.ceremony()
                .map(|params| (CeremonyParams::DEFAULT, params)),
        )
    }
}
