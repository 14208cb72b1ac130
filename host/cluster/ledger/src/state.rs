//! The ledger's state: the replicated facts, and indexes over them.
//!
//! [`Facts`] is replicated, hashed and written to snapshots. The indexes are computed from it, so
//! that planning does not search all tasks. They are rebuilt when a snapshot is loaded. Every
//! change of a task goes through [`State::update_task`], which updates both.

mod catalogue;
mod ceremonies;
mod copy_on_write;
mod depths;
mod evictable;
mod index;
mod key_names;
mod labelled;
mod listed;
mod name_owners;
mod outbox;
mod queue;
mod readers;
mod spent;
mod tenants;

use std::collections::BTreeMap;

use aureole_receipts::Tree;

use self::catalogue::Catalogue;
pub use self::ceremonies::CeremonyParams;
pub(crate) use self::copy_on_write::CopyOnWrite;
use self::evictable::EvictableIndex;
pub(crate) use self::evictable::{Evictable, TenantEvictables};
use self::index::Index;
pub(crate) use self::index::LeasedResources;
pub(crate) use self::key_names::KeyNames;
use self::labelled::LabelIndex;
pub use self::labelled::TaskEntry;
pub use self::listed::Submitted;
pub use self::name_owners::NAME_OWNERS_LEVEL;
pub(crate) use self::name_owners::NameOwners;
use self::outbox::OutboxIndex;
pub(crate) use self::outbox::Webhooks;
pub(crate) use self::queue::{Lane, QueueKey, TenantQueue};
pub(crate) use self::spent::{SpentKey, SpentKeys, TenantKeys, TruncatedDigest};
pub(crate) use self::tenants::Names;
use crate::commands::OfferKey;
use crate::facts::Facts;
use crate::{
    AttemptRef, CircuitFacts, CircuitId, CircuitRecord, CircuitState, Digest, Millis, PluginRecord,
    Priority, ProvingSpeed, Reservation, TaskId, TaskKind, TaskPhase, TaskRecord, TenantId,
    TrustRecord, VerifyingKeyRevocation, WorkerId,
};

/// The ledger's state: everything that was ever accepted and not forgotten.
#[derive(Clone, Debug, Default)]
pub struct State {
    facts: Facts,
    index: Index,
    outbox: OutboxIndex,
    evictables: EvictableIndex,
    catalogue: Catalogue,
    labelled: LabelIndex,
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.facts == other.facts
    }
}

impl Eq for State {}

// === impl State ===

impl State {
    /// Returns the state before the first command.
    pub fn new() -> Self {
        Self::default()
    }

    pub(crate) fn from_facts(facts: Facts) -> Self {
        let mut index = Index::default();
        for task in facts.tasks.records.values() {
            index.insert(task, waits_for(&facts.circuits.records, task));
            index.add_key(task);
        }
        for circuit in facts.circuits.records.values() {
            index.count_circuit(circuit);
        }
        let outbox = OutboxIndex::of(&facts.webhooks);
        let evictables = EvictableIndex::of(&facts);
        let catalogue = Catalogue::of(&facts);
        let labelled = LabelIndex::of(&facts);
        Self {
            facts,
            index,
            outbox,
            evictables,
            catalogue,
            labelled,
        }
    }

    /// Returns a copy for a snapshot. It can be encoded and compared, but its lookups find nothing, because copying
    /// the indexes too would keep the ledger locked for twice as long.
    #[must_use]
    pub fn without_indexes(&self) -> Self {
        Self {
            facts: self.facts.clone(),
            ..Self::default()
        }
    }

    pub(crate) const fn facts(&self) -> &Facts {
        &self.facts
    }

    /// Returns the newest time in the state. The next proposal must not have an earlier one.
    pub const fn time(&self) -> Millis {
        self.facts.time
    }

    pub(crate) fn advance_time(&mut self, now: Millis) {
        self.facts.time = self.facts.time.max(now);
    }

    /// Returns a plugin by its component.
    pub fn plugin(&self, component: &Digest) -> Option<&PluginRecord> {
        self.facts.plugins.records.get(component)
    }

    /// Returns every plugin, in the order of their digests.
    pub fn plugins(&self) -> impl Iterator<Item = &PluginRecord> {
        self.facts.plugins.records.values()
    }

    /// Returns a circuit.
    pub fn circuit(&self, id: &CircuitId) -> Option<&CircuitRecord> {
        self.facts.circuits.records.get(id)
    }

    /// Returns the record and the facts of a ready circuit.
    pub fn ready_circuit(&self, id: &CircuitId) -> Option<(&CircuitRecord, &CircuitFacts)> {
        let record = self.circuit(id)?;
        match &record.state {
            CircuitState::Ready(facts) => Some((record, facts)),
            CircuitState::Preparing | CircuitState::Rejected(_) => None,
        }
    }

