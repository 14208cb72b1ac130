//! Trees of files in memory: those that the command carries, and those on disk.

use std::{
    fs,
    path::{Component, Path, PathBuf},
};

use anyhow::{Context as _, Result};
pub(crate) use aureole_releases::Files;
use sha2::{Digest as _, Sha256};

const CARRIED: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/sources.rs"));

/// The files that the command carries in one folder.
pub(crate) fn carried(folder: &str) -> Files {
    let all = CARRIED.iter().map(|(name, bytes)| (*name, *bytes));
    below(all, folder)
}

/// The files in one folder of a tree.
pub(crate) fn within(files: &Files, folder: &str) -> Files {
    below(files.iter().map(|(name, it)| (&name[..], &it[..])), folder)
}

fn below<'a>(files: impl Iterator<Item = (&'a str, &'a [u8])>, folder: &str) -> Files {
    let inside = files.filter_map(|(name, bytes)| {
        let name = name.strip_prefix(folder)?.strip_prefix('/')?;
        Some((name.to_owned(), with_lf(name, bytes.to_vec())))
    });
    inside.collect()
}

/// Adds a tree to another, as one of its folders.
pub(crate) fn add(to: &mut Files, folder: &str, files: Files) {
    let named = files.into_iter();
    to.extend(named.map(|(name, bytes)| (format!("{folder}/{name}"), bytes)));
}

/// Git may check text out with CRLF. That must not make a release look like a fork.
fn with_lf(name: &str, bytes: Vec<u8>) -> Vec<u8> {
    match std::str::from_utf8(&bytes) {
        Ok(text) if !name.ends_with(".bin") => text.replace("\r\n", "\n").into(),
        _ => bytes,
    }
}

/// Reads the files below a folder whose path `is_wanted`. It follows symbolic links.
pub(crate) fn read(folder: &Path, is_wanted: &dyn Fn(&str) -> bool) -> Result<Files> {
    let (mut files, mut open) = (Files::new(), vec![String::new()]);
    while let Some(inner) = open.pop() {
        let failed = |name: &str| format!("cannot read {}", folder.join(name).display());
        for entry in fs::read_dir(folder.join(&inner)).with_context(|| failed(&inner))? {
            let entry = entry.with_context(|| failed(&inner))?;
            let name = format!("{inner}{}", entry.file_name().to_string_lossy());
            if !is_wanted(&name) {
                continue;
            }
            if entry.path().is_dir() {
                open.push(name + "/");
            } else {
                let bytes = fs::read(entry.path()).with_context(|| failed(&name))?;
                files.insert(name.clone(), with_lf(&name, bytes));
            }
        }
    }
    Ok(files)
}

/// Whether an editor or a file manager left this file.
pub(crate) fn is_litter(path: &str) -> bool {
    path.ends_with(".DS_Store") || path.ends_with('~')
}

/// Reads a folder that the command wrote, if it exists.
pub(crate) fn read_ours(folder: &Path) -> Result<Files> {
    match folder.exists() {
        true => read(folder, &|path| !is_litter(path)),
        false => Ok(Files::new()),
    }
}

/// Leaves a folder alone if it has the right files, so that cargo rebuilds nothing. No files means no folder.
pub(crate) fn replace(folder: &Path, files: &Files) -> Result<()> {
    if read_ours(folder)? == *files {
        return Ok(());
    }
    if folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("cannot remove {}", folder.display()))?;
    }
    files.iter().try_for_each(|(name, bytes)| {
        let path = folder.join(name);
        let made = fs::create_dir_all(path.parent().unwrap_or(folder));
        made.and_then(|()| fs::write(&path, bytes))
            .with_context(|| format!("cannot write {}", path.display()))
    })
}

/// The files that differ between two trees, or that only one of them has.
pub(crate) fn differences<'a>(
    one: &'a Files,
    other: &'a Files,
) -> impl Iterator<Item = &'a String> {
    let names = one.keys().chain(other.keys());
    names.filter(|name| one.get(*name) != other.get(*name))
}

/// Resolves `..` as cargo does, without looking at the disk.
pub(crate) fn joined(folder: &Path, path: &str) -> PathBuf {
    let mut joined = PathBuf::new();
    for part in folder.join(path).components() {
        match part {
            Component::ParentDir => _ = joined.pop(),
            part => joined.push(part),
        }
    }
    joined
}

/// The path from one folder to another, with `/`.
pub(crate) fn relative(from: &Path, to: &Path) -> String {
    if from == to {
        return ".".into();
    }
    let pairs = from.components().zip(to.components());
    let shared = pairs.take_while(|(a, b)| a == b).count();
    let up = from.components().skip(shared).map(|_| "..".into());
    let down = to.iter().skip(shared).map(|part| part.to_string_lossy());
    up.chain(down).collect::<Vec<_>>().join("/")
}

/// As `sha256sum` prints it.
pub(crate) fn digest(bytes: &[u8]) -> String {
    let digest = Sha256::digest(bytes);
    digest.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn tree_digest(files: &Files) -> String {
    let lines = files.iter();
    let lines = lines.map(|(name, bytes)| format!("{}  {name}\n", digest(bytes)));
    digest(lines.collect::<String>().as_bytes())
}
