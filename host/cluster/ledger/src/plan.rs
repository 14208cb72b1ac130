//! [`plan`] decides what the leader should do now. [`State::apply`](crate::State::apply) checks
//! each decision again, so a plan made on an old state is refused and does no harm.
//!
//! - Tenants share by weight (`commands/shares.rs`): one that submits many tasks delays another
//!   tenant's first task by the end of one running task at most.
//! - Within a tenant inspections go first, then preparations, then proofs. Proofs go by priority
//!   plus age, so no proof starves: see `limits::PRIORITY_STEP_MS`.
//! - A worker's running attempts never exceed its slots or its memory. When a task is next and has waited
//!   `limits::RESERVE_AFTER_MS` for room, one worker is reserved and takes nothing else until the
//!   task fits. There is one reservation at a time, and it is replicated. So a large task is
//!   delayed by running tasks and by earlier large tasks, never by a stream of small ones. Short tasks still
//!   pass while the task waits for a long one: see `placement.rs`.
//! - The memory of an inspection or a preparation is known once a worker has made the circuit. If
//!   that worker is too small, a larger one gets the next attempt. If no worker is larger, the task
//!   fails.
//! - A task goes only to a worker that can run it, and a retry goes elsewhere: see `demand.rs`.
//! - A straggler near its deadline gets a second attempt on another worker, from slots that no
//!   other task needs.
//!
//! The cost of planning grows with the plan, not the queue: only the heads of the queues are read,
//! and each worker and tenant once.

use std::collections::BTreeSet;

use crate::commands::{ExpireLease, ExpireTask, LeaseTask, OfferKey, RefuseTask, ReserveWorker};
use crate::demand::Demand;
use crate::fair::{Candidate, FairQueue};
use crate::limits::{
    EARLY_ATTEMPTS_MAX, LARGER_WORKER_WAIT_MS, PLAN_MAX, RESERVE_AFTER_MS, SPECULATION_FACTOR,
    STRAGGLER_FACTOR, WORKER_RETURN_MS,
};
use crate::placement::{Allocation, Fit, FreeWorkers, WorkerFilter, larger_worker};
use crate::{
    AttemptRef, Command, Digest, Expiry, Lease, Millis, PluginBackends, Reservation, State, TaskId,
    TaskKind, TaskRecord, TaskState, WorkerView,
};

/// How to plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlanOptions {
    /// How long a lease lasts without a renewal.
    pub lease_ms: Millis,
    /// Since when workers of the previous leader can join the current leader; 0 if there was no
    /// previous leader.
    pub leads_since: Millis,
}

/// Returns the commands that are due: they end leases and tasks that are past their deadline, and
/// give waiting tasks to free workers.
///
/// At most `PLAN_MAX` commands are returned; the caller applies them and calls again until the
/// result is empty. All other tasks wait for a command or for [`State::next_deadline`].
pub fn plan(
    state: &State,
    now: Millis,
    options: &PlanOptions,
    workers: &[WorkerView],
    backends: &PluginBackends,
) -> Vec<Command> {
    plan_with_parked(state, now, options, workers, backends, &BTreeSet::new())
}

/// As [`plan`]. The `parked` attempts only wait for a verdict, so they take nothing of their workers.
pub fn plan_with_parked(
    state: &State,
    now: Millis,
    options: &PlanOptions,
    workers: &[WorkerView],
    backends: &PluginBackends,
    parked: &BTreeSet<AttemptRef>,
) -> Vec<Command> {
    let mut commands = expirations(state, now);
    let mut round = Round {
        state,
        now,
        lease_ms: options.lease_ms,
        leads_since: options.leads_since,
        workers,
        backends,
        places: FreeWorkers::new(state, workers, backends, parked),
        reservation: state.reservation(),
    };
    // The queue reads every tenant that has tasks, and a backlog mostly finds all workers busy.
    if round.reservation.is_none() && !round.places.any_free() {
        return commands;
    }
    let mut queue = FairQueue::new(state, now);
    commands.extend(round.honour_reservation(&mut queue));
    round.lease_queued(&mut queue, &mut commands);
    round.second_attempts(&mut commands);
    commands
}

/// The working state of one call of `plan`.
struct Round<'a> {
    state: &'a State,
    now: Millis,
    lease_ms: Millis,
    leads_since: Millis,
    workers: &'a [WorkerView],
    backends: &'a PluginBackends,
    places: FreeWorkers<'a>,
    /// The current reservation; `None` once it turns out to be void.
    reservation: Option<&'a Reservation>,
}

