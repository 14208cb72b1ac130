//! Transfers leadership to another member, which openraft 0.9 does not support itself.
//!
//! 1. The leader stops writing, and waits until the successor has its whole log.
//! 2. It tells the other voters, and itself, to forget its lease (`Group::forget_lease`).
//! 3. It tells the successor to stand for election, which no lease blocks now.
//!
//! A failure on the way only causes an election, because members vote only for a candidate that has
//! all committed entries.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use openraft::RaftMetrics;
use tokio::time::{sleep, timeout};

use super::status::{lag, matched};
use super::{MemberError, Origin, Verb};
use crate::group::{Group, leader_of};
use crate::limits::TRANSFER_PATIENCE;
use crate::network::message::HandOver;
use crate::raft::Member;

// === impl Group ===

impl Group {
    /// Returns the other voter with the most complete log, if this member leads.
    pub(crate) fn heir(&self) -> Option<u64> {
        self.heirs().pop()
    }

    /// As [`Self::heir`], among the voters that answer that they could work as the leader. A slow one comes last.
    pub(crate) async fn fit_heir(&self) -> Option<u64> {
        let fit = self.fit_heirs(self.timeouts.candidacy_answer()).await;
        let reports = self.fitness.speeds.others();
        fit.into_iter()
            .max_by_key(|id| reports.get(id).is_none_or(|it| it.slow.is_empty()))
    }

    /// Returns those of [`Self::heirs`] that answer in time that they could work as the leader.
    pub(crate) async fn fit_heirs(&self, patience: Duration) -> Vec<u64> {
        let asked = self
            .heirs()
            .into_iter()
            .map(|id| async move { self.ask_fitness(id, patience).await?.then_some(id) });
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Asks a member whether it could work as the leader, and keeps the report of its speed.
    pub(crate) async fn ask_fitness(&self, id: u64, patience: Duration) -> Option<bool> {
        let peer = self.network.peer(id, &self.member(id)?);
        let (is_fit, report) = peer.fitness(patience).await.ok()?;
        if let Some(report) = report {
            self.fitness.speeds.hear(id, report);
        }
        Some(is_fit)
    }

    /// Hands leadership over by this member's own decision.
    pub(crate) async fn hand_over(&self, heir: u64, reason: &str) {
        tracing::warn!(heir, "handing leadership to another member: {reason}");
        // A member that has just been replaced must not pass this on to the new leader.
        let itself = Origin {
            forwarded: true,
            ..Origin::default()
        };
        if let (Err(error), _) = self.carry_out(Verb::Transfer { id: heir }, &itself).await {
            tracing::warn!(%error, heir, "the change of leader is not confirmed");
            // Each try holds up the proposals.
            sleep(TRANSFER_PATIENCE).await;
        }
    }

    /// Returns the other voters if this member leads, the one with the most complete log last.
    fn heirs(&self) -> Vec<u64> {
        let metrics = self.raft.metrics().borrow().clone();
        let others = self.voters().into_iter();
        let others = others.filter(|id| *id != self.identity.member);
        let known = others.filter_map(|id| Some((matched(&metrics, id, &self.network)??, id)));
        let known: BTreeSet<_> = known.collect();
        known.into_iter().map(|(_, id)| id).collect()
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
        let vote = self.raft.metrics().borrow().vote;
        let hand_over = HandOver { vote, successor };
        let others = self.voters().into_iter().filter(|id| *id != successor);
        for id in others.filter(|id| *id != self.identity.member) {
            let Some(other) = self.member(id) else {
                continue;
            };
            // A member that misses this votes after the lease has ended, or its vote is not needed.
            if let Err(error) = self.network.peer(id, &other).step_down(&hand_over).await {
                tracing::warn!(%error, "could not tell a member about the change of the leader");
            }
        }
        let stopped = |fatal: openraft::error::Fatal<u64>| MemberError::Stopped {
            reason: fatal.to_string(),
        };
        // The new vote is written to this member's disk, which may be slow. The others can elect without it.
        if let Ok(forgotten) = timeout(self.timeouts.heartbeat, self.forget_lease(&hand_over)).await
        {
            forgotten.map_err(stopped)?;
        }
        let asked = self.network.peer(successor, &member).elect(vote).await;
        asked.map_err(|error| MemberError::unreachable(successor, &member.address, &error))?;
        drop(still);
        let leads = |metrics: &RaftMetrics<u64, Member>| {
            leader_of(metrics, false, &self.network).is_some_and(|leader| leader.id == successor)
        };
        let taken = self.raft.wait(Some(TRANSFER_PATIENCE));
        taken
            .metrics(leads, "the successor leads")
            .await
            .map_err(|_| MemberError::NotTaken {
                id: successor,
                waited: TRANSFER_PATIENCE,
            })?;
        // Raft knows it from the successor's first append, which may still wait for the disk.
        self.heard_leader();
        Ok(())
    }

    /// Waits until a member has this leader's whole log.
    async fn wait_for_log(&self, id: u64) -> Result<(), MemberError> {
        let whole = |metrics: &RaftMetrics<u64, Member>| {
            matched(metrics, id, &self.network).is_some_and(|at| lag(metrics, at) == 0)
        };
        let waited = self
            .raft
            .wait(Some(TRANSFER_PATIENCE))
            .metrics(whole, "a successor that has everything")
            .await;
        let metrics = self.raft.metrics().borrow().clone();
        waited.map(|_| ()).map_err(|_| MemberError::Behind {
            id,
            lag: lag(&metrics, matched(&metrics, id, &self.network).flatten()),
            waited: TRANSFER_PATIENCE,
        })
    }
}
