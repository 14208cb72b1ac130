//! `patch.toml` in the folder: what `check`, a later run and `undo` must know of the first run.

use std::{fs, io, path::Path};

use anyhow::{Context as _, Result};
use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, value};

use crate::FOLDER;

pub(crate) const FILE: &str = "patch.toml";

#[derive(Clone, Debug, Default)]
pub(crate) struct Record {
    pub(crate) verifier: bool,
    /// The crates that stay as they are, each as `NAME` or `NAME@VERSION`.
    pub(crate) left: Vec<String>,
    pub(crate) crates: Vec<Origin>,
    /// The user's own `[patch]` entries that ours took the place of: the table, the key and the value.
    pub(crate) replaced: Vec<[String; 3]>,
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
}

impl Origin {
    /// Its folder within ours.
    pub(crate) fn folder(&self) -> String {
        format!("{}-{}", self.name, self.version)
    }
}

const ORIGIN: [&str; 5] = ["name", "version", "source", "checksum", "digest"];
const REPLACED: [&str; 3] = ["table", "key", "value"];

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
    /// `None` if the workspace is not patched.
    pub(crate) fn read(root: &Path) -> Result<Option<Self>> {
        let damaged = || format!("cannot read {FOLDER}/{FILE}; restore it from version control");
        let file: DocumentMut = match fs::read_to_string(root.join(FOLDER).join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            text => text.with_context(damaged)?.parse().with_context(damaged)?,
        };
        let left = file.get("leave").and_then(Item::as_array);
        let left = left.into_iter().flatten().filter_map(|it| it.as_str());
        let origin = |[name, version, source, checksum, digest]: [String; 5]| Origin {
            name,
            version,
            source,
            checksum,
            digest,
        };
        Ok(Some(Self {
            verifier: file.get("verifier").and_then(Item::as_bool) == Some(true),
            left: left.map(str::to_owned).collect(),
            crates: rows(&file, "crate", ORIGIN)
                .into_iter()
                .map(origin)
                .collect(),
            replaced: rows(&file, "replaced", REPLACED),
        }))
    }

    pub(crate) fn written(&self) -> String {
        let mut file = DocumentMut::new();
        file["written-by"] = value(format!("aureole-patch {}", crate::VERSION));
        file["verifier"] = value(self.verifier);
        file["leave"] = value(Array::from_iter(&self.left));
        let crates = self.crates.iter();
        let crates = crates.map(|it| [&it.name, &it.version, &it.source, &it.checksum, &it.digest]);
        file["crate"] = tables(ORIGIN, crates);
        file["replaced"] = tables(REPLACED, self.replaced.iter().map(<[_; 3]>::each_ref));
        file.to_string()
    }
}
