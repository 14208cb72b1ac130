//! Makes a plugin's copy of the SDK depend on the halo2 of the plugin's circuit.
//!
//! The circuit then runs with its own floor planner and field, and one recorder serves every fork. Only the SDK's
//! manifests change. They are never committed, and a replaced line stays in a comment.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

use cargo_metadata::Metadata;

use crate::cargo::metadata;
use crate::error::Error;
use crate::files::{self, Saved, failed, update};
use crate::fork::{self, Family, Halo2, series};
use crate::graph::dependencies;
use crate::workspace::{Locked, Package, Workspace};

/// Stands between a new line and the one that it replaces.
const REPLACES: &str = " # replaces: ";

/// Stands between the version of a locked build and the SDK's own.
const FOR_LOCK: &str = " # as in Cargo.lock, in place of: ";

/// The wrapper's line for native builds, and its form for PSE's fork, which has no such feature.
const WRAPPED_THREADS: [&str; 2] = [
    "halo2-wrapped = { workspace = true, features = [\"multicore\"] }",
    "halo2-wrapped = { workspace = true, features = [] }",
];

impl Workspace {
    /// The halo2 that a plugin's circuit is written for, if the plugin depends on one beside the SDK.
    ///
    /// # Errors
    /// When cargo cannot resolve the dependencies, [`Error::WhichHalo2`] or [`Error::OldHalo2`].
    pub fn halo2(&self, package: &Package) -> Result<Option<Halo2>, Error> {
        let wanted = package.halo2.as_deref().filter(|wanted| *wanted != "auto");
        let graph = self.graph(package)?;
        fork::find(&graph, dependencies(&graph, &package.id), wanted)
    }

    /// The output of `cargo metadata` for a plugin, with its dependencies.
    pub(crate) fn graph(&self, package: &Package) -> Result<Metadata, Error> {
        Ok(self.graph_and_lock(package)?.0)
    }

    /// The same, and the lock file that cargo would write for it.
    pub(crate) fn graph_and_lock(&self, package: &Package) -> Result<(Metadata, String), Error> {
        // In a fresh clone the SDK does not match the lock file yet, and cargo would rewrite that.
        let lock = Saved::new(self.root().join("Cargo.lock"))?;
        let arguments = [
            "--filter-platform",
            self.target(),
            "--features",
            &package.features(),
        ];
        let graph = metadata(&mut self.cargo(), &arguments);
        let written = files::read(&lock.path);
        lock.restore()?;
        Ok((graph?, written?.unwrap_or_default()))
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
        let is_pse = halo2.as_ref().is_some_and(|it| it.family == Family::Pse);
        fit_wrapper(sdk, is_pse)?;
        Ok(halo2)
    }
}

