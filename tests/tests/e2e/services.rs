//! The services beside a node: history that is searched and expires, a database that is away for too
//! long, and a disk, a database and a cache that fail one at a time.

use std::time::Duration;

use anyhow::Context as _;
use aureole_client::rest::{Task, TenantRequest};
use aureole_client::{Sort, TaskQuery};
use aureole_servers::{Postgres, Redis};
use aureole_tests::{ACCESS, Node, Options, cli, eventually, http, plugin, preimage_input};
use futures::{StreamExt as _, TryStreamExt as _};
use serde_json::{Value, json};

use crate::repeats::in_archive;

/// A node with a database whose ledger keeps `kept` finished tasks.
async fn node_with(url: &str, kept: u64, more: &str) -> anyhow::Result<Node> {
    let node = Node::start_with(Options {
        config: format!(
            "[worker]\nthreads = 1\n[archive]\nurl = \"{url}\"\nledger_tasks = {kept}\n{more}"
        ),
        ..Options::default()
    })?;
    node.upload(plugin("preimage")?).await?;
    Ok(node)
}

async fn proved(node: &Node, number: u64) -> anyhow::Result<Task> {
    let input = preimage_input(number);
    let task = node.client()?.submit_to("preimage", &input).await?;
    node.done(&task.id).await
}

/// Waits until the database has so many proofs.
async fn archived(postgres: &Postgres, url: &str, count: u64) -> anyhow::Result<()> {
    let asked = "SELECT count(*) FROM tasks WHERE kind = 'prove'";
    eventually("history in the database", || async {
        Ok((postgres.query(url, asked)? == count.to_string()).then_some(()))
    })
    .await
}

#[tokio::test]
async fn an_old_task_and_its_proof_are_served_from_the_database_after_a_restart()
-> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let mut node = node_with(&url, 0, "").await?;
    let before = proved(&node, 1).await?;
    archived(&postgres, &url, 1).await?;
    node.stop(Duration::from_secs(60))?;
    node.restart()?;
    let client = node.client()?;
    let after = client.task(&before.id, Duration::ZERO).await?;
    assert_eq!(
        serde_json::to_value(&after)?,
        serde_json::to_value(&before)?,
        "history tells another story"
    );
    let proof = client.proof(&before.id).await?;
    let digest = before.proof.context("no proof")?.digest;
    assert_eq!(digest, hex::encode(sha2_of(&proof)));
    let unknown = format!("/api/v1/tasks/tsk_{}", "0".repeat(32));
    assert_eq!(http::get(node.url(), &unknown)?.status, 404);
    Ok(())
}

#[tokio::test]
async fn proofs_verified_again_are_good_under_a_revoked_key_and_a_false_one_is_named()
-> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 0, "").await?;
    let (one, other) = (proved(&node, 1).await?, proved(&node, 2).await?);
    archived(&postgres, &url, 2).await?;
    let circuit = one.circuit.clone().context("no circuit")?;
    let folder = tempfile::tempdir()?;
    let reverify = || -> anyhow::Result<(Option<i32>, Value)> {
        let verb = ["--output", "json", "admin", "reverify", &circuit];
        let ran = cli::aureole(Some(node.url()), folder.path(), verb)?;
        let report = serde_json::from_str(&ran.stdout).with_context(|| ran.stderr.clone())?;
        Ok((ran.code, report))
    };
    let good = json!({"circuit": circuit, "verified": 2, "invalid": []});
    assert_eq!(reverify()?, (Some(0), good.clone()));
    let path = format!("/api/v1/circuits/{circuit}/revocation");
    let revoked = http::post_json(node.url(), &path, r#"{"reason":"a drill"}"#)?;
    assert_eq!(revoked.status, 200, "{:?}", revoked.json());
    assert_eq!(reverify()?, (Some(0), good));
    // History says that the proof is of something else.
    let inputs = |task: &Task| -> anyhow::Result<String> {
        let inputs = serde_json::to_string(task.public_inputs.as_ref().context("none")?)?;
        let element = inputs.split('"').find(|text| text.starts_with("0x"));
        Ok(element.context("no element")?.to_owned())
    };
    let forged = format!(
        "UPDATE tasks SET document = replace(document, '{}', '{}') WHERE id = '{}'",
        inputs(&one)?,
        inputs(&other)?,
        one.id
    );
    postgres.query(&url, &forged)?;
    let (code, report) = reverify()?;
    assert_eq!(
        (code, &report["verified"]),
        (Some(1), &json!(2)),
        "{report}"
    );
    let invalid = report["invalid"].as_array().context("no list")?;
    assert_eq!(invalid.len(), 1, "{report}");
    assert_eq!(invalid[0]["task"], *one.id, "{report}");
    Ok(())
}

