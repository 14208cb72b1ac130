//! Writes a blob to disk as its parts arrive. The receiver sees its digest before the depot keeps it.

use std::io;
use std::pin::pin;
use std::sync::Arc;

use aureole_ledger::Digest;
use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncRead, AsyncWriteExt as _};
use tokio_util::io::ReaderStream;

use super::error::{DepotError, failed};
use super::{BlobFile, Depot, blocking};
use crate::durable::TempFile;
use crate::limits::{BLOB_BYTES_MAX, SPACE_CHECK_BYTES, STREAM_CHUNK_BYTES};

/// A complete blob in a temporary file. Dropping it removes the file.
#[derive(Debug)]
pub struct Incoming {
    temp: TempFile,
    digest: Digest,
    file: BlobFile,
}

// === impl Incoming ===

impl Incoming {
    /// The digest of the bytes that arrived.
    #[must_use]
    pub const fn digest(&self) -> Digest {
        self.digest
    }

    /// The bytes that arrived.
    #[must_use]
    pub fn file(&self) -> BlobFile {
        self.file.clone()
    }
}

// === impl Depot ===

impl Depot {
    /// Writes parts to a temporary file, up to a number of bytes.
    ///
    /// # Errors
    /// As [`Depot::put_stream`].
    pub async fn receive(
        &self,
        parts: impl Stream<Item = io::Result<Bytes>>,
        max: u64,
    ) -> Result<Incoming, DepotError> {
        let (max, folder) = (max.min(BLOB_BYTES_MAX), &self.inner.temp);
        let inner = Arc::clone(&self.inner);
        let (temp, file) = blocking(move || {
            inner.room.admit(0)?;
            TempFile::create(&inner.temp).map_err(failed("create a file in", &inner.temp))
        })
        .await?;
        let mut file = tokio::fs::File::from_std(file);
        let mut hasher = Sha256::new();
        let (mut bytes, mut asked_at) = (0_u64, 0_u64);
        let mut parts = pin!(parts);
        while let Some(part) = parts.next().await {
            let part = part.map_err(|source| DepotError::Source { bytes, source })?;
            bytes += part.len() as u64;
            if bytes > max {
                return Err(DepotError::TooLarge { max });
            }
            if bytes - asked_at >= SPACE_CHECK_BYTES {
                asked_at = bytes;
                let inner = Arc::clone(&self.inner);
                blocking(move || inner.room.admit(0)).await?;
            }
            hasher.update(&part);
            file.write_all(&part)
                .await
                .map_err(failed("write into", folder))?;
        }
        // The last write may be under way still: `sync_all` waits for it and keeps quiet if it failed.
        file.flush().await.map_err(failed("write into", folder))?;
        file.sync_all()
            .await
            .map_err(failed("sync a file in", folder))?;
        Ok(Incoming {
            temp,
            digest: Digest::from_bytes(hasher.finalize().into()),
            file: BlobFile::new(file.into_std().await, bytes),
        })
    }

    /// As [`Depot::receive`], from a reader.
    ///
    /// # Errors
    /// As [`Depot::put_stream`].
    pub async fn receive_stream(
        &self,
        source: impl AsyncRead + Unpin,
        max: u64,
    ) -> Result<Incoming, DepotError> {
        self.receive(ReaderStream::with_capacity(source, STREAM_CHUNK_BYTES), max)
            .await
    }

    /// Stores a blob that this depot has received; when this returns it is durable.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn keep(&self, incoming: Incoming) -> Result<BlobFile, DepotError> {
        let Incoming { temp, digest, file } = incoming;
        let inner = Arc::clone(&self.inner);
        blocking(move || inner.keep(temp, &digest)).await?;
        Ok(file)
    }
}
