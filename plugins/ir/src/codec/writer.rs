//! Writes canonical bytes.

use sha2::{Digest as _, Sha256};

use crate::FieldElement;

/// Records that are turned into bytes at a time: they stay in the processor's cache.
const RECORDS_AT_ONCE: usize = 1 << 10;

/// A growing encoding.
#[derive(Default)]
pub(crate) struct Writer {
    bytes: Vec<u8>,
    /// If only the digest is wanted: the hash of all that came before `bytes`.
    hasher: Option<Sha256>,
}

// === impl Writer ===

impl Writer {
    pub(crate) fn new(magic: &[u8; 16]) -> Self {
        Self {
            bytes: magic.to_vec(),
            hasher: None,
        }
    }

    /// A writer for [`Writer::digest`], which does not keep long lists.
    pub(crate) fn hashing(magic: &[u8; 16]) -> Self {
        Self {
            hasher: Some(Sha256::new()),
            ..Self::new(magic)
        }
    }

    pub(crate) fn digest(self) -> [u8; 32] {
        self.hasher
            .unwrap_or_default()
            .chain_update(self.bytes)
            .finalize()
            .into()
    }

    pub(crate) fn finish(self) -> Vec<u8> {
        self.bytes
    }

    pub(crate) fn tag(&mut self, value: u8) {
        self.bytes.push(value);
    }

    pub(crate) fn u32(&mut self, value: u32) {
        self.bytes.extend_from_slice(&value.to_le_bytes());
    }

    pub(crate) fn i32(&mut self, value: i32) {
        self.bytes.extend_from_slice(&value.to_le_bytes());
    }

    /// A length. One that does not fit stands as the largest number, which no decoder accepts;
    /// nothing that is checked comes near.
    pub(crate) fn length(&mut self, length: usize) {
        self.u32(u32::try_from(length).unwrap_or(u32::MAX));
    }

    pub(crate) fn field(&mut self, value: &FieldElement) {
        self.bytes.extend_from_slice(&value.0);
    }

    pub(crate) fn array(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// A number of records and their bytes.
    pub(crate) fn records(&mut self, count: usize, bytes: &[u8]) {
        self.length(count);
        self.bytes.extend_from_slice(bytes);
    }

    /// As [`Writer::records`], without a second copy of all their bytes.
    pub(crate) fn flat<T>(&mut self, records: &[T], to_bytes: fn(&[T]) -> Vec<u8>) {
        self.length(records.len());
        for some in records.chunks(RECORDS_AT_ONCE) {
            self.bytes.extend_from_slice(&to_bytes(some));
            if let Some(hasher) = &mut self.hasher {
                hasher.update(&self.bytes);
                self.bytes.clear();
            }
        }
    }

    pub(crate) fn option<T>(&mut self, value: Option<T>, write: impl FnOnce(&mut Self, T)) {
        self.tag(value.is_some().into());
        if let Some(value) = value {
            write(self, value);
        }
    }

    pub(crate) fn text(&mut self, text: &str) {
        self.records(text.len(), text.as_bytes());
    }

    pub(crate) fn list<T>(&mut self, items: &[T], mut write: impl FnMut(&mut Self, &T)) {
        self.length(items.len());
        for item in items {
            write(self, item);
        }
    }
}
