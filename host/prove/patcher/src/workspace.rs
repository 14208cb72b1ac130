//! The user's `Cargo.toml` and `Cargo.lock`. Their comments, order and line endings are kept.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result};
use serde_json::Value as Json;
use toml_edit::{DocumentMut, InlineTable, Item, Table, Value, value};

use crate::{
    FOLDER,
    manifests::{OURS, table},
    plan::Plan,
    record::Origin,
};

/// Marks the settings that `undo` removes.
const MARK: &str = " # by aureole-patch";

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A TOML file of the user's.
pub(crate) struct Document {
    path: PathBuf,
    /// As it was read.
    text: String,
    toml: DocumentMut,
}

/// A package in a lock file: its name, version and source.
pub(crate) type Locked = [String; 3];

fn field<'a>(item: &'a Item, key: &str) -> &'a str {
    item.get(key).and_then(Item::as_str).unwrap_or_default()
}

fn locked(package: &Table) -> Locked {
    ["name", "version", "source"].map(|key| {
        let text = package.get(key).and_then(Item::as_str);
        text.unwrap_or_default().to_owned()
    })
}

fn is_ours(entry: &Item) -> bool {
    field(entry, "path").starts_with(&format!("{FOLDER}/"))
}

impl Document {
    pub(crate) fn read(path: &Path) -> Result<Self> {
        let failed = || format!("cannot read {}", path.display());
        let text = fs::read_to_string(path).with_context(failed)?;
        let plain = text
            .trim_start_matches(BYTE_ORDER_MARK)
            .replace("\r\n", "\n");
        Ok(Self {
            path: path.to_owned(),
            toml: plain.parse().with_context(failed)?,
            text,
        })
    }

    pub(crate) fn save(&self) -> Result<()> {
        let mut text = self.toml.to_string();
        if self.text.contains("\r\n") {
            text = text.replace('\n', "\r\n");
        }
        if self.text.starts_with(BYTE_ORDER_MARK) {
            text.insert_str(0, BYTE_ORDER_MARK);
        }
        self.write(&text)
    }

    /// Writes the file as it was read.
    pub(crate) fn restore(&self) -> Result<()> {
        self.write(&self.text)
    }

    fn write(&self, text: &str) -> Result<()> {
        if fs::read(&self.path).is_ok_and(|now| now == text.as_bytes()) {
            return Ok(());
        }
        fs::write(&self.path, text).with_context(|| format!("cannot write {}", self.path.display()))
    }
}

// === Cargo.lock ===

impl Document {
    fn entries(&self) -> impl Iterator<Item = &Table> {
        let packages = self.toml.get("package").and_then(Item::as_array_of_tables);
        packages.into_iter().flatten()
    }

    pub(crate) fn packages(&self) -> BTreeSet<Locked> {
        self.entries().map(locked).collect()
    }

    pub(crate) fn checksum(&self, origin: &Origin) -> String {
        let wanted = [&origin.name, &origin.version, &origin.source];
        let entry = self.entries().find(|it| locked(it).each_ref() == wanted);
        let checksum = entry.and_then(|it| it.get("checksum")?.as_str());
        checksum.unwrap_or_default().to_owned()
    }

    /// Gives a patched crate its source back. Left to itself, cargo would choose the newest release.
    pub(crate) fn relock(&mut self, origin: &Origin) {
        let packages = self
            .toml
            .get_mut("package")
            .and_then(Item::as_array_of_tables_mut);
        for package in packages.into_iter().flat_map(|it| it.iter_mut()) {
            if locked(package) == [&origin.name[..], &origin.version, ""] {
                let fields = [("source", &origin.source), ("checksum", &origin.checksum)];
                package.extend(fields.into_iter().filter(|(_, text)| !text.is_empty()));
            }
        }
    }
}

// === Cargo.toml ===

impl Document {
    /// Also true if the edition is inherited, and so not seen here.
    pub(crate) fn has_first_resolver(&self) -> bool {
        let get = |table, key| self.toml.get(table)?.get(key)?.as_str();
        match get("workspace", "resolver").or(get("package", "resolver")) {
            Some(resolver) => resolver == "1",
            None => get("package", "edition") < Some("2021"),
        }
    }

    /// Adds our entries. `unpatched` are the packages that are new to the patch. The user's own entries for
    /// those go to `replaced`.
    pub(crate) fn patch(
        &mut self,
        plan: &Plan,
        unpatched: &[&Json],
        replaced: &mut Vec<[String; 3]>,
    ) -> Result<()> {
        let path = |origin: &Origin| format!("{FOLDER}/{}/upstream", origin.folder());
        let paths: Vec<_> = plan.crates.iter().map(|(origin, _)| path(origin)).collect();
        self.remove_entries(&paths, replaced)?;
        for ((origin, sources), path) in plan.crates.iter().zip(&paths) {
            let mut packages = unpatched.iter();
            let package =
                packages.find(|it| it["name"] == *origin.name && it["version"] == *origin.version);
            for source in sources {
                let entries = table(&mut self.toml, &["patch", source])?;
                if entries.iter().any(|(_, it)| field(it, "path") == path) {
                    continue;
                }
                let theirs = entries.iter().find(|(key, entry)| {
                    package.is_some_and(|package| leads_to(&self.path, key, entry, package))
                });
                let key = match theirs {
                    Some((key, entry)) => {
                        let entry = entry
                            .clone()
                            .into_value()
                            .ok()
                            .context("a patch is empty")?;
                        replaced.push([source.clone(), key.to_owned(), entry.to_string()]);
                        key.to_owned()
                    }
                    None if entries.contains_key(&origin.name) => origin.folder().replace('.', "-"),
                    None => origin.name.clone(),
                };
                let mut entry = InlineTable::from_iter([("path", path)]);
                entry.extend((key != origin.name).then_some(("package", &origin.name)));
                entries[&key] = value(entry);
            }
        }
        if plan
            .files
            .keys()
            .any(|name| name.ends_with("/kernels/Cargo.toml"))
        {
            self.optimise()?;
        }
        self.exclude();
        Ok(())
    }

