//! Reads and stores blobs at the coordinators, with a cache on this machine's disk.
//!
//! ```text
//! get ──▸ cache ── lacks it ──▸ parts from the coordinators, in parallel ──▸ checked ──▸ cache
//! put ──▸ one coordinator, which answers when a majority has it on disk
//! ```
//!
//! The cache keeps what tasks share: components, circuits and parameters. It keeps no task's input,
//! proof or public inputs, because the worker does not read them again.
//!
//! Every coordinator can serve these calls: it fetches a missing blob from another one, and copies
//! a new blob to the others. The worker asks first the leader and those that answered last. It
//! retries a failed call at another coordinator for as long as an election or a restart takes. A
//! circuit breaker excludes a coordinator that keeps failing. A large blob is first tried directly at
//! the object store: see `direct.rs`.

mod cache;
mod coordinator_store;
mod direct;
mod download;
mod pace;

use std::collections::BTreeMap;
use std::fmt;
use std::io::Cursor;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use async_trait::async_trait;
use aureole_channels::Channels;
use aureole_protocol::transfer::CHUNK_BYTES;
use aureole_store::{
    BLOB_BYTES_MAX, BlobFile, BlobSource, Blobs, DepotError, Digest, Holder, SMALL_BLOB_BYTES_MAX,
    Upload, pull, pull_to_disk,
};
use aureole_telemetry::WorkerMeters;
use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{OwnedMutexGuard, Semaphore};
use tokio::time::{Instant, sleep_until};

use crate::Dial;
use crate::limits::{
    BLOB_CACHE_BYTES, BLOB_PATIENCE, BLOB_RETRY, LONG_DOWNLOADS_AT_ONCE, TRANSFERS_AT_ONCE,
};
use cache::Cache;
use coordinator_store::CoordinatorStore;
use download::Download;

/// The worker's cache of blobs, and the coordinators that it reads them from.
#[derive(Clone, Debug)]
pub struct RemoteConfig {
    /// The cache's folder. No other process may use it.
    pub dir: PathBuf,
    /// The most the cache holds. Default 2 GiB.
    pub cache_bytes: u64,
    /// Addresses of coordinators, `host:port`.
    pub coordinators: Vec<String>,
    /// How long a transfer that makes no progress is retried. Default 30 s.
    pub patience: Duration,
    /// The metrics of cache lookups. The default records nothing.
    pub meters: WorkerMeters,
}

/// Blobs of the coordinators. Cheap to clone; all clones share the cache.
#[derive(Clone)]
pub struct RemoteBlobs {
    inner: Arc<Inner>,
}

struct Inner {
    config: RemoteConfig,
    cache: Cache,
    channels: Channels,
    stores: Mutex<CoordinatorClients>,
    /// One permit for each transfer under way.
    transfers: Semaphore,
    long_downloads: Arc<Semaphore>,
    /// Only one download of a blob at a time; a second caller finds it in the cache.
    pulls: Mutex<BTreeMap<Digest, Weak<tokio::sync::Mutex<()>>>>,
}

#[derive(Default)]
struct CoordinatorClients {
    /// Addresses to ask first.
    preferred: Vec<String>,
    /// Kept for their circuit breakers.
    made: BTreeMap<String, CoordinatorStore>,
}

// === impl RemoteConfig ===

impl RemoteConfig {
    /// The defaults for a folder and coordinators.
    pub fn new(dir: impl Into<PathBuf>, coordinators: Vec<String>) -> Self {
        Self {
            dir: dir.into(),
            cache_bytes: BLOB_CACHE_BYTES,
            coordinators,
            patience: BLOB_PATIENCE,
            meters: WorkerMeters::default(),
        }
    }
}

// === impl RemoteBlobs ===

impl RemoteBlobs {
    /// Opens the cache, and reuses the blobs that it already holds.
    ///
    /// # Errors
    /// [`DepotError::InUse`], [`DepotError::Io`].
    pub async fn open(config: RemoteConfig, connect: Arc<dyn Dial>) -> Result<Self, DepotError> {
        let cache = Cache::open(&config.dir, config.cache_bytes).await?;
        Ok(Self {
            inner: Arc::new(Inner {
                config,
                cache,
                channels: Channels::new(connect),
                stores: Mutex::default(),
                transfers: Semaphore::new(TRANSFERS_AT_ONCE),
                long_downloads: Arc::new(Semaphore::new(LONG_DOWNLOADS_AT_ONCE)),
                pulls: Mutex::default(),
            }),
        })
    }

