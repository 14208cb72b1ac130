//! The compiler flags for plugins.

use std::path::{Path, PathBuf};

use crate::cargo::{asked, tool};
use crate::error::Error;
use crate::wide::{WIDE_ARITHMETIC_FLAG, has_mended_llvm};

/// What a plugin is optimised for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    Speed,
    Size,
    /// As for size, but never across crates, whatever the plugin's crate types are.
    SeparateCrates,
}

/// These crates do nothing for each cell. They stay small, because a node's time to compile a plugin grows with its size.
const ALWAYS_SMALL: [&str; 5] = [
    "schemars",
    "serde",
    "serde_core",
    "serde_json",
    "serde_path_to_error",
];

/// What a guest's release build differs in: one crate graph optimised as a whole, and nothing in it for a debugger.
const PROFILE: [&str; 4] = [
    "profile.release.lto=\"fat\"",
    "profile.release.codegen-units=1",
    "profile.release.debug=false",
    "profile.release.incremental=false",
];

/// The checks that `cargo test` runs with: where a test panics, the plugin stops too. Without them an
/// integer that does not fit wraps, and the wrapped one is proved.
///
/// Function names would be a quarter of a plugin. Cargo forgets `strip` for a package that has settings of its own,
/// so it is repeated with them.
const OWN_CODE: [&str; 3] = [
    "overflow-checks=true",
    "debug-assertions=true",
    "strip=\"symbols\"",
];

/// As in every release build, the debug assertions of dependencies are left out: they cost a fifth of the
/// size. Field arithmetic carries from limb to limb by intent, and is most of a witness's time.
const DEPENDENCIES: [&str; 8] = [
    "profile.release.package.\"*\".overflow-checks=true",
    "profile.release.package.\"*\".debug-assertions=false",
    "profile.release.package.pasta_curves.overflow-checks=false",
    "profile.release.package.zakura-pasta-curves.overflow-checks=false",
    "profile.release.package.halo2curves.overflow-checks=false",
    "profile.release.package.halo2curves.opt-level=3",
    "profile.release.package.halo2curves-axiom.overflow-checks=false",
    "profile.release.package.halo2curves-axiom.opt-level=3",
];

/// The profile of guests, as cargo's `--config` takes it. What a manifest says of a package by name
/// comes before what is said of all, so the plugins are named too.
pub(crate) fn profile<'a>(plugins: impl IntoIterator<Item = &'a str>, goal: Goal) -> Vec<String> {
    let named = plugins
        .into_iter()
        .map(|name| format!("profile.release.package.\"{name}\""));
    let own = std::iter::once("profile.release".to_owned())
        .chain(named)
        .flat_map(|place| OWN_CODE.map(|setting| format!("{place}.{setting}")));
    let fixed = PROFILE.into_iter().chain(DEPENDENCIES);
    let level = match goal {
        Goal::Speed => "profile.release.opt-level=3",
        Goal::Size | Goal::SeparateCrates => "profile.release.opt-level=\"s\"",
    };
    let small = ALWAYS_SMALL.map(|name| format!("profile.release.package.{name}.opt-level=\"s\""));
    let fixed = fixed.chain([level]).map(str::to_owned);
    fixed.chain(small).chain(own).collect()
}

/// The rustflags of guests, joined as `CARGO_ENCODED_RUSTFLAGS` wants them.
///
/// That variable takes the place of every configuration file's flags, so they are all here:
/// - a guest has no source of randomness by design;
/// - it has [wide arithmetic](crate::wide), if the compiler writes that correctly;
/// - panic messages name the files of packages and of the standard library: the folders these
///   stand in on this machine become fixed names. (The standard library's do only where its
///   sources are installed.) The crate's own files are named relative to its folder anyway.
pub(crate) fn rustflags(folder: &Path) -> Result<String, Error> {
    let version = asked(tool("rustc", folder).arg("-vV"), "rustc")?;
    let commit = line(&version, "commit-hash: ")?;
    let sysroot = asked(tool("rustc", folder).args(["--print", "sysroot"]), "rustc")?;
    let library = Path::new(sysroot.trim()).join("lib/rustlib/src/rust");
    let remapped = |from: &Path, to: &str| format!("--remap-path-prefix={}={to}", from.display());
    let mut flags = vec![
        "--cfg=getrandom_backend=\"unsupported\"".to_owned(),
        remapped(&cargo_home()?, "/cargo"),
        remapped(&library, &format!("/rustc/{commit}")),
    ];
    flags.extend(has_mended_llvm(&version).then(|| WIDE_ARITHMETIC_FLAG.to_owned()));
    Ok(flags.join("\u{1f}"))
}

pub(crate) fn line<'a>(text: &'a str, start: &str) -> Result<&'a str, Error> {
    text.lines()
        .find_map(|line| line.strip_prefix(start))
        .ok_or_else(|| Error::Answer {
            command: "rustc -vV",
            detail: format!("no line starts with `{start}`"),
        })
}

pub(crate) fn cargo_home() -> Result<PathBuf, Error> {
    std::env::var_os("CARGO_HOME")
        .map(PathBuf::from)
        .or_else(|| std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cargo")))
        .ok_or(Error::NoHome)
}

#[cfg(test)]
mod tests {
    //! Tests of the flags that reach the compiler.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{line, rustflags};

    #[test]
    fn flags_name_no_folder_of_this_machine_on_their_right_side() {
        let flags = rustflags(std::path::Path::new(".")).unwrap();
        let remaps: Vec<&str> = flags
            .split('\u{1f}')
            .filter_map(|flag| flag.strip_prefix("--remap-path-prefix="))
            .collect();
        assert_eq!(remaps.len(), 2);
        for remap in remaps {
            let (_, to) = remap.rsplit_once('=').unwrap();
            assert!(to == "/cargo" || to.starts_with("/rustc/"), "{remap}");
        }
    }

    #[test]
    fn a_compiler_that_does_not_say_its_commit_is_an_error() {
        let error = line("rustc 1.0\n", "commit-hash: ").unwrap_err();
        assert!(error.to_string().contains("commit-hash"), "{error}");
    }
}
