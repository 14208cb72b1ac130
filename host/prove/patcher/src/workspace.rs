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
    edits::has_prover,
    files::{joined, relative},
    manifests::{OURS, plain_url, table},
    record::{Origin, Replaced},
};

/// Marks the settings that `undo` removes.
const MARK: &str = " # by aureole-patch";

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// One of our `[patch]` entries, as a workspace needs it.
pub(crate) struct Entry<'a> {
    /// The table below `[patch]`.
    pub(crate) table: String,
    pub(crate) origin: Origin,
    /// What the workspace builds with at the moment: the copy, or its original.
    pub(crate) package: &'a Json,
}

/// A TOML file of the user's.
#[derive(Clone)]
pub(crate) struct Document {
    path: PathBuf,
    /// As it was read.
    text: String,
    toml: DocumentMut,
}

/// A package in a lock file: its name, version and source.
pub(crate) type Locked = [String; 3];

pub(crate) fn field<'a>(item: &'a Item, key: &str) -> &'a str {
    item.get(key).and_then(Item::as_str).unwrap_or_default()
}

fn locked(package: &Table) -> Locked {
    ["name", "version", "source"].map(|key| {
        let text = package.get(key).and_then(Item::as_str);
        text.unwrap_or_default().to_owned()
    })
}

/// The value of an entry that the record keeps as text.
pub(crate) fn parsed(entry: &str) -> Result<Item> {
    Ok(format!("entry ={entry}").parse::<DocumentMut>()?["entry"].clone())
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

    pub(crate) fn save_as(mut self, path: PathBuf) -> Result<()> {
        self.path = path;
        self.save()
    }

    pub(crate) fn save(&self) -> Result<()> {
        let mut text = self.toml.to_string();
        if self.text.contains("\r\n") {
            text = text.replace('\n', "\r\n");
        }
        if self.text.starts_with(BYTE_ORDER_MARK) {
            text.insert_str(0, BYTE_ORDER_MARK);
        }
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

    /// Whether `cargo publish` would take our folder along. Crates.io takes no crate without a description.
    pub(crate) fn publishes_folder(&self) -> bool {
        let get = |key| self.toml.get("package")?.get(key);
        get("description").is_some()
            && get("publish").and_then(Item::as_bool) != Some(false)
            && get("include").is_none()
            && get("exclude").is_none_or(|it| !it.to_string().contains(FOLDER))
    }

    pub(crate) fn package_name(&self) -> &str {
        self.toml.get("package").map_or("", |it| field(it, "name"))
    }

    pub(crate) fn is_workspace(&self) -> bool {
        self.toml.contains_key("workspace")
    }

    /// Whether this is one of Aureole's plugins, without other members.
    pub(crate) fn is_plugin(&self) -> bool {
        let get = |table, key| self.toml.get(table)?.get(key);
        get("dependencies", "aureole-sdk").is_some()
            && get("lib", "crate-type").is_some_and(|it| it.to_string().contains("cdylib"))
            && get("workspace", "members").is_none()
    }

    /// Each `[patch]` entry, after its table and its key.
    pub(crate) fn patches(&self) -> impl Iterator<Item = (&str, &str, &Item)> {
        fn inner(item: &Item) -> impl Iterator<Item = (&str, &Item)> {
            item.as_table_like().into_iter().flat_map(|it| it.iter())
        }
        let tables = self.toml.get("patch").into_iter().flat_map(inner);
        tables.flat_map(|(table, entries)| {
            inner(entries).map(move |(key, entry)| (table, key, entry))
        })
    }

    /// The folder that an entry names, if it has a path.
    pub(crate) fn target(&self, entry: &Item) -> Option<PathBuf> {
        Some(joined(self.path.parent()?, entry.get("path")?.as_str()?))
    }

    pub(crate) fn targets(&self) -> impl Iterator<Item = PathBuf> {
        self.patches()
            .filter_map(|(_, _, entry)| self.target(entry))
    }

    /// Adds our entries for the copies in `folder`. The user's own entries for those crates go to `replaced`.
    pub(crate) fn patch(
        &mut self,
        folder: &Path,
        wanted: &[Entry<'_>],
        replaced: &mut Replaced,
    ) -> Result<()> {
        let root = self.path.with_file_name("");
        for Entry {
            table: source,
            origin,
            package,
        } in wanted
        {
            let copy = folder.join(origin.path());
            if self.patches().any(|(table, _, it)| {
                plain_url(table) == plain_url(source) && self.target(it).as_ref() == Some(&copy)
            }) {
                continue;
            }
            let entries = table(&mut self.toml, &["patch", source])?;
            let theirs = entries
                .iter()
                .find(|(key, entry)| leads_to(&self.path, key, entry, package));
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
                None if entries.contains_key(&origin.name) => origin.folder.replace('.', "-"),
                None => origin.name.clone(),
            };
            let mut entry = InlineTable::from_iter([("path", relative(&root, &copy))]);
            entry.extend((key != origin.name).then_some(("package", &origin.name)));
            entries[&key] = value(entry);
        }
        if wanted.iter().any(|it| has_prover(&it.origin.name)) {
            self.optimise()?;
        } else {
            self.remove_settings(true)?;
        }
        if folder == root.join(FOLDER) {
            self.exclude();
        }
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

    /// Removes the settings that [`Document::patch`] adds beside the entries.
    pub(crate) fn remove_settings(&mut self, folder_stays: bool) -> Result<()> {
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
            && !folder_stays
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

    /// Removes our entries, except those that `is_kept` by their table and their copy. Puts back the user's entries
    /// that they had replaced.
    pub(crate) fn remove_entries(
        &mut self,
        folder: &Path,
        is_kept: &dyn Fn(&str, &Path) -> bool,
        replaced: &mut Replaced,
    ) -> Result<()> {
        let root = self.path.with_file_name("");
        let copy = |entry: &Item| joined(&root, field(entry, "path"));
        let is_ours = |entry: &Item| copy(entry).starts_with(folder);
        let goes = |table: &str, entry: &Item| is_ours(entry) && !is_kept(table, &copy(entry));
        for [source, key, theirs] in std::mem::take(replaced) {
            let entries = table(&mut self.toml, &["patch", &source])?;
            match entries.get_mut(&key) {
                Some(entry) if goes(&source, entry) => *entry = parsed(&theirs)?,
                Some(entry) if is_ours(entry) => replaced.push([source, key, theirs]),
                _ => {}
            }
        }
        let sources = self.toml.get_mut("patch").and_then(Item::as_table_mut);
        for (source, entries) in sources.into_iter().flat_map(|it| it.iter_mut()) {
            if let Some(entries) = entries.as_table_mut() {
                retain(entries, |entry| !goes(&source, entry));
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
    let source = crate::cargo::text(package, "source");
    let folder = manifest.with_file_name(field(entry, "path")).canonicalize();
    package["name"] == name.unwrap_or(key)
        && match crate::manifests::git(source) {
            Some((url, _)) => plain_url(url) == plain_url(field(entry, "git")),
            None => folder.ok() == crate::cargo::folder_of(package).canonicalize().ok(),
        }
}
