//! Moves finished tasks from the ledger to the archive, and expires old ones.
//!
//! A task's record moves to the archive some time after the task ends. Only then does the ledger
//! forget it, so it stays in the ledger while the archive is down. Administrative acts are archived
//! too, and never expire. Tasks older than the retention policy allows are removed. Only the leader
//! moves tasks, and only to the archive that the ledger knows. Without PostgreSQL, each member keeps
//! its own copy of the archive up to date, and expires the tasks in it. The keys of inputs are
//! removed elsewhere, by each member's upkeep.

mod copies;
mod erasures;
mod import;
mod release;
mod sweep;

use std::error::Error;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use aureole_ledger::commands::{ArchiveActs, ForgetTasks, MarkArchive};
use aureole_ledger::limits::AUDIT_BATCH;
use aureole_ledger::{ArchiveMark, AuditEntry, Millis, Outcome, State, TaskEntry, TaskKind};
use aureole_store::{Archive as _, ArchivedAct, ArchivedTask};
use aureole_telemetry::causes;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use tokio_util::sync::CancellationToken;

pub use self::copies::Copies;
use self::erasures::move_erased;
use self::import::import;
use self::release::Releaser;
use self::sweep::Sweeper;
use crate::Desk;
use crate::admin::act_view;
use crate::history::{UnusableArchive, recognise};
use crate::level::SERVING_LEVEL;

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

/// A leader numbers its batches from the index of its own entry in the Raft log, shifted by this many
/// bits. So its numbers are above those that any earlier leader used, even for batches that it never
/// committed. A leader could fail for months without using them up.
const BATCH_BITS: u32 = 20;

/// How long the oldest finished task is overdue. A task should be in the archive [`KEEP_MS`] plus
/// one round after its end.
#[must_use]
pub fn lag_ms(now: Millis, oldest_end: Option<Millis>) -> Millis {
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
    copies: Option<Copies>,
    sweeper: Sweeper,
    releaser: Releaser,
    /// The backoff, while the archive is failing.
    failing: Option<ExponentialBackoff>,
    /// The last logged reason for not using the archive, so that it is logged only once.
    logged: Option<String>,
    /// Likewise for this member's file being behind.
    logged_copy: Option<String>,
}

/// What the leader's writes of one round share.
struct Round<'a> {
    desk: &'a Desk,
    /// Present if the archive is a file.
    copies: Option<&'a Copies>,
    /// The term and the index of the leader's last entry before the round.
    term: u64,
    index: u64,
}

