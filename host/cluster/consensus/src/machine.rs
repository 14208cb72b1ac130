//! The ledger as openraft's state machine: kept in memory, and persisted by snapshots and the log.

mod holds;

use std::io;
use std::sync::Arc;

use aureole_ledger::commands::{CompleteTask, ExpireLease, FailAttempt, OutgrowWorker, RefuseTask};
use aureole_ledger::{Command, Digest, Outcome, State, StateError, TaskId, TaskKind};
use aureole_store::{TileLog, TileLogError};
use futures::{Stream, TryStreamExt as _};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder};
use parking_lot::RwLock;
use tokio::sync::{Notify, broadcast};

use crate::events::{Event, events_of};
use crate::limits::{EVENTS_BEHIND_MAX, READERS_PATIENCE, SNAPSHOT_RETRY};
use crate::raft::{Entry, LogId, Outcomes, Snapshot, SnapshotMeta, StoredMembership, Types};
use crate::runtime::{apart, behind};
use crate::snapshot::{SnapshotError, SnapshotFile, SnapshotState, Stored};

/// What was applied so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Applied {
    pub(crate) state: State,
    last: Option<LogId>,
    membership: StoredMembership,
}

/// The applied state, shared by all readers in this process.
#[derive(Debug)]
pub(crate) struct Facts {
    applied: RwLock<Applied>,
    events: broadcast::Sender<Event>,
    /// Notified after entries were applied. Holds one permit, so a wake-up is not lost while its receiver works.
    pub(crate) wake: Notify,
    /// The log of proofs, which gets a leaf for each accepted proof.
    pub(crate) log: Arc<TileLog>,
}

// === impl Facts ===

impl Facts {
    fn new(applied: Applied, log: Arc<TileLog>) -> Self {
        let (events, _) = broadcast::channel(EVENTS_BEHIND_MAX);
        Self {
            applied: RwLock::new(applied),
            events,
            wake: Notify::new(),
            log,
        }
    }

    /// Applies entries, unless a reader keeps the state locked.
    fn try_apply(&self, entries: Vec<Entry>) -> Result<(Vec<Outcomes>, Vec<Event>), Vec<Entry>> {
        for _ in 0..READERS_PATIENCE {
            match self.applied.try_write() {
                Some(mut applied) => return Ok(applied.apply_all(entries, &self.log)),
                // Most readers look at one task.
                None => std::thread::yield_now(),
            }
        }
        Err(entries)
    }

    pub(crate) fn read<R>(&self, look: impl FnOnce(&State) -> R) -> R {
        let applied = self.applied.read();
        holds::timed(|| look(&applied.state))
    }

    /// Reads the membership as of the last applied entry.
    pub(crate) fn members<R>(&self, look: impl FnOnce(&StoredMembership) -> R) -> R {
        look(&self.applied.read().membership)
    }

    fn for_snapshot(&self) -> Applied {
        let applied = self.applied.read();
        Applied {
            state: holds::timed(|| applied.state.without_indexes()),
            last: applied.last,
            membership: applied.membership.clone(),
        }
    }

    /// Returns the index of the last applied entry.
    pub(crate) fn last_index(&self) -> Option<u64> {
        self.applied.read().last.map(|id| id.index)
    }

    /// Returns the index of the last applied entry, and the digest of the state after it.
    pub(crate) fn stamp(&self) -> (Option<u64>, Result<Digest, StateError>) {
        let applied = self.applied.read();
        (applied.last.map(|id| id.index), applied.state.digest())
    }

    pub(crate) fn subscribe(&self) -> broadcast::Receiver<Event> {
        self.events.subscribe()
    }

    pub(crate) fn publish(&self, event: Event) {
        // An error means that there are no subscribers.
        let _ = self.events.send(event);
    }
}

/// The state machine.
#[derive(Clone, Debug)]
pub(crate) struct Machine {
    pub(crate) facts: Arc<Facts>,
    file: SnapshotFile,
}

// === impl Machine ===

