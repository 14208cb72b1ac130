//! Lets plugins depend on crates that ask for halo2's default features.
//!
//! halo2 refuses to compile for WebAssembly with `multicore`, and cargo cannot turn a dependency's feature off. So it
//! starts rustc through a script that leaves this one out. The feature only chooses how halo2 proves, and a plugin
//! never proves. `batch` brings getrandom 0.2, which compiles only with the feature `custom`; the script adds that.

use std::path::{Path, PathBuf};

use crate::error::Error;
use crate::files;

/// Cargo passes rustc and its arguments, among them the pair `--cfg feature="multicore"`. It takes only one wrapper,
/// so the script begins with the flags that cargo cannot pass.
const SCRIPT: &str = concat!(
    include_str!("plugin-flags.sh"),
    include_str!("without-threads.sh")
);

/// Writes the script into the target folder, which the caller has locked. Returns the value for `RUSTC_WRAPPER`.
pub(crate) fn wrapper(target_dir: &Path) -> Result<PathBuf, Error> {
    files::script(&target_dir.join("rustc-without-threads"), SCRIPT)
}
