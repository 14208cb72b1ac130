//! Lists the depot and removes unused blobs.
//!
//! The caller knows which blobs are in use. A blob is removed only if it is older than the grace
//! period. Storing it again renews its age, so a blob cannot disappear between storing it and
//! referring to it.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aureole_ledger::Digest;

use super::error::{DepotError, failed};
use super::{Depot, Folders, Inner, blocking};
use crate::durable;

/// A blob and what the file system says of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlobInfo {
    /// Its digest, as its name says.
    pub digest: Digest,
    /// Its length.
    pub bytes: u64,
    /// When it was put last.
    pub put_at: SystemTime,
}

/// What a collection removed, or would have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Collected {
    /// What was, or would be, removed: digest and bytes, in the order of digests.
    pub removed: Vec<(Digest, u64)>,
    /// Blobs that something refers to.
    pub referenced: u64,
    /// Blobs that nothing refers to, and that are too young to tell.
    pub young: u64,
}

// === impl Depot ===

impl Depot {
    /// Every blob, in the order of digests; their bytes are not checked.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn list(&self) -> Result<Vec<BlobInfo>, DepotError> {
        let inner = Arc::clone(&self.inner);
        blocking(move || inner.list()).await
    }

    /// The blobs whose digests begin with one byte. A walk through all 256 needs little memory.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn list_folder(&self, byte: u8) -> Result<Vec<BlobInfo>, DepotError> {
        let inner = Arc::clone(&self.inner);
        blocking(move || inner.list_folder(byte)).await
    }

    /// Those of some digests that have no blob here, in the order given; bytes are not checked.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn missing(&self, digests: Vec<Digest>) -> Result<Vec<Digest>, DepotError> {
        let inner = Arc::clone(&self.inner);
        blocking(move || {
            let mut missing = Vec::new();
            for digest in digests {
                let path = inner.path(&digest);
                if !path.try_exists().map_err(failed("look for", &path))? {
                    missing.push(digest);
                }
            }
            Ok(missing)
        })
        .await
    }

    /// Removes the blobs that `is_referenced` denies and that were last put more than `grace` ago;
    /// with `dry_run` it removes nothing and says what it would. Blocking work happens on a thread
    /// of its own; `is_referenced` is called there once for each blob.
    ///
    /// # Errors
    /// [`DepotError::Io`]: some may have been removed.
    pub async fn collect(
        &self,
        is_referenced: impl Fn(&Digest) -> bool + Send + 'static,
        grace: Duration,
        dry_run: bool,
    ) -> Result<Collected, DepotError> {
        let inner = Arc::clone(&self.inner);
        let sync = durable::sync_parent;
        blocking(move || inner.collect_with(is_referenced, grace, dry_run, sync)).await
    }
}

// === impl Collected ===

impl Collected {
    /// Bytes of what was, or would be, removed.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.removed.iter().map(|(_, bytes)| bytes).sum()
    }
}

// === impl Inner ===

impl Inner {
    /// Removes unused blobs, and then syncs each folder once. Writers wait for the lock on the
    /// names. If it were held during a sync, they would wait for the disk after each removed blob.
    fn collect_with(
        &self,
        is_referenced: impl Fn(&Digest) -> bool,
        grace: Duration,
        dry_run: bool,
        sync: impl Fn(&Path) -> io::Result<()>,
    ) -> Result<Collected, DepotError> {
        let mut collected = Collected::default();
        for byte in 0..=u8::MAX {
            for blob in self.list_folder(byte)? {
                if is_referenced(&blob.digest) {
                    collected.referenced += 1;
                } else if self.remove_old(&blob, grace, dry_run)? {
                    collected.removed.push((blob.digest, blob.bytes));
                } else {
                    collected.young += 1;
                }
            }
        }
        if !dry_run {
            let removed = collected.removed.iter();
            let mut paths: Vec<_> = removed.map(|(digest, _)| self.path(digest)).collect();
            // In the order of digests, those of a folder stand together.
            paths.dedup_by(|next, path| next.parent() == path.parent());
            for path in paths {
                sync(&path).map_err(failed("sync", &path))?;
            }
        }
        Ok(collected)
    }

    fn list(&self) -> Result<Vec<BlobInfo>, DepotError> {
        let mut blobs = Vec::new();
        for byte in 0..=u8::MAX {
            blobs.extend(self.list_folder(byte)?);
        }
        Ok(blobs)
    }

    fn list_folder(&self, byte: u8) -> Result<Vec<BlobInfo>, DepotError> {
        let mut blobs = Vec::new();
        let prefix = hex::encode([byte]);
        let folder = self.blobs.join(&prefix);
        if self.folders == Folders::AsNeeded && !folder.exists() {
            return Ok(blobs);
        }
        let listing = || failed("list", &folder);
        for entry in fs::read_dir(&folder).map_err(listing())? {
            let entry = entry.map_err(listing())?;
            let name = entry.file_name();
            // A foreign file in the folder is no blob of ours.
            let Some(digest) = name
                .to_str()
                .and_then(|rest| format!("{prefix}{rest}").parse().ok())
            else {
                continue;
            };
            let metadata = match entry.metadata() {
                Ok(metadata) => metadata,
                // Removed since the folder was read.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(source) => return Err(listing()(source)),
            };
            blobs.push(BlobInfo {
                digest,
                bytes: metadata.len(),
                put_at: metadata.modified().map_err(listing())?,
            });
        }
        blobs.sort_unstable_by_key(|blob| blob.digest);
        Ok(blobs)
    }

    /// Removes a blob if it is still older than the grace; returns whether it is, or was. A loss of
    /// power may bring it back until its folder is synced.
    fn remove_old(
        &self,
        blob: &BlobInfo,
        grace: Duration,
        dry_run: bool,
    ) -> Result<bool, DepotError> {
        // A time in the future, which a clock that was set back leaves behind, is young.
        let is_old = |put_at: SystemTime| put_at.elapsed().is_ok_and(|age| age > grace);
        if dry_run || !is_old(blob.put_at) {
            return Ok(is_old(blob.put_at));
        }
        let path = self.path(&blob.digest);
        let _names = self.names.lock();
        let put_at = fs::metadata(&path).and_then(|metadata| metadata.modified());
        let removed = put_at.and_then(|put_at| match is_old(put_at) {
            true => fs::remove_file(&path).map(|()| true),
            false => Ok(false),
        });
        match removed {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            removed => removed.map_err(failed("remove", &path)),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::cell::Cell;
    use std::collections::BTreeSet;

    use super::*;

    const BLOBS: u8 = 16;

    #[tokio::test]
    async fn garbage_collection_does_not_block_puts_while_it_syncs() {
        let dir = tempfile::tempdir().unwrap();
        let depot = Depot::open(dir.path()).unwrap();
        let mut folders = BTreeSet::new();
        // Two of these share a folder.
        for number in 0..BLOBS {
            let digest = depot.put(vec![number]).await.unwrap();
            folders.insert(digest.as_bytes().first().copied());
        }
        let synced = Cell::new(0);
        let sync = |path: &Path| {
            assert!(depot.inner.names.try_lock().is_some(), "a put would wait");
            synced.set(synced.get() + 1);
            durable::sync_parent(path)
        };
        let collected = depot
            .inner
            .collect_with(|_| false, Duration::ZERO, false, sync);
        assert_eq!(collected.unwrap().removed.len(), usize::from(BLOBS));
        assert_eq!(synced.get(), folders.len());
    }
}
