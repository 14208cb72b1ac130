//! Reads parts of a blob, for copying it in pieces.
//!
//! A small blob is checked before its first part is returned, and then trusted for a short time: a
//! copy in 16 parts must not hash it 16 times. Hashing a large blob would outlast the timeout of a
//! part. In both cases the receiver checks the digest of the assembled blob.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use aureole_ledger::Digest;
use bytes::Bytes;

use super::error::{DepotError, unread};
use super::{BlobFile, Depot, Inner, blocking};
use crate::limits::{CHECKED_BLOBS_MAX, CHECKED_FOR, SMALL_BLOB_BYTES_MAX};

/// When blobs were last found to have their digest.
#[derive(Debug, Default)]
pub(super) struct VerifiedBlobs(BTreeMap<Digest, Instant>);

// === impl Depot ===

impl Depot {
    /// A part of a blob and the whole's length. Fewer bytes than asked for come at the end.
    ///
    /// # Errors
    /// [`DepotError::NotFound`], [`DepotError::Corrupt`], [`DepotError::Unreadable`],
    /// [`DepotError::Io`].
    pub async fn range(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<(u64, Bytes), DepotError> {
        let (inner, digest) = (Arc::clone(&self.inner), *digest);
        blocking(move || inner.range(&digest, offset, length)).await
    }
}

// === impl Inner ===

impl Inner {
    fn range(&self, digest: &Digest, offset: u64, length: u64) -> Result<(u64, Bytes), DepotError> {
        let checked = || self.checked.lock();
        let (file, total) = self.open_blob(digest)?;
        let mut file = BlobFile::new(file, total);
        if total <= SMALL_BLOB_BYTES_MAX && !checked().holds(digest) {
            file = self.file(digest)?;
            checked().insert(*digest);
        }
        let part = file.read_here(offset, length);
        Ok((
            file.bytes(),
            part.map_err(unread(digest, &self.path(digest)))?,
        ))
    }
}

// === impl VerifiedBlobs ===

impl VerifiedBlobs {
    fn holds(&self, digest: &Digest) -> bool {
        self.0
            .get(digest)
            .is_some_and(|since| since.elapsed() < CHECKED_FOR)
    }

    fn insert(&mut self, digest: Digest) {
        if self.0.len() >= CHECKED_BLOBS_MAX {
            self.0.retain(|_, since| since.elapsed() < CHECKED_FOR);
        }
        if self.0.len() >= CHECKED_BLOBS_MAX {
            self.0.clear();
        }
        self.0.insert(digest, Instant::now());
    }
}
