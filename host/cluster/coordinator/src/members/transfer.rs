//! Transfers leadership to another member, which openraft 0.9 does not support itself.
//!
//! 1. The leader stops writing, and waits until the successor has its whole log.
//! 2. It tells the other voters, and itself, to forget its lease (`Group::forget_lease`).
//! 3. It tells the successor to stand for election, which no lease blocks now.
//!
//! A failure on the way only causes an election, because members vote only for a candidate that has
//! all committed entries.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use openraft::RaftMetrics;
use tokio::time::{sleep, timeout};

use super::status::{lag, matched};
use super::{MemberError, Origin, Verb};
use crate::group::{Group, leader_of};
use crate::limits::{LACKING_STEP, TRANSFER_PATIENCE};
use crate::network::Fitness;
use crate::network::message::HandOver;
use crate::raft::Member;
use crate::speed::SpeedReport;

/// Orders heirs, by the most important quality first.
fn merit(heir: &Fitness) -> impl Ord + use<> {
    let standing = &heir.standing;
    (
        Reverse(heir.speed.as_ref().map_or(0, SpeedReport::delay)),
        !standing.was_tried,
        standing.has_complaint(),
        standing.hears,
        // A member that has not counted yet has only just started, and comes last.
        standing.lacks.map(|lacks| Reverse(lacks / LACKING_STEP)),
    )
}

// === impl Group ===

impl Group {
    /// Returns the other voter with the most complete log, if this member leads.
    pub(crate) fn heir(&self) -> Option<u64> {
        self.heirs().pop()
    }

    /// As [`Self::best_heir`], for a leader that cannot wait for a slow member.
    pub(crate) async fn fit_heir(&self) -> Option<u64> {
        self.best_heir(self.timeouts.candidacy_answer()).await
    }

    /// Returns the best of the voters that answer in time that they could work as the leader.
    pub(crate) async fn best_heir(&self, patience: Duration) -> Option<u64> {
        let asked = self
            .heirs()
            .into_iter()
            .map(|id| async move { Some((id, self.ask_fitness(id, patience).await?)) });
        let answers = join_all(asked).await.into_iter().flatten();
        // Of equals this takes the last, which has the most complete log.
        let best = answers
            .filter(|(_, it)| it.is_fit)
            .max_by_key(|(_, it)| merit(it));
        best.map(|(id, _)| id)
    }

    /// Asks a member whether it could work as the leader, and keeps its reports.
    pub(crate) async fn ask_fitness(&self, id: u64, patience: Duration) -> Option<Fitness> {
        let peer = self.network.peer(id, &self.member(id)?);
        let fitness = peer.fitness(patience).await.ok()?;
        if let Some(report) = &fitness.speed {
            self.fitness.speeds.hear(id, report.clone());
        }
        self.fitness.trials.hear(&fitness.standing);
        Some(fitness)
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
