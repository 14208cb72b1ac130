//! Moves finished tasks from the ledger to the archive, and expires old ones.
//!
//! A task's record moves to the archive some time after the task ends. Only then does the ledger
//! forget it, so it stays in the ledger while the archive is down. Administrative acts are archived
//! too, and never expire. Tasks older than the retention policy allows are removed. Only the leader
//! does this, and only with the archive that the ledger knows. The keys of inputs are removed
//! elsewhere, by each member's upkeep.

mod sweep;

use std::error::Error;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::{ArchiveActs, ForgetTasks, MarkArchive};
use aureole_ledger::limits::AUDIT_BATCH;
use aureole_ledger::{ArchiveMark, AuditEntry, Millis, Outcome, State, TaskKind, TaskRecord};
use aureole_store::{ArchivedAct, ArchivedTask, SharedArchive};
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use tokio_util::sync::CancellationToken;

use self::sweep::Sweeper;
use crate::desk::Desk;
use crate::desk::admin::act_view;
use crate::history::{UnusableArchive, missing, recognise};
use crate::upkeep::causes;

/// How often finished tasks are moved to the archive.
const ROUND: Duration = Duration::from_secs(5);

/// The first and the longest pause after a failure, before jitter. A restarted archive is found
/// within seconds, and one that stays down is not flooded with retries.
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a finished task stays in the ledger: reads are cheapest there.
const KEEP_MS: Millis = 60 * 60 * 1000;

/// Tasks moved in one round of the loop; the ledger's limit for one command.
const BATCH_MAX: usize = 128;

/// How long the oldest finished task is overdue. A task should be in the archive [`KEEP_MS`] plus
/// one round after its end.
pub(crate) fn lag_ms(now: Millis, oldest_end: Option<Millis>) -> Millis {
    oldest_end.map_or(0, |ended| now.saturating_sub(ended).saturating_sub(KEEP_MS))
}

/// The result of moving a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BatchOutcome {
    /// There may be more.
    More,
    /// There is nothing more to do now.
    Nothing,
    /// The archive did not accept the batch.
    Failed,
}

/// Moves finished tasks, one batch after the other, and remembers whether that works.
struct Archiver {
    desk: Desk,
    sweeper: Sweeper,
    /// The backoff, while the archive is failing.
    failing: Option<ExponentialBackoff>,
    /// The last logged reason for not using the archive, so that it is logged only once.
    logged: Option<String>,
}

/// Runs until `stop` is cancelled.
pub(crate) async fn run(desk: Desk, stop: CancellationToken) {
    let mut archiver = Archiver {
        sweeper: Sweeper::new(desk.history.clone()),
        desk,
        failing: None,
        logged: None,
    };
    loop {
        let pause = archiver.pause();
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(pause) => archiver.round().await,
        }
    }
}

// === impl Archiver ===

impl Archiver {
    /// How long to wait before the next round.
    fn pause(&mut self) -> Duration {
        match &mut self.failing {
            Some(pauses) => pauses.next().unwrap_or(PAUSE_MAX),
            None => ROUND,
        }
    }

    /// Runs one round, if this member is the leader.
    async fn round(&mut self) {
        let coordinator = &self.desk.coordinator;
        // A new leader's state may lag behind the log, and a wrong archive could then pass for the
        // cluster's.
        if !coordinator.is_leading() || coordinator.linearizable().await.is_err() {
            self.failing = None;
            return;
        }
        let desk = self.desk.clone();
        let members = desk.coordinator.member_count();
        let Some(archive) = desk.history.archive_of(members) else {
            self.log_once(missing(&desk.coordinator).map(|why| causes(&why)));
            while forget_oldest(&desk.coordinator, desk.history.buffer_tasks()).await {}
            return;
        };
        if !self.recognises(archive).await {
            return self.start_backoff();
        }
        if !move_acts(&desk, archive).await {
            return self.start_backoff();
        }
        loop {
            match move_batch(&desk, archive).await {
                BatchOutcome::More => self.reset_backoff(),
                BatchOutcome::Nothing => break self.reset_backoff(),
                BatchOutcome::Failed => return self.start_backoff(),
            }
        }
        if desk.coordinator.is_leading() {
            self.sweeper.sweep(archive, desk.coordinator.now()).await;
        }
    }

