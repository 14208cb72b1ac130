//! The one loop that lets the crate `aureole-leadership` judge this member, and carries out its decisions.

use std::sync::Arc;
use std::time::Duration;

use aureole_leadership::{
    Decision, HandOverReason, Judge, ROUND, Report, Role, TimedPart, rank_at_shutdown,
};
use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use openraft::rt::WatchReceiver as _;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::group::Group;
use crate::members::{Origin, Verb};

/// Runs until the member stops. Must run on Raft's runtime; `serving` is the runtime of everything else.
pub(crate) async fn drive(group: Arc<Group>, serving: Handle, hang_timeout: Duration) {
    let metrics = group.raft.metrics();
    let health = Arc::clone(&group.fitness);
    let mut judge = Judge::new(group.identity.member, health, serving, hang_timeout);
    let mut transfer = None;
    while metrics.borrow_watched().running_state.is_ok() {
        tokio::spawn(ask_voters(Arc::clone(&group)));
        sleep(ROUND).await;
        let write = group.network.last_write();
        let running = write.filter(|write| write.ended.is_none());
        judge.read_sensors(running.map(|write| write.began.elapsed()));
        let (term, role) = term_and_role(&group, transfer.as_ref());
        if let Decision::HandOver { to, reason } = judge.step(term, role, |id| group.voters_log(id))
        {
            // In a task of its own, because the others need this member's reports meanwhile.
            transfer = Some(tokio::spawn(hand_over(Arc::clone(&group), to, reason)));
        }
    }
}

fn term_and_role(group: &Group, transfer: Option<&JoinHandle<()>>) -> (u64, Role) {
    let has_others = group.voters().len() > 1;
    let metrics = group.raft.metrics();
    let metrics = metrics.borrow_watched();
    // A leader on a bad line loses its majority for moments. That must not end its streaks.
    let role = if !metrics.state.is_leader() || !has_others {
        Role::Follower
    } else if transfer.is_some_and(|transfer| !transfer.is_finished()) {
        Role::HandingOver
    } else {
        Role::Leader
    };
    (metrics.current_term, role)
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
            let speeds = group.fitness.speeds();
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
            let rank = report.map(|report| rank_at_shutdown(id, &report, matched));
            (rank, matched, id)
        });
        let (.., id) = join_all(ranked).await.into_iter().max()?;
        Some(id)
    }

    /// Says whether another member reports that its copy of the history is not whole.
    pub(crate) async fn lacks_history(&self, id: u64) -> bool {
        let patience = self.timeouts.candidacy_answer();
        id != self.identity.member
            && (self.ask_report(id, patience).await)
                .is_some_and(|report| report.condition.lacks_history())
    }

    /// Asks a member for its report, and keeps it.
    async fn ask_report(&self, id: u64, patience: Duration) -> Option<Report> {
        let peer = self.network.peer(id, &self.member(id)?);
        let report = peer.report(patience).await.ok()?;
        self.fitness.speeds().hear(id, report.clone());
        Some(report)
    }
}
