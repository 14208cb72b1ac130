//! Attempts: lease, renewal, and the end with a result. `endings` has the ends without a result.
//!
//! ```text
//!            lease                 complete
//!  queued ──────────▶ leased ─────────────────────▶ done
//!    ▲                │ ▲  │ fail, final
//!    │        lease   │ │  ├────────────────────────▶ failed
//!    │   (speculative)▼ │  │ fail, retryable             ▲
//!    │             leased  │ expired                     │
//!    │ budget left  twice  │                             │
//!    └─────────────────────┴─────────────────────────────┘ budget spent
//! ```
//! A lease is fenced by the attempt's number and the worker: only its holder ends it, once. A task
//! with two attempts takes the first result of either; the other attempt ends with it.

use aureole_receipts::Salt;
use minicbor::{Decode, Encode};

use super::Step;
use super::charges::CHARGES_LEVEL;
use crate::estimate::thread_ms;
use crate::limits::{
    ATTEMPT_ESTIMATES_MAX, ATTEMPT_MS_MIN, ATTEMPT_RECORDS_MAX, ATTEMPT_STEP_BYTES, THREADS_MAX,
};
use crate::{
    Accepted, Attempt, CircuitFacts, Digest, Lease, Millis, Outcome, Problem, Refusal, Stage,
    State, TaskId, TaskKind, TaskRecord, TaskState, Timings, WorkerId,
};

/// An attempt at a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(map)]
pub struct AttemptRef {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The attempt's number.
    #[n(1)]
    pub attempt: u32,
}

/// Gives a queued task to a worker, or a running one to a second worker as well.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct LeaseTask {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The new attempt's number: one more than the task's newest attempt.
    #[n(1)]
    pub attempt: u32,
    /// The worker that gets the lease.
    #[n(2)]
    pub worker: WorkerId,
    /// When the lease ends unless it is renewed.
    #[n(3)]
    pub expires_at: Millis,
    /// When the command was proposed.
    #[n(4)]
    pub now: Millis,
    /// How many threads the attempt may use.
    #[n(5)]
    pub threads: u32,
    /// The worker's memory that is set aside for the attempt.
    #[n(6)]
    pub memory_bytes: u64,
    /// Whether this is a second attempt beside a running one; the first result counts. A running
    /// task is leased only if this is set.
    #[n(7)]
    pub speculative: bool,
}

/// Extends leases of a worker that is alive.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RenewLeases {
    /// The worker that holds the leases.
    #[n(0)]
    pub worker: WorkerId,
    /// The leases; at most `RENEWALS_MAX`.
    #[n(1)]
    pub leases: Vec<AttemptRef>,
    /// The new deadline. A lease is never shortened.
    #[n(2)]
    pub expires_at: Millis,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

/// Ends a task with a result. A proof is verified before this command is proposed.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CompleteTask {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The attempt that produced the result.
    #[n(1)]
    pub attempt: u32,
    /// The worker that ran the attempt.
    #[n(2)]
    pub worker: WorkerId,
    /// The result.
    #[n(3)]
    pub completion: Completion,
    /// Microseconds by stage; the ledger adds `Stage::Queue`.
    #[n(4)]
    pub timings: Timings,
    /// When the command was proposed.
    #[n(5)]
    pub now: Millis,
    /// The peak memory of the attempt's processes, if the worker measured it.
    #[n(6)]
    pub peak_memory_bytes: Option<u64>,
    /// The data that the leader adds to an accepted proof for the log of proofs.
    #[n(7)]
    pub acceptance: Acceptance,
    /// The attempt's processor time, if its worker reported it. It is part of this command, so a change of leader can
    /// neither lose nor repeat it in the bill.
    #[n(8)]
    pub processor_ms: Option<u64>,
}

