//! Counts the finished tasks of a run: their ends, their waits, and each tenant's share.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::ensure;
use aureole_ledger::{TaskRecord, TaskState};
use serde_json::{Value, json};

use super::{BUSY, QUIET};
use crate::hundredths;

/// Measured times.
#[derive(Default)]
pub(super) struct Times(Vec<Duration>);

/// The counts of a run.
#[derive(Default)]
pub(super) struct Tally {
    /// The busy tenants' tasks.
    submitted: u32,
    done: u32,
    failed: u32,
    /// Attempts that ended without a proof, by their problem's code.
    spoiled: BTreeMap<String, u32>,
    /// Each busy tenant's finished tasks, while all of them have a queue.
    shares: BTreeMap<String, u32>,
    quiet_waits: Times,
    leaders: BTreeSet<u64>,
    pub(super) peak_bytes: u64,
}

// === impl Times ===

impl Times {
    pub(super) fn add(&mut self, time: Duration) {
        self.0.push(time);
    }

    /// The count, and percentiles in milliseconds.
    pub(super) fn figures(&mut self) -> Value {
        self.0.sort_unstable();
        let at = |percent: usize| {
            let time = self.0.get(self.0.len().saturating_sub(1) * percent / 100);
            time.map(|time| hundredths(time.as_secs_f64() * 1e3))
        };
        json!({"count": self.0.len(), "p50": at(50), "p99": at(99), "max": at(100)})
    }
}

// === impl Tally ===

impl Tally {
    pub(super) fn new(submitted: u32) -> Self {
        Self {
            submitted,
            ..Self::default()
        }
    }

    pub(super) const fn done(&self) -> u32 {
        self.done
    }

    pub(super) const fn is_complete(&self) -> bool {
        self.done + self.failed >= self.submitted
    }

    /// Notes the current leader and the memory of the members' process.
    pub(super) fn see(&mut self, leader: u64, resident_bytes: u64) {
        self.leaders.insert(leader);
        self.peak_bytes = self.peak_bytes.max(resident_bytes);
    }

    /// Counts a finished task. Returns false if none of the bench's tenants submitted it.
    pub(super) fn count(&mut self, task: &TaskRecord) -> bool {
        let tenant = task.tenant.as_str();
        if tenant == QUIET {
            if let Some(first) = task.attempts.first() {
                let waited = first.leased_at.saturating_sub(task.submitted_at);
                self.quiet_waits.add(Duration::from_millis(waited));
            }
            return true;
        }
        if !BUSY.iter().any(|(name, _)| *name == tenant) {
            return false;
        }
        match task.state {
            TaskState::Done(_) => self.done += 1,
            _ => self.failed += 1,
        }
        for problem in task.attempts.iter().filter_map(|it| it.problem.as_ref()) {
            *self.spoiled.entry(problem.code.clone()).or_default() += 1;
        }
        // The heaviest tenant's queue is empty when half of all tasks are leased.
        if self.done <= self.submitted / 5 * 2 {
            *self.shares.entry(tenant.to_owned()).or_default() += 1;
        }
        true
    }

    pub(super) fn figures(&mut self) -> Value {
        let counted = f64::from(self.shares.values().sum::<u32>());
        let weights = f64::from(BUSY.iter().map(|(_, weight)| weight).sum::<u32>());
        let shares = BUSY.map(|(name, weight)| {
            let got = f64::from(self.shares.get(name).copied().unwrap_or(0));
            json!({
                "due_percent": hundredths(100.0 * f64::from(weight) / weights),
                "got_percent": hundredths(100.0 * got / counted),
            })
        });
        json!({
            "submitted": self.submitted,
            "done": self.done,
            "failed": self.failed,
            "spoiled_attempts": self.spoiled,
            "shares": shares,
            "quiet_tenant_to_lease_ms": self.quiet_waits.figures(),
            "leaders": self.leaders.len(),
        })
    }

    /// Fails if a task ended without a proof.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        ensure!(self.failed == 0, "{} tasks failed", self.failed);
        Ok(())
    }
}
