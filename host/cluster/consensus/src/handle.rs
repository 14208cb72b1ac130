//! The handle of a running member. Everything that other crates may do with Raft is a method of it.

mod compaction;
mod members;

use std::sync::Arc;

use aureole_leadership::{LeaderParts, MemberHealth};
use aureole_ledger::{AuditAction, Command, Millis, Outcome, State};
use aureole_protocol::internal::v1::raft_server::RaftServer;
use aureole_store::TileLog;
use openraft::rt::WatchReceiver as _;
use tokio::runtime::Handle;
use tokio::sync::{Notify, broadcast};

pub use self::members::{Members, MembersWatch};
use crate::config::Config;
use crate::events::Event;
use crate::group::{Group, LeaderWatch, MayBeStale, Reads};
use crate::leadership;
use crate::limits::MESSAGE_BYTES_MAX;
use crate::machine::Facts;
use crate::members::AuditRecorder;
use crate::network::RaftService;
use crate::proposer::{ProposeError, Proposer};
use crate::runtime::RaftRuntime;

/// One running member of the group. Dropping it ends Raft's tasks.
#[derive(Debug)]
pub struct Consensus {
    pub(crate) config: Config,
    pub(crate) group: Arc<Group>,
    pub(crate) proposer: Proposer,
    pub(crate) reads: Reads,
    pub(crate) audit: AuditRecorder,
    /// The last field, because its tasks must end after all other users of this member.
    pub(crate) runtime: RaftRuntime,
}

/// Reads the applied state, and does not keep the member running. Cheap to clone.
#[derive(Clone, Debug)]
pub struct LedgerReader(Arc<Facts>);

/// The sizes of a member's files, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    /// The Raft log.
    pub log_bytes: u64,
    /// The newest snapshot.
    pub snapshot_bytes: u64,
}

// === impl LedgerReader ===

impl LedgerReader {
    /// See [`Consensus::read`].
    pub fn read<R>(&self, look: impl FnOnce(&State) -> R) -> R {
        self.0.read(look)
    }
}

// === impl Consensus ===

impl Consensus {
    /// Begins to watch this member's health, so that it hands over when it leads badly. Call it once, on the runtime
    /// that serves workers and gateways. In a simulation no leader hands over.
    pub fn watch_health(&self, parts: Arc<dyn LeaderParts>) {
        self.health().attach(parts);
        if self.config.simulation.is_none() {
            let group = Arc::clone(&self.group);
            let driver = leadership::drive(group, Handle::current(), self.config.hang_timeout);
            self.runtime().spawn(driver);
        }
    }

    /// Returns the sensors by which this member is judged as a leader.
    pub fn health(&self) -> &Arc<MemberHealth> {
        &self.group.fitness
    }

    /// Returns this member's id.
    pub fn id(&self) -> u64 {
        self.group.identity.member
    }

    /// Proposes a command. Returns its outcome once it is committed, on disk and applied.
    ///
    /// # Errors
    /// [`ProposeError`], whose variants say whether the command may have been committed.
    ///
    /// # Cancel safety
    /// A proposal whose future is dropped may or may not be committed.
    pub async fn propose(&self, command: Command) -> Result<Outcome, ProposeError> {
        self.proposer.propose(command).await
    }

    /// Checks that every member's build supports a level.
    ///
    /// # Errors
    /// [`ProposeError::Level`], which names the member that does not.
    pub fn permits(&self, level: u32) -> Result<(), ProposeError> {
        self.group.permits(level)
    }

    /// Records an administrative act through the leader. Works on any member.
    ///
    /// # Errors
    /// Why the leader did not confirm it. It may still have been recorded.
    pub async fn record(&self, act: AuditAction, actor: &str) -> Result<(), String> {
        self.audit.record(act, actor).await
    }

    /// Has the leader commit a withdrawal that is repeated after a restore. Works on any member.
    ///
    /// # Errors
    /// Why the leader refused it, or did not confirm it.
    pub async fn repeat(&self, command: Command) -> Result<(), String> {
        self.audit.commit(command).await
    }

    /// Returns the time for a command. Must not be called within [`Self::read`].
    pub fn now(&self) -> Millis {
        self.group.clock.now()
    }

