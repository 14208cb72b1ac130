//! Tables of a manifest or of cargo's configuration, and the copies of them in a plugin's files.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use serde_json::json;
use toml::{Table, Value};

/// Ends each line that the build writes. A mark on each line survives `cargo add`, which moves tables.
pub(super) const MARK: &str = "# copied";

const HEADING: &str =
    "# `aureole plugin build` rewrites the marked lines from the ported crate's workspace.";

/// The keys that lead to a table, such as `patch`, `crates-io`, `ff`.
pub(super) type Keys = Vec<String>;

/// Tables whose paths are absolute.
pub(super) type Settings = BTreeMap<Keys, Table>;

/// The value that these keys lead to.
pub(super) fn get<'a>(file: &'a Table, keys: &[&str]) -> Option<&'a Value> {
    let (first, rest) = keys.split_first()?;
    rest.iter()
        .try_fold(file.get(*first)?, |value, key| value.get(*key))
}

/// The entries of the table that these keys lead to.
pub(super) fn entries<'a>(
    file: &'a Table,
    keys: &[&str],
) -> impl Iterator<Item = (&'a String, &'a Value)> + use<'a> {
    get(file, keys)
        .and_then(Value::as_table)
        .into_iter()
        .flatten()
}

/// The settings of a file that choose sources or set variables. Its paths are relative to `base`.
pub(super) fn read(file: &Table, base: &Path) -> Settings {
    let mut found = Settings::new();
    let mut add = |keys: &[&str], value: &Value, short_form: &str| {
        let table = value.as_table().cloned();
        let mut table =
            table.unwrap_or_else(|| Table::from_iter([(short_form.to_owned(), value.clone())]));
        change_paths(&mut table, |path| normal(&base.join(path)));
        found.insert(keys.iter().map(|key| (*key).to_owned()).collect(), table);
    };
    for (source, _) in entries(file, &["patch"]) {
        for (name, patch) in entries(file, &["patch", source]) {
            add(&["patch", source, name], patch, "version");
        }
    }
    for section in ["replace", "source", "env"] {
        for (name, value) in entries(file, &[section]) {
            add(&[section, name], value, "value");
        }
    }
    // A registry's other keys are credentials, which must not be copied.
    for (name, registry) in entries(file, &["registries"]) {
        if let Some(index) = registry.get("index") {
            add(&["registries", name], index, "index");
        }
    }
    let overrides = file.get("paths").and_then(Value::as_array);
    for path in overrides.into_iter().flatten() {
        add(&["paths", path.as_str().unwrap_or_default()], path, "path");
    }
    found
}

/// Whether a table's key has a path as its value.
fn is_path(table: &Table, key: &str) -> bool {
    let is_relative = table.get("relative").and_then(Value::as_bool) == Some(true);
    ["path", "directory", "local-registry"].contains(&key) || key == "value" && is_relative
}

pub(super) fn has_path(table: &Table) -> bool {
    table.keys().any(|key| is_path(table, key))
}

fn change_paths(table: &mut Table, change: impl Fn(&Path) -> PathBuf) {
    for (key, value) in table.clone() {
        if let Some(path) = value.as_str().filter(|_| is_path(table, &key)) {
            table.insert(key, change(Path::new(path)).display().to_string().into());
        }
    }
}

/// The path without `.` and `..`. As in cargo, links are not followed.
pub(super) fn normal(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            normal.pop();
        } else {
            normal.push(part);
        }
    }
    normal
}

/// The way from the folder `base` to `path`. Both are absolute.
pub(super) fn relative(path: &Path, base: &Path) -> PathBuf {
    let mut way = PathBuf::new();
    for ancestor in base.ancestors() {
        if let Ok(rest) = path.strip_prefix(ancestor) {
            way.extend(rest);
            break;
        }
        way.push("..");
    }
    if way.as_os_str().is_empty() {
        way.push(".");
    }
    way
}

fn is_copied(line: &str) -> bool {
    line.trim_end().ends_with(MARK)
}

/// The lines of a file that the build wrote.
pub(super) fn copied(text: &str) -> Vec<&str> {
    text.lines().filter(|line| is_copied(line)).collect()
}

/// A file with the author's own lines, and then these settings in place of those that were copied earlier.
pub(super) fn rewritten(text: &str, settings: &Settings, base: &Path) -> String {
    if settings.is_empty() && copied(text).is_empty() {
        return text.to_owned();
    }
    let own: String = text
        .split_inclusive('\n')
        .filter(|line| !is_copied(line))
        .collect();
    let mut lines = Vec::new();
    for (keys, table) in settings {
        let mut table = table.clone();
        change_paths(&mut table, |path| relative(path, base));
        lines.push(format!("[{}]", dotted(keys)));
        // JSON's strings and lists are TOML's too, and stay on one line.
        lines.extend(
            table
                .iter()
                .map(|(key, value)| format!("{key} = {}", json!(value))),
        );
    }
    let heading = (!lines.is_empty()).then(|| HEADING.to_owned());
    let marked = heading
        .into_iter()
        .chain(lines)
        .map(|line| format!("{line} {MARK}"));
    let parts = [
        own.trim_end().to_owned(),
        marked.collect::<Vec<_>>().join("\n"),
    ];
    let parts = parts.into_iter().filter(|part| !part.is_empty());
    parts.map(|part| part + "\n").collect::<Vec<_>>().join("\n")
}

/// Keys as a table's heading has them.
pub(super) fn dotted(keys: &[String]) -> String {
    let is_bare = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    let keys = keys.iter().map(|key| match key.bytes().all(is_bare) {
        true => key.clone(),
        false => json!(key).to_string(),
    });
    keys.collect::<Vec<_>>().join(".")
}

/// The package that a `[patch]` or `[replace]` entry is for.
pub(super) fn replaced_package<'a>(keys: &'a [String], table: &'a Table) -> Option<&'a str> {
    match keys {
        [section, _, name] if section == "patch" => {
            Some(table.get("package").and_then(Value::as_str).unwrap_or(name))
        }
        [section, spec] if section == "replace" => {
            spec.rsplit('#').next()?.split([':', '@']).next()
        }
        _ => None,
    }
}
