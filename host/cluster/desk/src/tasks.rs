//! Tasks: submit, show, list, cancel.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard, PoisonError};

use aureole_api::{Problem, codes, rest};
use aureole_coordinator::Trouble;
use aureole_ledger::commands;
use aureole_ledger::{
    CircuitId, Digest, Millis, Outcome, Role, TaskId, TaskKind, TaskPhase, TaskRecord, TenantId,
};
use aureole_store::{ArchivedTask, Cursor, InputKey, Order, Page, Secret};
use aureole_telemetry::traceparent;
use aureole_verbs::{Caller, CancelTask, GetTask, ListTasks, Sort, SubmitTask};
use aureole_worker_engine::Subject;
use base64::Engine as _;
use tracing::{Instrument as _, Span};

use super::{
    Desk, Handle,
    idempotency::{SubmissionOptions, within_limit},
    intake::{Incoming, SubmissionId},
    no_history, sealed, storage,
};

/// Largest input as canonical JSON. It equals the gateway's limit for a body.
pub(crate) const INPUT_BYTES_MAX: usize = 8 << 20;

// === impl Desk ===

impl Handle<SubmitTask> for Desk {
    async fn handle(&self, caller: &Caller, submission: SubmitTask) -> Result<rest::Task, Problem> {
        let submission = self.with_first_version(caller, submission).await?;
        self.submit(caller, submission, None, None).await
    }
}

impl Desk {
    /// A repeated submission with the same id returns the first one's task, even while the first is
    /// in progress or after a change of leader. The submission is spawned, so it completes even if
    /// the caller disconnects. `inputs` is the length of the input, if it is a list to prove together.
    pub(super) async fn submit(
        &self,
        caller: &Caller,
        submission: SubmitTask,
        inputs: Option<u32>,
        input_key: Option<InputKey>,
    ) -> Result<rest::Task, Problem> {
        let (desk, caller) = (self.clone(), caller.clone());
        let id = submission.task;
        let work = async move {
            let turn = {
                let mut submitting = desk.submitting();
                submitting.retain(|_, turn| Arc::strong_count(turn) > 1);
                Arc::clone(submitting.entry(id).or_default())
            };
            let held = turn.lock().await;
            let made = desk
                .submit_task(&caller, submission, inputs, input_key)
                .await;
            drop(held);
            made
        };
        let made = tokio::spawn(work.in_current_span());
        made.await.map_err(|error| {
            tracing::error!(%error, "a submission ended without a result");
            Problem::new(
                codes::node::INTERNAL,
                "the submission could not be finished",
            )
        })?
    }
}

impl Handle<GetTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetTask { task: id, wait }: GetTask,
    ) -> Result<rest::Task, Problem> {
        if !wait.is_zero() && self.owns(caller, &id) {
            self.coordinator
                .wait_task(id, |view| view.task.is_finished(), wait)
                .await;
        }
        self.task_anywhere(caller, id).await
    }
}

