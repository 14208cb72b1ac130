//! Reads, compares and merges cargo's lock files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

use serde_json::json;
use toml::{Table, Value};

use super::fetched::Fetched;
use crate::error::Error;
use crate::files;
use crate::fork::{series, unescaped};

/// A locked package. A package in a folder has an empty source, and a git source ends with `#COMMIT`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    pub(super) name: String,
    pub(super) version: String,
    source: String,
}

#[derive(Clone, Debug, Default)]
struct Entry {
    checksum: Option<String>,
    dependencies: Vec<Id>,
}

/// The packages of a `Cargo.lock`.
#[derive(Clone, Debug, Default)]
pub(super) struct Lock(BTreeMap<Id, Entry>);

// === impl Id ===

impl Id {
    fn read(package: &Value) -> Self {
        let field = |key| package.get(key).and_then(Value::as_str).unwrap_or_default();
        Self {
            name: field("name").to_owned(),
            version: field("version").to_owned(),
            source: field("source").to_owned(),
        }
    }

    /// The source without its commit. Lock files before version 4 do not escape the name of a branch.
    pub(super) fn repository(&self) -> String {
        unescaped(self.source.split('#').next().unwrap_or_default())
    }

    fn commit(&self) -> Option<&str> {
        self.source.split_once('#').map(|(_, commit)| commit)
    }

    fn is_same(&self, other: &Self) -> bool {
        (&self.name, &self.version, self.commit()) == (&other.name, &other.version, other.commit())
            && self.repository() == other.repository()
    }

    /// Whether this package must leave a lock file, so that cargo takes `other` in its place.
    fn gives_way_to(&self, other: &Self) -> bool {
        if self.source.is_empty() || self == other {
            false
        } else if self.commit().is_some() {
            // Cargo uses one commit for all packages of a repository.
            self.repository() == other.repository() && self.source != other.source
        } else {
            self.name == other.name && series(&self.version) == series(&other.version)
        }
    }

    /// Whether an entry of a `dependencies` list, `NAME [VERSION [(SOURCE)]]`, can mean this package.
    fn is_named(&self, entry: &str) -> bool {
        let mut words = entry.splitn(3, ' ');
        words.next() == Some(&self.name)
            && words.next().is_none_or(|version| version == self.version)
            && words.next().is_none_or(|source| {
                let source = source.trim_matches(['(', ')']);
                self.source.split('#').next() == source.split('#').next()
            })
    }

    fn entry(&self) -> String {
        match self.source.split('#').next() {
            None | Some("") => format!("{} {}", self.name, self.version),
            Some(source) => format!("{} {} ({source})", self.name, self.version),
        }
    }
}

impl fmt::Display for Id {
    /// The version, and where it comes from unless that is a registry.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.commit() {
            Some(commit) => write!(f, "{} at commit {commit:.10}", self.version),
            None if self.source.is_empty() => write!(f, "{} from a folder", self.version),
            None => f.write_str(&self.version),
        }
    }
}

// === impl Lock ===

impl Lock {
    /// Reads a lock file of any version. Cargo reports a malformed one, so here it is only empty.
    pub(super) fn parse(text: &str) -> Self {
        let file: Table = text.parse().unwrap_or_default();
        let packages = items(file.get("package"));
        let ids: Vec<Id> = packages.iter().map(Id::read).collect();
        // Without a source, an entry that fits several packages means the one in a folder, which sorts first.
        let find = |entry: &Value| {
            let entry = entry.as_str()?;
            ids.iter().filter(|id| id.is_named(entry)).min().cloned()
        };
        let entries = packages.iter().map(|package| {
            let checksum = package.get("checksum").and_then(Value::as_str);
            let dependencies = items(package.get("dependencies"));
            Entry {
                checksum: checksum.map(str::to_owned),
                dependencies: dependencies.iter().filter_map(find).collect(),
            }
        });
        Self(ids.iter().cloned().zip(entries).collect())
    }

    /// The lock file at this path. A missing one is empty.
    pub(super) fn read(path: &Path) -> Result<Self, Error> {
        Ok(Self::parse(&files::read(path)?.unwrap_or_default()))
    }

    /// The package of this name and version. One in a folder comes first.
    fn find(&self, name: &str, version: &str) -> Option<&Id> {
        let mut ids = self.0.keys();
        ids.find(|id| id.name == name && id.version == version)
    }

    fn dependencies(&self, id: &Id) -> &[Id] {
        self.0.get(id).map_or(&[], |entry| &entry.dependencies)
    }