    /// Whether this is the cluster's archive. If the ledger knows no archive yet, it records this
    /// one.
    async fn recognises(&mut self, archive: &SharedArchive) -> bool {
        let coordinator = &self.desk.coordinator;
        let claimed = async {
            let mark = recognise(coordinator, archive).await?;
            let claimed = self.desk.history.claim(coordinator).await;
            if matches!(claimed, Err(UnusableArchive::Archive(_))) {
                self.desk.history.set_writes_fail(true);
            }
            claimed.map(|()| mark)
        };
        let mark = match claimed.await {
            Ok(mark) => mark,
            Err(why) => {
                self.log_once(Some(causes(&why)));
                return false;
            }
        };
        self.logged = None;
        if MarkState::of(coordinator) == MarkState::Unrecorded {
            tracing::info!(archive = %mark.archive, "the cluster stores its history in this archive from now on");
            return record_mark(&self.desk, mark).await;
        }
        true
    }

    /// Logs why the archive is not used, once for each reason.
    fn log_once(&mut self, why: Option<String>) {
        if let Some(why) = &why
            && self.logged.as_ref() != Some(why)
        {
            tracing::error!(
                why,
                "the archive is not used: finished tasks wait, and no blob is collected"
            );
        }
        self.logged = why;
    }

    fn reset_backoff(&mut self) {
        self.desk.history.set_writes_fail(false);
        if self.failing.take().is_some() {
            tracing::info!("the archive takes tasks again");
        }
    }

    fn start_backoff(&mut self) {
        self.failing.get_or_insert_with(|| {
            ExponentialBuilder::new()
                .with_min_delay(PAUSE_MIN)
                .with_max_delay(PAUSE_MAX)
                .with_jitter()
                .without_max_times()
                .build()
        });
    }
}

/// What the ledger knows of the archive's mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MarkState {
    /// The cluster's level is still 0, because some member has not reported its build's level.
    /// Until then tasks are archived without marks. If archiving waited, one lost machine could
    /// fill the ledger and block submissions.
    Unsupported,
    /// The ledger knows no archive, so the configured one must be recorded first.
    Unrecorded,
    /// The ledger has recorded this mark.
    Recorded(ArchiveMark),
}

impl MarkState {
    fn of(coordinator: &Coordinator) -> Self {
        let permitted = coordinator.permits(ArchiveMark::LEVEL).is_ok();
        Self::new(permitted, coordinator.read(State::archive))
    }

    fn new(permitted: bool, known: Option<ArchiveMark>) -> Self {
        match (permitted, known) {
            (false, _) => Self::Unsupported,
            (true, None) => Self::Unrecorded,
            (true, Some(known)) => Self::Recorded(known),
        }
    }
}

/// Raises the archive's mark after a write, and records it in the ledger before the ledger forgets
/// the written data. From then on, an older copy of the database is detected.
async fn raise_mark(desk: &Desk, archive: &SharedArchive) -> BatchOutcome {
    let known = match MarkState::of(&desk.coordinator) {
        MarkState::Unsupported => return BatchOutcome::More,
        MarkState::Unrecorded => return BatchOutcome::Nothing,
        MarkState::Recorded(known) => known,
    };
    match archive.raise_mark(known).await {
        Ok(Some(mark)) => match record_mark(desk, mark).await {
            true => BatchOutcome::More,
            // The leader changed, or an operator accepted another archive. The next round checks
            // again.
            false => BatchOutcome::Nothing,
        },
        Ok(None) => {
            tracing::error!("the archive was replaced by another database or by an older copy");
            BatchOutcome::Failed
        }
        Err(error) => {
            let error: &dyn Error = &error;
            tracing::error!(error, "cannot raise the archive's mark");
            desk.history.set_writes_fail(true);
            BatchOutcome::Failed
        }
    }
}

