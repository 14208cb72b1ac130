//! The current leader, as a value that can be watched.

use std::time::Duration;

use openraft::ServerState;
use openraft::rt::WatchReceiver as _;
use tokio::sync::watch;

use super::{AwaitedSuccessor, has_lapsed, has_lost_quorum};
use crate::network::Network;
use crate::raft::{Metrics, Raft};

/// The member that leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    /// Its id.
    pub id: u64,
    /// host:port of its internal address; empty for a group of one without an address.
    pub address: String,
}

/// Watches the current leader, as far as one member knows it. Cheap to clone.
///
/// Returns only copies, because holding a borrow would block the thread that sends heartbeats.
#[derive(Clone, Debug)]
pub struct LeaderWatch(watch::Receiver<Option<Leader>>);

// === impl LeaderWatch ===

impl LeaderWatch {
    /// Returns the current leader. `None` during an election, on a leader without a majority, on a
    /// member that is cut off, and after the member has stopped.
    pub fn now(&self) -> Option<Leader> {
        self.0.borrow().clone()
    }

    /// Waits until the leader has changed since the last [`Self::next`] or [`Self::until`] on this
    /// handle, and returns the new one.
    ///
    /// # Cancel safety
    /// Dropping the future loses no change.
    ///
    /// # Errors
    /// [`CoordinatorStopped`] when the member has stopped.
    pub async fn next(&mut self) -> Result<Option<Leader>, CoordinatorStopped> {
        self.0.changed().await.map_err(|_| CoordinatorStopped)?;
        Ok(self.0.borrow_and_update().clone())
    }

    /// Waits until `is_it` accepts the leader, and returns it.
    ///
    /// # Cancel safety
    /// Dropping the future loses no change.
    ///
    /// # Errors
    /// [`CoordinatorStopped`] when the member stopped before.
    pub async fn until(
        &mut self,
        is_it: impl FnMut(&Option<Leader>) -> bool,
    ) -> Result<Option<Leader>, CoordinatorStopped> {
        let seen = self
            .0
            .wait_for(is_it)
            .await
            .map_err(|_| CoordinatorStopped)?;
        Ok(seen.clone())
    }
}

/// The member has stopped, so it no longer knows the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the coordinator has stopped")]
pub struct CoordinatorStopped;

/// Starts a watch on the leader. It runs on the current runtime until Raft ends.
///
/// It also sets `stalled` while one write to the log has taken too long.
pub(crate) fn watch_leader(
    raft: &Raft,
    mut misses: watch::Receiver<bool>,
    mut awaited: watch::Receiver<Option<AwaitedSuccessor>>,
    stalled: watch::Sender<bool>,
    network: Network,
) -> LeaderWatch {
    let (mut metrics, timeouts) = (raft.metrics(), network.timeouts);
    let (leader, watched) = watch::channel(leader_of(
        &metrics.borrow_watched(),
        *misses.borrow(),
        &network,
    ));
    tokio::spawn(async move {
        // Counted in heartbeats, so that a pause of the whole process does not count.
        let mut silence = Duration::ZERO;
        let mut write = None;
        loop {
            let runs = tokio::select! {
                biased;
                changed = metrics.changed() => changed.is_ok(),
                changed = misses.changed() => changed.is_ok(),
                changed = awaited.changed() => changed.is_ok(),
                () = tokio::time::sleep(timeouts.heartbeat) => {
                    silence += timeouts.heartbeat;
                    true
                }
            };
            if !runs {
                break;
            }
            let is_new = std::mem::replace(&mut write, network.last_write()) != write;
            if is_new || write.is_none_or(|write| write.ended.is_some()) {
                silence = Duration::ZERO;
            }
            let misses = *misses.borrow_and_update();
            let awaited = *awaited.borrow_and_update();
            let is_stalled = silence >= timeouts.member_silence();
            stalled.send_replace(is_stalled);
            let now = {
                let metrics = metrics.borrow_and_update();
                leader_of(&metrics, misses, &network)
                    .filter(|_| !has_lapsed(&metrics, is_stalled, awaited))
            };
            leader.send_if_modified(|stands| {
                let differs = *stands != now;
                if differs {
                    match &now {
                        Some(Leader { id, address }) => {
                            tracing::info!(leader = id, address, "the leader has changed")
                        }
                        None => tracing::info!("the leader has changed: this member knows none"),
                    }
                    *stands = now;
                }
                differs
            });
        }
        leader.send_replace(None);
    });
    LeaderWatch(watched)
}

/// Returns the leader, as far as a member knows. `misses` means that it no longer hears from it.
pub(crate) fn leader_of(metrics: &Metrics, misses: bool, network: &Network) -> Option<Leader> {
    let lost = (misses && metrics.state != ServerState::Leader)
        || metrics.running_state.is_err()
        || (metrics.state == ServerState::Leader && has_lost_quorum(metrics, network))
        // A candidate has no leader.
        || metrics.state == ServerState::Candidate;
    if lost {
        return None;
    }
    let id = metrics.current_leader?;
    let member = metrics.membership_config.membership().get_node(&id)?;
    Some(Leader {
        id,
        address: member.address.clone(),
    })
}
