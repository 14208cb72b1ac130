//! Removes unused blobs, on this member or on all.
//!
//! A blob is kept while the ledger or another source of references, such as history, refers to it.
//! It is also kept for a grace period after it was stored, because a reference may follow. A later
//! reference always comes with storing the blob again, which renews its age.
//!
//! The references are kept in a filter of a fixed size. With a long history, a collection therefore
//! leaves a few unused blobs for a later one.
//!
//! In an object store only the leader removes blobs, and only while no copy of the cluster uses the
//! prefix. Each member empties its own disk of the old blobs that the store has.
//!
//! A collection also removes erased tasks from the member's snapshot, Raft log and archive.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use aureole_ledger::Digest;
use aureole_protocol::internal::v1;
use aureole_store::{Bucket, Collected, Depot, DepotError, DigestFilter};
use thiserror::Error;

use super::claim::StoreClaim;
use super::client::PeerError;
use super::limits::{COLLECT_GRACE, COLLECT_PATIENCE, COLLECTED_LISTED_MAX};
use super::replicated::Replicated;
use crate::{ClaimError, Coordinator};

/// A source of references could not list its blobs.
pub type RootsError = Box<dyn Error + Send + Sync>;

/// A source of references to blobs.
#[async_trait]
pub trait Roots: Send + Sync + fmt::Debug + 'static {
    /// Adds every referenced blob to the filter. A source that is far behind must return an error
    /// instead.
    ///
    /// # Errors
    /// The complete list could not be determined.
    async fn add_roots(&self, referenced: &mut DigestFilter) -> Result<(), RootsError>;

    /// Checks the source before blobs are removed by it.
    ///
    /// # Errors
    /// It must not be relied on.
    async fn audit(&self) -> Result<(), RootsError> {
        Ok(())
    }

    /// Removes what the source's own files have of erased tasks.
    ///
    /// # Errors
    /// Some of it may still be there.
    async fn tidy(&self) -> Result<(), RootsError> {
        Ok(())
    }
}

/// Why garbage collection failed, entirely or in part.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum CollectError {
    /// The referenced blobs could not be determined.
    #[error("nothing is removed, because the blobs in use could not be determined")]
    Roots(#[source] RootsError),
    /// The depot failed.
    #[error("the storage failed while unused blobs were removed")]
    Depot(#[from] DepotError),
    /// Another history of the cluster uses the object store.
    #[error(
        "nothing is removed from the object store, because it is shared with another copy of this \
         cluster, as after a restore: once the other copy is gone for good, run `aureole cluster \
         move-blobs --take-over`"
    )]
    OtherHistory,
    /// Another copy of the cluster could not be ruled out.
    #[error("nothing is removed from the object store, because this cluster could not claim it")]
    Claim(#[from] ClaimError),
    /// The blobs were collected, but Raft's files were not replaced.
    #[error("erased tasks are still in the snapshot or the Raft log, so try again: {0}")]
    RaftFiles(String),
    /// The blobs were collected, but the archive's file was not cleared.
    #[error("erased tasks may still be in the archive's files, so try again")]
    ArchiveFiles(#[source] RootsError),
    /// Another member failed.
    #[error("another member could not remove its unused blobs")]
    Peer(#[from] PeerError),
}

/// Removes unused blobs on one member. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Collector {
    depot: Depot,
    roots: Arc<[Arc<dyn Roots>]>,
    grace: Duration,
    bucket: Option<Arc<StoreClaim>>,
    member: Option<Coordinator>,
}

/// The result of garbage collection on one member.
#[derive(Debug)]
pub struct MemberCollected {
    /// The member.
    pub member: u64,
    /// The blobs that it removed, or would remove in a dry run.
    pub outcome: Result<CollectedReport, CollectError>,
}

/// The blobs that were removed, or would be in a dry run. The list has only the first
/// `COLLECTED_LISTED_MAX`; the counts cover all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CollectedReport {
    /// The digest and size of each blob.
    pub blobs: Vec<(Digest, u64)>,
    /// The number of blobs.
    pub count: u64,
    /// Their total size.
    pub bytes: u64,
    /// The number of blobs kept because they are referenced.
    pub referenced: u64,
    /// The number of blobs kept because they are within the grace period.
    pub young: u64,
}

