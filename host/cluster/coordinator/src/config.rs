//! The configuration of a coordinator.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use aureole_ledger::{Ceiling, Millis, TenantId};
use aureole_telemetry::LeaderMeters;

/// The configuration of a coordinator.
#[derive(Clone, Debug)]
pub struct Config {
    /// Its place in the Raft group.
    pub consensus: aureole_consensus::Config,
    /// How long a lease lasts without a heartbeat. Default 10 s.
    pub lease: Duration,
    /// The number of workers that may be lost during one task before it fails. Default 5.
    pub losses_max: u32,
    /// The limits of each proof, for the tenants that have any. Default: none.
    pub ceilings: BTreeMap<TenantId, Ceiling>,
    /// The planner's longest sleep. It affects only deadlines, because commands and workers wake
    /// the planner at once. Default 500 ms.
    pub tick: Duration,
    /// The metrics that are updated while this member leads. Default: none.
    pub meters: LeaderMeters,
}

impl Config {
    /// Returns the defaults for a member that keeps its data in a folder.
    pub fn new(node_id: u64, dir: impl Into<PathBuf>) -> Self {
        Self {
            consensus: aureole_consensus::Config::new(node_id, dir),
            lease: Duration::from_secs(10),
            losses_max: aureole_ledger::limits::LOSSES_DEFAULT,
            ceilings: BTreeMap::new(),
            tick: Duration::from_millis(500),
            meters: LeaderMeters::default(),
        }
    }

    pub(crate) fn ceiling(&self, tenant: &TenantId) -> Ceiling {
        self.ceilings.get(tenant).copied().unwrap_or_default()
    }

    /// Returns the lease in the ledger's unit.
    pub(crate) fn lease_ms(&self) -> Millis {
        Millis::try_from(self.lease.as_millis()).unwrap_or(Millis::MAX)
    }
}