impl Handle<ListTasks> for Desk {
    async fn handle(&self, caller: &Caller, filter: ListTasks) -> Result<rest::TaskPage, Problem> {
        let before = filter.before.as_deref().map(cursor).transpose()?;
        if filter.tenant.as_ref().is_some_and(|of| !caller.sees(of)) {
            // Another tenant's tasks look as if they did not exist.
            let (tasks, next) = (Vec::new(), None);
            return Ok(rest::TaskPage { tasks, next });
        }
        let plugin = match &filter.plugin {
            Some(reference) => Some(self.plugin_record(caller, reference)?.component),
            None => None,
        };
        let limit = filter.limit as usize;
        // Read the ledger first: a task that is archived meanwhile then appears in at least one of
        // the two.
        let live = self.live_tasks(caller, &filter, plugin.as_ref(), before.as_ref());
        let archived = aureole_store::TaskFilter {
            tenant: match &filter.tenant {
                Some(of) => Some(of.to_string()),
                None => (caller.role != Role::Admin).then(|| caller.tenant.to_string()),
            },
            kind: Some("prove".to_owned()),
            state: filter.state.map(|state| state.name().to_owned()),
            plugin: plugin.map(|component| component.to_string()),
            circuit: filter.circuit.map(|circuit| circuit.to_string()),
            code: filter.code.clone(),
            since_ms: filter.since,
            until_ms: filter.until,
            order: match filter.sort {
                Sort::Newest => Order::Newest,
                Sort::Oldest => Order::Oldest,
                Sort::Ended => Order::Ended,
            },
            after: before,
            limit: filter.limit,
        };
        // Unfinished tasks are only in the ledger, so they are listed even when the archive is down. So are the
        // tasks that ended last, because the ledger forgets the oldest first.
        let asked = match filter.sort {
            Sort::Newest | Sort::Oldest => filter.state.is_none_or(rest::TaskState::is_final),
            Sort::Ended => live.len() < limit,
        };
        let page = match asked {
            true => (self.whole_archive().await?.list(&archived).await)
                .map_err(|error| storage(&error, "the archive cannot be read"))?,
            false => Page {
                tasks: Vec::new(),
                next: None,
            },
        };
        let mut tasks = Vec::with_capacity(live.len() + page.tasks.len());
        for record in &live {
            tasks.push(in_list(self.task_view(record).await?));
        }
        for archived in &page.tasks {
            // The task may be archived and still in the ledger. List it once.
            if !live.iter().any(|record| record.id == archived.id) {
                tasks.push(in_list(unarchived(archived)?));
            }
        }
        let at = |task: &rest::Task| match filter.sort {
            Sort::Newest | Sort::Oldest => task.submitted_at,
            Sort::Ended => task.finished_at.unwrap_or(task.submitted_at),
        };
        tasks.sort_by(|a, b| (at(a), &a.id).cmp(&(at(b), &b.id)));
        if filter.sort != Sort::Oldest {
            tasks.reverse();
        }
        let more = page.next.is_some() || tasks.len() >= limit;
        tasks.truncate(limit);
        let next = tasks.last().filter(|_| more).and_then(|task| {
            let id = task.id.parse().ok()?;
            Some(
                Cursor {
                    at_ms: at(task).millis(),
                    id,
                }
                .to_string(),
            )
        });
        Ok(rest::TaskPage { tasks, next })
    }
}

impl Handle<CancelTask> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        CancelTask { task: id, only_if }: CancelTask,
    ) -> Result<rest::Task, Problem> {
        let _guard = self
            .lock_for_change(&only_if, self.task_anywhere(caller, id))
            .await?;
        if !self.owns(caller, &id) {
            let task = self.task_anywhere(caller, id).await?;
            if task.state == rest::TaskState::Cancelled {
                // A repeated cancel succeeds, even if only the archive still has the task.
                return Ok(task);
            }
            return Err(Problem::new(
                codes::task::FINISHED,
                format!("task {id} has ended already: {}", task.state),
            ));
        }
        // The outcome is not needed: the record is read back below.
        let _ = self
            .propose(commands::CancelTask {
                task: id,
                now: self.coordinator.now(),
            })
            .await?;
        self.task_anywhere(caller, id).await
    }
}

