//! How a plugin wants its proofs to be shown.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::limits::CLAIM_BYTES_MAX;

/// The keyword of a parameters schema that holds the presentation.
const KEYWORD: &str = "x-aureole";

/// A plugin's claim, and how its public inputs read. No key binds it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Presentation {
    /// What a proof shows, in a sentence. `{name}` stands for a public input or a parameter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
    /// The reading of public inputs, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub public_inputs: BTreeMap<String, Reading>,
}

/// How people write a public input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reading {
    /// In decimal.
    Number,
    /// As `0x` and 64 hex digits.
    Bytes,
    /// As `0x` and 40 hex digits.
    Address,
    /// Seconds since 1970, as a time in UTC.
    Time,
    /// With as many decimal places as the public input `decimals` says.
    Amount,
    /// UTF-8, 31 bytes in each element: little-endian, and filled with zeros.
    Text,
}

// === impl Presentation ===

impl Presentation {
    /// Takes the presentation from a plugin's parameters schema. Malformed parts are left out, so
    /// that a plugin cannot make its proofs' files unreadable.
    #[must_use]
    pub fn of_schema(params_schema: &Value) -> Self {
        let given = &params_schema[KEYWORD];
        let claim = given["claim"].as_str();
        let readings = given["public_inputs"].as_object().into_iter().flatten();
        let readings = readings.filter_map(|(name, reading)| {
            Some((name.clone(), Reading::deserialize(reading).ok()?))
        });
        Self {
            claim: claim
                .filter(|claim| claim.len() <= CLAIM_BYTES_MAX)
                .map(str::to_owned),
            public_inputs: readings.collect(),
        }
    }

    /// Whether it says nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.claim.is_none() && self.public_inputs.is_empty()
    }
}
