//! Finds a circuit of a circomkit project: its compiled files if they are current, and else its source.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use super::{Circom, circom::is_much_older};
use crate::commands::plugin::circom_files;
use crate::{files, print};

/// `circomkit.json`, with circomkit's defaults.
#[derive(Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Settings {
    circuits: PathBuf,
    dir_circuits: PathBuf,
    dir_build: PathBuf,
    include: Vec<PathBuf>,
    prime: String,
}

/// An entry of `circuits.json`.
#[derive(Deserialize)]
struct Entry {
    file: String,
    template: String,
    #[serde(default)]
    params: Vec<Value>,
    #[serde(default)]
    pubs: Vec<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            circuits: "circuits.json".into(),
            dir_circuits: "circuits".into(),
            dir_build: "build".into(),
            include: vec!["node_modules".into()],
            prime: "bn128".to_owned(),
        }
    }
}

/// The `.r1cs` or `.circom` file to build, and its options. A main component is written into `scratch`.
pub(super) fn circuit(
    project: &Path,
    given: &Circom,
    scratch: &Path,
) -> anyhow::Result<(PathBuf, Circom)> {
    let settings = project.join("circomkit.json");
    let settings: Settings = settings
        .exists()
        .then(|| read(&settings))
        .transpose()?
        .unwrap_or_default();
    let list = project.join(&settings.circuits);
    let entries: BTreeMap<String, Entry> = read(&list)?;
    let only = entries.keys().next().filter(|_| entries.len() == 1);
    let chosen = given
        .circuit
        .as_ref()
        .or(only)
        .and_then(|name| entries.get_key_value(name));
    let (name, entry) = chosen.with_context(|| {
        let names = Vec::from_iter(entries.keys().map(String::as_str)).join(", ");
        format!(
            "choose a circuit of {} with --circuit: {}",
            list.display(),
            print::foreign(names)
        )
    })?;
    ensure!(
        Path::new(name).file_name() == Some(name.as_ref()),
        "a circuit's name must be that of a file"
    );

    let sources = project.join(&settings.dir_circuits);
    let r1cs = project
        .join(&settings.dir_build)
        .join(name)
        .join(format!("{name}.r1cs"));
    // circomkit rewrites a main component whenever it runs, also for a circuit that has not changed.
    let written = circom_files::below(&sources, "circom").filter(|file| {
        !file.starts_with(sources.join("main")) && !file.starts_with(sources.join("test"))
    });
    let is_current = written
        .chain([list])
        .all(|source| is_much_older(&r1cs, &source).is_ok_and(|is_older| !is_older));
    if is_current && given.prime.is_none() && given.libraries.is_empty() {
        print::remark(format_args!("taking {}", r1cs.display()));
        return Ok((r1cs, given.clone()));
    }

    print::remark(format_args!(
        "compiling {}, because {} is missing or older than its sources",
        print::foreign(name),
        r1cs.display()
    ));
    let source = std::path::absolute(sources.join(format!("{}.circom", entry.file)))?;
    let public = if entry.pubs.is_empty() {
        String::new()
    } else {
        format!("{{public [{}]}} ", entry.pubs.join(", "))
    };
    // A large number is a string in JSON.
    let params = Vec::from_iter(
        entry
            .params
            .iter()
            .map(|it| it.to_string().replace('"', "")),
    )
    .join(", ");
    let main = scratch.join(format!("{name}.circom"));
    let text = format!(
        "include \"{}\";\ncomponent main {public}= {}({params});\n",
        source.display(),
        entry.template
    );
    std::fs::write(&main, text).with_context(|| format!("could not write {}", main.display()))?;
    let mut options = given.clone();
    options.prime.get_or_insert(settings.prime);
    options
        .libraries
        .extend(settings.include.iter().map(|folder| project.join(folder)));
    Ok((main, options))
}

fn read<T: DeserializeOwned>(file: &Path) -> anyhow::Result<T> {
    serde_json::from_value(files::json(file)?)
        .with_context(|| format!("{} is not as circomkit writes it", file.display()))
}
