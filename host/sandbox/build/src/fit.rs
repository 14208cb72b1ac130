//! Makes a plugin's copy of the SDK depend on the halo2 of the plugin's circuit.
//!
//! The circuit then runs with its own floor planner and field, and one recorder serves every fork. Only the manifest
//! of the SDK's workspace changes. That file is never committed, and keeps each replaced line in a comment.

use std::path::Path;
use std::{fs, io};

use crate::cargo::{asked, tool};
use crate::error::Error;
use crate::fork::{self, Halo2};
use crate::target::TARGET;
use crate::workspace::{Package, Workspace};

/// Stands between a new line and the one that it replaces.
const REPLACES: &str = " # replaces: ";

impl Workspace {
    /// The halo2 that a plugin's circuit is written for, if the plugin depends on one beside the SDK.
    ///
    /// # Errors
    /// When cargo cannot resolve the dependencies, [`Error::WhichHalo2`] or [`Error::OldHalo2`].
    pub fn halo2(&self, package: &Package) -> Result<Option<Halo2>, Error> {
        // In a fresh clone the SDK does not match the lock file yet, and cargo would rewrite that.
        let lock = self.root().join("Cargo.lock");
        let locked = fs::read_to_string(&lock);
        let mut cargo = tool("cargo", self.folder());
        cargo.args([
            "metadata",
            "--format-version=1",
            "--filter-platform",
            TARGET,
        ]);
        let answer = asked(&mut cargo, "cargo");
        match locked {
            Ok(text) => update(&lock, &text)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => drop(fs::remove_file(&lock)),
            Err(error) => return Err(failed(&lock, "read", error)),
        }
        let metadata = serde_json::from_str(&answer?).map_err(|error| Error::Answer {
            command: "cargo metadata",
            detail: error.to_string(),
        })?;
        let wanted = package.halo2.as_deref().filter(|wanted| *wanted != "auto");
        fork::find(&metadata, &package.id, wanted)
    }

    /// Gives the SDK in the folder `sdk` the plugin's [halo2](Self::halo2), and returns that. A plugin without `halo2`
    /// in its `[package.metadata.aureole]` gets the SDK's own.
    ///
    /// # Errors
    /// As [`Self::halo2`], or [`Error::File`].
    pub fn fit_sdk(&self, package: &Package, sdk: &Path) -> Result<Option<Halo2>, Error> {
        let path = sdk.join("Cargo.toml");
        // Behind a link is a checkout's own manifest.
        if sdk.is_symlink() || !path.is_file() {
            return Ok(None);
        }
        let manifest = fs::read_to_string(&path).map_err(|error| failed(&path, "read", error))?;
        let halo2 = match package.halo2.as_ref().map(|_| self.halo2(package)) {
            // The last build's halo2 may be gone, or conflict with the new one.
            Some(Err(Error::Failed { .. })) if manifest.contains(REPLACES) => {
                update(&path, &fitted(&manifest, &[]))?;
                self.halo2(package)?
            }
            found => found.transpose()?.flatten(),
        };
        let replacements = halo2.as_ref().map_or(&[][..], |halo2| &halo2.replacements);
        update(&path, &fitted(&manifest, replacements))?;
        Ok(halo2)
    }
}

/// The manifest with these replacements, and without earlier ones.
fn fitted(manifest: &str, replacements: &[(&str, String)]) -> String {
    let mut in_dependencies = false;
    let mut text = String::new();
    for line in manifest.split_inclusive('\n') {
        let line = line.rsplit_once(REPLACES).map_or(line, |(_, own)| own);
        if line.starts_with('[') {
            in_dependencies = line.starts_with("[workspace.dependencies]");
        }
        for (key, value) in replacements {
            if in_dependencies && line.split(' ').next() == Some(key) {
                text.extend([key, " = ", value, REPLACES]);
            }
        }
        text.push_str(line);
    }
    text
}

/// Writes a file unless it has this text already.
fn update(path: &Path, text: &str) -> Result<(), Error> {
    if fs::read_to_string(path).is_ok_and(|old| old == text) {
        return Ok(());
    }
    fs::write(path, text).map_err(|error| failed(path, "written", error))
}

fn failed(path: &Path, done: &'static str, source: io::Error) -> Error {
    let path = path.to_owned();
    Error::File { path, done, source }
}

#[cfg(test)]
mod tests {
    use super::fitted;

    #[test]
    fn each_dependency_of_the_real_manifest_is_replaced_once_and_comes_back() {
        let manifest = include_str!("../../../../Cargo.toml");
        for key in [
            "halo2_proofs",
            "pasta_curves",
            "ff",
            "aureole-bn254",
            "halo2-wrapped",
        ] {
            let changed = fitted(manifest, &[(key, "\"9\"".to_owned())]);
            assert_eq!(changed.matches(&format!("\n{key} = \"9\" #")).count(), 1);
            assert_eq!(fitted(&changed, &[]), manifest);
        }
    }
}
