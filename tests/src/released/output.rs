//! The shape of the commands' JSON output and of a node's metrics: names and types, without values.

mod script;

use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::{Map, Value, json};

use self::script::{Line, Terminal};
use super::{Interfaces, import_ceremony, of_program};
use crate::cluster::{Cluster, Layout};
use crate::node::{Node, Options};
use crate::receiver::Receiver;
use crate::wait::{PATIENCE, eventually};
use crate::{http, place};

/// How long the node repeats a delivery: longer than the commands for webhooks take.
const DELIVERY_MS: u64 = 600_000;

/// Runs every command with `--output json`, and reads the interfaces that only a running node shows.
///
/// # Errors
/// When a command is in neither script, ends otherwise than its script says, or prints anything but one document.
pub async fn of_node() -> anyhow::Result<Interfaces> {
    let for_node = script::read("node")?;
    let for_cluster = script::read("cluster")?;
    check_complete(&[&for_node, &for_cluster])?;
    let interfaces = with_node(&for_node).await?;
    with_cluster(&for_cluster).await?;
    Ok(interfaces)
}

/// Fails if the program's help has a command that no line runs.
fn check_complete(scripts: &[&[Line]]) -> anyhow::Result<()> {
    let interfaces = of_program(&place::binary()?)?;
    let commands = interfaces.get("commands").and_then(Value::as_object);
    let is_run = |name: &&String| {
        let mut lines = scripts.iter().copied().flatten();
        lines.any(|line| format!("aureole {} ", line.command).starts_with(&format!("{name} ")))
    };
    let commands = commands.context("the program has no commands")?;
    let missing = Vec::from_iter(commands.keys().filter(|name| !is_run(name)));
    ensure!(
        missing.is_empty(),
        "no line runs {missing:?}: add one to a script in tests/src/released/output"
    );
    Ok(())
}

async fn with_node(lines: &[Line]) -> anyhow::Result<Interfaces> {
    // Only a worker that has a ceremony's parameters prints `ceremony_k`.
    let params = tempfile::tempdir()?;
    import_ceremony(params.path())?;
    let ceremony = json!(params.path().join("bn254"));
    // Only a delivery that fails prints `failure`.
    let receiver = Receiver::answering(500)?;
    let webhooks = Receiver::config(&[&receiver], DELIVERY_MS);
    let node = Node::start_with(Options {
        config: format!(
            "ceremony_dir = {ceremony}\n[metrics]\nlisten = \"127.0.0.1:0\"\n{webhooks}"
        ),
        ..Options::default()
    })?;
    let node = node.having(&["cubic-c"]).await?;
    let folder = tempfile::tempdir()?;
    let mut terminal = Terminal::open(folder.path(), node.url())?;
    terminal.define("component", place::plugin_path("cubic-c")?.display());
    terminal.define(
        "checkout",
        Path::new(env!("CARGO_MANIFEST_DIR")).join("..").display(),
    );
    terminal.define("data", node.data_dir().display());
    terminal.define("receiver", receiver.url());
    let mut printed = Map::new();
    for line in lines {
        let ran = terminal.run(line)?;
        let document = terminal.check(line, &ran)?;
        printed.insert(line.command.clone(), made_of(&document));
    }
    Ok(Interfaces::from([
        ("output", printed.into()),
        ("metrics", metrics(node.metrics_url()?)?),
    ]))
}

/// The shapes are not recorded here, because a member that answers late leaves fields empty.
async fn with_cluster(lines: &[Line]) -> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &["cubic-c"]).await?;
    // Without a worker, a task stays in the queue until it is cancelled.
    cluster.server_mut("w1")?.stop(PATIENCE)?;
    let mut terminal = Terminal::open(cluster.folder(), cluster.url("c1")?)?;
    let third = cluster.server("c3")?.internal.as_ref();
    terminal.define("third", third.context("c3 has no address")?);
    terminal.define("config", cluster.server("c1")?.config().display());
    for line in lines {
        // A command fails during an election, and until the cluster's level has risen.
        let ran = eventually(&line.command, || async {
            let ran = terminal.run(line)?;
            eprint!("{}", ran.stderr);
            Ok((ran.code == Some(line.exit_code)).then_some(ran))
        })
        .await?;
        terminal.check(line, &ran)?;
    }
    Ok(())
}

/// The families of a page for Prometheus, with their labels.
fn metrics(url: &str) -> anyhow::Result<Value> {
    let base = url.strip_suffix("/metrics").context("another path")?;
    let page = String::from_utf8(http::get(base, "/metrics")?.body)?;
    let (mut families, mut family) = (Map::new(), String::new());
    for line in page.lines() {
        if let Some((name, kind)) = line
            .strip_prefix("# TYPE ")
            .and_then(|line| line.split_once(' '))
        {
            name.clone_into(&mut family);
            families.insert(family.clone(), json!({"kind": kind, "labels": {}}));
        } else if let Some((labels, _)) = line
            .split_once('{')
            .and_then(|(_, rest)| rest.rsplit_once('}'))
        {
            // A value ends with a quotation mark, so that what is before `="` is a name.
            for label in labels
                .split("=\"")
                .filter_map(|part| part.rsplit([',', '"']).next())
            {
                if label
                    .chars()
                    .all(|each| each.is_ascii_lowercase() || each == '_')
                    && !label.is_empty()
                {
                    families[&family]["labels"][label] = Value::Null;
                }
            }
        }
    }
    Ok(families.into())
}

/// A document without its values: fields by name, the items of a list as one, and what kinds a value has.
fn made_of(document: &Value) -> Value {
    match document {
        Value::Object(fields) => {
            let fields = fields
                .iter()
                .map(|(name, field)| (name.clone(), made_of(field)));
            Value::Object(fields.collect())
        }
        Value::Array(items) => {
            let items = items.iter().map(made_of);
            json!({"each": items.reduce(both).unwrap_or_else(|| json!([]))})
        }
        Value::Null => json!([]),
        Value::Bool(_) => json!(["boolean"]),
        Value::Number(_) => json!(["number"]),
        Value::String(_) => json!(["string"]),
    }
}

/// What two items of a list are made of together.
fn both(one: Value, other: Value) -> Value {
    match (one, other) {
        (Value::Object(mut one), Value::Object(other)) => {
            for (name, field) in other {
                let known = one.remove(&name);
                one.insert(
                    name,
                    known.map_or_else(|| field.clone(), |known| both(known, field.clone())),
                );
            }
            one.into()
        }
        (Value::Array(mut one), Value::Array(other)) => {
            one.extend(other);
            one.sort_by_key(Value::to_string);
            one.dedup();
            one.into()
        }
        (Value::Array(none), other) if none.is_empty() => other,
        (one, _) => one,
    }
}