#[tokio::test]
async fn the_whole_trail_is_read_from_the_database_after_the_ledger_forgot_its_beginning()
-> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 0, "").await?;
    let admin = node.client()?;
    // More acts than the ledger keeps.
    let changes = futures::stream::iter(1..=510_u32).map(|weight| {
        let change = TenantRequest {
            weight: Some(weight),
            ..TenantRequest::default()
        };
        let admin = admin.clone();
        async move { admin.put_tenant("acme", &change).await }
    });
    changes
        .buffer_unordered(16)
        .try_for_each(|_| async { Ok(()) })
        .await?;
    let newest = admin.audit_page(None, 1).await?;
    let count = newest.acts.first().context("no act")?.number;
    eventually("the trail in the database", || async {
        let stored = postgres.query(&url, "SELECT count(*) FROM acts")?;
        Ok((stored == count.to_string()).then_some(()))
    })
    .await?;
    let (mut before, mut seen) = (None, Vec::new());
    loop {
        let page = admin.audit_page(before, 200).await?;
        seen.extend(page.acts.iter().map(|act| act.number));
        match page.next {
            Some(next) => before = Some(next),
            None => break,
        }
    }
    let all: Vec<u64> = (1..=count).rev().collect();
    assert_eq!(seen, all);
    Ok(())
}

#[tokio::test]
async fn a_database_that_stays_away_ends_in_a_refusal_by_name_and_nothing_is_lost()
-> anyhow::Result<()> {
    let postgres = Postgres::start()?;
    let url = postgres.database()?;
    let node = node_with(&url, 2, "buffer_tasks = 6\n").await?;
    let client = node.client()?;
    proved(&node, 0).await?;
    postgres.kill()?;
    let mut acknowledged = 1;
    let refused = loop {
        let body = json!({"plugin": "preimage", "input": preimage_input(acknowledged)});
        let answer = http::post_json(node.url(), "/api/v1/tasks?wait=60s", &body.to_string())?;
        if answer.status == 503 {
            break answer;
        }
        assert_eq!(answer.status, 200, "{:?}", answer.json());
        acknowledged += 1;
        assert!(acknowledged < 12, "the buffer has no bound");
    };
    assert_eq!(refused.json()?["code"], "node.archive_behind");
    assert!(refused.header("retry-after").is_some());
    // The health check reports the reason, and reads are still served.
    let health = http::get(node.url(), "/health/ready")?;
    assert_eq!(health.status, 200);
    let health = health.json()?;
    let checks = health["checks"].as_array().context("no checks")?;
    let buffer = checks
        .iter()
        .find(|check| check["name"] == "archive_buffer");
    assert!(
        buffer.is_some_and(|buffer| buffer["ok"] == false),
        "{health}"
    );
    assert!(!health.to_string().contains("127.0.0.1"), "{health}");
    postgres.restart()?;
    eventually("a submission that is taken", || async {
        Ok(proved(&node, 100).await.ok())
    })
    .await?;
    assert!(client.ready().await?.ready);
    archived(&postgres, &url, acknowledged + 1 - 2).await
}

#[tokio::test]
async fn a_task_whose_result_is_lost_keeps_no_other_from_the_database() -> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 1, "").await?;
    let lost = proved(&node, 1).await?;
    let inputs = lost.receipt.context("no receipt")?.public_inputs_digest;
    let (folder, name) = inputs.split_at(2);
    let blobs = node.data_dir().join("depot/blobs");
    std::fs::remove_file(blobs.join(folder).join(name))?;
    let next = proved(&node, 2).await?;
    proved(&node, 3).await?;
    archived(&postgres, &url, 1).await?;
    let stored = postgres.query(&url, "SELECT id FROM tasks WHERE kind = 'prove'")?;
    assert_eq!(stored, next.id);
    Ok(())
}

#[tokio::test]
async fn history_past_its_time_goes_with_its_proof() -> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 0, "keep = \"1s\"\n").await?;
    let task = proved(&node, 1).await?;
    let path = format!("/api/v1/tasks/{}", task.id);
    eventually("the end of an old task", || async {
        Ok((http::get(node.url(), &path)?.status == 404).then_some(()))
    })
    .await?;
    assert_eq!(http::get(node.url(), &format!("{path}/proof"))?.status, 404);
    assert_eq!(postgres.query(&url, "SELECT count(*) FROM tasks")?, "0");
    Ok(())
}

