//! The packages that cargo compiles, and their features, from `cargo tree`.
//!
//! `cargo metadata` cannot tell this: it adds up the features of tests, build scripts and libraries.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::process::Command;

use crate::cargo::asked;
use crate::error::Error;
use crate::fork::series;

/// A package as it is compiled.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Unit {
    pub(super) name: String,
    pub(super) version: String,
    /// Whether it runs during the build, in a build script or a macro. Cargo chooses those features separately.
    pub(super) is_for_host: bool,
    /// Cargo's text for its folder or repository. It is empty for crates.io.
    pub(super) place: String,
    pub(super) features: BTreeSet<String>,
}

/// Each unit with its dependencies.
#[derive(Debug, Default)]
pub(super) struct Tree(BTreeMap<Unit, BTreeSet<Unit>>);

/// Cargo indents each level by this many characters.
const INDENT: usize = 4;

impl Tree {
    /// Runs `cargo tree` for the sandbox's target. This also brings the lock file up to date.
    pub(super) fn ask(mut cargo: Command, target: &str, selection: &[&str]) -> Result<Self, Error> {
        cargo
            .args([
                "tree",
                "--charset=ascii",
                "--color=never",
                "--prefix=indent",
            ])
            .args([
                "--edges=normal,build",
                "--format={p}|{f}",
                "--target",
                target,
            ])
            .args(selection);
        Ok(Self::parse(&asked(&mut cargo, "cargo")?))
    }

    fn parse(text: &str) -> Self {
        let mut tree = Self::default();
        // The way from the root to the current line, and whether each unit's build dependencies have begun.
        let mut path: Vec<(Unit, bool)> = Vec::new();
        for line in text.lines() {
            let rest = line.trim_start_matches(['|', '`', '-', ' ']);
            let depth = (line.len() - rest.len()) / INDENT;
            if rest == "[build-dependencies]"
                && let Some((_, has_begun)) = path.get_mut(depth)
            {
                *has_begun = true;
            }
            let Some((package, features)) = rest.trim_end_matches(" (*)").rsplit_once('|') else {
                continue;
            };
            path.truncate(depth);
            let (name, rest) = package.split_once(" v").unwrap_or((package, ""));
            let (version, place) = rest.split_once(' ').unwrap_or((rest, ""));
            let of_macro = place.strip_prefix("(proc-macro)");
            let below_host = path
                .last()
                .is_some_and(|(unit, build)| unit.is_for_host || *build);
            let features = features.split(',').filter(|feature| !feature.is_empty());
            let unit = Unit {
                name: name.to_owned(),
                version: version.to_owned(),
                is_for_host: below_host || of_macro.is_some(),
                place: of_macro.unwrap_or(place).trim().to_owned(),
                features: features.map(str::to_owned).collect(),
            };
            if let Some((parent, _)) = path.last() {
                let siblings = tree.0.entry(parent.clone()).or_default();
                siblings.insert(unit.clone());
            }
            tree.0.entry(unit.clone()).or_default();
            path.push((unit, false));
        }
        tree
    }

    /// A crate and all that is compiled for it.
    pub(super) fn below(&self, name: &str, version: &str) -> BTreeSet<&Unit> {
        let is_crate = |unit: &&Unit| unit.name == name && unit.version == version;
        let mut next: Vec<&Unit> = self.0.keys().filter(is_crate).collect();
        let mut found = BTreeSet::new();
        while let Some(unit) = next.pop() {
            if found.insert(unit) {
                next.extend(self.0.get(unit).into_iter().flatten());
            }
        }
        found
    }

    /// For each package that a crate links and that has a `wanted` dependency: the names on the shortest way to it,
    /// without the crate's own.
    pub(super) fn users(
        &self,
        name: &str,
        version: &str,
        wanted: fn(&Unit) -> bool,
    ) -> Vec<Vec<&str>> {
        let roots = self
            .0
            .keys()
            .filter(|it| it.name == name && it.version == version);
        let mut next = VecDeque::from_iter(roots.map(|root| (root, Vec::new())));
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        while let Some((unit, way)) = next.pop_front() {
            let below = || self.0.get(unit).into_iter().flatten();
            for linked in below().filter(|it| !it.is_for_host && seen.insert(*it)) {
                next.push_back((linked, [&way[..], &[&*linked.name]].concat()));
            }
            if below().any(wanted) {
                found.push(way);
            }
        }
        found
    }

    /// The features that this tree gives a unit of another tree, or a compatible version of it.
    pub(super) fn features(&self, of: &Unit) -> BTreeSet<String> {
        let candidates = self.0.keys().filter(|unit| {
            (&unit.name, unit.is_for_host) == (&of.name, of.is_for_host)
                && series(&unit.version) == series(&of.version)
        });
        let nearest =
            candidates.max_by_key(|unit| (unit.place == of.place, unit.version == of.version));
        nearest
            .map(|unit| unit.features.clone())
            .unwrap_or_default()
    }
}
