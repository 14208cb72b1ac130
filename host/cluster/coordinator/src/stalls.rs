//! Moves a task whose worker sends heartbeats but makes no progress. Kept only in the leader's memory.
//!
//! A worker reports each stage of an attempt, and repeats it while the attempt's processes compute. An attempt stalls
//! when no report has come for a time that grows with its estimate. Nothing happens unless another worker has room.
//!
//! - A stalled proof gets a second attempt there, and the first result counts. So a slow proof is never cut short.
//! - Other tasks cannot have two attempts. After a longer time they lose their lease, which is no strike.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::time::Duration;

use aureole_api::codes::task::TIMEOUT;
use aureole_ledger::commands::{LeaseTask, OutgrowWorker};
use aureole_ledger::limits::{ATTEMPT_STEP_BYTES, ATTEMPTS_MAX, RETURNS_MAX, STRAGGLER_FACTOR};
use aureole_ledger::{
    AttemptRef, Command, Lease, Millis, PluginBackends, Problem, State, TaskId, TaskKind,
    TaskRecord, WorkerHealth, WorkerId, WorkerView, has_second_worker,
};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::config::Config;
use crate::limits::{STALL_HANGS, STALL_HANGS_WITHOUT_SECOND, STALL_SCAN_EVERY};

/// The progress of the running attempts.
#[derive(Debug, Default)]
pub(crate) struct StallDetector(Mutex<StallState>);

#[derive(Debug, Default)]
struct StallState {
    attempts: BTreeMap<AttemptRef, Progress>,
    scanned_at: Option<Instant>,
    /// The attempts that stalled at the last scan, and have not been dealt with since.
    stalled: Vec<AttemptRef>,
}

#[derive(Debug)]
struct Progress {
    /// The time of the last report. `None` once the result is here: the leader's own work on it does not count.
    reported_at: Option<Instant>,
    /// Its worker, once the task was given a second attempt.
    overtaken: Option<WorkerId>,
}

/// What the planner knows in one round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Round<'a> {
    pub(crate) config: &'a Config,
    pub(crate) state: &'a State,
    pub(crate) now: Millis,
    pub(crate) workers: &'a [WorkerView],
    pub(crate) backends: &'a PluginBackends,
    pub(crate) parked: &'a BTreeSet<AttemptRef>,
}

// === impl StallDetector ===

impl StallDetector {
    /// Forgets everything, because the reports went to another leader meanwhile.
    pub(crate) fn clear(&self) {
        *self.0.lock() = StallState::default();
    }

    /// Notes a report of progress.
    pub(crate) fn note_progress(&self, attempt: &AttemptRef) {
        if let Some(progress) = self.0.lock().attempts.get_mut(attempt) {
            progress.reported_at = Some(Instant::now());
        }
    }

    /// Notes that an attempt has delivered its result.
    pub(crate) fn note_result(&self, attempt: AttemptRef) {
        let mut parts = self.0.lock();
        let progress = parts.attempts.entry(attempt).or_insert_with(Progress::new);
        progress.reported_at = None;
    }

    /// Returns the worker whose stalled attempt made a task get a second one.
    pub(crate) fn overtaken(&self, task: TaskId) -> Option<WorkerId> {
        let attempts = AttemptRef { task, attempt: 0 }..=AttemptRef {
            task,
            attempt: u32::MAX,
        };
        let parts = self.0.lock();
        let mut attempts = parts.attempts.range(attempts);
        attempts.find_map(|(_, progress)| progress.overtaken.clone())
    }

    /// Returns the command that moves one stalled task, if there is one and another worker has room for it.
    pub(crate) fn plan(&self, round: &Round<'_>) -> Option<Command> {
        let mut parts = self.0.lock();
        let is_due = |at: Instant| at.elapsed() >= STALL_SCAN_EVERY;
        if parts.scanned_at.is_none_or(is_due) {
            parts.scan(round);
        }
        let mut stalled = parts.stalled.iter().enumerate();
        let (index, command) = stalled.find_map(|(index, attempt)| {
            let (task, lease) = round
                .lease(attempt)
                .filter(|_| parts.stalls(round, attempt))?;
            Some((index, round.rescue(task, lease)?))
        })?;
        let attempt = parts.stalled.swap_remove(index);
        let worker = &round.lease(&attempt)?.1.worker;
        tracing::warn!(task = %attempt.task, attempt = attempt.attempt, %worker,
            "an attempt makes no progress; another worker gets the task");
        if let Command::LeaseTask(_) = command {
            parts.attempts.get_mut(&attempt)?.overtaken = Some(worker.clone());
        }
        Some(command)
    }
}

// === impl Progress ===

impl Progress {
    fn new() -> Self {
        Self {
            reported_at: Some(Instant::now()),
            overtaken: None,
        }
    }
}

// === impl StallState ===

