//! Turns on the features that a ported crate's workspace gives the crate and its dependencies.
//!
//! A manifest can only choose features of its direct dependencies. So each such package becomes one, below a target
//! that always applies. That keeps them apart from the author's own dependencies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use cargo_metadata::{Metadata, Package};
use toml::Table;

use super::settings::{Settings, entries};
use super::tree::Unit;
use crate::fork::{self, CRATES_IO, series};
use crate::graph::{self, EVERY_TARGET, source};

/// Features that choose a processor or an allocator, or draw a circuit. They do not compile for the sandbox.
const NATIVE_ONLY: [&str; 7] = [
    "asm",
    "dev-graph",
    "jemallocator",
    "mimalloc",
    "plotters",
    "tabbycat",
    "test-dev-graph",
];

/// The features to turn on. The units have no features of their own, so each package is there once.
#[derive(Debug, Default)]
pub(super) struct Features(BTreeMap<Unit, BTreeSet<String>>);

impl Features {
    /// Adds the wanted features that a unit lacks, and says whether there were new ones.
    pub(super) fn add(
        &mut self,
        unit: &Unit,
        mut wanted: BTreeSet<String>,
        may_differ: &[String],
    ) -> bool {
        // The build itself decides where getrandom takes its bytes from.
        wanted.retain(|feature| {
            unit.name != "getrandom"
                && !unit.features.contains(feature)
                && !NATIVE_ONLY.contains(&feature.as_str())
                && !may_differ.contains(&format!("{}/{feature}", unit.name))
                && !may_differ.iter().any(|entry| entry == "*/*")
        });
        self.insert(unit, wanted)
    }

    /// Adds all these features, and says whether there were new ones.
    pub(super) fn insert(&mut self, unit: &Unit, mut wanted: BTreeSet<String>) -> bool {
        if wanted.is_empty() {
            return false;
        }
        let package = Unit {
            features: BTreeSet::new(),
            ..unit.clone()
        };
        let features = self.0.entry(package).or_default();
        let is_new = !wanted.is_subset(features);
        features.append(&mut wanted);
        is_new
    }

    /// Each feature as `PACKAGE/FEATURE`.
    pub(super) fn names(&self) -> BTreeSet<String> {
        let names = self.0.iter().flat_map(|(unit, features)| {
            features
                .iter()
                .map(|feature| format!("{}/{feature}", unit.name))
        });
        names.collect()
    }

    /// The dependencies that turn them on, for a plugin with this manifest and this output of `cargo metadata`.
    pub(super) fn dependencies(
        &self,
        graph: &Metadata,
        plugin: &str,
        manifest: &Table,
        folder: &Path,
    ) -> Settings {
        let mut settings = Settings::new();
        for (unit, features) in &self.0 {
            let packages = graph.packages.iter().filter(|package| {
                package.name == unit.name && package.version.to_string() == unit.version
            });
            let Some(package) = packages.max_by_key(|package| is_at(package, &unit.place)) else {
                continue;
            };
            let (key, mut table) = declared(graph, plugin, manifest, package, folder)
                .unwrap_or_else(|| new(&crate::patched::as_asked(graph, package)));
            table.insert(
                "features".to_owned(),
                Vec::from_iter(features.clone()).into(),
            );
            let section = if unit.is_for_host {
                "build-dependencies"
            } else {
                "dependencies"
            };
            let keys = ["target", EVERY_TARGET, section, &key];
            settings.insert(keys.map(str::to_owned).into(), table);
        }
        settings
    }
}

/// Whether `cargo tree` shows this package with this place.
fn is_at(package: &Package, place: &str) -> bool {
    let source = source(package);
    let place = place.trim_matches(['(', ')']);
    match source.strip_prefix("git+") {
        Some(git) => !place.is_empty() && git.starts_with(place),
        None if source.is_empty() => graph::folder(package) == Path::new(place),
        None => (source == CRATES_IO) == place.is_empty(),
    }
}

/// The plugin's own dependency on a package. Cargo refuses a second one with another name or source.
fn declared(
    graph: &Metadata,
    plugin: &str,
    manifest: &Table,
    package: &Package,
    folder: &Path,
) -> Option<(String, Table)> {
    let mut edges = graph::edges(graph, plugin).iter();
    let edge = edges.find(|edge| edge.pkg == package.id)?;
    let sections = ["dependencies", "build-dependencies", "dev-dependencies"];
    let all = sections
        .iter()
        .flat_map(|section| entries(manifest, &[section]));
    let (key, value) = all
        .filter(|(key, value)| {
            let renamed = value.get("package").and_then(toml::Value::as_str);
            package.name == renamed.unwrap_or(key)
        })
        .max_by_key(|(key, _)| edge.name == key.replace('-', "_"))?;
    let table = value.as_table().cloned();
    let mut table =
        table.unwrap_or_else(|| Table::from_iter([("version".to_owned(), value.clone())]));
    table.remove("optional");
    if let Some(toml::Value::String(path)) = table.get_mut("path") {
        *path = super::settings::normal(&folder.join(&*path))
            .display()
            .to_string();
    }
    Some((key.clone(), table))
}

/// A dependency on a package, under a name that no other package has and that the plugin's code does not use.
fn new(package: &Package) -> (String, Table) {
    let source = source(package);
    let line = format!("dependency = {}", fork::dependency(package, &[]));
    let file: Table = line.parse().unwrap_or_default();
    let mut table: Table = entries(&file, &["dependency"])
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    let kind = if source.is_empty() {
        "-local"
    } else if source.starts_with("git+") {
        "-git"
    } else if source == CRATES_IO {
        ""
    } else {
        table.insert(
            "registry-index".to_owned(),
            source.trim_start_matches("registry+").into(),
        );
        "-private"
    };
    let version = series(&package.version.to_string()).replace(['.', '+'], "-");
    (format!("{}-v{version}{kind}", package.name), table)
}