    /// Without optimisation our prover is slower than upstream's, and `cargo test` builds without.
    fn optimise(&mut self) -> Result<()> {
        let packages = table(&mut self.toml, &["profile", "dev", "package"])?;
        for name in OURS {
            let mut settings = Value::from(InlineTable::from_iter([("opt-level", 3)]));
            settings.decor_mut().set_suffix(MARK);
            packages
                .entry(&format!("aureole-{name}"))
                .or_insert(value(settings));
        }
        Ok(())
    }

    /// A workspace whose members are `*` would take our folder for one.
    fn exclude(&mut self) {
        let Some(workspace) = self
            .toml
            .get_mut("workspace")
            .and_then(Item::as_table_like_mut)
        else {
            return;
        };
        let members = workspace.get("members").and_then(Item::as_array);
        let takes_ours = |pattern: &str| {
            let head = pattern.trim_start_matches("./").split_once('*');
            head.is_some_and(|(head, _)| FOLDER.starts_with(head))
        };
        if members.is_some_and(|it| it.iter().filter_map(Value::as_str).any(takes_ours)) {
            let excluded = workspace
                .entry("exclude")
                .or_insert(value(toml_edit::Array::new()));
            if let Some(excluded) = excluded.as_array_mut()
                && !excluded.iter().any(|it| it.as_str() == Some(FOLDER))
            {
                excluded.push(FOLDER);
            }
        }
    }

    /// Reverses [`Document::patch`].
    pub(crate) fn unpatch(&mut self, mut replaced: Vec<[String; 3]>) -> Result<()> {
        self.remove_entries(&[], &mut replaced)?;
        let packages = table(&mut self.toml, &["profile", "dev", "package"])?;
        retain(packages, |settings| {
            let comment = settings
                .as_value()
                .and_then(|it| it.decor().suffix()?.as_str());
            comment != Some(MARK)
        });
        if let Some(workspace) = self
            .toml
            .get_mut("workspace")
            .and_then(Item::as_table_like_mut)
            && let Some(excluded) = workspace.get_mut("exclude").and_then(Item::as_array_mut)
            && excluded.iter().any(|it| it.as_str() == Some(FOLDER))
        {
            excluded.retain(|it| it.as_str() != Some(FOLDER));
            if excluded.is_empty() {
                workspace.remove("exclude");
            }
        }
        Ok(())
    }

    /// Removes our entries, except those with these paths, and puts back the user's that they had replaced.
    fn remove_entries(&mut self, kept: &[String], replaced: &mut Vec<[String; 3]>) -> Result<()> {
        let goes =
            |entry: &Item| is_ours(entry) && !kept.iter().any(|it| it == field(entry, "path"));
        for [source, key, theirs] in std::mem::take(replaced) {
            let entries = table(&mut self.toml, &["patch", &source])?;
            match entries.get_mut(&key) {
                Some(entry) if goes(entry) => {
                    *entry = format!("entry ={theirs}").parse::<DocumentMut>()?["entry"].clone();
                }
                Some(entry) if is_ours(entry) => replaced.push([source, key, theirs]),
                _ => {}
            }
        }
        let sources = self.toml.get_mut("patch").and_then(Item::as_table_mut);
        for (_, entries) in sources.into_iter().flat_map(|it| it.iter_mut()) {
            if let Some(entries) = entries.as_table_mut() {
                retain(entries, |entry| !goes(entry));
            }
        }
        Ok(())
    }
}

/// A table that becomes empty loses its header.
fn retain(table: &mut Table, is_kept: impl Fn(&Item) -> bool) {
    let before = table.len();
    table.retain(|_, item| is_kept(item));
    if table.len() < before && table.get_values().is_empty() {
        table.set_implicit(true);
    }
}

/// Whether a `[patch]` entry in this manifest is where the package comes from.
fn leads_to(manifest: &Path, key: &str, entry: &Item, package: &Json) -> bool {
    let name = Some(field(entry, "package")).filter(|it| !it.is_empty());
    let plain = |url: &str| {
        url.trim_end_matches('/')
            .trim_end_matches(".git")
            .to_lowercase()
    };
    let source = crate::cargo::text(package, "source");
    let folder = manifest.with_file_name(field(entry, "path")).canonicalize();
    package["name"] == name.unwrap_or(key)
        && match crate::manifests::git(source) {
            Some((url, _)) => plain(url) == plain(field(entry, "git")),
            None => folder.ok() == crate::cargo::folder_of(package).canonicalize().ok(),
        }
}
