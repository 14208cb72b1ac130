//! Canonical bytes: one value, one encoding.
//!
//! An encoding starts with 16 bytes that say what it is and in which version. Numbers are
//! little-endian and of fixed width, lists and texts carry their length first. Decoding accepts
//! exactly what encoding makes, never panics, and allocates no more than a small multiple of the
//! bytes it was given. It does not validate the decoded value.

use crate::{Annotations, Backend, Circuit, CircuitDigest, Witness};

mod circuit;
mod reader;
mod witness;
mod writer;

pub(crate) use reader::Reader;
pub(crate) use writer::Writer;

const CIRCUIT_MAGIC: &[u8; 16] = b"aureole circuit1";
const WITNESS_MAGIC: &[u8; 16] = b"aureole witness1";
const ANNOTATIONS_MAGIC: &[u8; 16] = b"aureole regions1";

/// Why bytes are no encoding.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DecodeError {
    /// The first 16 bytes are not those of the kind and version asked for.
    #[error("the bytes do not start with \"{expected}\"")]
    Magic {
        /// What they should start with.
        expected: &'static str,
    },
    /// The bytes end within something.
    #[error("the bytes end within {what}: {needed} more are needed, {left} are left")]
    Truncated {
        /// What was being read.
        what: &'static str,
        /// Bytes it needs at least.
        needed: u64,
        /// Bytes there are.
        left: u64,
    },
    /// The bytes go on after the end.
    #[error("{bytes} bytes follow after the end")]
    Trailing {
        /// How many.
        bytes: u64,
    },
    /// A number that stands for one of several cases stands for none.
    #[error("{value} is not a valid {what}")]
    Tag {
        /// The kind of case.
        what: &'static str,
        /// The number.
        value: u32,
    },
    /// The phases break a rule of [`Phases::new`](crate::Phases::new), or have a shorter encoding.
    #[error("the phases of columns and challenges are malformed")]
    Phases,
    /// A text is not UTF-8.
    #[error("{what} is not UTF-8")]
    Utf8 {
        /// The text.
        what: &'static str,
    },
    /// Flat records do not fill their bytes.
    #[error("{what} take {bytes} bytes, which is not a multiple of {record}")]
    Ragged {
        /// The records.
        what: &'static str,
        /// Bytes there are.
        bytes: usize,
        /// Bytes of one record.
        record: usize,
    },
}

// === impl Circuit ===

impl Circuit {
    /// The canonical bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::new(CIRCUIT_MAGIC);
        circuit::write(&mut writer, self);
        writer.finish()
    }

    /// Reads canonical bytes.
    ///
    /// # Errors
    /// When the bytes are not exactly what [`Circuit::encode`] makes of some circuit.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes, CIRCUIT_MAGIC, "aureole circuit1")?;
        let circuit = circuit::read(&mut reader)?;
        reader.finish()?;
        Ok(circuit)
    }

    /// Reads the proof system and k from the start of canonical bytes.
    ///
    /// # Errors
    /// When the bytes do not start as those of a circuit.
    pub fn decode_head(bytes: &[u8]) -> Result<(Backend, u32), DecodeError> {
        let head = circuit::read_head(&mut Reader::new(bytes, CIRCUIT_MAGIC, "aureole circuit1")?)?;
        Ok((head.backend, head.k))
    }

    /// SHA-256 of the canonical bytes.
    #[must_use]
    pub fn digest(&self) -> CircuitDigest {
        let mut writer = Writer::hashing(CIRCUIT_MAGIC);
        circuit::write(&mut writer, self);
        CircuitDigest(writer.digest())
    }
}

// === impl Witness ===

impl Witness {
    /// The canonical bytes. They are private.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::new(WITNESS_MAGIC);
        witness::write(&mut writer, self);
        writer.finish()
    }

    /// The canonical bytes without the values: what stands before and behind
    /// [`Witness::advice_values`], which may be elsewhere already and have so many bytes.
    #[must_use]
    pub fn encode_around(&self, values: usize) -> [Vec<u8>; 2] {
        let mut before = Writer::new(WITNESS_MAGIC);
        witness::write_rows(&mut before, self);
        before.length(values);
        let mut behind = Writer::default();
        witness::write_rest(&mut behind, self);
        [before.finish(), behind.finish()]
    }

    /// Reads canonical bytes.
    ///
    /// # Errors
    /// When the bytes are not exactly what [`Witness::encode`] makes of some witness.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes, WITNESS_MAGIC, "aureole witness1")?;
        let witness = witness::read(&mut reader)?;
        reader.finish()?;
        Ok(witness)
    }
}

impl<V: AsRef<[u8]>> Witness<V> {
    /// Reads canonical bytes that come as [`Witness::encode_around`] parts them, and keeps the values
    /// where they are.
    ///
    /// # Errors
    /// When the three, one after the other, are not what [`Witness::encode`] makes of some witness, or
    /// are parted elsewhere. The values are dropped then: private ones wipe themselves.
    pub fn decode_around(
        [before, behind]: [&[u8]; 2],
        advice_values: V,
    ) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(before, WITNESS_MAGIC, "aureole witness1")?;
        let advice_rows = witness::read_rows(&mut reader)?;
        let needed = reader.u32("advice values")?.into();
        reader.finish()?;
        let left = advice_values.as_ref().len() as u64;
        if needed > left {
            let what = "advice values";
            return Err(DecodeError::Truncated { what, needed, left });
        }
        if needed < left {
            let bytes = left - needed;
            return Err(DecodeError::Trailing { bytes });
        }
        let mut reader = Reader::within(behind);
        let (denominators, public_inputs) = witness::read_rest(&mut reader)?;
        reader.finish()?;
        Ok(Self {
            advice_rows,
            advice_values,
            denominators,
            public_inputs,
        })
    }
}

// === impl Annotations ===

impl Annotations {
    /// The canonical bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::new(ANNOTATIONS_MAGIC);
        witness::write_annotations(&mut writer, self);
        writer.finish()
    }

    /// Reads canonical bytes.
    ///
    /// # Errors
    /// When the bytes are not exactly what [`Annotations::encode`] makes of some annotations.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes, ANNOTATIONS_MAGIC, "aureole regions1")?;
        let annotations = witness::read_annotations(&mut reader)?;
        reader.finish()?;
        Ok(annotations)
    }
}