impl Machine {
    /// Starts from the folder's snapshot, or empty. `purged` is the last entry that the Raft log
    /// has purged.
    pub(crate) fn open(
        file: SnapshotFile,
        log: Arc<TileLog>,
        purged: Option<LogId>,
    ) -> Result<Self, SnapshotError> {
        let applied = match file.load(purged)? {
            Some((meta, state)) => Applied {
                state,
                last: meta.last_log_id,
                membership: meta.last_membership,
            },
            None => Applied::default(),
        };
        Ok(Self {
            facts: Arc::new(Facts::new(applied, log)),
            file,
        })
    }

    /// Applies entries, and tells the subscribers. Readers see the new state when this returns.
    pub(crate) async fn apply_entries(&self, entries: Vec<Entry>) -> io::Result<Vec<Outcomes>> {
        let applied = match self.facts.try_apply(entries) {
            Ok(applied) => applied,
            // A slow reader holds the lock, and this thread must keep sending heartbeats.
            Err(entries) => {
                let facts = Arc::clone(&self.facts);
                let applied =
                    apart(move || facts.applied.write().apply_all(entries, &facts.log)).await;
                applied.map_err(io::Error::other)?
            }
        };
        let (answers, events) = applied;
        events
            .into_iter()
            .for_each(|event| self.facts.publish(event));
        self.facts.wake.notify_one();
        Ok(answers)
    }
}

impl Applied {
    /// Each leaf is added before the new state becomes visible, because a snapshot of the state
    /// waits for its leaves.
    fn apply_all(&mut self, entries: Vec<Entry>, log: &TileLog) -> (Vec<Outcomes>, Vec<Event>) {
        let mut events = Vec::new();
        let entries = entries.into_iter();
        let answers = entries.map(|entry| self.apply(entry, &mut events, log));
        (holds::timed(|| answers.collect()), events)
    }

    fn apply(&mut self, entry: Entry, events: &mut Vec<Event>, log: &TileLog) -> Outcomes {
        self.last = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => Outcomes::default(),
            EntryPayload::Normal(batch) => Outcomes(
                batch
                    .commands()
                    .iter()
                    .map(|command| self.step(command, events, log))
                    .collect(),
            ),
            EntryPayload::Membership(membership) => {
                self.membership = StoredMembership::new(Some(entry.log_id), membership);
                Outcomes::default()
            }
        }
    }

    fn step(&mut self, command: &Command, events: &mut Vec<Event>, log: &TileLog) -> Outcome {
        let waiting = waiting_for_preparation(&self.state, command);
        let outcome = self.state.apply(command);
        events.extend(events_of(&self.state, command, &outcome));
        let finished = |id: &TaskId| self.state.task(id).is_some_and(|task| task.is_finished());
        events.extend(waiting.into_iter().filter(finished).map(Event::TaskChanged));
        if let Outcome::Completed {
            leaf: Some(appended),
            ..
        } = &outcome
        {
            log.append(appended.index, appended.leaf.clone());
        }
        if let Outcome::Refused(refusal) = &outcome {
            tracing::debug!(command = command.name(), code = refusal.code().code, %refusal, "refused");
        }
        outcome
    }
}

/// Returns the tasks that may fail because this command ends the preparation of their circuit, with
/// a final failure or with a revoked key.
fn waiting_for_preparation(state: &State, command: &Command) -> Vec<TaskId> {
    let (Command::CompleteTask(CompleteTask { task, .. })
    | Command::FailAttempt(FailAttempt { task, .. })
    | Command::ExpireLease(ExpireLease { task, .. })
    | Command::OutgrowWorker(OutgrowWorker { task, .. })
    | Command::RefuseTask(RefuseTask { task, .. })) = command
    else {
        return Vec::new();
    };
    match state.task(task).map(|task| task.kind) {
        Some(TaskKind::PrepareCircuit { circuit }) => state.waiting_for(&circuit),
        _ => Vec::new(),
    }
}

/// Writes leaves to disk before the Raft log purges their entries. A member that lacks earlier
/// leaves gets all of them from the other members, which follow the same rule. A member without
/// others keeps the entries, because it has the only copy.
fn settle(log: &TileLog, has_others: bool) -> Result<(), SnapshotError> {
    match log.settle() {
        Ok(_) => Ok(()),
        Err(TileLogError::Behind { .. }) if has_others => Ok(()),
        Err(error) => Err(SnapshotError::Tiles(error)),
    }
}

