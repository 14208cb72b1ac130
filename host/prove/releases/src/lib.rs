//! Recognises the releases of halo2 by their sources, because a fork can keep upstream's name and version.
//!
//! The sources of a crate are its `build.rs` and the Rust files below `src`, with either kind of line ending, and the
//! files in [`AUTOMATA`]. The manifest is left out, because cargo rewrites it for a registry. `digests.txt` has one
//! digest for each release.

pub mod edits;
pub mod unsound;

use std::{collections::BTreeMap, fs, io, path::Path};

use sha2::{Digest as _, Sha256};

/// Contents by their path, which has `/` between its parts on every system.
pub type Files = BTreeMap<String, Vec<u8>>;

/// The folder of the binary files that `midnight-circuits` compiles. They are tables of its circuits.
pub const AUTOMATA: &str = "/automaton_cache/";

/// How the sources of a crate compare with the release of its name and version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Sources {
    /// They are the release's.
    Released,
    /// A file was changed, added or removed.
    Changed,
    /// No known release has this name and version.
    Unknown,
}

impl Sources {
    /// Compares the crate whose `Cargo.toml` is in `folder`.
    ///
    /// # Errors
    ///
    /// If a file or a folder cannot be read. The error names it.
    pub fn in_folder(name: &str, version: &str, folder: &Path) -> io::Result<Self> {
        Ok(Self::of(name, version, &read(folder)?))
    }

    /// Compares a crate's files, each by its path with `/` from the crate's folder. Only the sources count.
    #[must_use]
    pub fn of(name: &str, version: &str, files: &Files) -> Self {
        let release = format!(" {name} {version}");
        let lines = include_str!("digests.txt").lines();
        let known: Vec<_> = lines.filter_map(|it| it.strip_suffix(&release)).collect();
        if known.is_empty() {
            Self::Unknown
        } else if known.contains(&digest(files).as_str()) {
            Self::Released
        } else {
            Self::Changed
        }
    }
}

/// Hidden files are those that editors and file managers leave. No module has such a name.
fn is_source(path: &str) -> bool {
    let is_compiled = path.ends_with(".rs") || path.contains(AUTOMATA);
    path == "build.rs" || path.starts_with("src/") && is_compiled && !path.contains("/.")
}

/// Reads the sources of the crate in `folder`.
///
/// # Errors
///
/// As [`Sources::in_folder`].
pub fn read(folder: &Path) -> io::Result<Files> {
    let (mut files, mut open) = (BTreeMap::new(), vec![String::new()]);
    let failed = |name: &str, error: io::Error| {
        let text = format!("cannot read {}: {error}", folder.join(name).display());
        io::Error::new(error.kind(), text)
    };
    while let Some(inner) = open.pop() {
        for entry in fs::read_dir(folder.join(&inner)).map_err(|it| failed(&inner, it))? {
            let entry = entry.map_err(|it| failed(&inner, it))?;
            let name = format!("{inner}{}", entry.file_name().to_string_lossy());
            if name.split('/').next() == Some("src") && entry.path().is_dir() {
                open.push(name + "/");
            } else if is_source(&name) {
                let bytes = fs::read(entry.path()).map_err(|it| failed(&name, it))?;
                files.insert(name, bytes);
            }
        }
    }
    Ok(files)
}

fn digest(files: &Files) -> String {
    let sha256 = |bytes: &[u8]| -> String {
        let bytes = Sha256::digest(bytes).into_iter();
        bytes.map(|byte| format!("{byte:02x}")).collect()
    };
    let sources = files.iter().filter(|(path, _)| is_source(path));
    let lines = sources.map(|(path, bytes)| {
        let digest = match std::str::from_utf8(bytes) {
            Ok(text) => sha256(text.replace("\r\n", "\n").as_bytes()),
            Err(_) => sha256(bytes),
        };
        format!("{digest}  {path}\n")
    });
    sha256(lines.collect::<String>().as_bytes())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use std::process::Command;

    use super::*;

    /// The published `halo2_proofs` 0.4.2, as cargo unpacks it.
    fn published() -> Files {
        let user = tempfile::tempdir().unwrap();
        let manifest = "package.name = 'user'\nlib.path = 'lib.rs'\n\
                        dependencies.halo2_proofs = '=0.4.2'\n[workspace]";
        fs::write(user.path().join("Cargo.toml"), manifest).unwrap();
        let mut cargo = Command::new("cargo");
        cargo.args(["metadata", "--format-version=1"]);
        let json = String::from_utf8(cargo.current_dir(&user).output().unwrap().stdout).unwrap();
        let mut paths = json.split('"').map(Path::new);
        let manifest = paths.find(|it| it.ends_with("halo2_proofs-0.4.2/Cargo.toml"));
        read(manifest.unwrap().parent().unwrap()).unwrap()
    }

    #[test]
    fn a_checkout_with_crlf_and_other_files_is_the_release_until_a_source_changes() {
        let checkout = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = checkout.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text.replace('\n', "\r\n")).unwrap();
        };
        let sources = |version| Sources::in_folder("halo2_proofs", version, checkout.path());
        for (name, bytes) in published() {
            write(&name, &String::from_utf8(bytes).unwrap());
        }
        for name in ["Cargo.toml", "tests/a.rs", "src/._lib.rs", "src/lib.rs~"] {
            write(name, "other");
        }
        assert_eq!(sources("0.4.2").unwrap(), Sources::Released);
        assert_eq!(sources("0.4.1").unwrap(), Sources::Changed);
        assert_eq!(sources("0.4.20").unwrap(), Sources::Unknown);

        for (name, without_it) in [
            ("build.rs", Sources::Released),
            ("src/plonk/new.rs", Sources::Released),
            ("src/automaton_cache/Jwt", Sources::Released),
            ("src/plonk/verifier.rs", Sources::Changed),
        ] {
            write(name, "");
            assert_eq!(sources("0.4.2").unwrap(), Sources::Changed, "{name}");
            fs::remove_file(checkout.path().join(name)).unwrap();
            assert_eq!(sources("0.4.2").unwrap(), without_it, "{name}");
        }
    }

    #[test]
    fn a_missing_folder_is_named() {
        let error = Sources::in_folder("halo2_proofs", "0.4.2", Path::new("no-crate"));
        assert!(error.unwrap_err().to_string().contains("no-crate"));
    }
}
