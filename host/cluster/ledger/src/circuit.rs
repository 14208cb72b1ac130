//! The record of a circuit: a plugin with parameters, and the result of its preparation.

use serde::{Deserialize, Serialize};

use crate::{CircuitId, Digest, Measured, Millis, Problem, TaskId, TenantId};

/// A plugin together with parameters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CircuitRecord {
    /// Computed from `plugin` and `params`.
    pub id: CircuitId,
    /// The plugin, by its component.
    pub plugin: Digest,
    /// The parameters as canonical JSON, in the depot.
    pub params: Digest,
    /// The preparation; absent when the plugin's inspection made the circuit.
    pub task: Option<TaskId>,
    /// When the circuit was first registered.
    pub registered_at: Millis,
    /// The circuit's state.
    pub state: CircuitState,
    /// The measured time and memory of the circuit's proofs in this cluster.
    pub measured: Measured,
    /// The tenant that registered it. It counts for this tenant's limit.
    pub tenant: TenantId,
}

/// The state of a circuit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CircuitState {
    /// Its preparation is queued or running; tasks wait for it.
    Preparing,
    /// It can be proved.
    Ready(CircuitFacts),
    /// It cannot be built. Registering it again prepares it again.
    Rejected(Problem),
}

/// What the preparation of a circuit found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CircuitFacts {
    /// The circuit's canonical bytes, in the depot.
    pub circuit_digest: Digest,
    /// Identity of its verifying key.
    pub key_digest: Digest,
    /// The report as JSON, in the depot.
    pub report: Digest,
    /// The circuit has 2^k rows.
    pub k: u32,
    /// The length of a proof in bytes, which is the same for all proofs of the circuit.
    pub proof_bytes: u32,
    /// Memory for one proof with its parameters and keys, predicted from the shape: an upper bound.
    /// 0 if unknown.
    pub memory_bytes: u64,
    /// The number of terms in all multiexponentiations of one proof, predicted from the shape. The
    /// time of a proof is proportional to it. 0 if unknown.
    pub work: u64,
}
