//! Lets plugins depend on halo2-base and halo2-ecc.
//!
//! Those crates always turn on the feature `multicore` of halo2-axiom, which refuses to compile for WebAssembly with
//! it. Cargo cannot turn a feature off. So it starts rustc through a script that leaves this one out. The feature
//! only chooses how halo2-axiom proves, and a plugin never proves.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use crate::error::Error;

/// Cargo passes rustc and its arguments, among them the pair `--cfg feature="multicore"`.
const SCRIPT: &str = include_str!("without-threads.sh");

/// Writes the script into the target folder, which the caller has locked. Returns the value for `RUSTC_WRAPPER`.
pub(crate) fn wrapper(target_dir: &Path) -> Result<PathBuf, Error> {
    let path = target_dir.join("rustc-without-threads");
    let write = || {
        if !fs::read(&path).is_ok_and(|script| script == SCRIPT.as_bytes()) {
            fs::write(&path, SCRIPT)?;
        }
        fs::set_permissions(&path, Permissions::from_mode(0o755))?;
        std::path::absolute(&path)
    };
    write().map_err(|source| Error::File {
        path: path.clone(),
        done: "written",
        source,
    })
}
