//! Verification, and the log of accepted proofs.

use std::collections::BTreeMap;
use std::time::Duration;

use aureole_api::rest::{FileVerdict, PublicInput, Revocation, Verdict};
use aureole_ledger::{CircuitFacts, CircuitId, Digest, TaskId};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Blob, LONG, Roles, Verb, caller::READERS};

/// Verifies a proof under a circuit's key for exactly these public inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyProof {
    /// The circuit.
    pub circuit: CircuitId,
    /// The proof and its public inputs.
    #[serde(flatten)]
    pub claim: Claim,
}

/// Verifies many proofs of one circuit together. The verdicts have the order of the proofs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyProofs {
    /// The circuit.
    pub circuit: CircuitId,
    /// At most [`BATCH_PROOFS_MAX`](aureole_api::rest::BATCH_PROOFS_MAX).
    pub claims: Vec<Claim>,
}

/// Verifies the proof of a proof file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyFile {
    /// The circuit or key that the caller has named.
    pub expected: Expected,
    /// The key, if the caller has named one.
    pub expected_key: Option<Digest>,
    /// The public inputs that the caller has named, as in a [`Claim`].
    #[serde(with = "elements")]
    pub expected_inputs: BTreeMap<String, Vec<[u8; 32]>>,
    /// The names of the lists of values that the gateway compares itself.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lists: Vec<String>,
    /// The key that the file names. It is only compared with the expected one.
    pub file_key: Digest,
    /// The number of inputs that the file names.
    pub file_inputs: Option<u32>,
    /// The file's proof and public inputs.
    pub claim: Claim,
}

/// How a caller names the circuit that a proof must be for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Expected {
    /// By its id.
    Circuit(CircuitId),
    /// By its verifying key. This means a circuit for a single input.
    Key(Digest),
}

/// Returns what a gateway needs for a verdict. The answer also confirms the caller's access.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetStatement {
    /// The circuit.
    pub expected: Expected,
}

/// A ready circuit as a verifier sees it: its key, and the form of its public inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statement {
    /// The circuit.
    pub circuit: CircuitId,
    /// Its digests and sizes.
    pub facts: CircuitFacts,
    /// The field of its public inputs.
    pub field: StatementField,
    /// Whether a contract verifies its proofs. A leader of 0.2.0 does not say.
    #[serde(default)]
    pub has_contract: bool,
    /// Its public inputs, in order.
    pub public_inputs: Vec<PublicInput>,
    /// Those of them that a recipient of a proof file must compare. A leader of 0.2.0 names none.
    #[serde(default)]
    pub compare: aureole_proof_file::Comparisons,
    /// The number of inputs, if it proves them together.
    pub inputs: Option<u32>,
    /// The ceremony that it names.
    pub ceremony: Option<String>,
    /// Whether its key was made with the parameters of `--unsafe-setup`.
    pub forgeable: bool,
    /// Set if its key is revoked.
    pub revoked: Option<Revocation>,
}

/// The field of a circuit, by its curves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StatementField {
    /// For the inner product argument.
    Pasta,
    /// For Ethereum.
    Bn254,
    /// For Midnight, or with a contract for circom's circuits.
    Bls12381,
}

/// A proof and its claimed public inputs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Big-endian field elements, by the name of the public input. Names, counts and the range of
    /// the values are not checked yet.
    #[serde(with = "elements")]
    pub public_inputs: BTreeMap<String, Vec<[u8; 32]>>,
    /// The proof; its length is not checked yet.
    #[serde(with = "base64_text")]
    pub proof: Vec<u8>,
}

/// Returns the receipt of a task's accepted proof. It is a document of `host/verify/receipts`, and
/// includes data that only the task's owner may see.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetReceipt {
    /// The task.
    pub task: TaskId,
}

/// Returns a task's proof file, an `aureole-proof/1`: all that verification needs, with the receipt.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetProofFile {
    /// The task.
    pub task: TaskId,
}

/// Reads the log of accepted proofs. It shows only leaves that a checkpoint covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadLog {
    /// The newest signed checkpoint.
    Checkpoint,
    /// The text of the key that verifies checkpoints.
    Key,
    /// A tile or entry bundle, by its path. The path is not checked yet.
    Tile(String),
    /// The proof that a leaf is in the log, as JSON.
    Inclusion {
        /// The leaf's index, from 0.
        index: u64,
        /// The size of the log; the newest checkpoint's when absent.
        size: Option<u64>,
    },
    /// The proof that the log only grew between two sizes, as JSON.
    Consistency {
        /// The earlier size.
        from: u64,
        /// The later size; the newest checkpoint's when absent.
        to: Option<u64>,
    },
}

impl Verb for VerifyProof {
    type Answer = Verdict;
    const NAME: &'static str = "verify";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for VerifyProofs {
    type Answer = Vec<Verdict>;
    const NAME: &'static str = "verify_batch";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for VerifyFile {
    type Answer = FileVerdict;
    const NAME: &'static str = "verify_file";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for GetStatement {
    type Answer = Statement;
    const NAME: &'static str = "statement";
    const ROLES: Roles = READERS;
}

impl Verb for GetReceipt {
    type Answer = Value;
    const NAME: &'static str = "receipt";
    const ROLES: Roles = READERS;
}

impl Verb for GetProofFile {
    type Answer = Blob;
    const NAME: &'static str = "proof_file";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for ReadLog {
    type Answer = Blob;
    const NAME: &'static str = "log";
    const ROLES: Roles = READERS;
}

/// Field elements as 64 hex digits each.
mod elements {
    use std::collections::BTreeMap;

    use serde::{Deserialize as _, Deserializer, Serialize, Serializer, de::Error as _};

    type Elements = BTreeMap<String, Vec<[u8; 32]>>;

    pub(super) fn serialize<S: Serializer>(given: &Elements, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(given.iter().map(|(name, each)| (name, InHex(each))))
    }

    /// Writes one element at a time, so that a long list is not in memory twice.
    struct InHex<'a>(&'a [[u8; 32]]);

    impl Serialize for InHex<'_> {
        fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
            to.collect_seq(self.0.iter().map(hex::encode))
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Elements, D::Error> {
        let texts: BTreeMap<String, Vec<String>> = BTreeMap::deserialize(from)?;
        let element = |text: String| {
            let mut element = [0; 32];
            let read = hex::decode_to_slice(text, &mut element);
            read.map(|()| element).map_err(D::Error::custom)
        };
        let each = texts.into_iter().map(|(name, texts)| {
            let elements = texts.into_iter().map(element).collect::<Result<_, _>>()?;
            Ok((name, elements))
        });
        each.collect()
    }
}

/// Bytes as base64.
mod base64_text {
    use base64::{Engine as _, engine::general_purpose::STANDARD};
    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&STANDARD.encode(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        let text = String::deserialize(from)?;
        STANDARD.decode(text).map_err(D::Error::custom)
    }
}
