//! Removes unused blobs, on this member or on all.
//!
//! A blob is kept while the ledger or another source of references, such as history, refers to it.
//! It is also kept for a grace period after it was stored, because a reference may follow. A later
//! reference always comes with storing the blob again, which renews its age.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::internal::v1;
use aureole_ledger::Digest;
use aureole_store::{Collected, Depot, DepotError};
use thiserror::Error;

use super::client::PeerError;
use super::limits::{COLLECT_GRACE, COLLECT_PATIENCE, COLLECTED_LISTED_MAX};
use super::replicated::Replicated;

/// A source of references could not list its blobs.
pub type RootsError = Box<dyn Error + Send + Sync>;

/// A source of references to blobs.
#[async_trait]
pub trait Roots: Send + Sync + fmt::Debug + 'static {
    /// Returns every referenced blob, in any order, possibly with duplicates. The list must be
    /// complete: a source that is far behind must return an error instead.
    ///
    /// # Errors
    /// The complete list could not be determined.
    async fn roots(&self) -> Result<Vec<Digest>, RootsError>;
}

/// Why garbage collection failed, entirely or in part.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum CollectError {
    /// The referenced blobs could not be determined.
    #[error("nothing is removed, because the blobs in use could not be determined")]
    Roots(#[source] RootsError),
    /// The depot failed.
    #[error("the disk failed while unused blobs were removed")]
    Depot(#[from] DepotError),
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
        }
    }

    /// Removes this member's unreferenced blobs. A dry run only lists them.
    ///
    /// # Errors
    /// [`CollectError::Roots`]: nothing was removed. [`CollectError::Depot`]: some may have been.
    pub async fn collect(&self, dry_run: bool) -> Result<Collected, CollectError> {
        let mut referenced = BTreeSet::new();
        for roots in self.roots.iter() {
            referenced.extend(roots.roots().await.map_err(CollectError::Roots)?);
        }
        let is_referenced = move |digest: &Digest| referenced.contains(digest);
        let collected = self
            .depot
            .collect(is_referenced, self.grace, dry_run)
            .await?;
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
