//! What the recipient of a proof trusts and expects.

use std::str::FromStr;

use aureole_proof_file::KeyFile;
use serde::{Deserialize, Serialize};

use crate::error::quoted;
use crate::{Error, Published};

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

/// Further demands of a recipient, for [`verify_with`](crate::verify_with).
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The list, group or ballot that the proof must be of.
    pub published: Option<Published>,
    /// Replaces [`WORK_DEFAULT`](crate::limits::WORK_DEFAULT).
    pub max_work: Option<u64>,
    /// The digest of a key that the recipient has used for proofs of their own. It counts beside the first-party keys.
    pub own_key: Option<String>,
    /// The one key to accept, in place of [`Recipient::key`]. The proof file then needs no circuit, and its own circuit
    /// and key are not read.
    pub key_file: Option<KeyFile>,
}

/// A value that a public input must have, for each input of the proof. As text it is `lo=18`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// The public input's name.
    pub name: String,
    /// The value as a verdict shows it or as a list writes it, or its element with `0x`.
    /// Commas separate the elements of a list.
    pub value: String,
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
