//! `/tasks`: submit, list, show, cancel, download the proof.

use std::time::Duration;

use aureole_api::{
    Problem,
    codes::node,
    rest::{Labels, Task, TaskRequest, TaskState, TogetherRequest, together_count},
};
use aureole_ledger::{Priority, TaskId};
use aureole_verbs::{
    CancelTask, GetProof, GetTask, Labelled, ListLabelled, Perform, SubmitTask, SubmitTogether,
    Target, Verb,
};
use axum::{
    Json,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, header},
    response::IntoResponse as _,
};

use crate::{
    Caller, Platform,
    answer::{self, Answer},
    body::{JsonBody, read_json_with},
    budget::Reservation,
    extract::{NoParameters, Page, Segment, StrictQuery, Wait, idempotency_key},
    json::{self, Step},
    shared::Shared,
    submission::{fresh_id, submission, submit_and_wait},
};

/// Submits a task; without a wait it answers 202 as soon as the task is stored.
pub(super) async fn submit(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let wait = wait.or(Duration::ZERO)?;
    let idempotency_key = idempotency_key(request.headers())?;
    let JsonBody { value, reservation } =
        read_json_with(&shared, request, Some(&[Step::Key("input")])).await?;
    let mut asked: TaskRequest = json::typed(value)?;
    let input = json::input(asked.input.take())?;
    let submission = submission(asked, input, idempotency_key)?;
    finish(&shared, &caller, submission, wait, &reservation).await
}

/// Submits a task that makes one proof of several inputs.
pub(super) async fn submit_together(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let wait = wait.or(Duration::ZERO)?;
    let idempotency_key = idempotency_key(request.headers())?;
    let JsonBody { value, reservation } =
        read_json_with(&shared, request, Some(&[Step::Key("inputs"), Step::Each])).await?;
    let asked: TogetherRequest = json::typed(value)?;
    together_count(asked.inputs.len())?;
    let inputs = json::input_list(asked.inputs)?;
    let asked = TaskRequest {
        circuit: asked.circuit,
        plugin: asked.plugin,
        params: asked.params,
        input: serde_json::Value::Null,
        priority: asked.priority,
        deadline: asked.deadline,
        labels: asked.labels,
    };
    let Labelled { submission, labels } = submission(asked, inputs, idempotency_key)?;
    let submission = SubmitTogether(submission);
    let submission = Labelled { submission, labels };
    finish(&shared, &caller, submission, wait, &reservation).await
}

/// Submits the body as the input of a plugin's default circuit, and waits for the proof.
pub(super) async fn submit_to(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let wait = wait.or(shared.config.wait_default)?;
    let plugin = segment.plugin()?;
    let idempotency_key = idempotency_key(request.headers())?;
    let JsonBody { value, reservation } = read_json_with(&shared, request, Some(&[])).await?;
    let submission = SubmitTask {
        task: fresh_id(TaskId::from_bytes)?,
        target: Target::Plugin {
            plugin,
            params: None,
        },
        input: json::input(value)?,
        priority: Priority::DEFAULT,
        deadline: None,
        idempotency_key,
    };
    let labels = Labels::new();
    let submission = Labelled { submission, labels };
    finish(&shared, &caller, submission, wait, &reservation).await
}

/// Submits and waits. Returns 202 while the task runs, 200 if it ended, or its problem if it failed
/// during the wait. Without a wait, even a failed task gives 202, so that the status does not
/// depend on the node's load. The plugin's error is then in the task.
async fn finish<V: Verb<Answer = Task>>(
    shared: &Shared,
    caller: &Caller,
    submission: Labelled<V>,
    wait: Duration,
    reservation: &Reservation,
) -> Answer
where
    Labelled<V>: Verb<Answer = Task>,
    dyn Platform: Perform<V> + Perform<Labelled<V>>,
{
    let task = submit_and_wait::<V>(shared, caller, submission, wait, reservation).await?;
    let status = match task.state {
        TaskState::Queued | TaskState::Running => StatusCode::ACCEPTED,
        TaskState::Failed if wait.is_zero() => StatusCode::ACCEPTED,
        TaskState::Done | TaskState::Cancelled => StatusCode::OK,
        TaskState::Failed => return Err(failed(task).into()),
    };
    let location = [(header::LOCATION, format!("/api/v1/tasks/{}", task.id))];
    Ok((status, location, Json(task)).into_response())
}

fn failed(task: Task) -> Problem {
    let unnamed = || Problem::new(node::INTERNAL, "the task failed without a reason");
    task.error.unwrap_or_else(unnamed).of_task(task.id)
}

pub(super) async fn list(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(page): StrictQuery<Page>,
) -> Answer {
    let label = page.label()?;
    let list = page.filter()?;
    let page = match label {
        Some(label) => shared.perform(&caller, ListLabelled { list, label }).await,
        None => shared.perform(&caller, list).await,
    };
    Ok(Json(page?).into_response())
}

pub(super) async fn show(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    StrictQuery(wait): StrictQuery<Wait>,
    headers: HeaderMap,
) -> Answer {
    let (task, wait) = (segment.task()?, wait.or(Duration::ZERO)?);
    let task = shared.perform(&caller, GetTask { task, wait });
    answer::document(&task.await?, &headers)
}

pub(super) async fn cancel(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let task = segment.task()?;
    let current = shared.perform(&caller, GetTask::now(task));
    let only_if = answer::condition(&headers, current).await?;
    let cancelled = shared.perform(&caller, CancelTask { task, only_if });
    Ok(Json(cancelled.await?).into_response())
}

pub(super) async fn proof(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let task = segment.task()?;
    let blob = shared.perform(&caller, GetProof { task }).await?;
    Ok(answer::blob(blob, &headers))
}
