//! The record of a task: its kind, lease, attempts and result.

use std::collections::BTreeMap;

use aureole_receipts::Salt;
use serde::de::{self, Unexpected};
use serde::{Deserialize, Deserializer, Serialize};

use crate::limits::{ATTEMPTS_MAX, RETURNS_MAX};
use crate::{
    AttemptRef, CircuitId, Completion, Digest, Idempotency, Millis, Problem, TaskId, TenantId,
    WorkerId,
};

/// Microseconds by stage.
pub type Timings = BTreeMap<Stage, u64>;

/// What a worker is asked to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskKind {
    /// Inspect an uploaded component.
    InspectPlugin {
        /// The component.
        plugin: Digest,
    },
    /// Build a plugin's circuit for parameters, and its keys.
    PrepareCircuit {
        /// The circuit.
        circuit: CircuitId,
    },
    /// Prove a circuit for an input.
    Prove {
        /// The circuit.
        circuit: CircuitId,
        /// The sealed input, in the depot.
        input: Digest,
    },
}

/// How urgent a task is: 0 to 9, higher first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(transparent)]
pub struct Priority(u8);

/// A part of the work, timed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// From submission to the winning attempt's lease.
    Queue,
    /// Component to machine code.
    Compile,
    /// Describing the plugin.
    Inspect,
    /// Making the keys.
    Keygen,
    /// The plugin computing its witness.
    Witness,
    /// Checking the witness row by row.
    Check,
    /// Proving.
    Prove,
    /// The coordinator verifying the proof.
    Verify,
    /// The time of `Prove` once more, if a GPU has made the proof.
    Gpu,
}

/// A task and everything that happened to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskRecord {
    /// The task's id.
    pub id: TaskId,
    /// The work to do.
    pub kind: TaskKind,
    /// The task's priority.
    pub priority: Priority,
    /// When the task was submitted.
    pub submitted_at: Millis,
    /// The submitter's idempotency key.
    pub idempotency: Option<Idempotency>,
    /// The task's state.
    pub state: TaskState,
    /// The number of the newest attempt; 0 before the first. It is the fencing token: only this
    /// attempt may end the task, or, if it is a second attempt, also the one that it was added to.
    pub attempt: u32,
    /// Attempts that count against `ATTEMPTS_MAX`.
    pub strikes: u32,
    /// Attempts that ended without fault of the task. They count towards `RETURNS_MAX`.
    pub returns: u32,
    /// The newest attempts, oldest first, at most `ATTEMPT_RECORDS_MAX`.
    pub attempts: Vec<Attempt>,
    /// Stage times of the attempt that completed.
    pub timings: Timings,
    /// When the task ended.
    pub finished_at: Option<Millis>,
    /// The tenant that owns the task and is charged for it.
    pub tenant: TenantId,
    /// The time at which the task fails if it has not ended.
    pub deadline: Option<Millis>,
    /// The lease of a second attempt beside the one in `state`; set only while `state` is `Leased`.
    /// The first result of either attempt ends the task.
    pub second: Option<Lease>,
    /// The input's size in bytes; 0 for a task without an input.
    pub input_bytes: u64,
    /// The proof's entry in the log of proofs. Every accepted proof has one.
    pub accepted: Option<Accepted>,
}

/// An accepted proof's entry in the log of proofs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accepted {
    /// The index of its leaf.
    pub leaf: u64,
    /// The salt with which the leaf commits to the public inputs.
    pub salt: Salt,
}

/// The state of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskState {
    /// The task waits for a worker, or for its circuit.
    Queued {
        /// No lease before this time: back-off after a lost attempt.
        not_before: Millis,
    },
    /// A worker runs the task.
    Leased(Lease),
    /// The task succeeded.
    Done(Completion),
    /// The task failed.
    Failed(Problem),
    /// The task's owner cancelled it.
    Cancelled,
}

/// A task's state without its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TaskPhase {
    /// Waiting.
    Queued,
    /// With a worker.
    Running,
    /// Succeeded.
    Done,
    /// Failed.
    Failed,
    /// Cancelled by its owner.
    Cancelled,
}

/// A worker's right to end an attempt, until a deadline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The attempt's number.
    pub attempt: u32,
    /// The worker that holds the lease.
    pub worker: WorkerId,
    /// When the lease began.
    pub leased_at: Millis,
    /// When the lease ends unless it is renewed.
    pub expires_at: Millis,
    /// How many threads the attempt may use.
    pub threads: u32,
    /// The worker's memory that is set aside for the attempt.
    pub memory_bytes: u64,
    /// The tenant's charge for the attempt, in thread-milliseconds.
    pub charge: u64,
}

/// A worker that is kept free until a task fits it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservation {
    /// The queued task.
    pub task: TaskId,
    /// The worker.
    pub worker: WorkerId,
}

/// One attempt at a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// The attempt's number, from 1.
    pub attempt: u32,
    /// The worker that held the lease.
    pub worker: WorkerId,
    /// When the attempt was leased.
    pub leased_at: Millis,
    /// When the attempt ended.
    pub ended_at: Option<Millis>,
    /// Why the attempt ended without a result.
    pub problem: Option<Problem>,
}

