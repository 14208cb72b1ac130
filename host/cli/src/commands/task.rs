//! `aureole task`: submit, list, show, explain, cancel, erase, watch, bundle.

mod list;
mod submit;

use std::pin::pin;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use aureole_client::rest::{Task as View, TaskEvent, TaskState};
use futures::StreamExt as _;

use super::prove;
use crate::arguments::Task;
use crate::context::Context;
use crate::output::Output;
use crate::{print, progress, statement};

/// How long `watch` and `prove` follow a task: a day, which no proof of this size takes.
pub(crate) const FOLLOW: Duration = Duration::from_secs(24 * 60 * 60);

/// How often a log repeats the stage of a long task, with the time left.
const LOG_EVERY: Duration = Duration::from_secs(30);

/// For a shorter task, the time left is only noise.
const LONG_TASK: Duration = Duration::from_secs(10);

/// Runs the verb.
pub(crate) async fn run(context: &Context, verb: Task) -> anyhow::Result<ExitCode> {
    let client = context.client()?;
    match verb {
        Task::Submit(options) => return submit::run(context, options).await,
        Task::List(options) => list::run(context, options).await?,
        Task::Show { id } => {
            let task = client.task(&id, Duration::ZERO).await?;
            show(context, task).await?;
        }
        Task::Explain { id } => print::result(
            context.output,
            &client.explain(&id).await?,
            print::explanation,
        )?,
        Task::Cancel { id } => {
            let task = client.cancel(&id).await?;
            print::result(context.output, &task, |task| {
                print::line(format_args!("{} is {}", task.id, task.state));
            })?;
        }
        Task::Erase { id } => {
            let task = client.erase(&id).await?;
            print::result(context.output, &task, |task| {
                print::line(format_args!("{} is erased", task.id));
            })?;
        }
        Task::Watch { id } => {
            let task = follow(context, &id).await?;
            let is_done = task.state == TaskState::Done;
            show(context, task).await?;
            if !is_done {
                return Ok(ExitCode::FAILURE);
            }
        }
        Task::Bundle { id, to } => {
            let key_digest = prove::download(&client, &id, &to).await?;
            print::result(
                context.output,
                &serde_json::json!({"bundle": to.path(), "key_digest": key_digest}),
                |_| to.advice(false).iter().for_each(print::line),
            )?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints a task, with the time left if it has not ended.
pub(super) async fn show(context: &Context, task: View) -> anyhow::Result<()> {
    show_with_key(context, task, None).await
}

/// As [`show`], with the key's digest in the JSON.
pub(super) async fn show_with_key(
    context: &Context,
    task: View,
    key_digest: Option<String>,
) -> anyhow::Result<()> {
    let (mut lines, mut ends_in_ms) = (Vec::new(), None);
    if context.output == Output::Text {
        let client = context.client()?;
        lines = statement::of_task(&client, &task).await?;
        if !task.state.is_final() {
            // The task may have ended meanwhile.
            ends_in_ms = client
                .explain(&task.id)
                .await
                .ok()
                .and_then(|told| told.ends_in_ms);
        }
    }
    let document = without_proof(task);
    let keyed = print::WithKey {
        document,
        key_digest,
    };
    print::result(context.output, &keyed, |keyed| {
        let task = &keyed.document;
        print::task(task, &lines);
        if let Some(left) = progress::time_left(task.stage, ends_in_ms) {
            print::line(format_args!("  time       {left}"));
        }
    })
}

/// Follows a task to its end, showing its stages.
pub(crate) async fn follow(context: &Context, id: &str) -> anyhow::Result<View> {
    let spinner = progress::spinner(context.output, "queued");
    let client = context.client()?;
    let mut watch = pin!(client.watch(id, FOLLOW));
    let start = Instant::now();
    let is_long = |left: &u64| start.elapsed() + Duration::from_millis(*left) >= LONG_TASK;
    let (mut shown, mut logged_at) = (String::new(), start);
    while let Some(event) = watch.next().await {
        let event = event?;
        let stage = stage(&event);
        let message = match progress::time_left(event.stage, event.ends_in_ms.filter(is_long)) {
            Some(left) => format!("{stage}, {left}"),
            None => stage.clone(),
        };
        let is_due = shown != stage || logged_at.elapsed() >= LOG_EVERY;
        if spinner.is_hidden() && context.output == Output::Text && is_due {
            print::remark(format_args!("{id}: {message}"));
            logged_at = Instant::now();
        }
        spinner.set_message(message);
        shown = stage;
    }
    spinner.finish_and_clear();
    Ok(client.task(id, Duration::ZERO).await?)
}

fn stage(event: &TaskEvent) -> String {
    event
        .stage
        .map_or_else(|| event.state.to_string(), |stage| stage.to_string())
}

/// A task with its proof's digest but not its bytes, which `prove -o` writes to a file.
fn without_proof(mut task: View) -> View {
    if let Some(proof) = &mut task.proof {
        proof.base64 = None;
    }
    task
}
