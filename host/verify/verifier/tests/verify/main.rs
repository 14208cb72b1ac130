//! The verifier as a library, on the test vectors. `tests/tests/kit/liabilities.rs` runs the scripts beside them.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test stops at the first broken fact"
)]

mod batches;
mod bundled;
mod demands;
mod files;
mod key_files;
mod lists;
mod verdicts;

use std::path::{Path, PathBuf};
use std::process::Command;

use aureole_proof_file::ProofFile;

fn path(within_crate: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(within_crate)
}

fn vector(name: &str) -> ProofFile {
    let bytes = std::fs::read(path(&format!("../tests/vectors/{name}.json"))).unwrap();
    ProofFile::read(&bytes).unwrap()
}

/// Whether halo2-axiom takes high degrees in this process. If not, the test runs in one where it does.
fn has_high_degrees() -> bool {
    if std::env::var_os("MAX_DEGREE").is_some() {
        return true;
    }
    let mut again = Command::new(std::env::current_exe().unwrap());
    again.args(["--exact", std::thread::current().name().unwrap()]);
    assert!(again.env("MAX_DEGREE", "129").status().unwrap().success());
    false
}
