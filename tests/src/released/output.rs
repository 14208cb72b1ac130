//! The shape of the commands' JSON output and of a node's metrics: names and types, without values.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::{Map, Value, json};

use super::{Caller, Interfaces, import_ceremony};
use crate::key::KEY;
use crate::node::{Node, Options};
use crate::{http, place};

/// What the node is told: where its figures are, and that webhooks may go to the loopback interface.
const CONFIG: &str = "[metrics]\nlisten = \"127.0.0.1:0\"\n[webhooks]\nenabled = true\nallow = [\"127.0.0.0/8\"]\nallow_http = true\nports = [9065]\n";

/// Every command that prints a document, save those that build a crate or need a cluster, in an order in which
/// each finds what it needs. What stands in braces is known from the lines before.
const LINES: &[&str] = &[
    "prove cubic-c --input input.json -o made",
    // A log of two leaves has a proof for each.
    "prove cubic-c --input input.json",
    "me",
    "health",
    "errors",
    "errors plugin.unknown",
    "plugin upload {component}",
    "plugin list",
    "plugin show cubic-c",
    "plugin check {component}",
    "plugin inspect {component}",
    "plugin layout {component}",
    "plugin prove {component} --input input.json",
    "plugin fuzz {component} --input input.json",
    "plugin test {component} --examples .",
    "plugin share cubic-c --public",
    "plugin key new signer",
    "plugin key show signer",
    "plugin new printed",
    "circuit show cubic-c",
    "circuit check cubic-c --input input.json",
    "prove --local {component} --input input.json",
    "verify made",
    "verify made --on-node",
    "task submit cubic-c --input input.json",
    "task list --state done",
    "task show {task}",
    "task explain {task}",
    "task watch {task}",
    "task bundle {task} -o bundle",
    "top --json",
    "admin tenant set printed",
    "admin tenant list",
    "admin tenant show printed",
    "admin tenant suspend printed",
    "admin tenant resume printed",
    "admin key new --role auditor",
    "admin key list",
    "admin key revoke {new}",
    "admin quota printed --live-tasks 5",
    "admin usage printed",
    "admin audit",
    "admin reverify {circuit}",
    "admin bootstrap-key",
    "receipts key",
    "receipts checkpoint",
    "receipts show {task} -o receipt.json",
    "receipts show {task}",
    "receipts verify receipt.json --key {key}",
    "receipts inclusion receipt.json --key {key}",
    "receipts consistency checkpoint --key {key}",
    "receipts audit --key {key}",
    "verifying-key publish printed {circuit}",
    "verifying-key list",
    "verifying-key show printed",
    "verifying-key show {circuit}",
    "worker list",
    "webhook create http://127.64.65.9:9065/printed",
    "webhook list",
    "webhook show {webhook}",
    "webhook deliveries {webhook}",
    "webhook test {webhook}",
    "webhook replay {webhook} {task}",
    "webhook delete {webhook}",
    "cluster init --dir cluster --coordinators 127.0.0.1:7400 --workers 1 --enrol",
    "cluster certificate --dir cluster --role worker --name more -o more",
    "cluster token new --dir cluster --role worker",
    "migrate --dry-run",
];

/// What later lines know: how the line begins, the name, and where in its document it stands.
const KNOWN: [(&str, &str, &str); 5] = [
    ("prove cubic-c --input input.json -o", "{task}", "/id"),
    (
        "prove cubic-c --input input.json -o",
        "{circuit}",
        "/circuit",
    ),
    ("admin key new", "{new}", "/key/id"),
    ("receipts key", "{key}", ""),
    ("webhook create", "{webhook}", "/id"),
];

/// Reads the interfaces that only a running node shows, at one that has made some proofs.
///
/// # Errors
/// When the node does not start, or a command prints nothing.
pub async fn of_node() -> anyhow::Result<Interfaces> {
    // Only a worker that has a ceremony's parameters prints `ceremony_k`.
    let params = tempfile::tempdir()?;
    import_ceremony(params.path())?;
    let ceremony = json!(params.path().join("bn254"));
    let config = format!("ceremony_dir = {ceremony}\n{CONFIG}");
    let node = Node::start_with(Options {
        config,
        ..Options::default()
    })?;
    let node = node.having(&["cubic-c"]).await?;
    let caller = Caller {
        url: node.url().to_owned(),
        key: KEY.to_owned(),
    };
    let folder = tempfile::tempdir()?;
    let printed = printed(&caller, folder.path(), &place::plugin_path("cubic-c")?)?;
    Ok(Interfaces::from([
        ("output", printed),
        ("metrics", metrics(node.metrics_url()?)?),
    ]))
}

/// Runs every command that prints a document, in an empty folder, and returns how each document is made.
fn printed(caller: &Caller, folder: &Path, component: &Path) -> anyhow::Result<Value> {
    let example = json!({"name": "good", "input": {"x": 3}, "expect": "proves"});
    fs::create_dir(folder.join("examples"))?;
    fs::write(folder.join("examples/good.json"), example.to_string())?;
    fs::write(folder.join("input.json"), example["input"].to_string())?;
    let mut known = vec![("{component}", component.display().to_string())];
    let mut printed = Map::new();
    for line in LINES {
        let filled = known
            .iter()
            .fold((*line).to_owned(), |line, (name, value)| {
                line.replace(name, value)
            });
        let arguments = ["--output", "json"].into_iter().chain(filled.split(' '));
        let ran = caller.run(folder, &arguments.collect::<Vec<_>>())?;
        ensure!(
            !ran.stdout.is_empty(),
            "aureole {filled} prints nothing: {}",
            ran.stderr
        );
        // Keys and checkpoints are lines of text in any case.
        let document = serde_json::from_str(&ran.stdout)
            .unwrap_or_else(|_| Value::from(ran.stdout.trim_end()));
        if document.is_string() {
            let name = line.split(' ').next_back().unwrap_or_default();
            fs::write(folder.join(name), &ran.stdout)?;
        }
        for (_, name, place) in KNOWN.iter().filter(|(begins, ..)| line.starts_with(begins)) {
            let value = document.pointer(place).and_then(Value::as_str);
            known.push((
                name,
                value
                    .with_context(|| format!("{line}: no {name}"))?
                    .to_owned(),
            ));
        }
        printed.insert((*line).to_owned(), made_of(&document));
    }
    Ok(printed.into())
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
