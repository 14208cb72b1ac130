//! Tasks: submit, cancel, end, forget.

use minicbor::{Decode, Encode};

use super::Step;
use super::charges::Charge;
use crate::codec::is_default;
use crate::limits::SPENT_KEY_KEPT_MS;
use crate::task::new_task;
use crate::{
    CircuitId, CircuitRecord, CircuitState, Digest, Label, Millis, Outcome, PendingUploads,
    Priority, Problem, Refusal, Reservation, State, TaskId, TaskKind, TaskPhase, TaskRecord,
    TaskState, TenantId, WorkerId, codes,
};

/// Queues a proof. The sealed input is in the depot.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct SubmitTask {
    /// Fresh id.
    #[n(0)]
    pub task: TaskId,
    /// The circuit; it may still be preparing.
    #[n(1)]
    pub circuit: CircuitId,
    /// The sealed input.
    #[n(2)]
    pub input: Digest,
    /// The task's priority.
    #[n(3)]
    pub priority: Priority,
    /// Makes a repeated submission return the first submission's task.
    #[n(4)]
    pub idempotency: Option<Idempotency>,
    /// When the command was proposed.
    #[n(5)]
    pub now: Millis,
    /// The tenant that owns the task and is charged for it.
    #[n(6)]
    pub tenant: TenantId,
    /// The time at which the task fails if it has not ended.
    #[n(7)]
    pub deadline: Option<Millis>,
    /// The input's size in bytes.
    #[n(8)]
    pub input_bytes: u64,
    /// The submitter's labels.
    #[cbor(n(9), skip_if = "is_default")]
    pub labels: Vec<Label>,
    /// The credential that may erase the task.
    #[cbor(n(10), with = "minicbor::bytes")]
    pub submitter: Option<Submitter>,
}

/// Half a keyed digest of a credential. A token's subject names a person, so it is not stored itself.
pub type Submitter = [u8; 16];

/// An idempotency key, which prevents double submission. It is scoped to the submitter before it is
/// hashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Idempotency {
    /// Digest of the key.
    #[n(0)]
    pub key: Digest,
    /// Digest of the request: the same key with another request is refused.
    #[n(1)]
    pub request: Digest,
}

/// Stops a task on its owner's behalf.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CancelTask {
    /// The task to cancel.
    #[n(0)]
    pub task: TaskId,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

/// Drops finished tasks that are archived; at most `FORGET_MAX`. Each task's idempotency key is
/// remembered for `SPENT_KEY_KEPT_MS` after the task ended.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ForgetTasks {
    /// The tasks to drop. Unfinished tasks are skipped.
    #[n(0)]
    pub tasks: Vec<TaskId>,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

/// Keeps a worker free until a task fits it. Replaces any earlier reservation.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ReserveWorker {
    /// The queued task.
    #[n(0)]
    pub task: TaskId,
    /// The worker.
    #[n(1)]
    pub worker: WorkerId,
}

// === impl SubmitTask ===

impl SubmitTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (task, now) = (self.task, self.now);
        if let Some(answer) = self.earlier(state) {
            return answer;
        }
        let none = PendingUploads::default();
        state.check_submission(&self.tenant, &self.circuit, self.input_bytes, &none, now)?;
        state.check_fresh(task)?;
        state.insert_task(TaskRecord {
            priority: self.priority,
            idempotency: self.idempotency,
            deadline: self.deadline,
            input_bytes: self.input_bytes,
            labels: self.labels.clone(),
            submitter: self.submitter,
            ..new_task(task, self.kind(), self.tenant.clone(), now)
        });
        state.update_evictable(&self.circuit, |evictable| evictable.used_at = now);
        Ok(Outcome::TaskSubmitted {
            task,
            created: true,
        })
    }

    const fn kind(&self) -> TaskKind {
        TaskKind::Prove {
            circuit: self.circuit,
            input: self.input,
        }
    }

    /// Answers a submission that was made before: with the same id, or with the same key.
    fn earlier(&self, state: &State) -> Option<Step> {
        let submitted = |task| Outcome::TaskSubmitted {
            task,
            created: false,
        };
        if let Some(known) = state.task(&self.task) {
            let same = known.kind == self.kind() && known.idempotency == self.idempotency;
            return Some(match same {
                true => Ok(submitted(self.task)),
                false => Err(Refusal::TaskExists(self.task)),
            });
        }
        let first = state.task_of_key(&self.tenant, &self.idempotency?, self.now);
        Some(first.transpose()?.map(submitted))
    }
}

// === impl CancelTask ===

impl CancelTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (id, now) = (self.task, self.now);
        let task = match state.unfinished(&id) {
            Err(Refusal::TaskFinished {
                phase: TaskPhase::Cancelled,
                ..
            }) => return Ok(Outcome::Cancelled { stop: Vec::new() }),
            task => task?,
        };
        if !matches!(task.kind, TaskKind::Prove { .. }) {
            return Err(Refusal::NotCancellable(id));
        }
        let stop = task.running();
        let problem = Problem::new(codes::task::CANCELLED, "the task was cancelled");
        for attempt in &stop {
            state.settle_attempt(*attempt, Charge::DURATION, now);
            state.end_attempt_record(*attempt, Some(problem.clone()), now);
        }
        state.finish_task(&id, TaskState::Cancelled, now);
        Ok(Outcome::Cancelled { stop })
    }
}

// === impl ForgetTasks ===

