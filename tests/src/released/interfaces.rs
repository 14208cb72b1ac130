//! The interfaces of a version, read from its sources and from its program: one document each.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use serde_json::{Map, Value, json};

use super::{openapi, outline};

/// Interfaces by the names of their files.
pub type Interfaces = BTreeMap<&'static str, Value>;

/// Reads the interfaces that a checkout describes.
///
/// # Errors
/// When a file of it is missing or not understood.
pub fn of_sources(root: &Path) -> anyhow::Result<Interfaces> {
    let text = |path: &str| read(&root.join(path));
    let whole = |folder: &str, kind: &str| -> anyhow::Result<Value> {
        let mut packages = Map::new();
        for file in files(&root.join(folder), kind)? {
            // Which file of a package has a declaration does not count.
            let package = file.parent().unwrap_or(root).strip_prefix(root)?;
            let package = packages.entry(package.display().to_string());
            let Value::Object(declared) = outline::whole(&outline::read(&read(&file)?)) else {
                continue;
            };
            if let Value::Object(package) = package.or_insert_with(|| json!({})) {
                package.extend(declared);
            }
        }
        Ok(packages.into())
    };
    let types = text("host/client/typescript/aureole.d.mts")?
        + &text("host/client/typescript/types.d.mts")?;
    let document = serde_json::from_str(&text("host/api/openapi.json")?)?;
    Ok(BTreeMap::from([
        ("rest", openapi::read(&document)?),
        ("protobuf", whole("proto", "proto")?),
        ("wit", whole("wit", "wit")?),
        ("configuration", configuration(&root.join("configs"))?),
        (
            "client-typescript",
            outline::typescript(&outline::read(&types)),
        ),
        ("client-python", python(&root.join("host/client/python"))?),
    ]))
}

/// Reads the interfaces that a program tells of without a node.
///
/// # Errors
/// When it does not.
pub fn of_program(program: &Path) -> anyhow::Result<Interfaces> {
    let mut commands = Map::new();
    command(program, &mut Vec::new(), &mut commands)?;
    let codes = run(program, &["errors", "--output", "json"])?;
    let codes: Value = serde_json::from_str(&codes)?;
    let codes = codes.as_array().context("no list of codes")?;
    let codes = codes.iter().map(|code| {
        let name = code["code"].as_str().unwrap_or_default();
        (name.to_owned(), code["status"].clone())
    });
    Ok(BTreeMap::from([
        ("commands", commands.into()),
        ("errors", Value::Object(codes.collect())),
    ]))
}

/// Of the Python client's private modules, only those count whose declarations it exports.
fn python(folder: &Path) -> anyhow::Result<Value> {
    let mut all = Map::new();
    for name in ["_sync/client", "_async/client", "_webhooks", "errors"] {
        let source = read(&folder.join(format!("aureole/{name}.py")))?;
        if let Value::Object(declared) = outline::python(&source.replace("async def ", "def ")) {
            all.extend(declared);
        }
    }
    Ok(all.into())
}

/// Every key that the documented configuration files name, by section.
fn configuration(folder: &Path) -> anyhow::Result<Value> {
    let mut sections = BTreeMap::<String, BTreeMap<String, Value>>::new();
    for file in files(folder, "toml")? {
        let mut section = "the top".to_owned();
        for line in read(&file)?.lines() {
            let line = line.trim_start_matches("# ");
            let name = line.trim_matches(['[', ']']);
            let is_name = |name: &str| {
                !name.is_empty()
                    && name
                        .chars()
                        .all(|each| each.is_ascii_lowercase() || "._".contains(each))
            };
            if line.starts_with('[') && is_name(name) {
                name.clone_into(&mut section);
            } else if let Some((key, _)) = line.split_once(" = ")
                && is_name(key)
            {
                let keys = sections.entry(section.clone()).or_default();
                keys.insert(key.to_owned(), Value::Null);
            }
        }
    }
    Ok(json!(sections))
}

/// Reads the help of a command and of those below it.
fn command(
    program: &Path,
    path: &mut Vec<String>,
    all: &mut Map<String, Value>,
) -> anyhow::Result<()> {
    let mut arguments: Vec<&str> = path.iter().map(String::as_str).collect();
    arguments.push("--help");
    let help = run(program, &arguments)?;
    let (mut section, mut flag, mut below) = (String::new(), String::new(), Vec::new());
    let (mut flags, mut needs) = (Map::new(), String::new());
    for line in help.lines() {
        let text = line.trim();
        if let Some(usage) = line.strip_prefix("Usage: ") {
            needs = needed(usage);
        } else if !line.starts_with(' ') && line.ends_with(':') {
            section = line.to_lowercase();
        } else if section.ends_with("commands:")
            && line.starts_with("  ")
            && !line.starts_with("   ")
        {
            below.extend(
                text.split(' ')
                    .next()
                    .filter(|name| *name != "help")
                    .map(str::to_owned),
            );
        } else if section.ends_with("options:") && text.starts_with('-') && !text.starts_with("- ")
        {
            // `-o, --out <DIR>`; what the value is called is for people.
            for name in text.split(" <").next().unwrap_or_default().split(", ") {
                name.clone_into(&mut flag);
                flags.insert(
                    flag.clone(),
                    json!({"takes a value": text.contains(" <"), "values": []}),
                );
            }
        } else if let Some(names) = text.strip_prefix("[env: ") {
            flags[&flag]["environment"] = names.split('=').next().into();
        } else if let Some(values) = flags
            .get_mut(&flag)
            .and_then(|flag| flag["values"].as_array_mut())
        {
            let listed = text
                .strip_prefix("[possible values: ")
                .map(|all| all.trim_end_matches(']'));
            let listed = listed.into_iter().flat_map(|all| all.split(", "));
            let one = text
                .strip_prefix("- ")
                .and_then(|one| one.split(':').next());
            values.extend(listed.chain(one).map(Value::from));
        }
    }
    let name = format!("aureole {}", path.join(" "));
    all.insert(
        name.trim_end().to_owned(),
        json!({"flags": flags, "needs": needs}),
    );
    for name in below {
        path.push(name);
        command(program, path, all)?;
        path.pop();
    }
    Ok(())
}

/// What a usage line says must be given: all but what stands in square brackets.
fn needed(usage: &str) -> String {
    let mut depth = 0_i32;
    let kept = usage.chars().filter(|each| {
        depth += i32::from(*each == '[');
        let kept = depth == 0;
        depth -= i32::from(*each == ']');
        kept
    });
    let kept: String = kept.collect();
    // Whatever the file of the program is called.
    let words = kept.split_whitespace().skip(1);
    let words: Vec<&str> = ["aureole"].into_iter().chain(words).collect();
    words.join(" ")
}

fn run(program: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    let ran = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output()?;
    ensure!(
        ran.status.success(),
        "{arguments:?}: {}",
        String::from_utf8_lossy(&ran.stderr)
    );
    Ok(String::from_utf8(ran.stdout)?)
}

fn read(path: &Path) -> anyhow::Result<String> {
    fs::read_to_string(path).with_context(|| format!("could not read {}", path.display()))
}

/// The files of a kind in a folder and below it, in their order.
fn files(place: &Path, kind: &str) -> anyhow::Result<Vec<PathBuf>> {
    let entries = place
        .read_dir()
        .with_context(|| format!("could not read {}", place.display()))?;
    let mut found = Vec::new();
    for entry in entries {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path, kind)?);
        } else if path.extension().is_some_and(|extension| extension == kind) {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}
