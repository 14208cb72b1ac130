//! Workers.

use aureole_api::rest::WorkerList;
use aureole_ledger::WorkerId;
use serde::{Deserialize, Serialize};

use crate::{Roles, Verb, caller::ADMINS};

/// Lists the workers that are joined or in quarantine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListWorkers;

/// Ends a worker's quarantine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrustWorker {
    /// The worker.
    pub worker: WorkerId,
}

impl Verb for ListWorkers {
    type Answer = WorkerList;
    const NAME: &'static str = "workers";
    const ROLES: Roles = ADMINS;
}

impl Verb for TrustWorker {
    type Answer = WorkerList;
    const NAME: &'static str = "trust_worker";
    const ROLES: Roles = ADMINS;
}
