//! The archivist: what happens to a task after its end.
//!
//! Some time after its end a task's record moves to the archive, and only then does the ledger
//! forget it; while the archive is away the ledger holds on to it. So do administrative acts, for good.
//! Records that are older than the policy allows are removed. Only the leader does this, and only with the
//! archive that the ledger knows. On every member, the coordinator's upkeep removes the keys of inputs.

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
use crate::history::{missing, recognise};
use crate::upkeep::causes;

/// How often the archive takes what the ledger need not keep.
const ROUND: Duration = Duration::from_secs(5);

/// The first and the longest pause after a failure, before jitter: an archive that was restarted is
/// found within seconds, and one that stays away is not hammered by every member that ever led.
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a finished task stays in the ledger: reads are cheapest there.
const KEEP_MS: Millis = 60 * 60 * 1000;

/// Tasks moved in one round of the loop; the ledger's limit for one command.
const BATCH_MAX: usize = 128;

/// How long the oldest finished task is overdue: what ended is in the archive after
/// [`KEEP_MS`] and a round at the latest.
pub(crate) fn lag_ms(now: Millis, oldest_end: Option<Millis>) -> Millis {
    oldest_end.map_or(0, |ended| now.saturating_sub(ended).saturating_sub(KEEP_MS))
}

/// What came of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Moved {
    /// There may be more.
    More,
    /// There is nothing more to do now.
    Nothing,
    /// The archive did not take it.
    Failed,
}

/// Moves finished tasks, one batch after the other, and remembers whether that works.
struct Archivist {
    desk: Desk,
    sweeper: Sweeper,
    /// The pauses since the archive failed first.
    failing: Option<ExponentialBackoff>,
    /// What was last said of an archive that is not taken for the cluster's: it is said once.
    told: Option<String>,
}

/// Runs until told to stop.
pub(crate) async fn run(desk: Desk, stop: CancellationToken) {
    let mut archivist = Archivist {
        sweeper: Sweeper::new(desk.history.clone()),
        desk,
        failing: None,
        told: None,
    };
    loop {
        let pause = archivist.pause();
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(pause) => archivist.round().await,
        }
    }
}

// === impl Archivist ===

impl Archivist {
    /// How long to wait before the next round.
    fn pause(&mut self) -> Duration {
        match &mut self.failing {
            Some(pauses) => pauses.next().unwrap_or(PAUSE_MAX),
            None => ROUND,
        }
    }

    /// Does what there is to do, if this member leads.
    async fn round(&mut self) {
        let coordinator = &self.desk.coordinator;
        // A new leader's facts may lag behind the log: by them a wrong archive could pass for the cluster's.
        if !coordinator.is_leading() || coordinator.linearizable().await.is_err() {
            self.failing = None;
            return;
        }
        let desk = self.desk.clone();
        let members = desk.coordinator.member_count();
        let Some(archive) = desk.history.archive_of(members) else {
            self.tell(missing(&desk.coordinator).map(|why| causes(&why)));
            while forget_oldest(&desk.coordinator, desk.history.buffer_tasks()).await {}
            return;
        };
        if !self.recognises(archive).await {
            return self.fails();
        }
        if !move_acts(&desk, archive).await {
            return self.fails();
        }
        loop {
            match move_batch(&desk, archive).await {
                Moved::More => self.works(),
                Moved::Nothing => break self.works(),
                Moved::Failed => return self.fails(),
            }
        }
        if desk.coordinator.is_leading() {
            self.sweeper.sweep(archive, desk.coordinator.now()).await;
        }
    }

    /// Whether the archive is the cluster's; the first that is seen becomes it.
    async fn recognises(&mut self, archive: &SharedArchive) -> bool {
        let coordinator = &self.desk.coordinator;
        let mark = match recognise(coordinator, archive).await {
            Ok(mark) => mark,
            Err(why) => {
                self.tell(Some(causes(&why)));
                return false;
            }
        };
        self.told = None;
        if Marks::of(coordinator) == Marks::Unnoted {
            tracing::info!(archive = %mark.archive, "history is in this archive from now on");
            return note_mark(&self.desk, mark).await;
        }
        true
    }

    /// Says once why there is no archive that is taken for the cluster's.
    fn tell(&mut self, why: Option<String>) {
        if let Some(why) = &why
            && self.told.as_ref() != Some(why)
        {
            tracing::error!(
                why,
                "the archive is not used: finished tasks wait, and no blob is collected"
            );
        }
        self.told = why;
    }

    fn works(&mut self) {
        if self.failing.take().is_some() {
            tracing::info!("the archive takes tasks again");
        }
    }

