//! The queued work in numbers: by tenant and priority, and as time.
//!
//! It reads one entry for each kind of queued work, not one for each task.

use std::collections::BTreeMap;

use crate::state::Lane;
use crate::{CircuitId, Digest, Millis, Priority, State, TaskKind, TenantId};

/// A summary of the queued work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// The queued tasks by tenant and priority, in that order. Empty queues are left out.
    pub depths: Vec<QueueDepth>,
    /// The time that one worker would need for each tenant's queued tasks, in milliseconds.
    pub work_ms: BTreeMap<TenantId, u64>,
}

/// The queued tasks of a tenant with one priority. Includes tasks in back-off, but not tasks that
/// wait for their circuit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueDepth {
    /// The tenant that owns the tasks.
    pub tenant: TenantId,
    /// The tasks' priority.
    pub priority: Priority,
    /// The number of tasks.
    pub tasks: u64,
    /// When the oldest task was submitted.
    pub oldest_at: Millis,
}

// === impl State ===

impl State {
    /// Returns the queued work. Times are the planner's estimates for attempts with `threads`
    /// threads and a warm circuit.
    pub fn backlog(&self, threads: u32) -> Backlog {
        let depths = self
            .depths()
            .map(|(tenant, priority, tasks, oldest_at)| QueueDepth {
                tenant: tenant.clone(),
                priority,
                tasks,
                oldest_at,
            });
        let mut work_ms = BTreeMap::<TenantId, u64>::new();
        let mut add = |tenant: &TenantId, kind: &TaskKind, tasks: u64| {
            let each = self.estimate(kind, threads, true).duration_ms;
            let work = work_ms.entry(tenant.clone()).or_default();
            *work = work.saturating_add(each.saturating_mul(tasks));
        };
        for (tenant, queue) in self.queues() {
            for (lane, tasks) in queue.sizes() {
                add(tenant, &kind_of(lane), tasks);
            }
        }
        // Tasks in back-off will run too. They are few, so they are read one by one.
        for key in self.due(Millis::MAX) {
            if let Some(task) = self.task(&key.task) {
                add(&task.tenant, &task.kind, 1);
            }
        }
        Backlog {
            depths: depths.collect(),
            work_ms,
        }
    }
}

/// Returns a placeholder task kind for a lane. An estimate needs only the kind and the circuit.
const fn kind_of(lane: Lane) -> TaskKind {
    let nothing = Digest::from_bytes([0; 32]);
    match lane {
        Lane::Inspection => TaskKind::InspectPlugin { plugin: nothing },
        Lane::Preparation => TaskKind::PrepareCircuit {
            circuit: CircuitId::from_bytes([0; 16]),
        },
        Lane::Proof(circuit) => TaskKind::Prove {
            circuit,
            input: nothing,
        },
    }
}
