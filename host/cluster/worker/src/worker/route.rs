//! The leader that this worker follows.
//!
//! ```text
//!  join loop ── follow(address) ──▸ leader ──▸ reports and heartbeats call it
//!      ▴                              │
//!      └───────── doubt(leader) ◂─────┘  a refusal, silence, the end of the stream
//! ```
//!
//! Only the join loop chooses the leader: the coordinator that accepted this worker's Join. Other
//! tasks report a problem with the leader, with the new leader's name if a refusal contained one.
//! Then the join loop searches for the leader, and all others wait for it.

use std::sync::Arc;
use std::time::Duration;

use aureole_protocol::leader::{LeaderSearch, Redirect};
use parking_lot::Mutex;
use tokio::sync::watch;

/// The coordinator that accepted this worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Leader {
    pub(super) address: Arc<str>,
    /// Counts the Joins, so that rejoining the same address counts as another leader.
    pub(super) reign: u64,
}

/// The leader that this worker follows, and the search for the next one.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) search: LeaderSearch,
    /// From the last heartbeat's reply: why the leader has set this worker aside, or empty.
    pub(super) set_aside: watch::Sender<String>,
    /// How long the last heartbeat took, until the monitor reads it.
    pub(super) round_trip: watch::Sender<Option<Duration>>,
    /// The newest leader, also after it was lost.
    newest: Mutex<Option<Leader>>,
    leader: watch::Sender<Option<Leader>>,
}

// === impl Route ===

impl Route {
    pub(super) fn new(seeds: Vec<String>) -> Self {
        Self {
            search: LeaderSearch::new(seeds),
            set_aside: watch::Sender::default(),
            round_trip: watch::Sender::default(),
            newest: Mutex::default(),
            leader: watch::Sender::new(None),
        }
    }

    /// The followed leader, as a value that can be watched.
    pub(super) fn watch(&self) -> watch::Receiver<Option<Leader>> {
        self.leader.subscribe()
    }

    /// Stores the coordinator that accepted this worker.
    pub(super) fn follow(&self, address: &str) -> Leader {
        self.search.follow(address);
        let mut newest = self.newest.lock();
        let leader = Leader {
            address: address.into(),
            reign: newest.as_ref().map_or(0, |newest| newest.reign) + 1,
        };
        *newest = Some(leader.clone());
        self.leader.send_replace(Some(leader.clone()));
        leader
    }

    /// Notes that a coordinator is no longer the leader, or does not answer. Nothing changes if
    /// this worker has already left it.
    pub(super) fn doubt(&self, leader: &Leader, redirect: Option<Redirect>) {
        self.leader.send_if_modified(|followed| {
            let is_followed = followed.as_ref() == Some(leader);
            if is_followed {
                self.search.doubt(&leader.address, redirect);
                *followed = None;
            }
            is_followed
        });
    }

    /// The address of the last known leader, while the worker looks for the next one.
    pub(super) fn lost_leader(&self) -> Option<String> {
        let newest = self.newest.lock();
        let lost = newest.as_ref().filter(|_| self.leader().is_none())?;
        Some(lost.address.to_string())
    }

    /// The coordinator that is followed now.
    pub(super) fn leader(&self) -> Option<Leader> {
        self.leader.borrow().clone()
    }

    /// Waits until there is a leader.
    pub(super) async fn wait(&self) -> Leader {
        let mut leader = self.leader.subscribe();
        loop {
            if let Some(leader) = leader.borrow_and_update().clone() {
                return leader;
            }
            // The sender is in `self`: this never fails.
            let _ = leader.changed().await;
        }
    }

    /// Waits until this coordinator is no longer followed.
    pub(super) async fn left(&self, leader: &Leader) {
        let mut now = self.leader.subscribe();
        // The sender is in `self`: this never fails.
        let _ = now.wait_for(|now| now.as_ref() != Some(leader)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route() -> Route {
        Route::new(vec!["seed:1".to_owned()])
    }

    #[test]
    fn a_late_failure_of_an_earlier_connection_keeps_the_current_leader() {
        let route = route();
        let old = route.follow("a:1");
        let new = route.follow("a:1");
        route.doubt(&old, None);
        assert_eq!(route.leader(), Some(new.clone()));
        assert_eq!(route.lost_leader(), None);
        route.doubt(&new, None);
        assert_eq!(route.leader(), None);
        assert_eq!(route.lost_leader().as_deref(), Some("a:1"));
    }

    #[tokio::test]
    async fn waiters_hear_of_a_new_leader_and_of_the_old_ones_end() {
        let route = route();
        let (leader, _) = tokio::join!(route.wait(), async { route.follow("a:1") });
        let ((), ()) = tokio::join!(route.left(&leader), async { route.doubt(&leader, None) });
        let again = route.follow("a:1");
        route.left(&leader).await;
        assert_eq!(route.wait().await, again);
    }
}
