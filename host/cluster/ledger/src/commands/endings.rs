//! Ends of an attempt without a result: failed, expired and returned ones, and their consequences
//! for the task.

use minicbor::{Decode, Encode};

use super::Step;
use super::attempts::others;
use super::charges::Charge;
use crate::limits::{ATTEMPTS_MAX, BACKOFF_FIRST_MS, BACKOFF_MAX_MS, RETURNS_AT_ONCE, RETURNS_MAX};
use crate::{
    AttemptRef, Millis, Outage, Outcome, Problem, Refusal, State, TaskId, TaskKind, TaskRecord,
    TaskState, WorkerId, codes,
};

/// Ends an attempt without a result.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct FailAttempt {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The attempt.
    #[n(1)]
    pub attempt: u32,
    /// The worker that held the lease.
    #[n(2)]
    pub worker: WorkerId,
    /// The reason for the failure. The code `task.handed_back` counts as a return, not a strike.
    /// An [`Outage`] counts as neither.
    #[n(3)]
    pub problem: Problem,
    /// Whether another attempt could end differently.
    #[n(4)]
    pub retryable: bool,
    /// When the command was proposed.
    #[n(5)]
    pub now: Millis,
    /// The attempt's processor time, if its worker reported it. It is billed if the task fails with this attempt.
    #[n(6)]
    pub processor_ms: Option<u64>,
}

/// Ends an attempt whose worker cannot run the task. The next attempt goes to a worker with at least
/// the memory that this worker reported as needed.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct OutgrowWorker {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The attempt.
    #[n(1)]
    pub attempt: u32,
    /// The worker that held the lease.
    #[n(2)]
    pub worker: WorkerId,
    /// The problem that the worker reported.
    #[n(3)]
    pub problem: Problem,
    /// The memory that the task needs; 0 if the worker lacks something else.
    #[n(4)]
    pub needed_bytes: u64,
    /// When the command was proposed.
    #[n(5)]
    pub now: Millis,
}

/// Takes a lease away.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ExpireLease {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The attempt.
    #[n(1)]
    pub attempt: u32,
    /// Why the lease is taken away.
    #[n(2)]
    pub reason: Expiry,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
    /// The number of lost workers at which the task fails. Without it, a lost worker is a strike against the task.
    #[n(4)]
    pub losses_max: Option<u32>,
}

/// Why a lease is taken away.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub enum Expiry {
    /// The lease's deadline passed.
    #[n(0)]
    Deadline,
    /// The worker joined again without the attempt.
    #[n(1)]
    WorkerRestarted,
    /// The worker joined again without the attempt, after the leader changed or was restarted too.
    /// This is no evidence against the task, so it counts as a return, not a strike.
    #[n(2)]
    NodeRestarted,
}

/// Fails a task whose deadline passed.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ExpireTask {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// When the command was proposed.
    #[n(1)]
    pub now: Millis,
}

/// Fails a queued inspection or preparation that no joined worker has the memory for.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RefuseTask {
    /// The task.
    #[n(0)]
    pub task: TaskId,
    /// The memory of the largest worker.
    #[n(1)]
    pub largest_bytes: u64,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

/// How the end of an attempt counts against its task.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cost {
    /// The task fails at once.
    Final,
    /// Counts towards `ATTEMPTS_MAX`, with a back-off.
    Strike,
    /// Counts towards `RETURNS_MAX`. The first `RETURNS_AT_ONCE` returns have no back-off.
    Return,
    /// Counts towards this limit of lost workers, with a back-off.
    Loss(u32),
    /// Counts towards no limit and no quota, with a back-off.
    Outage,
}

// === impl FailAttempt ===

impl FailAttempt {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let outcome = self.end(state)?;
        if let Some(processor_ms) = self.processor_ms {
            state.bill_time(&self.task, processor_ms);
        }
        Ok(outcome)
    }

    fn end(&self, state: &mut State) -> Step {
        let attempt = AttemptRef::new(self.task, self.attempt);
        let kind = state.check_holder(attempt, &self.worker)?.0.kind;
        if !self.retryable && state.doubt_offer(&kind, &self.problem, self.now) {
            return Ok(Outcome::AttemptEnded {
                requeued: true,
                stop: Vec::new(),
            });
        }
        let is_outage = state.level() >= Outage::LEVEL && Outage::of(&self.problem).is_some();
        let cost = match self.retryable {
            true if self.problem.code == codes::task::HANDED_BACK => Cost::Return,
            true if is_outage => Cost::Outage,
            true => Cost::Strike,
            false => Cost::Final,
        };
        if self.problem.code == codes::proof::INVALID {
            state.count_invalid(&self.worker, self.now);
        }
        let charge = match cost {
            Cost::Outage => Charge::Outage,
            _ => Charge::of_failure(
                &self.problem,
                self.retryable,
                self.processor_ms.unwrap_or(0),
            ),
        };
        state.settle_attempt(attempt, charge, self.now);
        Ok(state.end_attempt(attempt, &self.problem, cost, self.now))
    }
}

