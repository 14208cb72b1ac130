//! Stores blobs on the disks of a majority of the members, or in an object store.

use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::Digest;
use aureole_store::{
    BLOB_BYTES_MAX, BlobFile, BlobSource, BlobStore, Blobs, Bucket, Depot, DepotError, Holder,
    Incoming, SMALL_BLOB_BYTES_MAX, Upload,
};
use bytes::Bytes;
use futures::stream::{FuturesUnordered, StreamExt as _};

use super::breakers::Breakers;
use super::client::{Peer, peers_of};
use super::limits::PUT_PATIENCE;
use super::peers::{Membership, Peers};
use super::spread::{PeerLimits, spread};

/// Stores blobs on a majority of the members. Cheap to clone; clones share their state.
///
/// A put returns when the blob is on this member's disk and on a majority of the voters. Running
/// transfers to other members continue. A get reads this member's disk. A missing or damaged blob
/// is fetched from a peer, checked, and stored.
///
/// Once a bucket is the home of blobs, it takes the place of the majority, and this disk is a cache.
/// A get asks the bucket before the peers, which may still have what the bucket lacks.
#[derive(Clone, Debug)]
pub struct Replicated {
    inner: Arc<Inner>,
    bucket: Option<Bucket>,
}

#[derive(Debug)]
struct Inner {
    depot: Depot,
    peers: Arc<dyn Peers>,
    lanes: PeerLimits,
    breakers: Breakers,
    patience: Duration,
    /// Whether a blob was found lost or damaged since the upkeep last asked.
    missed: AtomicBool,
    /// Damaged blobs that readers have met on this disk since the upkeep last asked.
    rotten: AtomicU64,
}

// === impl Replicated ===

impl Replicated {
    /// Creates the store from this member's depot and its peers.
    pub fn new(depot: Depot, peers: Arc<dyn Peers>) -> Self {
        Self::with_patience(depot, peers, PUT_PATIENCE)
    }

    /// Like [`Self::new`], with a timeout for storing a blob on a majority. Default 5 s.
    pub fn with_patience(depot: Depot, peers: Arc<dyn Peers>, patience: Duration) -> Self {
        Self {
            inner: Arc::new(Inner {
                depot,
                peers,
                lanes: PeerLimits::default(),
                breakers: Breakers::default(),
                patience,
                missed: AtomicBool::new(false),
                rotten: AtomicU64::new(0),
            }),
            bucket: None,
        }
    }

    /// Adds the object store of this member's configuration.
    #[must_use]
    pub fn with_bucket(self, bucket: Option<Bucket>) -> Self {
        Self { bucket, ..self }
    }

    /// The object store of this member's configuration.
    pub fn bucket(&self) -> Option<&Bucket> {
        self.bucket.as_ref()
    }

    /// The bucket, once new blobs go there.
    pub(super) fn home_bucket(&self) -> Option<&Bucket> {
        self.bucket().filter(|bucket| bucket.is_home())
    }

    /// The store that must have every referenced blob.
    pub(super) fn home(&self) -> &dyn BlobStore {
        match self.home_bucket() {
            Some(bucket) => bucket,
            None => self.local(),
        }
    }

    /// Copies a blob that [`Self::home`] lacks from wherever it is; returns its length.
    pub(super) async fn repair(&self, digest: &Digest) -> Result<u64, DepotError> {
        let file = self.file(digest).await?;
        if let Some(bucket) = self.home_bucket()
            // Another member may have been faster.
            && !bucket.missing(vec![*digest]).await?.is_empty()
        {
            bucket.upload(digest, &file).await?;
        }
        Ok(file.bytes())
    }

    /// This member's own depot.
    pub fn local(&self) -> &Depot {
        &self.inner.depot
    }

    pub(super) fn peers(&self) -> (Membership, Vec<Peer>) {
        let group = self.inner.peers.group();
        let peers = peers_of(&*self.inner.peers, &group);
        (group, peers)
    }

    /// Makes sure that a blob is on this member's disk and has its digest; returns its length.
    ///
    /// # Errors
    /// As [`Blobs::get`], and as [`Depot::put`] if this disk refuses a peer's copy.
    pub async fn fetch(&self, digest: &Digest) -> Result<u64, DepotError> {
        Ok(self.file(digest).await?.bytes())
    }