/// The result of a successful task.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum Completion {
    /// The component is a valid plugin.
    #[n(0)]
    PluginInspected {
        /// The plugin's name.
        #[n(0)]
        name: String,
        /// The plugin's version.
        #[n(1)]
        version: String,
        /// The description as JSON, in the depot.
        #[n(2)]
        description: Digest,
        /// The default parameters as canonical JSON, in the depot.
        #[n(3)]
        default_params: Option<Digest>,
        /// The circuit for the default parameters. The ledger ignores it without `default_params`.
        #[n(4)]
        default_circuit: Option<CircuitFacts>,
    },
    /// A circuit was built.
    #[n(1)]
    CircuitPrepared(#[n(0)] CircuitFacts),
    /// A proof was made and verified.
    #[n(2)]
    Proved {
        /// The proof, in the depot.
        #[n(0)]
        proof: Digest,
        /// The public inputs, in the depot: 32 bytes each, in the circuit's order.
        #[n(1)]
        public_inputs: Digest,
    },
}

/// The data that the leader adds to an accepted proof.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Acceptance {
    /// The name of the build that verified the proof, at most
    /// [`aureole_receipts::limits::BUILD_BYTES_MAX`].
    #[n(0)]
    pub verifier: String,
    /// Randomness for the commitment to the proof's public inputs.
    #[n(1)]
    pub salt: Salt,
}

// === impl AttemptRef ===

impl AttemptRef {
    pub(super) const fn new(task: TaskId, attempt: u32) -> Self {
        Self { task, attempt }
    }
}

// === impl Acceptance ===

impl Acceptance {
    /// Returns the empty value for results other than proofs.
    pub const fn none() -> Self {
        Self {
            verifier: String::new(),
            salt: Salt::from_bytes([0; 32]),
        }
    }
}

// === impl LeaseTask ===

impl LeaseTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (id, attempt) = (self.task, self.attempt);
        let task = state.task(&id).ok_or(Refusal::UnknownTask(id))?;
        let is_own = |lease: &Lease| lease.worker == self.worker;
        if task.lease_of(attempt).is_some_and(is_own) {
            return Ok(Outcome::Leased);
        }
        state.check_trusted(&self.worker)?;
        // The lease was planned just before the revocation. The task waits, but not for this worker.
        if state.is_shut_out(&self.worker) {
            return Err(Refusal::NotWaiting(id));
        }
        let current = task.attempt;
        if self.speculative && task.lease().is_some() {
            if task.lease().is_some_and(is_own) || !task.may_be_doubled() {
                return Err(Refusal::NotSpeculative(id));
            }
        } else if !state.may_be_leased(task, self.now) {
            return Err(Refusal::NotWaiting(id));
        }
        if current.checked_add(1) != Some(attempt) {
            return Err(Refusal::StaleAttempt {
                task: id,
                attempt,
                current,
            });
        }
        let (tenant, charge) = (task.tenant.clone(), state.charge_of(&task.kind));
        state.charge(&tenant, charge, self.now);
        state.update_task(&id, |task| self.write(task, charge));
        Ok(Outcome::Leased)
    }

    /// Records the lease in a task that has passed the checks.
    fn write(&self, task: &mut TaskRecord, charge: u64) {
        let lease = Lease {
            attempt: self.attempt,
            worker: self.worker.clone(),
            leased_at: self.now,
            expires_at: self.expires_at,
            threads: self.threads.clamp(1, THREADS_MAX),
            memory_bytes: self.memory_bytes,
            charge,
            gap_ms: 0,
        };
        if task.attempts.len() >= ATTEMPT_RECORDS_MAX {
            // At most two attempts run at once, so a finished one exists.
            if let Some(oldest) = task.attempts.iter().position(|old| old.ended_at.is_some()) {
                task.attempts.remove(oldest);
            }
        }
        // Save memory: there are many tasks, and most have one attempt.
        task.attempts.reserve_exact(1);
        task.attempts.push(Attempt {
            attempt: self.attempt,
            worker: self.worker.clone(),
            leased_at: self.now,
            ended_at: None,
            problem: None,
        });
        task.attempt = self.attempt;
        if matches!(task.state, TaskState::Leased(_)) {
            task.second = Some(lease);
        } else {
            task.state = TaskState::Leased(lease);
        }
    }
}

// === impl RenewLeases ===

