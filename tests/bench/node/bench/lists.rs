//! `lists N`: every combination of a list's filters over N archived tasks, and another tenant's download beside 64
//! of the slowest lists.

use std::time::Instant;

use anyhow::Context as _;
use aureole_client::rest::{TaskRequest, TaskState, Timestamp};
use aureole_client::{Client, Sort, TaskQuery};
use aureole_store::{Archive as _, ArchivedTask, SqliteArchive, TaskId};
use aureole_tests::{Node, Options, PATIENCE, cli, eventually, preimage_input};
use futures::future::try_join_all;
use serde_json::{Value, json};

use crate::figures::{median, percentile, rounded};

const LISTS_AT_ONCE: usize = 64;

/// Downloads on each side.
const DOWNLOADS: usize = 200;

pub(crate) async fn run(tasks: u32) -> anyhow::Result<Value> {
    let options = Options {
        config: "[archive]\nledger_tasks = 0\n".to_owned(),
        ..Options::as_by_default()
    };
    let mut node = Node::start_with(options)?
        .having(&["preimage", "range"])
        .await?;
    let (busy, model) = tenant_with_task(&node, "busy").await?;
    let (quiet, wanted) = tenant_with_task(&node, "quiet").await?;
    let circuits = [
        node.circuit("preimage", json!({})).await?.id,
        node.circuit("range", json!({})).await?.id,
    ];
    grow(&mut node, &model, tasks).await?;
    let (mut times, mut slowest) = (Vec::new(), (0.0, TaskQuery::default()));
    for query in combinations(&circuits) {
        for (client, is_tenant) in [(&busy, true), (&node.client()?, false)] {
            let took = milliseconds(client.tasks(&query)).await?;
            if is_tenant && took > slowest.0 {
                slowest = (took, query.clone());
            }
            times.push(took);
        }
    }
    println!("the tenant's slowest list: {:?}", slowest.1);
    let downloads = async || {
        let mut times = Vec::new();
        for _ in 0..DOWNLOADS {
            times.push(milliseconds(quiet.proof(&wanted)).await?);
        }
        median(&times)
    };
    let alone = downloads().await?;
    let flood = (0..LISTS_AT_ONCE).map(|_| async {
        // A list that gets no turn is refused, which is part of the design.
        while !busy
            .tasks(&slowest.1)
            .await
            .is_err_and(|it| it.code() != Some("node.busy"))
        {}
        Err::<(), _>(anyhow::anyhow!("a list failed"))
    });
    let beside = async {
        // This list waits behind the others, so they are under way when it ends.
        let _answer = busy.tasks(&slowest.1).await;
        downloads().await
    };
    let beside = tokio::select! {
        biased;
        failed = try_join_all(flood) => failed.map(|_| f64::NAN)?,
        beside = beside => beside?,
    };
    Ok(json!({
        "bench": "lists",
        "lists": times.len(),
        "median_ms": rounded(median(&times)?),
        "slowest_ms": rounded(percentile(&times, 100)?),
        "download_alone_ms": rounded(alone),
        "ratio": rounded(beside / alone),
    }))
}

async fn milliseconds<T>(
    call: impl Future<Output = Result<T, aureole_client::Error>>,
) -> anyhow::Result<f64> {
    let begun = Instant::now();
    call.await?;
    Ok(begun.elapsed().as_secs_f64() * 1e3)
}

/// Makes a tenant, and returns its client and its finished task.
async fn tenant_with_task(node: &Node, tenant: &str) -> anyhow::Result<(Client, String)> {
    let run =
        |line: &str| cli::aureole(Some(node.url()), &node.data_dir(), line.split(' '))?.text();
    run(&format!("admin tenant set {tenant}"))?;
    for plugin in ["preimage", "range"] {
        run(&format!("plugin share {plugin} --public"))?;
    }
    let key = run(&format!("admin key new --tenant {tenant} --role submitter"))?;
    let client = Client::new(node.url())?.with_key(key.trim());
    let request = TaskRequest {
        plugin: Some("preimage".parse()?),
        input: preimage_input(1),
        labels: [("shop".to_owned(), "main".to_owned())].into(),
        ..TaskRequest::default()
    };
    let task = client.submit(&request).await?.id;
    client.wait_task(&task, PATIENCE, |_| {}).await?;
    Ok((client, task))
}

/// Adds so many older copies of a task to the node's archive.
async fn grow(node: &mut Node, model: &str, count: u32) -> anyhow::Result<()> {
    eventually("a ledger without finished tasks", || async {
        let checks = node.client()?.ready().await?.checks;
        let mut details = checks.iter().filter_map(|it| it.detail.as_ref());
        Ok(details.any(|it| it.starts_with("0 finished")).then_some(()))
    })
    .await?;
    node.stop(PATIENCE)?;
    let archive = SqliteArchive::open(&node.data_dir().join("archive.sqlite")).await?;
    let model = archive
        .task(model.parse()?)
        .await?
        .context("the task is not archived")?;
    let copy = |number: u32| {
        let (id, mut copy) = (
            TaskId::from_bytes(u128::from(number).to_be_bytes()),
            model.clone(),
        );
        copy.document["id"] = id.to_string().into();
        ArchivedTask {
            id,
            submitted_at_ms: model.submitted_at_ms - u64::from(number),
            finished_at_ms: model.finished_at_ms - u64::from(number),
            ..copy
        }
    };
    for numbers in Vec::from_iter(1..=count).chunks(5_000) {
        archive
            .put_tasks(&Vec::from_iter(numbers.iter().copied().map(copy)))
            .await?;
    }
    archive.close().await;
    node.restart()
}

/// Each filter is absent, matches every task, or matches none.
fn combinations([all, none]: &[String; 2]) -> Vec<TaskQuery> {
    let mut queries = vec![TaskQuery::default()];
    let mut vary = |ways: &[&dyn Fn(&mut TaskQuery)]| {
        for mut query in queries.clone() {
            for way in ways {
                way(&mut query);
                queries.push(query.clone());
            }
        }
    };
    let text = |text: &str| Some(text.to_owned());
    vary(&[&|it| it.state = Some(TaskState::Done), &|it| {
        it.state = Some(TaskState::Failed)
    }]);
    vary(&[&|it| it.plugin = text("preimage"), &|it| {
        it.plugin = text("range")
    }]);
    vary(&[&|it| it.circuit = text(all), &|it| it.circuit = text(none)]);
    vary(&[&|it| it.label = text("shop=main"), &|it| {
        it.label = text("shop=other")
    }]);
    vary(&[&|it| it.code = text("witness.unsatisfied")]);
    vary(&[&|it| it.since = Some(Timestamp::from_millis(1))]);
    vary(&[&|it| it.until = Some(Timestamp::from_millis(4_000_000_000_000))]);
    vary(&[&|it| it.sort = Sort::Oldest]);
    // This order takes no filter.
    queries.push(TaskQuery {
        sort: Sort::Ended,
        ..TaskQuery::default()
    });
    queries
}
