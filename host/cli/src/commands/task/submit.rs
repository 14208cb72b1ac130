//! `aureole task submit`: submits one task or a file of tasks, without waiting for the proofs.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use aureole_client::rest::{BATCH_TASKS_MAX, BatchItem, TaskRequest};
use aureole_client::{Client, Error, Problem, json};
use serde::Serialize;

use crate::arguments::{Submit, labels};
use crate::commands::prove;
use crate::context::Context;
use crate::{files, print};

/// Bytes of the lines that go into one batch: half of what a node takes as a body. A line that is
/// longer goes alone.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A line of a file of tasks.
#[derive(Debug)]
struct Line {
    /// From 1, as editors count.
    number: usize,
    bytes: usize,
    task: TaskRequest,
}

/// The node's answer to a line. Blank lines are skipped, so an answer's index is not its line.
#[derive(Serialize)]
struct Submitted {
    line: usize,
    #[serde(flatten)]
    item: BatchItem,
}

/// Submits.
pub(super) async fn run(context: &Context, options: Submit) -> anyhow::Result<ExitCode> {
    let client = context.client()?;
    if let Some(file) = &options.batch {
        let key = options.idempotency_key.as_deref();
        return submit_file(context, &client, file, key).await;
    }
    let (Some(circuit), Some(input)) = (&options.circuit, &options.input) else {
        anyhow::bail!("give a circuit or plugin with --input, or --batch");
    };
    let mut request = TaskRequest {
        params: options.params.as_deref().map(files::json).transpose()?,
        input: files::json(input)?,
        priority: options.priority,
        deadline: options.deadline.map(prove::deadline).transpose()?,
        labels: labels(&options.label)?,
        ..TaskRequest::default()
    };
    if circuit.starts_with("cir_") {
        request.circuit = Some(circuit.clone());
    } else {
        let named = circuit.parse();
        request.plugin =
            Some(named.with_context(|| format!("`{circuit}` is neither a circuit nor a plugin"))?);
    }
    let task = match &options.idempotency_key {
        Some(key) => client.submit_once(key, &request).await?,
        None => client.submit(&request).await?,
    };
    print::result(context.output, &task, |task| print::line(&task.id))?;
    Ok(ExitCode::SUCCESS)
}

async fn submit_file(
    context: &Context,
    client: &Client,
    file: &Path,
    key: Option<&str>,
) -> anyhow::Result<ExitCode> {
    let lines = read(&files::text(file)?).with_context(|| format!("{}", file.display()))?;
    ensure!(!lines.is_empty(), "{} has no tasks", file.display());
    let (mut items, mut failure) = (Vec::new(), None);
    for (number, batch) in split(lines).into_iter().enumerate() {
        let lines: Vec<usize> = batch.iter().map(|line| line.number).collect();
        let tasks = batch.into_iter().map(|line| line.task).collect();
        let sent = match key {
            // The same file is split in the same way.
            Some(key) => {
                client
                    .submit_batch_once(&format!("{key}.{number}"), tasks)
                    .await
            }
            None => client.submit_batch(tasks).await,
        };
        match sent {
            Ok(report) => {
                let answers = lines.into_iter().zip(report.items);
                items.extend(answers.map(|(line, item)| Submitted { line, item }));
            }
            // What was accepted before is told all the same.
            Err(error) => {
                failure = Some(refusal(error, &lines));
                break;
            }
        }
    }
    show(context, &items, failure)
}

/// The error of a batch with these lines. It names the line, if the node names a task.
fn refusal(error: Error, lines: &[usize]) -> anyhow::Error {
    let of_line = error.problem().and_then(|problem| {
        let (index, path) = in_batch(problem)?;
        let detail = format!("line {}: {}", lines.get(index)?, problem.detail());
        Some(at(Problem::named(problem.code(), detail), &path))
    });
    let first = lines.first().copied().unwrap_or_default();
    let error = of_line.map_or_else(|| anyhow::Error::new(error), anyhow::Error::new);
    error.context(format!("the lines from {first} on were not submitted"))
}