    /// Sets the preferred order: the leader, then the other members. The configured coordinators
    /// come last.
    pub fn prefer(&self, addresses: Vec<String>) {
        self.inner.stores.lock().preferred = addresses;
    }

    /// Bytes that the cache takes on the disk.
    pub fn cached_bytes(&self) -> u64 {
        self.inner.cache.bytes()
    }

    /// Stores a blob at the coordinators, with retries.
    async fn send(&self, upload: Upload) -> Result<(), DepotError> {
        // A proof is too small to fill a link, and should not wait behind other tasks' inputs.
        let _permit = match upload.total > CHUNK_BYTES as u64 {
            true => self.inner.transfers.acquire().await.ok(),
            false => None,
        };
        let (mut budget, mut progress) = (self.inner.retry_budget(), 0);
        while let Err(error) = self.put_once(&upload).await {
            if upload.progress() > progress {
                (budget, progress) = (self.inner.retry_budget(), upload.progress());
            }
            budget.wait(error).await?;
        }
        Ok(())
    }

    /// Fetches a blob onto this disk.
    async fn download(&self, digest: &Digest, max: u64) -> Result<BlobFile, DepotError> {
        let cache = &self.inner.cache;
        if let Some(incoming) = self.get_directly(digest, max).await {
            return Ok(cache.adopt(incoming).await);
        }
        let incoming = pull_to_disk(cache.depot(), digest, max, &self.holders(digest)?).await?;
        Ok(cache.adopt(incoming).await)
    }

    /// Asks the coordinators in order to store a blob.
    async fn put_once(&self, upload: &Upload) -> Result<(), DepotError> {
        let mut seen = nobody(&upload.digest);
        for store in self.inner.in_order() {
            match store.put(upload).await {
                Ok(()) => return Ok(()),
                // Another coordinator may have disk space, or may reach a majority.
                Err(error) => seen = error,
            }
        }
        Err(seen)
    }

    /// Asks the coordinators in order whether there is a blob.
    async fn has_once(&self, digest: &Digest) -> Result<bool, DepotError> {
        let mut seen = nobody(digest);
        for store in self.inner.in_order() {
            match store.has(digest).await {
                Err(error) if may_pass(&error) => seen = error,
                answer => return answer,
            }
        }
        Err(seen)
    }

    /// The sources for one download of a blob.
    fn holders(&self, digest: &Digest) -> Result<Vec<Arc<dyn Holder>>, DepotError> {
        let (stores, shared) = (self.inner.in_order(), Arc::default());
        if stores.is_empty() {
            return Err(nobody(digest));
        }
        let holder = |source| {
            Arc::new(Download {
                blobs: self.clone(),
                source,
                shared: Arc::clone(&shared),
            }) as Arc<dyn Holder>
        };
        Ok(stores.into_iter().map(holder).collect())
    }

    /// Waits for a pull of the same blob.
    async fn turn(&self, digest: &Digest) -> OwnedMutexGuard<()> {
        let turn = {
            let mut pulls = self.inner.pulls.lock();
            pulls.retain(|_, turn| turn.strong_count() > 0);
            let turn = pulls
                .get(digest)
                .and_then(Weak::upgrade)
                .unwrap_or_default();
            pulls.insert(*digest, Arc::downgrade(&turn));
            turn
        };
        turn.lock_owned().await
    }
}

#[async_trait]
impl Blobs for RemoteBlobs {
    async fn put(&self, bytes: Bytes) -> Result<Digest, DepotError> {
        let length = bytes.len() as u64;
        if length > SMALL_BLOB_BYTES_MAX {
            // Hashing it at once would hold up this thread's other tasks.
            return Ok(self
                .put_stream(Box::pin(Cursor::new(bytes)), length)
                .await?
                .0);
        }
        let digest = Digest::of(&bytes);
        self.send(Upload::of_bytes(digest, bytes)).await?;
        Ok(digest)
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        let cache = &self.inner.cache;
        let incoming = cache.depot().receive_stream(source, max).await?;
        let (digest, file) = (incoming.digest(), incoming.file());
        let length = file.bytes();
        if length <= SMALL_BLOB_BYTES_MAX || !self.put_directly(&digest, &file).await {
            self.send(Upload::of_file(digest, file)).await?;
        }
        cache.adopt(incoming).await;
        Ok((digest, length))
    }