    /// Returns every circuit, in the order of their ids.
    pub fn circuits(&self) -> impl Iterator<Item = &CircuitRecord> {
        self.facts.circuits.records.values()
    }

    /// Returns a task.
    pub fn task(&self, id: &TaskId) -> Option<&TaskRecord> {
        self.facts.tasks.records.get(id).map(|task| &**task)
    }

    /// Returns every task, in the order of their ids.
    pub fn tasks(&self) -> impl Iterator<Item = &TaskRecord> {
        self.facts.tasks.records.values().map(|task| &**task)
    }

    /// Returns the tasks in the half-open range `between` of the submission order, optionally
    /// filtered by tenant and phase. The cost grows only with the number of tasks read.
    pub fn tasks_by_time(
        &self,
        tenant: Option<&TenantId>,
        phase: Option<TaskPhase>,
        between: (Submitted, Submitted),
        oldest_first: bool,
    ) -> impl Iterator<Item = &TaskRecord> {
        let listed = self.index.listed();
        let tasks = listed.between(tenant, phase, between, oldest_first);
        tasks.filter_map(|id| self.task(&id))
    }

    /// Returns the finished tasks in the order in which they ended, for the archive.
    pub fn finished_tasks(&self) -> impl DoubleEndedIterator<Item = &TaskRecord> {
        self.index.finished().filter_map(|id| self.task(&id))
    }

    /// Returns how many tasks have ended and are not forgotten.
    pub fn finished_count(&self) -> u64 {
        self.index.finished_count()
    }

    /// Returns the task whose accepted proof has this digest. Proofs use fresh randomness, so the
    /// same bytes for another task are a copy.
    pub fn task_of_proof(&self, proof: &Digest) -> Option<TaskId> {
        self.index.proof(proof)
    }

    /// Returns how many tasks are known.
    pub fn task_count(&self) -> u64 {
        self.facts.tasks.records.len() as u64
    }

    /// Returns how many tasks could be leased now or after their back-off.
    pub fn queued_count(&self) -> u64 {
        self.index.queued_count()
    }

    /// Returns each tenant and priority that has queued tasks, how many, and when the oldest was
    /// submitted.
    pub(crate) fn depths(&self) -> impl Iterator<Item = (&TenantId, Priority, u64, Millis)> {
        self.index.depths().rows()
    }

    /// Returns how many tasks wait for their circuit.
    pub fn waiting_count(&self) -> u64 {
        self.index.waiting_count()
    }

    /// Returns how many tasks are with workers.
    pub fn running_count(&self) -> u64 {
        self.index.running_tasks()
    }

    /// Returns the leases of a worker, in the order of task ids.
    pub fn leases_of(&self, worker: &WorkerId) -> impl Iterator<Item = AttemptRef> {
        let held = self.index.held_by(worker);
        held.into_iter()
            .flat_map(|held| held.attempts.iter().copied())
    }

    /// Returns the resources that a worker's leases use; `None` when it has no leases.
    pub(crate) fn held_by(&self, worker: &WorkerId) -> Option<&LeasedResources> {
        self.index.held_by(worker)
    }

    /// Returns every lease, the nearest deadline first.
    pub(crate) fn leases_by_deadline(&self) -> impl Iterator<Item = (Millis, AttemptRef)> {
        self.index.expiries()
    }

    /// Returns the unfinished tasks with a deadline, the nearest first.
    pub(crate) fn tasks_by_deadline(&self) -> impl Iterator<Item = (Millis, TaskId)> {
        self.index.deadlines()
    }

    /// Returns the tasks with a deadline that have one attempt running, the nearest deadline first.
    pub(crate) fn lonely_by_deadline(&self) -> impl Iterator<Item = (Millis, TaskId)> {
        self.index.lonely()
    }

    /// Returns the tenants that have tasks queued without a back-off.
    pub(crate) fn queues(&self) -> &BTreeMap<TenantId, TenantQueue> {
        self.index.queues()
    }

    /// Returns the queued tasks whose back-off is over.
    pub(crate) fn due(&self, now: Millis) -> impl Iterator<Item = QueueKey> {
        self.index.due(now)
    }

    /// Returns how many attempts a tenant has running.
    pub fn running_of(&self, tenant: &TenantId) -> u64 {
        self.index.running_of(tenant)
    }

    /// Returns how many unfinished tasks a tenant has, and the bytes of their inputs.
    pub(crate) fn live_of(&self, tenant: &TenantId) -> (u64, u64) {
        self.index.live_of(tenant)
    }