/// Records the archive's mark in the ledger.
async fn record_mark(desk: &Desk, mark: ArchiveMark) -> bool {
    let noted = desk.coordinator.propose(MarkArchive { mark }).await;
    match noted {
        Ok(Outcome::ArchiveMarked { noted }) => noted,
        Ok(_) => false,
        Err(error) => {
            let error: &dyn Error = &error;
            tracing::warn!(error, "cannot record the archive's mark in the ledger");
            false
        }
    }
}

/// Moves a batch of finished tasks to the archive.
async fn move_batch(desk: &Desk, archive: &SharedArchive) -> BatchOutcome {
    let now = desk.coordinator.now();
    let keep = desk.history.ledger_tasks();
    let batch: Vec<TaskRecord> = desk.coordinator.read(|state| {
        let finished = state.finished_count();
        (0_u64..)
            .zip(state.finished_tasks())
            .take_while(|(index, task)| {
                let age = now.saturating_sub(task.finished_at.unwrap_or(now));
                age >= KEEP_MS || finished - index > keep
            })
            .take(BATCH_MAX)
            .map(|(_, task)| task.clone())
            .collect()
    });
    if batch.is_empty() {
        return BatchOutcome::Nothing;
    }
    // A task that cannot be rendered cannot be archived. It stays in the ledger without blocking
    // the others.
    let (is_full, mut moved, mut rows) = (batch.len() == BATCH_MAX, Vec::new(), Vec::new());
    for record in batch {
        if let Some(row) = row(desk, &record).await {
            rows.push(row);
            moved.push(record);
        }
    }
    if rows.is_empty() {
        return BatchOutcome::Failed;
    }
    if let Err(error) = archive.put_tasks(&rows).await {
        let error: &dyn Error = &error;
        tracing::error!(
            error,
            tasks = rows.len(),
            "cannot write tasks to the archive"
        );
        desk.history.set_writes_fail(true);
        return BatchOutcome::Failed;
    }
    match raise_mark(desk, archive).await {
        BatchOutcome::More => {}
        stopped @ (BatchOutcome::Nothing | BatchOutcome::Failed) => return stopped,
    }
    // If this command is not committed, the next round or the next leader repeats it.
    match forget(&desk.coordinator, &moved).await && is_full {
        true => BatchOutcome::More,
        false => BatchOutcome::Nothing,
    }
}

