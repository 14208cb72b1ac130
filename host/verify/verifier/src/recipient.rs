//! What the recipient of a proof trusts and expects.

use std::str::FromStr;

use aureole_ir::parse_element;
use serde::{Deserialize, Serialize};

use crate::error::quoted;
use crate::{Error, PublicValue, Reason, ReasonCode, reading};

/// What the recipient knows from elsewhere than the file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Recipient {
    /// The digest of the one key to accept.
    pub key: Option<String>,
    /// Values that the public inputs must have.
    pub expect: Vec<Expectation>,
    /// Fingerprints of ceremonies to trust, besides the known ones.
    pub ceremonies: Vec<String>,
    /// Keys of the log of proofs. With any, the file needs a receipt that one of them signed.
    pub log_keys: Vec<String>,
}

/// A value that a public input must have, for each input of the proof. As text it is `lo=18`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// The public input's name.
    pub name: String,
    /// A number, or the value as a verdict shows it. Commas separate the elements of a list.
    pub value: String,
}

// === impl Expectation ===

impl Expectation {
    /// Says why the public inputs of one input do not meet it.
    pub(crate) fn fault(&self, input: &[PublicValue]) -> Option<Reason> {
        let (name, value) = (quoted(&self.name), quoted(&self.value));
        let message = match input.iter().find(|found| found.name == self.name) {
            Some(found) if self.is_met_by(found) => return None,
            Some(found) => {
                // The verifier wrote these values, and escaped what is text.
                let found = found.values.join(", ");
                let hint = match found.parse::<f64>().is_ok()
                    && found.contains('.')
                    && !value.contains('.')
                {
                    true => " of the smallest unit",
                    false => "",
                };
                format!("`{name}` is {found}, and you expected {value}{hint}")
            }
            None => {
                let names = Vec::from_iter(input.iter().map(|found| found.name.as_str()));
                let names = names.join(", ");
                format!("you expected `{name}`, and the proof's public inputs are: {names}")
            }
        };
        Some(Reason::new(ReasonCode::Expectation, message))
    }

    /// Whole numbers are compared with the elements themselves, whatever reading the sender chose.
    fn is_met_by(&self, found: &PublicValue) -> bool {
        let wanted = Vec::from_iter(self.value.split(',').map(str::trim));
        let numbers = wanted
            .iter()
            .map(|it| Some(parse_element(it).ok()?.to_hex()));
        match numbers.collect::<Option<Vec<_>>>() {
            Some(hex) if hex.len() == found.hex.len() => hex == found.hex,
            _ => {
                let shown = found.values.iter().map(|it| without_last_zeros(it));
                shown.eq(wanted.into_iter().map(without_last_zeros))
                    || found.values == [reading::quote(&self.value)]
            }
        }
    }
}

fn without_last_zeros(value: &str) -> &str {
    match value.contains('.') {
        true => value.trim_end_matches('0'),
        false => value,
    }
}

impl FromStr for Expectation {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let parts = text.split_once('=');
        match parts.map(|(name, value)| (name.trim(), value.trim())) {
            Some((name, value)) if !name.is_empty() && !value.is_empty() => Ok(Self {
                name: name.to_owned(),
                value: value.to_owned(),
            }),
            _ => Err(Error::Recipient(format!(
                "`{}` is not an expectation: write NAME=VALUE, such as lo=18",
                quoted(text)
            ))),
        }
    }
}
