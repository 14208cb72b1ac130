//! Finds the ported crates that cargo fetches from git or from a registry.

use std::collections::BTreeSet;

use cargo_metadata::{Dependency, Metadata};

use super::lock::Lock;
use super::original::Original;
use crate::error::Error;
use crate::fork::{FORKS, SDK};
use crate::graph::{below, dependencies};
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
    ) -> Result<Vec<(Dependency, Original)>, Error> {
        let setting = self.setting(package, "ported");
        let named = super::texts(setting);
        let member = self.member(package).into_iter();
        let declared = member.flat_map(|member| &member.dependencies);
        let mut candidates: Vec<_> = declared.filter(|it| super::is_built(it)).collect();
        let is_declared = |name: &String| candidates.iter().any(|it| it.name == *name);
        if !(setting.is_null() || setting.is_array() && named.iter().all(is_declared)) {
            return Err(Error::Setting {
                name: "ported",
                expected: "a list of the package names of dependencies",
            });
        }
        candidates.retain(|Dependency { name, source, .. }| {
            let is_library = [&FORKS[..], &GADGETS, &SDK].concat().contains(&&**name);
            let is_wanted = source.as_ref().is_some_and(|source| {
                named.contains(name) || source.repr.starts_with("git+") && !is_library
            });
            is_wanted && !is_settled(name)
        });
        if candidates.is_empty() {
            return Ok(Vec::new());
        }
        let (graph, lock) = self.graph_and_lock(package)?;
        let lock = Lock::parse(&lock);
        let direct = dependencies(&graph, &package.id).into_iter();
        let direct: Vec<_> = direct
            .map(|(_, it)| (it, names_below(&graph, it)))
            .collect();
        let mut found = Vec::new();
        for (resolved, below) in &direct {
            let name: &String = &resolved.name;
            let Some(&dependency) = candidates.iter().find(|it| it.name == *name) else {
                continue;
            };
            // The workspace of a crate that uses this one chooses its version.
            let is_used = direct.iter().any(|(_, below)| below.contains(&**name));
            if named.contains(name) || !is_used && FORKS.iter().any(|fork| below.contains(fork)) {
                let checksum = lock.checksum(name, &resolved.version.to_string());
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
fn names_below<'a>(graph: &'a Metadata, package: &cargo_metadata::Package) -> BTreeSet<&'a str> {
    let linked = below(graph, &package.id.repr, &[]).into_iter();
    linked.map(|it| it.name.as_str()).collect()
}