/// Makes the SDK in the folder `sdk` depend on this halo2.
pub(crate) fn give_halo2(sdk: &Path, halo2: &Halo2) -> Result<(), Error> {
    let path = sdk.join("Cargo.toml");
    let manifest = files::read(&path)?.unwrap_or_default();
    update(&path, &fitted(&manifest, &halo2.replacements))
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

/// In a locked build of the workspace at `root`, gives the SDK in the folder `sdk` the version that the lock file has.
/// So a fresh clone still builds after a new release of `aureole`.
pub(crate) fn follow_earlier_lock(sdk: &Path, root: &Path, locked: Locked) -> Result<(), Error> {
    let path = sdk.join("Cargo.toml");
    let Some(manifest) = files::read(&path)?.filter(|_| !sdk.is_symlink()) else {
        return Ok(());
    };
    let lock = files::read(&root.join("Cargo.lock"))?.unwrap_or_default();
    let version = sdk_version(&lock).filter(|_| locked == Locked::Yes);
    update(&path, &with_version(&manifest, version))
}

/// The SDK's version in a lock file, without the plugin's name that follows it.
fn sdk_version(lock: &str) -> Option<&str> {
    let (_, entry) = lock.split_once("name = \"aureole-sdk\"")?;
    entry
        .trim_start()
        .strip_prefix("version = \"")?
        .split(['+', '"'])
        .next()
}

/// The SDK's manifest with this version, or else with its own.
fn with_version(manifest: &str, version: Option<&str>) -> String {
    let lines = manifest.split_inclusive('\n').map(|line| {
        let own = line.rsplit_once(FOR_LOCK).map_or(line, |(_, own)| own);
        let parts = own
            .strip_prefix("version = \"")
            .and_then(|it| it.split_once('+'));
        match version.zip(parts) {
            Some((version, (number, plugin))) if version != number => {
                format!("version = \"{version}+{}{FOR_LOCK}{own}", plugin.trim_end())
            }
            _ => own.to_owned(),
        }
    });
    lines.collect()
}

/// Gives the manifest of `aureole-axiom` its own line for threads, or the one for PSE's fork.
fn fit_wrapper(sdk: &Path, is_pse: bool) -> Result<(), Error> {
    let folder = sdk.join("plugins/axiom");
    let [own, pse] = WRAPPED_THREADS;
    let (from, to) = if is_pse { (own, pse) } else { (pse, own) };
    match files::read(&folder.join("Cargo.toml"))? {
        Some(text) if text.contains(from) => write_manifest(&folder, &text.replace(from, to))
            .map_err(|error| failed(&folder, "written", error)),
        _ => Ok(()),
    }
}

/// Lets the SDK in the folder `sdk` be built beside a crate of another workspace. `root` is the plugin's workspace.
pub(crate) fn admit_ported(sdk: &Path, root: &Path) -> Result<(), Error> {
    let path = sdk.join("Cargo.toml");
    let Some(manifest) = files::read(&path)?.filter(|_| !sdk.is_symlink()) else {
        return Ok(());
    };
    update(
        &path,
        &manifest
            .split_inclusive('\n')
            .map(widened)
            .collect::<String>(),
    )?;
    if root
        .ancestors()
        .skip(1)
        .any(|folder| folder.join("Cargo.toml").is_file())
    {
        let crates = sdk.join("plugins");
        name_workspace(&crates).map_err(|error| failed(&crates, "written", error))?;
    }
    Ok(())
}

/// Lets the SDK's line for a halo2 take every compatible release, so that the ported crate's lock file can choose
/// an earlier one.
fn widened(line: &str) -> String {
    let is_halo2 = line.starts_with("halo2_proofs = ") || line.starts_with("halo2-wrapped = ");
    let version = line
        .rsplit_once("version = \"")
        .and_then(|(_, rest)| rest.split('"').next());
    match version.filter(|_| is_halo2) {
        Some(version) => line.replace(
            &format!("\"{version}\""),
            &format!("\"{}\"", series(version)),
        ),
        None => line.to_owned(),
    }
}

/// Has each of the SDK's crates name its workspace. Once cargo has read a workspace around the plugin, it would take
/// that one for theirs, and fail.
fn name_workspace(crates: &Path) -> io::Result<()> {
    const NAMED: &str = "[package]\nworkspace = \"../..\"\n";
    for entry in fs::read_dir(crates)?.collect::<Vec<_>>() {
        let folder = entry?.path();
        let path = folder.join("Cargo.toml");
        let Some(manifest) = fs::read_to_string(&path)
            .ok()
            .filter(|text| !text.contains(NAMED))
        else {
            continue;
        };
        write_manifest(&folder, &manifest.replacen("[package]\n", NAMED, 1))?;
    }
    Ok(())
}

/// The crate of a checkout must not change, so links to its parts take the place of a link to it.
fn write_manifest(folder: &Path, text: &str) -> io::Result<()> {
    if folder.is_symlink() {
        let linked = folder.canonicalize()?;
        fs::remove_file(folder)?;
        fs::create_dir(folder)?;
        for part in fs::read_dir(linked)? {
            let part = part?;
            if part.file_name() != "Cargo.toml" {
                symlink(part.path(), folder.join(part.file_name()))?;
            }
        }
    }
    fs::write(folder.join("Cargo.toml"), text)
}

#[cfg(test)]
mod tests {
    use super::{WRAPPED_THREADS, fitted};

    #[test]
    fn the_wrappers_real_manifest_has_the_line_that_is_switched() {
        let manifest = include_str!("../../../../plugins/axiom/Cargo.toml");
        let counts = WRAPPED_THREADS.map(|line| manifest.matches(line).count());
        assert_eq!(counts, [1, 0]);
    }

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
