//! The leader's writes to the archive: a batch is stored, the mark is raised, and only then does the ledger forget.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::{Duration, Instant};

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::{ArchiveEntries, ForgetTasks, MarkArchive};
use aureole_ledger::limits::AUDIT_BATCH;
use aureole_ledger::{ArchiveMark, AuditEntry, Outcome, State, TaskEntry, TaskId, TaskKind};
use aureole_store::{Archive as _, ArchiveError, ArchivedAct, ArchivedTask};
use parking_lot::Mutex;

use super::{Copies, KEEP_MS};
use crate::Desk;
use crate::admin::act_view;

/// Tasks moved in one round of the loop; the ledger's limit for one command.
pub(super) const BATCH_MAX: usize = 128;

/// A leader numbers its batches from the index of its own entry in the Raft log, shifted by this many
/// bits. So its numbers are above those that any earlier leader used, even for batches that it never
/// committed. A leader could fail for months without using them up.
const BATCH_BITS: u32 = 20;

/// How long a task that the archive has refused is left out of the batches.
const REFUSED_FOR: Duration = Duration::from_secs(10);

/// The result of moving a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BatchOutcome {
    /// There may be more.
    More,
    /// There is nothing more to do now.
    Nothing,
    /// The archive did not accept the batch.
    Failed,
}

/// What the leader's writes of one round share.
pub(super) struct Round<'a> {
    pub(super) desk: &'a Desk,
    /// Present if the archive is a file.
    pub(super) copies: Option<&'a Copies>,
    /// The term and the index of the leader's last entry before the round.
    pub(super) term: u64,
    pub(super) index: u64,
    pub(super) refused: &'a Refused,
}

/// The tasks that could not be archived lately. They stay in the ledger, and must not hold up the others.
#[derive(Debug, Default)]
pub(super) struct Refused(Mutex<BTreeMap<TaskId, Instant>>);

// === impl Refused ===

impl Refused {
    pub(super) fn add(&self, task: TaskId) {
        self.0.lock().insert(task, Instant::now());
    }

    pub(super) fn has(&self, task: &TaskId) -> bool {
        self.0.lock().contains_key(task)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// Lets the next batches try those again that have waited long enough.
    pub(super) fn release(&self) {
        self.0.lock().retain(|_, at| at.elapsed() < REFUSED_FOR);
    }
}

// === impl Round ===

impl Round<'_> {
    /// Stores a batch in the archive and raises the mark.
    pub(super) async fn store(&self, acts: &[ArchivedAct], tasks: &[ArchivedTask]) -> BatchOutcome {
        let (coordinator, history) = (&self.desk.coordinator, &self.desk.history);
        if let Some(copies) = self.copies
            && !copies.has_room(tasks).await
        {
            tracing::error!("the disk is at its reserve: finished tasks stay in the ledger");
            history.set_writes_fail(true);
            return BatchOutcome::Failed;
        }
        let stored = async {
            if let Some(copies) = self.copies.filter(|_| history.has_copies(coordinator)) {
                let mut mark = copies.file.mark().await?;
                mark.through = self.index << BATCH_BITS;
                copies.file.take_mark(mark).await?;
            }
            match self.put(acts, tasks).await {
                Err(error) if error.is_refused_row() => self.put_each(acts, tasks).await,
                stored => stored,
            }
        };
        if let Err(error) = stored.await {
            let error: &dyn Error = &error;
            let (acts, tasks) = (acts.len(), tasks.len());
            tracing::error!(error, acts, tasks, "cannot write to the archive");
            history.set_writes_fail(true);
            return BatchOutcome::Failed;
        }
        self.raise_mark().await
    }

    async fn put(&self, acts: &[ArchivedAct], tasks: &[ArchivedTask]) -> Result<(), ArchiveError> {
        let archive = self.desk.history.archive();
        match (acts, tasks) {
            ([], []) => Ok(()),
            (acts, []) => archive.put_acts(acts).await,
            (_, tasks) => archive.put_tasks(tasks).await,
        }
    }

