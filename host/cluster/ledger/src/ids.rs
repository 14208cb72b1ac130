//! Ids: digests of data, and ids of tasks, circuits and workers.
//!
//! Every id has one text form, which is also used in JSON. Logs and snapshots contain the raw
//! bytes. Values of these types are always valid.

use std::fmt;
use std::str::FromStr;

pub use aureole_receipts::Digest;
use aureole_receipts::{TextError, cbor_bytes, fixed_bytes};
use minicbor::{Decode, Decoder, Encode, decode};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use sha2::{Digest as _, Sha256};
use thiserror::Error;

use crate::limits::WORKER_ID_BYTES_MAX;

/// Milliseconds since the Unix epoch, by the proposer's clock.
pub type Millis = u64;

/// Separates circuit ids from every other use of SHA-256 here.
const CIRCUIT_DOMAIN: &[u8] = b"aureole circuit id v1";

/// The end of a sealed task's id. The other 80 bits are random.
const SEALED_SUFFIX: &[u8; 6] = b"sealed";

/// Why a text is not a valid id.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum IdError {
    /// The prefix that names the kind of id is missing.
    #[error("an id of this kind starts with {expected:?}")]
    Prefix {
        /// The required prefix.
        expected: &'static str,
    },
    /// The hexadecimal part has the wrong length.
    #[error("expected {expected} hexadecimal digits, found {found} bytes")]
    Length {
        /// How many digits there must be.
        expected: u32,
        /// The actual length of the text, in bytes.
        found: u64,
    },
    /// A character is not a lower-case hexadecimal digit.
    #[error("an id may have only the digits 0-9 and a-f")]
    Digit,
    /// A worker's name is empty, too long, or has a character outside its alphabet.
    #[error("a worker id has 1 to {max} of the characters a-z A-Z 0-9 . _ -")]
    Worker {
        /// The longest name allowed.
        max: u32,
    },
    /// The text is not the name of a role.
    #[error("a role must be admin, author, submitter or auditor")]
    Role,
    /// A tenant's name is empty, too long, or has a character outside its alphabet.
    #[error("a tenant id has 1 to {max} of the characters a-z 0-9 -")]
    Tenant {
        /// The longest name allowed.
        max: u32,
    },
}

type ParseError = IdError;

impl From<TextError> for IdError {
    fn from(error: TextError) -> Self {
        match error {
            TextError::Prefix { expected } => Self::Prefix { expected },
            TextError::Length { expected, found } => Self::Length { expected, found },
            _ => Self::Digit,
        }
    }
}

fixed_bytes! {
    /// The public part of an API key. It identifies the key and grants no access.
    KeyId, 8, "aur_"
}

fixed_bytes! {
    /// A task: `tsk_` and 32 lower-case hexadecimal digits, drawn at random by the submitter.
    TaskId, 16, "tsk_"
}

fixed_bytes! {
    /// A circuit: `cir_` and 32 lower-case hexadecimal digits, computed from its plugin and
    /// parameters.
    CircuitId, 16, "cir_"
}

fixed_bytes! {
    /// A webhook: `whk_` and 32 lower-case hexadecimal digits, chosen at random when it is created.
    WebhookId, 16, "whk_"
}

fixed_bytes! {
    /// An archive: `arc_` and 32 lower-case hexadecimal digits, drawn at random by its database
    /// when the tables are made.
    ArchiveId, 16, "arc_"
}

fixed_bytes! {
    /// The publisher of a component: `ed25519:` and a public key, 64 lower-case hexadecimal digits.
    Signer, 32, "ed25519:"
}

fixed_bytes! {
    /// A certificate: `crt_` and the first 16 hexadecimal digits of the SHA-256 of its public key. A digest of the
    /// whole certificate would not do, because its holder can change the bytes of the signature.
    CertificateId, 8, "crt_"
}

fixed_bytes! {
    /// A join token: the first 16 hexadecimal digits of the SHA-256 of its text.
    TokenId, 8, ""
}

cbor_bytes!(
    KeyId,
    TaskId,
    CircuitId,
    WebhookId,
    ArchiveId,
    Signer,
    CertificateId,
    TokenId
);

// === impl TokenId ===

impl TokenId {
    /// What stands before a token's id in the audit log.
    pub const ACTOR: &str = "join-token:";
}

// === impl TaskId ===

impl TaskId {
    /// Makes the id of a [sealed](Self::is_sealed) task from random bytes.
    pub fn sealed(mut random: [u8; 16]) -> Self {
        random[16 - SEALED_SUFFIX.len()..].copy_from_slice(SEALED_SUFFIX);
        Self(random)
    }

    /// Says whether the task's proof and public inputs are encrypted with the key of its input. The
    /// cluster destroys that key when the task ends, so only the submitter can read them afterwards.
    pub fn is_sealed(&self) -> bool {
        self.0.ends_with(SEALED_SUFFIX)
    }
}

// === impl CircuitId ===

impl CircuitId {
    /// Computes the id of the circuit that a component gives for parameters: the first 16 bytes of
    /// a domain-separated SHA-256 of both digests.
    pub fn of(component: &Digest, params: &Digest) -> Self {
        let mut hash = Sha256::new();
        hash.update(CIRCUIT_DOMAIN);
        hash.update(component.as_bytes());
        hash.update(params.as_bytes());
        let full: [u8; 32] = hash.finalize().into();
        let mut id = [0; 16];
        id.copy_from_slice(full.split_at(16).0);
        Self(id)
    }
}

/// A worker's name, chosen by its operator and unique in the cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Encode)]
#[serde(transparent)]
#[cbor(transparent)]
pub struct WorkerId(String);

// === impl WorkerId ===

impl WorkerId {
    /// Checks a name.
    ///
    /// # Errors
    /// [`IdError::Worker`] unless it has 1 to 64 of the characters `a-z A-Z 0-9 . _ -`.
    pub fn new(name: impl Into<String>) -> Result<Self, IdError> {
        let name = name.into();
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if name.is_empty() || name.len() > WORKER_ID_BYTES_MAX || !name.bytes().all(allowed) {
            return Err(IdError::Worker {
                max: u32::try_from(WORKER_ID_BYTES_MAX).unwrap_or(u32::MAX),
            });
        }
        Ok(Self(name))
    }

    /// Returns the name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for WorkerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for WorkerId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        Self::new(text)
    }
}

impl<C> Decode<'_, C> for WorkerId {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Self, decode::Error> {
        Self::new(decoder.str()?).map_err(decode::Error::message)
    }
}

impl<'de> Deserialize<'de> for WorkerId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::new(String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}
