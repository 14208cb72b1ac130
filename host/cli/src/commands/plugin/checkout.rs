//! Provides the SDK in a plugin crate's `.aureole-sdk` folder: a copy written by this program, or
//! links to an Aureole checkout that the author names.
//!
//! The SDK is not on crates.io yet, and a path to it in `Cargo.toml` would differ between machines.
//! Cargo puts the absolute path of a package outside the workspace into symbol names, so the same
//! source would give different components. Therefore the SDK is always at the same path inside the
//! crate.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use super::sdk;

/// The SDK's place in a plugin's folder.
pub(super) const PLACE: &str = ".aureole-sdk";

/// The file by which a checkout, or what this program wrote, is known.
pub(super) const MARK: &str = "plugins/sdk/Cargo.toml";

/// Finds the checkout that an author names.
pub(super) fn find(given: &Path) -> anyhow::Result<PathBuf> {
    // `plugins/sdk` itself is as good an answer.
    let checkout = given
        .ancestors()
        .take(3)
        .find(|folder| folder.join(MARK).is_file())
        .with_context(|| {
            format!(
                "{} is not an Aureole checkout: it has no {MARK}",
                given.display()
            )
        })?;
    fs::canonicalize(checkout).with_context(|| format!("could not read {}", checkout.display()))
}

/// Puts the SDK into a crate that needs it and has none, or the one that the author names. Says whether it did.
pub(super) fn repair(folder: &Path, sdk: Option<&Path>) -> anyhow::Result<bool> {
    let text = manifest(folder)?;
    let is_needed =
        text.contains(PLACE) && (sdk.is_some() || !folder.join(PLACE).join(MARK).is_file());
    if is_needed {
        let checkout = sdk.map(find).transpose()?;
        put(folder, checkout.as_deref())?;
    }
    Ok(is_needed)
}

/// Puts the SDK into a plugin's folder, in place of an older link: links to the checkout's, else what this
/// program carries.
pub(super) fn put(folder: &Path, checkout: Option<&Path>) -> anyhow::Result<()> {
    let place = folder.join(PLACE);
    // Before anything is written: it would be written into the checkout.
    let removed = if place.is_symlink() {
        fs::remove_file(&place)
    } else if place.join("rust-toolchain.toml").is_symlink() {
        fs::remove_dir_all(&place)
    } else {
        Ok(())
    };
    removed.with_context(|| format!("could not remove {}", place.display()))?;
    let Some(checkout) = checkout else {
        return sdk::write(&place, &package(folder)?);
    };
    ensure!(
        !place.exists(),
        "{} is not a link: remove it, so that it can be replaced with links to the checkout",
        place.display()
    );
    sdk::link(&place, checkout, &package(folder)?)
}

pub(super) fn manifest(folder: &Path) -> anyhow::Result<String> {
    fs::read_to_string(folder.join("Cargo.toml")).with_context(|| {
        format!(
            "{} is not a crate: could not read its Cargo.toml",
            folder.display()
        )
    })
}

/// The name of a folder's package.
fn package(folder: &Path) -> anyhow::Result<String> {
    let manifest = manifest(folder)?;
    let names = manifest.lines().filter_map(|line| {
        let value = line.strip_prefix("name")?.trim_start().strip_prefix('=')?;
        Some(value.trim().trim_matches(['"', '\'']))
    });
    names
        .map(str::to_owned)
        .next()
        .with_context(|| format!("the Cargo.toml of {} names no package", folder.display()))
}

#[cfg(test)]
mod tests {
    //! Tests of recognising a checkout, and of existing links and folders at the SDK's path.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    const NEEDS_SDK: &str = "name = \"votes\"\npath = \".aureole-sdk\"";

    #[test]
    fn the_checkout_and_its_sdk_folder_both_name_the_checkout() {
        let here = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let checkout = fs::canonicalize(here).unwrap();
        assert_eq!(find(&checkout).unwrap(), checkout);
        assert_eq!(find(&checkout.join("plugins/sdk")).unwrap(), checkout);
    }

    #[test]
    fn a_folder_that_is_no_checkout_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let error = find(folder.path()).unwrap_err();
        assert!(
            error.to_string().contains("not an Aureole checkout"),
            "{error}"
        );
    }

    #[test]
    fn a_stale_sdk_link_is_replaced_without_writing_to_its_target() {
        let elsewhere = tempfile::tempdir().unwrap();
        for led_to in [Path::new("/nowhere"), elsewhere.path()] {
            let folder = tempfile::tempdir().unwrap();
            fs::write(folder.path().join("Cargo.toml"), NEEDS_SDK).unwrap();
            std::os::unix::fs::symlink(led_to, folder.path().join(PLACE)).unwrap();
            repair(folder.path(), None).unwrap();
            assert!(folder.path().join(PLACE).join(MARK).is_file());
        }
        assert_eq!(fs::read_dir(elsewhere.path()).unwrap().count(), 0);
    }

    #[test]
    fn an_sdk_of_another_release_stays_until_it_is_removed() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("Cargo.toml"), NEEDS_SDK).unwrap();
        let place = folder.path().join(PLACE);
        fs::create_dir_all(place.join("plugins/sdk")).unwrap();
        fs::write(place.join(MARK), "another").unwrap();
        repair(folder.path(), None).unwrap();
        assert_eq!(fs::read_to_string(place.join(MARK)).unwrap(), "another");
        fs::remove_dir_all(&place).unwrap();
        repair(folder.path(), None).unwrap();
        let written = fs::read_to_string(place.join(MARK)).unwrap();
        assert!(written.contains("name = \"aureole-sdk\""), "{written}");
    }

    #[test]
    fn a_crate_that_has_the_sdk_elsewhere_gets_none() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("Cargo.toml"), "[package]").unwrap();
        repair(folder.path(), None).unwrap();
        assert!(!folder.path().join(PLACE).exists());
    }

    #[test]
    fn a_folder_in_the_links_place_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join(PLACE)).unwrap();
        let error = put(folder.path(), Some(Path::new("/nowhere"))).unwrap_err();
        assert!(error.to_string().contains("is not a link"), "{error}");
    }
}
