//! The one loop that observes, asks the policy, and carries out its decision.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::limits::{ROUND, SLOW_STEP};
use super::policy::{Decision, Observation, Policy, Role};
use super::reason::{HandOverReason, HealthFault, LeaderVerdict};
use super::report::{Report, TimedPart};
use super::successor::Peer;
use crate::group::Group;
use crate::members::{Origin, Verb};

/// The loop's state between two rounds.
struct Driver {
    group: Arc<Group>,
    /// The runtime that serves workers and gateways.
    serving: Handle,
    hang_timeout: Duration,
    policy: Policy,
    /// An empty task on that runtime, and for how long it has not run.
    ping: JoinHandle<()>,
    blocked: Duration,
    /// Whether another member lacked its verifier in the last round.
    doubts_verifier: bool,
    transfer: Option<JoinHandle<()>>,
}

/// Runs until the member stops. Must run on Raft's runtime; `serving` is the runtime of everything else.
pub(crate) async fn drive(group: Arc<Group>, serving: Handle, hang_timeout: Duration) {
    let metrics = group.raft.metrics();
    let mut driver = Driver {
        policy: Policy::new(group.identity.member, hang_timeout),
        ping: serving.spawn(async {}),
        blocked: Duration::ZERO,
        doubts_verifier: false,
        transfer: None,
        group,
        serving,
        hang_timeout,
    };
    while metrics.borrow().running_state.is_ok() {
        tokio::spawn(ask_voters(Arc::clone(&driver.group)));
        sleep(ROUND).await;
        driver.read_sensors();
        if let Decision::HandOver { to, reason } = driver.step() {
            // In a task of its own, because the others need this member's reports meanwhile.
            let transfer = hand_over(Arc::clone(&driver.group), to, reason);
            driver.transfer = Some(tokio::spawn(transfer));
        }
    }
}

// === impl Driver ===

impl Driver {
    /// Updates the sensors that nothing else feeds.
    fn read_sensors(&mut self) {
        let health = &self.group.fitness;
        self.blocked += ROUND;
        if self.ping.is_finished() {
            self.ping = self.serving.spawn(async {});
            self.blocked = Duration::ZERO;
        }
        health.end_round(self.blocked >= self.hang_timeout);
        // A slow write to the log must count before it ends.
        let write = self.group.network.last_write();
        let running = write.filter(|write| write.ended.is_none());
        let took = running.map(|write| write.began.elapsed());
        if let Some(took) = took.filter(|took| *took >= SLOW_STEP) {
            health.speeds.record(TimedPart::Disk, took);
        }
        let member = self.group.identity.member;
        health.speeds.log_slow_parts(Some(member));
    }

    fn step(&mut self) -> Decision {
        let group = Arc::clone(&self.group);
        let health = &group.fitness;
        let heard = health.speeds.others();
        let peers = Vec::from_iter(heard.iter().map(|(&id, heard)| Peer {
            id,
            report: &heard.report,
            age: heard.at.elapsed(),
            matched: group.voters_log(id),
        }));
        self.test_verifier_if_shared(&peers);
        let (term, role) = self.term_and_role();
        let decision = self.policy.step(&Observation {
            term,
            role,
            own: &health.report(),
            activity: &health.outcomes.take(),
            peers: &peers,
        });
        let verdict = self.policy.verdict();
        let was_bad = matches!(health.verdict(), Some(LeaderVerdict::Bad { .. }));
        if let Some(bad @ LeaderVerdict::Bad { .. }) = verdict
            && !was_bad
        {
            tracing::warn!("this leader works badly: {bad}");
        }
        let mut told = Report::default();
        self.policy.tell(&mut told);
        health.publish(told, verdict);
        decision
    }

    fn term_and_role(&self) -> (u64, Role) {
        let has_others = self.group.voters().len() > 1;
        let is_running = |transfer: &JoinHandle<()>| !transfer.is_finished();
        let metrics = self.group.raft.metrics();
        let metrics = metrics.borrow();
        // A leader on a bad line loses its majority for moments. That must not end its streaks.
        let role = if !metrics.state.is_leader() || !has_others {
            Role::Follower
        } else if self.transfer.as_ref().is_some_and(is_running) {
            Role::HandingOver
        } else {
            Role::Leader
        };
        (metrics.current_term, role)
    }

    /// Tries this member's verifier when another's has just failed. A follower would otherwise notice the same fault
    /// only after it became the leader.
    fn test_verifier_if_shared(&mut self, peers: &[Peer<'_>]) {
        let lacks_it = |peer: &Peer<'_>| peer.report.condition.fault == Some(HealthFault::Verifier);
        let doubted = std::mem::replace(&mut self.doubts_verifier, peers.iter().any(lacks_it));
        if self.doubts_verifier && !doubted {
            // The test must not run on Raft's thread.
            let _serving = self.serving.enter();
            self.group.fitness.test_verifier();
        }
    }
}

async fn hand_over(group: Arc<Group>, heir: u64, reason: HandOverReason) {
    tracing::warn!(heir, "handing leadership to another member: {reason}");
    // A member that has just been replaced must not pass this on to the new leader.
    let itself = Origin {
        forwarded: true,
        ..Origin::default()
    };
    if let (Err(error), _) = group.carry_out(Verb::Transfer { id: heir }, &itself).await {
        tracing::warn!(%error, heir, "the change of leader is not confirmed");
    }
}

/// Collects the other voters' reports, and times the round trip to a majority.
async fn ask_voters(group: Arc<Group>) {
    let voters = group.voters();
    let patience = group.timeouts.member_silence();
    let began = Instant::now();
    let others = voters.iter().filter(|id| **id != group.identity.member);
    let mut answers = FuturesUnordered::from_iter(others.map(|id| group.ask_report(*id, patience)));
    let mut answered = 0;
    while let Some(answer) = answers.next().await {
        answered += usize::from(answer.is_some());
        if answer.is_some() && answered == voters.len() / 2 {
            let speeds = &group.fitness.speeds;
            speeds.record(TimedPart::Link, began.elapsed());
        }
    }
}

// === impl Group ===

impl Group {
    /// Returns the best successor of a leader that shuts down. An unfit one is still better than none.
    pub(crate) async fn successor_at_shutdown(&self) -> Option<u64> {
        let patience = self.timeouts.candidacy_answer();
        let others = self.voters().into_iter();
        let others = others.filter_map(|id| Some((id, self.voters_log(id)?)));
        let ranked = others.map(|(id, matched)| async move {
            let report = self.ask_report(id, patience).await;
            let peer = report.as_ref().map(|report| Peer {
                id,
                report,
                age: Duration::ZERO,
                matched: Some(matched),
            });
            let rank = peer.map(|peer| (peer.is_available(), peer.merit()));
            (rank, matched, id)
        });
        let (.., id) = join_all(ranked).await.into_iter().max()?;
        Some(id)
    }

    /// Asks a member for its report, and keeps it.
    async fn ask_report(&self, id: u64, patience: Duration) -> Option<Report> {
        let peer = self.network.peer(id, &self.member(id)?);
        let report = peer.report(patience).await.ok()?;
        self.fitness.speeds.hear(id, report.clone());
        Some(report)
    }
}
