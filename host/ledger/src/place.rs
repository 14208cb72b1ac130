//! Chooses the worker and the number of threads for a task.
//!
//! Slots and memory are hard limits, cores are not. A single proof gets all cores, and a task that
//! comes later still gets a free slot with one thread. So one long proof never blocks others, and
//! no worker runs more than `cores + slots - 1` threads.
//!
//! A queue of long tasks must not hold up short ones for minutes. So on a worker with more slots than cores, long
//! tasks leave one slot free. And a reserved worker takes short tasks while long ones keep it from the reserved task.

use std::collections::BTreeSet;

use crate::demand::Demand;
use crate::limits::THREADS_MAX;
use crate::{Digest, Need, State, WorkerId};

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

/// The free capacity of a worker.
#[derive(Debug)]
struct FreeWorker<'a> {
    view: &'a WorkerView,
    slots: u64,
    cores: u64,
    memory_bytes: u64,
    /// Whether it is reserved for a task that waits for free capacity.
    reserved: bool,
    /// Whether the task that it is reserved for has to wait for the end of a long attempt.
    waits_long: bool,
    /// The number and the memory of the long attempts that this plan adds.
    long_added: (u64, u64),
}

/// The free capacity of all workers.
#[derive(Debug)]
pub(crate) struct FreeWorkers<'a> {
    state: &'a State,
    places: Vec<FreeWorker<'a>>,
}

/// The chosen worker and resources for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Placed {
    pub(crate) worker: WorkerId,
    pub(crate) threads: u32,
    pub(crate) memory_bytes: u64,
    is_long: bool,
}

/// The workers that may be chosen.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Only<'a> {
    /// Any unreserved worker.
    Any,
    /// Any unreserved worker except this one.
    Not(&'a WorkerId),
    /// Only this worker, reserved or not.
    Worker(&'a WorkerId),
}

/// Whether a task fits on a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fit {
    /// The task fits now.
    Now(Placed),
    /// Every worker that may run the task is full now.
    Later,
    /// No worker may run the task.
    Never,
}

/// Returns the needed memory and the largest worker's memory, if no worker is large enough. Workers
/// that are in quarantine or lack something else are ignored. Draining workers count, because
/// similar ones will replace them.
pub(crate) fn larger_worker(
    state: &State,
    demand: &Demand<'_>,
    workers: &[WorkerView],
) -> Option<(u64, u64)> {
    let need = demand.memory;
    let trusted = |view: &&WorkerView| !state.distrust(&view.id).is_quarantined();
    let able = workers.iter().filter(|view| demand.lack(view).is_none());
    let memory = able.filter(trusted).map(|view| view.memory_bytes);
    let largest = memory.clone().max()?;
    let fits = memory.clone().any(|bytes| need.on(bytes).is_some());
    (!fits).then_some((need.least, largest))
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
        }
    }

    fn cores(&self) -> u64 {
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

// === impl Only ===

impl Only<'_> {
    fn allows(&self, worker: &WorkerId) -> bool {
        match self {
            Self::Any => true,
            Self::Not(other) => worker != *other,
            Self::Worker(one) => worker == *one,
        }
    }
}

// === impl FreeWorkers ===

impl<'a> FreeWorkers<'a> {
    /// Subtracts each worker's leases from its capacity. Workers that are draining, set aside or in
    /// quarantine are left out.
    pub(crate) fn new(state: &'a State, workers: &'a [WorkerView]) -> Self {
        let takes =
            |view: &&WorkerView| view.takes_tasks() && !state.distrust(&view.id).is_quarantined();
        let places = workers.iter().filter(takes).map(|view| {
            let held = state.held_by(&view.id);
            let (attempts, threads, memory_bytes) = held.map_or((0, 0, 0), |held| {
                (held.attempts.len() as u64, held.threads, held.memory_bytes)
            });
            let slots = match view.health {
                WorkerHealth::OnTrial => view.slots.min(1),
                WorkerHealth::Healthy | WorkerHealth::SetAside => view.slots,
            };
            FreeWorker {
                view,
                slots: u64::from(slots).saturating_sub(attempts),
                cores: view.cores().saturating_sub(threads),
                memory_bytes: view.memory_bytes.saturating_sub(memory_bytes),
                reserved: false,
                waits_long: false,
                long_added: (0, 0),
            }
        });
        Self {
            state,
            places: places.collect(),
        }
    }

    /// Says whether any worker takes a task at all.
    pub(crate) fn any_free(&self) -> bool {
        self.places.iter().any(FreeWorker::is_open)
    }

    /// Returns the slots of all workers, and how many of them are free.
    pub(crate) fn slots(&self) -> (u64, u64) {
        let all = self.places.iter().map(|place| u64::from(place.view.slots));
        let free = self.places.iter().map(|place| place.slots);
        (all.sum(), free.sum())
    }

    /// Returns how many cores all workers have.
    pub(crate) fn cores(&self) -> u64 {
        self.places.iter().map(|place| place.view.cores()).sum()
    }