    async fn file(&self, digest: &Digest) -> Result<BlobFile, DepotError> {
        let _turn = self.turn(digest).await;
        let kept = self.inner.cache.file(digest).await?;
        self.inner.config.meters.looked("blobs", kept.is_some());
        match kept {
            Some(file) => Ok(file),
            None => self.download(digest, BLOB_BYTES_MAX).await,
        }
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let kept = self.inner.cache.get(digest, max).await?;
        self.inner.config.meters.looked("blobs", kept.is_some());
        if let Some(bytes) = kept {
            return Ok(bytes);
        }
        let turn = self.turn(digest).await;
        if let Some(bytes) = self.inner.cache.get(digest, max).await? {
            return Ok(bytes);
        }
        let bytes = self.get_once(digest, max).await?;
        // A large blob came through the disk, and is in the cache already.
        if bytes.len() as u64 > SMALL_BLOB_BYTES_MAX {
            return Ok(bytes);
        }
        let (inner, digest, kept) = (Arc::clone(&self.inner), *digest, bytes.clone());
        // The caller does not wait for the write to disk. The next reader of this blob does.
        tokio::spawn(async move {
            inner.cache.keep(&digest, kept).await;
            drop(turn);
        });
        Ok(bytes)
    }

    async fn get_once(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let small = max.min(SMALL_BLOB_BYTES_MAX);
        match pull(digest, small, &self.holders(digest)?).await {
            Err(DepotError::TooLarge { .. }) if small < max => {
                self.download(digest, max).await?.whole(digest).await
            }
            pulled => pulled,
        }
    }

    async fn contains(&self, digest: &Digest) -> Result<bool, DepotError> {
        if self.inner.cache.contains(digest) {
            return Ok(true);
        }
        let mut budget = self.inner.retry_budget();
        loop {
            match self.has_once(digest).await {
                Ok(has) => return Ok(has),
                Err(error) => budget.wait(error).await?,
            }
        }
    }

    async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.inner.cache.remove(digest).await
    }
}

impl fmt::Debug for RemoteBlobs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteBlobs")
            .field("config", &self.inner.config)
            .finish_non_exhaustive()
    }
}

// === impl Inner ===

impl Inner {
    fn retry_budget(&self) -> RetryBudget {
        RetryBudget {
            patience: self.config.patience,
            first_failure: None,
            waits: backoff().build(),
        }
    }

    /// The coordinators in preferred order.
    fn in_order(&self) -> Vec<CoordinatorStore> {
        let mut stores = self.stores.lock();
        let CoordinatorClients { preferred, made } = &mut *stores;
        let mut addresses: Vec<&String> = Vec::new();
        for address in preferred.iter().chain(&self.config.coordinators) {
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        made.retain(|address, _| addresses.contains(&address));
        let mut found = Vec::with_capacity(addresses.len());
        for address in addresses {
            if let Some(store) = made.get(address) {
                found.push(store.clone());
                continue;
            }
            match self.channels.to(address) {
                Ok(channel) => {
                    let store = CoordinatorStore::new(address.clone(), channel);
                    made.insert(address.clone(), store.clone());
                    found.push(store);
                }
                Err(error) => {
                    tracing::warn!(%error, "skipping a coordinator: its address cannot be used")
                }
            }
        }
        found
    }
}

/// How long a call is retried after its first failure, and the pauses between its tries.
struct RetryBudget {
    patience: Duration,
    first_failure: Option<Instant>,
    waits: ExponentialBackoff,
}

// === impl RetryBudget ===

impl RetryBudget {
    /// Waits before the next try. Returns the error if there is no time for one.
    async fn wait(&mut self, error: DepotError) -> Result<(), DepotError> {
        // The backoff never ends; only the deadline stops the retries.
        let until = Instant::now() + self.waits.next().unwrap_or(BLOB_RETRY.1);
        let deadline = *self.first_failure.get_or_insert_with(Instant::now) + self.patience;
        if !may_pass(&error) || until >= deadline {
            return Err(error);
        }
        sleep_until(until).await;
        Ok(())
    }
}

fn nobody(digest: &Digest) -> DepotError {
    DepotError::Unreachable {
        digest: *digest,
        detail: "no coordinator is known".to_owned(),
    }
}

/// Waits between tries: doubled each time, with jitter.
fn backoff() -> ExponentialBuilder {
    ExponentialBuilder::default()
        .with_min_delay(BLOB_RETRY.0)
        .with_max_delay(BLOB_RETRY.1)
        .with_jitter()
        .without_max_times()
}

/// Whether a retry, perhaps at another coordinator, may succeed.
fn may_pass(error: &DepotError) -> bool {
    matches!(
        error,
        DepotError::Unreachable { .. } | DepotError::NoMajority { .. }
    )
}
