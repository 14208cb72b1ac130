//! Lists the sources that plugins are built with, for the program to carry: `commands/plugin/sdk.rs`.
//!
//! It writes a table of `include_str!`; what the files hold is read by the compiler alone.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// What a plugin needs of the repository. The file by which an SDK is known comes last: one whose
/// writing was cut short is none, and is written again.
const PARTS: [&str; 17] = [
    "Cargo.toml",
    "Cargo.lock",
    "rust-toolchain.toml",
    "plugins/ir/Cargo.toml",
    "plugins/ir/src",
    "plugins/bn254/Cargo.toml",
    "plugins/bn254/src",
    "plugins/axiom/Cargo.toml",
    "plugins/axiom/src",
    "plugins/poseidon/Cargo.toml",
    "plugins/poseidon/src",
    "plugins/gadgets/Cargo.toml",
    "plugins/gadgets/src",
    "plugins/audit/Cargo.toml",
    "plugins/audit/src",
    "plugins/sdk/src",
    "plugins/sdk/Cargo.toml",
];

fn main() -> io::Result<()> {
    let repository = folder("CARGO_MANIFEST_DIR")?.join("../..");
    let mut table = String::from("&[\n");
    for part in PARTS {
        println!(
            "cargo::rerun-if-changed={}",
            repository.join(part).display()
        );
        list(&repository, part, &mut table)?;
    }
    table.push(']');
    fs::write(folder("OUT_DIR")?.join("sdk.rs"), table)
}

/// A folder that cargo names.
fn folder(variable: &str) -> io::Result<PathBuf> {
    env::var_os(variable)
        .map(PathBuf::from)
        .ok_or_else(|| io::Error::other(format!("cargo did not set {variable}")))
}

/// Adds a file, or the Rust files below a folder, by name: the same sources give the same program.
fn list(repository: &Path, part: &str, table: &mut String) -> io::Result<()> {
    let path = repository.join(part);
    if !path.is_dir() {
        return writeln!(table, "({part:?}, include_str!({path:?})),").map_err(io::Error::other);
    }
    let mut names = Vec::new();
    for entry in fs::read_dir(&path)? {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    names.sort_unstable();
    for name in names {
        let inner = path.join(&name);
        if inner.is_dir() || inner.extension().is_some_and(|kind| kind == "rs") {
            list(repository, &format!("{part}/{name}"), table)?;
        }
    }
    Ok(())
}