/// Copies new administrative acts to the archive and records that in the ledger. Returns whether
/// the archive accepted them.
async fn move_acts(desk: &Desk, archive: &SharedArchive) -> bool {
    loop {
        let batch: Vec<AuditEntry> = desk.coordinator.read(|state| {
            let waiting = state.unarchived_acts();
            waiting.take(AUDIT_BATCH).cloned().collect()
        });
        let Some(through) = batch.last().map(|entry| entry.number) else {
            return true;
        };
        let acts: Vec<ArchivedAct> = batch.iter().filter_map(act_row).collect();
        if let Err(error) = archive.put_acts(&acts).await {
            let error: &dyn Error = &error;
            tracing::error!(
                error,
                acts = acts.len(),
                "cannot write administrative acts to the archive"
            );
            desk.history.set_writes_fail(true);
            return false;
        }
        match raise_mark(desk, archive).await {
            BatchOutcome::More => {}
            BatchOutcome::Nothing => return true,
            BatchOutcome::Failed => return false,
        }
        let noted = desk.coordinator.propose(ArchiveActs { through });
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

/// Forgets the oldest finished tasks of a group without an archive. Returns whether there may be
/// more. If the group has an archive and only this leader's configuration lacks it, the tasks wait
/// for another leader, or for an operator who accepts the loss.
async fn forget_oldest(coordinator: &Coordinator, keep: u64) -> bool {
    if missing(coordinator).is_some() {
        return false;
    }
    let batch: Vec<TaskRecord> = coordinator.read(|state| {
        let more = state.finished_count().saturating_sub(keep);
        let more = usize::try_from(more).unwrap_or(BATCH_MAX).min(BATCH_MAX);
        state.finished_tasks().take(more).cloned().collect()
    });
    if batch.is_empty() {
        return false;
    }
    tracing::warn!(
        tasks = batch.len(),
        kept = keep,
        "finished tasks are forgotten: there is no archive"
    );
    forget(coordinator, &batch).await && batch.len() == BATCH_MAX
}

async fn forget(coordinator: &Coordinator, batch: &[TaskRecord]) -> bool {
    let tasks = batch.iter().map(|record| record.id).collect();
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

async fn row(desk: &Desk, record: &TaskRecord) -> Option<ArchivedTask> {
    let view = match desk.task_view(record).await {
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
        document: serde_json::to_value(view).ok()?,
    })
}

#[cfg(test)]
mod tests {
    //! When tasks are archived without marks, and when none are forgotten. `tests/` covers the move
    //! itself.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{FailAttempt, LeaseTask, MarkArchive, RegisterPlugin};
    use aureole_ledger::{Act, ArchiveId, Command, Digest, Problem, TaskId, TenantId, WorkerId};

    use super::*;
    use crate::enrol::tests::SingleCoordinator;

    /// Ends a task: the inspection of a component that is not a plugin.
    async fn ended(coordinator: &Coordinator, task: TaskId) {
        let (worker, now) = (WorkerId::new("inspector").unwrap(), coordinator.now());
        for command in [
            Command::from(RegisterPlugin {
                component: Digest::of(b"component"),
                bytes: 1,
                task,
                now,
                tenant: TenantId::default(),
            }),
            Command::from(LeaseTask {
                task,
                attempt: 1,
                worker: worker.clone(),
                expires_at: u64::MAX,
                now,
                threads: 1,
                memory_bytes: 0,
                speculative: false,
            }),
            Command::from(FailAttempt {
                task,
                attempt: 1,
                worker,
                problem: Problem::new("plugin.description", "it has none"),
                retryable: false,
                now,
            }),
        ] {
            let outcome = coordinator.propose(command).await.unwrap();
            assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        }
        assert_eq!(coordinator.read(State::finished_count), 1);
    }

    #[tokio::test]
    async fn a_leader_that_was_not_given_the_clusters_archive_forgets_nothing() {
        let alone = SingleCoordinator::new().await;
        let coordinator = &alone.coordinator;
        ended(coordinator, TaskId::from_bytes([1; 16])).await;
        let mark = ArchiveMark {
            archive: ArchiveId::from_bytes([1; 16]),
            through: 1,
        };
        let noted = coordinator.propose(MarkArchive { mark }).await;
        assert_eq!(noted.unwrap(), Outcome::ArchiveMarked { noted: true });
        while forget_oldest(coordinator, 0).await {}
        assert_eq!(coordinator.read(State::finished_count), 1);
        // An operator accepts that the cluster has no archive.
        let accepted = Act::ArchiveAccepted { mark: None };
        coordinator.record(accepted, "operator").await;
        while forget_oldest(coordinator, 0).await {}
        assert_eq!(coordinator.read(State::finished_count), 0);
    }

    #[test]
    fn history_moves_on_while_a_member_has_a_build_from_before_there_were_marks() {
        let known = ArchiveMark {
            archive: ArchiveId::from_bytes([1; 16]),
            through: 1,
        };
        for known in [None, Some(known)] {
            assert_eq!(MarkState::new(false, known), MarkState::Unsupported);
        }
        assert_eq!(MarkState::new(true, None), MarkState::Unrecorded);
        assert_eq!(
            MarkState::new(true, Some(known)),
            MarkState::Recorded(known)
        );
    }
}
