//! Linearizable reads: before a read, a majority confirms that this member is still the leader.
//! Reads that arrive during a confirmation share the next one.
//!
//! A follower asks the leader for its read index, and waits until it has applied that much (Ongaro,
//! *Consensus: bridging theory and practice*, section 6.4).

use std::sync::Arc;

use openraft::ServerState;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::raft::ReadPolicy;
use openraft::raft::linearizable_read::LinearizerOption;
use openraft::rt::WatchReceiver as _;
use thiserror::Error;
use tokio::sync::{mpsc, oneshot};

use super::Group;
use crate::limits::{PROPOSALS_QUEUED_MAX, PROPOSE_PATIENCE, READ_PAUSE, START_PATIENCE};
use crate::network::message::ReadIndex;
use crate::proposer::ProposeError;
use crate::runtime::apart;

type Answer = Result<(), ProposeError>;

/// A member could not confirm that it has applied all committed entries. Records that it lacks may
/// exist.
#[derive(Debug, Error)]
#[error("this member may be behind the leader: {why}")]
pub struct MayBeStale {
    why: String,
}

/// The queue of reads that wait for a confirmation of the leader. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Reads {
    queue: mpsc::Sender<oneshot::Sender<Answer>>,
}

// === impl Reads ===

impl Reads {
    /// Starts the task that confirms; it ends when the last clone is dropped.
    pub(crate) fn start(group: Arc<Group>) -> Self {
        let (queue, waiting) = mpsc::channel(PROPOSALS_QUEUED_MAX);
        tokio::spawn(confirm_all(group, waiting));
        Self { queue }
    }

    /// Waits until everything that was committed before this call is applied here.
    pub(crate) async fn linearizable(&self) -> Answer {
        let stopped = || ProposeError::Stopped {
            reason: "it is shutting down".to_owned(),
        };
        let (answer, answered) = oneshot::channel();
        self.queue.send(answer).await.map_err(|_| stopped())?;
        answered.await.map_err(|_| stopped())?
    }
}

async fn confirm_all(group: Arc<Group>, mut waiting: mpsc::Receiver<oneshot::Sender<Answer>>) {
    let mut round = Vec::new();
    while waiting.recv_many(&mut round, PROPOSALS_QUEUED_MAX).await > 0 {
        let answer = confirm(&group).await;
        for waiter in round.drain(..) {
            // A dropped receiver is a reader that went away.
            let _ = waiter.send(answer.clone());
        }
    }
}

/// Waits until a majority confirms that this member leads, and everything committed before is
/// applied here. Retries while too few members answer: on slow disks, for as long as a write may take.
pub(crate) async fn confirm(group: &Group) -> Answer {
    let attempts = async {
        loop {
            let asking = LinearizerOption::from(ReadPolicy::ReadIndex)
                .with_wait_timeout(group.timeouts.member_silence());
            match group.raft.ensure_linearizable(asking).await {
                Ok(_) => return Ok(()),
                Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(few))) => {
                    tracing::debug!(%few, "too few members answered in time");
                    tokio::time::sleep(READ_PAUSE).await;
                }
                Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                    return Err(ProposeError::NotLeader {
                        leader: forward.leader_id,
                    });
                }
                Err(RaftError::Fatal(fatal)) => {
                    return Err(ProposeError::Stopped {
                        reason: fatal.to_string(),
                    });
                }
            }
        }
    };
    let deposed = async {
        tokio::time::sleep(group.timeouts.read()).await;
        while group.leads() {
            tokio::time::sleep(group.timeouts.heartbeat).await;
        }
    };
    tokio::select! {
        biased;
        answer = attempts => answer,
        _ = tokio::time::timeout(PROPOSE_PATIENCE, deposed) => Err(ProposeError::NotLeader { leader: None }),
    }
}

// === impl Group ===

impl Group {
    /// Returns the index up to which the log was committed before this call, and the time, if this member
    /// leads.
    pub(crate) async fn read_index(&self) -> Result<ReadIndex, ProposeError> {
        confirm(self).await?;
        let applied = self.raft.metrics().borrow_watched().last_applied;
        // Reading the clock may wait for the state's lock, and Raft's thread must keep sending
        // heartbeats.
        let clock = Arc::clone(&self.clock);
        let now = apart(move || clock.now()).await;
        Ok(ReadIndex {
            index: applied.map(|id| id.index),
            now: now.map_err(|error| ProposeError::Stopped {
                reason: error.to_string(),
            })?,
        })
    }

    /// Waits until everything that was committed before this call is applied here, on any member.
    /// Afterwards this member's clock follows the leader's.
    pub(crate) async fn caught_up(&self) -> Result<(), MayBeStale> {
        let behind = |why: String| MayBeStale { why };
        let leader = self.leader.now();
        let leader =
            leader.ok_or_else(|| behind("the cluster has no leader at the moment".to_owned()))?;
        if leader.id == self.identity.member {
            let led = confirm(self).await;
            return led.map_err(|error| behind(error.to_string()));
        }
        let member = self.members().remove(&leader.id);
        let member =
            member.ok_or_else(|| behind(format!("member {} has left the group", leader.id)))?;
        let asked = self.clock.stopwatch();
        let answer = self.network.peer(leader.id, &member).read_index().await;
        let ReadIndex { index, now } = answer.map_err(|error| behind(error.to_string()))?;
        let state = self.raft.metrics().borrow_watched().state;
        // It may have been elected meanwhile.
        if state != ServerState::Leader {
            self.clock.follow(now, asked);
        }
        let applied = self.raft.wait(Some(START_PATIENCE));
        let applied = applied.applied_index_at_least(index, "catching up").await;
        applied.map(drop).map_err(|error| behind(error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    //! A request for the read index does not delay the leader's heartbeats.

    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::sync::mpsc::{Receiver, Sender, channel};
    use std::time::Duration;

    use aureole_channels::NoDialer;
    use aureole_ledger::Reading;
    use parking_lot::Mutex;
    use tokio::time::timeout;

    use super::*;
    use crate::Consensus;
    use crate::config::{Clock, Config, SystemClock};

    const PATIENCE: Duration = Duration::from_secs(10);

    /// A clock that reports each read, and blocks it until the test allows it.
    #[derive(Debug)]
    struct Slow {
        clocks: SystemClock,
        asked: Sender<()>,
        may: Mutex<Receiver<()>>,
    }

    impl Clock for Slow {
        fn read(&self) -> Reading {
            self.asked.send(()).unwrap();
            self.may.lock().recv().unwrap();
            self.clocks.read()
        }
    }

    #[tokio::test]
    async fn a_slow_clock_does_not_block_the_raft_thread() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = Config::new(1, dir.path().join("raft"));
        config.cluster = "tests".to_owned();
        let (asked, looks) = channel();
        let (show, may) = channel();
        let clock = Arc::new(Slow {
            clocks: SystemClock::default(),
            asked,
            may: Mutex::new(may),
        });
        // The start reads the clock once.
        show.send(()).unwrap();
        let started = Consensus::start(&config, clock, Arc::new(NoDialer));
        let started = started.await.unwrap();
        looks.recv_timeout(PATIENCE).unwrap();
        let (raft, group) = (started.runtime.handle(), Arc::clone(&started.group));
        let index = raft.spawn(async move { group.read_index().await });
        looks.recv_timeout(PATIENCE).unwrap();
        let beat = timeout(PATIENCE, raft.spawn(async {})).await;
        show.send(()).unwrap();
        assert!(beat.is_ok(), "it waits");
        assert!(index.await.unwrap().is_ok());
    }
}