// === impl Round ===

impl<'a> Round<'a> {
    fn demand(&self, task: &TaskRecord) -> Demand<'a> {
        Demand::of(self.state, task, self.now, self.workers, self.backends)
    }

    /// Leases the task that a worker is reserved for, or closes the worker for others. A
    /// reservation on a worker that left, or is too small by now, is void.
    fn honour_reservation(&mut self, queue: &mut FairQueue<'_>) -> Option<Command> {
        let Reservation { task, worker } = self.reservation?;
        let task = self.state.task(task)?;
        let demand = self.demand(task);
        let digest = circuit_digest(self.state, &task.kind);
        if !self.places.reserve(worker, &demand) {
            self.reservation = None;
            return None;
        }
        let may_start = matches!(task.state, TaskState::Queued { not_before } if not_before <= self.now)
            && !is_late(task, self.now);
        if !may_start {
            return None;
        }
        let choices = [WorkerFilter::Worker(worker), WorkerFilter::Any];
        let fits = choices.map(|only| self.places.find(&demand, digest, 1, &only));
        let placed = fits.into_iter().find_map(|fit| match fit {
            Fit::Now(placed) => Some(placed),
            Fit::Later | Fit::Never => None,
        })?;
        queue.charge(&task.tenant, self.state.charge_of(&task.kind));
        self.lease(task, &placed, false)
    }

    /// Leases queued tasks in the fair order, as long as there is room.
    fn lease_queued(&mut self, queue: &mut FairQueue<'_>, commands: &mut Vec<Command>) {
        while commands.len() < PLAN_MAX && self.places.any_free() {
            let Some(candidate) = queue.peek() else {
                return;
            };
            let task = self.state.task(&candidate.key.task);
            let Some(task) = task.filter(|task| !self.passes_over(task)) else {
                queue.skip();
                continue;
            };
            let offer = self.state.offer_for(&task.kind);
            if offer.is_some_and(|offer| !self.may_begin_early(task, offer)) {
                queue.block(candidate.lane);
                continue;
            }
            let demand = self.demand(task);
            let digest = circuit_digest(self.state, &task.kind);
            match self
                .places
                .find(&demand, digest, queue.left(), &WorkerFilter::Any)
            {
                Fit::Now(placed) => {
                    commands.extend(self.lease(task, &placed, false));
                    queue.take(self.state.charge_of(&task.kind));
                }
                Fit::Later => {
                    // A worker that is kept for such a proof could not confirm its key.
                    if offer.is_none() && self.reservation.is_none() && is_overdue(task, self.now) {
                        commands.extend(self.reserve(task, &demand));
                    }
                    self.pass(queue, candidate, demand.holds_for_lane(&task.kind));
                }
                Fit::Never => {
                    commands.extend(self.refuse(task, &demand));
                    self.pass(queue, candidate, demand.holds_for_lane(&task.kind));
                }
            }
        }
    }

    /// Says whether a proof may begin with an unconfirmed key. The confirmation gets its worker first.
    fn may_begin_early(&self, proof: &TaskRecord, offer: &OfferKey) -> bool {
        let preparation = self.state.task(&offer.attempt.task);
        preparation.is_some_and(|task| task.lease().is_some())
            && self.state.running_of(&proof.tenant) < EARLY_ATTEMPTS_MAX
    }

    /// Skips the next task and the rest of its lane. If this task needs more than the others in its
    /// lane, skips only this task.
    fn pass(&self, queue: &mut FairQueue<'_>, next: Candidate, holds_for_lane: bool) {
        match holds_for_lane
            && self
                .state
                .task(&next.key.task)
                .is_none_or(|task| task.needed_bytes.is_none())
        {
            true => queue.block(next.lane),
            false => queue.skip(),
        }
    }

    /// Refuses an inspection or a preparation that was too large for a worker. It first waits for a
    /// larger worker to join, and for the previous leader's workers to return. A proof keeps
    /// waiting, because a large enough worker existed when it was admitted.
    fn refuse(&self, task: &TaskRecord, demand: &Demand<'_>) -> Option<Command> {
        task.needed_bytes?;
        let outgrown_at = task.attempts.last()?.ended_at?;
        let may_join = self.now.saturating_sub(outgrown_at) < LARGER_WORKER_WAIT_MS;
        let may_return = self.now.saturating_sub(self.leads_since) < WORKER_RETURN_MS;
        if may_join || may_return || matches!(task.kind, TaskKind::Prove { .. }) {
            return None;
        }
        let (_, largest_bytes) = larger_worker(self.state, demand, self.workers)?;
        Some(Command::from(RefuseTask {
            task: task.id,
            largest_bytes,
            now: self.now,
        }))
    }

    /// Says whether a task is handled elsewhere in the plan: it is late, or has the reservation.
    fn passes_over(&self, task: &TaskRecord) -> bool {
        is_late(task, self.now) || self.reservation.is_some_and(|held| held.task == task.id)
    }

    fn reserve(&mut self, task: &TaskRecord, demand: &Demand<'_>) -> Option<Command> {
        let worker = self.places.nearest(demand)?.0.clone();
        self.places.reserve(&worker, demand);
        Some(Command::from(ReserveWorker {
            task: task.id,
            worker,
        }))
    }

    /// Gives stragglers near their deadline a second attempt, from the remaining capacity.
    fn second_attempts(&mut self, commands: &mut Vec<Command>) {
        for (deadline, id) in self.state.lonely_by_deadline() {
            if commands.len() >= PLAN_MAX || !self.places.any_free() {
                return;
            }
            let Some(task) = self.state.task(&id) else {
                continue;
            };
            let Some(first) = task.lease().filter(|_| task.may_be_doubled()) else {
                continue;
            };
            let estimate = self.state.estimate(&task.kind, first.threads, false);
            if !is_straggler(first, estimate.duration_ms.max(1), deadline, self.now) {
                continue;
            }
            let digest = circuit_digest(self.state, &task.kind);
            let others = WorkerFilter::Not(&first.worker);
            let demand = self.demand(task);
            if let Fit::Now(placed) = self.places.find(&demand, digest, 1, &others) {
                commands.extend(self.lease(task, &placed, true));
            }
        }
    }

    fn lease(
        &mut self,
        task: &TaskRecord,
        placed: &Allocation,
        speculative: bool,
    ) -> Option<Command> {
        self.places.take(placed);
        Some(Command::from(LeaseTask {
            task: task.id,
            attempt: task.attempt.checked_add(1)?,
            worker: placed.worker.clone(),
            expires_at: self.now.saturating_add(self.lease_ms),
            now: self.now,
            threads: placed.threads,
            memory_bytes: placed.memory_bytes,
            speculative,
        }))
    }
}