#[tokio::test]
async fn an_archive_that_is_gone_takes_nothing_along_until_an_operator_accepts_the_empty_one()
-> anyhow::Result<()> {
    let operators = aureole_servers::free_address()?.to_string();
    let mut node = Node::start_with(Options {
        config: format!(
            "[worker]\nthreads = 1\n[archive]\nledger_tasks = 0\n[tls]\nenabled = false\n\
             [cluster]\nlisten = \"{operators}\"\n"
        ),
        ..Options::default()
    })?;
    let folder = tempfile::tempdir()?;
    let cluster = |verb: &[&str]| -> anyhow::Result<Value> {
        let mut line = vec!["--output", "json", "cluster"];
        line.extend(verb);
        line.extend(["--coordinator", &operators]);
        let ran = cli::aureole(None, folder.path(), line)?;
        let told: Value = serde_json::from_str(&ran.stdout).with_context(|| format!("{ran:?}"))?;
        assert_eq!(
            ran.code == Some(0),
            told["members"][0]["failure"].is_null(),
            "{ran:?}"
        );
        Ok(told)
    };
    let collected = || -> anyhow::Result<Value> { Ok(cluster(&["gc"])?["members"][0].clone()) };
    node.upload(plugin("preimage")?).await?;
    let old = proved(&node, 1).await?;
    in_archive(&node, &old.id).await?;
    assert_eq!(cluster(&["archive"])?["trouble"], Value::Null);
    assert_eq!(collected()?["failure"], Value::Null);
    node.stop(Duration::from_secs(60))?;
    for file in std::fs::read_dir(node.data_dir())? {
        let path = file?.path();
        if path.to_string_lossy().contains("archive.sqlite") {
            std::fs::remove_file(path)?;
        }
    }
    node.restart()?;
    // Before it hears of a leader it removes nothing for that reason.
    eventually("a collection that is refused for the archive", || async {
        let why = collected()?["failure"].to_string();
        let refused = why.contains("nothing is removed");
        Ok(refused.then_some(()))
    })
    .await?;
    let told = cluster(&["archive"])?;
    assert_eq!(told["accepted"], false, "{told}");
    assert!(told["trouble"].is_string(), "{told}");
    eventually("word of another archive", || async {
        let health = http::get(node.url(), "/health/ready")?.json()?;
        let checks = health["checks"].as_array().context("no checks")?;
        let mut failing = checks.iter().filter(|check| check["ok"] == false);
        Ok(failing
            .any(|check| check["name"] == "archive_known")
            .then_some(()))
    })
    .await?;
    // The empty one does not say that there never was such a task.
    let path = format!("/api/v1/tasks/{}", old.id);
    let refused = http::get(node.url(), &path)?;
    assert_eq!(refused.status, 503);
    assert_eq!(refused.json()?["code"], "node.archive");
    // Work goes on, and its history waits.
    let new = proved(&node, 2).await?;
    let accepted = cluster(&["archive", "--accept"])?;
    assert_eq!(accepted["accepted"], true, "{accepted}");
    assert_eq!(http::get(node.url(), &path)?.status, 404);
    in_archive(&node, &new.id).await?;
    assert_eq!(cluster(&["archive"])?["trouble"], Value::Null);
    assert_eq!(collected()?["failure"], Value::Null);
    let acts = node.client()?.audit().await?.acts;
    let accepted = acts.iter().filter(|act| act.act == "archive_accepted");
    assert_eq!(accepted.count(), 1, "{acts:?}");
    Ok(())
}

#[tokio::test]
async fn a_list_read_while_tasks_come_and_move_to_history_shows_each_once() -> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 0, "").await?;
    let client = node.client()?;
    let mut expected = Vec::new();
    for number in 0..6 {
        expected.push(proved(&node, number).await?.id);
    }
    expected.reverse();
    let mut query = TaskQuery {
        limit: Some(1),
        ..TaskQuery::default()
    };
    let (mut shown, mut pages) = (Vec::new(), 0);
    loop {
        let page = client.tasks(&query).await?;
        shown.extend(page.tasks.into_iter().map(|task| task.id));
        // Newer than the cursor, and more for the archivist to move under it.
        pages += 1;
        proved(&node, 10 + pages).await?;
        match page.next {
            Some(next) => query.before = Some(next),
            None => break,
        }
    }
    assert_eq!(shown, expected);
    archived(&postgres, &url, 6 + pages).await?;
    query.before = None;
    query.limit = Some(100);
    assert_eq!(client.tasks(&query).await?.tasks.len() as u64, 6 + pages);
    // They were proved one after the other: by their ends it is the same list, from ledger and database.
    proved(&node, 100).await?;
    let ids = |tasks: Vec<Task>| tasks.into_iter().map(|task| task.id).collect::<Vec<_>>();
    let newest = ids(client.tasks(&query).await?.tasks);
    let by_end = TaskQuery {
        sort: Sort::Ended,
        limit: Some(3),
        ..TaskQuery::default()
    };
    let ended = ids(client.all_tasks(by_end).try_collect().await?);
    assert_eq!((ended.len() as u64, ended), (7 + pages, newest));
    Ok(())
}

