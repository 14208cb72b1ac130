//! The copy of the SDK that is embedded in this program at build time, so that an author with a
//! released program needs no checkout.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::Context as _;

use super::new::put;

/// Paths in the repository and what stands there, listed by `build.rs`.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/sdk.rs"));

/// What of a checkout is linked to.
const LINKED: [&str; 9] = [
    "Cargo.lock",
    "rust-toolchain.toml",
    "plugins/ir",
    "plugins/bn254",
    "plugins/axiom",
    "plugins/poseidon",
    "plugins/gadgets",
    "plugins/audit",
    "plugins/sdk",
];

/// Writes the SDK into a folder, for the plugin of that name.
pub(super) fn write(folder: &Path, plugin: &str) -> anyhow::Result<()> {
    for &(path, text) in FILES {
        let place = folder.join(path);
        if path == "Cargo.toml" {
            put(&place, workspace(text, plugin).as_bytes())?;
        } else {
            put(&place, text.as_bytes())?;
        }
    }
    Ok(())
}

/// Links a folder to the SDK of a checkout, whose workspace it has a copy of.
pub(super) fn link(folder: &Path, checkout: &Path, plugin: &str) -> anyhow::Result<()> {
    let manifest = checkout.join("Cargo.toml");
    let text = fs::read_to_string(&manifest)
        .with_context(|| format!("could not read {}", manifest.display()))?;
    put(
        &folder.join("Cargo.toml"),
        workspace(&text, plugin).as_bytes(),
    )?;
    fs::create_dir_all(folder.join("plugins"))
        .with_context(|| format!("could not make folders in {}", folder.display()))?;
    for part in LINKED {
        let place = folder.join(part);
        symlink(checkout.join(part), &place)
            .with_context(|| format!("could not make the link {}", place.display()))?;
    }
    Ok(())
}

/// The repository's workspace without the rooms that a plugin does not see. The SDK's crates have
/// their version, lints and dependencies from it.
///
/// The version names the plugin as well: a program that depends on two plugins has two copies of the SDK,
/// and cargo can only lock packages that differ in name or version.
fn workspace(manifest: &str, plugin: &str) -> String {
    let mut text = String::new();
    for line in manifest.lines() {
        if line.starts_with("exclude = ") || line.starts_with("default-members = ") {
            continue;
        }
        if line.starts_with("members = ") {
            text.push_str("members = [\"plugins/*\"]");
        } else if let Some(version) = line.strip_prefix("version = ") {
            let (version, plugin) = (version.trim_matches('"'), plugin.replace('_', "-"));
            text.push_str(&format!("version = \"{version}+{plugin}\""));
        } else {
            text.push_str(line);
        }
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    //! Tests of the embedded files. Building plugins with them is tested in `tests/tests/kit`.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::super::checkout::MARK;
    use super::*;

    #[test]
    fn the_file_by_which_an_sdk_is_known_is_written_last() {
        assert_eq!(FILES.last().unwrap().0, MARK);
    }

    #[test]
    fn the_workspace_has_no_members_but_those_that_are_carried() {
        let (_, manifest) = FILES.iter().find(|file| file.0 == "Cargo.toml").unwrap();
        let written = workspace(manifest, "my_votes");
        assert!(written.contains("\nmembers = [\"plugins/*\"]\n"));
        assert!(!written.contains("\"host/prove/*\""));
        assert!(!written.contains("\nexclude = ") && !written.contains("\ndefault-members = "));
        let version = written.lines().find(|line| line.starts_with("version = "));
        let version = version.unwrap();
        assert!(version.starts_with("version = \"0.1.") && version.ends_with("+my-votes\""));
    }
}