/// Runs until `stop` is cancelled.
pub async fn run(desk: Desk, copies: Option<Copies>, stop: CancellationToken) {
    let sweeper = Sweeper::new(desk.history.clone());
    let mut archiver = Archiver {
        releaser: Releaser::new(sweeper.interval()),
        sweeper,
        desk,
        copies: copies.clone(),
        failing: None,
        logged: None,
        logged_copy: None,
    };
    let wanted = || async {
        match &copies {
            Some(copies) => copies.file.wanted().await,
            None => std::future::pending().await,
        }
    };
    let rounds = async {
        loop {
            let is_wanted = tokio::time::timeout(archiver.pause(), wanted()).await;
            archiver.round(is_wanted.is_ok()).await;
        }
    };
    stop.run_until_cancelled(rounds).await;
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

    /// Runs one round. It `is_wanted` if a reader or the leader waits for this member's file.
    async fn round(&mut self, is_wanted: bool) {
        let desk = self.desk.clone();
        let (coordinator, archive) = (&desk.coordinator, desk.history.archive());
        self.catch_up(is_wanted).await;
        // A new leader's state may lag behind the log, and a wrong archive could then pass for the
        // cluster's.
        if !coordinator.is_leading() || coordinator.linearizable().await.is_err() {
            self.failing = None;
            // Afterwards this member's clock follows the leader's.
            if !desk.history.is_shared()
                && self.sweeper.is_due()
                && coordinator.caught_up().await.is_ok()
            {
                self.sweeper.sweep(archive, coordinator.now()).await;
            }
            return;
        }
        let Some((term, index)) = coordinator.own_entry() else {
            return;
        };
        if coordinator.permits(SERVING_LEVEL).is_err() {
            return;
        }
        let copies = self.copies.clone().filter(|_| !desk.history.is_shared());
        let round = Round {
            desk: &desk,
            copies: copies.as_ref(),
            term,
            index,
        };
        if !self.recognises(&round).await {
            return self.start_backoff();
        }
        loop {
            // Before each batch, so that a flood of tasks does not hold the acts up.
            if !move_acts(&round).await {
                return self.start_backoff();
            }
            let erased = move_erased(&round).await;
            if erased == BatchOutcome::Failed {
                return self.start_backoff();
            }
            match move_batch(&round).await {
                BatchOutcome::Nothing if erased == BatchOutcome::Nothing => {
                    break self.reset_backoff();
                }
                BatchOutcome::More | BatchOutcome::Nothing => self.reset_backoff(),
                BatchOutcome::Failed => return self.start_backoff(),
            }
        }
        if coordinator.is_leading() {
            self.sweeper.sweep(archive, coordinator.now()).await;
            self.releaser.step(coordinator, archive).await;
        }
    }

    /// Fetches the history that this member's file lacks.
    async fn catch_up(&mut self, is_wanted: bool) {
        let (coordinator, history) = (&self.desk.coordinator, &self.desk.history);
        let Some(copies) = self
            .copies
            .as_ref()
            .filter(|_| coordinator.member_count() > 1)
        else {
            return;
        };
        let is_behind = match (coordinator.read(State::archive), copies.file.mark().await) {
            // Beside PostgreSQL, a file counts only until its history has moved there.
            (Some(known), Ok(own)) => {
                !own.includes(known) && (own.archive == known.archive || !history.is_shared())
            }
            _ => false,
        };
        if !is_behind && (!is_wanted || coordinator.is_leading()) {
            return;
        }
        let why = copies.catch_up().await.err().map(|why| causes(&why));
        if let Some(why) = &why {
            if self.logged_copy.as_ref() != Some(why) {
                tracing::warn!(why, "this coordinator's copy of the history is behind");
            }
            // Waiting readers would start the next attempt at once.
            tokio::time::sleep(PAUSE_MIN).await;
        }
        self.logged_copy = why;
    }

    /// Whether this is the cluster's archive. If the ledger knows no archive yet, it records this
    /// one. If the history is in this member's file, it moves it to a newly configured database.
    async fn recognises(&mut self, round: &Round<'_>) -> bool {
        let (coordinator, history) = (&round.desk.coordinator, &round.desk.history);
        let claimed = async {
            let mut found = recognise(coordinator, history.archive()).await;
            if let (Err(UnusableArchive::Another { .. }), Some(file)) = (&found, history.file())
                && import(history, file, coordinator).await?
            {
                tracing::info!("the history has moved: archive.sqlite is no longer used");
                // From now on a copy of the database from before the move is detected.
                round.raise_mark().await;
                found = recognise(coordinator, history.archive()).await;
            }
            let mark = found?;
            let claimed = history.claim(coordinator).await;
            if matches!(claimed, Err(UnusableArchive::Archive(_))) {
                history.set_writes_fail(true);
            }
            claimed.map(|()| mark)
        };
        let mark = match claimed.await {
            Ok(mark) => mark,
            Err(why) => {
                if history.has_copies(coordinator) {
                    history.set_writes_fail(true);
                }
                self.log_once(Some(causes(&why)));
                return false;
            }
        };
        self.logged = None;
        if coordinator.read(State::archive).is_none() {
            tracing::info!(archive = %mark.archive, "the cluster stores its history in this archive from now on");
            return round.record_mark(mark).await == BatchOutcome::More;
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

// === impl Round ===

impl Round<'_> {
    /// Stores a batch in the archive and raises the mark.
    async fn store(&self, acts: &[ArchivedAct], tasks: &[ArchivedTask]) -> BatchOutcome {
        let (coordinator, history) = (&self.desk.coordinator, &self.desk.history);
        let archive = history.archive();
        let stored = async {
            if let Some(copies) = self.copies.filter(|_| history.has_copies(coordinator)) {
                let mut mark = copies.file.mark().await?;
                mark.through = self.index << BATCH_BITS;
                copies.file.take_mark(mark).await?;
            }
            match tasks.is_empty() {
                true => archive.put_acts(acts).await,
                false => archive.put_tasks(tasks).await,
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

    /// Raises the archive's mark after a write, and records it in the ledger before the ledger
    /// forgets the written data. From then on, an older copy of the database is detected.
    async fn raise_mark(&self) -> BatchOutcome {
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
    async fn record_mark(&self, mark: ArchiveMark) -> BatchOutcome {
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
async fn move_batch(round: &Round<'_>) -> BatchOutcome {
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
        if let Some(row) = row(desk, &entry).await {
            rows.push(row);
            moved.push(entry);
        }
    }
    if rows.is_empty() {
        return BatchOutcome::Failed;
    }
    match round.store(&[], &rows).await {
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
async fn move_acts(round: &Round<'_>) -> bool {
    let desk = round.desk;
    loop {
        let batch: Vec<AuditEntry> = desk.coordinator.read(|state| {
            let waiting = state.unarchived_acts();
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

async fn row(desk: &Desk, entry: &TaskEntry) -> Option<ArchivedTask> {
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
    if let Some(submitter) = entry.submitter {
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
