//! Stores blobs on the disks of a majority of the members.

use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::transfer::{PutMessages, put_messages, put_parts};
use aureole_ledger::Digest;
use aureole_store::{
    BLOB_BYTES_MAX, BlobFile, BlobSource, Blobs, Depot, DepotError, Holder, Incoming,
    SMALL_BLOB_BYTES_MAX, transfer_time,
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
#[derive(Clone, Debug)]
pub struct Replicated {
    inner: Arc<Inner>,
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
            }),
        }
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
        let seen = match self.local().file(digest).await {
            Err(seen) if seen.is_lost() => seen,
            opened => return opened,
        };
        let pulled = self
            .inner
            .breakers
            .pull_to_disk(self.local(), digest, max, self.holders());
        let incoming = replacement(digest, pulled.await, seen)?;
        self.local().keep(incoming).await
    }

    /// Stores a blob that this member's depot has received on a majority.
    pub(super) async fn keep(&self, incoming: Incoming) -> Result<(), DepotError> {
        let digest = incoming.digest();
        let file = self.local().keep(incoming).await?;
        let bytes = file.bytes();
        self.replicate(bytes, move || {
            put_parts(digest.as_bytes(), bytes, file.parts())
        })
        .await
    }

    /// Asks the upkeep to count again ahead of its schedule.
    pub(super) fn note_miss(&self) {
        self.inner.missed.store(true, Ordering::Relaxed);
    }

    /// Returns whether [`Self::note_miss`] was called since the last call.
    pub(super) fn take_miss(&self) -> bool {
        self.inner.missed.swap(false, Ordering::Relaxed)
    }

    /// Sends a blob to the peers, until a majority including this member has it.
    async fn replicate(
        &self,
        bytes: u64,
        messages: impl Fn() -> PutMessages + Clone + Send + Sync + 'static,
    ) -> Result<(), DepotError> {
        let (group, peers) = self.peers();
        let patience = self.inner.patience + transfer_time(bytes);
        let put = move |peer: Peer| {
            let messages = messages();
            async move { peer.put(messages, patience).await }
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

/// The result of pulling a blob whose local copy gave the error `seen`.
fn replacement<T>(
    digest: &Digest,
    pulled: Result<T, DepotError>,
    seen: DepotError,
) -> Result<T, DepotError> {
    if pulled.is_ok() && !matches!(seen, DepotError::NotFound { .. }) {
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
        let (digest, sent) = (Digest::of(&bytes), bytes.clone());
        let (here, there) = tokio::join!(
            self.local().put(bytes),
            self.replicate(length, move || put_messages(digest.as_bytes(), &sent))
        );
        // Report the local disk error rather than "no majority".
        here.and(there).map(|()| digest)
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        let incoming = self.local().receive_stream(source, max).await?;
        let (digest, length) = (incoming.digest(), incoming.file().bytes());
        self.keep(incoming).await?;
        Ok((digest, length))
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let seen = match self.local().get(digest, max).await {
            Err(seen) if seen.is_lost() => seen,
            answer => return answer,
        };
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
            None => Ok(false),
        }
    }

    async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.local().remove(digest).await
    }
}
