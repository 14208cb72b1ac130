//! The record of a task: its kind, lease, attempts and result.

use std::collections::BTreeMap;

use aureole_receipts::Salt;
use minicbor::{Decode, Decoder, Encode, decode};
use serde::de::{self, Unexpected};
use serde::{Deserialize, Deserializer, Serialize};

use crate::codec::is_default;
use crate::limits::{ATTEMPTS_MAX, RETURNS_MAX};
use crate::{
    AttemptRef, CircuitId, Completion, Digest, Idempotency, Label, Millis, Problem, Submitter,
    TaskId, TenantId, WorkerId,
};

/// Microseconds by stage.
pub type Timings = BTreeMap<Stage, u64>;

/// What a worker is asked to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum TaskKind {
    /// Inspect an uploaded component.
    #[n(0)]
    InspectPlugin {
        /// The component.
        #[n(0)]
        plugin: Digest,
    },
    /// Build a plugin's circuit for parameters, and its keys.
    #[n(1)]
    PrepareCircuit {
        /// The circuit.
        #[n(0)]
        circuit: CircuitId,
    },
    /// Prove a circuit for an input.
    #[n(2)]
    Prove {
        /// The circuit.
        #[n(0)]
        circuit: CircuitId,
        /// The sealed input, in the depot.
        #[n(1)]
        input: Digest,
    },
}

/// How urgent a task is: 0 to 9, higher first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Encode)]
#[serde(transparent)]
#[cbor(transparent)]
pub struct Priority(u8);

/// A part of the work, timed.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[serde(rename_all = "snake_case")]
#[cbor(index_only)]
pub enum Stage {
    /// From submission to the winning attempt's lease.
    #[n(0)]
    Queue,
    /// Component to machine code.
    #[n(1)]
    Compile,
    /// Describing the plugin.
    #[n(2)]
    Inspect,
    /// Making the keys.
    #[n(3)]
    Keygen,
    /// The plugin computing its witness.
    #[n(4)]
    Witness,
    /// Checking the witness row by row.
    #[n(5)]
    Check,
    /// Proving.
    #[n(6)]
    Prove,
    /// The coordinator verifying the proof.
    #[n(7)]
    Verify,
    /// The time of `Prove` once more, if a GPU has made the proof.
    #[n(8)]
    Gpu,
}

/// A task and everything that happened to it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct TaskRecord {
    /// The task's id.
    #[n(0)]
    pub id: TaskId,
    /// The work to do.
    #[n(1)]
    pub kind: TaskKind,
    /// The task's priority.
    #[cbor(n(2), skip_if = "is_default")]
    pub priority: Priority,
    /// When the task was submitted.
    #[n(3)]
    pub submitted_at: Millis,
    /// The submitter's idempotency key.
    #[n(4)]
    pub idempotency: Option<Idempotency>,
    /// The task's state.
    #[n(5)]
    pub state: TaskState,
    /// The number of the newest attempt; 0 before the first. It is the fencing token: only this
    /// attempt may end the task, or, if it is a second attempt, also the one that it was added to.
    #[cbor(n(6), skip_if = "is_default")]
    pub attempt: u32,
    /// Attempts that count against `ATTEMPTS_MAX`.
    #[cbor(n(7), skip_if = "is_default")]
    pub strikes: u32,
    /// Attempts that ended without fault of the task. They count towards `RETURNS_MAX`.
    #[cbor(n(8), skip_if = "is_default")]
    pub returns: u32,
    /// The newest attempts, oldest first, at most `ATTEMPT_RECORDS_MAX`.
    #[cbor(n(9), skip_if = "is_default")]
    pub attempts: Vec<Attempt>,
    /// Stage times of the attempt that completed.
    #[cbor(n(10), skip_if = "is_default")]
    pub timings: Timings,
    /// When the task ended.
    #[n(11)]
    pub finished_at: Option<Millis>,
    /// The tenant that owns the task and is charged for it.
    #[n(12)]
    pub tenant: TenantId,
    /// The time at which the task fails if it has not ended.
    #[n(13)]
    pub deadline: Option<Millis>,
    /// The lease of a second attempt beside the one in `state`; set only while `state` is `Leased`.
    /// The first result of either attempt ends the task.
    #[n(14)]
    pub second: Option<Lease>,
    /// The input's size in bytes; 0 for a task without an input.
    #[cbor(n(15), skip_if = "is_default")]
    pub input_bytes: u64,
    /// The proof's entry in the log of proofs. Every accepted proof has one.
    #[n(16)]
    pub accepted: Option<Accepted>,
    /// The memory that the task needs, as reported by workers that were too small for it. `None` once it has ended.
    #[n(17)]
    pub needed_bytes: Option<u64>,
    /// How many workers were lost while they ran the task. 0 once it has ended.
    #[cbor(n(18), skip_if = "is_default")]
    pub losses: u32,
    /// The billed processor time of the attempt that ended the task, if its worker reported it.
    #[n(19)]
    pub processor_ms: Option<u64>,
    /// The submitter's labels, until the task is erased.
    #[cbor(n(20), skip_if = "is_default")]
    pub labels: Vec<Label>,
    /// The credential that made the task, unless the task is erased or from before level 15.
    #[cbor(n(21), with = "minicbor::bytes")]
    pub submitter: Option<Submitter>,
}

