//! Workers on the wire.

use serde::{Deserialize, Serialize};

use super::Timestamp;

/// A worker that is connected or has delivered invalid proofs.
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
}

/// The workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct WorkerList {
    /// The workers by name.
    pub workers: Vec<WorkerInfo>,
}
