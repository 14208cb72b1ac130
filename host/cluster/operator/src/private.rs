//! Keeps folders and files with secrets from other users, and out of git.

use std::fs::{self, DirBuilder, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

/// What a node keeps in its data folder, besides the public parameters.
pub const NODE: &[&str] = &[
    "admin.key",
    "archive.sqlite*",
    "blobs",
    "circuits",
    "code",
    "denylist",
    "depot",
    "first-party-plugins*",
    "gpu-code",
    "log.birth",
    "log.key",
    "proving-keys",
    "raft",
    "receipts",
    "revocations.txt",
    "secret",
    "tls",
    "vault",
    "worker-name",
];

/// The secrets in the folder of `cluster init`, and in the folders of certificates.
pub const KEYS: &[&str] = &["admin.key", "api.key", "ca.key", "ca.old.key", "node.key"];

/// What else Aureole, its scripts and file systems put into these folders.
const USUAL: &[&str] = &[
    ".gitignore",
    "admin*",
    "api.pem",
    "blobs.moved",
    "browser-ca.pem",
    "ca.pem",
    "coordinator-*",
    "denylist",
    "gateway*",
    "log",
    "lost+found",
    "node.pem",
    "node.toml",
    "params",
    "pid",
    "restore.*",
    "worker*",
];

/// The bit of a folder that all users write to, such as `/tmp`.
const STICKY: u32 = 0o1000;

/// Creates or tightens a folder, so that only its owner reads it and git ignores it.
///
/// `own` names the entries that Aureole keeps there; a name may end with `*`. In the working folder, and in one
/// that has other things too, only these are touched. What belongs to another user, such as the root of a volume, stays
/// as it is.
///
/// # Errors
/// The folder cannot be created.
pub fn folder(path: &Path, own: &[&str]) -> io::Result<()> {
    fs::create_dir_all(path.parent().unwrap_or(path))?;
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    let path = path.canonicalize()?;
    let is_in_use = |used: PathBuf| used.starts_with(&path);
    let mut is_shared = std::env::current_dir().is_ok_and(is_in_use)
        || fs::metadata(&path)?.permissions().mode() & STICKY != 0;
    for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let matches = |pattern: &&str| match pattern.strip_suffix('*') {
            Some(start) => name.starts_with(start),
            None => name == *pattern,
        };
        if own.iter().any(matches) {
            tighten(&entry.path());
        } else {
            // Files that are being written end with `.part`.
            is_shared |= !USUAL.iter().any(matches) && !name.ends_with(".part");
        }
    }
    if is_shared {
        ignore(&path, own.iter().map(|name| format!("/{name}")));
    } else {
        tighten(&path);
        ignore(&path, ["*".to_owned()]);
    }
    Ok(())
}

/// Lets git ignore a secret that the user has named, if it lies in a repository.
pub fn keep_from_git(secret: &Path) {
    let Ok(secret) = secret.canonicalize() else {
        return;
    };
    if let (Some(folder), Some(name)) = (secret.parent(), secret.file_name())
        && folder.ancestors().any(|it| it.join(".git").exists())
    {
        let mut pattern = "/".to_owned();
        for character in name.to_string_lossy().chars() {
            pattern.extend(r"\*?[ ".contains(character).then_some('\\'));
            pattern.push(character);
        }
        ignore(folder, [pattern]);
    }
}

/// Takes all rights from other users. That fails on a read-only volume, and for what another user owns.
fn tighten(path: &Path) {
    let mode = fs::metadata(path).map_or(0, |it| it.permissions().mode());
    if mode & 0o077 != 0 {
        let _not_ours = fs::set_permissions(path, Permissions::from_mode(mode & !0o077));
    }
}

/// Adds the patterns that the folder's `.gitignore` lacks. A read-only folder gets no new secrets, and needs none.
fn ignore(folder: &Path, patterns: impl IntoIterator<Item = String>) {
    let file = folder.join(".gitignore");
    let old = fs::read(&file).unwrap_or_default();
    let old = String::from_utf8_lossy(&old);
    let is_new = |pattern: &String| !old.lines().any(|line| line == pattern || line == "*");
    let new = Vec::from_iter(patterns.into_iter().filter(is_new));
    if !new.is_empty() {
        let gap = if old.is_empty() { "" } else { "\n" };
        let text = format!("{gap}# Secrets of Aureole\n{}\n", new.join("\n"));
        let file = OpenOptions::new().append(true).create(true).open(file);
        let _read_only = file.and_then(|mut file| file.write_all(text.as_bytes()));
    }
}