/// An accepted proof's entry in the log of proofs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Accepted {
    /// The index of its leaf.
    #[n(0)]
    pub leaf: u64,
    /// The salt with which the leaf commits to the public inputs.
    #[n(1)]
    pub salt: Salt,
}

/// The state of a task.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum TaskState {
    /// The task waits for a worker, or for its circuit.
    #[n(0)]
    Queued {
        /// No lease before this time: back-off after a lost attempt.
        #[n(0)]
        not_before: Millis,
    },
    /// A worker runs the task.
    #[n(1)]
    Leased(#[n(0)] Lease),
    /// The task succeeded.
    #[n(2)]
    Done(#[n(0)] Completion),
    /// The task failed.
    #[n(3)]
    Failed(#[n(0)] Problem),
    /// The task's owner cancelled it.
    #[n(4)]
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
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Lease {
    /// The attempt's number.
    #[n(0)]
    pub attempt: u32,
    /// The worker that holds the lease.
    #[n(1)]
    pub worker: WorkerId,
    /// When the lease began.
    #[n(2)]
    pub leased_at: Millis,
    /// When the lease ends unless it is renewed.
    #[n(3)]
    pub expires_at: Millis,
    /// How many threads the attempt may use.
    #[n(4)]
    pub threads: u32,
    /// The worker's memory that is set aside for the attempt.
    #[n(5)]
    pub memory_bytes: u64,
    /// The tenant's charge for the attempt, in thread-milliseconds.
    #[n(6)]
    pub charge: u64,
    /// How long the attempt was without a lease, until a new leader renewed it. The tenant does not pay for that
    /// time.
    #[cbor(n(7), skip_if = "is_default")]
    pub gap_ms: Millis,
}

/// A worker that is kept free until a task fits it.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Reservation {
    /// The queued task.
    #[n(0)]
    pub task: TaskId,
    /// The worker.
    #[n(1)]
    pub worker: WorkerId,
}

/// One attempt at a task.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Attempt {
    /// The attempt's number, from 1.
    #[n(0)]
    pub attempt: u32,
    /// The worker that held the lease.
    #[n(1)]
    pub worker: WorkerId,
    /// When the attempt was leased.
    #[n(2)]
    pub leased_at: Millis,
    /// When the attempt ended.
    #[n(3)]
    pub ended_at: Option<Millis>,
    /// Why the attempt ended without a result.
    #[n(4)]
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

impl<C> Decode<'_, C> for Priority {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Self, decode::Error> {
        Self::new(decoder.u8()?).ok_or_else(|| decode::Error::message("a priority must be 0 to 9"))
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

    pub(crate) fn lease_mut(&mut self, attempt: u32) -> Option<&mut Lease> {
        let first = match &mut self.state {
            TaskState::Leased(lease) => Some(lease),
            _ => None,
        };
        let mut leases = first.into_iter().chain(&mut self.second);
        leases.find(|lease| lease.attempt == attempt)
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
        needed_bytes: None,
        losses: 0,
        processor_ms: None,
        labels: Vec::new(),
        submitter: None,
    }
}
