//! The compilation target of plugins, added where it is missing.

use std::fs::File;
use std::path::{Path, PathBuf};

use crate::cargo::{asked, shown, tool};
use crate::error::Error;

/// The target of plugins without `system = true`.
pub(crate) const TARGET: &str = "wasm32-unknown-unknown";

/// Adds the target of plugins to the toolchain that a folder asks for, unless it is there.
///
/// # Errors
/// [`Error::NoTarget`] with the command to run by hand, where rustup is missing or cannot fetch
/// it; [`Error::Start`] without rustc.
pub fn ensure_target(folder: &Path) -> Result<(), Error> {
    ensure(folder, TARGET)
}

/// The same for either target.
pub(crate) fn ensure(folder: &Path, target: &'static str) -> Result<(), Error> {
    let mut rustc = tool("rustc", folder);
    rustc.args(["--print", "target-libdir", "--target", target]);
    let libraries = PathBuf::from(asked(&mut rustc, "rustc")?.trim());
    let _lock = lock_targets(&libraries);
    if libraries.is_dir() {
        return Ok(());
    }
    let mut rustup = tool("rustup", folder);
    shown(rustup.args(["target", "add", target]), "rustup").map_err(|source| Error::NoTarget {
        target,
        source: Box::new(source),
    })
}

/// Locks the toolchain's folder of targets, if its file system allows that. rustup takes no lock, so of two
/// builds that add a target at once, one would fail or compile with half of its libraries.
fn lock_targets(libraries: &Path) -> Option<File> {
    let targets = File::open(libraries.parent()?.parent()?).ok()?;
    targets.lock().ok()?;
    Some(targets)
}

/// A temporary folder for a test's crates. Outside the checkout, rustup would take the user's default toolchain.
#[cfg(test)]
pub(crate) fn folder_with_our_toolchain() -> std::io::Result<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    let toolchain = include_str!("../../../../rust-toolchain.toml");
    std::fs::write(folder.path().join("rust-toolchain.toml"), toolchain)?;
    Ok(folder)
}
