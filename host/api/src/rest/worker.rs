//! Workers on the wire.

use serde::{Deserialize, Serialize};

use super::Timestamp;

/// A worker that is connected, was lost in the last hour, or has delivered invalid proofs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct WorkerInfo {
    /// Its name.
    pub name: String,
    /// Whether it is connected.
    pub joined: bool,
    /// The number of tasks that it runs at the same time, while it is connected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<u32>,
    /// The number of cores that it uses, while it is connected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cores: Option<u32>,
    /// Whether it is draining: it finishes its tasks and accepts no more.
    pub draining: bool,
    /// The number of its running attempts.
    #[serde(default)]
    pub leases: u64,
    /// The number of circuits whose keys it has in memory.
    #[serde(default)]
    pub warm: u64,
    /// The number of its invalid proofs.
    pub invalid_proofs: u32,
    /// When it was put into quarantine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quarantined_at: Option<Timestamp>,
    /// The backends that it proves with, while it is connected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backends: Vec<String>,
    /// The largest k of a circuit that it accepts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub k_max: Option<u32>,
    /// The largest k of the ceremony's parameters that it gets for proofs on Ethereum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceremony_k: Option<u32>,
    /// The memory of its provers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_bytes: Option<u64>,
    /// The version of its program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The code of its last failure, from when it is set aside until it completes a task again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_aside: Option<String>,
    /// Its GPUs that have passed their test.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gpus: Vec<Gpu>,
    /// When it vanished without draining. A new leader does not know that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_at: Option<Timestamp>,
}

/// One GPU of a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Gpu {
    /// The card's model.
    pub name: String,
    /// Its free memory when the worker started.
    pub memory_bytes: u64,
}

/// The workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct WorkerList {
    /// The workers by name.
    pub workers: Vec<WorkerInfo>,
}