    /// Stores a batch row by row, and leaves out the rows that the database refuses.
    async fn put_each(
        &self,
        acts: &[ArchivedAct],
        tasks: &[ArchivedTask],
    ) -> Result<(), ArchiveError> {
        for act in acts {
            match self.put(std::slice::from_ref(act), &[]).await {
                // The trail is archived in order, so this entry cannot wait for later.
                Err(error) if error.is_refused_row() => {
                    tracing::error!(target: "audit", entry = %act.document,
                    error = &error as &dyn Error, "the archive refuses an audit entry, so only this line keeps it")
                }
                stored => stored?,
            }
        }
        for task in tasks {
            match self.put(&[], std::slice::from_ref(task)).await {
                // The database's message may quote a label.
                Err(error) if error.is_refused_row() => {
                    tracing::error!(task = %task.id, "the archive refuses a task, which stays in the ledger; see the database's log");
                    self.refused.add(task.id);
                }
                stored => stored?,
            }
        }
        Ok(())
    }

    /// Raises the archive's mark after a write, and records it in the ledger before the ledger
    /// forgets the written data. From then on, an older copy of the database is detected.
    pub(super) async fn raise_mark(&self) -> BatchOutcome {
        let history = &self.desk.history;
        let Some(known) = self.desk.coordinator.read(State::archive) else {
            return BatchOutcome::Nothing;
        };
        match history.archive().raise_mark(known).await {
            Ok(Some(mark)) => self.record_mark(mark).await,
            Ok(None) => {
                tracing::error!("the archive was replaced by another database or by an older copy");
                BatchOutcome::Failed
            }
            Err(error) => {
                let error: &dyn Error = &error;
                tracing::error!(error, "cannot raise the archive's mark");
                history.set_writes_fail(true);
                BatchOutcome::Failed
            }
        }
    }

    /// Records the archive's mark in the ledger, once a majority of the files has reached it.
    pub(super) async fn record_mark(&self, mark: ArchiveMark) -> BatchOutcome {
        let coordinator = &self.desk.coordinator;
        if let Some(copies) = self.copies
            && !copies.spread(mark).await
        {
            tracing::warn!("too few coordinators copied the history: it stays in the ledger");
            self.desk.history.set_writes_fail(true);
            return BatchOutcome::Failed;
        }
        let noted = coordinator.propose(MarkArchive { mark }).await;
        // After another leader's term, the copies' marks may be higher without this batch.
        let is_same_term = coordinator
            .own_entry()
            .is_some_and(|(term, _)| term == self.term);
        match noted {
            Ok(Outcome::ArchiveMarked { noted: true }) if is_same_term => BatchOutcome::More,
            // The leader changed, or an operator accepted another archive. The next round checks
            // again.
            Ok(_) => BatchOutcome::Nothing,
            Err(error) => {
                let error: &dyn Error = &error;
                tracing::warn!(error, "cannot record the archive's mark in the ledger");
                BatchOutcome::Nothing
            }
        }
    }
}

/// Moves a batch of finished tasks to the archive.
pub(super) async fn move_batch(round: &Round<'_>) -> BatchOutcome {
    let desk = round.desk;
    let now = desk.coordinator.now();
    let keep = desk.history.ledger_tasks();
    let batch: Vec<TaskEntry> = desk.coordinator.read(|state| {
        let finished = state.finished_count();
        (0_u64..)
            .zip(state.finished_tasks())
            .take_while(|(index, task)| {
                let age = now.saturating_sub(task.finished_at.unwrap_or(now));
                age >= KEEP_MS || finished - index > keep
            })
            .filter(|(_, task)| !round.refused.has(&task.id))
            .take(BATCH_MAX)
            .map(|(_, task)| state.entry_of(task))
            .collect()
    });
    if batch.is_empty() {
        return BatchOutcome::Nothing;
    }
    // A task that cannot be rendered cannot be archived. It stays in the ledger without blocking
    // the others.
    let (is_full, mut moved, mut rows) = (batch.len() == BATCH_MAX, Vec::new(), Vec::new());
    for entry in batch {
        match row(desk, &entry).await {
            Some(row) => {
                rows.push(row);
                moved.push(entry);
            }
            None => round.refused.add(entry.record.id),
        }
    }
    if rows.is_empty() {
        return BatchOutcome::Failed;
    }
    match round.store(&[], &rows).await {
        BatchOutcome::More => {}
        stopped @ (BatchOutcome::Nothing | BatchOutcome::Failed) => return stopped,
    }
    moved.retain(|entry| !round.refused.has(&entry.record.id));
    // If this command is not committed, the next round or the next leader repeats it.
    match forget(&desk.coordinator, &moved).await && is_full {
        true => BatchOutcome::More,
        false => BatchOutcome::Nothing,
    }
}

