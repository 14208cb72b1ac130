//! A task belongs to its caller's records: labels find it, a check foretells its public inputs, and
//! its tenant can erase it.

use std::fs;
use std::time::Duration;

use anyhow::Context as _;
use aureole_client::rest::{
    CheckRequest, Labels, Task, TaskRequest, TogetherRequest, WebhookRequest,
};
use aureole_client::{Client, TaskQuery};
use aureole_grpc::v1::{self, submit_task_request::Target, tasks_client::TasksClient};
use aureole_servers::{Postgres, Redis};
use aureole_tests::{
    KEY, Node, Options, Receiver, cli, damage, eventually, http, plugin_path, preimage_input,
};
use futures::TryStreamExt as _;
use serde_json::{Value, json};
use tonic::transport::Channel;

use crate::grpc::by;

/// A value that means something in a URL, a statement, a page and a terminal.
const ODD: &str = "planted &state=done' <b>%_+\u{202e}ü";

async fn node_with(config: String) -> anyhow::Result<Node> {
    let options = Options {
        config,
        ..Options::default()
    };
    Node::start_with(options)?.having(&["preimage"]).await
}

fn order(value: &str) -> Labels {
    [("order".to_owned(), value.to_owned())].into()
}

fn request(value: &str) -> anyhow::Result<TaskRequest> {
    Ok(TaskRequest {
        plugin: Some("preimage".parse()?),
        input: preimage_input(1),
        labels: order(value),
        ..TaskRequest::default()
    })
}

async fn proved(node: &Node, key: &str, value: &str) -> anyhow::Result<Task> {
    let task = node.client()?.submit_once(key, &request(value)?).await?;
    node.done(&task.id).await
}

/// The ids of the tasks with a label, read in pages of one.
async fn found(client: &Client, value: &str) -> anyhow::Result<Vec<String>> {
    let query = TaskQuery {
        label: Some(format!("order={value}")),
        limit: Some(1),
        ..TaskQuery::default()
    };
    Ok(client
        .all_tasks(query)
        .map_ok(|task| task.id)
        .try_collect()
        .await?)
}

fn code<T>(answer: Result<T, aureole_client::Error>) -> Option<String> {
    answer.err()?.code().map(str::to_owned)
}

/// No way to read a task shows what was erased.
async fn shows_nothing_of(client: &Client, whole: &Task) -> anyhow::Result<()> {
    let id = &whole.id;
    let shown = client.task(id, Duration::ZERO).await?;
    let remains = Task {
        public_inputs: None,
        proof: None,
        receipt: None,
        labels: Labels::new(),
        erased_at: Some(shown.erased_at.context("it is not erased")?),
        ..whole.clone()
    };
    assert_eq!(shown, remains);
    assert!(
        client
            .tasks(&TaskQuery::default())
            .await?
            .tasks
            .contains(&remains)
    );
    assert_eq!(found(client, ODD).await?, [""; 0]);
    for refusal in [
        code(client.proof(id).await),
        code(client.proof_file(id).await),
        code(client.bundle(id).await),
        code(client.receipt(id).await),
        code(client.submit_once("erased", &request(ODD)?).await),
        // Another answer to a wrong guess would reveal the right one.
        code(client.submit_once("erased", &request("a guess")?).await),
    ] {
        assert_eq!(refusal.as_deref(), Some("task.erased"));
    }
    assert_eq!(client.erase(id).await?, remains);
    Ok(())
}

