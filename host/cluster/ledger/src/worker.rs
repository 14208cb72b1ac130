//! What the leader knows of a worker. It is not replicated: each worker reports it when it joins.

use std::collections::BTreeSet;

use crate::{Digest, WorkerId};

/// A worker as the leader sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerView {
    /// The worker's name.
    pub id: WorkerId,
    /// The number of attempts that the worker runs at a time.
    pub slots: u32,
    /// The cores that the worker may use. 0 means unknown, and counts as one core for each slot.
    pub cores: u32,
    /// The memory that the worker may use. 0 means unknown, and then every task fits.
    pub memory_bytes: u64,
    /// Digests of the circuits whose keys the worker has in memory.
    pub warm: BTreeSet<Digest>,
    /// Whether the worker is draining and takes no further assignments.
    pub draining: bool,
    /// The proof systems that the worker supports. An empty set means unknown, and counts as all.
    pub backends: BTreeSet<String>,
    /// The largest k of a circuit that the worker accepts. 0 means unknown, and counts as any.
    pub k_max: u32,
    /// The version of the worker's program. Empty if the worker is too old to report it.
    pub version: String,
    /// Whether the worker's attempts keep failing.
    pub health: WorkerHealth,
    /// Its GPUs that have passed their test.
    pub gpus: Vec<WorkerGpu>,
}

/// One GPU of a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerGpu {
    /// The card's model.
    pub name: String,
    /// Its free memory when the worker started.
    pub memory_bytes: u64,
    /// The smallest k that the worker proves on it.
    pub k_min: u32,
}

/// Whether a worker's attempts keep failing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WorkerHealth {
    /// The worker gets tasks as usual.
    #[default]
    Healthy,
    /// The worker failed several tasks in a row, and gets none for a while.
    SetAside,
    /// The worker was set aside, and gets one task at a time until one succeeds.
    OnTrial,
}

// === impl WorkerView ===

impl WorkerView {
    /// Makes a view of a worker of which only the slots are known.
    pub fn with_slots(id: WorkerId, slots: u32) -> Self {
        Self {
            id,
            slots,
            cores: 0,
            memory_bytes: 0,
            warm: BTreeSet::new(),
            draining: false,
            backends: BTreeSet::new(),
            k_max: 0,
            version: String::new(),
            health: WorkerHealth::Healthy,
            gpus: Vec::new(),
        }
    }

    pub(crate) fn cores(&self) -> u64 {
        u64::from(if self.cores == 0 {
            self.slots
        } else {
            self.cores
        })
    }

    /// Says whether the worker accepts tasks now, unless it is in quarantine.
    pub(crate) fn takes_tasks(&self) -> bool {
        !self.draining && self.health != WorkerHealth::SetAside
    }
}