impl StallState {
    /// Follows the ledger's leases, and lists those that stall.
    fn scan(&mut self, round: &Round<'_>) {
        self.scanned_at = Some(Instant::now());
        self.attempts.retain(|it, _| round.lease(it).is_some());
        for worker in round.workers {
            for attempt in round.state.leases_of(&worker.id) {
                self.attempts.entry(attempt).or_insert_with(Progress::new);
            }
        }
        let attempts = self.attempts.keys().copied();
        self.stalled = attempts.filter(|it| self.stalls(round, it)).collect();
    }

    fn stalls(&self, round: &Round<'_>, attempt: &AttemptRef) -> bool {
        let reported_at = self.attempts.get(attempt).and_then(|it| it.reported_at);
        let silence = reported_at.map_or(Duration::ZERO, |at| at.elapsed());
        // Most attempts are younger than any limit.
        silence > round.config.consensus.hang_timeout
            && round
                .lease(attempt)
                .and_then(|(task, lease)| round.silence_max(task, lease))
                .is_some_and(|limit| silence > limit)
    }
}

// === impl Round ===

impl Round<'_> {
    fn lease(&self, attempt: &AttemptRef) -> Option<(&TaskRecord, &Lease)> {
        let task = self.state.task(&attempt.task)?;
        Some((task, task.lease_of(attempt.attempt)?))
    }

    /// Returns how long an attempt may report no progress. `None` if silence says nothing about it.
    fn silence_max(&self, task: &TaskRecord, lease: &Lease) -> Option<Duration> {
        let estimate = self.state.estimate(&task.kind, lease.threads, false);
        let estimate = Duration::from_millis(estimate.duration_ms.saturating_mul(STRAGGLER_FACTOR));
        let hangs = match may_have_second(task) {
            true => STALL_HANGS,
            false => {
                // A worker that has left cannot report, and its lease expires by itself.
                self.workers.iter().find(|view| view.id == lease.worker)?;
                // A large circuit has no estimate before it is prepared. Its transfers take time by its size.
                let steps = u32::try_from(lease.memory_bytes / ATTEMPT_STEP_BYTES).ok()?;
                STALL_HANGS_WITHOUT_SECOND.saturating_add(steps)
            }
        };
        let hangs = self.config.consensus.hang_timeout.saturating_mul(hangs);
        Some(hangs.saturating_add(estimate))
    }

    /// Returns the command that lets another worker have a stalled attempt's task.
    fn rescue(&self, task: &TaskRecord, lease: &Lease) -> Option<Command> {
        let rooms = self.workers.iter().filter_map(|worker| {
            let cores = self.free_cores(worker, task, lease)?;
            Some((cores, &worker.id))
        });
        let (cores, other) = rooms.max()?;
        if may_have_second(task) {
            return Some(Command::from(LeaseTask {
                task: task.id,
                attempt: task.attempt.checked_add(1)?,
                worker: other.clone(),
                expires_at: self.now.saturating_add(self.config.lease_ms()),
                now: self.now,
                threads: lease.threads.min(cores).max(1),
                memory_bytes: lease.memory_bytes,
                speculative: true,
            }));
        }
        let detail = format!("worker {} made no progress with the task", lease.worker);
        Some(Command::from(OutgrowWorker {
            task: task.id,
            attempt: lease.attempt,
            worker: lease.worker.clone(),
            problem: Problem::new(TIMEOUT, detail),
            needed_bytes: 0,
            now: self.now,
        }))
    }

    /// Returns a worker's free cores, if it could start the task of another worker's lease now.
    fn free_cores(&self, worker: &WorkerView, task: &TaskRecord, lease: &Lease) -> Option<u32> {
        let held = self.state.leases_of(&worker.id);
        let held = held.filter(|attempt| !self.parked.contains(attempt));
        let (mut slots, mut cores) = (worker.slots, worker.cores);
        let mut memory = worker.memory_bytes;
        for (_, held) in held.filter_map(|attempt| self.lease(&attempt)) {
            slots = slots.saturating_sub(1);
            cores = cores.saturating_sub(held.threads);
            memory = memory.saturating_sub(held.memory_bytes);
        }
        let reserved = self.state.reservation().map(|it| &it.worker);
        let only = slice::from_ref(worker);
        let has_room = slots > 0
            && memory >= lease.memory_bytes
            && worker.health == WorkerHealth::Healthy
            && reserved != Some(&worker.id)
            && has_second_worker(self.state, task, &lease.worker, only, self.backends);
        has_room.then_some(cores)
    }
}

/// Says whether the ledger accepts a second attempt beside the running one.
fn may_have_second(task: &TaskRecord) -> bool {
    matches!(task.kind, TaskKind::Prove { .. })
        && task.second.is_none()
        && task.strikes + 1 < ATTEMPTS_MAX
        && task.returns + 1 < RETURNS_MAX
}