#[tokio::test]
async fn labels_come_back_and_find_their_tasks_in_the_ledger_and_in_the_archive()
-> anyhow::Result<()> {
    let receiver = Receiver::answering(204)?;
    let webhooks = Receiver::config(&[&receiver], 600_000);
    let node = node_with(format!("[archive]\nledger_tasks = 2\n{webhooks}")).await?;
    let client = node.client()?;
    let webhook = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: false,
    };
    client.create_webhook(&webhook).await?;
    let first = proved(&node, "first", ODD).await?;
    assert_eq!(first.labels, order(ODD));
    let event = eventually("an event", || async { Ok(receiver.received().pop()) }).await?;
    assert_eq!(event.event()?["data"]["labels"], json!({"order": ODD}));
    assert_eq!(proved(&node, "first", ODD).await?.id, first.id);
    let conflict = code(client.submit_once("first", &request("8")?).await);
    assert_eq!(conflict.as_deref(), Some("request.idempotency_conflict"));

    let batch = client
        .submit_batch(vec![request("8")?])
        .await?
        .items
        .remove(0);
    let other = node.done(&batch.task.context("it was refused")?.id).await?;
    let together = TogetherRequest {
        plugin: Some("preimage".parse()?),
        inputs: vec![preimage_input(1)],
        labels: order(ODD),
        ..TogetherRequest::default()
    };
    let last = node
        .done(&client.submit_together(&together).await?.id)
        .await?;
    crate::repeats::in_archive(&node, &first.id).await?;
    assert_eq!(found(&client, ODD).await?, [&*last.id, &*first.id]);
    assert_eq!(found(&client, "8").await?, [other.id]);

    let file = client.proof_file(&first.id).await?;
    assert!(!String::from_utf8_lossy(&file).contains("planted"));
    assert!(!node.log()?.contains("planted"));
    Ok(())
}

#[tokio::test]
async fn a_bad_label_is_refused_with_its_place_and_makes_no_task() -> anyhow::Result<()> {
    let node = node_with(String::new()).await?;
    let many = Labels::from_iter((0..9).map(|number| (format!("a{number}"), "7".to_owned())));
    for (labels, path) in [
        (json!(many), "/labels"),
        (json!({"order": "planted".repeat(73)}), "/labels"),
        (json!({"a=b": "planted"}), "/labels"),
        (json!({"__proto__": "planted"}), "/labels"),
        (json!({"order": "planted\n"}), "/labels/order"),
        (json!({"order": ""}), "/labels/order"),
    ] {
        let task = json!({"plugin": "preimage", "input": preimage_input(1), "labels": labels});
        let batch = json!({"tasks": [request("7")?, task]}).to_string();
        let refused = http::post_json(node.url(), "/api/v1/tasks:batch", &batch)?.json()?;
        assert_eq!(refused["code"], "task.labels", "{refused}");
        assert_eq!(refused["path"], format!("/tasks/1{path}"));
        assert!(!refused.to_string().contains("planted"), "{refused}");
    }
    for query in ["label=order", "label=a=1&label=b=2", "label=a=1&sort=ended"] {
        let refused = http::get(node.url(), &format!("/api/v1/tasks?{query}"))?.json()?;
        assert_eq!(refused["code"], "request.query", "{query}");
    }
    assert_eq!(node.client()?.tasks(&TaskQuery::default()).await?.tasks, []);
    Ok(())
}

#[tokio::test]
async fn an_erased_task_loses_its_data_and_its_event_while_the_log_and_the_bill_stay()
-> anyhow::Result<()> {
    let receiver = Receiver::answering(503)?;
    let operators = aureole_servers::free_address()?.to_string();
    let webhooks = Receiver::config(&[&receiver], 600_000);
    let config = format!("[tls]\nenabled = false\n[cluster]\nlisten = \"{operators}\"\n{webhooks}");
    let mut node = node_with(config).await?;
    let client = node.client()?;
    let webhook = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: true,
    };
    let webhook = client.create_webhook(&webhook).await?.id;
    let (task, twin) = (
        proved(&node, "erased", ODD).await?,
        proved(&node, "twin", "8").await?,
    );
    // A cancel that comes too late erases nothing.
    assert_eq!(
        code(client.cancel(&task.id).await).as_deref(),
        Some("task.finished")
    );
    assert_eq!(client.task(&task.id, Duration::ZERO).await?, task);
    // A receipt waits until a checkpoint covers its leaf.
    client.receipt(&twin.id).await?;
    let (log, bill) = (
        client.log_checkpoint().await?,
        client.bill(None, None, None).await?,
    );

    let with_label = || damage::files_with(&node.data_dir(), "planted");
    assert!(!with_label()?.is_empty());
    client.erase(&task.id).await?;
    shows_nothing_of(&client, &task).await?;
    let waiting = client.deliveries(&webhook).await?.deliveries;
    assert_eq!(
        Vec::from_iter(waiting.iter().map(|event| &event.task)),
        [&twin.id]
    );
    let folder = tempfile::tempdir()?;
    eventually("a data folder without the label", || async {
        let collect = ["cluster", "gc", "--coordinator", &operators];
        cli::aureole(None, folder.path(), collect)?.text()?;
        Ok(with_label()?.is_empty().then_some(()))
    })
    .await?;
    assert_eq!(client.log_checkpoint().await?, log);
    node.kill()?;
    node.restart()?;
    let client = node.client()?;
    shows_nothing_of(&client, &task).await?;
    assert_eq!(client.task(&twin.id, Duration::ZERO).await?, twin);
    assert_eq!(client.bill(None, None, None).await?.lines, bill.lines);
    Ok(())
}

