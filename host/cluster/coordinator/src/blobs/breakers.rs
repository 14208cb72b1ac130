//! Fetches blobs from other members, and skips those that keep failing.
//!
//! Each member has a circuit breaker, for reading only, because any member with the blob is enough.
//! A failing member is asked only if no other could help. Writes (`spread.rs`) and requests for
//! keys (`keys.rs`) go to all members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use aureole_ledger::Digest;
use aureole_store::{Depot, DepotError, Holder, HolderError, Incoming, Part, pull, pull_to_disk};
use bytes::Bytes;
use parking_lot::Mutex;
use recloser::{AsyncRecloser, Recloser};

use super::limits::{BREAKER_CALLS, BREAKER_WAIT};

/// The breakers, by member.
#[derive(Debug, Default)]
pub(super) struct Breakers(Mutex<BTreeMap<u64, AsyncRecloser>>);

/// The peers that one try asks.
struct Holders(Vec<Arc<dyn Holder>>);

/// A peer behind its breaker.
#[derive(Debug)]
struct GuardedPeer {
    peer: Arc<dyn Holder>,
    breaker: AsyncRecloser,
    /// Whether the breaker rejected a call.
    left_out: AtomicBool,
}

// === impl Breakers ===

impl Breakers {
    fn of(&self, member: u64) -> AsyncRecloser {
        let mut breakers = self.0.lock();
        let new = || {
            let breaker = Recloser::custom()
                .error_rate(0.5)
                .closed_len(BREAKER_CALLS)
                .half_open_len(1)
                .open_wait(BREAKER_WAIT);
            breaker.build().into()
        };
        breakers.entry(member).or_insert_with(new).clone()
    }

    /// Pulls a blob from the peers that have it.
    ///
    /// # Errors
    /// As [`pull`].
    pub(super) async fn pull(
        &self,
        digest: &Digest,
        max: u64,
        peers: Vec<(u64, Arc<dyn Holder>)>,
    ) -> Result<Bytes, DepotError> {
        let once = |holders: Holders| async move { pull(digest, max, &holders.0).await };
        self.guarded(peers, once).await
    }

    /// As [`Self::pull`], into a temporary file of a depot.
    pub(super) async fn pull_to_disk(
        &self,
        depot: &Depot,
        digest: &Digest,
        max: u64,
        peers: Vec<(u64, Arc<dyn Holder>)>,
    ) -> Result<Incoming, DepotError> {
        let once =
            |holders: Holders| async move { pull_to_disk(depot, digest, max, &holders.0).await };
        self.guarded(peers, once).await
    }

    /// Pulls from the peers behind their breakers, and from all if that fails.
    async fn guarded<T, F: Future<Output = Result<T, DepotError>>>(
        &self,
        peers: Vec<(u64, Arc<dyn Holder>)>,
        pull: impl Fn(Holders) -> F,
    ) -> Result<T, DepotError> {
        let guard = |(member, peer): &(u64, Arc<dyn Holder>)| {
            Arc::new(GuardedPeer {
                peer: Arc::clone(peer),
                breaker: self.of(*member),
                left_out: AtomicBool::new(false),
            })
        };
        let guarded: Vec<_> = peers.iter().map(guard).collect();
        let holders: Vec<_> = guarded
            .iter()
            .map(|guarded| Arc::clone(guarded) as Arc<dyn Holder>)
            .collect();
        let left_out = |guarded: &Arc<GuardedPeer>| guarded.left_out.load(Ordering::Relaxed);
        match pull(Holders(holders)).await {
            Err(DepotError::Unreachable { .. }) if guarded.iter().any(left_out) => {
                let everybody: Vec<_> = peers.into_iter().map(|(_, peer)| peer).collect();
                pull(Holders(everybody)).await
            }
            pulled => pulled,
        }
    }
}

#[async_trait]
impl Holder for GuardedPeer {
    fn name(&self) -> String {
        self.peer.name()
    }

    async fn part(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        let asked = self.peer.part(digest, offset, length);
        match self.breaker.call(asked).await {
            Ok(part) => Ok(part),
            Err(recloser::Error::Inner(error)) => Err(error),
            Err(recloser::Error::Rejected) => {
                self.left_out.store(true, Ordering::Relaxed);
                Err(HolderError {
                    reason: "skipped after repeated failures: its circuit breaker is open"
                        .to_owned(),
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::sync::atomic::AtomicUsize;

    use super::*;

    const BLOB: &[u8] = b"a blob";

    /// A peer that counts its requests, and fails while it is down.
    #[derive(Debug, Default)]
    struct Counting {
        has: bool,
        down: AtomicBool,
        asked: AtomicUsize,
    }

    impl Counting {
        fn asked(&self) -> usize {
            self.asked.load(Ordering::SeqCst)
        }
    }

    #[async_trait]
    impl Holder for Counting {
        fn name(&self) -> String {
            "a peer".to_owned()
        }

        async fn part(&self, _: &Digest, _: u64, _: u64) -> Result<Option<Part>, HolderError> {
            self.asked.fetch_add(1, Ordering::SeqCst);
            if self.down.load(Ordering::SeqCst) {
                let reason = "down".to_owned();
                return Err(HolderError { reason });
            }
            let bytes = Bytes::from_static(BLOB);
            let total = BLOB.len() as u64;
            Ok(self.has.then_some(Part { total, bytes }))
        }
    }

    /// Two peers that have the blob. The first is down, and its breaker is open.
    async fn known() -> (Breakers, Arc<Counting>, Arc<Counting>) {
        let peer = |down| {
            Arc::new(Counting {
                has: true,
                down: AtomicBool::new(down),
                asked: AtomicUsize::new(0),
            })
        };
        let (breakers, down, up) = (Breakers::default(), peer(true), peer(false));
        for _ in 0..=BREAKER_CALLS {
            let pulled = pulled(&breakers, [&down, &up]).await;
            assert_eq!(pulled.unwrap(), BLOB);
        }
        (breakers, down, up)
    }

    async fn pulled(breakers: &Breakers, peers: [&Arc<Counting>; 2]) -> Result<Bytes, DepotError> {
        let peers = peers.map(|peer| Arc::clone(peer) as Arc<dyn Holder>);
        let peers = (2..).zip(peers).collect();
        breakers.pull(&Digest::of(BLOB), 100, peers).await
    }

    #[tokio::test]
    async fn a_peer_that_keeps_failing_is_left_out_while_another_has_the_blob() {
        let (breakers, down, up) = known().await;
        let before = down.asked();
        for _ in 0..10 {
            pulled(&breakers, [&down, &up]).await.unwrap();
        }
        assert_eq!(down.asked(), before);
    }

    #[tokio::test]
    async fn a_peer_with_an_open_breaker_is_tried_if_no_other_peer_has_the_blob() {
        let (breakers, back, _) = known().await;
        back.down.store(false, Ordering::SeqCst);
        let empty = Arc::new(Counting::default());
        let pulled = pulled(&breakers, [&back, &empty]).await;
        assert_eq!(pulled.unwrap(), BLOB);
    }
}