impl RenewLeases {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let mut lost = Vec::new();
        for attempt in &self.leases {
            if state.check_holder(*attempt, &self.worker).is_err() {
                lost.push(*attempt);
                continue;
            }
            let longest = state.longest(&attempt.task);
            let counts_gaps = state.level() >= CHARGES_LEVEL;
            state.update_task(&attempt.task, |task| {
                if let Some(lease) = task.lease_mut(attempt.attempt) {
                    let (last, before) =
                        (lease.leased_at.saturating_add(longest), lease.expires_at);
                    lease.expires_at = before.max(self.expires_at.min(last));
                    if counts_gaps {
                        // A new leader renews leases that have ended during an outage.
                        let gap_ms = self.now.min(lease.expires_at).saturating_sub(before);
                        lease.gap_ms = lease.gap_ms.saturating_add(gap_ms);
                    }
                }
            });
        }
        Ok(Outcome::Renewed { lost })
    }
}

// === impl CompleteTask ===

impl CompleteTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (id, now) = (self.task, self.now);
        let attempt = AttemptRef::new(id, self.attempt);
        if state.check_completion(attempt, &self.worker, &self.completion)? {
            return Ok(Outcome::Completed {
                stop: Vec::new(),
                leaf: None,
            });
        }
        let (task, lease) = state.check_running(attempt)?;
        let (kind, lease) = (task.kind, lease.clone());
        let prove_us = state.one_thread_us(&kind, &self.timings, lease.threads, self.processor_ms);
        let tenant = task.tenant.clone();
        let queued_ms = lease.leased_at.saturating_sub(task.submitted_at);
        let stop = others(task, self.attempt);
        let leaf = state.append_leaf(id, &self.completion, &self.acceptance, now)?;
        let rejection = state.settle(kind, &self.completion, now);
        if let TaskKind::Prove { circuit, .. } = &kind
            && !id.is_sealed()
        {
            // The proof is stored, and must stay verifiable.
            state.set_evictable(circuit, None);
            state.add_reader(*circuit, &tenant);
        }
        self.measure(state, &kind, prove_us);
        state.settle_charge(&tenant, &lease, thread_ms(&self.timings, prove_us), now);
        state.end_attempt_record(attempt, rejection.clone(), now);
        state.update_task(&id, |task| {
            task.timings.clone_from(&self.timings);
            task.timings
                .insert(Stage::Queue, queued_ms.saturating_mul(1000));
            task.accepted = leaf.as_deref().map(|appended| Accepted {
                leaf: appended.index,
                salt: self.acceptance.salt,
            });
        });
        let done = || TaskState::Done(self.completion.clone());
        state.finish_task(&id, rejection.map_or_else(done, TaskState::Failed), now);
        if let Some(processor_ms) = self.processor_ms {
            state.bill_time(&id, processor_ms);
        }
        Ok(Outcome::Completed { stop, leaf })
    }

    /// Records the attempt's time and memory, to estimate later attempts.
    fn measure(&self, state: &mut State, kind: &TaskKind, prove_us: u64) {
        let (TaskKind::Prove { circuit, .. } | TaskKind::PrepareCircuit { circuit }) = kind else {
            return;
        };
        let work = state
            .ready_circuit(circuit)
            .map_or(0, |(_, facts)| facts.work);
        let Some(record) = state.circuit_mut(circuit) else {
            return;
        };
        let measured = &mut record.measured;
        if matches!(kind, TaskKind::PrepareCircuit { .. }) {
            measured.count_keygen(&self.timings);
            return;
        }
        measured.count(&self.timings, prove_us, self.peak_memory_bytes);
        let prove_us = measured.prove_us;
        // The pace predicts other circuits, which a processor may have to prove.
        if !self.timings.contains_key(&Stage::Gpu) {
            state
                .facts_mut()
                .schedule
                .proving_speed
                .count(work, prove_us);
        }
    }
}

// === impl State ===

impl State {
    fn may_be_leased(&self, task: &TaskRecord, now: Millis) -> bool {
        let TaskState::Queued { not_before } = task.state else {
            return false;
        };
        let ready = match task.kind {
            TaskKind::Prove { circuit, .. } => self.provable_circuit(&circuit).is_some(),
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => true,
        };
        ready && not_before <= now
    }

