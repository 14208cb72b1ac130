//! Proofs, public inputs and verdicts on the wire.

use std::collections::BTreeMap;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::Revocation;
#[cfg(feature = "schema")]
use super::form;

/// Public inputs by name.
pub type PublicInputs = BTreeMap<String, Elements>;

/// The field elements of one public input. A single element is written without brackets.
/// Answers have `0x` and 64 lower-case hex digits. Requests may also have fewer digits, or decimal digits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(
    untagged,
    expecting = "a public input must be a string of digits in quotes, or a list of such strings"
)]
pub enum Elements {
    /// Exactly one.
    One(#[cfg_attr(feature = "schema", schemars(regex(pattern = form::ELEMENT)))] String),
    /// Any other number.
    Many(
        #[cfg_attr(feature = "schema", schemars(inner(regex(pattern = form::ELEMENT))))]
        Vec<String>,
    ),
}

/// A finished task's proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ProofRecord {
    /// SHA-256 of the bytes.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub digest: String,
    /// The size in bytes.
    pub bytes: u64,
    /// The path of the bytes on this node.
    pub url: String,
    /// The bytes in base64. Missing in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base64: Option<String>,
    /// The public inputs and the proof as the circuit's contract on Ethereum takes them: `0x` and hex digits.
    /// Missing in lists, and for circuits without a contract.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calldata: Option<String>,
    /// Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge such a proof.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forgeable: bool,
    /// The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to trust it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trusted_ceremony: Option<String>,
}

/// A request to verify a proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct VerifyRequest {
    /// Id of the circuit.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: String,
    /// The public inputs by name, as a task shows them. A task's `public_signals` may stand here too, alone or under the name `*`.
    #[serde(deserialize_with = "named_or_listed")]
    pub public_inputs: PublicInputs,
    /// The proof in standard base64 with padding.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::BASE64)))]
    pub proof: String,
}

/// The result of a verification.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Verdict {
    /// Whether the proof is valid for the circuit's key and these public inputs, and the key is not
    /// revoked.
    pub valid: bool,
    /// Whether the proof itself is valid, regardless of a revoked key. Older nodes leave this out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verifies: Option<bool>,
    /// Why it is not valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Set if the circuit's key is revoked. Then the proof is not valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Revocation>,
    /// Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forgeable: bool,
    /// The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to trust it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trusted_ceremony: Option<String>,
}

/// A request to verify a proof file. It must have `circuit`, `key`, `keys` or `key_name`, because a file cannot choose its own key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
// Generated TypeScript clients use this type's name for the arguments of the operation `verifyFile`.
#[cfg_attr(feature = "schema", schemars(rename = "FileVerifyRequest"))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct VerifyFileRequest {
    /// The proof file: its text as a string, or its JSON object.
    pub file: serde_json::Value,
    /// Id of the circuit that the proof must be for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: Option<String>,
    /// Digest of the verifying key that the proof must be for. A circuit on the node must have this key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub key: Option<String>,
    /// In place of `circuit` and `key`: the digests of the keys to accept. An empty list is an error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(length(min = 1), inner(regex(pattern = form::DIGEST))))]
    pub keys: Option<Vec<String>>,
    /// In place of those: a name under which the caller's tenant has published keys. Each of them counts unless it is revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_name: Option<String>,
    /// The values that some or all of the public inputs must have. A list of all public signals may stand here too, alone or under the name `*`.
    #[serde(
        default,
        deserialize_with = "named_or_listed",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub public_inputs: PublicInputs,
    /// By name, the values of which a public input must have one, such as recent roots. Each value has all rows of
    /// the public input, for one input of the proof. A name such as `root,last_index` takes the elements of both in
    /// each value. An empty list is an error.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub one_of: BTreeMap<String, Vec<Elements>>,
}

/// The result of verifying a proof file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct FileVerdict {
    /// Whether the proof is valid for the expected key and public inputs, the key is not revoked, and the request
    /// compares all that the plugin requires.
    pub valid: bool,
    /// Why it is not valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The public inputs by name. Empty unless the proof is valid.
    pub public_inputs: PublicInputs,
    /// Id of the expected circuit. Empty if no key of `keys` or `key_name` matched.
    pub circuit: String,
    /// Digest of its verifying key, and so the key that matched. Empty if none did.
    pub key_digest: String,
    /// For a request with `key_name`: the newest version of the name that has this key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_version: Option<u32>,
    /// Set if that key is revoked. Then the proof is not valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Revocation>,
    /// Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forgeable: bool,
    /// The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to trust it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trusted_ceremony: Option<String>,
}

/// Reads public inputs by name, or the list of snarkjs as the one name `*`.
pub(super) fn named_or_listed<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<PublicInputs, D::Error> {
    struct Either;

    impl<'de> Visitor<'de> for Either {
        type Value = PublicInputs;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("public inputs by name, or a list of the public signals")
        }

        fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<PublicInputs, A::Error> {
            PublicInputs::deserialize(MapAccessDeserializer::new(map))
        }

        fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<PublicInputs, A::Error> {
            let signals = Vec::deserialize(SeqAccessDeserializer::new(list))?;
            Ok([("*".to_owned(), Elements::Many(signals))].into())
        }
    }

    from.deserialize_any(Either)
}

// === impl VerifyFileRequest ===

impl VerifyFileRequest {
    /// Expects the file with this text to prove the circuit with this id.
    pub fn for_circuit(file: &str, circuit: &str) -> Self {
        Self {
            circuit: Some(circuit.to_owned()),
            ..Self::without_key(file)
        }
    }

    /// Expects the file with this text to have a proof under the key with this digest.
    pub fn for_key(file: &str, key: &str) -> Self {
        Self {
            key: Some(key.to_owned()),
            ..Self::without_key(file)
        }
    }

    /// Expects the file with this text to have a proof under one of the keys with these digests.
    pub fn for_keys(file: &str, keys: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self {
            keys: Some(keys.into_iter().map(Into::into).collect()),
            ..Self::without_key(file)
        }
    }

    /// Expects the file with this text to have a proof under a key that the caller's tenant has published under this name.
    pub fn for_key_name(file: &str, name: &str) -> Self {
        Self {
            key_name: Some(name.to_owned()),
            ..Self::without_key(file)
        }
    }

    fn without_key(file: &str) -> Self {
        Self {
            file: file.into(),
            circuit: None,
            key: None,
            keys: None,
            key_name: None,
            public_inputs: PublicInputs::new(),
            one_of: BTreeMap::new(),
        }
    }
}

// === impl Verdict ===

impl Verdict {
    /// Returns whether the proof itself is valid, regardless of a revoked key.
    pub fn verifies(&self) -> bool {
        self.verifies.unwrap_or(self.valid)
    }
}

// === impl Elements ===

impl Elements {
    /// Writes big-endian elements the way the API shows them.
    pub fn from_big_endian(elements: &[[u8; 32]]) -> Self {
        match elements {
            [one] => Self::One(hex(one)),
            many => Self::Many(many.iter().map(hex).collect()),
        }
    }

    /// The elements as text, in order.
    pub fn texts(&self) -> &[String] {
        match self {
            Self::One(text) => std::slice::from_ref(text),
            Self::Many(texts) => texts,
        }
    }
}

fn hex(element: &[u8; 32]) -> String {
    element.iter().fold(String::from("0x"), |mut text, byte| {
        for nibble in [byte >> 4, byte & 15] {
            text.push(char::from_digit(nibble.into(), 16).unwrap_or_default());
        }
        text
    })
}