// === impl Collector ===

impl Collector {
    /// Creates a collector for a member's depot, with all sources of references.
    pub fn new(depot: Depot, roots: Vec<Arc<dyn Roots>>) -> Self {
        Self::with_grace(depot, roots, COLLECT_GRACE)
    }

    /// Like [`Self::new`], with another grace period than the default of one hour. A period shorter
    /// than the time between a put and its command loses blobs.
    pub fn with_grace(depot: Depot, roots: Vec<Arc<dyn Roots>>, grace: Duration) -> Self {
        Self {
            depot,
            roots: roots.into(),
            grace,
            bucket: None,
            member: None,
        }
    }

    /// Adds the member whose Raft files a collection cleans, and the object store of its configuration.
    #[must_use]
    pub fn of_member(self, coordinator: &Coordinator, bucket: Option<Bucket>) -> Self {
        let bucket = bucket.map(|bucket| Arc::new(StoreClaim::new(bucket, coordinator.clone())));
        Self {
            bucket,
            member: Some(coordinator.clone()),
            ..self
        }
    }

    pub(super) fn claim(&self) -> Option<&StoreClaim> {
        self.bucket.as_deref()
    }

    /// Returns the blobs that a collection would remove from their home if `roots` were all references.
    ///
    /// # Errors
    /// As [`Self::collect`].
    pub async fn unused(
        replicated: &Replicated,
        roots: Vec<Arc<dyn Roots>>,
    ) -> Result<Collected, CollectError> {
        let collector = Self::new(replicated.local().clone(), roots);
        let (referenced, grace) = collector.referenced().await.map_err(CollectError::Roots)?;
        let is_referenced = Arc::new(move |digest: &Digest| referenced.may_contain(digest));
        let home = replicated.home();
        Ok(home.collect(is_referenced, grace, true).await?)
    }

    /// Returns the references, and the grace period for them. Reading a long history takes time, and
    /// the blobs of that time may have newer references.
    async fn referenced(&self) -> Result<(DigestFilter, Duration), RootsError> {
        let (mut referenced, begun) = (DigestFilter::default(), Instant::now());
        for roots in self.roots.iter() {
            roots.add_roots(&mut referenced).await?;
        }
        Ok((referenced, self.grace.saturating_add(begun.elapsed())))
    }

    /// Collects in the bucket, and reports only that. A follower counts, and removes nothing there.
    async fn collect_bucket(
        &self,
        claim: &StoreClaim,
        referenced: DigestFilter,
        grace: Duration,
        dry_run: bool,
    ) -> Result<Collected, CollectError> {
        let (referenced, is_leading) = (Arc::new(referenced), claim.coordinator.is_leading());
        let bucket = &claim.bucket;
        let used = Arc::clone(&referenced);
        let is_used = Arc::new(move |digest: &Digest| used.may_contain(digest));
        let unused = bucket.unused(is_used, grace).await?;
        if !dry_run {
            let begun = Instant::now();
            let cached = self.depot.list().await?.into_iter().map(|blob| blob.digest);
            let needed = cached.filter(|it| referenced.may_contain(it)).collect();
            let only_here = BTreeSet::from_iter(bucket.surely_missing(needed).await?);
            let stays = move |digest: &Digest| only_here.contains(digest);
            let grace = grace.saturating_add(begun.elapsed());
            self.depot.collect(stays, grace, false).await?;
        }
        if is_leading && !dry_run {
            claim.confirm(!unused.is_empty()).await?;
            return Ok(bucket.remove_unused(unused).await?);
        }
        claim.check().await?;
        let mut collected = unused.report();
        if !is_leading {
            collected.removed.clear();
        }
        Ok(collected)
    }

