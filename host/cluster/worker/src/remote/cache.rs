//! A cache of blobs on disk with a size limit. The least recently used blobs are removed first.
//!
//! The digest is checked at every use, and a damaged blob is removed. The order of use is kept in
//! memory; after a restart it is the order of storing. If the cache cannot store a blob, the worker
//! continues without it.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use aureole_store::{BlobFile, Depot, DepotError, Digest, Incoming};
use bytes::Bytes;
use lru::LruCache;
use parking_lot::Mutex;

use crate::limits::BLOCK_BYTES;

/// The cache.
#[derive(Debug)]
pub(super) struct Cache {
    depot: Depot,
    bytes_max: u64,
    index: Mutex<Index>,
    /// Held while a blob is added and others are evicted, so that the size limit always holds.
    adding: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct Index {
    /// The space that each blob takes.
    blobs: LruCache<Digest, u64>,
    bytes: u64,
}

/// The space that a file of this length takes.
fn on_disk(length: u64) -> u64 {
    length.max(1).next_multiple_of(BLOCK_BYTES)
}

// === impl Cache ===

impl Cache {
    /// Opens the folder, and evicts blobs beyond the size limit.
    pub(super) async fn open(dir: &Path, bytes_max: u64) -> Result<Self, DepotError> {
        let dir = dir.to_owned();
        let opened = tokio::task::spawn_blocking(move || Depot::open(&dir)).await;
        let depot = opened.map_err(|_| DepotError::Stopped)??;
        let mut found = depot.list().await?;
        found.sort_by_key(|blob| (blob.put_at, blob.digest));
        let mut index = Index {
            blobs: LruCache::unbounded(),
            bytes: 0,
        };
        let mut bytes: u64 = found.iter().map(|blob| on_disk(blob.bytes)).sum();
        let mut evicted = BTreeSet::new();
        for blob in found {
            if bytes > bytes_max {
                bytes -= on_disk(blob.bytes);
                evicted.insert(blob.digest);
            } else {
                index.insert(blob.digest, on_disk(blob.bytes));
            }
        }
        // All at once, with one sync for each folder: an earlier build may have left a million files.
        if !evicted.is_empty() {
            let stays = move |digest: &Digest| !evicted.contains(digest);
            depot.collect(stays, Duration::ZERO, false).await?;
        }
        Ok(Self {
            depot,
            bytes_max,
            index: Mutex::new(index),
            adding: tokio::sync::Mutex::default(),
        })
    }

    pub(super) fn bytes(&self) -> u64 {
        self.index.lock().bytes
    }

    /// The folder that receives blobs for [`Self::adopt`].
    pub(super) fn depot(&self) -> &Depot {
        &self.depot
    }

    pub(super) fn contains(&self, digest: &Digest) -> bool {
        self.index.lock().blobs.contains(digest)
    }

    /// Returns a blob after checking its digest; `None` if it is missing or damaged.
    pub(super) async fn get(&self, digest: &Digest, max: u64) -> Result<Option<Bytes>, DepotError> {
        self.read(digest, self.depot.get(digest, max)).await
    }

    /// As [`Self::get`], without reading the blob into memory.
    pub(super) async fn file(&self, digest: &Digest) -> Result<Option<BlobFile>, DepotError> {
        self.read(digest, self.depot.file(digest)).await
    }

    async fn read<T>(
        &self,
        digest: &Digest,
        read: impl Future<Output = Result<T, DepotError>>,
    ) -> Result<Option<T>, DepotError> {
        if !self.index.lock().touch(digest) {
            return Ok(None);
        }
        match read.await {
            Ok(blob) => Ok(Some(blob)),
            Err(error @ DepotError::TooLarge { .. }) => Err(error),
            Err(error) => {
                tracing::warn!(%digest, error = &error as &dyn std::error::Error,
                    "a cached blob is unusable");
                drop(error);
                // The blob is out of the index even if the disk keeps the file.
                let _ = self.remove(digest).await;
                Ok(None)
            }
        }
    }

    /// Stores a blob, if possible.
    pub(super) async fn keep(&self, digest: &Digest, bytes: Bytes) {
        self.add(digest, bytes.len() as u64, self.depot.put(bytes))
            .await;
    }

    /// Stores a received blob, if possible. The returned file is readable either way.
    pub(super) async fn adopt(&self, incoming: Incoming) -> BlobFile {
        let (digest, file) = (incoming.digest(), incoming.file());
        self.add(&digest, file.bytes(), self.depot.keep(incoming))
            .await;
        file
    }

    async fn add<T>(
        &self,
        digest: &Digest,
        length: u64,
        store: impl Future<Output = Result<T, DepotError>>,
    ) {
        let length = on_disk(length);
        if length > self.bytes_max {
            return;
        }
        let _adding = self.adding.lock().await;
        if self.index.lock().touch(digest) {
            return;
        }
        let kept = async {
            self.make_room(length).await?;
            store.await
        };
        match kept.await {
            Ok(_) => self.index.lock().insert(*digest, length),
            Err(error) => {
                tracing::warn!(%digest, error = &error as &dyn std::error::Error,
                    "could not cache a blob");
            }
        }
    }

    pub(super) async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.index.lock().remove(digest);
        self.depot.remove(digest).await
    }

    async fn make_room(&self, bytes: u64) -> Result<(), DepotError> {
        loop {
            let oldest = {
                let index = self.index.lock();
                if index.bytes.saturating_add(bytes) <= self.bytes_max {
                    return Ok(());
                }
                index.blobs.peek_lru().map(|(digest, _)| *digest)
            };
            let Some(digest) = oldest else { return Ok(()) };
            self.remove(&digest).await?;
        }
    }
}

// === impl Index ===

impl Index {
    fn insert(&mut self, digest: Digest, bytes: u64) {
        self.bytes -= self.blobs.put(digest, bytes).unwrap_or(0);
        self.bytes += bytes;
    }

    /// Marks a blob as used; returns whether it is cached.
    fn touch(&mut self, digest: &Digest) -> bool {
        self.blobs.get(digest).is_some()
    }

    fn remove(&mut self, digest: &Digest) {
        self.bytes -= self.blobs.pop(digest).unwrap_or(0);
    }
}