    /// Returns the tenants' virtual time.
    pub(crate) const fn virtual_time(&self) -> u64 {
        self.facts.schedule.virtual_time
    }

    /// Returns how fast proofs are made here.
    pub const fn proving_speed(&self) -> ProvingSpeed {
        self.facts.schedule.proving_speed
    }

    /// Returns which worker is kept free for which queued task.
    pub const fn reservation(&self) -> Option<&Reservation> {
        self.facts.schedule.reservation.as_ref()
    }

    /// Returns the log of accepted proofs: its size and the roots of its peaks.
    pub const fn log(&self) -> &Tree {
        &self.facts.proof_log.tree
    }

    /// Returns the name of a build that verified proofs, by its digest in their leaves.
    pub fn build(&self, digest: &Digest) -> Option<&str> {
        self.facts.proof_log.builds.get(digest).map(String::as_str)
    }

    /// Returns why and when a key was revoked, if it was.
    pub fn revocation(&self, key: &Digest) -> Option<&VerifyingKeyRevocation> {
        self.facts.verifying_keys.revocations.get(key)
    }

    /// Returns every revocation, in the order of the keys.
    pub fn revocations(&self) -> impl Iterator<Item = &VerifyingKeyRevocation> {
        self.facts.verifying_keys.revocations.values()
    }

    /// Returns a worker's record of invalid proofs and quarantine.
    pub fn distrust(&self, worker: &WorkerId) -> TrustRecord {
        self.facts
            .processes
            .trust
            .get(worker)
            .copied()
            .unwrap_or_default()
    }

    /// Returns the workers with recorded invalid proofs, in the order of their names.
    pub fn distrusted(&self) -> impl Iterator<Item = (&WorkerId, &TrustRecord)> {
        self.facts.processes.trust.iter()
    }

    pub(crate) const fn facts_mut(&mut self) -> &mut Facts {
        &mut self.facts
    }

    /// Returns the next time at which [`crate::plan`] has something to do without a command: a
    /// lease's or a task's deadline, or the end of a back-off.
    pub fn next_deadline(&self, now: Millis) -> Option<Millis> {
        self.index.next_deadline(now)
    }

    /// Returns the tasks that wait for a circuit, in the order of their ids. They are queued when
    /// it becomes ready and fail when it is rejected. With an offered key they are queued or run meanwhile.
    pub fn waiting_for(&self, circuit: &CircuitId) -> Vec<TaskId> {
        let mut tasks = self.index.waiting_for(circuit);
        if self.offer_of(circuit).is_some() {
            let lane = Lane::Proof(*circuit);
            let is_own = |id: &TaskId| self.task(id).is_some_and(|it| Lane::of(&it.kind) == lane);
            let queued = self.queues().values().flat_map(|queue| queue.lane(lane));
            let queued = queued.chain(self.due(Millis::MAX)).map(|key| key.task);
            let running = self.leases_by_deadline().map(|(_, attempt)| attempt.task);
            tasks.extend(queued.chain(running).filter(is_own));
            tasks.sort_unstable();
            tasks.dedup();
        }
        tasks
    }

    pub(crate) fn insert_task(&mut self, task: TaskRecord) {
        if let Some(usage) = self.usage_mut(&task.tenant) {
            usage.tasks += 1;
            usage.input_bytes = usage.input_bytes.saturating_add(task.input_bytes);
        }
        self.index
            .insert(&task, waits_for(&self.facts.circuits.records, &task));
        self.index.add_key(&task);
        self.labelled.insert(&task);
        self.facts.tasks.records.insert(task.id, task.into());
    }

    /// Changes a task and keeps the indexes in step; nothing happens to an unknown one. `change` must keep the
    /// labels and the idempotency key, because their indexes would not follow.
    pub(crate) fn update_task(&mut self, id: &TaskId, change: impl FnOnce(&mut TaskRecord)) {
        if let Some(task) = self.facts.tasks.records.get_mut(id) {
            let task = task.to_mut();
            self.index.remove(task);
            let before = task.phase();
            change(task);
            if task.phase() != before {
                self.labelled.remove(task, before);
                self.labelled.insert(task);
            }
            let held = self.facts.schedule.reservation.as_ref();
            if held.is_some_and(|held| held.task == *id) && task.phase() != TaskPhase::Queued {
                self.facts.schedule.reservation = None;
            }
            self.index
                .insert(task, waits_for(&self.facts.circuits.records, task));
        }
    }

    /// Drops a task, and remembers its idempotency key until a time.
    pub(crate) fn remove_task(&mut self, id: &TaskId, key_until: Millis) -> bool {
        let Some(task) = self.facts.tasks.records.remove(id) else {
            return false;
        };
        self.index.remove(&task);
        self.labelled.remove(&task, task.phase());
        if let Some(idempotency) = &task.idempotency {
            self.index.remove_key(&idempotency.key);
            let spent = &mut self.facts.tasks.spent_keys;
            spent.add(&task.tenant, idempotency, task.id, key_until);
        }
        true
    }

