//! Carries out a Midnight request on the platform while its caller waits.

use std::{
    sync::Arc,
    time::{Duration, SystemTime},
};

use aureole_api::{Problem, codes, rest::TaskState};
use aureole_ledger::{Priority, TaskId, codes::may_describe_input};
use aureole_verbs::{
    Caller, CancelTask, Condition, GetProof, GetTask, OpenProof, Perform, RunPlugin, SubmitSealed,
    SubmitTask, Target, TaskKey, Verb,
};
use axum::{Extension, extract::FromRequestParts, http::request::Parts, response::Response};
use bytes::Bytes;
use serde_json::Value;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::{Midnight, status::millis};
use crate::{
    Platform,
    budget::Reservation,
    limits::{MIDNIGHT_OUTAGE_MAX, MIDNIGHT_TASK_MAX, WAIT_MAX},
    shared::Shared,
    submission::fresh_id,
};

/// The first and the longest pause between the tries of a verb.
const PAUSE_FIRST: Duration = Duration::from_millis(25);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// One request's access to the platform.
#[derive(Clone)]
pub(super) struct Work {
    pub(super) shared: Shared,
    pub(super) settings: Arc<Midnight>,
    pub(super) caller: Caller,
}

impl FromRequestParts<Shared> for Work {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, shared: &Shared) -> Result<Self, Response> {
        let (caller, Extension(settings)) =
            <(Caller, Extension<_>)>::from_request_parts(parts, shared).await?;
        let shared = shared.clone();
        Ok(Self {
            shared,
            settings,
            caller,
        })
    }
}

impl Work {
    /// Has the plugin answer a question with numbers.
    pub(super) async fn ask(&self, params: Value, input: Value) -> Result<Vec<u64>, Problem> {
        self.registered().await?;
        let plugin = self.settings.plugin.clone();
        let run = RunPlugin {
            plugin,
            params,
            input: input.into(),
        };
        let answer = self.retrying(run, &self.shared.stopping).await?;
        let words = answer.bytes.as_chunks().0.iter().step_by(4);
        Ok(words.copied().map(u64::from_le_bytes).collect())
    }

    /// Submits a task and returns its proof. Dropping the call cancels the task, unless it is running.
    pub(super) async fn prove(
        self,
        params: Value,
        input: Value,
        reservation: Reservation,
    ) -> Result<Bytes, Problem> {
        self.registered().await?;
        let task = match self.settings.keep_proofs {
            true => fresh_id(TaskId::from_bytes)?,
            false => fresh_id(TaskId::sealed)?,
        };
        let mut key = TaskKey([0; 32]);
        getrandom::fill(&mut key.0)
            .map_err(|_| internal("could not get random bytes for a key"))?;
        let submission = SubmitTask {
            task,
            target: Target::Plugin {
                plugin: self.settings.plugin.clone(),
                params: Some(params),
            },
            input: input.into(),
            priority: Priority::DEFAULT,
            deadline: Some(millis(SystemTime::now() + MIDNIGHT_TASK_MAX)),
            idempotency_key: None,
        };
        let abandoned = self.shared.stopping.child_token();
        let _on_hang_up = abandoned.clone().drop_guard();
        let attended = self.attend(SubmitSealed { submission, key }, reservation, abandoned);
        let ended = tokio::spawn(attended.in_current_span()).await;
        ended.map_err(|_| internal("the request ended without a result"))?
    }

    /// Sees a task through. The submission is never interrupted, or the cancellation could overtake it.
    async fn attend(
        self,
        verb: SubmitSealed,
        reservation: Reservation,
        abandoned: CancellationToken,
    ) -> Result<Bytes, Problem> {
        let (task, key) = (verb.submission.task, verb.key.clone());
        let submitted = self.retrying(verb, &abandoned).await;
        drop(reservation);
        let proof = match submitted {
            // Only a refusal guarantees that no task was created.
            Err(problem) if problem.status() < 500 => return Err(problem),
            Err(problem) => Err(problem),
            Ok(_) => {
                let proof = abandoned.run_until_cancelled(self.proof(task, key)).await;
                proof.unwrap_or_else(|| Err(stopping()))
            }
        };
        if proof
            .as_ref()
            .is_err_and(|problem| problem.task().is_none())
            && !self.should_finish(task).await
        {
            let only_if = Condition::default();
            let cancel = self.retrying(CancelTask { task, only_if }, &self.shared.stopping);
            if let Err(problem) = cancel.await {
                tracing::debug!(%task, code = problem.code(), "an abandoned task was not cancelled");
            }
        }
        proof
    }

