//! Blobs in an object store.
//!
//! ```text
//! PREFIX/blobs/abcd..   a blob; the name is its digest in hex
//! PREFIX/owner          the cluster that uses this prefix
//! PREFIX/members/ID     a coordinator that is configured with this prefix, and whether it has confirmed the move
//! PREFIX/home           present once new blobs go here; names the history that may remove blobs
//! PREFIX/claims/N       a copy of the cluster that uses this prefix: see `claims.rs`
//! PREFIX/clock          written to learn the store's time
//! PREFIX/health/ID      written by that coordinator to test the store
//! PREFIX/keys/..        files that workers share: see `direct.rs`
//! ```
//!
//! When `put` returns, the store has acknowledged the object. Every read of a whole blob checks its
//! digest. No blob is touched before the owner mark was checked.

mod address;
mod claims;
#[cfg(feature = "services")]
mod credentials;
mod direct;
mod health;
mod inventory;
mod marks;
mod objects;
#[cfg(feature = "services")]
mod resolver;
#[cfg(feature = "services")]
mod resume;
#[cfg(feature = "services")]
mod s3;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use async_trait::async_trait;
use aureole_ledger::Digest;
use bytes::{Bytes, BytesMut};
use futures::TryStreamExt as _;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tokio::sync::OnceCell;

use crate::blobs::{BlobSource, Blobs};
use crate::depot::{BlobFile, Depot, DepotError, Incoming};
use crate::limits::{BLOB_BYTES_MAX, SMALL_BLOB_BYTES_MAX};
use inventory::Inventory;
use objects::{Body, Objects};

pub use address::Address;
pub use direct::{SharedFile, SharedName};
pub use health::RequestCounts;
pub use inventory::UnusedBlobs;
pub use objects::{AccessKey, S3Config};

/// The folder of the blobs below the prefix.
const BLOBS: &str = "blobs";

/// A cluster's prefix in an object store. Clones share their state.
#[derive(Clone, Debug)]
pub struct Bucket {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    objects: Box<dyn Objects>,
    url: String,
    owner: String,
    /// Holds large blobs on their way to and from the store.
    scratch: Depot,
    /// The file that records on this machine that the blobs have moved.
    record: PathBuf,
    claimed: OnceCell<()>,
    /// Whether the store compares the bytes of an upload with their signed digest.
    compares: OnceCell<bool>,
    is_home: AtomicBool,
    inventory: Mutex<Inventory>,
}

// === impl Bucket ===

impl Bucket {
    /// Creates a client; it connects with the first request. `owner` names the cluster, and the file
    /// `record` remembers that the blobs have moved here.
    ///
    /// # Errors
    /// [`DepotError::Misconfigured`].
    pub fn new(
        config: &S3Config,
        owner: String,
        scratch: Depot,
        record: PathBuf,
    ) -> Result<Self, DepotError> {
        Ok(Self {
            inner: Arc::new(Inner {
                objects: objects::connect(config)?,
                url: config.url.clone(),
                owner,
                scratch,
                is_home: AtomicBool::new(record.exists()),
                record,
                claimed: OnceCell::new(),
                compares: OnceCell::new(),
                inventory: Mutex::default(),
            }),
        })
    }

