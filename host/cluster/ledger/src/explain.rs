//! [`explain`] says why a task waits, and [`admit`] whether any worker can run it.
//!
//! Both use the same data in the same order as [`plan`](crate::plan), and change nothing.

use std::collections::BTreeSet;

use crate::demand::Demand;
use crate::fair::FairQueue;
use crate::limits::POSITION_MAX;
use crate::placement::{Fit, FreeWorkers, WorkerFilter, larger_worker};
use crate::plan::circuit_digest;
use crate::{
    CircuitId, CircuitState, Estimate, Lease, Millis, PluginBackends, Problem, State, TaskId,
    TaskKind, TaskPhase, TaskRecord, TaskState, TenantId, UnmetRequirement, WorkerId, WorkerView,
    codes,
};

/// A task's status, and the reason why it waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The task.
    pub task: TaskId,
    /// The task's phase.
    pub phase: TaskPhase,
    /// The tenant that is charged for the task.
    pub tenant: TenantId,
    /// The tenant's weight.
    pub weight: u32,
    /// How many attempts the tenant has running.
    pub tenant_running: u64,
    /// What the task waits for.
    pub wait: Wait,
    /// The task's position in the order of leasing, while it can be leased.
    pub position: Option<Position>,
    /// How many tasks are queued, back-offs included.
    pub queued: u64,
    /// The expected time and memory of an attempt.
    pub estimate: Estimate,
    /// The threads that the estimate assumes.
    pub threads: u32,
    /// Whether the task's worker, or the one that it would get now, has a GPU for it.
    pub has_gpu: bool,
    /// The time until the task starts; absent when it cannot be predicted, or the task is running.
    pub starts_in_ms: Option<Millis>,
    /// The time until the task ends; absent when it cannot be predicted, or the task has ended.
    pub ends_in_ms: Option<Millis>,
    /// The time at which the task fails if it has not ended.
    pub deadline: Option<Millis>,
}

/// A position in the order of leasing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// Tasks that are leased before this one.
    pub ahead: u64,
    /// False when `ahead` is only a lower bound: counting stops at `POSITION_MAX`.
    pub exact: bool,
}

/// What a task waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Nothing: the task has ended.
    Ended,
    /// The result: the task is running.
    Result {
        /// The workers that run the task.
        workers: Vec<WorkerId>,
        /// How long the first attempt has been running.
        since_ms: Millis,
    },
    /// The task's circuit, which is being prepared.
    Circuit {
        /// The circuit.
        circuit: CircuitId,
    },
    /// The end of the back-off after a lost attempt.
    BackOff {
        /// When the back-off ends.
        until: Millis,
        /// Attempts that failed or were lost.
        strikes: u32,
    },
    /// A worker: none is joined, or all are draining.
    Worker,
    /// A worker that can run the task: each joined worker lacks something.
    AbleWorker {
        /// What the workers lack.
        lacks: BTreeSet<UnmetRequirement>,
    },
    /// A larger worker than any that is joined.
    LargerWorker {
        /// The memory that the task needs.
        needed: u64,
        /// The memory of the largest worker.
        largest: u64,
    },
    /// Memory that other tasks are using on a worker.
    Memory {
        /// The worker with the most free memory.
        worker: WorkerId,
        /// The memory that the task needs.
        needed: u64,
        /// The worker's free memory.
        free: u64,
        /// Whether the worker is reserved for this task.
        reserved: bool,
    },
    /// Memory that other tasks are using on a worker's GPUs.
    GpuMemory {
        /// The worker.
        worker: WorkerId,
        /// The memory that the task needs.
        needed: u64,
        /// The free memory of its GPUs.
        free: u64,
    },
    /// A slot: all of them are taken.
    Slot {
        /// The total number of slots.
        slots: u64,
    },
    /// The task's turn, or its tenant's: other tasks are ahead of it.
    Turn,
    /// Nothing: the next plan leases the task.
    Nothing,
}

