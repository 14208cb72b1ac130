//! `aureole plugin upgrade`: moves a crate to the SDK and the compiler of this release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Args;
use toml_edit::{DocumentMut, value};

use super::check::{self, Check};
use super::checkout::{self, PLACE};
use super::new::put;
use super::source::Source;
use crate::context::Context;
use crate::print;

const TOOLCHAIN: &str = "rust-toolchain.toml";

/// Only an earlier release can write an earlier SDK again, so it is kept. A new crate's `.gitignore` has this folder.
const EARLIER_SDK: &str = ".aureole/earlier-sdk";

/// Move a plugin's crate to the SDK and the compiler of this release.
///
/// Cargo.lock keeps every version that the new SDK allows, so your circuit's dependencies stay as they are. The plugin
/// is then built and checked, as by `plugin check`. If the crate has a file `key.digest`, the key must be that one.
#[derive(Debug, Args)]
pub(crate) struct Upgrade {
    /// Folder of the plugin's crate
    #[arg(value_name = "PATH", default_value = ".")]
    path: PathBuf,
    /// Aureole checkout to link the crate to, in place of the SDK that this program carries
    #[arg(long, value_name = "PATH")]
    sdk: Option<PathBuf>,
}

/// Changes the crate's files, and checks the plugin.
pub(super) async fn run(context: &Context, options: Upgrade) -> anyhow::Result<ExitCode> {
    let folder = options.path;
    ensure!(
        checkout::manifest(&folder)?.contains(PLACE),
        "the Cargo.toml of {} does not take the SDK from {PLACE}: change its dependency `aureole-sdk` yourself",
        folder.display()
    );
    let checkout = options.sdk.as_deref().map(checkout::find).transpose()?;
    set_sdk_aside(&folder)?;
    checkout::put(&folder, checkout.as_deref())?;
    if let Some((own, needed)) = older_compiler(&folder) {
        raise_compiler(&folder, &needed)?;
        print::remark(format_args!(
            "note: {TOOLCHAIN} now has Rust {needed} in place of {own}"
        ));
    }
    let pin = Some(folder.join("key.digest")).filter(|file| file.is_file());
    let source = Source {
        path: folder,
        sdk: None,
        chain: None,
    };
    let outcome = check::run(context, &Check::of(source, pin)).await?;
    if outcome == ExitCode::SUCCESS {
        print::remark(format_args!(
            "note: the component has other bytes now, so raise the crate's version. Then commit Cargo.lock and {TOOLCHAIN}"
        ));
    }
    Ok(outcome)
}

/// What to tell the author of a crate whose build has failed, if an upgrade of ours can be the cause.
pub(super) fn advice(folder: &Path, is_locked_clone: bool) -> Option<String> {
    let cause = match older_compiler(folder) {
        Some((own, needed)) => format!("the crate has Rust {own}, and its SDK comes with {needed}"),
        None if is_locked_clone => {
            "Cargo.lock may be from an earlier release of aureole".to_owned()
        }
        None => return None,
    };
    Some(format!(
        "{cause}: run `aureole plugin upgrade` in {}",
        folder.display()
    ))
}

/// Each upgrade gets the next numbered folder, so that none deletes what an earlier one has kept.
fn set_sdk_aside(folder: &Path) -> anyhow::Result<()> {
    let (place, kept) = (folder.join(PLACE), folder.join(EARLIER_SDK));
    if place.is_symlink() || !place.exists() {
        return Ok(());
    }
    let mut asides = (1..=u32::MAX).map(|number| kept.join(number.to_string()));
    let aside = asides.find(|it| !it.exists()).unwrap_or_default();
    fs::create_dir_all(&kept)
        .and_then(|()| fs::rename(&place, aside))
        .with_context(|| format!("could not move {} away", place.display()))
}

