//! The keys and the lists of values that the caller of `verify:file` accepts.
//!
//! The gateway resolves both itself. A leader of an earlier release would ignore such fields of the verb, and pass
//! any value.

use std::collections::{BTreeMap, BTreeSet};

use aureole_api::Problem;
use aureole_api::codes::{proof, request, verifying_key};
use aureole_api::rest::{Elements, TOGETHER_INPUTS_MAX, VerifyFileRequest};
use aureole_ledger::{CircuitId, Digest};
use aureole_verbs::{Claim, Expected, GetVerifyingKey};

use super::{admit_values, circuit, element};
use crate::{Caller, budget::Reservation, shared::Shared};

pub(super) const KEY_FORM: &str = "a key's digest has 64 lower-case hex digits";

/// How a request names the keys that count.
pub(super) enum AcceptedKeys {
    Circuit { id: CircuitId, key: Option<Digest> },
    One(Digest),
    List(Vec<Digest>),
    Name(String),
}

/// The one key under which a file is verified.
pub(super) struct ChosenKey {
    pub(super) expected: Expected,
    pub(super) key: Option<Digest>,
    /// Its version under the published name.
    pub(super) version: Option<u32>,
}

/// The request's `one_of`, as big-endian elements.
pub(super) struct AcceptedValues(Vec<(String, BTreeSet<Vec<[u8; 32]>>)>);

// === impl AcceptedKeys ===

impl AcceptedKeys {
    pub(super) fn read(asked: &VerifyFileRequest) -> Result<Self, Problem> {
        let refuse = |detail: &str| Problem::new(proof::EXPECTED_KEY, detail);
        let key = asked.key.as_deref().map(|key| digest(key, "/key"));
        match (
            &asked.circuit,
            key.transpose()?,
            &asked.keys,
            &asked.key_name,
        ) {
            (Some(id), key, None, None) => Ok(Self::Circuit {
                id: circuit(id)?,
                key,
            }),
            (None, Some(key), None, None) => Ok(Self::One(key)),
            (None, None, Some(keys), None) if keys.is_empty() => Err(refuse(
                "`keys` is empty, so no proof could pass: name at least one key",
            )
            .at("/keys")),
            (None, None, Some(keys), None) => {
                let keys = keys.iter().enumerate();
                let keys = keys.map(|(index, key)| digest(key, &format!("/keys/{index}")));
                Ok(Self::List(keys.collect::<Result<_, _>>()?))
            }
            (None, None, None, Some(name)) => Ok(Self::Name(name.clone())),
            (None, None, None, None) => Err(refuse(
                "give the `circuit`, `key`, `keys` or `key_name` that you expect: a proof file cannot choose its own key",
            )),
            _ => Err(refuse(
                "the request names its keys in several ways: give only one of `circuit`, `key`, `keys` and `key_name`",
            )),
        }
    }

    /// Picks the key that the file names among the caller's. The inner error is the reason why the file is invalid.
    pub(super) async fn choose(
        self,
        shared: &Shared,
        caller: &Caller,
        file_key: Digest,
        file_inputs: u32,
    ) -> Result<Result<ChosenKey, String>, Problem> {
        let of_key = |key| ChosenKey {
            expected: Expected::Key(key),
            key: Some(key),
            version: None,
        };
        let other =
            |accepted: &str| format!("the file names the key {file_key}, which is not {accepted}");
        let name = match self {
            Self::Circuit { id, key } => {
                return Ok(Ok(ChosenKey {
                    expected: Expected::Circuit(id),
                    key,
                    version: None,
                }));
            }
            Self::One(key) => return Ok(Ok(of_key(key))),
            Self::List(keys) if keys.contains(&file_key) => return Ok(Ok(of_key(file_key))),
            Self::List(_) => return Ok(Err(other("in `keys`"))),
            Self::Name(name) => name,
        };
        let published = shared.perform(caller, GetVerifyingKey { name }).await?;
        let name = &published.name;
        // An administrator also finds other tenants' names, and any tenant can publish any circuit.
        if published.tenant != caller.tenant.as_str() {
            let detail = format!(
                "your tenant has published no key under `{name}`: publish one, or give the digests as `keys`"
            );
            return Err(Problem::new(verifying_key::UNKNOWN, detail).at("/key_name"));
        }
        let named = file_key.to_string();
        let mut versions = published.versions.iter();
        let Some(version) = versions.find(|version| version.key_digest == named) else {
            return Ok(Err(other(&format!("published under `{name}`"))));
        };
        let mut chosen = of_key(file_key);
        chosen.version = Some(version.version);
        // A key alone means a proof of one input.
        if file_inputs != 1 {
            chosen.expected = Expected::Circuit(circuit(&version.circuit)?);
        }
        Ok(Ok(chosen))
    }
}