/// Copies new administrative acts to the archive and records that in the ledger. Returns whether
/// the archive accepted them.
pub(super) async fn move_acts(round: &Round<'_>) -> bool {
    let desk = round.desk;
    loop {
        let batch: Vec<AuditEntry> = desk.coordinator.read(|state| {
            let waiting = state.unarchived_entries();
            waiting.take(AUDIT_BATCH).cloned().collect()
        });
        let Some(through) = batch.last().map(|entry| entry.number) else {
            return true;
        };
        let acts: Vec<ArchivedAct> = batch.iter().filter_map(act_row).collect();
        match round.store(&acts, &[]).await {
            BatchOutcome::More => {}
            BatchOutcome::Nothing => return true,
            BatchOutcome::Failed => return false,
        }
        let noted = desk.coordinator.propose(ArchiveEntries { through });
        if let Err(error) = noted.await {
            let error: &dyn Error = &error;
            tracing::warn!(
                error,
                "cannot mark administrative acts as archived: they stay in the ledger for now"
            );
            return true;
        }
    }
}

fn act_row(entry: &AuditEntry) -> Option<ArchivedAct> {
    Some(ArchivedAct {
        number: entry.number,
        tenant: entry.tenant.to_string(),
        document: serde_json::to_value(act_view(entry)).ok()?,
    })
}

async fn forget(coordinator: &Coordinator, batch: &[TaskEntry]) -> bool {
    let tasks = batch.iter().map(|entry| entry.record.id).collect();
    let now = coordinator.now();
    let forgotten = coordinator.propose(ForgetTasks { tasks, now }).await;
    if let Err(error) = &forgotten {
        let error: &dyn Error = error;
        tracing::warn!(
            error,
            "cannot remove finished tasks from the ledger: they stay for now"
        );
    }
    forgotten.is_ok()
}

pub(super) async fn row(desk: &Desk, entry: &TaskEntry) -> Option<ArchivedTask> {
    let record = &entry.record;
    let view = match desk.task_view(entry).await {
        Ok(view) => view,
        Err(problem) => {
            tracing::error!(task = %record.id, %problem, "a task cannot be archived");
            return None;
        }
    };
    let component = match record.kind {
        TaskKind::InspectPlugin { plugin } => Some(plugin),
        TaskKind::PrepareCircuit { circuit } | TaskKind::Prove { circuit, .. } => desk
            .coordinator
            .read(|state| state.circuit(&circuit).map(|circuit| circuit.plugin)),
    };
    let mut document = serde_json::to_value(&view).ok()?;
    if let Some(submitter) = entry.record.submitter {
        document[crate::erase::SUBMITTER] = hex::encode(submitter).into();
    }
    Some(ArchivedTask {
        id: record.id,
        tenant: record.tenant.to_string(),
        kind: match record.kind {
            TaskKind::InspectPlugin { .. } => "inspect",
            TaskKind::PrepareCircuit { .. } => "prepare",
            TaskKind::Prove { .. } => "prove",
        }
        .to_owned(),
        plugin: component
            .map(|component| component.to_string())
            .unwrap_or_default(),
        circuit: view.circuit.clone(),
        state: view.state.name().to_owned(),
        code: record.problem().map(|problem| problem.code.clone()),
        submitted_at_ms: record.submitted_at,
        finished_at_ms: record.finished_at.unwrap_or(record.submitted_at),
        document,
    })
}
