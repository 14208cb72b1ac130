//! The licences of the libraries that are compiled into the program: most ask that their text goes with it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde_json::Value;

use crate::shell;

/// How the names of files begin that hold a licence or the notice that one asks for.
const NAMES: [&str; 6] = [
    "LICENSE",
    "LICENCE",
    "COPYING",
    "COPYRIGHT",
    "NOTICE",
    "UNLICENSE",
];

/// The package whose dependencies are in the program.
const PROGRAM: &str = "aureole-cli";

/// Gathers each text once, below the libraries that it came with.
///
/// # Errors
/// If cargo does not know the libraries, or a text cannot be read.
pub(super) fn gather(workspace: &Path, target: &str) -> anyhow::Result<String> {
    let metadata = shell::metadata(workspace, &["--locked", "--filter-platform", target])?;
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut every = String::from(
        "This program contains the following libraries. Their licences follow, each below the libraries that it \
         came with.\n\n",
    );
    for package in compiled_in(&metadata)? {
        let text = |field: &str| package[field].as_str().unwrap_or_default();
        let name = format!("{} {}", text("name"), text("version"));
        writeln!(every, "{name}: {}", text("license"))?;
        let manifest = Path::new(text("manifest_path"));
        let folder = manifest.parent().context("a manifest has no folder")?;
        for licence in licences(folder)? {
            texts.entry(licence).or_default().insert(name.clone());
        }
    }
    for (text, names) in texts {
        let names: Vec<String> = names.into_iter().collect();
        let line = "-".repeat(80);
        write!(every, "\n{line}\n{}\n{line}\n\n{text}\n", names.join(", "))?;
    }
    Ok(every)
}

/// The packages of others that the program is linked with, by name.
fn compiled_in(metadata: &Value) -> anyhow::Result<Vec<&Value>> {
    let nodes = metadata["resolve"]["nodes"].as_array();
    let nodes = nodes.context("cargo listed no dependencies")?.iter();
    let nodes: BTreeMap<_, _> = nodes.map(|node| (node["id"].as_str(), node)).collect();
    let packages = metadata["packages"]
        .as_array()
        .context("cargo listed no packages")?;
    let program = packages.iter().find(|package| package["name"] == PROGRAM);
    let program = program.and_then(|package| package["id"].as_str());
    let mut open = vec![program.context("cargo does not list the program's package")?];
    let mut seen = BTreeSet::new();
    while let Some(id) = open.pop() {
        if !seen.insert(id) {
            continue;
        }
        let dependencies = nodes
            .get(&Some(id))
            .and_then(|node| node["deps"].as_array());
        for dependency in dependencies.into_iter().flatten() {
            let kinds = dependency["dep_kinds"].as_array();
            // Those of tests and build scripts have a kind.
            if kinds
                .into_iter()
                .flatten()
                .any(|kind| kind["kind"].is_null())
            {
                open.extend(dependency["pkg"].as_str());
            }
        }
    }
    let is_in = |package: &&Value| {
        let id = package["id"].as_str().unwrap_or_default();
        // What stands in this repository has no source.
        seen.contains(id) && !package["source"].is_null()
    };
    Ok(packages.iter().filter(is_in).collect())
}

/// The texts of a library's licences.
fn licences(folder: &Path) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("{}", folder.display()))? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let name = name.to_uppercase();
        if path.is_file() && NAMES.iter().any(|begin| name.starts_with(begin)) {
            let text = fs::read(&path).with_context(|| format!("{}", path.display()))?;
            found.push(String::from_utf8_lossy(&text).trim().to_owned());
        }
    }
    Ok(found)
}
