//! Writes blobs and keys to the disks of a majority.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBuilder};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use super::client::{Peer, PeerError};
use super::limits::{PUTS_AT_ONCE, RETRY};
use super::peers::Membership;

/// Limits the concurrent writes to each peer.
#[derive(Debug, Default)]
pub(super) struct PeerLimits(Mutex<BTreeMap<u64, Arc<Semaphore>>>);

/// No majority stored the data. Counts the voters that did, that must, and that exist.
#[derive(Clone, Copy, Debug)]
pub(super) struct NoQuorum {
    pub(super) stored: u32,
    pub(super) needed: u32,
    pub(super) members: u32,
}

// === impl PeerLimits ===

impl PeerLimits {
    fn of(&self, member: u64) -> Arc<Semaphore> {
        let mut lanes = self.0.lock();
        let lane = lanes.entry(member);
        Arc::clone(lane.or_insert_with(|| Arc::new(Semaphore::new(PUTS_AT_ONCE))))
    }
}

/// Runs `work` for every peer and returns when a majority, including this member, has succeeded.
/// The caller must wait for its own local write.
///
/// Transient failures are retried with jitter, until there is a majority or `patience` is over.
/// Running calls then continue, but no new ones start. So `work` must end by itself if its peer is silent.
pub(super) async fn spread<W>(
    group: &Membership,
    peers: Vec<Peer>,
    lanes: &PeerLimits,
    patience: Duration,
    work: impl Fn(Peer) -> W + Clone + Send + Sync + 'static,
) -> Result<(), NoQuorum>
where
    W: Future<Output = Result<(), PeerError>> + Send,
{
    let mut stored = BTreeSet::from([group.me]);
    if group.is_majority(&stored) {
        return Ok(());
    }
    // Also cancelled when the caller drops this future.
    let enough = CancellationToken::new();
    let _enough = enough.clone().drop_guard();
    let deadline = Instant::now() + patience;
    let (done, mut answers) = mpsc::channel(peers.len().max(1));
    for peer in peers {
        let (lane, enough) = (lanes.of(peer.member), enough.clone());
        let (work, done) = (work.clone(), done.clone());
        tokio::spawn(async move {
            let permit = tokio::select! {
                biased;
                () = enough.cancelled() => return,
                permit = lane.acquire_owned() => permit,
                () = sleep_until(deadline) => return,
            };
            let member = peer.member;
            let mut result = work(peer.clone()).await;
            for pause in backoff().build() {
                let may_pass = result.as_ref().is_err_and(PeerError::is_transient);
                if !may_pass || enough.is_cancelled() || Instant::now() + pause >= deadline {
                    break;
                }
                sleep(pause).await;
                result = work(peer.clone()).await;
            }
            drop(permit);
            // The caller may already have returned, with or without a majority.
            let _ = done.send((member, result)).await;
        });
    }
    drop(done);
    while let Some((member, result)) = answers.recv().await {
        match result {
            Ok(()) => {
                stored.insert(member);
                if group.is_majority(&stored) {
                    return Ok(());
                }
            }
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::warn!(
                    member,
                    error,
                    "a member could not store a blob or an input's key"
                );
            }
        }
    }
    let (stored, needed, members) = group.tally(&stored);
    Err(NoQuorum {
        stored,
        needed,
        members,
    })
}

/// Exponential backoff with jitter. Only the caller's deadline limits the retries.
fn backoff() -> ExponentialBuilder {
    ExponentialBuilder::default()
        .with_min_delay(RETRY.0)
        .with_max_delay(RETRY.1)
        .with_jitter()
        .without_max_times()
}