#[tokio::test]
async fn a_finished_task_is_read_from_the_cache_and_without_it() -> anyhow::Result<()> {
    let redis = Redis::start()?;
    let node = Node::start_with(Options {
        config: format!(
            "[worker]\nthreads = 1\n[cache]\nurl = \"{}\"\n",
            redis.url()
        ),
        ..Options::default()
    })?;
    node.upload(plugin("preimage")?).await?;
    let task = proved(&node, 1).await?;
    let client = node.client()?;
    let read = async || client.task(&task.id, Duration::ZERO).await;
    eventually("a document in the cache", || async {
        read().await?;
        Ok((redis.command(&["DBSIZE"])? != "0").then_some(()))
    })
    .await?;
    let warm = serde_json::to_value(read().await?)?;
    let proof = client.proof(&task.id).await?;
    let _ = redis.command(&["FLUSHALL"])?;
    assert_eq!(serde_json::to_value(read().await?)?, warm);
    redis.kill()?;
    assert_eq!(serde_json::to_value(read().await?)?, warm);
    assert_eq!(client.proof(&task.id).await?, proof);
    let health = client.ready().await?;
    let cache = health.checks.iter().find(|check| check.name == "cache");
    assert!(
        health.ready && cache.is_some_and(|cache| !cache.ok),
        "{health:?}"
    );
    Ok(())
}

#[tokio::test]
async fn migrations_are_run_by_hand_and_told_before() -> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let folder = tempfile::tempdir()?;
    let config = folder.path().join("node.toml");
    std::fs::write(
        &config,
        format!("[archive]\nurl = \"{}\"\n", postgres.database()?),
    )?;
    let config = config.display().to_string();
    let run = |arguments: &[&str]| {
        let mut line = vec!["--output", "json", "migrate", "--config", &config];
        line.extend(arguments);
        cli::aureole(None, folder.path(), line)?.json()
    };
    let told = run(&["--dry-run"])?;
    assert_eq!(told["steps"][0]["state"], "lacks", "{told}");
    assert!(!told.to_string().contains("postgres@"), "{told}");
    assert_eq!(run(&[])?["steps"][0]["state"], "applied now");
    assert_eq!(run(&["--dry-run"])?["steps"][0]["state"], "applied");
    Ok(())
}

fn sha2_of(bytes: &[u8]) -> [u8; 32] {
    use sha2::Digest as _;
    sha2::Sha256::digest(bytes).into()
}

#[test]
fn gateways_that_share_a_cache_count_requests_together() -> anyhow::Result<()> {
    let redis = Redis::start()?;
    let node = || {
        Node::start_with(Options {
            // The testkit's key is in this section already.
            first_key: true,
            config: format!(
                "{ACCESS}tenant_rate = 2\n[cache]\nurl = \"{}\"\n",
                redis.url()
            ),
            ..Options::default()
        })
    };
    let (one, two) = (node()?, node()?);
    let status = |node: &Node| anyhow::Ok(http::get(node.url(), "/api/v1/me")?.status);
    let mut refused = 0;
    for _ in 0..200 {
        if status(&one)? == 429 && status(&two)? == 429 {
            refused += 1;
            break;
        }
    }
    assert_eq!(
        refused, 1,
        "the second gateway let through what the first did not"
    );
    Ok(())
}

#[tokio::test]
async fn a_database_that_answers_reads_but_refuses_tasks_fails_its_health_check()
-> anyhow::Result<()> {
    let postgres = Postgres::shared()?;
    let url = postgres.database()?;
    let node = node_with(&url, 0, "").await?;
    let says = async |words: &str| {
        eventually(words, || async {
            let health = http::get(node.url(), "/health/ready")?.json()?;
            Ok(health.to_string().contains(words).then_some(()))
        })
        .await
    };
    let refuse = "ALTER TABLE tasks ADD CONSTRAINT refuse CHECK (false) NOT VALID";
    postgres.query(&url, refuse)?;
    proved(&node, 1).await?;
    says("does not take writes").await?;
    postgres.query(&url, "ALTER TABLE tasks DROP CONSTRAINT refuse")?;
    says("takes finished tasks").await?;
    archived(&postgres, &url, 1).await
}