impl Desk {
    fn submitting(&self) -> MutexGuard<'_, BTreeMap<TaskId, Arc<tokio::sync::Mutex<()>>>> {
        self.submitting
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// A repeated submission under the same idempotency key answers with the first one's task.
    async fn submit_task(
        &self,
        caller: &Caller,
        submission: SubmitTask,
        inputs: Option<u32>,
        input_key: Option<InputKey>,
    ) -> Result<rest::Task, Problem> {
        let SubmitTask {
            task: fresh,
            target,
            input,
            priority,
            deadline,
            idempotency_key: key,
        } = submission;
        if self.coordinator.read(|state| state.task(&fresh).is_some()) {
            // An earlier attempt succeeded.
            return self.task_anywhere(caller, fresh).await;
        }
        let target = self.with_deferred_params(caller, target).await?;
        let resolved = self.resolve_target(caller, &target, inputs)?;
        let options = SubmissionOptions {
            priority,
            deadline,
            key,
        };
        let subject = inputs.map_or(Subject::Input, |_| Subject::Inputs);
        let taken = self.take_input(&caller.tenant, resolved.circuit(), options, input, subject);
        let (plain, idempotency) = taken.await?;
        // Look for a repetition before the checks for new tasks: by now the plugin may be retired
        // or the archive down.
        if let Some(first) = self.repeated(caller, idempotency)? {
            return self.submitted(caller, first).await;
        }
        self.history.admit(&self.coordinator)?;
        let circuit = self.ensure_circuit(caller, &resolved).await?;
        self.admit_proof(caller, &circuit)?;
        let plain = self.check_input(caller, &circuit, plain, subject).await?;
        self.admit_deadline(deadline)?;
        let input_bytes = plain.len() as u64;
        let incoming = Incoming::Input {
            submission: SubmissionId::new(fresh, idempotency),
            circuit,
            bytes: input_bytes,
        };
        let reservation = self.reserve(&caller.tenant, incoming)?;
        // Only the steps from here on are timed: a tenant can make the earlier ones slow, with a costly schema.
        let work = self
            .coordinator
            .begin_work(Trouble::Submissions, input_bytes);
        let input = match self.seal(input_key, fresh, plain).await {
            Ok(input) => input,
            Err(problem) => {
                work.fail();
                return Err(problem);
            }
        };
        let command = commands::SubmitTask {
            task: fresh,
            circuit,
            input,
            priority,
            idempotency,
            now: self.coordinator.now(),
            tenant: caller.tenant.clone(),
            deadline,
            input_bytes,
        };
        // Record the trace before the task is queued, because it may be leased at once.
        self.coordinator
            .follow(fresh, traceparent(&Span::current()));
        let outcome = self.propose(command).await;
        drop((reservation, work));
        let task = match outcome {
            Ok(Outcome::TaskSubmitted { task, .. }) => task,
            Ok(_) => {
                return Err(Problem::new(
                    codes::node::INTERNAL,
                    "the ledger returned an unexpected outcome",
                ));
            }
            Err(problem) => {
                // Only a refusal guarantees that no task was created.
                if problem.status() < 500 {
                    self.forget_input(fresh, &input).await;
                }
                return Err(problem);
            }
        };
        if task == fresh {
            return self.task_anywhere(caller, task).await;
        }
        self.forget_input(fresh, &input).await;
        self.submitted(caller, task).await
    }

    /// Answers a repeated submission with its task, or with the problem that the task failed with.
    async fn submitted(&self, caller: &Caller, task: TaskId) -> Result<rest::Task, Problem> {
        let record = self.coordinator.read(|state| state.task(&task).cloned());
        match record {
            None => self.submitted_before(caller, task).await,
            Some(record) => match record.problem() {
                Some(problem) => Err(self.api_problem_with_failures(problem).await.of_task(task)),
                None => self.task_in_full(&record).await,
            },
        }
    }

    /// Answers a repeated submission whose key is still in the ledger, but whose task has left it.
    async fn submitted_before(&self, caller: &Caller, task: TaskId) -> Result<rest::Task, Problem> {
        match self.task_anywhere(caller, task).await {
            Ok(mut archived) => match archived.error.take() {
                Some(problem) => Err(problem.of_task(task)),
                None => Ok(archived),
            },
            Err(problem) if problem.is(codes::task::UNKNOWN) => {
                let detail = format!("the Idempotency-Key was used for {task}, which has ended");
                Err(Problem::new(codes::task::FORGOTTEN, detail).of_task(task))
            }
            Err(problem) => Err(problem),
        }
    }

    /// Refuses a deadline that has passed.
    fn admit_deadline(&self, deadline: Option<Millis>) -> Result<(), Problem> {
        let now = self.coordinator.now();
        let Some(deadline) = deadline.filter(|deadline| *deadline <= now) else {
            return Ok(());
        };
        let [deadline, now] = [deadline, now].map(rest::Timestamp::from_millis);
        let detail = format!("the deadline {deadline} has passed: the server's time is {now}");
        Err(Problem::new(codes::task::DEADLINE_PAST, detail).at("/deadline"))
    }

    /// Checks an input, or each of a list, against its plugin's schema. Returns the input for the plugin.
    pub(super) async fn check_input(
        &self,
        caller: &Caller,
        circuit: &CircuitId,
        input: Secret,
        subject: Subject,
    ) -> Result<Secret, Problem> {
        let plugin = self.circuit_record(caller, circuit)?.plugin;
        let description = self.coordinator.read(|state| {
            state
                .plugin(&plugin)?
                .facts
                .as_ref()
                .map(|facts| facts.description)
        });
        let Some(description) = description else {
            return Err(Problem::new(
                codes::plugin::NOT_READY,
                "the plugin has no description yet",
            ));
        };
        let input = Arc::new(input);
        let checked = self.check_schema(&caller.tenant, &description, subject, Arc::clone(&input));
        match checked.await? {
            Some(changed) => within_limit(changed),
            None => Ok(Arc::try_unwrap(input)
                .unwrap_or_else(|shared| Secret::new(shared.expose().to_vec()))),
        }
    }

