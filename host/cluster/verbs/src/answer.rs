//! The answers of verbs: documents, which are sent as JSON, and bytes.

use aureole_ledger::Digest;
use bytes::Bytes;
use serde::Serialize;
use serde::de::{DeserializeOwned, Error as _};

use crate::wire;

/// The answer to a verb.
pub trait Answer: Sized + Send + 'static {
    /// Whether the answer is bytes, which are sent in parts.
    const IS_BLOB: bool;

    /// Encodes the answer for another process. A document is nested under `name`, unless that is
    /// empty.
    ///
    /// # Errors
    /// When the document cannot be written.
    fn pack(self, name: &str) -> serde_json::Result<WireAnswer>;

    /// Decodes an answer from another process.
    ///
    /// # Errors
    /// When the answer has another form than this type.
    fn unpack(packed: WireAnswer, name: &str) -> serde_json::Result<Self>;
}

/// An answer as one process sends it to another.
#[derive(Debug)]
pub enum WireAnswer {
    /// JSON.
    Document(Vec<u8>),
    /// Bytes.
    Blob(Blob),
}

/// Bytes with their digest, which is their `ETag`.
#[derive(Clone, Debug)]
pub struct Blob {
    /// SHA-256 of the bytes.
    pub digest: Digest,
    /// The bytes.
    pub bytes: Bytes,
}

impl<T: Serialize + DeserializeOwned + Send + 'static> Answer for T {
    const IS_BLOB: bool = false;

    fn pack(self, name: &str) -> serde_json::Result<WireAnswer> {
        wire::wrap(name, &self).map(WireAnswer::Document)
    }

    fn unpack(packed: WireAnswer, name: &str) -> serde_json::Result<Self> {
        match packed {
            WireAnswer::Document(json) => match wire::inner(name, &json) {
                Some(json) => serde_json::from_slice(json),
                None => Err(serde_json::Error::custom("another document")),
            },
            WireAnswer::Blob(_) => Err(serde_json::Error::custom("bytes in place of a document")),
        }
    }
}

impl Answer for Blob {
    const IS_BLOB: bool = true;

    fn pack(self, _: &str) -> serde_json::Result<WireAnswer> {
        Ok(WireAnswer::Blob(self))
    }

    fn unpack(packed: WireAnswer, _: &str) -> serde_json::Result<Self> {
        match packed {
            WireAnswer::Blob(blob) => Ok(blob),
            WireAnswer::Document(_) => {
                Err(serde_json::Error::custom("a document in place of bytes"))
            }
        }
    }
}
