//! Finds the ported crates that cargo fetches from git or from a registry.

use std::collections::BTreeSet;

use serde_json::Value;

use super::lock::Lock;
use super::original::Original;
use crate::error::Error;
use crate::fork::{self, FORKS, SDK, list, text};
use crate::workspace::{Package, Workspace};

/// Libraries of gadgets. A plugin that uses one has its circuit elsewhere.
const GADGETS: [&str; 4] = [
    "halo2_gadgets",
    "zakura-halo2-gadgets",
    "halo2-base",
    "halo2-ecc",
];

/// Where cargo took a crate from, as a lock file says it.
#[derive(Debug)]
pub(super) struct Fetched {
    pub(super) source: String,
    pub(super) checksum: Option<String>,
}

impl Workspace {
    /// The plugin's dependencies that its setting `ported` names, and those from git that have a circuit.
    /// `is_settled` says whether a dependency's name needs no look.
    pub(super) fn fetched_crates(
        &self,
        package: &Package,
        is_settled: impl Fn(&str) -> bool,
    ) -> Result<Vec<(Value, Original)>, Error> {
        let manifest = self.member(package);
        let setting = &manifest["metadata"]["aureole"]["ported"];
        let declared = || list(&manifest["dependencies"]).filter(|it| super::is_built(it));
        let is_declared = |name: &Value| declared().any(|it| it["name"] == *name);
        if !(setting.is_null() || setting.is_array() && list(setting).all(is_declared)) {
            return Err(Error::Setting {
                name: "ported",
                expected: "a list of the package names of dependencies",
            });
        }
        let is_named = |name: &Value| list(setting).any(|entry| entry == name);
        let candidates = declared().filter(|dependency| {
            let (name, source) = (text(&dependency["name"]), text(&dependency["source"]));
            let is_library = [&FORKS[..], &GADGETS, &SDK].concat().contains(&name);
            let is_wanted =
                is_named(&dependency["name"]) || source.starts_with("git+") && !is_library;
            is_wanted && !source.is_empty() && !is_settled(name)
        });
        let candidates: Vec<&Value> = candidates.collect();
        if candidates.is_empty() {
            return Ok(Vec::new());
        }
        let (graph, lock) = self.graph_and_lock(package)?;
        let lock = Lock::parse(&lock);
        let direct = fork::dependencies(&graph, &package.id).into_iter();
        let direct: Vec<_> = direct
            .map(|(_, it)| (it, names_below(&graph, it)))
            .collect();
        let mut found = Vec::new();
        for (resolved, below) in &direct {
            let name = &resolved["name"];
            let Some(&dependency) = candidates.iter().find(|it| it["name"] == *name) else {
                continue;
            };
            // The workspace of a crate that uses this one chooses its version.
            let is_used = direct.iter().any(|(_, below)| below.contains(text(name)));
            if is_named(name) || !is_used && FORKS.iter().any(|fork| below.contains(fork)) {
                let checksum = lock.checksum(text(name), text(&resolved["version"]));
                found.push((
                    dependency.clone(),
                    Original::fetched(resolved, checksum, &package.folder)?,
                ));
            }
        }
        Ok(found)
    }
}

/// The names of all packages that this one links.
fn names_below<'a>(graph: &'a Value, package: &'a Value) -> BTreeSet<&'a str> {
    let (mut names, mut seen, mut next) = (BTreeSet::new(), BTreeSet::new(), vec![package]);
    while let Some(package) = next.pop() {
        for (_, dependency) in fork::dependencies(graph, text(&package["id"])) {
            if seen.insert(text(&dependency["id"])) {
                names.insert(text(&dependency["name"]));
                next.push(dependency);
            }
        }
    }
    names
}