// === impl OutgrowWorker ===

impl OutgrowWorker {
    /// Records the memory that the task needs. The attempt is no evidence against the task. It
    /// still counts as a return, because a worker could report this for ever.
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let attempt = AttemptRef::new(self.task, self.attempt);
        state.check_holder(attempt, &self.worker)?;
        state.update_task(&self.task, |task| {
            task.needed_bytes = task.needed_bytes.max(Some(self.needed_bytes));
        });
        // The worker may have recorded the circuit or made its keys.
        state.settle_attempt(attempt, Charge::DURATION, self.now);
        Ok(state.end_attempt(attempt, &self.problem, Cost::Return, self.now))
    }
}

// === impl ExpireLease ===

impl ExpireLease {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let cost_of_lost_worker = self.losses_max.map_or(Cost::Strike, Cost::Loss);
        let attempt = AttemptRef::new(self.task, self.attempt);
        let (_, lease) = state.check_running(attempt)?;
        if self.reason == Expiry::Deadline && self.now < lease.expires_at {
            return Err(Refusal::LeaseAlive {
                task: self.task,
                expires_at: lease.expires_at,
            });
        }
        let (worker, charge) = (&lease.worker, Charge::of_lost(lease));
        let (cost, code, detail) = match self.reason {
            Expiry::Deadline => (
                cost_of_lost_worker,
                codes::task::LEASE_EXPIRED,
                format!("worker {worker} was not heard of before the lease ended"),
            ),
            Expiry::WorkerRestarted => (
                cost_of_lost_worker,
                codes::task::WORKER_RESTARTED,
                format!("worker {worker} came back without the attempt"),
            ),
            Expiry::NodeRestarted => (
                Cost::Return,
                codes::task::NODE_RESTARTED,
                format!(
                    "worker {worker} came back without the attempt after the leader had changed or \
                     was restarted"
                ),
            ),
        };
        state.settle_attempt(attempt, charge, self.now);
        Ok(state.end_attempt(attempt, &Problem::new(code, detail), cost, self.now))
    }
}

// === impl ExpireTask ===

impl ExpireTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let task = state.unfinished(&self.task)?;
        let passed = |deadline: &Millis| *deadline <= self.now;
        let Some(deadline) = task.deadline.filter(passed) else {
            return Err(Refusal::DeadlineAhead(self.task));
        };
        let stop = task.running();
        let where_it_was = if stop.is_empty() { "queued" } else { "running" };
        let detail =
            format!("the task was still {where_it_was} when its deadline passed at {deadline} ms");
        let problem = Problem::new(codes::task::DEADLINE, detail);
        state.finish_task(&self.task, TaskState::Failed(problem), self.now);
        Ok(Outcome::TaskExpired { stop })
    }
}

// === impl RefuseTask ===

impl RefuseTask {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (id, largest) = (&self.task, self.largest_bytes);
        let task = state.unfinished(id)?;
        let waits = matches!(task.state, TaskState::Queued { .. })
            && !matches!(task.kind, TaskKind::Prove { .. });
        let needed = task
            .needed_bytes
            .filter(|needed| waits && *needed > largest);
        let needed = needed.ok_or(Refusal::NotWaiting(*id))?;
        let detail = format!(
            "parameters, keys and a proof of the circuit take about {needed} bytes of memory, the \
             largest worker has {largest}: make the circuit smaller, or start a larger worker and \
             send it again"
        );
        let problem = Problem::new(codes::circuit::TOO_LARGE_FOR_WORKERS, detail);
        state.fail_for_good(id, &problem, self.now);
        Ok(Outcome::TaskRefused)
    }
}

// === impl State ===

impl State {
    /// Ends an attempt without a result: the task goes on with its other attempt if it has one, is
    /// queued again, or fails when its budget is spent. Its charge must be settled before.
    fn end_attempt(
        &mut self,
        attempt: AttemptRef,
        problem: &Problem,
        cost: Cost,
        now: Millis,
    ) -> Outcome {
        let id = &attempt.task;
        self.end_attempt_record(attempt, Some(problem.clone()), now);
        let Some(task) = self.task(id) else {
            return Outcome::AttemptEnded {
                requeued: false,
                stop: Vec::new(),
            };
        };
        let (kind, stop) = (task.kind, others(task, attempt.attempt));
        let strikes = task.strikes + u32::from(cost == Cost::Strike);
        let returns = task.returns + u32::from(cost == Cost::Return);
        let losses = task
            .losses
            .saturating_add(u32::from(matches!(cost, Cost::Loss(_))));
        let verdict = match cost {
            // A second attempt that still runs may succeed.
            Cost::Loss(most) => (losses >= most && stop.is_empty()).then(|| lost(losses, problem)),
            Cost::Outage => None,
            Cost::Final => Some(problem.clone()),
            Cost::Strike | Cost::Return => exhausted(strikes, returns, problem),
        };
        self.update_task(id, |task| {
            task.strikes = strikes;
            task.returns = returns;
            task.losses = losses;
            if verdict.is_none() {
                let failures = match cost {
                    Cost::Strike => strikes,
                    Cost::Loss(_) => losses,
                    Cost::Outage => attempt.attempt,
                    Cost::Return | Cost::Final => returns.saturating_sub(RETURNS_AT_ONCE),
                };
                let wait = backoff_ms(failures).map_or(0, |wait| now.saturating_add(wait));
                release(task, attempt.attempt, wait);
            }
        });
        let Some(verdict) = verdict else {
            if let TaskKind::PrepareCircuit { circuit } = kind
                && problem.code != codes::task::KEY_UNCONFIRMED
            {
                self.close_offer(&circuit, None, now);
            }
            return Outcome::AttemptEnded {
                requeued: true,
                stop: Vec::new(),
            };
        };
        self.fail_for_good(id, &verdict, now);
        Outcome::AttemptEnded {
            requeued: false,
            stop,
        }
    }

