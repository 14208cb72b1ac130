//! Tasks on the wire.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

#[cfg(feature = "schema")]
use super::form;
use super::{Labels, PluginRef, ProofRecord, ProvedInput, PublicInputs, TaskReceipt, Timestamp};
use crate::Problem;

/// The highest priority; the lowest is 0.
pub const PRIORITY_MAX: u8 = 9;

/// The default priority.
pub const PRIORITY_DEFAULT: u8 = 5;

/// A request for a proof: of a circuit by its id, or of a plugin's circuit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(transform = form::one_target))]
#[serde(deny_unknown_fields)]
pub struct TaskRequest {
    /// Id of the circuit. Exactly one of `circuit` and `plugin` is required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: Option<String>,
    /// The plugin: a name, name@version, or the component's digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin: Option<PluginRef>,
    /// Parameters for the plugin. Default: the plugin's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params: Option<Value>,
    /// The input.
    pub input: Value,
    /// 0 to 9. Tasks with 9 run first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(max = PRIORITY_MAX)))]
    pub priority: Option<u8>,
    /// The deadline: an unfinished task fails then. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Timestamp>,
    /// The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes
    /// in all. They are stored unencrypted.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
}

/// The state of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum TaskState {
    /// The task waits for a worker or for its circuit.
    Queued,
    /// A worker runs the task.
    Running,
    /// The proof was made and verified.
    Done,
    /// The task failed; `error` has the reason.
    Failed,
    /// A client cancelled the task.
    Cancelled,
}

/// The kind of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum TaskKind {
    /// Inspect an uploaded plugin.
    Inspect,
    /// Prepare a circuit and its keys.
    Prepare,
    /// Prove.
    Prove,
}

/// The current stage of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The task waits for a worker.
    Queue,
    /// The task waits until its circuit is prepared.
    Circuit,
    /// The component is being compiled.
    Compile,
    /// The plugin's description and circuit are being read.
    Inspect,
    /// The keys are being made.
    Keygen,
    /// The plugin is computing the witness.
    Witness,
    /// The witness is being checked.
    Check,
    /// The proof is being made.
    Prove,
    /// The proof is being verified, by another process than the one that made it.
    Verify,
    /// A stage that this version of the client does not know.
    #[serde(other)]
    Other,
}

/// The time of each stage in milliseconds, for the attempt that ended the task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Timings {
    /// From submission to the start on a worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queue: Option<f64>,
    /// Compiling the component.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compile: Option<f64>,
    /// Describing the plugin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inspect: Option<f64>,
    /// Making keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keygen: Option<f64>,
    /// Computing the witness.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub witness: Option<f64>,
    /// Checking it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<f64>,
    /// Making the proof.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prove: Option<f64>,
    /// Verifying.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify: Option<f64>,
    /// From submission to the end, with all attempts and waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<f64>,
}

/// One attempt at a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Attempt {
    /// The number of the attempt, from 1.
    pub attempt: u32,
    /// The worker.
    pub worker: String,
    /// When the worker got the task.
    pub leased_at: Timestamp,
    /// When it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Timestamp>,
    /// Why the attempt failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// A task. It never contains the input.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Task {
    /// Its id.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::TASK)))]
    pub id: String,
    /// The tenant that owns it.
    #[serde(default)]
    pub tenant: String,
    /// Its kind.
    pub kind: TaskKind,
    /// Its state.
    pub state: TaskState,
    /// Its current stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<Stage>,
    /// 0 to 9. Tasks with 9 run first.
    pub priority: u8,
    /// `name@version` of its plugin, or the component's digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin: Option<String>,
    /// Id of its circuit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: Option<String>,
    /// When it was submitted.
    pub submitted_at: Timestamp,
    /// Its deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Timestamp>,
    /// When it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finished_at: Option<Timestamp>,
    /// The newest attempts, oldest first.
    #[serde(default)]
    pub attempts: Vec<Attempt>,
    /// The time of each stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timings_ms: Option<Timings>,
    /// The processor time of the attempt that ended the task, in milliseconds, as it is billed. Missing
    /// if no worker reported it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub processor_ms: Option<u64>,
    /// Where its proof was made: `gpu` or `cpu`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// The public inputs by name. In a proof of several inputs, each name has the elements of all
    /// inputs, in order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_inputs: Option<PublicInputs>,
    /// The same values as snarkjs lists them: in decimal, and in the order of the contract. Missing in lists, and for
    /// circuits without a contract.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_signals: Option<Vec<String>>,
    /// For a proof of several inputs: one entry for each input, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub together: Vec<ProvedInput>,
    /// The proof.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof: Option<ProofRecord>,
    /// The proof's position in the log of proofs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<TaskReceipt>,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Problem>,
    /// The labels that it was submitted with.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// When it was erased. An erased task has no proof, public inputs, receipt or labels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub erased_at: Option<Timestamp>,
}

/// A page of tasks, newest first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TaskPage {
    /// The tasks. If few match the filters, a page before the last may be short or empty.
    pub tasks: Vec<Task>,
    /// The value for `before` to get the next page; missing on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

// === impl TaskState ===

impl TaskState {
    /// Every state, in the order of a task's life.
    pub const ALL: [Self; 5] = [
        Self::Queued,
        Self::Running,
        Self::Done,
        Self::Failed,
        Self::Cancelled,
    ];

    /// Returns whether the task has ended. This is final.
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Done | Self::Failed | Self::Cancelled)
    }

    /// The word on the wire.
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

impl fmt::Display for TaskState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

// === impl Stage ===

impl Stage {
    /// The word on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queue => "queue",
            Self::Circuit => "circuit",
            Self::Compile => "compile",
            Self::Inspect => "inspect",
            Self::Keygen => "keygen",
            Self::Witness => "witness",
            Self::Check => "check",
            Self::Prove => "prove",
            Self::Verify => "verify",
            Self::Other => "other",
        }
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

// === impl Timings ===

impl Timings {
    /// Converts the ledger's microseconds to the API's milliseconds.
    #[allow(
        clippy::cast_precision_loss,
        reason = "exact below 2^53 microseconds, which are 285 years"
    )]
    pub fn millis(micros: u64) -> f64 {
        micros as f64 / 1000.0
    }
}
