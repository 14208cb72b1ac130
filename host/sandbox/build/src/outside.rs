//! Keeps the folders of packages outside the plugin's workspace out of the component.
//!
//! Cargo names such a package by its absolute path. The path gets into panic messages, and its hash into the symbols
//! of the package and of all that depend on it, which changes the order of the code. So the wrapper around rustc gives
//! these packages names that are the same on every machine.

use std::collections::HashSet;

use cargo_metadata::{DependencyKind, Metadata, NodeDep, Package};
use sha2::{Digest as _, Sha256};

use crate::error::Error;
use crate::flags::cargo_home;
use crate::graph::{folder, nodes};

/// A package whose compiled code would depend on a folder of this machine.
#[derive(Clone, Debug)]
pub(crate) struct Outside {
    pub(crate) name: String,
    pub(crate) id: String,
    folder: String,
    stable_name: String,
}

/// Finds these packages in the output of `cargo metadata`.
pub(crate) fn find(graph: &Metadata) -> Result<Vec<Outside>, Error> {
    let home = cargo_home()?;
    // A package with a source is outside cargo's home if it is vendored.
    let is_outside = |package: &&Package| match package.source {
        None => !package.manifest_path.starts_with(&graph.workspace_root),
        Some(_) => !package.manifest_path.starts_with(&home),
    };
    let outside = graph.packages.iter().filter(is_outside);
    let mut next: Vec<_> = outside.map(|package| &package.id).collect();
    let mut found = HashSet::new();
    while let Some(id) = next.pop() {
        let is_compiled_in = |edge: &NodeDep| {
            let mut kinds = edge.dep_kinds.iter();
            edge.pkg == *id && kinds.any(|it| it.kind != DependencyKind::Development)
        };
        if found.insert(id) {
            let dependents = nodes(graph).filter(|node| node.deps.iter().any(is_compiled_in));
            next.extend(dependents.map(|node| &node.id));
        }
    }
    let packages = graph.packages.iter().filter(|it| found.contains(&it.id));
    let packages = packages.map(|package| {
        let Package { name, version, .. } = package;
        // Two sources can have a package of one name and version.
        let source = package.source.as_ref();
        let source = source.map(|it| format!("-{:.8}", hex::encode(Sha256::digest(&it.repr))));
        Outside {
            name: name.to_string(),
            id: package.id.to_string(),
            folder: folder(package).display().to_string(),
            stable_name: format!("{name}-{version}{}", source.unwrap_or_default()),
        }
    });
    Ok(packages.collect())
}

/// The value of `AUREOLE_STABLE_NAMES`, which `plugin-flags.sh` reads.
pub(crate) fn stable_names(packages: &[Outside]) -> String {
    let entries = packages
        .iter()
        .map(|package| format!("<{}>{}", package.folder, package.stable_name));
    entries.collect()
}
