//! What the recipient of a proof trusts and expects.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use aureole_proof_file::{ALL_SIGNALS, KeyFile, Presentation, public_input_named, signal_in_hex};
use aureole_receipts::Digest;
use serde::{Deserialize, Serialize};

use crate::error::quoted;
use crate::{Error, Published};

/// What the recipient knows from elsewhere than the file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Recipient {
    /// The digest of the one key to accept.
    pub key: Option<String>,
    /// In place of `key`: the digests of the keys to accept, such as those of two versions. An empty list is an error.
    pub keys: Option<Vec<String>>,
    /// Values that the public inputs must have.
    pub expect: Vec<Expectation>,
    /// Public inputs that must each have one of several values.
    pub one_of: Vec<OneOf>,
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
    /// The presentation of the plugin behind `own_key`. Without it, that key's values are shown as numbers.
    pub own_presentation: Option<Presentation>,
    /// The keys to accept, in place of [`Recipient::keys`]. The proof file then needs no circuit, and its own circuit
    /// and key are not read. An empty list is an error.
    pub key_files: Option<Vec<KeyFile>>,
}

/// A value that a public input must have, for each input of the proof. As text it is `lo=18`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// The public input's name, or `*` for all public signals as snarkjs lists them.
    pub name: String,
    /// The value as a verdict shows it or as a list writes it, or its element with `0x`.
    /// Commas separate the elements of a list.
    pub value: String,
}

/// The values that a public input may have, such as a tree's recent roots. As text it is `root=0x12|0x34`.
///
/// Each input of the proof must have one of them.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OneOf {
    /// The public input's name. Several names with commas take their values together: `root,last_index=0x12,3|0x34,4`.
    pub name: String,
    /// Each is a whole value, written like that of an [`Expectation`]. An empty list is an error.
    pub values: Vec<String>,
}

/// Returns the digest of all that a key file says: its key, the names of its public inputs, its accumulator, its
/// ceremony and its presentation. The key's own digest vouches for those only together with the whole circuit.
///
/// # Errors
/// The file's outline cannot be decompressed.
pub fn key_file_digest(key: &KeyFile) -> Result<String, Error> {
    let outline = Digest::of(&key.outline.bytes()?).to_string();
    let parts = serde_json::json!([key.format, key.key_digest, outline, key.presentation]);
    Ok(Digest::of(parts.to_string().as_bytes()).to_string())
}

impl Recipient {
    /// The digests of `key` or `keys`, if the recipient has given either.
    pub(crate) fn digests(&self) -> Option<&[String]> {
        let one = self.key.as_ref().map(std::slice::from_ref);
        one.or(self.keys.as_deref())
    }

    /// Returns the expectations and the lists under the names that the circuit has for them.
    pub(crate) fn in_names_of(
        &self,
        has_input: impl Fn(&str) -> bool,
    ) -> (Vec<Expectation>, Vec<OneOf>) {
        let (mut expect, mut one_of) = (self.expect.clone(), self.one_of.clone());
        for Expectation { name, .. } in &mut expect {
            *name = public_input_named(name, &has_input);
        }
        for OneOf { name, .. } in &mut one_of {
            let names = name
                .split(',')
                .map(|part| public_input_named(part.trim(), &has_input));
            *name = Vec::from_iter(names).join(",");
        }
        (expect, one_of)
    }

    /// Returns the spellings that the recipient has typed, by the names that the circuit has for them.
    pub(crate) fn spellings(&self, has_input: impl Fn(&str) -> bool) -> BTreeMap<String, String> {
        let lists = self.one_of.iter().flat_map(|it| it.name.split(','));
        let typed = self.expect.iter().map(|it| it.name.as_str()).chain(lists);
        let pairs = typed.map(|it| {
            (
                public_input_named(it.trim(), &has_input),
                it.trim().to_owned(),
            )
        });
        pairs.filter(|(name, typed)| name != typed).collect()
    }

    /// Refuses malformed keys and lists, whatever the proof is. A caller's empty list must not switch a check off.
    pub(crate) fn check(&self, options: &Options) -> Result<(), Error> {
        let refuse = |message: &str| Err(Error::Recipient(message.to_owned()));
        if self.key.is_some() && self.keys.is_some() {
            return refuse("give `key` or `keys`, and not both");
        }
        let key_files = options.key_files.as_deref();
        if self.digests().is_some() && key_files.is_some() {
            return refuse(
                "give a key's digest or a key file, and not both: a digest does not vouch for all of a key file",
            );
        }
        if self.digests().is_some_and(<[_]>::is_empty) || key_files.is_some_and(<[_]>::is_empty) {
            return refuse(
                "the list of keys is empty, so no proof could pass: name at least one key",
            );
        }
        for digest in self.digests().unwrap_or_default() {
            let digits = digest.trim();
            if digits.len() != 64 || !digits.bytes().all(|byte| byte.is_ascii_hexdigit()) {
                return refuse(&format!(
                    "the key that you named is not a digest: write 64 hex digits in place of `{}`",
                    quoted(digits)
                ));
            }
        }
        let mut names = BTreeSet::new();
        for OneOf { name, values } in &self.one_of {
            let is_repeated = !names.insert(name);
            let name = quoted(name);
            if is_repeated {
                return refuse(&format!(
                    "`{name}` has two lists of values: write one, such as {name}=A|B"
                ));
            }
            if values.is_empty() {
                return refuse(&format!(
                    "the list of values for `{name}` is empty, so no proof could pass: give at least one value"
                ));
            }
            if let Some(index) = values.iter().position(|value| value.trim().is_empty()) {
                return refuse(&format!(
                    "value {} of the list for `{name}` is empty: write a value there, or remove it",
                    index + 1
                ));
            }
        }
        Ok(())
    }
}

impl FromStr for OneOf {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let Ok(Expectation { name, value }) = text.parse() else {
            return Err(Error::Recipient(format!(
                "`{}` is not a list of values: write NAME=VALUE|VALUE with at least one value, such as root=0x12|0x34",
                quoted(text)
            )));
        };
        let values = value.split('|').map(|value| value.trim().to_owned());
        let values = values.collect();
        Ok(Self { name, values })
    }
}

impl Expectation {
    /// Replaces each list of all public signals by an expectation for each name.
    pub(crate) fn by_name(
        all: Vec<Self>,
        inputs: &[aureole_ir::PublicInput],
    ) -> Result<Vec<Self>, String> {
        let (lists, mut named): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|it| it.name == ALL_SIGNALS);
        let mut inputs = Vec::from_iter(inputs);
        inputs.sort_by_key(|input| input.column);
        let wanted: usize = inputs.iter().map(|input| input.rows as usize).sum();
        for list in lists {
            let signals = list
                .value
                .split(',')
                .map(str::trim)
                .filter(|it| !it.is_empty());
            let mut signals = Vec::from_iter(signals.map(signal_in_hex)).into_iter();
            if signals.len() != wanted {
                return Err(format!(
                    "you expected {} public signals, and an input of this circuit has {wanted}",
                    signals.len()
                ));
            }
            named.extend(inputs.iter().map(|input| Self {
                name: input.name.clone(),
                value: Vec::from_iter(signals.by_ref().take(input.rows as usize)).join(", "),
            }));
        }
        Ok(named)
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