    /// Whether an abandoned task is left to run. Cancelling it would kill its prover, with the keys and tables that
    /// other callers need.
    async fn should_finish(&self, task: TaskId) -> bool {
        if self.shared.stopping.is_cancelled() {
            return false;
        }
        let now = self.once(GetTask::now(task)).await;
        now.is_ok_and(|task| task.state == TaskState::Running)
    }

    /// Waits for a task's proof. A problem names the task if the task failed with it.
    async fn proof(&self, task: TaskId, key: TaskKey) -> Result<Bytes, Problem> {
        let (wait, stopping) = (WAIT_MAX, &self.shared.stopping);
        let ended = loop {
            let now = self.retrying(GetTask { task, wait }, stopping).await?;
            if now.state.is_final() {
                break now;
            }
        };
        let proof = match (ended.error, ended.state) {
            (Some(problem), _) if task.is_sealed() && may_describe_input(problem.code()) => {
                // A leader of an earlier version cannot open the cause, and has not encrypted it.
                let opened = self.retrying(OpenProof { task, key }, stopping).await;
                let cause = opened.err().filter(|cause| cause.code() == problem.code());
                return Err(cause.unwrap_or(problem).of_task(task));
            }
            (Some(problem), _) => return Err(problem.of_task(task)),
            (None, TaskState::Done) if task.is_sealed() => {
                self.retrying(OpenProof { task, key }, stopping).await?
            }
            (None, _) => self.retrying(GetProof { task }, stopping).await?,
        };
        Ok(proof.bytes)
    }

    async fn registered(&self) -> Result<(), Problem> {
        let mut registered = self.settings.registered.clone();
        let wait = async { registered.wait_for(|is| *is).await.ok().map(drop) };
        let waited = self.shared.stopping.run_until_cancelled(wait).await;
        waited.flatten().ok_or_else(stopping)
    }

    /// Repeats a verb while the cluster is unavailable or makes room for a circuit, because a wallet cannot return to
    /// its task.
    async fn retrying<V: Verb>(
        &self,
        verb: V,
        stop: &CancellationToken,
    ) -> Result<V::Answer, Problem>
    where
        dyn Platform: Perform<V>,
    {
        let (mut failing_since, mut pause) = (None, PAUSE_FIRST);
        loop {
            let problem = match self.once(verb.clone()).await {
                Err(problem) if problem.status() == 503 || problem.is(codes::quota::CIRCUITS) => {
                    problem
                }
                answer => return answer,
            };
            if failing_since.get_or_insert_with(Instant::now).elapsed() > MIDNIGHT_OUTAGE_MAX
                || stop.run_until_cancelled(sleep(pause)).await.is_none()
            {
                return Err(problem);
            }
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    pub(super) async fn once<V: Verb>(&self, verb: V) -> Result<V::Answer, Problem>
    where
        dyn Platform: Perform<V>,
    {
        let answer = self.shared.platform.perform(&self.caller, verb).await;
        answer.map_err(|problem| match &self.settings.tenant {
            Some(tenant) if problem.is(codes::access::UNAUTHENTICATED) => {
                let detail =
                    format!("this listener's tenant {tenant} is suspended or does not exist");
                Problem::new(codes::access::FORBIDDEN, detail)
            }
            _ => problem,
        })
    }
}

pub(super) fn stopping() -> Problem {
    Problem::new(
        codes::node::STOPPING,
        "the server is stopping; send the request again",
    )
}

fn internal(detail: &str) -> Problem {
    Problem::new(codes::node::INTERNAL, detail)
}