/// Says why a task waits; `None` for an unknown task.
pub fn explain(
    state: &State,
    now: Millis,
    id: &TaskId,
    workers: &[WorkerView],
    backends: &PluginBackends,
) -> Option<Explanation> {
    let task = state.task(id)?;
    let places = FreeWorkers::new(state, workers, backends, &BTreeSet::new());
    let ahead = ahead(state, now, task);
    let demand = Demand::of(state, task, now, workers, backends);
    let wait = wait(state, now, task)
        .unwrap_or_else(|| room(state, task, &demand, &places, workers, ahead.as_ref()));
    let digest = circuit_digest(state, &task.kind);
    let (threads, worker) = match (
        task.lease(),
        places.find(&demand, digest, 1, &WorkerFilter::Any),
    ) {
        (Some(lease), _) => (lease.threads, Some(lease.worker.clone())),
        (None, Fit::Now(placed)) => (placed.threads, Some(placed.worker)),
        (None, _) => (1, None),
    };
    let warm = worker
        .as_ref()
        .is_some_and(|it| is_warm(state, task, it, workers));
    let estimate = Estimate {
        memory: demand.memory.with_threads(threads),
        ..state.estimate(&task.kind, threads, warm)
    };
    let starts_in_ms = starts_in(state, now, &wait, &places, ahead.as_ref());
    let ends_in_ms = match task.lease() {
        Some(lease) => Some(left(&estimate, lease, now)),
        None => starts_in_ms.map(|start| start.saturating_add(estimate.duration_ms)),
    };
    let share = state.share(&task.tenant);
    Some(Explanation {
        task: *id,
        phase: task.phase(),
        tenant: task.tenant.clone(),
        weight: share.weight,
        tenant_running: state.running_of(&task.tenant),
        wait,
        position: ahead.map(|ahead| ahead.position),
        queued: state.queued_count(),
        estimate,
        threads,
        has_gpu: workers
            .iter()
            .any(|view| Some(&view.id) == worker.as_ref() && demand.on_gpu(view).is_some()),
        starts_in_ms,
        ends_in_ms: ends_in_ms.filter(|_| !task.is_finished()),
        deadline: task.deadline,
    })
}

/// Refuses a proof that no joined worker has the memory for. If no worker has joined, the proof is
/// accepted, because a worker may still join.
///
/// # Errors
/// `task.too_large_for_workers`, with the figures.
pub fn admit(
    state: &State,
    circuit: &CircuitId,
    workers: &[WorkerView],
    backends: &PluginBackends,
) -> Result<(), Problem> {
    let Some((_, facts)) = state.ready_circuit(circuit) else {
        return Ok(());
    };
    let kind = TaskKind::Prove {
        circuit: *circuit,
        input: facts.circuit_digest,
    };
    let demand = Demand::of_kind(state, &kind, state.memory_need(&kind), backends);
    match larger_worker(state, &demand, workers) {
        Some((needed, largest)) => {
            let detail = format!(
                "a proof of circuit {circuit} takes about {needed} bytes of memory, the largest \
                 worker has {largest}: start a larger worker, or make the circuit smaller"
            );
            Err(Problem::new(codes::task::TOO_LARGE_FOR_WORKERS, detail))
        }
        None => Ok(()),
    }
}

fn is_warm(state: &State, task: &TaskRecord, worker: &WorkerId, workers: &[WorkerView]) -> bool {
    let view = workers.iter().find(|view| view.id == *worker);
    let digest = circuit_digest(state, &task.kind);
    view.zip(digest)
        .is_some_and(|(view, digest)| view.warm.contains(digest))
}

/// The tasks that are leased before a given task.
struct TasksAhead {
    position: Position,
    /// The total charge of those tasks, in thread-milliseconds.
    charge: u64,
}

/// Simulates the order of leasing up to a task's turn; `None` when the task is not leasable now.
fn ahead(state: &State, now: Millis, task: &TaskRecord) -> Option<TasksAhead> {
    let TaskState::Queued { not_before } = task.state else {
        return None;
    };
    if not_before > now {
        return None;
    }
    let mut queue = FairQueue::new(state, now);
    let (mut ahead, mut charge) = (0, 0_u64);
    while let Some(candidate) = queue.peek() {
        if candidate.key.task == task.id || ahead >= POSITION_MAX {
            let exact = candidate.key.task == task.id;
            let position = Position { ahead, exact };
            return Some(TasksAhead { position, charge });
        }
        let other = state.task(&candidate.key.task);
        let cost = other.map_or(1, |other| state.charge_of(&other.kind));
        queue.take(cost);
        ahead += 1;
        charge = charge.saturating_add(cost);
    }
    None
}

