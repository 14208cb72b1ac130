//! Lists a bucket's blobs, finds missing ones, and removes unused ones.
//!
//! Requests cost time and money, so a blob that was seen is not looked for again until the next
//! listing. S3 cannot remove an object only if it is still old: a put may arrive between the last
//! look and the removal. So a blob is looked for again until its put is some seconds old. The upkeep
//! then finds it missing, and stores it again from the writer's disk.

use std::collections::BTreeSet;
use std::sync::{MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use async_trait::async_trait;
use aureole_ledger::Digest;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::{BLOBS, Bucket, failed, key};
use crate::blobs::{BlobStore, IsReferenced};
use crate::depot::{BlobInfo, Collected, DepotError};
use crate::limits::{LISTED_PER_LOOKUP, LISTING_VALID_FOR, S3_REQUESTS_AT_ONCE, SETTLED_AFTER};

const CLOCK: &str = "clock";

/// The blobs that this process has seen in the store.
#[derive(Debug, Default)]
pub(super) struct Inventory {
    listed_at: Option<Instant>,
    present: BTreeSet<Digest>,
    /// Objects whose bytes have another digest. They count as missing.
    damaged: BTreeSet<Digest>,
}

/// The old blobs without a reference that a listing found.
#[derive(Debug)]
pub struct UnusedBlobs {
    old: Vec<BlobInfo>,
    listed: usize,
    unreferenced: usize,
    grace: Duration,
    now: SystemTime,
}

// === impl UnusedBlobs ===

impl UnusedBlobs {
    /// Whether there is nothing to remove.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.old.is_empty()
    }

    /// The result of a dry run.
    #[must_use]
    pub fn report(&self) -> Collected {
        Collected {
            removed: self.old.iter().map(|it| (it.digest, it.bytes)).collect(),
            referenced: (self.listed - self.unreferenced) as u64,
            young: (self.unreferenced - self.old.len()) as u64,
        }
    }
}

// === impl Inventory ===

impl Inventory {
    /// Forgets a blob that was just written or removed.
    pub(super) fn forget(&mut self, digest: &Digest) {
        self.present.remove(digest);
        self.damaged.remove(digest);
    }

    pub(super) fn note_damage(&mut self, digest: &Digest) {
        self.damaged.insert(*digest);
    }

    /// Returns the blobs to look for one by one, or `None` if a listing is due or is cheaper.
    fn lookups(&self, digests: &[Digest]) -> Option<Vec<Digest>> {
        self.listed_at
            .filter(|at| at.elapsed() < LISTING_VALID_FOR)?;
        let mut unknown = digests.to_vec();
        unknown.retain(|digest| !self.present.contains(digest));
        let most = S3_REQUESTS_AT_ONCE + self.present.len() / LISTED_PER_LOOKUP;
        (unknown.len() <= most).then_some(unknown)
    }
}

pub(super) fn is_older(put_at: SystemTime, age: Duration, now: SystemTime) -> bool {
    now.duration_since(put_at).is_ok_and(|found| found > age)
}

fn is_settled(put_at: SystemTime) -> bool {
    is_older(put_at, SETTLED_AFTER, SystemTime::now())
}

// === impl Bucket ===