/// The crate's version of Rust and its SDK's, if the crate's is older. A channel such as `nightly` is the author's choice.
fn older_compiler(folder: &Path) -> Option<(String, String)> {
    let channel = |folder: &Path| {
        let settings = read(&folder.join(TOOLCHAIN)).ok()?;
        Some(
            settings
                .get("toolchain")?
                .get("channel")?
                .as_str()?
                .to_owned(),
        )
    };
    // rustup takes the nearest file, which can be that of a workspace around the crate.
    let own = fs::canonicalize(folder)
        .ok()?
        .ancestors()
        .find_map(channel)?;
    let needed = channel(&folder.join(PLACE))?;
    let numbers = |version: &str| -> Option<Vec<u32>> {
        version.split('.').map(|it| it.parse().ok()).collect()
    };
    (numbers(&own)? < numbers(&needed)?).then_some((own, needed))
}

/// The author's components and targets stay. A workspace around the crate keeps its own compiler.
fn raise_compiler(folder: &Path, version: &str) -> anyhow::Result<()> {
    let file = folder.join(TOOLCHAIN);
    let mut settings = match file.is_file() {
        true => read(&file)?,
        false => read(&folder.join(PLACE).join(TOOLCHAIN))?,
    };
    settings["toolchain"]["channel"] = value(version);
    put(&file, settings.to_string().as_bytes())
}

fn read(file: &Path) -> anyhow::Result<DocumentMut> {
    let unreadable = || format!("could not read {}", file.display());
    let text = fs::read_to_string(file).with_context(unreadable)?;
    text.parse().with_context(unreadable)
}

#[cfg(test)]
mod tests {
    //! Tests of the crate's files. `tests/tests/kit` upgrades the crates of earlier releases.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn pin(folder: &Path, channel: &str) {
        let text = format!("[toolchain]\nchannel = \"{channel}\"\ncomponents = [\"miri\"]\n");
        put(&folder.join(TOOLCHAIN), text.as_bytes()).unwrap();
    }

    #[test]
    fn a_second_upgrade_keeps_both_earlier_sdks() {
        let folder = tempfile::tempdir().unwrap();
        let channels = [("1", "1.95.0"), ("2", "1.100.1")];
        for (_, channel) in channels {
            pin(&folder.path().join(PLACE), channel);
            set_sdk_aside(folder.path()).unwrap();
        }
        for (number, channel) in channels {
            let kept = folder.path().join(EARLIER_SDK).join(number).join(TOOLCHAIN);
            assert!(fs::read_to_string(kept).unwrap().contains(channel));
        }
    }

    #[test]
    fn only_an_older_numbered_compiler_is_raised() {
        let folder = tempfile::tempdir().unwrap();
        pin(&folder.path().join(PLACE), "1.100.1");
        for (channel, is_older) in [
            ("1.100.1", false),
            ("1.101", false),
            ("nightly", false),
            ("1.95.0", true),
        ] {
            pin(folder.path(), channel);
            assert_eq!(
                advice(folder.path(), false).is_some(),
                is_older,
                "{channel}"
            );
        }
        raise_compiler(folder.path(), "1.100.1").unwrap();
        let text = fs::read_to_string(folder.path().join(TOOLCHAIN)).unwrap();
        assert!(text.contains("1.100.1") && text.contains("miri"), "{text}");
    }

    #[test]
    fn a_member_gets_a_compiler_of_its_own_and_its_workspace_keeps_the_old_one() {
        let workspace = tempfile::tempdir().unwrap();
        let member = workspace.path().join("plugin");
        pin(workspace.path(), "1.95.0");
        pin(&member.join(PLACE), "1.100.1");
        assert!(older_compiler(&member).is_some());
        raise_compiler(&member, "1.100.1").unwrap();
        assert_eq!(older_compiler(&member), None);
        let around = fs::read_to_string(workspace.path().join(TOOLCHAIN)).unwrap();
        assert!(around.contains("1.95.0"));
    }
}