    /// Opens a blob, after fetching it if it is missing and has at most `max` bytes.
    pub(super) async fn fetch_up_to(
        &self,
        digest: &Digest,
        max: u64,
    ) -> Result<BlobFile, DepotError> {
        let mut seen = match self.local().file(digest).await {
            Err(seen) if seen.is_lost() => seen,
            opened => return opened,
        };
        if let Some(bucket) = self.bucket() {
            seen = match bucket.download(digest, max).await {
                Ok(incoming) => return self.local().keep(incoming).await,
                Err(error @ DepotError::TooLarge { .. }) => return Err(error),
                Err(error) => error,
            };
        }
        let pulled = self
            .inner
            .breakers
            .pull_to_disk(self.local(), digest, max, self.holders());
        let incoming = replacement(digest, pulled.await, seen)?;
        self.local().keep(incoming).await
    }

    /// Stores a blob that this member's depot has received at its home.
    pub(super) async fn keep(&self, incoming: Incoming) -> Result<(), DepotError> {
        let digest = incoming.digest();
        let file = self.local().keep(incoming).await?;
        if let Some(bucket) = self.home_bucket()
            && is_stored(bucket.upload(&digest, &file).await)?
        {
            return Ok(());
        }
        self.replicate(Upload::of_file(digest, file)).await
    }

    /// Asks the upkeep to count again ahead of its schedule.
    pub(super) fn note_miss(&self) {
        self.inner.missed.store(true, Ordering::Relaxed);
    }

    /// Returns whether [`Self::note_miss`] was called since the last call.
    pub(super) fn take_miss(&self) -> bool {
        self.inner.missed.swap(false, Ordering::Relaxed)
    }

