//! Indexes of tasks by their next step. They are neither replicated nor hashed.
//!
//! It also counts circuits.
//!
//! Every task is in exactly one set: waiting for its circuit, queued, delayed by a back-off, leased
//! or finished. Unfinished tasks with a deadline are also in the list of deadlines.

use std::collections::{BTreeMap, BTreeSet};

use super::depths::Depths;
use super::listed::TaskListIndex;
use super::queue::{Lane, QueueKey, TenantQueue};
use crate::{
    AttemptRef, CircuitId, CircuitRecord, Completion, Digest, Lease, Millis, TaskId, TaskRecord,
    TaskState, TenantId, WorkerId,
};

/// The resources that a worker's leases use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LeasedResources {
    pub(crate) attempts: BTreeSet<AttemptRef>,
    pub(crate) threads: u64,
    pub(crate) memory_bytes: u64,
}

/// The indexes of tasks, and the counts of circuits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Index {
    /// Queued without a back-off, by tenant. Empty queues are removed.
    queues: BTreeMap<TenantId, TenantQueue>,
    queued_count: u64,
    /// Queued with a back-off or without.
    depths: Depths,
    /// Queued tasks with a back-off, by its end. The back-off may already be over, because passing
    /// time alone does not move tasks.
    delayed: BTreeSet<(Millis, QueueKey)>,
    /// Queued, but their circuit is not ready.
    waiting: BTreeMap<CircuitId, BTreeSet<TaskId>>,
    waiting_count: u64,
    /// Leased, by the lease's deadline.
    expiries: BTreeSet<(Millis, AttemptRef)>,
    /// Leased, by holder. Empty ones are removed.
    held: BTreeMap<WorkerId, LeasedResources>,
    /// Attempts that run, by tenant. Zeros are removed.
    running: BTreeMap<TenantId, u64>,
    running_tasks: u64,
    /// Unfinished tasks of each tenant, and the bytes of their inputs.
    live: BTreeMap<TenantId, (u64, u64)>,
    /// Unfinished with a deadline, by deadline.
    deadlines: BTreeSet<(Millis, TaskId)>,
    /// Tasks with one lease and a deadline, by deadline. They may get a second attempt.
    lonely: BTreeSet<(Millis, TaskId)>,
    /// All, by tenant, phase and submission.
    listed: TaskListIndex,
    /// Finished, by end.
    finished: BTreeSet<(Millis, TaskId)>,
    /// The task of each accepted proof, by the proof's digest, while the task is in the ledger.
    proofs: BTreeMap<Digest, TaskId>,
    /// The task of each idempotency key, while the task is in the ledger.
    keys: BTreeMap<Digest, TaskId>,
    /// The circuits that have an unconfirmed key.
    offered: BTreeSet<CircuitId>,
    /// The number of circuits of each tenant.
    circuits: BTreeMap<TenantId, u64>,
    /// The circuits of each plugin. Empty sets are removed.
    of_plugins: BTreeMap<Digest, BTreeSet<CircuitId>>,
    /// The number of unfinished tasks of each circuit. Zeros are removed.
    busy: BTreeMap<CircuitId, u64>,
}

// === impl Index ===

impl Index {
    /// Adds a task to the indexes for its state. `waits_for` is its circuit, if that is not ready.
    pub(super) fn insert(&mut self, task: &TaskRecord, waits_for: Option<CircuitId>) {
        self.listed.insert(task);
        match &task.state {
            TaskState::Queued { not_before } => match waits_for {
                Some(circuit) => {
                    self.waiting.entry(circuit).or_default().insert(task.id);
                    self.waiting_count += 1;
                }
                None if *not_before == 0 => {
                    self.depths.insert(task);
                    let queue = self.queues.entry(task.tenant.clone()).or_default();
                    queue.insert(QueueKey::of(task), Lane::of(&task.kind));
                    self.queued_count += 1;
                }
                None => {
                    self.depths.insert(task);
                    self.delayed.insert((*not_before, QueueKey::of(task)));
                }
            },
            TaskState::Leased(_) => self.insert_leased(task),
            TaskState::Done(_) | TaskState::Failed(_) | TaskState::Cancelled => {
                self.finished
                    .insert((task.finished_at.unwrap_or(0), task.id));
                if let Some(Completion::Proved { proof, .. }) = task.completion() {
                    self.proofs.entry(*proof).or_insert(task.id);
                }
                return;
            }
        }
        let (tasks, bytes) = self.live.entry(task.tenant.clone()).or_default();
        *tasks += 1;
        *bytes = bytes.saturating_add(task.input_bytes);
        if let Some(circuit) = task.kind.circuit() {
            *self.busy.entry(circuit).or_default() += 1;
        }
        if let Some(deadline) = task.deadline {
            self.deadlines.insert((deadline, task.id));
        }
    }