    /// Encrypts an input with its own key and stores it. The plaintext goes no further.
    async fn seal(
        &self,
        key: Option<InputKey>,
        task: TaskId,
        plain: Secret,
    ) -> Result<Digest, Problem> {
        let unsealed = |error| self.not_stored(&error, "the input cannot be sealed");
        let sealed = self.keys.encrypt(key, task, plain).await;
        let sealed = sealed.map_err(unsealed)?;
        let key = self.keys.store(task, sealed.digest, sealed.key);
        let (key, stored) = tokio::join!(key, self.depot.put(sealed.bytes.into()));
        key.map_err(unsealed)?;
        stored.map_err(|error| self.not_stored(&error, "the input cannot be stored"))
    }

    /// Destroys this member's key of an input that no task will use, and removes the sealed bytes.
    /// The other members do so when they sweep.
    pub(crate) async fn forget_input(&self, task: TaskId, input: &Digest) {
        if let Err(error) = self.keys.forget(task, *input).await {
            tracing::error!(%task, error = &error as &dyn std::error::Error, "cannot destroy an input's key");
        }
        if let Err(error) = self.depot.remove(input).await {
            tracing::warn!(%task, error = &error as &dyn std::error::Error, "cannot remove a sealed input from the depot");
        }
    }

    /// Whether the ledger has this task and the caller may see it.
    pub(super) fn owns(&self, caller: &Caller, id: &TaskId) -> bool {
        let of = |task: &TaskRecord| caller.sees(&task.tenant);
        self.coordinator
            .read(|state| state.task(id).is_some_and(of))
    }

    /// Returns a task that the caller may see, from the ledger or the archive.
    pub(super) async fn task_anywhere(
        &self,
        caller: &Caller,
        id: TaskId,
    ) -> Result<rest::Task, Problem> {
        let unknown = || Problem::new(codes::task::UNKNOWN, format!("there is no task {id}"));
        if let Some(record) = self.coordinator.read(|state| state.task(&id).cloned()) {
            if !caller.sees(&record.tenant) {
                return Err(unknown());
            }
            return self.task_in_full(&record).await;
        }
        let archived = self.history.task(&self.coordinator, id).await;
        let archived = archived
            .map_err(|error| no_history(&error))?
            .filter(|task| TenantId::new(&*task.tenant).is_ok_and(|tenant| caller.sees(&tenant)))
            .ok_or_else(unknown)?;
        self.with_proof(unarchived(&archived)?).await
    }

    async fn task_in_full(&self, record: &TaskRecord) -> Result<rest::Task, Problem> {
        let view = self.task_view(record).await?;
        self.with_proof(view).await
    }

    /// Adds the proof's bytes, which lists leave out.
    async fn with_proof(&self, mut view: rest::Task) -> Result<rest::Task, Problem> {
        if let Some(proof) = &mut view.proof {
            let digest = proof
                .digest
                .parse()
                .map_err(|error| storage(&error, "a stored proof digest is malformed"))?;
            let bytes = self.proof_blob(&digest).await?;
            proof.base64 = Some(base64::engine::general_purpose::STANDARD.encode(&bytes));
            self.add_for_ethereum(&mut view, &bytes).await?;
        }
        Ok(view)
    }