    /// Counts a local read that found damage. The reader replaces the blob, so the scrub never sees it.
    pub(super) fn note_corruption(&self, seen: &DepotError) {
        if matches!(
            seen,
            DepotError::Corrupt { .. } | DepotError::Unreadable { .. }
        ) {
            self.inner.rotten.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Returns the count of [`Self::note_corruption`] since the last call.
    pub(super) fn take_corruptions(&self) -> u64 {
        self.inner.rotten.swap(0, Ordering::Relaxed)
    }

    /// Sends a blob to the peers, until a majority including this member has it.
    async fn replicate(&self, upload: Upload) -> Result<(), DepotError> {
        let (group, peers) = self.peers();
        let (upload, patience) = (Arc::new(upload), self.inner.patience);
        let put = move |peer: Peer| {
            let upload = Arc::clone(&upload);
            async move { peer.put(&upload, patience).await }
        };
        spread(&group, peers, &self.inner.lanes, patience, put)
            .await
            .map_err(|too_few| DepotError::NoMajority {
                stored: too_few.stored,
                needed: too_few.needed,
                members: too_few.members,
            })
    }

    fn holders(&self) -> Vec<(u64, Arc<dyn Holder>)> {
        let holder = |peer: Peer| (peer.member, Arc::new(peer) as Arc<dyn Holder>);
        self.peers().1.into_iter().map(holder).collect()
    }
}

/// Whether the bucket took a blob. If it refuses this member's clock, a majority of the disks must take the blob
/// instead: one wrong clock must not stop the cluster. The upkeep of another member then copies it to the bucket.
fn is_stored<T>(answer: Result<T, DepotError>) -> Result<bool, DepotError> {
    match answer {
        Err(error) if error.is_clock_refused() => {
            tracing::warn!(
                "the object store refuses this machine's clock: correct it; until then new blobs go to the disks"
            );
            Ok(false)
        }
        answer => answer.map(|_| true),
    }
}

/// The result of pulling a blob whose local copy, or the bucket, gave the error `seen`.
fn replacement<T>(
    digest: &Digest,
    pulled: Result<T, DepotError>,
    seen: DepotError,
) -> Result<T, DepotError> {
    if pulled.is_ok() && seen.is_lost() && !matches!(seen, DepotError::NotFound { .. }) {
        tracing::warn!(%digest, "replacing a damaged blob with a copy from another member");
    }
    match pulled {
        // No peer has it either, so report the local error.
        Err(DepotError::NotFound { .. }) => Err(seen),
        pulled => pulled,
    }
}

#[async_trait]
impl Blobs for Replicated {
    async fn put(&self, bytes: Bytes) -> Result<Digest, DepotError> {
        let length = bytes.len() as u64;
        if length > SMALL_BLOB_BYTES_MAX {
            // Hashing it at once would hold up this thread's other tasks.
            return Ok(self
                .put_stream(Box::pin(Cursor::new(bytes)), length)
                .await?
                .0);
        }
        let home = self.home_bucket();
        if let Some(bucket) = home {
            let (here, there) =
                tokio::join!(self.local().put(bytes.clone()), bucket.put(bytes.clone()));
            let digest = here?;
            if is_stored(there)? {
                return Ok(digest);
            }
        }
        let (digest, sent) = (Digest::of(&bytes), bytes.clone());
        let (here, there) = tokio::join!(
            self.local().put(bytes),
            self.replicate(Upload::of_bytes(digest, sent))
        );
        // Report the local disk error rather than "no majority".
        here.and(there)?;
        // If the bucket became the home meanwhile, this member may have confirmed the move without this blob.
        if home.is_none() && self.home_bucket().is_some() {
            is_stored(self.repair(&digest).await)?;
        }
        Ok(digest)
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        let incoming = self.local().receive_stream(source, max).await?;
        let (digest, length) = (incoming.digest(), incoming.file().bytes());
        self.keep(incoming).await?;
        Ok((digest, length))
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let mut seen = match self.local().get(digest, max).await {
            Err(seen) if seen.is_lost() => seen,
            answer => return answer,
        };
        self.note_corruption(&seen);
        if let Some(bucket) = self.bucket() {
            // Not cached: a client that downloads all of history would fill the disk.
            seen = match bucket.get(digest, max).await {
                answer @ (Ok(_) | Err(DepotError::TooLarge { .. })) => return answer,
                Err(error) => error,
            };
        }
        let small = max.min(SMALL_BLOB_BYTES_MAX);
        let pulled = match self
            .inner
            .breakers
            .pull(digest, small, self.holders())
            .await
        {
            Err(DepotError::TooLarge { .. }) if small < max => {
                return self.fetch_up_to(digest, max).await?.whole(digest).await;
            }
            pulled => replacement(digest, pulled, seen),
        };
        let bytes = pulled.inspect_err(|error| {
            if error.is_lost() {
                self.note_miss();
            }
        })?;
        if let Err(error) = self.local().put(bytes.clone()).await {
            tracing::warn!(%digest, error = &error as &dyn std::error::Error,
                "a blob from another member could not be stored");
        }
        Ok(bytes)
    }

    async fn file(&self, digest: &Digest) -> Result<BlobFile, DepotError> {
        self.fetch_up_to(digest, BLOB_BYTES_MAX).await
    }

    async fn part(&self, digest: &Digest, offset: u64, length: u64) -> Result<Bytes, DepotError> {
        // Opening the file hashes it, which is too slow for every part.
        if offset > 0
            && let Ok((_, part)) = self.local().range(digest, offset, length).await
        {
            return Ok(part);
        }
        self.file(digest).await?.part(digest, offset, length).await
    }

    async fn contains(&self, digest: &Digest) -> Result<bool, DepotError> {
        if self.local().contains(digest).await? {
            return Ok(true);
        }
        let in_bucket = match self.bucket() {
            Some(bucket) => bucket.contains(digest).await,
            None => Ok(false),
        };
        if let Ok(true) = in_bucket {
            return Ok(true);
        }
        let (digest, (_, peers)) = (*digest, self.peers());
        let ask = |peer: Peer| async move { peer.has(&[digest]).await };
        let mut answers: FuturesUnordered<_> = peers.into_iter().map(ask).collect();
        let mut silent = None;
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(has) if has.contains(&true) => return Ok(true),
                Ok(_) => {}
                Err(error) => silent = Some(error.to_string()),
            }
        }
        match silent {
            Some(detail) => Err(DepotError::Unreachable { digest, detail }),
            None => in_bucket,
        }
    }

    async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.local().remove(digest).await
    }
}