    /// The address, `s3://BUCKET/PREFIX`.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.inner.url
    }

    /// Stores a file that has this digest.
    ///
    /// # Errors
    /// [`DepotError::ObjectStore`], [`DepotError::Misconfigured`].
    pub async fn upload(&self, digest: &Digest, file: &BlobFile) -> Result<(), DepotError> {
        let (objects, key) = (self.objects().await?, key(digest));
        let stored = match file.bytes() > SMALL_BLOB_BYTES_MAX {
            true => objects.put_in_parts(&key, file).await,
            false => objects.put(&key, file.whole(digest).await?).await,
        };
        stored.map_err(failed("store a blob"))?;
        self.inventory().forget(digest);
        Ok(())
    }

    /// Copies a blob into a temporary file, and checks it.
    ///
    /// # Errors
    /// As [`Blobs::file`].
    pub async fn download(&self, digest: &Digest, max: u64) -> Result<Incoming, DepotError> {
        let body = self.open(digest, max).await?;
        let incoming = match self.inner.scratch.receive(body, max).await {
            Err(DepotError::Source { source, .. }) => return Err(failed("read a blob")(source)),
            received => received?,
        };
        self.check(digest, incoming.digest(), incoming.file().bytes())?;
        Ok(incoming)
    }

    /// Returns a blob's length and a part of it. The receiver of all parts must check the digest.
    ///
    /// # Errors
    /// [`DepotError::NotFound`], [`DepotError::ObjectStore`], [`DepotError::Misconfigured`].
    pub async fn range(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<(u64, Bytes), DepotError> {
        let (objects, key) = (self.objects().await?, key(digest));
        let object = objects.head(&key).await.map_err(failed("read a blob"))?;
        let total = object.ok_or_else(|| self.absent(digest))?.bytes;
        let range = offset..offset.saturating_add(length).min(total);
        // S3 refuses an empty range.
        if range.is_empty() {
            return Ok((total, Bytes::new()));
        }
        let part = objects.get_range(&key, range).await;
        Ok((total, part.map_err(failed("read a blob"))?))
    }

    async fn open(&self, digest: &Digest, max: u64) -> Result<Body, DepotError> {
        let found = self.objects().await?.get(&key(digest)).await;
        match found.map_err(failed("read a blob"))? {
            None => Err(self.absent(digest)),
            Some((bytes, _)) if bytes > max => Err(DepotError::TooLarge { max }),
            Some((_, body)) => Ok(body),
        }
    }

    fn absent(&self, digest: &Digest) -> DepotError {
        self.inventory().forget(digest);
        DepotError::NotFound { digest: *digest }
    }

    fn check(&self, digest: &Digest, found: Digest, bytes: u64) -> Result<(), DepotError> {
        if found == *digest {
            return Ok(());
        }
        tracing::error!(%digest, url = self.url(), "a blob is damaged in the object store");
        self.inventory().note_damage(digest);
        Err(DepotError::Corrupt {
            digest: *digest,
            bytes,
        })
    }
}

#[async_trait]
impl Blobs for Bucket {
    async fn put(&self, bytes: Bytes) -> Result<Digest, DepotError> {
        let length = bytes.len() as u64;
        if length > SMALL_BLOB_BYTES_MAX {
            let source = Box::pin(io::Cursor::new(bytes));
            return Ok(self.put_stream(source, length).await?.0);
        }
        let digest = Digest::of(&bytes);
        // Writing it again renews its age and replaces a damaged copy.
        let stored = self.objects().await?.put(&key(&digest), bytes).await;
        stored.map_err(failed("store a blob"))?;
        self.inventory().forget(&digest);
        Ok(digest)
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        let incoming = self.inner.scratch.receive_stream(source, max).await?;
        let (digest, file) = (incoming.digest(), incoming.file());
        self.upload(&digest, &file).await?;
        Ok((digest, file.bytes()))
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let mut body = self.open(digest, max).await?;
        let (mut whole, mut hasher) = (BytesMut::new(), Sha256::new());
        while let Some(part) = body.try_next().await.map_err(failed("read a blob"))? {
            if (whole.len() + part.len()) as u64 > max {
                return Err(DepotError::TooLarge { max });
            }
            hasher.update(&part);
            whole.extend_from_slice(&part);
        }
        let found = Digest::from_bytes(hasher.finalize().into());
        self.check(digest, found, whole.len() as u64)?;
        Ok(whole.freeze())
    }

    async fn file(&self, digest: &Digest) -> Result<BlobFile, DepotError> {
        Ok(self.download(digest, BLOB_BYTES_MAX).await?.file())
    }

    async fn contains(&self, digest: &Digest) -> Result<bool, DepotError> {
        let found = self.objects().await?.head(&key(digest)).await;
        Ok(found.map_err(failed("look for a blob"))?.is_some())
    }

    async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        let was_there = self.contains(digest).await?;
        self.delete(digest).await?;
        Ok(was_there)
    }
}

fn key(digest: &Digest) -> String {
    format!("{BLOBS}/{digest}")
}

fn failed(action: &'static str) -> impl FnOnce(io::Error) -> DepotError {
    move |source| DepotError::ObjectStore { action, source }
}