    /// Ends an attempt and queues its task again. It counts towards no limit and no quota.
    pub(super) fn take_back(&mut self, attempt: AttemptRef, problem: &Problem, now: Millis) {
        self.settle_attempt(attempt, Charge::Outage, now);
        self.end_attempt_record(attempt, Some(problem.clone()), now);
        self.update_task(&attempt.task, |task| release(task, attempt.attempt, 0));
    }

    /// Fails a task, and rejects the plugin that it inspects or the circuit that it prepares.
    fn fail_for_good(&mut self, id: &TaskId, verdict: &Problem, now: Millis) {
        let kind = self.task(id).map(|task| task.kind);
        self.finish_task(id, TaskState::Failed(verdict.clone()), now);
        match kind {
            Some(TaskKind::InspectPlugin { plugin }) => self.reject_plugin(&plugin, verdict),
            Some(TaskKind::PrepareCircuit { circuit }) => {
                self.reject_circuit(&circuit, verdict, now);
            }
            Some(TaskKind::Prove { .. }) | None => {}
        }
    }

    /// Corrects the charges for attempts that are still running when their task ends.
    pub(super) fn settle_cut_off(&mut self, id: &TaskId, charge: Charge, now: Millis) {
        let Some(task) = self.task(id) else {
            return;
        };
        let mut cut_off = task.running();
        cut_off.retain(|running| {
            let mut records = task.attempts.iter();
            records.any(|old| old.attempt == running.attempt && old.ended_at.is_none())
        });
        for attempt in cut_off {
            self.settle_attempt(attempt, charge, now);
        }
    }

    /// Records the end of an attempt that is running.
    pub(super) fn end_attempt_record(
        &mut self,
        AttemptRef { task, attempt }: AttemptRef,
        problem: Option<Problem>,
        now: Millis,
    ) {
        self.update_task(&task, |task| {
            let record = task.attempts.iter_mut().find(|old| old.attempt == attempt);
            if let Some(record) = record
                && record.ended_at.is_none()
            {
                record.ended_at = Some(now);
                record.problem = problem;
            }
        });
    }
}

/// Takes an attempt's lease away. The task keeps its other lease, or is queued.
fn release(task: &mut TaskRecord, attempt: u32, not_before: Millis) {
    if task
        .second
        .as_ref()
        .is_some_and(|lease| lease.attempt == attempt)
    {
        task.second = None;
    } else if task.lease_of(attempt).is_some() {
        task.state = match task.second.take() {
            Some(other) => TaskState::Leased(other),
            None => TaskState::Queued { not_before },
        };
    }
}

/// Says why no further attempt is made, when the budget is spent.
fn exhausted(strikes: u32, returns: u32, last: &Problem) -> Option<Problem> {
    let detail = if strikes >= ATTEMPTS_MAX {
        format!(
            "{strikes} attempts failed, the last with {}: {}",
            last.code, last.detail
        )
    } else if returns >= RETURNS_MAX {
        format!(
            "{returns} attempts were returned unfinished, the last with {}",
            last.code
        )
    } else {
        return None;
    };
    let problem = Problem::new(codes::task::ATTEMPTS_EXHAUSTED, detail);
    Some(match &last.path {
        Some(path) => problem.at(path.clone()),
        None => problem,
    })
}

/// Says that too many workers were lost.
fn lost(losses: u32, last: &Problem) -> Problem {
    let detail = format!(
        "{losses} workers were lost while they ran the task, the last with {}: {}. Submit the task \
         again; operators raise the limit with `losses_max` in [worker]",
        last.code, last.detail
    );
    Problem::new(codes::task::ATTEMPTS_EXHAUSTED, detail)
}

/// Returns the back-off, which doubles with each failure. `None` if there were no failures.
fn backoff_ms(failures: u32) -> Option<Millis> {
    let doublings = failures.checked_sub(1)?.min(16);
    Some((BACKOFF_FIRST_MS << doublings).min(BACKOFF_MAX_MS))
}
