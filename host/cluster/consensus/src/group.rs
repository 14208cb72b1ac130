//! This member's view of the group: its identity, Raft, the network, and the reason if it had to
//! stop.

mod candidacy;
mod founding;
mod halt;
mod heartbeats;
mod leader;
mod reads;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use aureole_leadership::MemberHealth;
use openraft::rt::WatchReceiver as _;
use openraft::{Instant as _, ServerState};
use tokio::sync::{Mutex, RwLock, watch};
use tokio::time::Instant;

pub(crate) use self::candidacy::{AwaitedSuccessor, stand_when_leaderless};
pub(crate) use self::founding::{alone, found};
pub(crate) use self::halt::{Halt, shut_down};
pub(crate) use self::heartbeats::send_heartbeats_during_writes;
pub use self::leader::{CoordinatorStopped, Leader, LeaderWatch};
pub(crate) use self::leader::{leader_of, watch_leader};
pub use self::reads::MayBeStale;
pub(crate) use self::reads::{Reads, confirm};
use crate::clock::LedgerClock;
use crate::identity::Identity;
use crate::log::LogTail;
use crate::machine::Facts;
use crate::members::MemberTls;
use crate::network::Network;
use crate::proposer::ProposeError;
use crate::raft::{Member, Metrics, Raft};
use crate::snapshot::SnapshotFile;
use crate::timeouts::Timeouts;

/// This member's view of the group: its identity, Raft, the network, and the reason if it had to
/// stop.
pub(crate) struct Group {
    pub(crate) identity: Arc<Identity>,
    /// Where the others reach this member.
    pub(crate) address: String,
    /// Digests of the settings that a new member must share, by name.
    pub(crate) settings: BTreeMap<String, String>,
    pub(crate) tls: Option<Arc<dyn MemberTls>>,
    pub(crate) raft: Raft,
    pub(crate) log: LogTail,
    pub(crate) timeouts: Timeouts,
    pub(crate) facts: Arc<Facts>,
    pub(crate) clock: Arc<LedgerClock>,
    /// Why the cluster's level is below this build's, as this member last found out as the leader.
    pub(crate) held_back: watch::Sender<String>,
    /// Stores the snapshots that the leader sends.
    pub(crate) snapshots: SnapshotFile,
    pub(crate) leader: LeaderWatch,
    pub(crate) network: Network,
    /// A random id, which distinguishes this process from another that runs as the same member.
    pub(crate) process: u64,
    /// When this member last accepted an append from a leader.
    pub(crate) heard: watch::Sender<Option<Instant>>,
    /// Whether this member has not heard from its leader for too long.
    pub(crate) misses_leader: watch::Sender<bool>,
    /// The successor of the last transfer of leadership that this member took part in.
    pub(crate) awaited: watch::Sender<Option<AwaitedSuccessor>>,
    /// Whether Raft has waited too long for one write to the disk. Its metrics are out of date then.
    pub(crate) is_stalled: watch::Receiver<bool>,
    pub(crate) fitness: Arc<MemberHealth>,
    pub(crate) halt: Halt,
    /// Held during a membership change or a transfer of leadership, so that only one runs.
    pub(crate) changing: Mutex<()>,
    /// What this member stores beside its log.
    pub(crate) inventory: std::sync::OnceLock<Arc<dyn crate::members::Inventory>>,
    /// Shared by writers to the log. A transfer of leadership locks it exclusively, because the log
    /// must not change meanwhile.
    pub(crate) writing: Arc<RwLock<()>>,
}

impl fmt::Debug for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Group")
            .field("identity", &self.identity)
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}

// === impl Group ===

impl Group {
    /// This member, as it appears in the log's membership entries.
    pub(crate) fn me(&self) -> Member {
        Member {
            address: self.address.clone(),
            incarnation: self.identity.incarnation,
        }
    }

    /// Returns the leader, if this member knows one and still hears from it.
    pub(crate) fn leader_in(&self, metrics: &Metrics) -> Option<Leader> {
        let leader = leader_of(metrics, *self.misses_leader.borrow(), &self.network);
        leader.filter(|_| !self.has_lapsed(metrics))
    }

    /// Returns whether this member leads, and a majority has recently confirmed it.
    pub(crate) fn leads(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        leads(&metrics, &self.network) && !self.has_lapsed(&metrics)
    }

    /// Returns since when Raft has been waiting for a write to the log, unless the disk hangs.
    fn writing_since(&self) -> Option<Instant> {
        let write = self.network.last_write()?;
        (write.ended.is_none() && !*self.is_stalled.borrow()).then_some(write.began)
    }

    fn has_lapsed(&self, metrics: &Metrics) -> bool {
        has_lapsed(metrics, *self.is_stalled.borrow(), *self.awaited.borrow())
    }

    /// Refuses a proposal that could not be committed, because this member has stopped or leads
    /// without a majority. Raft itself refuses proposals on a follower.
    pub(crate) fn may_propose(&self) -> Result<(), ProposeError> {
        if let Some(reason) = self.halt.reason() {
            return Err(ProposeError::Stopped { reason });
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        if let Err(fatal) = &metrics.running_state {
            return Err(ProposeError::Stopped {
                reason: fatal.to_string(),
            });
        }
        if has_lost_quorum(&metrics, &self.network) || self.has_lapsed(&metrics) {
            return Err(ProposeError::NotLeader { leader: None });
        }
        Ok(())
    }

    /// Ends this member's leadership if its removal from the group is committed.
    pub(crate) async fn step_down_if_removed(&self) {
        let is_leader = self.raft.metrics().borrow_watched().state == ServerState::Leader;
        if is_leader && self.facts.members(|members| !self.is_in(members)) {
            // If Raft has stopped, it leads no more either.
            let _ = self.raft.trigger().refresh_server_state(None, None).await;
        }
    }
}

/// Returns whether a member leads, and a majority has recently confirmed it.
pub(crate) fn leads(metrics: &Metrics, network: &Network) -> bool {
    metrics.running_state.is_ok()
        && metrics.state == ServerState::Leader
        && !has_lost_quorum(metrics, network)
}

/// Returns whether Raft still calls this member the leader, although the others have elected another or are about to.
///
/// Either Raft has sent no heartbeats for too long, or this member has announced a successor. On a slow disk, Raft
/// shows that only several syncs later, and the workers would stay here meanwhile.
fn has_lapsed(metrics: &Metrics, is_stalled: bool, awaited: Option<AwaitedSuccessor>) -> bool {
    let has_handed_over = awaited.is_some_and(|successor| successor.term() > metrics.current_term);
    let mut voters = metrics.membership_config.membership().voter_ids();
    (is_stalled || has_handed_over)
        && metrics.state == ServerState::Leader
        && voters.nth(1).is_some()
}

/// Returns whether no majority has answered this leader for so long that the others may have
/// elected another.
fn has_lost_quorum(metrics: &Metrics, network: &Network) -> bool {
    let silence = metrics.last_quorum_acked.map(|acked| acked.elapsed());
    // A new leader has no acknowledgement yet; its election counts as one.
    if silence.is_none_or(|silence| silence <= network.timeouts.quorum_silence()) {
        return false;
    }
    // Raft counts from when it sent an append, which on slow disks is several syncs ago.
    let voters = || metrics.membership_config.membership().voter_ids();
    let heard = voters().filter(|id| *id == metrics.id || network.hears(*id));
    heard.count() <= voters().count() / 2
}
