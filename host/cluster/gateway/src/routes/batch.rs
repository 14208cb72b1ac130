//! `/tasks:batch`: many submissions in one request, each with its own result.

use aureole_api::{
    Problem,
    rest::{BATCH_TASKS_MAX, BatchItem, BatchReport, BatchRequest, TaskRequest, TaskState},
};
use aureole_verbs::{Labelled, SubmitTask};
use axum::{
    Json,
    extract::{Request, State},
    response::IntoResponse as _,
};
use futures::{StreamExt as _, stream};

use super::proofs::check_size;
use crate::{
    Caller,
    answer::Answer,
    body::read_json_with,
    extract::{NoParameters, StrictQuery, batch_key},
    json::{self, Step},
    limits,
    shared::Shared,
    submission::{self, submission},
};

/// Where a batch has its inputs.
const INPUTS: &[Step] = &[Step::Key("tasks"), Step::Each, Step::Key("input")];

/// Submits each item. A refused item does not affect the others; a malformed one fails the whole
/// batch.
pub(super) async fn submit(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let key = batch_key(request.headers())?;
    let body = read_json_with(&shared, request, Some(INPUTS)).await?;
    let asked: BatchRequest = json::typed(body.value)?;
    let items = submit_all(&shared, &caller, asked.tasks, key.as_deref()).await?;
    Ok(Json(BatchReport { items }).into_response())
}

/// The result of each submission, in the same order.
///
/// # Errors
/// `request.batch` for an empty or oversized batch, or an item's error from [`submission()`] with its
/// index. Nothing is submitted then.
async fn submit_all(
    shared: &Shared,
    caller: &Caller,
    tasks: Vec<TaskRequest>,
    key: Option<&str>,
) -> Result<Vec<BatchItem>, Problem> {
    check_size(tasks.len(), BATCH_TASKS_MAX, "tasks")?;
    let items = tasks.into_iter().enumerate().map(|(index, mut asked)| {
        let key = key.map(|key| format!("{key}-{index}"));
        let input = json::input(asked.input.take())?;
        submission(asked, input, key).map_err(|problem| with_index(problem, index))
    });
    let items = items.collect::<Result<Vec<_>, _>>()?;
    let items = items.into_iter().enumerate();
    let items = items.map(|(index, item)| submit_one(shared, caller, item, index));
    let at_once = limits::BATCH_AT_ONCE as usize;
    Ok(stream::iter(items).buffered(at_once).collect().await)
}

async fn submit_one(
    shared: &Shared,
    caller: &Caller,
    labelled: Labelled<SubmitTask>,
    index: usize,
) -> BatchItem {
    match submission::submit::<SubmitTask>(shared, caller, labelled).await {
        Ok(task) => BatchItem {
            status: match task.state {
                TaskState::Done | TaskState::Cancelled => 200,
                TaskState::Queued | TaskState::Running | TaskState::Failed => 202,
            },
            task: Some(task),
            problem: None,
        },
        Err(problem) => BatchItem {
            status: problem.status(),
            task: None,
            problem: Some(with_index(problem, index)),
        },
    }
}

/// Prefixes a problem's path with the item's index in the batch.
fn with_index(problem: Problem, index: usize) -> Problem {
    let path = problem.path().unwrap_or_default().to_owned();
    problem.at(format!("/tasks/{index}{path}"))
}
