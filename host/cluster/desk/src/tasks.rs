//! Tasks: submit, show, cancel.

use std::sync::Arc;

use aureole_api::{Problem, codes, rest};
use aureole_coordinator::Trouble;
use aureole_ledger::commands;
use aureole_ledger::{
    CircuitId, Digest, Label, Millis, Outcome, TaskEntry, TaskId, TaskRecord, TenantId,
};
use aureole_store::{ArchivedTask, InputKey, Secret};
use aureole_telemetry::traceparent;
use aureole_verbs::{Caller, CancelTask, GetTask, Labelled, SubmitTask};
use aureole_worker_engine::Subject;
use base64::Engine as _;
use tracing::{Instrument as _, Span};

use super::{
    Desk, Handle,
    erase::refuse_erased,
    idempotency::{SubmissionOptions, within_limit},
    intake::{Incoming, SubmissionId},
    sealed, storage,
};

/// Largest input as canonical JSON. It equals the gateway's limit for a body.
pub(crate) const INPUT_BYTES_MAX: usize = 8 << 20;

// === impl Desk ===

impl Handle<SubmitTask> for Desk {
    async fn handle(&self, caller: &Caller, submission: SubmitTask) -> Result<rest::Task, Problem> {
        let submission = self.with_first_version(caller, submission).await?;
        let labels = rest::Labels::new();
        self.submit(caller, Labelled { submission, labels }, None, None)
            .await
    }
}

impl Handle<Labelled<SubmitTask>> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        mut labelled: Labelled<SubmitTask>,
    ) -> Result<rest::Task, Problem> {
        labelled.submission = self.with_first_version(caller, labelled.submission).await?;
        self.submit(caller, labelled, None, None).await
    }
}

impl Desk {
    /// A repeated submission with the same id returns the first one's task, even while the first is
    /// in progress or after a change of leader. The submission is spawned, so it completes even if
    /// the caller disconnects. `inputs` is the length of the input, if it is a list to prove together.
    pub(super) async fn submit(
        &self,
        caller: &Caller,
        labelled: Labelled<SubmitTask>,
        inputs: Option<u32>,
        input_key: Option<InputKey>,
    ) -> Result<rest::Task, Problem> {
        let (desk, caller) = (self.clone(), caller.clone());
        let id = labelled.submission.task;
        let work = async move {
            let turn = {
                let mut submitting = desk.submitting.lock();
                submitting.retain(|_, turn| Arc::strong_count(turn) > 1);
                Arc::clone(submitting.entry(id).or_default())
            };
            let held = turn.lock().await;
            let made = desk.submit_task(&caller, labelled, inputs, input_key).await;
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
    /// A repeated submission under the same idempotency key answers with the first one's task.
    async fn submit_task(
        &self,
        caller: &Caller,
        Labelled { submission, labels }: Labelled<SubmitTask>,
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
        rest::check_labels(&labels)?;
        let labels = Vec::from_iter(labels.iter().map(|(name, value)| Label::new(name, value)));
        let target = self.with_deferred_params(caller, target).await?;
        let resolved = self.resolve_target(caller, &target, inputs)?;
        let options = SubmissionOptions {
            priority,
            deadline,
            labels: labels.clone(),
            key,
        };
        let subject = inputs.map_or(Subject::Input, |_| Subject::Inputs);
        let taken = self.take_input(&caller.tenant, resolved.circuit(), options, input, subject);
        let (plain, idempotency) = taken.await?;
        // Look for a repetition before the checks for new tasks: by now the plugin may be retired
        // or the archive down.
        if let Some(first) = self.repeated(caller, idempotency).await? {
            return self.submitted(caller, first).await;
        }
        self.history.admit(&self.coordinator)?;
        let circuit = self.ensure_circuit(caller, &resolved).await?;
        self.admit_proof(caller, &circuit)?;
        let plain = self.check_input(caller, &circuit, plain, subject).await?;
        self.note_if_anonymous(&circuit).await?;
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
        let submit = commands::SubmitTask {
            task: fresh,
            circuit,
            input,
            priority,
            idempotency,
            now: self.coordinator.now(),
            tenant: caller.tenant.clone(),
            deadline,
            input_bytes,
            labels,
            submitter: Some(self.submitter(caller)),
        };
        // Record the trace before the task is queued, because it may be leased at once.
        self.coordinator
            .follow(fresh, traceparent(&Span::current()));
        let outcome = self.propose(submit).await;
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
        match self
            .task_anywhere(caller, task)
            .await
            .and_then(refuse_erased)
        {
            Ok(mut first) => match first.error.take() {
                Some(problem) => Err(problem.of_task(task)),
                None => Ok(first),
            },
            // The ledger keeps a key for longer than a short retention keeps its task.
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
        if let Some(entry) = self.coordinator.read(|state| state.entry(&id)) {
            if !caller.sees(&entry.record.tenant) {
                return Err(unknown(id));
            }
            return self.task_in_full(&entry).await;
        }
        let archived = self
            .archived_task(id)
            .await?
            .filter(|task| TenantId::new(&*task.tenant).is_ok_and(|tenant| caller.sees(&tenant)))
            .ok_or_else(|| unknown(id))?;
        self.with_proof(unarchived(&archived)?).await
    }

    async fn task_in_full(&self, entry: &TaskEntry) -> Result<rest::Task, Problem> {
        let view = self.task_view(entry).await?;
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
}

/// The answer for a task that does not exist, or that the caller may not see.
pub(super) fn unknown(id: TaskId) -> Problem {
    Problem::new(codes::task::UNKNOWN, format!("there is no task {id}"))
}

pub(super) fn unarchived(archived: &ArchivedTask) -> Result<rest::Task, Problem> {
    let mut task = serde_json::from_value(archived.document.clone())
        .map_err(|error| storage(&error, "an archived task is damaged"))?;
    sealed::conceal(archived.id, &mut task);
    Ok(task)
}