    /// Reads the applied state. `look` must be quick, because nothing is applied while it runs.
    pub fn read<R>(&self, look: impl FnOnce(&State) -> R) -> R {
        self.group.facts.read(look)
    }

    /// Returns a reader of the applied state.
    pub fn reader(&self) -> LedgerReader {
        LedgerReader(Arc::clone(&self.group.facts))
    }

    /// Waits until a majority confirms that this member leads, and all earlier commits are applied here.
    ///
    /// # Errors
    /// [`ProposeError::NotLeader`] and [`ProposeError::Stopped`].
    pub async fn linearizable(&self) -> Result<(), ProposeError> {
        self.reads.linearizable().await
    }

    /// Waits until all earlier commits are applied here. Works on any member.
    ///
    /// # Errors
    /// [`MayBeStale`].
    pub async fn caught_up(&self) -> Result<(), MayBeStale> {
        self.group.caught_up().await
    }

    /// Subscribes to future changes. A receiver that is too slow misses some and gets `Lagged`.
    pub fn subscribe(&self) -> broadcast::Receiver<Event> {
        self.group.facts.subscribe()
    }

    /// Tells this process's subscribers of a change that is not in the ledger.
    pub fn publish(&self, event: Event) {
        self.group.facts.publish(event);
    }

    /// Is notified whenever entries were applied. It holds one permit, so only one task may wait for it.
    pub fn changes(&self) -> &Notify {
        &self.group.facts.wake
    }

    /// Returns the log of proofs, to which each applied completion adds a leaf.
    pub fn proof_log(&self) -> &Arc<TileLog> {
        &self.group.facts.log
    }

    /// Says whether this member leads, and a majority has recently confirmed it.
    pub fn leads(&self) -> bool {
        self.group.leads()
    }

    /// Returns Raft's current term.
    pub fn term(&self) -> u64 {
        self.group.raft.metrics().borrow_watched().current_term
    }

    /// Returns a watch on the current leader, as far as this member knows it.
    pub fn leader(&self) -> &LeaderWatch {
        &self.group.leader
    }

    /// Returns the term and the index of the last applied entry, if this member wrote it in the
    /// current term. The index is above all that earlier leaders committed, so it tells this leader's
    /// writes to a store from theirs.
    pub fn own_entry(&self) -> Option<(u64, u64)> {
        let metrics = self.group.raft.metrics();
        let metrics = metrics.borrow_watched();
        let last = metrics.last_applied?;
        let term = last.leader_id.term;
        let is_own = last.leader_id.node_id == self.id() && term == metrics.current_term;
        is_own.then_some((term, last.index))
    }

    /// Says whether Raft waits for the disk, so that this member learns nothing about the leader.
    pub fn is_stalled(&self) -> bool {
        *self.group.is_stalled.borrow()
    }

    /// Returns the sizes of this member's log and snapshot. Blocks for two system calls.
    pub fn disk_use(&self) -> DiskUse {
        let dir = &self.config.dir;
        // A missing file counts as empty.
        let bytes = |name| std::fs::metadata(dir.join(name)).map_or(0, |file| file.len());
        DiskUse {
            log_bytes: bytes(crate::log::FILE),
            snapshot_bytes: bytes(crate::snapshot::FILE),
        }
    }

    /// Returns the service for the other members. Only they may reach it.
    pub fn raft_service(&self) -> RaftServer<RaftService> {
        RaftServer::new(RaftService::new(Arc::clone(&self.group)))
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Returns Raft's high-priority runtime. Do not give it long work.
    pub fn runtime(&self) -> &Handle {
        self.runtime.handle()
    }

    /// Stops this member after an error. [`Self::stopped`] returns the first reason.
    pub fn halt(&self, reason: &str) {
        self.group.halt.stop(&self.group.raft, reason.to_owned());
    }

    /// Waits until this member has stopped, and returns the reason.
    pub async fn stopped(&self) -> String {
        self.group.halt.stopped(&self.group.raft).await
    }

    /// Finishes the current write and closes the log.
    pub async fn shutdown(&self) {
        crate::group::shut_down(&self.group.raft).await;
    }
}
