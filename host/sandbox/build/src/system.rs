//! Gives a plugin environment variables, a clock and printing, without any new import.
//!
//! Rust's standard library has these only for WASI. So a plugin with `system = true` is compiled for that target,
//! together with the crate `system/guest.rs`, which answers WASI's calls. Then `link` turns those imports into calls
//! within the module.

// Declared only for rustfmt.
#[cfg(false)]
mod guest;
mod link;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use sha2::{Digest as _, Sha256};

pub(crate) use self::link::link;
use crate::cargo::{asked, tool};
use crate::error::Error;
use crate::files;

pub(crate) const TARGET: &str = "wasm32-wasip1";

const GUEST: &str = include_str!("system/guest.rs");
const LINKER: &str = include_str!("system/linker.sh");

/// The environment variables that each call of a plugin begins with.
pub(crate) type Variables = BTreeMap<String, String>;

/// Compiles the crate into the target folder, which the caller has locked, with the toolchain of the folder `plugin`.
/// Returns the value of `AUREOLE_SYSTEM`, which `plugin-flags.sh` reads.
pub(crate) fn compile(
    plugin: &Path,
    target_dir: &Path,
    rustflags: &str,
    variables: &Variables,
) -> Result<PathBuf, Error> {
    let folder = files::script(&target_dir.join("system/linker"), LINKER)?.with_file_name("");
    let source = folder.join("guest.rs");
    files::update(&source, GUEST)?;
    let variables = variables
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    // The last byte also keeps the file from being empty, and so from being left out.
    files::update(
        &folder.join("variables"),
        &(Vec::from_iter(variables).join("\0") + "\0"),
    )?;
    let mut rustc = tool("rustc", plugin);
    rustc
        .arg(source)
        .args([
            "--crate-name=aureole_system",
            "--crate-type=rlib",
            "--edition=2024",
        ])
        .args(["-Copt-level=s", "-Ccodegen-units=1", "--target", TARGET])
        .args(rustflags.split('\u{1f}'))
        .arg(format!("--remap-path-prefix={}=/system", folder.display()))
        .arg("--out-dir")
        .arg(&folder);
    asked(&mut rustc, "rustc")?;
    Ok(folder)
}

/// Changes whenever plugins must be linked again. Cargo does not know of this crate.
pub(crate) fn fingerprint(variables: &Variables) -> String {
    hex::encode(Sha256::digest(format!("{GUEST}{LINKER}{variables:?}")))
}
