//! Backward compatibility: checks this build against each folder of `tests/released/`.

mod data;
mod interfaces;

use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use aureole_tests::released::releases;

/// Every release, by its folder.
fn each() -> anyhow::Result<Vec<PathBuf>> {
    let entries = releases().read_dir().context("nothing was released")?;
    let folders = entries.map(|entry| Ok(entry?.path()));
    let mut folders: Vec<PathBuf> = folders.collect::<anyhow::Result<_>>()?;
    folders.retain(|folder| folder.is_dir());
    ensure!(!folders.is_empty(), "nothing was released");
    Ok(folders)
}

/// Fails with everything that was lost, if anything was.
fn nothing(lost: &[String]) -> anyhow::Result<()> {
    ensure!(
        lost.is_empty(),
        "{} things that were released are gone or narrower; tests/released/README.md says what to do:\n  {}",
        lost.len(),
        lost.join("\n  ")
    );
    Ok(())
}
