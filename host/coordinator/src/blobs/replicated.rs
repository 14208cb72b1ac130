//! Stores blobs on the disks of a majority of the members.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::Digest;
use aureole_store::{BLOB_BYTES_MAX, BlobSource, Blobs, Depot, DepotError, Holder};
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
        let seen = match self.local().get(digest, BLOB_BYTES_MAX).await {
            Err(seen) if seen.is_lost() => seen,
            read => return read.map(|bytes| bytes.len() as u64),
        };
        let bytes = self.pull(digest, BLOB_BYTES_MAX, seen).await?;
        let length = bytes.len() as u64;
        self.local().put(bytes).await.map(|_| length)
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
    async fn replicate(&self, digest: Digest, bytes: Bytes) -> Result<(), DepotError> {
        let (group, peers) = self.peers();
        let patience = self.inner.patience;
        let put = move |peer: Peer| {
            let bytes = bytes.clone();
            async move { peer.put(&digest, &bytes, patience).await }
        };
        spread(&group, peers, &self.inner.lanes, patience, put)
            .await
            .map_err(|too_few| DepotError::NoMajority {
                stored: too_few.stored,
                needed: too_few.needed,
                members: too_few.members,
            })
    }

    /// Fetches a missing or damaged blob from a peer.
    async fn pull(&self, digest: &Digest, max: u64, seen: DepotError) -> Result<Bytes, DepotError> {
        let (_, peers) = self.peers();
        let holder = |peer: Peer| (peer.member, Arc::new(peer) as Arc<dyn Holder>);
        let peers = peers.into_iter().map(holder).collect();
        let bytes = match self.inner.breakers.pull(digest, max, peers).await {
            Ok(bytes) => bytes,
            // No peer has it either, so report the local error.
            Err(DepotError::NotFound { .. }) => return Err(seen),
            Err(error) => return Err(error),
        };
        if !matches!(seen, DepotError::NotFound { .. }) {
            tracing::warn!(%digest, "replacing a damaged blob with a copy from another member");
        }
        Ok(bytes)
    }
}

#[async_trait]
impl Blobs for Replicated {
    async fn put(&self, bytes: Bytes) -> Result<Digest, DepotError> {
        let digest = Digest::of(&bytes);
        let (here, there) = tokio::join!(
            self.local().put(bytes.clone()),
            self.replicate(digest, bytes.clone())
        );
        // Report the local disk error rather than "no majority".
        here.and(there).map(|()| digest)
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        let (digest, length) = self.local().put_stream(source, max).await?;
        let (group, _) = self.peers();
        if !group.is_majority(&[group.me].into()) {
            let bytes = self.local().get(&digest, max).await?;
            self.replicate(digest, bytes).await?;
        }
        Ok((digest, length))
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let seen = match self.local().get(digest, max).await {
            Err(seen) if seen.is_lost() => seen,
            answer => return answer,
        };
        let pulled = self.pull(digest, max, seen).await;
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
