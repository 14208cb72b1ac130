//! Finds a cargo feature that gives the author's programs another key than the plugin.

use crate::cargo::{asked, tool};
use crate::error::Error;
use crate::workspace::{Package, Workspace};

/// With it, halo2's floor planner `V1` lays out regions of equal area in another order. Cargo turns it on for
/// a whole program as soon as one dependency asks for it.
const FEATURE: &str = "floor-planner-v1-legacy-pdqsort";

impl Workspace {
    /// Whether cargo builds `halo2_proofs` with another floor planner for the programs and tests of this
    /// workspace than for the plugin.
    ///
    /// # Errors
    /// When cargo does not know all packages of these programs, because none was built here yet.
    pub fn planners_differ(&self, package: &Package) -> Result<bool, Error> {
        let plugin = ["--edges", "normal", "--target", self.target(), "--package"];
        let plugin = self.has_feature(plugin.into_iter().chain([&*package.id]))?;
        let programs = self.has_feature(["--edges", "normal,dev", "--workspace"])?;
        Ok(plugin != programs)
    }

    fn has_feature<'a>(&self, built: impl IntoIterator<Item = &'a str>) -> Result<bool, Error> {
        let mut cargo = tool("cargo", self.folder());
        cargo
            .args([
                "tree",
                "--offline",
                "--prefix",
                "none",
                "--format",
                "{p} {f}",
            ])
            .args(built);
        let packages = asked(&mut cargo, "cargo tree")?;
        Ok(packages
            .lines()
            .any(|package| package.contains("proofs v") && package.contains(FEATURE)))
    }
}

#[cfg(test)]
mod tests {
    //! These tests run the real cargo, because it decides which features a build has.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::fs;
    use std::path::Path;

    use super::*;

    fn package(folder: &Path, name: &str, manifest: &str) {
        let folder = folder.join(name);
        fs::create_dir_all(folder.join("src")).unwrap();
        fs::write(folder.join("src/lib.rs"), "//! Nothing.\n").unwrap();
        let head =
            format!("[package]\nname = \"{name}\"\nversion = \"1.0.0\"\nedition = \"2024\"\n");
        fs::write(folder.join("Cargo.toml"), head + manifest).unwrap();
    }

    /// A plugin, and beside it a program that depends on halo2 with these features.
    fn workspace(features: &str) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        let halo2 = "halo2_proofs = { path = \"../halo2_proofs\"";
        package(
            folder.path(),
            "halo2_proofs",
            &format!("[features]\n{FEATURE} = []\n"),
        );
        package(
            folder.path(),
            "votes",
            &format!("[lib]\ncrate-type = [\"cdylib\"]\n[dependencies]\n{halo2} }}\n"),
        );
        package(
            folder.path(),
            "wallet",
            &format!("[dependencies]\n{halo2}, features = [{features}] }}\n"),
        );
        let members =
            "[workspace]\nresolver = \"3\"\nmembers = [\"halo2_proofs\", \"votes\", \"wallet\"]\n";
        fs::write(folder.path().join("Cargo.toml"), members).unwrap();
        folder
    }

    #[test]
    fn a_program_beside_the_plugin_that_lays_out_circuits_otherwise_is_found() {
        for (features, differ) in [("", false), (&*format!("\"{FEATURE}\""), true)] {
            let folder = workspace(features);
            let workspace = Workspace::open(folder.path()).unwrap();
            let [votes] = &workspace.plugins_in(folder.path()).unwrap()[..] else {
                unreachable!("one plugin was written");
            };
            assert_eq!(workspace.planners_differ(votes).unwrap(), differ);
        }
    }
}