/// Ends leases and tasks whose deadline passed.
fn expirations(state: &State, now: Millis) -> Vec<Command> {
    // The end of a late task ends its leases too.
    let is_in_time = |task: &TaskId| !state.task(task).is_some_and(|task| is_late(task, now));
    let leases = state
        .leases_by_deadline()
        .take_while(|(expires_at, _)| *expires_at <= now)
        .filter(|(_, lease)| is_in_time(&lease.task))
        .map(|(_, AttemptRef { task, attempt })| {
            let reason = Expiry::Deadline;
            Command::from(ExpireLease {
                task,
                attempt,
                reason,
                now,
                losses_max: None,
            })
        });
    let tasks = state
        .tasks_by_deadline()
        .take_while(|(deadline, _)| *deadline <= now)
        .map(|(_, task)| ExpireTask { task, now }.into());
    leases.chain(tasks).take(PLAN_MAX).collect()
}

/// Says whether a task's deadline has passed.
fn is_late(task: &TaskRecord, now: Millis) -> bool {
    task.deadline.is_some_and(|deadline| deadline <= now)
}

/// Says whether a queued task has waited long enough to get a reservation.
fn is_overdue(task: &TaskRecord, now: Millis) -> bool {
    let TaskState::Queued { not_before } = task.state else {
        return false;
    };
    now.saturating_sub(not_before.max(task.submitted_at)) >= RESERVE_AFTER_MS
}

/// Says whether an attempt is much slower than expected, with so little time left that a second one
/// must start now, and enough that it may succeed.
fn is_straggler(lease: &Lease, expected_ms: Millis, deadline: Millis, now: Millis) -> bool {
    let elapsed = now.saturating_sub(lease.leased_at);
    let left = deadline.saturating_sub(now);
    elapsed >= expected_ms.saturating_mul(STRAGGLER_FACTOR)
        && left <= expected_ms.saturating_mul(SPECULATION_FACTOR)
        && left >= expected_ms
}

/// Returns the digest by which workers know a proof's keys.
pub(crate) fn circuit_digest<'a>(state: &'a State, kind: &TaskKind) -> Option<&'a Digest> {
    match kind {
        TaskKind::Prove { circuit, .. } => state
            .provable_circuit(circuit)
            .map(|(_, facts)| &facts.circuit_digest),
        TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => None,
    }
}