    fn fails(&mut self) {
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

/// How the ledger and the archive's marks stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Marks {
    /// The cluster's level is still 0, as some member has not told its build's. History moves without marks
    /// until then. If it waited, one lost machine could fill the ledger, and end submissions.
    Unheard,
    /// The ledger knows no archive: the one at hand has to be noted first.
    Unnoted,
    /// The ledger knows this one.
    Noted(ArchiveMark),
}

impl Marks {
    fn of(coordinator: &Coordinator) -> Self {
        let permitted = coordinator.permits(ArchiveMark::LEVEL).is_ok();
        Self::new(permitted, coordinator.read(State::archive))
    }

    fn new(permitted: bool, known: Option<ArchiveMark>) -> Self {
        match (permitted, known) {
            (false, _) => Self::Unheard,
            (true, None) => Self::Unnoted,
            (true, Some(known)) => Self::Noted(known),
        }
    }
}

/// Raises the archive's mark after something was stored, and has the ledger know before it forgets that: from
/// then on an older copy of the database is known for one.
async fn raise_mark(desk: &Desk, archive: &SharedArchive) -> Moved {
    let known = match Marks::of(&desk.coordinator) {
        Marks::Unheard => return Moved::More,
        Marks::Unnoted => return Moved::Nothing,
        Marks::Noted(known) => known,
    };
    match archive.raise_mark(known).await {
        Ok(Some(mark)) => match note_mark(desk, mark).await {
            true => Moved::More,
            // Another leads, or an operator accepted another archive: the next round sees.
            false => Moved::Nothing,
        },
        Ok(None) => {
            tracing::error!("the archive was exchanged for another, or for an older copy");
            Moved::Failed
        }
        Err(error) => {
            let error: &dyn Error = &error;
            tracing::error!(error, "the archive's mark cannot be raised");
            Moved::Failed
        }
    }
}

/// Has the ledger know how far the archive has come.
async fn note_mark(desk: &Desk, mark: ArchiveMark) -> bool {
    let noted = desk.coordinator.propose(MarkArchive { mark }).await;
    match noted {
        Ok(Outcome::ArchiveMarked { noted }) => noted,
        Ok(_) => false,
        Err(error) => {
            let error: &dyn Error = &error;
            tracing::warn!(error, "the ledger does not note the archive's mark");
            false
        }
    }
}

/// Moves a batch of finished tasks to the archive.
async fn move_batch(desk: &Desk, archive: &SharedArchive) -> Moved {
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
        return Moved::Nothing;
    }
    // Whatever cannot be shown cannot be archived: it stays in the ledger, and keeps no other there.
    let (is_full, mut moved, mut rows) = (batch.len() == BATCH_MAX, Vec::new(), Vec::new());
    for record in batch {
        if let Some(row) = row(desk, &record).await {
            rows.push(row);
            moved.push(record);
        }
    }
    if rows.is_empty() {
        return Moved::Failed;
    }
    if let Err(error) = archive.put_tasks(&rows).await {
        let error: &dyn Error = &error;
        tracing::error!(error, tasks = rows.len(), "the archive takes no tasks");
        return Moved::Failed;
    }
    match raise_mark(desk, archive).await {
        Moved::More => {}
        stopped @ (Moved::Nothing | Moved::Failed) => return stopped,
    }
    // An entry that was not committed is made in the next round, or by the next leader.
    match forget(&desk.coordinator, &moved).await && is_full {
        true => Moved::More,
        false => Moved::Nothing,
    }
}

/// Copies the administrative acts that the archive lacks, and has the ledger know; says whether the
/// archive took them.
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
            tracing::error!(error, acts = acts.len(), "the archive takes no acts");
            return false;
        }
        match raise_mark(desk, archive).await {
            Moved::More => {}
            Moved::Nothing => return true,
            Moved::Failed => return false,
        }
        let noted = desk.coordinator.propose(ArchiveActs { through });
        if let Err(error) = noted.await {
            let error: &dyn Error = &error;
            tracing::warn!(error, "administrative acts stay in the ledger");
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

/// Forgets the oldest finished tasks of a group without an archive; says whether there may be more. If the group
/// has an archive and only this leader's configuration lacks it, the tasks wait for another leader, or for an
/// operator who accepts the loss.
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
        tracing::warn!(error, "finished tasks stay in the ledger");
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
    //! When history moves without marks, and when nothing is forgotten. That it moves is told in `tests/`.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{FailAttempt, LeaseTask, MarkArchive, RegisterPlugin};
    use aureole_ledger::{Act, ArchiveId, Command, Digest, Problem, TaskId, TenantId, WorkerId};

    use super::*;
    use crate::enrol::tests::Alone;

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
        let alone = Alone::new().await;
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
        // An operator accepts that history is in none.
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
            assert_eq!(Marks::new(false, known), Marks::Unheard);
        }
        assert_eq!(Marks::new(true, None), Marks::Unnoted);
        assert_eq!(Marks::new(true, Some(known)), Marks::Noted(known));
    }
}
