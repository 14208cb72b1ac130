//! Transfers leadership to another member, with messages that members of 0.2.0 know too.
//!
//! 1. The leader stops writing, and waits until the successor has its whole log.
//! 2. It tells the other voters, and itself, who the successor is (`Group::predecessor_of`).
//! 3. It tells the successor to stand for election, which no lease blocks now.
//!
//! A failure on the way only causes an election, because members vote only for a candidate that has
//! all committed entries.

use aureole_leadership::TRANSFER_PATIENCE;
use futures::future::join_all;
use openraft::rt::WatchReceiver as _;
use tokio::time::timeout;

use super::MemberError;
use super::status::{lag, matched};
use crate::group::{Group, leader_of};
use crate::network::message::HandOver;
use crate::raft::Metrics;

// === impl Group ===

impl Group {
    /// Returns the last entry that another voter is known to have, if this member leads.
    pub(crate) fn voters_log(&self, id: u64) -> Option<u64> {
        let is_other_voter = id != self.identity.member && self.voters().contains(&id);
        let known = matched(&self.raft.metrics().borrow_watched(), id, &self.network);
        known.flatten().filter(|_| is_other_voter)
    }

    /// Makes another member the leader. Returns when it leads.
    pub(crate) async fn transfer(&self, successor: u64) -> Result<(), MemberError> {
        let member = self
            .member(successor)
            .ok_or(MemberError::Unknown { id: successor })?;
        if successor == self.identity.member {
            return Ok(());
        }
        if !self.voters().contains(&successor) {
            return Err(MemberError::Learner { id: successor });
        }
        let still = self.writing.write().await;
        self.wait_for_log(successor).await?;
        let vote = self.raft.metrics().borrow_watched().vote;
        let hand_over = HandOver {
            vote: vote.into(),
            successor,
        };
        let sync = self.last_sync();
        self.await_successor(&hand_over);
        // A member of 0.2.0 writes a new vote, and its disk may be slow. It is enough that the message has arrived,
        // because Raft handles the successor's request after it.
        let _ = timeout(
            self.timeouts.candidacy_answer(),
            self.tell_voters(&hand_over),
        )
        .await;
        if let Err(error) = self.network.peer(successor, &member).elect(vote).await {
            // The successor may be gone, so this member goes on without waiting for it.
            self.awaited.send_replace(None);
            return Err(MemberError::unreachable(successor, &member.address, &error));
        }
        let patience = TRANSFER_PATIENCE.max(self.timeouts.succession(sync));
        let waiter = self.raft.wait(None);
        let taken = async {
            // One more entry would leave the successor's log behind, and cost it the election.
            let has_ended = |metrics: &Metrics| metrics.vote != vote;
            waiter
                .metrics(has_ended, "the end of this leadership")
                .await?;
            drop(still);
            let leads = |metrics: &Metrics| {
                leader_of(metrics, false, &self.network)
                    .is_some_and(|leader| leader.id == successor)
            };
            waiter.metrics(leads, "the successor leads").await
        };
        if !matches!(timeout(patience, taken).await, Ok(Ok(_))) {
            return Err(MemberError::NotTaken {
                id: successor,
                waited: patience,
            });
        }
        // Raft knows it from the successor's first append, which may still wait for the disk.
        self.heard_leader();
        Ok(())
    }

    /// Tells the voters, apart from the successor, who that is.
    async fn tell_voters(&self, hand_over: &HandOver) {
        let mut others = self.voters();
        others.retain(|id| *id != hand_over.successor && *id != self.identity.member);
        let told = others.into_iter().map(|id| async move {
            let Some(other) = self.member(id) else {
                return;
            };
            // A member that misses this votes after the lease has ended, or its vote is not needed.
            if let Err(error) = self.network.peer(id, &other).step_down(hand_over).await {
                tracing::warn!(%error, "could not tell a member about the change of the leader");
            }
        });
        join_all(told).await;
    }

    /// Waits until a member has this leader's whole log.
    async fn wait_for_log(&self, id: u64) -> Result<(), MemberError> {
        let whole = |metrics: &Metrics| {
            matched(metrics, id, &self.network).is_some_and(|at| lag(metrics, at) == 0)
        };
        let waited = self
            .raft
            .wait(Some(TRANSFER_PATIENCE))
            .metrics(whole, "a successor that has everything")
            .await;
        let metrics = self.raft.metrics().borrow_watched().clone();
        waited.map(|_| ()).map_err(|_| MemberError::Behind {
            id,
            lag: lag(&metrics, matched(&metrics, id, &self.network).flatten()),
            waited: TRANSFER_PATIENCE,
        })
    }
}
