//! A blob as an open file, which is checked and read in parts.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use aureole_ledger::Digest;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use sha2::{Digest as _, Sha256};

use super::error::{DepotError, unread};
use super::{Depot, Inner, blocking};
use crate::limits::{FILE_PART_BYTES, STREAM_CHUNK_BYTES};

/// A blob whose digest was checked. It stays readable after its removal from the depot.
#[derive(Clone, Debug)]
pub struct BlobFile {
    file: Arc<File>,
    bytes: u64,
}

// === impl BlobFile ===

impl BlobFile {
    pub(super) fn new(file: File, bytes: u64) -> Self {
        Self {
            file: Arc::new(file),
            bytes,
        }
    }

    /// The blob's length.
    #[must_use]
    pub const fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Reads a part, which is shorter than `length` at the blob's end.
    ///
    /// # Errors
    /// Those of the disk.
    pub async fn read(&self, offset: u64, length: u64) -> io::Result<Bytes> {
        let file = self.clone();
        tokio::task::spawn_blocking(move || file.read_here(offset, length)).await?
    }

    /// All parts in order.
    pub fn parts(&self) -> BoxStream<'static, io::Result<Bytes>> {
        let file = self.clone();
        let read = move |index: u64| {
            let file = file.clone();
            async move { file.read(index * FILE_PART_BYTES, FILE_PART_BYTES).await }
        };
        stream::iter(0..self.bytes.div_ceil(FILE_PART_BYTES))
            .then(read)
            .boxed()
    }

    /// Writes the blob. Blocking.
    ///
    /// # Errors
    /// Those of the disk and of the writer.
    pub fn copy_to(&self, to: &mut impl io::Write) -> io::Result<()> {
        (0..self.bytes.div_ceil(FILE_PART_BYTES)).try_for_each(|index| {
            to.write_all(&self.read_here(index * FILE_PART_BYTES, FILE_PART_BYTES)?)
        })
    }

    /// Reads the whole blob into memory. `digest` names it in an error.
    ///
    /// # Errors
    /// [`DepotError::Unreadable`].
    pub async fn whole(&self, digest: &Digest) -> Result<Bytes, DepotError> {
        self.part(digest, 0, self.bytes).await
    }

    /// As [`BlobFile::read`]. `digest` names the blob in an error.
    ///
    /// # Errors
    /// [`DepotError::Unreadable`].
    pub async fn part(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Bytes, DepotError> {
        let read = self.read(offset, length).await;
        read.map_err(|source| DepotError::Unreadable {
            digest: *digest,
            source,
        })
    }

    pub(super) fn read_here(&self, offset: u64, length: u64) -> io::Result<Bytes> {
        let length = length.min(self.bytes.saturating_sub(offset));
        let mut part = vec![0; usize::try_from(length).map_err(io::Error::other)?];
        self.file.read_exact_at(&mut part, offset)?;
        Ok(part.into())
    }
}

// === impl Depot ===

impl Depot {
    /// Opens a blob and checks its digest.
    ///
    /// # Errors
    /// [`DepotError::NotFound`], [`DepotError::Corrupt`], [`DepotError::Unreadable`],
    /// [`DepotError::Io`].
    pub async fn file(&self, digest: &Digest) -> Result<BlobFile, DepotError> {
        let (inner, digest) = (Arc::clone(&self.inner), *digest);
        blocking(move || inner.file(&digest)).await
    }
}

// === impl Inner ===

impl Inner {
    /// Opens a blob without checking it; returns its length too.
    pub(super) fn open_blob(&self, digest: &Digest) -> Result<(File, u64), DepotError> {
        let path = self.path(digest);
        let file = match File::open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(DepotError::NotFound { digest: *digest });
            }
            opened => opened.map_err(unread(digest, &path))?,
        };
        let bytes = file.metadata().map_err(unread(digest, &path))?.len();
        Ok((file, bytes))
    }

    pub(super) fn file(&self, digest: &Digest) -> Result<BlobFile, DepotError> {
        let (file, bytes) = self.open_blob(digest)?;
        if hash(&file).map_err(unread(digest, &self.path(digest)))? != *digest {
            return Err(DepotError::Corrupt {
                digest: *digest,
                bytes,
            });
        }
        Ok(BlobFile::new(file, bytes))
    }
}

fn hash(file: &File) -> io::Result<Digest> {
    let mut reader = BufReader::with_capacity(STREAM_CHUNK_BYTES, file);
    let mut hasher = Sha256::new();
    while !reader.fill_buf()?.is_empty() {
        hasher.update(reader.buffer());
        reader.consume(reader.buffer().len());
    }
    Ok(Digest::from_bytes(hasher.finalize().into()))
}