    /// Removes remembered idempotency keys that have expired or exceed the limits.
    pub(crate) fn tidy_spent_keys(&mut self, now: Millis) {
        self.facts.tasks.spent_keys.tidy(now);
    }

    pub(crate) fn plugin_mut(&mut self, component: &Digest) -> Option<&mut PluginRecord> {
        self.catalogue.begin_plugin_change(&self.facts, *component);
        self.facts.plugins.records.get_mut(component)
    }

    pub(crate) fn insert_plugin(&mut self, plugin: PluginRecord) {
        self.catalogue
            .begin_plugin_change(&self.facts, plugin.component);
        self.facts.plugins.records.insert(plugin.component, plugin);
    }

    /// Claims a tenant's name and version for a component if they are free. Returns the component
    /// that has them.
    pub(crate) fn claim_name(
        &mut self,
        tenant: &TenantId,
        (name, version): (&str, &str),
        component: Digest,
    ) -> Digest {
        let names = self.facts.plugins.names.entry(tenant.clone()).or_default();
        let versions = names.entry(name.to_owned()).or_default();
        *versions.entry(version.to_owned()).or_insert(component)
    }

    pub(crate) fn insert_circuit(&mut self, circuit: CircuitRecord) {
        if !self.facts.circuits.records.contains_key(&circuit.id) {
            self.index.count_circuit(&circuit);
        }
        self.catalogue.begin_circuit_change(&self.facts, circuit.id);
        self.facts.circuits.records.insert(circuit.id, circuit);
    }

    /// Returns how many plugins are known.
    pub(crate) fn plugin_count(&self) -> u64 {
        self.facts.plugins.records.len() as u64
    }

    /// Returns how many circuits are known.
    pub(crate) fn circuit_count(&self) -> u64 {
        self.facts.circuits.records.len() as u64
    }

    /// Returns how many circuits a tenant registered.
    pub(crate) fn circuits_of(&self, tenant: &TenantId) -> u64 {
        self.index.circuits_of(tenant)
    }

    /// Returns the circuits of a plugin.
    pub(crate) fn circuits_of_plugin(&self, plugin: &Digest) -> impl Iterator<Item = CircuitId> {
        self.index.circuits_of_plugin(plugin)
    }

    /// Says whether a circuit's preparation or one of its proofs has not ended.
    pub(crate) fn has_unfinished_tasks(&self, circuit: &CircuitId) -> bool {
        self.index.has_unfinished_tasks(circuit)
    }

    pub(crate) fn circuit_mut(&mut self, id: &CircuitId) -> Option<&mut CircuitRecord> {
        self.catalogue.begin_circuit_change(&self.facts, *id);
        self.facts.circuits.records.get_mut(id)
    }

    /// Returns the task in the ledger that has this idempotency key.
    pub(crate) fn keyed_task(&self, key: &Digest) -> Option<&TaskRecord> {
        self.task(&self.index.task_of_key(key)?)
    }

    /// Returns the keys that wait for their confirmation.
    pub fn offers(&self) -> impl Iterator<Item = &OfferKey> {
        self.index.offered().filter_map(|id| self.offer_of(id))
    }

    pub(crate) fn offer_of(&self, circuit: &CircuitId) -> Option<&OfferKey> {
        self.circuit(circuit)?.offer.as_deref()
    }

    /// Replaces a circuit's offer, and returns the earlier one.
    pub(crate) fn set_offer(
        &mut self,
        id: &CircuitId,
        offer: Option<OfferKey>,
    ) -> Option<Box<OfferKey>> {
        let record = self.facts.circuits.records.get_mut(id)?;
        self.index.set_offered(*id, offer.is_some());
        std::mem::replace(&mut record.offer, offer.map(Box::new))
    }

    /// Moves the tasks that wait for a circuit to the queue, once it is ready or has an offered key.
    pub(crate) fn release_waiting(&mut self, circuit: &CircuitId) {
        for id in self.waiting_for(circuit) {
            self.update_task(&id, |_| {});
        }
    }
}

/// Returns the circuit that a queued proof has to wait for.
fn waits_for(
    circuits: &BTreeMap<CircuitId, CircuitRecord>,
    task: &TaskRecord,
) -> Option<CircuitId> {
    let TaskKind::Prove { circuit, .. } = task.kind else {
        return None;
    };
    let is_provable = circuits
        .get(&circuit)
        .is_some_and(CircuitRecord::is_provable);
    (!is_provable).then_some(circuit)
}
