//! A snapshot of the values that the metrics page is rendered from.

use std::collections::BTreeMap;

use aureole_coordinator::blobs::Upkeep;
use aureole_coordinator::{ClusterStatus, DiskUse, SlowPart};
use aureole_ledger::{Backlog, Millis, TenantId, Usage};
use aureole_store::{RequestCounts, Space};

/// All values of one scrape.
#[derive(Clone, Debug, Default)]
pub(super) struct Facts {
    /// When the process started, in seconds since 1970.
    pub(super) started_at: u64,
    pub(super) roles: String,
    /// When its certificate expires, in seconds since 1970.
    pub(super) certificate_ends: Option<u64>,
    pub(super) slow: Vec<SlowPart>,
    pub(super) member: Option<MemberFacts>,
    pub(super) worker: Option<WorkerFacts>,
    /// Each health check, and whether it passes.
    pub(super) checks: Vec<(String, bool)>,
    pub(super) ready: Option<bool>,
}

/// A coordinator's own values, and the cluster's if it is the leader.
#[derive(Clone, Debug)]
pub(super) struct MemberFacts {
    pub(super) standing: ClusterStatus,
    /// The difference between this machine's clock and the cluster's time.
    pub(super) clock_off_ms: Millis,
    pub(super) disk_use: DiskUse,
    pub(super) space: Option<Space>,
    /// Leaves on this member's disk.
    pub(super) leaves: u64,
    /// Counts of missing, fetched and corrupt blobs.
    pub(super) upkeep: Upkeep,
    /// Requests to the object store, by operation.
    pub(super) store: BTreeMap<&'static str, RequestCounts>,
    pub(super) leader: Option<LeaderFacts>,
}

/// Cluster-wide values. Only the leader reports them, so that they are not counted twice.
#[derive(Clone, Debug, Default)]
pub(super) struct LeaderFacts {
    pub(super) now: Millis,
    pub(super) backlog: Backlog,
    /// Tasks that wait for their circuit.
    pub(super) waiting: u64,
    pub(super) running: u64,
    /// Tasks that are queued, running or waiting.
    pub(super) unfinished: u64,
    pub(super) leases: u64,
    /// Joined workers that hold a lease.
    pub(super) busy_workers: u64,
    pub(super) archive: ArchiveFacts,
    /// Accepted proofs in the log.
    pub(super) receipts: u64,
    pub(super) workers: Vec<JoinedWorker>,
    /// Settled usage only, because counters must never decrease.
    pub(super) tenants: BTreeMap<TenantId, Usage>,
}

/// Finished tasks that wait to be archived.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ArchiveFacts {
    /// Finished tasks that the ledger still has.
    pub(super) waiting: u64,
    pub(super) waiting_max: u64,
    /// How long the oldest of them is overdue.
    pub(super) lag_ms: Millis,
}

/// A worker that is joined.
#[derive(Clone, Debug)]
pub(super) struct JoinedWorker {
    pub(super) name: String,
    pub(super) slots: u32,
    /// Whether it is given tasks.
    pub(super) available: bool,
    pub(super) draining: bool,
    pub(super) quarantined: bool,
    pub(super) set_aside: bool,
}

/// A worker's own values.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct WorkerFacts {
    pub(super) joined: bool,
    pub(super) slots: u32,
    pub(super) running: u64,
    pub(super) warm_keys: u64,
    pub(super) key_bytes: u64,
    /// Compiled code on disk.
    pub(super) code_bytes: u64,
    /// Blobs cached on disk. A worker in a coordinator's process has no such cache.
    pub(super) blob_bytes: Option<u64>,
}
