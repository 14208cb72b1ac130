//! Bytes in JSON: base64, and zlib for the circuit.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::Error;
use crate::limits::CIRCUIT_BYTES_MAX;

/// zlib's default level. Higher ones take much longer on circuits, and gain little.
const LEVEL: u8 = 6;

/// Bytes that the file has in base64, with padding.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bytes(pub Vec<u8>);

/// A circuit's canonical bytes. The file has them compressed with zlib. A small proof file has none.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CircuitBytes(Form);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Form {
    Absent,
    Plain(Vec<u8>),
    Compressed(Bytes),
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = STANDARD.decode(String::deserialize(deserializer)?);
        bytes
            .map(Self)
            .map_err(|_| de::Error::custom("invalid base64"))
    }
}

// === impl CircuitBytes ===

impl CircuitBytes {
    /// Keeps the bytes as they are, until a file is written.
    #[must_use]
    pub fn plain(bytes: Vec<u8>) -> Self {
        Self(Form::Plain(bytes))
    }

    /// Compresses the bytes now. A writer of many files clones the result.
    #[must_use]
    pub fn compressed(bytes: &[u8]) -> Self {
        Self(Form::Compressed(Bytes(compress_to_vec_zlib(bytes, LEVEL))))
    }

    /// The member of a small proof file.
    pub(crate) fn absent() -> Self {
        Self(Form::Absent)
    }

    /// Whether the file is a small one, which only a key file can verify.
    #[must_use]
    pub fn is_absent(&self) -> bool {
        self.0 == Form::Absent
    }

    /// The canonical bytes.
    ///
    /// # Errors
    /// [`Error::NoCircuit`], [`Error::Compression`] or [`Error::CircuitTooLong`].
    pub fn bytes(&self) -> Result<Cow<'_, [u8]>, Error> {
        match &self.0 {
            Form::Absent => Err(Error::NoCircuit),
            Form::Plain(bytes) => Ok(Cow::Borrowed(bytes)),
            Form::Compressed(Bytes(bytes)) => expand(bytes, CIRCUIT_BYTES_MAX).map(Cow::Owned),
        }
    }
}

fn expand(bytes: &[u8], bytes_max: usize) -> Result<Vec<u8>, Error> {
    decompress_to_vec_zlib_with_limit(bytes, bytes_max).map_err(|error| match error.status {
        TINFLStatus::HasMoreOutput => Error::CircuitTooLong,
        _ => Error::Compression,
    })
}

impl Serialize for CircuitBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Form::Absent => serializer.serialize_none(),
            Form::Plain(bytes) if bytes.len() > CIRCUIT_BYTES_MAX => {
                Err(serde::ser::Error::custom(Error::CircuitTooLong))
            }
            Form::Plain(bytes) => Self::compressed(bytes).serialize(serializer),
            Form::Compressed(bytes) => bytes.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for CircuitBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Bytes::deserialize(deserializer).map(|bytes| Self(Form::Compressed(bytes)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decompression_stops_at_the_limit_and_notices_damage() {
        let packed = compress_to_vec_zlib(&[0; 5000], LEVEL);
        assert_eq!(expand(&packed, 8000), Ok(vec![0; 5000]));
        assert_eq!(expand(&packed, 4999), Err(Error::CircuitTooLong));
        let cut = &packed[..packed.len() - 1];
        assert_eq!(expand(cut, 8000), Err(Error::Compression));
    }
}
