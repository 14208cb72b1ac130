//! What a verification found, and on whose word.

use serde::Serialize;
use serde_json::Value;

use crate::Expectation;

pub(crate) const UNKNOWN_KEY: &str = "the key is unknown, and a circuit of the sender's choice can show any value: get \
                                      the key's digest from the circuit's author, and name it";

/// The result of verifying a file. Its strings may hold the sender's text: show them as text.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Verdict {
    /// Whether the recipient can rely on the proof.
    pub outcome: Outcome,
    /// Why the proof must not be accepted. Only a verified proof has no reason.
    pub reason: Option<Reason>,
    /// Why the key was trusted.
    pub trust: Trust,
    /// The key's digest, and so which of the recipient's keys matched. In an invalid verdict it may be only what the file says.
    pub key_digest: String,
    /// With a key file: the digest of all that it says. Compare this one with the author's, because `key_digest` does
    /// not cover the names in that file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_file_digest: Option<String>,
    /// What the verifier's own table says about the circuit. Absent with a key file, whose names the table cannot check.
    pub first_party: Option<About>,
    /// What the file says about the circuit. Nothing checks it.
    pub sender: About,
    /// The public inputs of each input, in the circuit's order. The key binds their names.
    pub inputs: Vec<Vec<PublicValue>>,
    /// The recipient's expectations, if the proof meets them under a trusted key. Of a list, the values that matched.
    pub expected: Vec<Expectation>,
    /// For a valid proof of a list or a group: whether it is of the published one.
    pub published: Option<Publication>,
    /// For Ethereum: the ceremony that the proof relies on.
    pub ceremony: Option<CeremonyUsed>,
    /// The file's receipt, if it is that of this proof.
    pub receipt: Option<ReceiptFacts>,
    /// An application's data in the file. Nothing checks it.
    pub attachment: Option<Value>,
}

/// The answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The proof holds under a trusted key.
    Verified,
    /// The proof must not be accepted, because the sender chose its circuit, which may prove nothing.
    UnknownKey,
    /// The proof must not be accepted yet, because the recipient has not compared values that the sender may have made up.
    NotCompared,
    /// The proof must not be accepted.
    Invalid,
}

/// Whether a proof was compared with the published list or group. A difference makes it invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Publication {
    /// It has the published values, which the recipient gave as a file or as expectations.
    Matches,
    /// The sender may have made up the list or the group.
    NotCompared,
}

/// Why a key was trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Trust {
    /// The recipient named it.
    Named,
    /// It is the key of a bundled plugin.
    FirstParty,
    /// It is the recipient's [own key](crate::Options::own_key).
    Own,
    /// It was not trusted.
    None,
}

/// Why a proof must not be accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Reason {
    /// For programs.
    pub code: ReasonCode,
    /// For people.
    pub message: String,
}

/// The kinds of [`Reason`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ReasonCode {
    /// The proof does not verify, has another length, or its accumulator fails.
    Proof,
    /// The file's key digest is not that of its circuit.
    KeyDigest,
    /// The key is not among those that the recipient named.
    OtherKey,
    /// The recipient has not chosen the key.
    UnknownKey,
    /// A public input has another value than the recipient expects, or its key or its group is unknown.
    Expectation,
    /// The file says that its key was revoked.
    Revoked,
    /// The secret of the parameters is public.
    Forgeable,
    /// The ceremony is neither known nor trusted by the recipient.
    UnknownCeremony,
    /// The receipt is of another proof, or lacks the signature that the recipient asks for.
    Receipt,
}

/// What a circuit is, and what its proof shows.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct About {
    /// The plugin's name.
    pub plugin: String,
    /// The plugin's parameters.
    pub params: Option<Value>,
    /// The plugin's claim with the values of each input. Empty in an invalid verdict.
    pub claims: Vec<String>,
}

/// One named public input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PublicValue {
    /// Its name in the circuit.
    pub name: String,
    /// circom's spelling of that name, if the recipient's key or expectation has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signal: Option<String>,
    /// Its elements as people write them, or one text in quotes. No reading hides a part of a value, and none is the
    /// sender's choice.
    pub values: Vec<String>,
    /// Its elements as `0x` and 64 hex digits.
    pub hex: Vec<String>,
}

/// The ceremony of a proof for Ethereum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CeremonyUsed {
    /// Its name if it is known, and its fingerprint otherwise.
    pub name: String,
    /// Whether it is one of the public ceremonies that the verifier knows.
    pub known: bool,
}

/// What a receipt says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReceiptFacts {
    /// When the node accepted the proof, as RFC 3339.
    pub accepted_at: String,
    /// The proof's index in the log.
    pub index: u64,
    /// The log, if a key of the recipient signed the receipt. Otherwise time and index are the sender's words.
    pub signed_by: Option<String>,
}

impl Verdict {
    /// Whether the recipient can rely on the proof. It is never true for an unknown key.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.outcome == Outcome::Verified
    }

    /// Says which key was trusted. It has no text of the sender.
    #[must_use]
    pub fn trust_sentence(&self) -> String {
        match (self.trust, &self.first_party) {
            (Trust::Named, _) => "the key is one that you named".to_owned(),
            (Trust::FirstParty, Some(About { plugin, .. })) => {
                format!("the key is that of Aureole's own plugin `{plugin}`")
            }
            (Trust::Own, _) => "the key is one that you have used for your own proofs".to_owned(),
            _ => UNKNOWN_KEY.to_owned(),
        }
    }
}

impl PublicValue {
    /// The name as the circuit's author wrote it.
    #[must_use]
    pub fn spelling(&self) -> &str {
        self.signal.as_deref().unwrap_or(&self.name)
    }
}

impl Reason {
    pub(crate) fn new(code: ReasonCode, message: impl Into<String>) -> Self {
        let message = message.into();
        Self { code, message }
    }
}
