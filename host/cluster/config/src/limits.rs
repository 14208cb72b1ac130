//! The section `[limits]`.

use std::collections::BTreeMap;
use std::time::Duration;

use aureole_ledger::{Ceiling, TenantId};
use aureole_prover::{K_MAX, LARGE_KEY_CELLS};
use serde::{Deserialize, Serialize};

/// Limits on circuits, plugins and waits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Largest k of a circuit: 2^k rows. Memory and time double with each step.
    pub k_max: u32,
    /// Processor time that a plugin may take for one call, such as computing a witness, in milliseconds.
    pub plugin_cpu_ms: u64,
    /// After how many milliseconds a disk or a child process that does nothing counts as hanging.
    pub hang_ms: u64,
    /// A circuit whose key has so many cells is large: its keys are made once and stored.
    pub large_key_cells: u64,
    /// Lower limits on each proof of a tenant.
    pub tenants: BTreeMap<TenantId, Ceiling>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            k_max: K_MAX,
            large_key_cells: LARGE_KEY_CELLS,
            tenants: BTreeMap::new(),
            plugin_cpu_ms: 30_000,
            hang_ms: 20_000,
        }
    }
}

impl Limits {
    /// How long a part may make no progress before it counts as hung.
    pub const fn hang_timeout(&self) -> Duration {
        Duration::from_millis(self.hang_ms)
    }
}
