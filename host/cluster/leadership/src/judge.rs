//! Reads a member's sensors once in each round, and asks the policy.

use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use crate::limits::{ROUND, SLOW_STEP};
use crate::policy::{Decision, Observation, Policy, Role};
use crate::reason::{HealthFault, LeaderVerdict};
use crate::report::{Report, TimedPart};
use crate::sensors::MemberHealth;
use crate::successor::Peer;

/// Judges one member. Call [`Self::read_sensors`] and then [`Self::step`] after each [`ROUND`].
#[derive(Debug)]
pub struct Judge {
    member: u64,
    health: Arc<MemberHealth>,
    /// The runtime that serves workers and gateways.
    serving: Handle,
    hang_timeout: Duration,
    policy: Policy,
    /// An empty task on that runtime, and for how long it has not run.
    ping: JoinHandle<()>,
    blocked: Duration,
    /// Whether another member lacked its verifier in the last round.
    doubts_verifier: bool,
}

impl Judge {
    /// Makes a judge, which must run on another runtime than `serving` to notice when that one is blocked.
    pub fn new(
        member: u64,
        health: Arc<MemberHealth>,
        serving: Handle,
        hang_timeout: Duration,
    ) -> Self {
        Self {
            policy: Policy::new(member, hang_timeout),
            ping: serving.spawn(async {}),
            blocked: Duration::ZERO,
            doubts_verifier: false,
            member,
            health,
            serving,
            hang_timeout,
        }
    }

    /// Updates the sensors that nothing else feeds. `writing` is how long the running write to the Raft log has taken.
    pub fn read_sensors(&mut self, writing: Option<Duration>) {
        self.blocked += ROUND;
        if self.ping.is_finished() {
            self.ping = self.serving.spawn(async {});
            self.blocked = Duration::ZERO;
        }
        self.health.end_round(self.blocked >= self.hang_timeout);
        // A slow write to the log must count before it ends.
        if let Some(took) = writing.filter(|took| *took >= SLOW_STEP) {
            self.health.speeds.record(TimedPart::Disk, took);
        }
        self.health.speeds.log_slow_parts(Some(self.member));
    }

    /// Decides for one round. `matched` returns the last entry that another voter is known to have.
    pub fn step(
        &mut self,
        term: u64,
        role: Role,
        matched: impl Fn(u64) -> Option<u64>,
    ) -> Decision {
        let health = Arc::clone(&self.health);
        let heard = health.speeds.others();
        let peers = Vec::from_iter(heard.iter().map(|(&id, heard)| Peer {
            id,
            report: &heard.report,
            age: heard.at.elapsed(),
            matched: matched(id),
        }));
        self.test_verifier_if_shared(&peers);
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

    /// Tries this member's verifier when another's has just failed. A follower would otherwise notice the same fault
    /// only after it became the leader.
    fn test_verifier_if_shared(&mut self, peers: &[Peer<'_>]) {
        let lacks_it = |peer: &Peer<'_>| peer.report.condition.fault == Some(HealthFault::Verifier);
        let doubted = std::mem::replace(&mut self.doubts_verifier, peers.iter().any(lacks_it));
        if self.doubts_verifier && !doubted {
            // The test must not run on Raft's thread.
            let _serving = self.serving.enter();
            self.health.test_verifier();
        }
    }
}

/// Orders the successors of a leader that shuts down, the best last. `matched` is the last entry that the member has.
pub fn rank_at_shutdown(id: u64, report: &Report, matched: u64) -> impl Ord + use<> {
    let peer = Peer {
        id,
        report,
        age: Duration::ZERO,
        matched: Some(matched),
    };
    (peer.is_available(), peer.merit())
}
