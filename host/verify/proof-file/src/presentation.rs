//! How a plugin wants its proofs to be shown.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::limits::CLAIM_BYTES_MAX;
use crate::signals::signal_of;
use crate::{Comparisons, public_name};

/// The keyword of a parameters schema that holds the presentation.
const KEYWORD: &str = "x-aureole";

/// A plugin's claim, how its public inputs read, and which of them to compare. No key binds it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Presentation {
    /// What a proof shows, in a sentence. `{name}` stands for a public input or a parameter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
    /// The reading of public inputs, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub public_inputs: BTreeMap<String, Reading>,
    /// The public inputs that a recipient must compare.
    #[serde(default, skip_serializing_if = "Comparisons::is_empty")]
    pub compare: Comparisons,
    /// circom's spelling of public inputs, by name. A proof file has none, because its sender would choose it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub signals: BTreeMap<String, String>,
}

/// How people write a public input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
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
    /// Takes the presentation from a plugin's parameters schema. A malformed claim or reading is left out, so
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
            signals: BTreeMap::new(),
            compare: match &given["compare"] {
                Value::Null => Comparisons::default(),
                declared => {
                    Comparisons::deserialize(declared).unwrap_or_else(|_| Comparisons::malformed())
                }
            },
        }
    }

    /// Adds circom's spellings, given the name and the summary of each public input of the plugin.
    #[must_use]
    pub fn with_signals<'a>(mut self, inputs: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        let spelled = inputs.filter_map(|(name, summary)| {
            // A signal that its author has renamed goes by the new name.
            let signal = signal_of(summary).filter(|it| *it != name && public_name(it) == name)?;
            Some((name.to_owned(), signal.to_owned()))
        });
        self.signals = spelled.collect();
        self
    }

    /// Whether it says nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
