//! Turns a request for a proof into a submission, and waits for its result.

use std::time::Duration;

use aureole_api::{
    Problem,
    codes::{node, request, task},
    rest::{PRIORITY_MAX, Task, TaskRequest, Timestamp, check_labels},
};
use aureole_ledger::{Priority, TaskId};
use aureole_verbs::{
    Caller, GetTask, Input, Labelled, Perform, SubmitTask, Target, Verb, canonical_params,
};
use serde_json::Value;

use crate::{Platform, budget::Reservation, shared::Shared};

/// Validates a request and converts it into a submission of `input`.
///
/// # Errors
/// `task.target`, `task.priority`, `task.labels`, `request.id` or `params.too_large`, with the path.
pub(crate) fn submission(
    mut asked: TaskRequest,
    input: Input,
    idempotency_key: Option<String>,
) -> Result<Labelled<SubmitTask>, Problem> {
    let labels = std::mem::take(&mut asked.labels);
    check_labels(&labels)?;
    let submission = SubmitTask {
        task: fresh_id(TaskId::from_bytes)?,
        priority: priority(asked.priority)?,
        deadline: asked.deadline.map(Timestamp::millis),
        target: target(asked)?,
        input,
        idempotency_key,
    };
    Ok(Labelled { submission, labels })
}

/// Submits a task. Without labels it uses the verb that a leader of an earlier build knows too.
///
/// # Errors
/// The platform's refusal of the submission.
pub(crate) async fn submit<V: Verb<Answer = Task>>(
    shared: &Shared,
    caller: &Caller,
    labelled: Labelled<V>,
) -> Result<Task, Problem>
where
    Labelled<V>: Verb<Answer = Task>,
    dyn Platform: Perform<V> + Perform<Labelled<V>>,
{
    match labelled.labels.is_empty() {
        true => shared.perform::<V>(caller, labelled.submission).await,
        false => shared.perform::<Labelled<V>>(caller, labelled).await,
    }
}

/// A random id for a new task or webhook. All retries use the same id, so it is created only once.
pub(crate) fn fresh_id<T>(from_bytes: impl FnOnce([u8; 16]) -> T) -> Result<T, Problem> {
    let mut id = [0; 16];
    getrandom::fill(&mut id).map_err(|error| {
        tracing::error!(%error, "could not get random bytes for an id");
        Problem::new(node::INTERNAL, "could not get random bytes for an id")
    })?;
    Ok(from_bytes(id))
}

/// Submits a task, and waits up to `wait` for its end.
///
/// # Errors
/// The platform's refusal of the submission. A failed wait is not an error: the task was accepted,
/// and a client that got an error would send it again and have it proved twice.
pub(crate) async fn submit_and_wait<V: Verb<Answer = Task>>(
    shared: &Shared,
    caller: &Caller,
    submission: Labelled<V>,
    wait: Duration,
    reservation: &Reservation,
) -> Result<Task, Problem>
where
    Labelled<V>: Verb<Answer = Task>,
    dyn Platform: Perform<V> + Perform<Labelled<V>>,
{
    let task = submit::<V>(shared, caller, submission).await?;
    // The platform has the input, so release its memory before waiting.
    reservation.release();
    if task.state.is_final() || wait.is_zero() {
        return Ok(task);
    }
    let Ok(id) = task.id.parse::<TaskId>() else {
        return Ok(task);
    };
    let ended = shared.perform::<GetTask>(caller, GetTask { task: id, wait });
    match ended.await {
        Err(problem) if problem.status() >= 500 => {
            tracing::debug!(code = problem.code(), "waiting for a task failed");
            Ok(task)
        }
        ended => ended,
    }
}

/// Refuses parameters that are too large, as the leader would, before the relay copies them.
pub(crate) fn within_limit(params: Option<Value>) -> Result<Option<Value>, Problem> {
    params.as_ref().map(canonical_params).transpose()?;
    Ok(params)
}

fn priority(asked: Option<u8>) -> Result<Priority, Problem> {
    let Some(level) = asked else {
        return Ok(Priority::DEFAULT);
    };
    Priority::new(level).ok_or_else(|| {
        let detail = format!("{level} is over the highest priority, {PRIORITY_MAX}");
        Problem::new(task::PRIORITY, detail).at("/priority")
    })
}

fn target(asked: TaskRequest) -> Result<Target, Problem> {
    match (asked.circuit, asked.plugin, asked.params) {
        (None, Some(plugin), params) => Ok(Target::Plugin {
            plugin,
            params: within_limit(params)?,
        }),
        (Some(circuit), None, None) => {
            let form = "a circuit is cir_ and 32 lower-case hex digits";
            let malformed = |_| Problem::new(request::ID, form).at("/circuit");
            circuit.parse().map(Target::Circuit).map_err(malformed)
        }
        (Some(_), None, Some(_)) => {
            let detail = "params is allowed only with plugin; a circuit already has its parameters";
            Err(Problem::new(task::TARGET, detail).at("/params"))
        }
        (Some(_), Some(_), _) => {
            Err(Problem::new(task::TARGET, "both circuit and plugin are given").at("/plugin"))
        }
        (None, None, _) => Err(Problem::new(
            task::TARGET,
            "neither circuit nor plugin is given",
        )),
    }
}
