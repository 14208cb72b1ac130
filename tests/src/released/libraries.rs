//! What each library crate of a checkout exports, by the crate's name, wherever its folder is.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Map, Value, json};

use super::interfaces::{files, read};
use super::outline::{self, Entry};

/// A crate's public declarations, and the names that it exports from other crates of ours.
struct Library {
    own: BTreeMap<String, Value>,
    /// A crate, and a name or `*`.
    borrowed: Vec<(String, String)>,
}

/// Reads every library below `host/` and `plugins/`.
pub(super) fn libraries(root: &Path) -> anyhow::Result<Value> {
    let mut all = BTreeMap::new();
    for top in ["host", "plugins"] {
        for manifest in files(&root.join(top), "toml")? {
            let (sources, text) = (manifest.with_file_name("src"), read(&manifest)?);
            let name = text.lines().find_map(|line| line.strip_prefix("name = "));
            if let Some(name) = name.filter(|_| sources.join("lib.rs").is_file()) {
                all.insert(name.trim_matches('"').replace('-', "_"), library(&sources)?);
            }
        }
    }
    let names = all.keys().filter(|name| name.starts_with("aureole"));
    Ok(names
        .map(|name| (name.clone(), exported(&all, name)))
        .collect())
}

fn library(sources: &Path) -> anyhow::Result<Library> {
    let mut outlines = Vec::new();
    for file in files(sources, "rs")? {
        // The document of protobuf covers generated code.
        if !file.iter().any(|part| part == "generated") {
            outlines.push(outline::read(&read(&file)?));
        }
    }
    let borrowed = outlines.iter().flatten().filter_map(borrowed).flatten();
    Ok(Library {
        borrowed: borrowed.collect(),
        own: outline::crates(&outlines),
    })
}

fn borrowed(entry: &Entry) -> Option<Vec<(String, String)>> {
    let (from, rest) = entry.head.strip_prefix("pub use ")?.split_once("::")?;
    let paths = entry
        .inner
        .iter()
        .flatten()
        .map(|inner| inner.head.as_str());
    let names = paths
        .chain([rest])
        .filter_map(|path| path.rsplit(':').next());
    Some(
        names
            .map(|name| (from.to_owned(), name.to_owned()))
            .collect(),
    )
}

/// A crate's declarations with those that it borrows, so that moving one to another crate is no loss.
fn exported(all: &BTreeMap<String, Library>, name: &str) -> Map<String, Value> {
    let Some(library) = all.get(name) else {
        return Map::new();
    };
    let mut declared: Map<_, _> = library.own.clone().into_iter().collect();
    for (from, wanted) in &library.borrowed {
        for (head, inner) in exported(all, from) {
            if wanted == "*" || declared_name(&head) == wanted {
                match (declared.get_mut(&head), inner) {
                    (Some(Value::Object(here)), Value::Object(more)) => here.extend(more),
                    (_, inner) => drop(declared.insert(head, inner)),
                }
            }
        }
    }
    // A name is exported whether it is declared at the top or brought there.
    let names = declared.keys().map(|head| declared_name(head).to_owned());
    for name in names.collect::<Vec<_>>() {
        declared.entry("use").or_insert_with(|| json!({}))[name] = Value::Null;
    }
    declared
}

/// `open` of `async fn open<T>(..)`, and `K_MAX` of `const K_MAX: u32`.
fn declared_name(head: &str) -> &str {
    let start = head.split(['(', '<', ':', '=']).next().unwrap_or_default();
    start.split_whitespace().last().unwrap_or_default()
}
