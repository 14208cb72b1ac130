//! The record of a circuit: a plugin with parameters, and the result of its preparation.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::codec::is_default;
use crate::commands::OfferKey;
use crate::state::Evictable;
use crate::{CircuitId, Digest, Measured, Millis, Problem, TaskId, TenantId};

/// A plugin together with parameters.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CircuitRecord {
    /// Computed from `plugin` and `params`.
    #[n(0)]
    pub id: CircuitId,
    /// The plugin, by its component.
    #[n(1)]
    pub plugin: Digest,
    /// The parameters as canonical JSON, in the depot.
    #[n(2)]
    pub params: Digest,
    /// The preparation; absent when the plugin's inspection made the circuit.
    #[n(3)]
    pub task: Option<TaskId>,
    /// When the circuit was first registered.
    #[n(4)]
    pub registered_at: Millis,
    /// The circuit's state.
    #[n(5)]
    pub state: CircuitState,
    /// The measured time and memory of the circuit's proofs in this cluster.
    #[n(6)]
    pub measured: Measured,
    /// The tenant that registered it. It counts for this tenant's limit.
    #[n(7)]
    pub tenant: TenantId,
    /// Set while the ledger may forget the circuit.
    #[n(8)]
    pub(crate) evictable: Option<Evictable>,
    /// Its unconfirmed key, while it is being prepared.
    #[n(9)]
    pub(crate) offer: Option<Box<OfferKey>>,
    /// The tenants that have a stored proof of the circuit, or that owned it at a second retirement. They may read it
    /// without seeing its plugin.
    #[cbor(n(10), skip_if = "is_default")]
    pub(crate) readers: BTreeSet<TenantId>,
}

/// The state of a circuit.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum CircuitState {
    /// Its preparation is queued or running; tasks wait for it.
    #[n(0)]
    Preparing,
    /// It can be proved.
    #[n(1)]
    Ready(#[n(0)] CircuitFacts),
    /// It cannot be built. Registering it again prepares it again.
    #[n(2)]
    Rejected(#[n(0)] Problem),
}

/// What the preparation of a circuit found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct CircuitFacts {
    /// The circuit's canonical bytes, in the depot.
    #[n(0)]
    pub circuit_digest: Digest,
    /// Identity of its verifying key.
    #[n(1)]
    pub key_digest: Digest,
    /// The report as JSON, in the depot.
    #[n(2)]
    pub report: Digest,
    /// The circuit has 2^k rows.
    #[n(3)]
    pub k: u32,
    /// The length of a proof in bytes, which is the same for all proofs of the circuit.
    #[n(4)]
    pub proof_bytes: u32,
    /// Memory for one proof with its parameters and keys, predicted from the shape: an upper bound.
    /// 0 if unknown.
    #[n(5)]
    pub memory_bytes: u64,
    /// The number of terms in all multiexponentiations of one proof, predicted from the shape. The
    /// time of a proof is proportional to it. 0 if unknown.
    #[n(6)]
    pub work: u64,
}

// === impl CircuitRecord ===

impl CircuitRecord {
    /// Makes the record of a circuit that waits for its preparation. It keeps what the `earlier` record of the same
    /// circuit knows of its readers, its offer and its eviction.
    pub(crate) fn renewing(
        earlier: Option<&Self>,
        (plugin, params): (Digest, Digest),
        tenant: TenantId,
        registered_at: Millis,
    ) -> Self {
        let id = CircuitId::of(&plugin, &params);
        debug_assert!(earlier.is_none_or(|earlier| earlier.id == id));
        Self {
            id,
            plugin,
            params,
            task: None,
            registered_at,
            state: CircuitState::Preparing,
            measured: Measured::default(),
            tenant,
            evictable: earlier.and_then(|earlier| earlier.evictable),
            offer: earlier.and_then(|earlier| earlier.offer.clone()),
            readers: earlier
                .map(|earlier| earlier.readers.clone())
                .unwrap_or_default(),
        }
    }

    /// Says whether the circuit's proofs may run: it is ready, or has an unconfirmed key.
    pub(crate) const fn is_provable(&self) -> bool {
        matches!(self.state, CircuitState::Ready(_)) || self.offer.is_some()
    }
}
