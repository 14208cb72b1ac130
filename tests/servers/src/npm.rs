//! Installs npm packages that tests run as programs.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

/// A folder below `target/` with these packages, and with these files by name and text. The first use installs them.
///
/// # Errors
/// If npm is missing or fails.
pub fn npm_folder(
    name: &str,
    packages: &[&str],
    files: &[(&str, &str)],
) -> anyhow::Result<PathBuf> {
    crate::Need::Node.require()?;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../target")
        .join(name);
    fs::create_dir_all(&folder)?;
    let folder = fs::canonicalize(folder)?;
    // Tests run in several processes at the same time.
    let lock = fs::File::create(folder.join("lock"))?;
    lock.lock()?;
    let wanted = format!("{packages:?}\n{files:?}");
    let stamp = folder.join("installed");
    if fs::read_to_string(&stamp).is_ok_and(|installed| installed == wanted) {
        return Ok(folder);
    }
    fs::write(folder.join("package.json"), "{\"private\": true}\n")?;
    for (name, text) in files {
        fs::write(folder.join(name), text)?;
    }
    let npm = Command::new("npm")
        .args(["install", "--loglevel=error", "--no-audit", "--no-fund"])
        .args(["--save-exact", "--ignore-scripts", "--legacy-peer-deps"])
        .args(packages)
        .current_dir(&folder)
        .output()
        .context("could not start npm: install `node` and `npm`")?;
    let errors = String::from_utf8_lossy(&npm.stderr);
    ensure!(
        npm.status.success(),
        "npm could not install {packages:?}: {errors}"
    );
    fs::write(stamp, wanted)?;
    Ok(folder)
}