    fn insert_leased(&mut self, task: &TaskRecord) {
        self.running_tasks += 1;
        let mut attempts = 0;
        for lease in task.leases() {
            attempts += 1;
            let attempt = attempt_of(task, lease);
            self.expiries.insert((lease.expires_at, attempt));
            let held = self.held.entry(lease.worker.clone()).or_default();
            held.attempts.insert(attempt);
            held.threads += u64::from(lease.threads);
            held.memory_bytes = held.memory_bytes.saturating_add(lease.memory_bytes);
        }
        *self.running.entry(task.tenant.clone()).or_default() += attempts;
        if let (Some(deadline), 1) = (task.deadline, attempts) {
            self.lonely.insert((deadline, task.id));
        }
    }

    /// Removes a task from the indexes that [`Self::insert`] added it to.
    pub(super) fn remove(&mut self, task: &TaskRecord) {
        self.listed.remove(task);
        match &task.state {
            TaskState::Queued { not_before } => {
                if !self.remove_waiting(task) {
                    self.depths.remove(task);
                    self.remove_queued(task);
                    self.delayed.remove(&(*not_before, QueueKey::of(task)));
                }
            }
            TaskState::Leased(_) => self.remove_leased(task),
            TaskState::Done(_) | TaskState::Failed(_) | TaskState::Cancelled => {
                self.finished
                    .remove(&(task.finished_at.unwrap_or(0), task.id));
                if let Some(Completion::Proved { proof, .. }) = task.completion()
                    && self.proofs.get(proof) == Some(&task.id)
                {
                    self.proofs.remove(proof);
                }
                return;
            }
        }
        self.remove_live(task);
        if let Some(deadline) = task.deadline {
            self.deadlines.remove(&(deadline, task.id));
        }
    }

    fn remove_live(&mut self, task: &TaskRecord) {
        if let Some((tasks, bytes)) = self.live.get_mut(&task.tenant) {
            *tasks -= 1;
            *bytes = bytes.saturating_sub(task.input_bytes);
            if *tasks == 0 {
                self.live.remove(&task.tenant);
            }
        }
        if let Some(circuit) = task.kind.circuit() {
            count_down(&mut self.busy, &circuit);
        }
    }

    fn remove_queued(&mut self, task: &TaskRecord) {
        if let Some(queue) = self.queues.get_mut(&task.tenant) {
            if queue.remove(QueueKey::of(task), Lane::of(&task.kind)) {
                self.queued_count -= 1;
            }
            if queue.is_empty() {
                self.queues.remove(&task.tenant);
            }
        }
    }

    fn remove_leased(&mut self, task: &TaskRecord) {
        self.running_tasks -= 1;
        for lease in task.leases() {
            let attempt = attempt_of(task, lease);
            self.expiries.remove(&(lease.expires_at, attempt));
            if let Some(held) = self.held.get_mut(&lease.worker) {
                held.attempts.remove(&attempt);
                held.threads -= u64::from(lease.threads);
                held.memory_bytes = held.memory_bytes.saturating_sub(lease.memory_bytes);
                if held.attempts.is_empty() {
                    self.held.remove(&lease.worker);
                }
            }
            if let Some(running) = self.running.get_mut(&task.tenant) {
                *running -= 1;
                if *running == 0 {
                    self.running.remove(&task.tenant);
                }
            }
        }
        if let Some(deadline) = task.deadline {
            self.lonely.remove(&(deadline, task.id));
        }
    }

    fn remove_waiting(&mut self, task: &TaskRecord) -> bool {
        let Lane::Proof(circuit) = Lane::of(&task.kind) else {
            return false;
        };
        let Some(waiting) = self.waiting.get_mut(&circuit) else {
            return false;
        };
        if !waiting.remove(&task.id) {
            return false;
        }
        if waiting.is_empty() {
            self.waiting.remove(&circuit);
        }
        self.waiting_count -= 1;
        true
    }

    pub(super) const fn queues(&self) -> &BTreeMap<TenantId, TenantQueue> {
        &self.queues
    }

    pub(super) const fn depths(&self) -> &Depths {
        &self.depths
    }

    pub(super) fn queued_count(&self) -> u64 {
        self.queued_count + self.delayed.len() as u64
    }

    pub(super) const fn waiting_count(&self) -> u64 {
        self.waiting_count
    }

    pub(super) const fn running_tasks(&self) -> u64 {
        self.running_tasks
    }

    pub(super) fn running_of(&self, tenant: &TenantId) -> u64 {
        self.running.get(tenant).copied().unwrap_or(0)
    }

    pub(super) fn live(&self) -> impl Iterator<Item = (&TenantId, u64)> {
        self.live
            .iter()
            .map(|(tenant, (tasks, _))| (tenant, *tasks))
    }

    pub(super) fn live_of(&self, tenant: &TenantId) -> (u64, u64) {
        self.live.get(tenant).copied().unwrap_or_default()
    }