fn digest(text: &str, path: &str) -> Result<Digest, Problem> {
    let malformed = |_| Problem::new(request::ID, KEY_FORM).at(path);
    text.parse().map_err(malformed)
}

// === impl AcceptedValues ===

impl AcceptedValues {
    pub(super) fn read(
        one_of: &BTreeMap<String, Vec<Elements>>,
        reservation: &Reservation,
    ) -> Result<Self, Problem> {
        // Each value is a list of its own, which takes about as much memory as two more elements.
        let counts = one_of
            .values()
            .flatten()
            .map(|value| value.texts().len() + 2);
        admit_values(counts.sum(), "/one_of", reservation)?;
        let mut lists = Vec::new();
        for (name, values) in one_of {
            if values.is_empty() {
                let detail = "the list is empty, so no proof could pass: give at least one value";
                return Err(Problem::new(proof::PUBLIC_INPUTS_LENGTH, detail).at(pointer(name)));
            }
            let values = values.iter().enumerate().map(|(index, value)| {
                let elements: Result<Vec<_>, _> =
                    value.texts().iter().map(|text| element(text)).collect();
                elements.map_err(|error| {
                    Problem::new(proof::PUBLIC_INPUTS_ENCODING, error.to_string())
                        .at(format!("{}/{index}", pointer(name)))
                })
            });
            lists.push((name.clone(), values.collect::<Result<_, _>>()?));
        }
        Ok(Self(lists))
    }

    /// Gives each public input in the lists' names another name.
    pub(super) fn renamed(mut self, named: impl Fn(&str) -> String) -> Self {
        for (name, _) in &mut self.0 {
            *name = Vec::from_iter(name.split(',').map(|part| named(part.trim()))).join(",");
        }
        self
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.0.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Returns why a proof of so many inputs is invalid, if one of them has a value outside a list.
    pub(super) fn compare(&self, claim: &Claim, inputs: u32) -> Result<Option<String>, Problem> {
        let mut reason = None;
        for (name, accepted) in &self.0 {
            let misfit = |detail: String| {
                Problem::new(proof::PUBLIC_INPUTS_LENGTH, detail).at(pointer(name))
            };
            // The elements of each input, name after name.
            let mut values = vec![Vec::new(); inputs.clamp(1, TOGETHER_INPUTS_MAX) as usize];
            for (index, part) in name.split(',').enumerate() {
                let is_repeated = name.split(',').take(index).any(|earlier| earlier == part);
                let found = claim.public_inputs.get(part).filter(|_| !is_repeated);
                let Some(elements) = found else {
                    let known =
                        Vec::from_iter(claim.public_inputs.keys().map(String::as_str)).join(", ");
                    let part = part.escape_debug();
                    return Err(misfit(format!(
                        "`{part}` is repeated, or is not a public input of the circuit; it has: {known}"
                    )));
                };
                let rows = (elements.len() / values.len()).max(1);
                for (value, own) in values.iter_mut().zip(elements.chunks(rows)) {
                    value.extend_from_slice(own);
                }
            }
            let rows = values.first().map_or(0, Vec::len);
            if let Some(value) = accepted.iter().find(|value| value.len() != rows) {
                return Err(misfit(format!(
                    "a value of the list has {} elements, and `{name}` has {rows}: each value is a list of all its rows",
                    value.len()
                )));
            }
            if !values.iter().all(|value| accepted.contains(value)) {
                reason = Some(format!(
                    "the public input `{name}` has none of the values in `one_of`"
                ));
            }
        }
        Ok(reason)
    }
}

fn pointer(name: &str) -> String {
    format!("/one_of/{}", name.replace('~', "~0").replace('/', "~1"))
}