#[tokio::test]
async fn an_erasure_reaches_postgres_and_hides_the_copies_in_redis() -> anyhow::Result<()> {
    let (postgres, redis) = (Postgres::shared()?, Redis::start()?);
    let (url, cache) = (postgres.database()?, redis.url());
    let config =
        format!("[archive]\nurl = \"{url}\"\nledger_tasks = 0\n[cache]\nurl = \"{cache}\"\n");
    let node = node_with(config).await?;
    let (client, task) = (node.client()?, proved(&node, "erased", ODD).await?);
    let rows = "SELECT (SELECT count(*) FROM task_labels) + count(*) FROM tasks WHERE document LIKE '%planted%'";
    let has_rows = async |count: &str| {
        eventually("the rows with the label", || async {
            Ok((postgres.query(&url, rows)? == count).then_some(()))
        })
        .await
    };
    has_rows("2").await?;
    eventually("a copy in the cache", || async {
        client.task(&task.id, Duration::ZERO).await?;
        let count = redis.command(&["KEYS", "*:document:*"])?;
        Ok((count != "0").then_some(()))
    })
    .await?;
    client.erase(&task.id).await?;
    shows_nothing_of(&client, &task).await?;
    has_rows("0").await?;
    shows_nothing_of(&client, &task).await
}

