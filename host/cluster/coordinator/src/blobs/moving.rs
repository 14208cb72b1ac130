//! Moves a cluster's blobs to an object store.
//!
//! The store becomes the home of new blobs when every member has announced itself there. Older
//! blobs are then missing at their home, and the upkeep copies them. [`move_blobs`] does the same
//! faster, and counts. Neither keeps any state, so both can be interrupted.
//!
//! A blob is stored before the ledger refers to it, so a count misses those of tasks that are just ending. Each
//! member therefore copies its newest blobs itself, and the move is complete only when all have confirmed that.

use std::collections::BTreeSet;
use std::time::Duration;

use aureole_protocol::internal::v1::MoveBlobsReply;
use aureole_store::{BlobInfo, Bucket, DepotError, Digest, S3_REQUESTS_AT_ONCE};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use thiserror::Error;
use tokio::time::Instant;

use super::claim;
use super::collect::{CollectError, RootsError};
use super::keeper::ArchivedBlobs;
use super::limits::{
    CAUGHT_UP_PAUSE, COLLECT_GRACE, MEMBERS_PATIENCE, MOVE_STEP, MOVE_STEP_MAX, MOVE_STEP_SHARE,
    SWITCH_EVERY,
};
use super::references::references;
use super::replicated::Replicated;
use crate::Coordinator;