/// Returns what a task waits for; `None` if it is leasable.
fn wait(state: &State, now: Millis, task: &TaskRecord) -> Option<Wait> {
    let not_before = match &task.state {
        TaskState::Done(_) | TaskState::Failed(_) | TaskState::Cancelled => {
            return Some(Wait::Ended);
        }
        TaskState::Leased(lease) => {
            return Some(Wait::Result {
                workers: task.leases().map(|lease| lease.worker.clone()).collect(),
                since_ms: now.saturating_sub(lease.leased_at),
            });
        }
        TaskState::Queued { not_before } => *not_before,
    };
    if let Some(circuit) = preparing(state, task) {
        return Some(Wait::Circuit { circuit });
    }
    (not_before > now).then(|| Wait::BackOff {
        until: not_before,
        strikes: task.strikes + task.losses,
    })
}

/// Returns what a leasable task waits for.
fn room(
    state: &State,
    task: &TaskRecord,
    demand: &Demand<'_>,
    places: &FreeWorkers<'_>,
    workers: &[WorkerView],
    ahead: Option<&TasksAhead>,
) -> Wait {
    let digest = circuit_digest(state, &task.kind);
    match places.find(demand, digest, 1, &WorkerFilter::Any) {
        Fit::Never => match larger_worker(state, demand, workers) {
            Some((needed, largest)) => Wait::LargerWorker { needed, largest },
            None => able_worker(state, task, demand, workers),
        },
        Fit::Later if let Some((worker, needed, free)) = places.full_gpu(demand) => {
            let worker = worker.clone();
            Wait::GpuMemory {
                worker,
                needed,
                free,
            }
        }
        Fit::Later if places.has_slot(demand) => match places.nearest(demand) {
            Some((worker, free)) => Wait::Memory {
                worker: worker.clone(),
                needed: demand.memory.bytes,
                free,
                reserved: state.reservation().is_some_and(|held| held.task == task.id),
            },
            None => Wait::Worker,
        },
        _ if ahead.is_some_and(|ahead| ahead.position.ahead > 0) => Wait::Turn,
        Fit::Later => Wait::Slot {
            slots: places.slots().0,
        },
        Fit::Now(_) => Wait::Nothing,
    }
}

/// Returns what the joined workers lack for a task that none of them gets.
fn able_worker(
    state: &State,
    task: &TaskRecord,
    demand: &Demand<'_>,
    workers: &[WorkerView],
) -> Wait {
    let joined = |view: &&WorkerView| !view.draining && state.trusts(&view.id);
    let joined = workers.iter().filter(joined);
    let lacks: BTreeSet<UnmetRequirement> = joined
        .filter_map(|view| demand.obstacle(view, task))
        .collect();
    match lacks.is_empty() {
        true => Wait::Worker,
        false => Wait::AbleWorker { lacks },
    }
}

fn preparing(state: &State, task: &TaskRecord) -> Option<CircuitId> {
    let TaskKind::Prove { circuit, .. } = task.kind else {
        return None;
    };
    let record = state.circuit(&circuit)?;
    (!matches!(record.state, CircuitState::Ready(_))).then_some(circuit)
}

/// Returns how much longer an attempt should run.
fn left(estimate: &Estimate, lease: &Lease, now: Millis) -> Millis {
    let elapsed = now.saturating_sub(lease.leased_at);
    estimate.duration_ms.saturating_sub(elapsed)
}

/// Predicts when a task starts: the work ahead of it plus the remaining running work, divided by
/// the number of cores.
fn starts_in(
    state: &State,
    now: Millis,
    wait: &Wait,
    places: &FreeWorkers<'_>,
    ahead: Option<&TasksAhead>,
) -> Option<Millis> {
    match wait {
        Wait::Nothing => return Some(0),
        Wait::BackOff { until, .. } if places.slots().1 > 0 => {
            return Some(until.saturating_sub(now));
        }
        Wait::Turn | Wait::Slot { .. } | Wait::Memory { .. } | Wait::GpuMemory { .. } => {}
        _ => return None,
    }
    let ahead = ahead.filter(|ahead| ahead.position.exact)?;
    let mut work = ahead.charge;
    for (_, attempt) in state.leases_by_deadline() {
        let Some(task) = state.task(&attempt.task) else {
            continue;
        };
        if let Some(lease) = task.lease_of(attempt.attempt) {
            let estimate = state.estimate(&task.kind, lease.threads, true);
            let left = left(&estimate, lease, now);
            work = work.saturating_add(left.saturating_mul(lease.threads.into()));
        }
    }
    work.checked_div(places.cores())
}