#[tokio::test]
async fn only_an_author_or_the_tasks_own_key_erases_it_and_the_audit_log_says_who()
-> anyhow::Result<()> {
    let node = node_with("[archive]\nledger_tasks = 1\n".to_owned()).await?;
    let (admin, folder) = (node.client()?, tempfile::tempdir()?);
    let new_key = |role| {
        let line = ["admin", "key", "new", "--tenant", "default", "--role", role];
        let key = cli::aureole(Some(node.url()), folder.path(), line)?.text()?;
        anyhow::Ok((
            Client::new(node.url())?.with_key(key.trim()),
            key[..20].to_owned(),
        ))
    };
    let [(own, own_id), (other, _), (author, author_id)] = [
        new_key("submitter")?,
        new_key("submitter")?,
        new_key("author")?,
    ];
    let mut tasks = Vec::new();
    for value in ["archived", "for the author", "in the ledger"] {
        tasks.push(node.done(&own.submit(&request(value)?).await?.id).await?.id);
    }
    eventually("the first tasks to leave the ledger", || async {
        let checks = admin.ready().await?.checks;
        let mut details = checks.iter().filter_map(|it| it.detail.as_ref());
        Ok(details.any(|it| it.starts_with("1 finished")).then_some(()))
    })
    .await?;
    for (task, (eraser, id)) in
        tasks
            .iter()
            .zip([(&own, &own_id), (&author, &author_id), (&own, &own_id)])
    {
        assert_eq!(
            code(other.erase(task).await).as_deref(),
            Some("access.forbidden")
        );
        eraser.erase(task).await?;
        let entry = admin.audit().await?.acts.remove(0);
        assert_eq!(
            (&*entry.act, entry.subject.as_ref(), &entry.actor),
            ("task_erased", Some(task), id)
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_row_that_postgres_refuses_holds_up_no_other() -> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(format!("[archive]\nurl = \"{url}\"\nledger_tasks = 0\n")).await?;
    postgres.query(
        &url,
        "ALTER TABLE task_labels ADD CHECK (label NOT LIKE '%refused')",
    )?;
    let (refused, next) = (
        proved(&node, "first", "refused").await?,
        proved(&node, "second", "taken").await?,
    );
    let archived =
        eventually("the later task in the database", || async {
            Ok(Some(postgres.query(&url, "SELECT id FROM tasks")?)
                .filter(|ids| ids.contains(&next.id)))
        });
    assert!(!archived.await?.contains(&refused.id));
    assert_eq!(
        node.client()?.task(&refused.id, Duration::ZERO).await?,
        refused
    );
    Ok(())
}

#[tokio::test]
async fn grpc_labels_lists_and_erases_a_task() -> anyhow::Result<()> {
    let node = node_with(String::new()).await?;
    let channel = Channel::from_shared(node.url().to_owned())?;
    let mut tasks = TasksClient::new(channel.connect().await?);
    let submit = v1::SubmitTaskRequest {
        target: Some(Target::Plugin("preimage".to_owned())),
        input: preimage_input(1).to_string(),
        labels: order(ODD).into_iter().collect(),
        ..v1::SubmitTaskRequest::default()
    };
    let task = tasks.submit_task(by(KEY, submit)?).await?.into_inner().id;
    node.done(&task).await?;
    let list = v1::ListTasksRequest {
        label: Some(format!("order={ODD}")),
        ..v1::ListTasksRequest::default()
    };
    let listed = tasks.list_tasks(by(KEY, list)?).await?.into_inner().tasks;
    assert_eq!(
        Vec::from_iter(listed.iter().map(|task| &task.labels["order"])),
        [ODD]
    );
    let erased = tasks.erase_task(by(KEY, v1::EraseTaskRequest { task })?);
    let erased = erased.await?.into_inner();
    assert!(erased.erased_at.is_some() && erased.labels.is_empty() && erased.proof.is_none());
    Ok(())
}

#[tokio::test]
async fn the_command_line_checks_labels_lists_and_erases() -> anyhow::Result<()> {
    let (node, folder) = (node_with(String::new()).await?, tempfile::tempdir()?);
    let run = |line: &[&str]| cli::aureole(Some(node.url()), folder.path(), line);
    fs::write(folder.path().join("in.json"), preimage_input(1).to_string())?;
    let label = format!("order={ODD}");
    let prove = [
        "--output=json",
        "prove",
        "preimage",
        "--input=in.json",
        "--label",
        &label,
    ];
    let task = run(&prove)?.json()?;
    assert_eq!(task["labels"], json!({"order": ODD}));
    let twice = run(&[&prove[..], &["--label", "order=8"]].concat())?;
    assert!(twice.stderr.contains("`order` twice"), "{twice:?}");

    let file = plugin_path("preimage")?.display().to_string();
    for circuit in ["preimage", &file] {
        let report = run(&[
            "--output=json",
            "circuit",
            "check",
            circuit,
            "--input=in.json",
        ])?;
        assert_eq!(report.json()?["public_inputs"], task["public_inputs"]);
    }
    let check = CheckRequest {
        input: preimage_input(2),
        reveal: false,
    };
    let circuit = task["circuit"].as_str().context("no circuit")?;
    let other = json!(node.client()?.check(circuit, &check).await?.public_inputs);
    assert!(other != task["public_inputs"] && other != Value::Null);

    let id = task["id"].as_str().context("no id")?;
    for line in [
        &["task", "list", "--label", &label][..],
        &["task", "show", id],
    ] {
        let text = run(line)?.text()?;
        assert!(
            text.contains(id) && text.contains("<b>%_+\\u202eü"),
            "{text}"
        );
    }
    assert_eq!(
        run(&["task", "erase", id])?.text()?,
        format!("{id} is erased\n")
    );
    assert!(run(&["task", "list"])?.text()?.contains("(erased)"));
    Ok(())
}