// === impl TaskKind ===

impl TaskKind {
    /// Returns the circuit that the task prepares or proves.
    pub const fn circuit(&self) -> Option<CircuitId> {
        match self {
            Self::PrepareCircuit { circuit } | Self::Prove { circuit, .. } => Some(*circuit),
            Self::InspectPlugin { .. } => None,
        }
    }
}

// === impl Priority ===

impl Priority {
    /// The lowest.
    pub const LOWEST: Self = Self(0);
    /// The priority of a submission that names none.
    pub const DEFAULT: Self = Self(5);
    /// The highest.
    pub const HIGHEST: Self = Self(9);

    /// Checks a number: `None` above 9.
    pub const fn new(level: u8) -> Option<Self> {
        if level <= Self::HIGHEST.0 {
            Some(Self(level))
        } else {
            None
        }
    }

    /// Returns the number, 0 to 9.
    pub const fn level(self) -> u8 {
        self.0
    }
}

impl Default for Priority {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl<'de> Deserialize<'de> for Priority {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let level = u8::deserialize(deserializer)?;
        let found = Unexpected::Unsigned(level.into());
        Self::new(level).ok_or_else(|| de::Error::invalid_value(found, &"a priority of 0 to 9"))
    }
}

// === impl Stage ===

impl Stage {
    /// Returns the stage's name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queue => "queue",
            Self::Compile => "compile",
            Self::Inspect => "inspect",
            Self::Keygen => "keygen",
            Self::Witness => "witness",
            Self::Check => "check",
            Self::Prove => "prove",
            Self::Verify => "verify",
            Self::Gpu => "gpu",
        }
    }
}

// === impl TaskRecord ===

impl TaskRecord {
    /// Returns the task's state without its details.
    pub const fn phase(&self) -> TaskPhase {
        match self.state {
            TaskState::Queued { .. } => TaskPhase::Queued,
            TaskState::Leased(_) => TaskPhase::Running,
            TaskState::Done(_) => TaskPhase::Done,
            TaskState::Failed(_) => TaskPhase::Failed,
            TaskState::Cancelled => TaskPhase::Cancelled,
        }
    }

    /// Says whether the task has ended, which is final.
    pub const fn is_finished(&self) -> bool {
        matches!(
            self.phase(),
            TaskPhase::Done | TaskPhase::Failed | TaskPhase::Cancelled
        )
    }

    /// Returns the leases, while workers have the task: the first attempt's and the second's.
    pub fn leases(&self) -> impl Iterator<Item = &Lease> {
        self.lease().into_iter().chain(&self.second)
    }

    /// Returns the lease of an attempt, while it runs.
    pub fn lease_of(&self, attempt: u32) -> Option<&Lease> {
        self.leases().find(|lease| lease.attempt == attempt)
    }

    /// Returns the attempts that run.
    pub fn running(&self) -> Vec<AttemptRef> {
        let of = |lease: &Lease| AttemptRef {
            task: self.id,
            attempt: lease.attempt,
        };
        self.leases().map(of).collect()
    }

    /// Says whether a running task may have a second attempt. Losing one of the two must leave it
    /// within its budget, so that no attempt is cut off by the loss of the other.
    pub(crate) const fn may_be_doubled(&self) -> bool {
        matches!(self.kind, TaskKind::Prove { .. })
            && matches!(self.state, TaskState::Leased(_))
            && self.second.is_none()
            && self.strikes + 1 < ATTEMPTS_MAX
            && self.returns + 1 < RETURNS_MAX
    }

    /// Returns the lease, while a worker has the task; the first attempt's when there are two.
    pub const fn lease(&self) -> Option<&Lease> {
        match &self.state {
            TaskState::Leased(lease) => Some(lease),
            _ => None,
        }
    }

    /// Returns why the task failed.
    pub const fn problem(&self) -> Option<&Problem> {
        match &self.state {
            TaskState::Failed(problem) => Some(problem),
            _ => None,
        }
    }

    /// Returns the result of a successful task.
    pub const fn completion(&self) -> Option<&Completion> {
        match &self.state {
            TaskState::Done(completion) => Some(completion),
            _ => None,
        }
    }
}

// === impl TaskPhase ===

impl TaskPhase {
    /// Returns the phase's name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Running => "running",
            Self::Done => "done",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
        }
    }
}

/// Makes the record of a task that was just submitted.
pub(crate) const fn new_task(
    id: TaskId,
    kind: TaskKind,
    tenant: TenantId,
    now: Millis,
) -> TaskRecord {
    TaskRecord {
        id,
        kind,
        priority: Priority::DEFAULT,
        submitted_at: now,
        idempotency: None,
        state: TaskState::Queued { not_before: 0 },
        attempt: 0,
        strikes: 0,
        returns: 0,
        attempts: Vec::new(),
        timings: Timings::new(),
        finished_at: None,
        tenant,
        deadline: None,
        second: None,
        input_bytes: 0,
        accepted: None,
    }
}