    /// Returns how long an attempt at a task may last, however often its lease is renewed.
    fn longest(&self, id: &TaskId) -> Millis {
        let estimate = self.task(id).map_or(0, |task| {
            let threads = task.leases().map(|lease| lease.threads).min();
            let threads = self.fewest_threads(threads.unwrap_or(1));
            self.estimate(&task.kind, threads, false).duration_ms
        });
        // Below level 6, some members may run a build without this rule.
        let task = self.task(id).filter(|_| self.level() >= 6);
        let steps = task.map_or(1, |task| self.need_of(task).least / ATTEMPT_STEP_BYTES);
        // A day at most, because a worker reported the need.
        estimate
            .saturating_mul(ATTEMPT_ESTIMATES_MAX)
            .max(ATTEMPT_MS_MIN * steps.clamp(1, 48))
    }

    /// Refuses a worker that does not have the attempt's lease.
    pub(super) fn check_holder(
        &self,
        attempt: AttemptRef,
        worker: &WorkerId,
    ) -> Result<(&TaskRecord, &Lease), Refusal> {
        let (task, lease) = self.check_running(attempt)?;
        if lease.worker != *worker {
            let AttemptRef { task, attempt } = attempt;
            return Err(Refusal::ForeignLease { task, attempt });
        }
        Ok((task, lease))
    }

    /// Refuses an attempt that is not running.
    pub(super) fn check_running(
        &self,
        AttemptRef { task: id, attempt }: AttemptRef,
    ) -> Result<(&TaskRecord, &Lease), Refusal> {
        let task = self.unfinished(&id)?;
        match task.lease_of(attempt) {
            Some(lease) => Ok((task, lease)),
            None if task.attempt == attempt => Err(Refusal::NotLeased(id)),
            None => Err(Refusal::StaleAttempt {
                task: id,
                attempt,
                current: task.attempt,
            }),
        }
    }

    /// Checks whether a result would be accepted. Returns `true` when it was accepted before and is
    /// sent again because the answer got lost.
    ///
    /// # Errors
    /// The refusal that applying the result would give.
    pub fn check_completion(
        &self,
        attempt: AttemptRef,
        worker: &WorkerId,
        completion: &Completion,
    ) -> Result<bool, Refusal> {
        let repeated = self.task(&attempt.task).is_some_and(|task| {
            let won = |record: &Attempt| {
                record.attempt == attempt.attempt
                    && record.worker == *worker
                    && record.problem.is_none()
            };
            task.completion() == Some(completion) && task.attempts.iter().any(won)
        });
        if repeated {
            return Ok(true);
        }
        let (task, _) = self.check_holder(attempt, worker)?;
        let fits = matches!(
            (task.kind, completion),
            (
                TaskKind::InspectPlugin { .. },
                Completion::PluginInspected { .. }
            ) | (
                TaskKind::PrepareCircuit { .. },
                Completion::CircuitPrepared(_)
            ) | (TaskKind::Prove { .. }, Completion::Proved { .. })
        );
        if fits {
            Ok(false)
        } else {
            Err(Refusal::CompletionMismatch(attempt.task))
        }
    }

    /// Applies a result to its plugin or circuit. A result of the right kind may still be unusable:
    /// then the task fails with the returned problem.
    fn settle(&mut self, kind: TaskKind, completion: &Completion, now: Millis) -> Option<Problem> {
        match (kind, completion) {
            (TaskKind::InspectPlugin { plugin }, Completion::PluginInspected { .. }) => {
                let problem = self.finish_inspection(plugin, completion, now).err()?;
                self.reject_plugin(&plugin, &problem);
                Some(problem)
            }
            (TaskKind::PrepareCircuit { circuit }, Completion::CircuitPrepared(facts)) => {
                self.finish_preparation(&circuit, *facts, now);
                None
            }
            // A proof changes only its task. Mismatched pairs were refused earlier.
            _ => None,
        }
    }
}

/// Returns the task's other running attempts.
pub(super) fn others(task: &TaskRecord, attempt: u32) -> Vec<AttemptRef> {
    let mut running = task.running();
    running.retain(|other| other.attempt != attempt);
    running
}