/// Runs file work where it may block.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SnapshotError> + Send + 'static,
) -> Result<T, SnapshotError> {
    apart(work).await.map_err(|_| SnapshotError::Stopped)?
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = SnapshotState;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let applied = self.facts.applied.read();
        Ok((applied.last, applied.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let (entries, responders): (Vec<_>, Vec<_>) = entries.try_collect().await?;
        let answers = self.apply_entries(entries).await?;
        for (responder, answer) in responders.into_iter().zip(answers) {
            if let Some(responder) = responder {
                responder.send(answer);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        let facts = Arc::clone(&self.facts);
        // Copying many tasks takes a while. Nothing is applied meanwhile, but heartbeats continue.
        let applied = apart(move || facts.for_snapshot()).await;
        Builder {
            applied: Some(applied.unwrap_or_else(|_| self.facts.for_snapshot())),
            log: Arc::clone(&self.facts.log),
            file: self.file.clone(),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotState,
    ) -> io::Result<()> {
        let (file, meta_sent) = (self.file.clone(), meta.clone());
        let install = move || {
            let state = snapshot.read()?;
            file.install(&Stored {
                meta: meta_sent,
                state,
            })
        };
        let state = blocking(install).await.map_err(io::Error::other)?;
        let new = Applied {
            state,
            last: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        let facts = Arc::clone(&self.facts);
        apart(move || {
            let old = std::mem::replace(&mut *facts.applied.write(), new);
            // Freeing many tasks takes a while too.
            drop(old);
        })
        .await
        .map_err(io::Error::other)?;
        self.facts.publish(Event::Replaced);
        self.facts.wake.notify_one();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let file = self.file.clone();
        // Only the header: openraft repeats this call for a member that does not answer, and no
        // entry is applied meanwhile. The state itself is read and checked when it is sent.
        let meta = match blocking(move || file.read_meta()).await {
            // The file is damaged. Replace it from the state in memory, so that no member receives
            // it.
            Err(error @ (SnapshotError::Damaged { .. } | SnapshotError::State { .. })) => {
                tracing::error!(%error, "the snapshot on disk is damaged; writing a new one");
                let mut builder = self.get_snapshot_builder().await;
                return builder.build_snapshot().await.map(Some);
            }
            read => read.map_err(io::Error::other)?,
        };
        Ok(meta.map(|meta| Snapshot {
            meta,
            snapshot: SnapshotState::InFile(self.file.clone()),
        }))
    }
}

/// A copy of the state, to be written as a snapshot while the original moves on.
#[derive(Debug)]
pub(crate) struct Builder {
    /// Taken when the snapshot is built.
    applied: Option<Applied>,
    file: SnapshotFile,
    log: Arc<TileLog>,
}

impl Builder {
    async fn write(
        &self,
        meta: SnapshotMeta,
        applied: Arc<Applied>,
    ) -> Result<Stored, SnapshotError> {
        let file = self.file.clone();
        let log = Arc::clone(&self.log);
        let write = move || {
            let has_others = applied.membership.nodes().nth(1).is_some();
            settle(&log, has_others)?;
            file.save(meta, &applied.state)
        };
        behind(write).await.unwrap_or(Err(SnapshotError::Stopped))
    }
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotState;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let taken = || io::Error::other(SnapshotError::Stopped);
        let applied = self.applied.take().ok_or_else(taken)?;
        let meta = SnapshotMeta {
            last_log_id: applied.last,
            last_membership: applied.membership.clone(),
        };
        let applied = Arc::new(applied);
        let mut has_warned = false;
        let stored = loop {
            match self.write(meta.clone(), Arc::clone(&applied)).await {
                Ok(stored) => break stored,
                // Any error would stop Raft. The log keeps its entries meanwhile, so the member loses nothing.
                Err(error) if error.is_disk_full() => {
                    if !std::mem::replace(&mut has_warned, true) {
                        tracing::error!(%error, "the disk is full; the snapshot waits for space or inodes");
                    }
                    tokio::time::sleep(SNAPSHOT_RETRY).await;
                }
                Err(error) => return Err(io::Error::other(error)),
            }
        };
        // Freeing many tasks takes a while, and this thread must keep sending heartbeats.
        let _ = behind(move || drop(applied)).await;
        Ok(Snapshot {
            meta: stored.meta,
            snapshot: SnapshotState::Read(stored.state),
        })
    }
}
