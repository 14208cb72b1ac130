//! Why bytes are not a proof file.

use crate::FORMAT;
use crate::limits::{CIRCUIT_BYTES_MAX, CLAIM_BYTES_MAX, FILE_BYTES_MAX, INPUTS_MAX};

/// Why a proof file cannot be read or written. Text from the file is shortened and escaped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The file is longer than the limit.
    #[error(
        "the proof file has more than {FILE_BYTES_MAX} bytes: use a folder for so large a circuit"
    )]
    TooLong,
    /// Reading it would take far more memory than its size.
    #[error(
        "the proof file has too many tiny JSON values for its size: put a large attachment into one string, or send it \
         apart"
    )]
    TooDense,
    /// The file is not text.
    #[error("this is not a proof file: {}", aureole_text::EncodingError)]
    Encoding,
    /// The file is not JSON, or has no `format`.
    #[error("this is not a proof file, which is JSON with \"format\": \"{FORMAT}\": {0}")]
    Foreign(String),
    /// The file has another format.
    #[error("the file's format is `{0}`, and this version reads `{FORMAT}`")]
    Format(String),
    /// A member is missing, unknown, repeated or of the wrong type.
    #[error("the proof file is malformed: {0}; get the file again")]
    Malformed(String),
    /// The number of inputs is out of range.
    #[error("the proof file's `inputs` is {0}, and must be from 1 to {INPUTS_MAX}")]
    Inputs(u32),
    /// The claim is longer than the limit.
    #[error("the proof file's `presentation.claim` has {0} bytes, the limit is {CLAIM_BYTES_MAX}")]
    Claim(usize),
    /// The circuit is not a zlib stream.
    #[error("the proof file's `circuit` cannot be decompressed: get the file again")]
    Compression,
    /// The circuit is longer than the limit.
    #[error(
        "the proof file's `circuit` has more than {CIRCUIT_BYTES_MAX} bytes: use a folder for so large a circuit"
    )]
    CircuitTooLong,
    /// The file is a small one, and its circuit was asked for.
    #[error(
        "this small proof file lacks its circuit, so it needs the circuit's key file: get that from the circuit's \
         author, and not with the proof"
    )]
    NoCircuit,
    /// The file is not of a proof over BN254 or BLS12-381.
    #[error("only a proof over BN254 or BLS12-381 has a small file: send the whole file")]
    NoSmallForm,
    /// A key file is of another kind, or damaged.
    #[error("the key file cannot be used: {0}; write one with `aureole verifying-key export`")]
    KeyFile(String),
}