    fn live_tasks(
        &self,
        caller: &Caller,
        filter: &ListTasks,
        plugin: Option<&Digest>,
        before: Option<&Cursor>,
    ) -> Vec<TaskRecord> {
        let ListTasks { state, sort, .. } = *filter;
        let phase = state.map(|state| match state {
            rest::TaskState::Queued => TaskPhase::Queued,
            rest::TaskState::Running => TaskPhase::Running,
            rest::TaskState::Done => TaskPhase::Done,
            rest::TaskState::Failed => TaskPhase::Failed,
            rest::TaskState::Cancelled => TaskPhase::Cancelled,
        });
        self.coordinator.read(|ledger| {
            let of_plugin = |task: &TaskRecord| match task.kind {
                TaskKind::Prove { circuit, .. } => {
                    filter.circuit.is_none_or(|wanted| wanted == circuit)
                        && plugin.is_none_or(|component| {
                            ledger
                                .circuit(&circuit)
                                .is_some_and(|circuit| circuit.plugin == *component)
                        })
                }
                _ => false,
            };
            let of_tenant = |task: &TaskRecord| {
                let asked = filter.tenant.as_ref();
                caller.sees(&task.tenant) && asked.is_none_or(|asked| task.tenant == *asked)
            };
            let has_code = |task: &TaskRecord| {
                let code = task.problem().map(|problem| &problem.code);
                filter.code.is_none() || filter.code.as_ref() == code
            };
            let is_wanted = |task: &&TaskRecord| {
                (of_tenant(task) && of_plugin(task) && has_code(task))
                    && phase.is_none_or(|phase| phase == task.phase())
                    && filter.since.is_none_or(|since| task.submitted_at >= since)
                    && filter.until.is_none_or(|until| task.submitted_at < until)
                    && before.is_none_or(|before| is_past(task, before, sort))
            };
            let limit = filter.limit as usize;
            if sort == Sort::Ended {
                let ended = ledger.finished_tasks().rev().filter(is_wanted);
                return ended.take(limit).cloned().collect();
            }
            let (mut from, mut to) = (
                (filter.since.unwrap_or(0), TaskId::from_bytes([0; 16])),
                (
                    filter.until.unwrap_or(Millis::MAX),
                    TaskId::from_bytes([0; 16]),
                ),
            );
            let cursor = before.map(|before| (before.at_ms, before.id));
            match sort {
                Sort::Oldest => from = cursor.map_or(from, |cursor| cursor.max(from)),
                _ => to = cursor.map_or(to, |cursor| cursor.min(to)),
            }
            let own = (caller.role != Role::Admin).then_some(&caller.tenant);
            let tenant = filter.tenant.as_ref().or(own);
            let oldest_first = sort == Sort::Oldest;
            let tasks = ledger.tasks_by_time(tenant, phase, (from, to), oldest_first);
            tasks.filter(is_wanted).take(limit).cloned().collect()
        })
    }
}

/// Returns a task's sort key for this order.
fn sort_key(task: &TaskRecord, sort: Sort) -> (Millis, TaskId) {
    let at = match sort {
        Sort::Newest | Sort::Oldest => task.submitted_at,
        Sort::Ended => task.finished_at.unwrap_or(task.submitted_at),
    };
    (at, task.id)
}

/// Whether a task comes after a cursor in a list of this order.
fn is_past(task: &TaskRecord, cursor: &Cursor, sort: Sort) -> bool {
    let (task, cursor) = (sort_key(task, sort), (cursor.at_ms, cursor.id));
    match sort {
        Sort::Newest | Sort::Ended => task < cursor,
        Sort::Oldest => task > cursor,
    }
}

/// Reads a cursor. It refuses times beyond the archive's range, which the archive would answer with an error.
fn cursor(text: &str) -> Result<Cursor, Problem> {
    let read: Option<Cursor> = text.parse().ok();
    let known = read.filter(|cursor| i64::try_from(cursor.at_ms).is_ok());
    known.ok_or_else(|| {
        Problem::new(
            codes::request::CURSOR,
            "`before` is not a valid cursor: use the `next` of the previous page",
        )
    })
}

/// Removes the detailed failures from a task's error. Lists leave them out.
fn in_list(mut task: rest::Task) -> rest::Task {
    task.error = task.error.map(|problem| problem.with_failures(Vec::new()));
    task
}

pub(super) fn unarchived(archived: &ArchivedTask) -> Result<rest::Task, Problem> {
    let mut task = serde_json::from_value(archived.document.clone())
        .map_err(|error| storage(&error, "an archived task is damaged"))?;
    sealed::conceal(archived.id, &mut task);
    Ok(task)
}

#[cfg(test)]
mod tests {
    //! Which cursors are accepted.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn a_cursor_round_trips_and_one_with_a_time_out_of_range_is_refused() {
        let of = |at_ms| {
            let id = TaskId::from_bytes([7; 16]);
            cursor(&Cursor { at_ms, id }.to_string())
        };
        let last = u64::try_from(i64::MAX).unwrap();
        assert_eq!(of(last).unwrap().at_ms, last);
        for beyond in [last + 1, u64::MAX] {
            let refused = of(beyond).unwrap_err();
            assert!(refused.is(codes::request::CURSOR), "{refused}");
        }
    }
}
