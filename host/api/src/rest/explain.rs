//! Why a task waits, on the wire.

use serde::{Deserialize, Serialize};

#[cfg(feature = "schema")]
use super::form;
use super::{Stage, TaskState, Timestamp};
use crate::Problem;

/// The state of a task, and what it waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Explanation {
    /// The task.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::TASK)))]
    pub task: String,
    /// Its state.
    pub state: TaskState,
    /// What it waits for.
    pub wait: Wait,
    /// The explanation in one sentence.
    pub summary: String,
    /// The tenant that owns it.
    pub tenant: String,
    /// The tenant's weight. The default is 100.
    pub weight: u32,
    /// The tenant's number of running attempts.
    pub tenant_running: u64,
    /// The number of tasks that will start before this one, if it can start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ahead: Option<u64>,
    /// Whether there are more than `ahead`, because counting has a limit.
    #[serde(default)]
    pub ahead_is_more: bool,
    /// The total number of queued tasks.
    pub queued: u64,
    /// The estimated cost of an attempt.
    pub estimate: Estimate,
    /// The estimated time until it starts, in milliseconds. Missing if it cannot be estimated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starts_in_ms: Option<u64>,
    /// The estimated time until it is done, in milliseconds. Missing if it cannot be estimated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_in_ms: Option<u64>,
    /// Its deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Timestamp>,
}

/// What a task waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Wait {
    /// Nothing: it has ended.
    Ended,
    /// The result: a worker runs the task.
    Result,
    /// The preparation of its circuit.
    Circuit,
    /// The pause after a lost attempt.
    BackOff,
    /// A worker: none is connected, or no connected one can run the task.
    Worker,
    /// A worker with more memory than the connected ones.
    LargerWorker,
    /// Memory that other tasks use at the moment.
    Memory,
    /// A slot: all are in use.
    Slot,
    /// Other tasks that come first.
    Turn,
    /// Nothing: it starts at once.
    Nothing,
    /// A reason that this version of the client does not know.
    #[serde(other)]
    Other,
}

/// The estimated cost of an attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Estimate {
    /// The expected time.
    pub duration_ms: u64,
    /// The reserved memory.
    pub memory_bytes: u64,
    /// The number of threads.
    pub threads: u32,
    /// The basis of the estimate, such as `measured 12 times here` or `predicted from the shape`.
    pub basis: String,
}

/// The progress of a watched task, with estimates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TaskEvent {
    /// The task.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::TASK)))]
    pub task: String,
    /// Its state.
    pub state: TaskState,
    /// Its current stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<Stage>,
    /// The number of its newest attempt; 0 before the first.
    pub attempt: u32,
    /// What it waits for, in one sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// The estimated time until it starts, in milliseconds. Missing if it cannot be estimated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starts_in_ms: Option<u64>,
    /// The estimated time until it is done, in milliseconds. Missing if it cannot be estimated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_in_ms: Option<u64>,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Problem>,
}
