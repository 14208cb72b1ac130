//! Questions about the packages in the output of `cargo metadata`.

use std::collections::BTreeSet;
use std::path::Path;

use cargo_metadata::cargo_platform::Platform;
use cargo_metadata::{DepKindInfo, DependencyKind, Metadata, Node, NodeDep, Package};

/// The target of the dependencies that the build adds to a plugin, only to turn on their features.
pub(crate) const EVERY_TARGET: &str = "cfg(all())";

/// Whether a dependency for this target is one that the build has added.
pub(crate) fn is_added(target: Option<&Platform>) -> bool {
    target.is_some_and(|target| target.to_string() == EVERY_TARGET)
}

/// The resolved dependency graph, with one node for each package. `cargo metadata --no-deps` resolves nothing.
pub(crate) fn nodes(graph: &Metadata) -> impl Iterator<Item = &Node> {
    graph.resolve.iter().flat_map(|resolve| &resolve.nodes)
}

/// A package's edges to its dependencies of all kinds.
pub(crate) fn edges<'a>(graph: &'a Metadata, id: &str) -> &'a [NodeDep] {
    let node = nodes(graph).find(|node| node.id.repr == id);
    node.map_or(&[], |node| &node.deps)
}

/// The libraries that a package links, each with the name that its code uses.
pub(crate) fn dependencies<'a>(graph: &'a Metadata, id: &str) -> Vec<(&'a str, &'a Package)> {
    let links =
        |it: &DepKindInfo| it.kind == DependencyKind::Normal && !is_added(it.target.as_ref());
    let edges = edges(graph, id).iter();
    edges
        .filter(|edge| edge.dep_kinds.iter().any(links))
        .filter_map(|edge| {
            let package = graph.packages.iter().find(|it| it.id == edge.pkg)?;
            Some((&*edge.name, package))
        })
        .collect()
}

/// All packages that a package links, without those that it reaches only through the `skipped` names.
pub(crate) fn below<'a>(graph: &'a Metadata, id: &str, skipped: &[&str]) -> Vec<&'a Package> {
    let (mut found, mut seen, mut next) = (Vec::new(), BTreeSet::new(), vec![id]);
    while let Some(id) = next.pop() {
        for (_, package) in dependencies(graph, id) {
            if !skipped.contains(&package.name.as_str()) && seen.insert(&package.id) {
                found.push(package);
                next.push(&package.id.repr);
            }
        }
    }
    found
}

/// Whether cargo turns on a feature of a package.
pub(crate) fn has_feature(graph: &Metadata, package: &Package, feature: &str) -> bool {
    let node = nodes(graph).find(|node| node.id == package.id);
    node.is_some_and(|node| node.features.iter().any(|it| it.as_str() == feature))
}

/// A package's source as a lock file writes it. It is empty for a package in a folder.
pub(crate) fn source(package: &Package) -> &str {
    package.source.as_ref().map_or("", |source| &source.repr)
}

/// The folder of a package's manifest.
pub(crate) fn folder(package: &Package) -> &Path {
    let manifest = package.manifest_path.as_std_path();
    manifest.parent().unwrap_or(manifest)
}