impl Bucket {
    /// Finds the blobs that a collection would remove.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn unused(
        &self,
        is_referenced: IsReferenced,
        grace: Duration,
    ) -> Result<UnusedBlobs, DepotError> {
        let mut old = self.list().await?;
        let (listed, now) = (old.len(), self.store_time(&old).await?);
        old.retain(|blob| !is_referenced(&blob.digest));
        let unreferenced = old.len();
        old.retain(|blob| is_older(blob.put_at, grace, now));
        Ok(UnusedBlobs {
            old,
            listed,
            unreferenced,
            grace,
            now,
        })
    }

    /// Removes those blobs, except the ones that were put again since.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn remove_unused(&self, mut unused: UnusedBlobs) -> Result<Collected, DepotError> {
        let (grace, now) = (unused.grace, unused.now);
        let removals = stream::iter(unused.old).map(|blob| self.remove_old(blob, grace, now));
        let gone: Vec<_> = removals.buffered(S3_REQUESTS_AT_ONCE).try_collect().await?;
        unused.old = gone.into_iter().flatten().collect();
        self.expire_shared(now).await?;
        Ok(unused.report())
    }

    pub(super) fn inventory(&self) -> MutexGuard<'_, Inventory> {
        let inventory = self.inner.inventory.lock();
        inventory.unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) async fn delete(&self, digest: &Digest) -> Result<(), DepotError> {
        let deleted = self.objects().await?.delete(&key(digest)).await;
        self.inventory().forget(digest);
        deleted.map_err(failed("remove a blob"))
    }

    pub(super) async fn put_at(&self, key: &str) -> Result<Option<SystemTime>, DepotError> {
        let found = self.objects().await?.head(key).await;
        let found = found.map_err(failed("look for a blob"))?;
        Ok(found.map(|object| object.put_at))
    }

    /// Returns the digest if the store lacks the blob.
    async fn if_absent(&self, digest: Digest) -> Result<Option<Digest>, DepotError> {
        let put_at = self.put_at(&key(&digest)).await?;
        if put_at.is_some_and(is_settled) {
            self.inventory().present.insert(digest);
        }
        Ok(put_at.is_none().then_some(digest))
    }

    /// A time that the store's clock has reached. This machine's clock may be ahead of it, and would
    /// shorten the grace period.
    async fn store_time(&self, blobs: &[BlobInfo]) -> Result<SystemTime, DepotError> {
        // A full store refuses this, and needs the collection most.
        if let Err(error) = self.objects().await?.put(CLOCK, "\n".into()).await {
            tracing::warn!(%error, "the object store's time is taken from its newest object");
        }
        let times = blobs.iter().map(|blob| blob.put_at);
        let newest = times.chain(self.put_at(CLOCK).await?).max();
        Ok(newest.unwrap_or(SystemTime::UNIX_EPOCH))
    }

    /// Removes a blob unless it was put again since the listing; returns it if it is gone.
    async fn remove_old(
        &self,
        blob: BlobInfo,
        grace: Duration,
        now: SystemTime,
    ) -> Result<Option<BlobInfo>, DepotError> {
        let put_at = self.put_at(&key(&blob.digest)).await?;
        if put_at.is_some_and(|put_at| !is_older(put_at, grace, now)) {
            return Ok(None);
        }
        self.delete(&blob.digest).await?;
        Ok(Some(blob))
    }
}

#[async_trait]
impl BlobStore for Bucket {
    async fn list(&self) -> Result<Vec<BlobInfo>, DepotError> {
        let (mut listing, mut blobs) = (self.objects().await?.list(BLOBS), Vec::new());
        while let Some(object) = listing.try_next().await.map_err(failed("list the blobs"))? {
            // An object with another name is not a blob of ours.
            if let Ok(digest) = object.name.parse() {
                blobs.push(BlobInfo {
                    digest,
                    bytes: object.bytes,
                    put_at: object.put_at,
                });
            }
        }
        blobs.sort_unstable_by_key(|blob| blob.digest);
        let settled = blobs.iter().filter(|blob| is_settled(blob.put_at));
        let present = settled.map(|blob| blob.digest).collect();
        let mut inventory = self.inventory();
        (inventory.present, inventory.listed_at) = (present, Some(Instant::now()));
        Ok(blobs)
    }

    async fn missing(&self, mut digests: Vec<Digest>) -> Result<Vec<Digest>, DepotError> {
        let lookups = self.inventory().lookups(&digests);
        let absent: BTreeSet<Digest> = match lookups {
            Some(unknown) => {
                let looks = stream::iter(unknown).map(|digest| self.if_absent(digest));
                let absent: Vec<_> = looks.buffered(S3_REQUESTS_AT_ONCE).try_collect().await?;
                absent.into_iter().flatten().collect()
            }
            None => {
                let blobs = self.list().await?;
                let find = |digest: &Digest| blobs.binary_search_by_key(digest, |it| it.digest);
                let absent = digests.iter().filter(|digest| find(digest).is_err());
                absent.copied().collect()
            }
        };
        let inventory = self.inventory();
        digests.retain(|digest| absent.contains(digest) || inventory.damaged.contains(digest));
        Ok(digests)
    }

    async fn collect(
        &self,
        is_referenced: IsReferenced,
        grace: Duration,
        dry_run: bool,
    ) -> Result<Collected, DepotError> {
        let unused = self.unused(is_referenced, grace).await?;
        match dry_run {
            true => Ok(unused.report()),
            false => self.remove_unused(unused).await,
        }
    }
}
