//! The state of the cluster on the wire: queue, tenants, workers and coordinators.

use serde::{Deserialize, Serialize};

use super::{Timestamp, WorkerInfo};

/// The maximum number of tenants in an overview.
pub const OVERVIEW_TENANTS_MAX: u32 = 100;

/// The state of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Overview {
    /// The time of this state, by the leader's clock.
    pub at: Timestamp,
    /// The coordinators.
    pub cluster: ClusterStanding,
    /// The numbers of unfinished tasks.
    pub tasks: TaskCounts,
    /// The tenants with the most unfinished tasks, largest first; at most 100.
    pub tenants: Vec<TenantLoad>,
    /// The number of tenants.
    pub tenant_count: u64,
    /// The workers that are connected, lost or in quarantine, by name.
    pub workers: Vec<WorkerInfo>,
}

/// The coordinators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ClusterStanding {
    /// Its name.
    pub name: String,
    /// The Raft term.
    pub term: u64,
    /// The id of the leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<u64>,
    /// Index of the last entry that the leader has applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<u64>,
    /// The members by id.
    pub members: Vec<ClusterMember>,
}

/// A coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ClusterMember {
    /// Its id.
    pub id: u64,
    /// Whether it is the leader.
    pub leader: bool,
    /// Whether it is a voter. A learner is not.
    pub voter: bool,
    /// The number of log entries that it lacks. Missing if the leader has no information.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag: Option<u64>,
}

/// The numbers of unfinished tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TaskCounts {
    /// Tasks that wait for a worker, or for the pause after a lost attempt.
    pub queued: u64,
    /// Tasks that wait for their circuit.
    pub waiting: u64,
    /// Running tasks.
    pub running: u64,
}

/// The load of a tenant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TenantLoad {
    /// Its name.
    pub tenant: String,
    /// Unfinished tasks.
    pub live: u64,
    /// Running attempts.
    pub running: u64,
    /// All finished proofs.
    pub proofs: u64,
    /// All failed tasks.
    pub failed: u64,
}
