//! Sets a worker aside when it keeps failing, so that it cannot use up the attempts of the queue.
//!
//! ```text
//! healthy ─ three tasks fail in a row ─▸ set aside ─ pause ─▸ on trial ─ success ─▸ healthy
//!                                            ▴── failure ────────┘
//! ```
//!
//! A failure counts at once if the worker blames itself. A crash or a timeout counts only after the
//! same task has succeeded on another worker. So a tenant's bad tasks cannot set a worker aside.

use std::collections::BTreeSet;

use aureole_ledger::codes;
use aureole_ledger::{Attempt, AttemptRef, Millis, TaskId, WorkerHealth, WorkerId};

use crate::inner::Inner;
use crate::limits::{FAILED_TASKS_MAX, SET_ASIDE_FIRST_MS, SET_ASIDE_MAX_MS};

/// Failures that are the worker's fault if the task succeeds elsewhere.
const SUSPICIOUS: [codes::Code; 7] = [
    codes::task::PROVER_CRASHED,
    codes::task::SANDBOX_CRASHED,
    codes::task::TIMEOUT,
    codes::task::RESULT_MISSING,
    codes::circuit::KEY_MISMATCH,
    codes::node::STORAGE,
    codes::node::DISK_FULL,
];

/// A worker's failures since its last success.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failures {
    tasks: BTreeSet<TaskId>,
    last_code: String,
    /// The length of the latest pause; 0 while the worker is healthy.
    pause_ms: Millis,
    /// The end of the pause, or the time of the last success. Earlier failures do not count.
    counts_from: Millis,
}

// === impl Failures ===

impl Failures {
    pub(crate) const fn health(&self, now: Millis) -> WorkerHealth {
        match self.pause_ms {
            0 => WorkerHealth::Healthy,
            _ if now < self.counts_from => WorkerHealth::SetAside,
            _ => WorkerHealth::OnTrial,
        }
    }

    /// Returns the code of the last failure, unless the worker is healthy.
    pub(crate) fn set_aside(&self) -> Option<String> {
        (self.pause_ms > 0).then(|| self.last_code.clone())
    }

    /// Counts a failure. Returns the pause, if one begins.
    fn count(&mut self, task: TaskId, code: &str, at: Millis, now: Millis) -> Option<Millis> {
        if at < self.counts_from {
            return None;
        }
        code.clone_into(&mut self.last_code);
        if self.pause_ms == 0 {
            self.tasks.insert(task);
            if self.tasks.len() < FAILED_TASKS_MAX {
                return None;
            }
        }
        self.pause_ms = (self.pause_ms * 2).clamp(SET_ASIDE_FIRST_MS, SET_ASIDE_MAX_MS);
        self.counts_from = now.saturating_add(self.pause_ms);
        Some(self.pause_ms)
    }

    /// Makes the worker healthy. Returns whether it was not.
    fn clear(&mut self, now: Millis) -> bool {
        let was_set_aside = self.pause_ms > 0;
        *self = Self {
            counts_from: now,
            ..Self::default()
        };
        was_set_aside
    }
}

// === impl Inner ===

impl Inner {
    /// Counts an attempt that has just failed against its worker, if the worker is to blame.
    pub(crate) fn count_failure(&self, AttemptRef { task, attempt }: AttemptRef) {
        let failed = self.failed_attempts(&task);
        let Some(failed) = failed.iter().find(|failed| failed.attempt == attempt) else {
            return;
        };
        let set_aside = self.hub.failures(&failed.worker, |it| it.set_aside());
        if code(failed) == codes::task::WORKER_FAILED || set_aside.flatten().is_some() {
            self.blame(task, failed);
        }
    }

    /// Notes that a worker completed a task, and blames the other workers that failed at it.
    pub(crate) fn count_success(&self, worker: &WorkerId, task: &TaskId, now: Millis) {
        if self.hub.failures(worker, |it| it.clear(now)) == Some(true) {
            tracing::info!(%worker, "a worker that was set aside has completed a task");
            self.consensus.changes().notify_one();
        }
        let failed = self.failed_attempts(task);
        for failed in failed.iter().filter(|failed| failed.worker != *worker) {
            self.blame(*task, failed);
        }
    }

    /// Blames a worker whose attempt made no progress, after another worker has completed the task.
    pub(crate) fn count_stall(&self, worker: &WorkerId, task: TaskId, now: Millis) {
        self.count(worker, task, codes::task::TIMEOUT.code, now);
    }

    pub(crate) fn forget_failures(&self, worker: &WorkerId) {
        let now = self.consensus.now();
        self.hub.failures(worker, |it| it.clear(now));
        self.consensus.changes().notify_one();
    }

    /// Returns a task's attempts that ended as attempts on a broken worker do.
    fn failed_attempts(&self, task: &TaskId) -> Vec<Attempt> {
        let counts = |it: &&Attempt| {
            code(it) == codes::task::WORKER_FAILED || codes::is_among(code(it), &SUSPICIOUS)
        };
        // While the leader's storage failed too, the fault was not the worker's.
        let failed_at = self.parts.upkeep().and_then(|upkeep| upkeep.fault_seen_at);
        let is_excused = |it: &Attempt| it.outage().is_some() && failed_at >= Some(it.leased_at);
        self.consensus.read(|state| {
            let attempts = state.task(task).into_iter().flat_map(|task| &task.attempts);
            attempts
                .filter(counts)
                .filter(|it| !is_excused(it))
                .cloned()
                .collect()
        })
    }

    fn blame(&self, task: TaskId, failed: &Attempt) {
        let at = failed.ended_at.unwrap_or_else(|| self.consensus.now());
        self.count(&failed.worker, task, code(failed), at);
    }

    fn count(&self, worker: &WorkerId, task: TaskId, code: &str, at: Millis) {
        let now = self.consensus.now();
        let paused = self
            .hub
            .failures(worker, |it| it.count(task, code, at, now));
        if let Some(pause_ms) = paused.flatten() {
            tracing::error!(%worker, code, pause_ms,
                "a worker keeps failing and is set aside; its log has the cause");
        }
    }
}

fn code(attempt: &Attempt) -> &str {
    attempt.problem.as_ref().map_or("", |it| it.code.as_str())
}