    /// Only a crate, and all that it depends on.
    pub(super) fn below(&self, name: &str, version: &str) -> Self {
        let mut kept = BTreeMap::new();
        let mut next = Vec::from_iter(self.find(name, version));
        while let Some(id) = next.pop() {
            if let Some(entry) = self.0.get(id)
                && kept.insert(id.clone(), entry.clone()).is_none()
            {
                next.extend(&entry.dependencies);
            }
        }
        Self(kept)
    }

    pub(super) fn checksum(&self, name: &str, version: &str) -> Option<String> {
        self.0.get(self.find(name, version)?)?.checksum.clone()
    }

    /// The same as a user of the crate sees it: the packages in folders come from where the crate came from.
    pub(super) fn fetched(self, Fetched { source, checksum }: &Fetched) -> Self {
        let moved = self.0.into_iter().map(|(mut id, mut entry)| {
            if id.source.is_empty() {
                entry.checksum.clone_from(checksum);
            }
            for id in entry.dependencies.iter_mut().chain([&mut id]) {
                if id.source.is_empty() {
                    id.source.clone_from(source);
                }
            }
            (id, entry)
        });
        Self(moved.collect())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.keys().any(|id| id.name == name)
    }

    /// Takes the packages of `theirs` in place of its own, except those in `kept` that it has already.
    pub(super) fn adopt(&mut self, theirs: &Self, kept: &[String]) {
        let is_kept = |id: &Id| kept.contains(&id.name) && self.has(&id.name);
        let adopted: Vec<_> = theirs.0.iter().filter(|(id, _)| !is_kept(id)).collect();
        self.0.retain(|ours, _| {
            theirs.0.contains_key(ours) || !adopted.iter().any(|(id, _)| ours.gives_way_to(id))
        });
        for (id, entry) in adopted {
            let mut entry = entry.clone();
            // The plugin can turn on optional dependencies that the crate's workspace does not use.
            let is_new = |ours: &&Id| entry.dependencies.iter().all(|id| id.name != ours.name);
            let more: Vec<Id> = self
                .dependencies(id)
                .iter()
                .filter(is_new)
                .cloned()
                .collect();
            entry.dependencies.extend(more);
            self.0.insert(id.clone(), entry);
        }
    }

    /// The same without the packages of one name.
    pub(super) fn without(&self, name: &str) -> Self {
        let mut lock = self.clone();
        lock.0.retain(|id, _| id.name != name);
        lock
    }

    /// Removes the packages that a patch could replace. Cargo ignores a patch while a newer release is locked.
    /// The commit of the patch's own repository, `git`, stays locked.
    pub(super) fn unlock(&mut self, name: &str, git: Option<&str>) {
        self.0.retain(|id, _| {
            let source = id.source.strip_prefix("git+");
            let url = source.and_then(|source| source.split(['?', '#']).next());
            id.name != name || id.source.is_empty() || url.is_some() && url == git
        });
    }

    /// The compiled dependencies of a crate that `theirs` locks differently: ours, then theirs.
    pub(super) fn differences(
        &self,
        theirs: &Self,
        (name, version): (&str, &str),
        is_compiled: impl Fn(&Id) -> bool,
    ) -> BTreeSet<(Id, Id)> {
        let mut seen = BTreeSet::new();
        let mut next = Vec::from_iter(self.find(name, version).zip(theirs.find(name, version)));
        while let Some(pair) = next.pop() {
            if !seen.insert(pair) {
                continue;
            }
            for ours in self
                .dependencies(pair.0)
                .iter()
                .filter(|id| is_compiled(id))
            {
                let candidates = theirs.dependencies(pair.1).iter();
                let nearest = candidates
                    .filter(|id| id.name == ours.name)
                    .max_by_key(|id| {
                        (
                            id.is_same(ours),
                            series(&id.version) == series(&ours.version),
                        )
                    });
                next.extend(nearest.map(|id| (ours, id)));
            }
        }
        let differing = seen.into_iter().filter(|(ours, id)| !ours.is_same(id));
        differing
            .map(|(ours, id)| (ours.clone(), id.clone()))
            .collect()
    }
}

impl fmt::Display for Lock {
    /// A lock file for cargo to start from. Cargo drops unused packages, and references to missing ones.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "version = 4")?;
        for (id, entry) in &self.0 {
            let (name, version) = (json!(id.name), json!(id.version));
            writeln!(f, "[[package]]\nname = {name}\nversion = {version}")?;
            if !id.source.is_empty() {
                writeln!(f, "source = {}", json!(id.source))?;
            }
            if let Some(checksum) = &entry.checksum {
                writeln!(f, "checksum = {}", json!(checksum))?;
            }
            let dependencies: Vec<_> = entry.dependencies.iter().map(Id::entry).collect();
            writeln!(f, "dependencies = {}", json!(dependencies))?;
        }
        Ok(())
    }
}

fn items(list: Option<&Value>) -> &[Value] {
    list.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}