    /// Chooses a worker: by free cores, which count twice if the circuit is warm there; then by
    /// warm circuit, then by free slots, then by name. A worker on trial comes before all others,
    /// because only a task can show that it works again.
    ///
    /// Making keys takes a sixth of a proof's time on one thread, and a proof with half the threads
    /// takes 1.63 times as long: warm keys are worth a little less than half the cores.
    pub(crate) fn find(
        &self,
        demand: &Demand<'_>,
        circuit: Option<&Digest>,
        waiting: u64,
        only: &Only<'_>,
    ) -> Fit {
        let need = demand.memory;
        let able =
            |place: &&FreeWorker<'_>| demand.allows(place.view) && only.allows(&place.view.id);
        let is_warm = |place: &FreeWorker<'_>| circuit.is_some_and(|d| place.view.warm.contains(d));
        let score = |place: &FreeWorker<'_>| {
            let warm = is_warm(place);
            let on_trial = place.view.health == WorkerHealth::OnTrial;
            let cores = place.cores * (1 + u64::from(warm));
            (on_trial, cores, warm, place.slots)
        };
        let fitting = self
            .places
            .iter()
            .filter(able)
            .filter(|place| place.slots > 0 && place.has_room(need))
            .filter(|place| !demand.is_long || place.fits_beside_long(self.state, demand))
            .filter(|place| {
                !place.reserved
                    || (place.waits_long && !demand.is_long)
                    || matches!(only, Only::Worker(_))
            });
        let best = fitting.max_by(|a, b| {
            let by_name = b.view.id.cmp(&a.view.id);
            score(a).cmp(&score(b)).then(by_name)
        });
        match best {
            Some(place) => Fit::Now(Placed {
                worker: place.view.id.clone(),
                threads: self.threads(place, waiting),
                memory_bytes: need.on(place.view.memory_bytes).unwrap_or(0),
                is_long: demand.is_long,
            }),
            None if self.places.iter().any(|place| able(&place)) => Fit::Later,
            None => Fit::Never,
        }
    }

    /// Divides a worker's free cores among the tasks it will get now. A single task gets all cores.
    /// With a long queue each task gets one core, which finishes 22% more proofs than two cores
    /// each in turn.
    fn threads(&self, place: &FreeWorker<'_>, waiting: u64) -> u32 {
        let open = self.places.iter().filter(|place| place.is_open()).count();
        let portion = waiting.div_ceil((open as u64).max(1));
        let tasks = portion.min(place.slots).min(place.cores).max(1);
        let threads = (place.cores / tasks).max(1);
        u32::try_from(threads)
            .unwrap_or(THREADS_MAX)
            .min(THREADS_MAX)
    }

    /// Subtracts a placed task's resources from its worker's free capacity.
    pub(crate) fn take(&mut self, placed: &Placed) {
        let place = self
            .places
            .iter_mut()
            .find(|place| place.view.id == placed.worker);
        if let Some(place) = place {
            place.slots = place.slots.saturating_sub(1);
            place.cores = place.cores.saturating_sub(placed.threads.into());
            place.memory_bytes = place.memory_bytes.saturating_sub(placed.memory_bytes);
            if placed.is_long {
                let (count, bytes) = place.long_added;
                place.long_added = (count + 1, bytes.saturating_add(placed.memory_bytes));
            }
        }
    }

    /// Keeps a worker free of other tasks. Returns false if the worker is unavailable, or could
    /// never run the task.
    pub(crate) fn reserve(&mut self, worker: &WorkerId, demand: &Demand<'_>) -> bool {
        let mut able = self
            .places
            .iter_mut()
            .filter(|place| demand.allows(place.view));
        let Some(place) = able.find(|place| place.view.id == *worker) else {
            return false;
        };
        place.reserved = true;
        place.waits_long = !place.fits_beside_long(self.state, demand);
        true
    }

    /// Returns the worker with the most free memory among those that could run a task, and that
    /// memory.
    pub(crate) fn nearest(&self, demand: &Demand<'_>) -> Option<(&WorkerId, u64)> {
        let able = self.places.iter().filter(|place| demand.allows(place.view));
        let best = able.max_by(|a, b| {
            let by_name = b.view.id.cmp(&a.view.id);
            a.memory_bytes.cmp(&b.memory_bytes).then(by_name)
        })?;
        Some((&best.view.id, best.memory_bytes))
    }

    /// Says whether a worker that may run the task has a free slot.
    pub(crate) fn has_slot(&self, demand: &Demand<'_>) -> bool {
        let mut able = self.places.iter().filter(|place| demand.allows(place.view));
        able.any(|place| {
            place.slots > 0 && (!demand.is_long || place.long(self.state).0 < place.long_slots())
        })
    }
}

// === impl FreeWorker ===

impl FreeWorker<'_> {
    const fn is_open(&self) -> bool {
        self.slots > 0 && (!self.reserved || self.waits_long)
    }

    /// Returns the number and the memory of its long attempts.
    fn long(&self, state: &State) -> (u64, u64) {
        let attempts = state
            .held_by(&self.view.id)
            .into_iter()
            .flat_map(|held| &held.attempts);
        let long = attempts.filter_map(|attempt| {
            let task = state.task(&attempt.task)?;
            let bytes = task.lease_of(attempt.attempt)?.memory_bytes;
            state.is_long(&task.kind, bytes).then_some(bytes)
        });
        long.fold(self.long_added, |(count, sum), bytes| {
            (count + 1, sum.saturating_add(bytes))
        })
    }

    /// Returns the slots that long attempts may take.
    fn long_slots(&self) -> u64 {
        let slots = u64::from(self.view.slots);
        slots - u64::from(slots > self.view.cores())
    }

    /// Says whether a task would fit once all short attempts have ended.
    fn fits_beside_long(&self, state: &State, demand: &Demand<'_>) -> bool {
        let ((count, bytes), all) = (self.long(state), self.view.memory_bytes);
        let needed = demand.memory.on(all).unwrap_or(u64::MAX);
        (!demand.is_long || count < self.long_slots())
            && (all == 0 || bytes.saturating_add(needed) <= all)
    }

    fn has_room(&self, need: Need) -> bool {
        let silent = self.view.memory_bytes == 0;
        need.on(self.view.memory_bytes)
            .is_some_and(|bytes| silent || bytes <= self.memory_bytes)
    }
}
