//! `patch.toml` in the folder: what `check`, a later run and `undo` must know of the first run.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt, fs, io,
    path::Path,
};

use anyhow::{Context as _, Result, ensure};
use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, value};

use crate::{FOLDER, edits::CRATES};

pub(crate) const FILE: &str = "patch.toml";

const CRATES_IO: &str = "registry+https://github.com/rust-lang/crates.io-index";

/// The user's own `[patch]` entries that ours took the place of: the table, the key and the value.
pub(crate) type Replaced = Vec<[String; 3]>;

/// A workspace's name is its path from the folder that holds ours.
#[derive(Clone, Debug, Default)]
pub(crate) struct Record {
    pub(crate) verifier: bool,
    /// The crates that stay as they are, each as `NAME` or `NAME@VERSION`.
    pub(crate) left: BTreeSet<String>,
    /// The yanked or unsound releases that `check` accepts, each as `NAME@VERSION`.
    pub(crate) allowed: BTreeSet<String>,
    /// The workspaces that share the folder.
    pub(crate) workspaces: BTreeMap<String, Replaced>,
    /// The workspaces that are meant to keep upstream's prover.
    pub(crate) left_workspaces: BTreeSet<String>,
    pub(crate) crates: Vec<Origin>,
}

/// Where a patched crate came from.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origin {
    pub(crate) name: String,
    pub(crate) version: String,
    /// As the lock file had it, or empty.
    pub(crate) source: String,
    /// As the lock file had it, or empty.
    pub(crate) checksum: String,
    /// Of the copied files, before our edits.
    pub(crate) digest: String,
    /// Its folder within ours.
    pub(crate) folder: String,
}

impl Origin {
    pub(crate) fn is_from_crates_io(&self) -> bool {
        self.source == CRATES_IO
    }

    /// The path of the patched crate within our folder.
    pub(crate) fn path(&self) -> String {
        format!("{}/upstream", self.folder)
    }

    /// As cargo and our options name it.
    pub(crate) fn spec(&self) -> String {
        format!("{}@{}", self.name, self.version)
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} {}", self.name, self.version)
    }
}

const ORIGIN: [&str; 6] = ["name", "version", "source", "checksum", "digest", "folder"];
const REPLACED: [&str; 4] = ["workspace", "table", "key", "value"];

fn rows<const N: usize>(file: &DocumentMut, name: &str, keys: [&str; N]) -> Vec<[String; N]> {
    let tables = file.get(name).and_then(Item::as_array_of_tables);
    let row = |table: &Table| keys.map(|key| Some(table.get(key)?.as_str()?.to_owned()));
    let rows = tables.into_iter().flatten().map(row);
    rows.map(|row| row.map(Option::unwrap_or_default)).collect()
}

fn tables<'a, const N: usize>(
    keys: [&str; N],
    rows: impl Iterator<Item = [&'a String; N]>,
) -> Item {
    let tables = rows.map(|row| Table::from_iter(keys.into_iter().zip(row)));
    Item::ArrayOfTables(ArrayOfTables::from_iter(tables))
}

impl Record {
    /// `None` if `root` holds no folder of ours.
    pub(crate) fn read(root: &Path) -> Result<Option<Self>> {
        let damaged = || format!("cannot read {FOLDER}/{FILE}; restore it from version control");
        let file: DocumentMut = match fs::read_to_string(root.join(FOLDER).join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            text => text.with_context(damaged)?.parse().with_context(damaged)?,
        };
        let set = |key| -> BTreeSet<String> {
            let values = file.get(key).and_then(Item::as_array).into_iter().flatten();
            values
                .filter_map(|it| Some(it.as_str()?.to_owned()))
                .collect()
        };
        let mut record = Self {
            verifier: file.get("verifier").and_then(Item::as_bool) == Some(true),
            left: set("leave"),
            allowed: set("allow"),
            workspaces: set("workspaces")
                .into_iter()
                .map(|it| (it, Vec::new()))
                .collect(),
            left_workspaces: set("leave-workspaces"),
            crates: Vec::new(),
        };
        // Release 0.1.1 names neither its one workspace nor the crates' folders.
        let or = |text: String, default| if text.is_empty() { default } else { text };
        if record.workspaces.is_empty() {
            record.workspaces.insert(".".into(), Vec::new());
        }
        for [workspace, entry @ ..] in rows(&file, "replaced", REPLACED) {
            record
                .workspaces
                .entry(or(workspace, ".".into()))
                .or_default()
                .push(entry);
        }
        for [name, version, source, checksum, digest, folder] in rows(&file, "crate", ORIGIN) {
            let folder = or(folder, format!("{name}-{version}"));
            ensure!(
                CRATES.iter().any(|it| folder.starts_with(it)) && !folder.contains(['/', '\\']),
                damaged()
            );
            record.crates.push(Origin {
                name,
                version,
                source,
                checksum,
                digest,
                folder,
            });
        }
        Ok(Some(record))
    }

    /// Whether the command is meant to patch a crate.
    pub(crate) fn is_meant(&self, name: &str, version: &str) -> bool {
        CRATES.contains(&name)
            && !self.left.contains(name)
            && !self.left.contains(&format!("{name}@{version}"))
    }

    pub(crate) fn written(&self) -> String {
        let mut file = DocumentMut::new();
        file["written-by"] = value(format!("aureole-patch {}", crate::VERSION));
        file["verifier"] = value(self.verifier);
        file["leave"] = value(Array::from_iter(&self.left));
        file["allow"] = value(Array::from_iter(&self.allowed));
        file["workspaces"] = value(Array::from_iter(self.workspaces.keys()));
        file["leave-workspaces"] = value(Array::from_iter(&self.left_workspaces));
        let crates = self.crates.iter();
        let crates = crates.map(|it| {
            [
                &it.name,
                &it.version,
                &it.source,
                &it.checksum,
                &it.digest,
                &it.folder,
            ]
        });
        file["crate"] = tables(ORIGIN, crates);
        let replaced = self.workspaces.iter().flat_map(|(workspace, entries)| {
            entries
                .iter()
                .map(move |[table, key, value]| [workspace, table, key, value])
        });
        file["replaced"] = tables(REPLACED, replaced);
        file.to_string()
    }

    /// A lock file with the original crates. Scanners may skip a crate whose entry has no source.
    pub(crate) fn lock_file(&self) -> String {
        let entries = self.crates.iter().map(|it| {
            let fields = ORIGIN
                .into_iter()
                .zip([&it.name, &it.version, &it.source, &it.checksum]);
            let fields = Table::from_iter(fields.filter(|(_, text)| !text.is_empty()));
            format!("\n[[package]]\n{fields}")
        });
        let entries = String::from_iter(BTreeSet::from_iter(entries));
        format!(
            "# The originals of the crates in this folder, for scanners. Cargo does not read it.\nversion = 4\n{entries}"
        )
    }
}