impl ForgetTasks {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let mut count = 0;
        for id in &self.tasks {
            let Some(ended) = state.task(id).and_then(|task| task.finished_at) else {
                continue;
            };
            let until = ended.saturating_add(SPENT_KEY_KEPT_MS);
            count += u64::from(state.remove_task(id, until));
        }
        state.tidy_spent_keys(self.now);
        Ok(Outcome::Forgotten { count })
    }
}

// === impl ReserveWorker ===

impl ReserveWorker {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let task = state.task(&self.task);
        let task = task.ok_or(Refusal::UnknownTask(self.task))?;
        if task.phase() != TaskPhase::Queued {
            return Err(Refusal::NotWaiting(self.task));
        }
        state.facts_mut().schedule.reservation = Some(Reservation {
            task: self.task,
            worker: self.worker.clone(),
        });
        Ok(Outcome::Reserved)
    }
}

// === impl State ===

impl State {
    /// Returns a task that has not ended.
    pub(super) fn unfinished(&self, id: &TaskId) -> Result<&TaskRecord, Refusal> {
        let task = self.task(id).ok_or(Refusal::UnknownTask(*id))?;
        match task.is_finished() {
            true => Err(Refusal::TaskFinished {
                task: *id,
                phase: task.phase(),
            }),
            false => Ok(task),
        }
    }

    /// Refuses a proof that its tenant may not submit now, or that would exceed a quota together
    /// with the uploads that the tenant has under way.
    ///
    /// # Errors
    /// The refusal, caused by the tenant, the plugin, the circuit, its key, a quota or a limit.
    pub fn check_submission(
        &self,
        tenant: &TenantId,
        circuit: &CircuitId,
        input_bytes: u64,
        pending: &PendingUploads,
        now: Millis,
    ) -> Result<(), Refusal> {
        self.check_active(tenant)?;
        let visible = |record: &&CircuitRecord| {
            let plugin = self.plugin(&record.plugin);
            plugin.is_some_and(|plugin| plugin.is_visible_to(tenant))
        };
        let record = self
            .circuit(circuit)
            .filter(visible)
            .ok_or(Refusal::UnknownCircuit(*circuit))?;
        self.check_usable(&record.plugin, tenant)?;
        match &record.state {
            CircuitState::Rejected(problem) => {
                return Err(Refusal::CircuitRejected {
                    circuit: *circuit,
                    problem: problem.clone(),
                });
            }
            CircuitState::Ready(facts) => self.check_unrevoked(&facts.key_digest)?,
            CircuitState::Preparing => {}
        }
        self.check_task_room(tenant, input_bytes, pending, now)
    }

    /// Returns the task that was submitted with a tenant's idempotency key. The task itself may be
    /// in the archive only.
    ///
    /// # Errors
    /// [`Refusal::IdempotencyConflict`] when the key came with another request.
    pub fn task_of_key(
        &self,
        tenant: &TenantId,
        idempotency: &Idempotency,
        now: Millis,
    ) -> Result<Option<TaskId>, Refusal> {
        let first = match self.keyed_task(&idempotency.key) {
            Some(task) => Some((task.id, task.idempotency == Some(*idempotency))),
            None => self.facts().tasks.spent_keys.find(tenant, idempotency, now),
        };
        match first {
            Some((task, true)) => Ok(Some(task)),
            Some((task, false)) => Err(Refusal::IdempotencyConflict { task }),
            None => Ok(None),
        }
    }

    /// Returns the task that was submitted with a tenant's idempotency key, whatever its request was.
    pub fn task_with_key(&self, tenant: &TenantId, key: Digest, now: Millis) -> Option<TaskId> {
        match self.task_of_key(tenant, &Idempotency { key, request: key }, now) {
            Err(Refusal::IdempotencyConflict { task }) => Some(task),
            found => found.ok().flatten(),
        }
    }

    /// Ends an unfinished task, and with it the attempts that still run. The only way into a final
    /// state.
    pub(super) fn finish_task(&mut self, id: &TaskId, state: TaskState, now: Millis) {
        if self.task(id).is_none_or(TaskRecord::is_finished) {
            return;
        }
        self.count_end(id, &state);
        let charge = match state {
            TaskState::Done(_) => Charge::Capped,
            _ => Charge::DURATION,
        };
        self.settle_cut_off(id, charge, now);
        self.update_task(id, |task| {
            for attempt in task
                .attempts
                .iter_mut()
                .filter(|old| old.ended_at.is_none())
            {
                attempt.ended_at = Some(now);
                attempt.problem = Some(Problem::new(
                    codes::task::SUPERSEDED,
                    "the task ended while this attempt was running",
                ));
            }
            task.state = state;
            task.second = None;
            task.needed_bytes = None;
            task.losses = 0;
            task.finished_at = Some(now);
        });
        self.bill_end(id);
        self.announce(id, now);
    }

    /// Counts the end of a task that has not ended yet.
    fn count_end(&mut self, id: &TaskId, state: &TaskState) {
        let Some(task) = self.task(id).filter(|task| !task.is_finished()) else {
            return;
        };
        let (tenant, proof) = (
            task.tenant.clone(),
            matches!(task.kind, TaskKind::Prove { .. }),
        );
        let Some(usage) = self.usage_mut(&tenant) else {
            return;
        };
        match state {
            TaskState::Done(_) if proof => usage.proofs += 1,
            TaskState::Failed(_) => usage.failed += 1,
            _ => {}
        }
    }
}
