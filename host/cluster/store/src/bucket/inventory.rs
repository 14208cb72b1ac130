//! Lists a bucket's blobs, finds missing ones, and removes unused ones.
//!
//! Requests cost time and money, so a blob that was seen is not looked for again until the next
//! listing. S3 cannot remove an object only if it is still old: a put may arrive between the last
//! look and the removal. So a blob is looked for again until its put is some seconds old. The upkeep
//! then finds it missing, and stores it again from the writer's disk.
//!
//! The seen blobs are in a filter of a fixed size. In a large store it may hide a missing blob until a
//! later listing, so a decision that could lose data uses [`Bucket::surely_missing`].

use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime};

use async_trait::async_trait;
use aureole_ledger::Digest;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::MutexGuard;

use super::{BLOBS, Bucket, failed, key};
use crate::blobs::{BlobStore, IsReferenced};
use crate::depot::{BlobInfo, Collected, DepotError};
use crate::filter::DigestFilter;
use crate::limits::{LISTED_PER_LOOKUP, LISTING_VALID_FOR, S3_REQUESTS_AT_ONCE, SETTLED_AFTER};

const CLOCK: &str = "clock";

/// The blobs that this process has seen in the store.
#[derive(Debug, Default)]
pub(super) struct Inventory {
    listed_at: Option<Instant>,
    listed: usize,
    present: DigestFilter,
    /// Blobs that `present` may claim, but that were written or removed too recently.
    doubted: BTreeSet<Digest>,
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
        if self.present.may_contain(digest) {
            self.doubted.insert(*digest);
        }
        self.damaged.remove(digest);
    }

    pub(super) fn note_damage(&mut self, digest: &Digest) {
        self.damaged.insert(*digest);
    }

    fn has_seen(&self, digest: &Digest) -> bool {
        self.present.may_contain(digest) && !self.doubted.contains(digest)
    }

    fn is_fresh(&self) -> bool {
        let age = self.listed_at.map(|at| at.elapsed());
        age.is_some_and(|age| age < LISTING_VALID_FOR)
    }

    /// Whether looking for so many blobs one by one costs less than a listing.
    fn prefers_lookups(&self, count: usize) -> bool {
        self.is_fresh() && count <= S3_REQUESTS_AT_ONCE + self.listed / LISTED_PER_LOOKUP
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
        let (mut old, mut newest, begun) = (Vec::new(), SystemTime::UNIX_EPOCH, Instant::now());
        let visit = |blob: BlobInfo| {
            newest = newest.max(blob.put_at);
            if !is_referenced(&blob.digest) {
                old.push(blob);
            }
        };
        let listed = self.scan(visit).await?;
        // A blob that was put during the listing may have a reference that the caller does not know.
        let grace = grace.saturating_add(begun.elapsed());
        let (unreferenced, now) = (old.len(), self.store_time(newest).await?);
        old.retain(|blob| is_older(blob.put_at, grace, now));
        old.sort_unstable_by_key(|blob| blob.digest);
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

    /// Those of some blobs that the store lacks now, in the order given. It trusts no earlier listing.
    ///
    /// # Errors
    /// As [`Self::attach`].
    pub async fn surely_missing(&self, digests: Vec<Digest>) -> Result<Vec<Digest>, DepotError> {
        self.look_for(digests.clone(), digests).await
    }

    /// Looks for the `unknown` ones of some blobs. Returns those that are absent or damaged.
    async fn look_for(
        &self,
        unknown: Vec<Digest>,
        mut digests: Vec<Digest>,
    ) -> Result<Vec<Digest>, DepotError> {
        let prefers_lookups = self.inventory().prefers_lookups(unknown.len());
        let absent: BTreeSet<Digest> = if prefers_lookups {
            let looks = stream::iter(unknown).map(|digest| self.if_absent(digest));
            let absent: Vec<_> = looks.buffered(S3_REQUESTS_AT_ONCE).try_collect().await?;
            absent.into_iter().flatten().collect()
        } else {
            let mut absent = BTreeSet::from_iter(digests.iter().copied());
            let visit = |blob: BlobInfo| {
                absent.remove(&blob.digest);
            };
            self.scan(visit).await?;
            absent
        };
        let inventory = self.inventory();
        digests.retain(|digest| absent.contains(digest) || inventory.damaged.contains(digest));
        Ok(digests)
    }

    /// Shows each blob of a new listing to `visit`, and renews the inventory. Returns their number.
    async fn scan(&self, mut visit: impl FnMut(BlobInfo)) -> Result<usize, DepotError> {
        let mut listing = self.objects().await?.list(BLOBS);
        let (mut present, mut doubted, mut listed) = (DigestFilter::default(), BTreeSet::new(), 0);
        while let Some(object) = listing.try_next().await.map_err(failed("list the blobs"))? {
            // An object with another name is not a blob of ours.
            let Ok(digest) = object.name.parse() else {
                continue;
            };
            present.insert(digest);
            if !is_settled(object.put_at) {
                doubted.insert(digest);
            }
            listed += 1;
            visit(BlobInfo {
                digest,
                bytes: object.bytes,
                put_at: object.put_at,
            });
        }
        let mut inventory = self.inventory();
        (inventory.present, inventory.doubted) = (present, doubted);
        (inventory.listed, inventory.listed_at) = (listed, Some(Instant::now()));
        Ok(listed)
    }

    pub(super) fn inventory(&self) -> MutexGuard<'_, Inventory> {
        self.inner.inventory.lock()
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
            let mut inventory = self.inventory();
            inventory.present.insert(digest);
            inventory.doubted.remove(&digest);
        }
        Ok(put_at.is_none().then_some(digest))
    }

    /// A time that the store's clock has reached. This machine's clock may be ahead of it, and would
    /// shorten the grace period.
    async fn store_time(&self, newest: SystemTime) -> Result<SystemTime, DepotError> {
        // A full store refuses this, and needs the collection most.
        if let Err(error) = self.objects().await?.put(CLOCK, "\n".into()).await {
            tracing::warn!(%error, "the object store's time is taken from its newest object");
        }
        Ok(self
            .put_at(CLOCK)
            .await?
            .map_or(newest, |at| at.max(newest)))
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
        let mut blobs = Vec::new();
        self.scan(|blob| blobs.push(blob)).await?;
        blobs.sort_unstable_by_key(|blob| blob.digest);
        Ok(blobs)
    }

    async fn missing(&self, digests: Vec<Digest>) -> Result<Vec<Digest>, DepotError> {
        let mut unknown = digests.clone();
        unknown.retain(|digest| !self.inventory().has_seen(digest));
        self.look_for(unknown, digests).await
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