/// Why blobs are not moved.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum MoveError {
    /// This member has no object store.
    #[error(
        "this coordinator has no object store: set depot.s3 on every coordinator, and restart them \
         one after the other"
    )]
    NotConfigured,
    /// Some members could not read a blob from the store.
    #[error(
        "the members {members:?} have not connected to {url}: give them the same depot.s3 and \
         restart them, or read in their logs why they cannot"
    )]
    Waiting {
        /// The members.
        members: Vec<u64>,
        /// The store.
        url: String,
    },
    /// Some members may have new blobs that the store lacks.
    #[error(
        "the members {members:?} have not confirmed that their newest blobs are in {url}: start them \
         if they are down, and run the command again"
    )]
    Unconfirmed {
        /// The members.
        members: Vec<u64>,
        /// The store.
        url: String,
    },
    /// The referenced blobs could not be determined.
    #[error("the blobs in use could not be determined")]
    Roots(#[source] RootsError),
    /// The store, a disk or a member failed.
    #[error("the move was interrupted; run the command again to go on")]
    Interrupted(#[from] DepotError),
    /// The claims in the store could not be read or changed.
    #[error("the claims in the object store could not be checked; run the command again")]
    Claims(#[from] CollectError),
}

/// Names the cluster's history. Each restore from a backup begins another one.
pub(super) fn history(coordinator: &Coordinator) -> u64 {
    coordinator.read(|state| state.log_branch().map_or(0, |branch| branch.id))
}

/// Makes the bucket the home of blobs, if every member is configured with it.
pub(super) async fn switch(
    coordinator: &Coordinator,
    replicated: &Replicated,
    bucket: &Bucket,
) -> Result<(), MoveError> {
    // A member that is behind may not know all members.
    let caught_up = coordinator.caught_up().await;
    caught_up.map_err(|behind| MoveError::Roots(behind.into()))?;
    let (group, _) = replicated.peers();
    let others = group.others().map(|(id, _)| id).collect();
    let history = history(coordinator);
    let members = bucket.become_home(group.me, others, history).await?;
    if members.is_empty() {
        return Ok(());
    }
    let url = bucket.url().to_owned();
    Err(MoveError::Waiting { members, url })
}

/// Copies the blobs of this member's disk that may yet get a reference, and confirms the move. It is called once new
/// blobs go to the bucket, and does nothing if the member has confirmed before.
pub(super) async fn confirm(replicated: &Replicated, bucket: &Bucket) -> Result<(), DepotError> {
    let me = replicated.peers().0.me;
    if !bucket.awaits(me).await? {
        return Ok(());
    }
    let is_new = |blob: &BlobInfo| blob.put_at.elapsed().unwrap_or_default() < COLLECT_GRACE;
    let mut newest = Vec::new();
    for byte in 0..=u8::MAX {
        let blobs = replicated.local().list_folder(byte).await?.into_iter();
        newest.extend(blobs.filter(is_new).map(|blob| blob.digest));
    }
    let copy = |digest: Digest| async move {
        match replicated.repair(&digest).await {
            // The input of a task that has ended is removed on purpose.
            Err(error) if error.is_lost() => Ok(()),
            copied => copied.map(drop),
        }
    };
    let missing = stream::iter(bucket.surely_missing(newest).await?).map(Ok);
    missing
        .try_for_each_concurrent(S3_REQUESTS_AT_ONCE, copy)
        .await?;
    bucket.confirm_move(me).await
}

/// Waits until every member has [confirmed](confirm) the move.
async fn confirmed(replicated: &Replicated, bucket: &Bucket) -> Result<(), MoveError> {
    let (group, until) = (replicated.peers().0, Instant::now() + MEMBERS_PATIENCE);
    let all: Vec<u64> = group.others().map(|(id, _)| id).chain([group.me]).collect();
    loop {
        let mut members = Vec::new();
        for &member in &all {
            members.extend(bucket.awaits(member).await?.then_some(member));
        }
        if members.is_empty() {
            return Ok(());
        }
        if Instant::now() >= until {
            let url = bucket.url().to_owned();
            return Err(MoveError::Unconfirmed { members, url });
        }
        tokio::time::sleep(SWITCH_EVERY).await;
    }
}

/// Copies missing blobs to the object store for some seconds, for `aureole cluster move-blobs`.
///
/// # Errors
/// [`MoveError`]: what was copied stays in the store.
pub async fn move_blobs(
    coordinator: &Coordinator,
    replicated: &Replicated,
    archive: &dyn ArchivedBlobs,
    take_over: bool,
) -> Result<MoveBlobsReply, MoveError> {
    let bucket = replicated.bucket().ok_or(MoveError::NotConfigured)?;
    // A restored cluster records its new history within a second of its first election.
    let until = Instant::now() + MEMBERS_PATIENCE;
    while coordinator.check_settled().is_err() && Instant::now() < until {
        tokio::time::sleep(CAUGHT_UP_PAUSE).await;
    }
    // A member that has just started needs a moment to announce itself.
    let until = Instant::now() + MEMBERS_PATIENCE;
    while let Err(error) = switch(coordinator, replicated, bucket).await {
        if !matches!(error, MoveError::Waiting { .. }) || Instant::now() >= until {
            return Err(error);
        }
        tokio::time::sleep(SWITCH_EVERY).await;
    }
    if take_over {
        claim::take_over(coordinator, bucket).await?;
    }
    let begun = Instant::now();
    let referenced = needed(coordinator, archive)
        .await
        .map_err(MoveError::Roots)?;
    // The operator relies on the count.
    let missing = bucket
        .surely_missing(referenced.iter().copied().collect())
        .await?;
    let mut reply = MoveBlobsReply {
        url: bucket.url().to_owned(),
        referenced: referenced.len() as u64,
        missing: missing.len() as u64,
        collects: claim::is_sole_user(coordinator, bucket).await?,
        ..MoveBlobsReply::default()
    };
    let until = Instant::now() + step(begun.elapsed());
    let due = missing.into_iter().take_while(|_| Instant::now() < until);
    let copy = |digest: Digest| async move { (digest, replicated.repair(&digest).await) };
    let mut copies = stream::iter(due)
        .map(copy)
        .buffer_unordered(S3_REQUESTS_AT_ONCE);
    let mut lost = Vec::new();
    while let Some((digest, copied)) = copies.next().await {
        match copied {
            Ok(bytes) => {
                reply.missing -= 1;
                reply.copied += 1;
                reply.copied_bytes += bytes;
            }
            Err(error) if error.is_lost() => lost.push(digest),
            Err(error) => return Err(error.into()),
        }
    }
    if !lost.is_empty() {
        // The input of a task that ended meanwhile was removed on purpose.
        let referenced = needed(coordinator, archive)
            .await
            .map_err(MoveError::Roots)?;
        reply.lost = lost.iter().filter(|it| referenced.contains(it)).count() as u64;
        reply.missing -= lost.len() as u64 - reply.lost;
    }
    if reply.missing == 0 {
        confirmed(replicated, bucket).await?;
    }
    Ok(reply)
}

/// The blobs that must exist. The collector's list is longer: it also keeps digests that name no blob.
async fn needed(
    coordinator: &Coordinator,
    archive: &dyn ArchivedBlobs,
) -> Result<BTreeSet<Digest>, RootsError> {
    coordinator.caught_up().await?;
    // The ledger first: a task is in the archive before the ledger forgets it.
    let (mut needed, mut after) = (BTreeSet::from_iter(coordinator.read(references)), None);
    loop {
        let page = archive.page(after).await?;
        needed.extend(page.blobs.into_iter().map(|(_, digest)| digest));
        after = page.next;
        if after.is_none() {
            return Ok(needed);
        }
    }
}

/// How long a call copies, given how long it took to find the missing blobs.
fn step(counting: Duration) -> Duration {
    let step = counting.saturating_mul(MOVE_STEP_SHARE);
    step.clamp(MOVE_STEP, MOVE_STEP_MAX)
}