    /// Removes this member's unreferenced blobs, and what its Raft files have of erased tasks. A dry run only lists
    /// the blobs.
    ///
    /// # Errors
    /// [`CollectError::Roots`]: nothing was removed. [`CollectError::Depot`]: some may have been.
    pub async fn collect(&self, dry_run: bool) -> Result<Collected, CollectError> {
        // The blobs go first, because a snapshot needs room on the disk.
        // Without the boxes, the callers' futures are nested too deeply for the compiler.
        let collected = Box::pin(self.collect_blobs(dry_run)).await;
        let purged = match &self.member {
            Some(member) if !dry_run => Box::pin(member.consensus().purge_erased()).await,
            _ => Ok(()),
        };
        let mut tidied = Ok(());
        for roots in self.roots.iter().filter(|_| !dry_run) {
            tidied = tidied.and(roots.tidy().await);
        }
        let collected = collected?;
        purged.map_err(CollectError::RaftFiles)?;
        tidied.map_err(CollectError::ArchiveFiles)?;
        Ok(collected)
    }

    async fn collect_blobs(&self, dry_run: bool) -> Result<Collected, CollectError> {
        for roots in self.roots.iter().filter(|_| !dry_run) {
            roots.audit().await.map_err(CollectError::Roots)?;
        }
        let (referenced, grace) = self.referenced().await.map_err(CollectError::Roots)?;
        let collected = match &self.bucket {
            Some(home) if home.bucket.is_home() => {
                self.collect_bucket(home, referenced, grace, dry_run)
                    .await?
            }
            _ => {
                let is_used = move |digest: &Digest| referenced.may_contain(digest);
                self.depot.collect(is_used, grace, dry_run).await?
            }
        };
        tracing::info!(
            dry_run,
            removed = collected.removed.len(),
            bytes = collected.bytes(),
            referenced = collected.referenced,
            young = collected.young,
            "removed unused blobs"
        );
        Ok(collected)
    }
}

/// Removes unused blobs on every member, for `aureole cluster gc`. A failure on one member does not
/// stop the others.
pub async fn collect_everywhere(
    replicated: &Replicated,
    collector: &Collector,
    dry_run: bool,
) -> Vec<MemberCollected> {
    let (group, peers) = replicated.peers();
    let mine = async {
        let collected = collector.collect(dry_run).await;
        MemberCollected {
            member: group.me,
            outcome: collected.map(|collected| report(&to_reply(&collected))),
        }
    };
    let theirs = peers.iter().map(async |peer| MemberCollected {
        member: peer.member,
        outcome: match peer.collect(dry_run, COLLECT_PATIENCE).await {
            Ok(reply) => Ok(report(&reply)),
            Err(error) => Err(error.into()),
        },
    });
    let (mine, mut all) = tokio::join!(mine, futures::future::join_all(theirs));
    all.insert(0, mine);
    all
}

pub(super) fn to_reply(collected: &Collected) -> v1::CollectReply {
    let listed = collected.removed.iter().take(COLLECTED_LISTED_MAX);
    v1::CollectReply {
        blobs: listed
            .map(|(digest, bytes)| v1::CollectedBlob {
                digest: digest.as_bytes().to_vec(),
                bytes: *bytes,
            })
            .collect(),
        count: collected.removed.len() as u64,
        bytes: collected.bytes(),
        referenced: collected.referenced,
        young: collected.young,
    }
}

fn report(reply: &v1::CollectReply) -> CollectedReport {
    let blobs = reply.blobs.iter();
    CollectedReport {
        blobs: blobs
            .filter_map(|blob| Some((Digest::from_slice(&blob.digest)?, blob.bytes)))
            .collect(),
        count: reply.count,
        bytes: reply.bytes,
        referenced: reply.referenced,
        young: reply.young,
    }
}