/// Splits a path such as `/tasks/19/priority` into the task's index and the path within the task.
fn in_batch(problem: &Problem) -> Option<(usize, String)> {
    let rest = problem.path()?.strip_prefix("/tasks/")?;
    let (index, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    Some((index.parse().ok()?, path.to_owned()))
}

fn at(problem: Problem, path: &str) -> Problem {
    match path {
        "" => problem,
        path => problem.at(path),
    }
}

/// A refused task's problem for people. Its index in the batch means nothing in the file.
fn of_line(line: usize, problem: &Problem) -> String {
    let shown = match in_batch(problem) {
        Some((_, path)) if path.is_empty() => format!("{}: {}", problem.code(), problem.detail()),
        Some((_, path)) => problem.clone().at(path).to_string(),
        None => problem.to_string(),
    };
    print::with_commands(&format!("line {line}: {shown}"))
}

fn show(
    context: &Context,
    items: &[Submitted],
    failure: Option<anyhow::Error>,
) -> anyhow::Result<ExitCode> {
    let refused = items
        .iter()
        .filter(|submitted| submitted.item.task.is_none())
        .count();
    print::result(context.output, &serde_json::json!({"items": items}), |_| {
        for Submitted { line, item } in items {
            match (&item.task, &item.problem) {
                (Some(task), _) => print::line(&task.id),
                (None, Some(problem)) => print::remark(of_line(*line, problem)),
                (None, None) => print::remark(format_args!("line {line}: status {}", item.status)),
            }
        }
    })?;
    match failure {
        Some(failure) => Err(failure),
        None if refused > 0 => Ok(ExitCode::FAILURE),
        None => Ok(ExitCode::SUCCESS),
    }
}

/// Reads the lines; nothing is sent of a file in which one is no task.
fn read(text: &str) -> anyhow::Result<Vec<Line>> {
    anyhow::ensure!(
        !text.trim_start().starts_with('['),
        "the file is a JSON list, and a batch has one task on each line: `jq -c '.[]' FILE` converts it"
    );
    let lines = text.lines().enumerate();
    let lines = lines.filter(|(_, line)| !line.trim().is_empty());
    let parsed = lines.map(|(index, line)| {
        let number = index + 1;
        let task = json::read(line.as_bytes()).and_then(json::typed);
        let task =
            task.map_err(
                |problem| match problem.detail().split_once(" at line 1 column ") {
                    // The parser saw this line alone.
                    Some((what, column)) => Problem::named(
                        problem.code(),
                        format!("{what} at line {number} column {column}"),
                    ),
                    None => problem,
                },
            );
        let task = task.with_context(|| format!("line {number} is not a task"))?;
        Ok(Line {
            number,
            bytes: line.len(),
            task,
        })
    });
    parsed.collect()
}

/// Cuts the lines into batches that a node takes, always in the same places.
fn split(lines: Vec<Line>) -> Vec<Vec<Line>> {
    let (mut batches, mut batch, mut bytes) = (Vec::new(), Vec::new(), 0_usize);
    for line in lines {
        let full = batch.len() >= BATCH_TASKS_MAX as usize;
        if full || (!batch.is_empty() && bytes + line.bytes > BATCH_BYTES_MAX) {
            batches.push(std::mem::take(&mut batch));
            bytes = 0;
        }
        bytes += line.bytes;
        batch.push(line);
    }
    if !batch.is_empty() {
        batches.push(batch);
    }
    batches
}

#[cfg(test)]
mod tests {
    //! Tests of splitting and refusing batch files.

    use super::{BATCH_BYTES_MAX, read, split};

    #[test]
    fn a_file_is_cut_by_number_and_by_size() {
        let small = "{\"plugin\":\"a\",\"input\":1}\n\n".repeat(250);
        let batches = split(read(&small).unwrap_or_default());
        let sizes: Vec<usize> = batches.iter().map(Vec::len).collect();
        assert_eq!(sizes, [100, 100, 50]);
        let last = batches.last().and_then(|batch| batch.last());
        assert_eq!(last.map(|line| line.number), Some(499));
        let input = "x".repeat(BATCH_BYTES_MAX / 3);
        let large = format!("{{\"plugin\":\"a\",\"input\":\"{input}\"}}\n").repeat(5);
        let sizes: Vec<usize> = split(read(&large).unwrap_or_default())
            .iter()
            .map(Vec::len)
            .collect();
        assert_eq!(sizes, [2, 2, 1]);
        let input = "x".repeat(BATCH_BYTES_MAX * 2);
        let alone = format!("{{\"input\":\"{input}\"}}\n{{\"input\":1}}");
        assert_eq!(split(read(&alone).unwrap_or_default()).len(), 2);
    }

    #[test]
    fn a_list_in_place_of_lines_is_named() {
        let refused = read("[\n{\"input\":1}\n]")
            .err()
            .map(|error| error.to_string());
        assert!(refused.is_some_and(|said| said.contains("is a JSON list")));
    }

    #[test]
    fn a_line_that_is_no_task_is_named() {
        for bad in [
            "{",
            "[]",
            "{\"input\":1,\"novel\":1}",
            "{\"plugin\":\"a\",\"input\":{\"lo\":0,\"lo\":4}}",
        ] {
            let text = format!("{{\"plugin\":\"a\",\"input\":1}}\n{bad}\n");
            let refused = read(&text).err().map(|error| format!("{error:#}"));
            let said = refused.unwrap_or_default();
            assert!(said.contains("line 2"), "{bad}: {said}");
            assert!(!said.contains("line 1"), "{bad}: {said}");
        }
    }
}
