//! Compares a copy with what its workspace asks for today.
//!
//! Cargo uses a `[patch]` entry whatever revision a dependency names, and never looks at the original again.

use std::{collections::BTreeSet, path::PathBuf};

use anyhow::{Result, bail};
use serde_json::Value as Json;
use toml_edit::{InlineTable, Item, value};

use crate::{
    cargo::text,
    copy,
    files::{self, Files},
    manifests::{git_fields, patch_table, plain_url},
    probe::Probe,
    project::{Project, Workspace},
    record::Origin,
    workspace::{field, parsed},
};

/// A copy, as one workspace uses it.
pub(crate) struct Patched<'a> {
    project: &'a Project,
    pub(crate) workspace: &'a Workspace,
    pub(crate) package: &'a Json,
    pub(crate) origin: &'a Origin,
}

/// The repository of a dependency with its branch, tag or revision. It is empty for other dependencies.
fn git_place(dependency: &Item) -> String {
    let names = ["branch", "tag", "rev"].map(|kind| match field(dependency, kind) {
        "" => String::new(),
        name => format!(" at {kind} {name}"),
    });
    plain_url(field(dependency, "git")) + &names.concat()
}

impl<'a> Patched<'a> {
    pub(crate) fn all(project: &'a Project, workspace: &'a Workspace) -> Vec<Self> {
        let patched = project.halo2s(workspace).into_iter().filter_map(|package| {
            let origin = project
                .record
                .crates
                .iter()
                .find(|it| project.is_copy(it, package))?;
            Some(Self {
                project,
                workspace,
                package,
                origin,
            })
        });
        patched.collect()
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.project.folder().join(self.origin.path())
    }

    pub(crate) fn sources(&self) -> Result<Files> {
        copy::kept(self.project, self.origin)
    }

    pub(crate) fn is_released(&self) -> Result<bool> {
        Ok(copy::is_released(self.origin, &self.sources()?))
    }

    /// The user's own `[patch]` entry in this table, if ours took its place.
    fn replaced(&self, table: &str) -> Option<&str> {
        let Workspace { root, manifest, .. } = self.workspace;
        let is_ours = |(it, _, entry): &(&str, &str, &Item)| {
            plain_url(it) == plain_url(table) && manifest.target(entry) == Some(self.folder())
        };
        let (table, key, _) = manifest.patches().find(is_ours)?;
        let replaced = self
            .project
            .record
            .workspaces
            .get(&self.project.name_of(root))?;
        replaced
            .iter()
            .find(|it| it[0] == table && it[1] == key)
            .map(|it| &it[2][..])
    }

    /// Where each dependent crate would get this one from without the patch, as a dependency in a manifest.
    pub(crate) fn requests(&self) -> Result<Vec<Item>> {
        let users = self.workspace.graph.users_of(self.package);
        let versions = users.iter().map(|(_, line)| text(line, "req"));
        let versions = String::from_iter(BTreeSet::from_iter(
            versions.filter(|it| *it != "*").map(|it| format!(", {it}")),
        ));
        let request = |line: &Json| {
            if let Some(entry) = self.replaced(patch_table(line)) {
                return parsed(entry);
            }
            if let Some(git) = git_fields(text(line, "source")) {
                return Ok(value(git));
            }
            if line["source"] != *self.origin.source {
                bail!(
                    "{} names a copy of {} from another source than the workspace asks for. Remove that `[patch]` entry, \
                     or name your fork in it. Then run `cargo fetch` and `aureole-patch`",
                    self.project.shown(&self.workspace.root.join("Cargo.toml")),
                    self.origin
                );
            }
            let mut fields = InlineTable::from_iter([(
                "version",
                format!("^{}{versions}", self.origin.version),
            )]);
            fields.extend(line["registry"].as_str().map(|it| ("registry-index", it)));
            Ok(value(fields))
        };
        users.iter().map(|(_, line)| request(line)).collect()
    }

    /// Why the crate must be copied anew, if it must. An edit by hand is an error, because a new copy would lose it.
    pub(crate) fn outdated(&self, notes: &mut BTreeSet<String>) -> Result<Option<String>> {
        let (origin, kept, requests) = (self.origin, self.sources()?, self.requests()?);
        let is_intact = files::tree_digest(&kept) == origin.digest;
        let copied = git_place(&value(git_fields(&origin.source).unwrap_or_default()));
        if let Some(asked) = requests.iter().map(git_place).find(|it| *it != copied) {
            copy::from_folder(self.project, origin)?;
            return Ok(Some(format!(
                "the workspace now asks for {}",
                if asked.is_empty() { "a folder" } else { &asked }
            )));
        }
        let original = match Probe::of_original(self)?.package() {
            Ok(package) => copy::read(&package, &self.folder())?,
            Err(error) => {
                let folder = requests
                    .iter()
                    .find_map(|it| self.workspace.manifest.target(it));
                if folder.is_some_and(|it| it.exists()) {
                    return Ok(Some(format!(
                        "its original no longer fits the workspace ({error})"
                    )));
                }
                // The command carries the digests of the tested crates from crates.io.
                if !origin.is_from_crates_io() || !copy::is_released(origin, &kept) {
                    notes.insert(format!(
                        "Not checked: whether {origin} equals its original ({error})."
                    ));
                }
                return Ok(None);
            }
        };
        // Under release 0.1.1, git could ignore all of `original`. Our own edits then look like the user's.
        let has_originals = self.folder().with_file_name("original").exists();
        let changed =
            Vec::from_iter(files::differences(&kept, &original).filter(|it| copy::is_compiled(it)));
        if let Some(name) = changed.iter().find(|it| kept.contains_key(**it))
            && has_originals
            && (!is_intact || origin.is_from_crates_io() && !copy::is_released(origin, &kept))
        {
            bail!(
                "{name} in the copy of {origin} differs from its original; {}",
                copy::RESTORE
            );
        }
        Ok(match is_intact {
            true => changed
                .first()
                .map(|name| format!("its original has another {name}")),
            false => Some("a file of it is missing or was changed".into()),
        })
    }
}