    pub(super) fn held_by(&self, worker: &WorkerId) -> Option<&LeasedResources> {
        self.held.get(worker)
    }

    pub(super) fn expiries(&self) -> impl Iterator<Item = (Millis, AttemptRef)> {
        self.expiries.iter().copied()
    }

    pub(super) fn deadlines(&self) -> impl Iterator<Item = (Millis, TaskId)> {
        self.deadlines.iter().copied()
    }

    pub(super) fn lonely(&self) -> impl Iterator<Item = (Millis, TaskId)> {
        self.lonely.iter().copied()
    }

    /// Adds a new task's idempotency key. The key never changes, so [`Self::insert`] does not spend time on it.
    pub(super) fn add_key(&mut self, task: &TaskRecord) {
        if let Some(idempotency) = &task.idempotency {
            let earlier = self.keys.insert(idempotency.key, task.id);
            debug_assert_eq!(earlier, None, "a key belongs to one task");
        }
    }

    pub(super) fn remove_key(&mut self, key: &Digest) {
        self.keys.remove(key);
    }

    pub(super) fn task_of_key(&self, key: &Digest) -> Option<TaskId> {
        self.keys.get(key).copied()
    }

    pub(super) fn offered(&self) -> impl Iterator<Item = &CircuitId> {
        self.offered.iter()
    }

    pub(super) fn set_offered(&mut self, circuit: CircuitId, has_offer: bool) {
        match has_offer {
            true => self.offered.insert(circuit),
            false => self.offered.remove(&circuit),
        };
    }

    /// Counts a circuit that is new.
    pub(super) fn count_circuit(&mut self, circuit: &CircuitRecord) {
        self.set_offered(circuit.id, circuit.offer.is_some());
        *self.circuits.entry(circuit.tenant.clone()).or_default() += 1;
        let of_plugin = self.of_plugins.entry(circuit.plugin).or_default();
        of_plugin.insert(circuit.id);
    }

    /// Stops counting a circuit that was forgotten.
    pub(super) fn discount_circuit(&mut self, circuit: &CircuitRecord) {
        self.offered.remove(&circuit.id);
        count_down(&mut self.circuits, &circuit.tenant);
        if let Some(of_plugin) = self.of_plugins.get_mut(&circuit.plugin) {
            of_plugin.remove(&circuit.id);
            if of_plugin.is_empty() {
                self.of_plugins.remove(&circuit.plugin);
            }
        }
    }

    pub(super) fn circuits_of(&self, tenant: &TenantId) -> u64 {
        self.circuits.get(tenant).copied().unwrap_or(0)
    }

    pub(super) fn circuits_of_plugin(&self, plugin: &Digest) -> impl Iterator<Item = CircuitId> {
        self.of_plugins.get(plugin).into_iter().flatten().copied()
    }

    pub(super) fn has_unfinished_tasks(&self, circuit: &CircuitId) -> bool {
        self.busy.contains_key(circuit)
    }

    pub(super) fn proof(&self, digest: &Digest) -> Option<TaskId> {
        self.proofs.get(digest).copied()
    }

    pub(super) const fn listed(&self) -> &TaskListIndex {
        &self.listed
    }

    pub(super) fn finished(&self) -> impl DoubleEndedIterator<Item = TaskId> {
        self.finished.iter().map(|(_, task)| *task)
    }

    pub(super) fn finished_count(&self) -> u64 {
        self.finished.len() as u64
    }

    pub(super) fn waiting_for(&self, circuit: &CircuitId) -> Vec<TaskId> {
        self.waiting
            .get(circuit)
            .into_iter()
            .flatten()
            .copied()
            .collect()
    }

    /// Returns the tasks whose back-off is over. They are few, because each one ran a moment ago.
    pub(super) fn due(&self, now: Millis) -> impl Iterator<Item = QueueKey> {
        self.delayed
            .iter()
            .take_while(move |(not_before, _)| *not_before <= now)
            .map(|(_, key)| *key)
    }

    pub(super) fn next_deadline(&self, now: Millis) -> Option<Millis> {
        let expiry = self.expiries.first().map(|(expires_at, _)| *expires_at);
        let deadline = self.deadlines.first().map(|(deadline, _)| *deadline);
        let key = QueueKey::FIRST;
        let delayed = self.delayed.range((now.saturating_add(1), key)..).next();
        let delayed = delayed.map(|(not_before, _)| *not_before);
        expiry.into_iter().chain(deadline).chain(delayed).min()
    }
}

/// Lowers a count, and removes it at zero.
fn count_down<K: Ord>(counts: &mut BTreeMap<K, u64>, key: &K) {
    if let Some(count) = counts.get_mut(key) {
        *count -= 1;
        if *count == 0 {
            counts.remove(key);
        }
    }
}

const fn attempt_of(task: &TaskRecord, lease: &Lease) -> AttemptRef {
    AttemptRef {
        task: task.id,
        attempt: lease.attempt,
    }
}
