//! Ties each committed binary to the sources that it was built from.
//!
//! Building them again takes many minutes, so a normal run of the tests uses them as they are committed. The command
//! that builds one records a digest of it and of its sources, and a test fails when either has changed since.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use sha2::{Digest as _, Sha256};

use crate::{prover, shell, tidy};

/// Each line has a digest, and the arguments of `cargo xtask` that wrote it.
const RECORD: &str = "tests/binaries.txt";

/// The binaries that one command builds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Build {
    command: &'static str,
    /// The folder in which cargo runs.
    workspace: &'static str,
    /// Separated by spaces.
    packages: &'static str,
    target: &'static str,
    /// Whether a file is one of the binaries.
    writes: fn(&str) -> bool,
}

pub(crate) const ZKIR_FILE: &str = "plugins/bundled/zkir.wasm";

pub(crate) const BUNDLE: Build = Build {
    command: "plugins --bundle",
    workspace: ".",
    packages: "aureole-lean-imt aureole-liabilities aureole-member aureole-merkle aureole-preimage \
               aureole-preimage-evm aureole-range",
    target: "wasm32-unknown-unknown",
    writes: |file| file.starts_with("plugins/bundled/") && file != ZKIR_FILE,
};

pub(crate) const ZKIR: Build = Build {
    command: "plugins --zkir",
    workspace: "plugins/zkir",
    packages: "aureole-zkir",
    target: "wasm32-unknown-unknown",
    writes: |file| file == ZKIR_FILE,
};

pub(crate) const VERIFIER: Build = Build {
    command: "verifier",
    workspace: ".",
    packages: "aureole-verify-wasm",
    target: "wasm32-wasip1",
    writes: |file| file == "host/verify/page/web/verifier.bin",
};

pub(crate) const PROVER: Build = Build {
    command: "prover",
    workspace: ".",
    packages: "aureole-prove-wasm",
    target: prover::TARGET,
    // The package has a copy of the plugin `zkir`.
    writes: |file| {
        file.ends_with("/zkir.wasm") || file.starts_with(prover::FOLDER) && file.ends_with(".bin")
    },
};

/// Notes that the binaries of a build were just made from the present sources.
pub(crate) fn record(workspace: &Path, build: Build) -> anyhow::Result<()> {
    let old = fs::read_to_string(workspace.join(RECORD)).unwrap_or_default();
    let mut lines: Vec<&str> = old.lines().collect();
    let new = line(workspace, build)?;
    match lines.iter_mut().find(|line| line.ends_with(build.command)) {
        Some(line) => *line = &new,
        None => lines.push(&new),
    }
    fs::write(workspace.join(RECORD), lines.join("\n") + "\n")
        .with_context(|| format!("could not write {RECORD}"))
}

/// Digests the binaries, the compiler's version, the WIT, the version and features of each dependency, and the sources
/// of our own crates.
fn line(workspace: &Path, build: Build) -> anyhow::Result<String> {
    let mut tree = shell::cargo(&workspace.join(build.workspace));
    // The dependencies of macros and build scripts differ between operating systems, so they are left out.
    tree.args([
        "tree",
        "--locked",
        "--edges=normal,no-proc-macro",
        "--prefix=none",
    ]);
    tree.args(["--format={p} {f}", "--target", build.target]);
    tree.args(
        build
            .packages
            .split(' ')
            .map(|name| format!("--package={name}")),
    );
    tree.args((build.target == prover::TARGET).then_some(prover::MODULES));
    let root = format!("({}/", fs::canonicalize(workspace)?.display());
    let tree = shell::output(&mut tree)?
        .replace(&root, "(./")
        .replace(" (*)", "");
    let packages: BTreeSet<&str> = tree.lines().collect();
    let folders = packages
        .iter()
        .filter_map(|it| it.split_once("(./")?.1.split(')').next());
    let folders: Vec<&str> = folders.collect();

    let mut digest = Sha256::new();
    packages.iter().for_each(|package| digest.update(package));
    let files: BTreeSet<String> = tidy::tracked(workspace)?.into_iter().collect();
    for file in files
        .iter()
        .filter(|it| (build.writes)(it) || is_source(it, &folders))
    {
        let bytes =
            fs::read(workspace.join(file)).with_context(|| format!("could not read {file}"))?;
        digest.update(file);
        digest.update(Sha256::digest(bytes));
    }
    let digits: Vec<String> = digest
        .finalize()
        .iter()
        .map(|it| format!("{it:02x}"))
        .collect();
    Ok(format!("{}  {}", digits.concat(), build.command))
}

/// Whether a file is compiled into the crates of these folders.
fn is_source(file: &str, folders: &[&str]) -> bool {
    let mut own = folders
        .iter()
        .filter_map(|folder| file.strip_prefix(folder));
    let is_test = file.ends_with("/tests.rs") || file.contains("/tests/");
    file == "rust-toolchain.toml"
        || file.ends_with(".wit") && file.starts_with("wit/")
        || !is_test
            && own.any(|it| it.starts_with("/src/") || ["/Cargo.toml", "/build.rs"].contains(&it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_committed_binary_and_none_of_its_sources_has_changed_since_it_was_recorded()
    -> anyhow::Result<()> {
        let workspace = crate::workspace()?;
        let record = fs::read_to_string(workspace.join(RECORD))?;
        for build in [BUNDLE, ZKIR, VERIFIER, PROVER] {
            anyhow::ensure!(
                record.contains(&line(&workspace, build)?),
                "a committed binary or its sources have changed: run `cargo xtask {}`",
                build.command
            );
        }
        Ok(())
    }

    #[test]
    fn a_circuits_source_counts_and_its_tests_and_pages_do_not() {
        let counts = |file| is_source(file, &["plugins/preimage"]);
        assert!(counts("plugins/preimage/src/circuit.rs") && counts("wit/0.2.0/circuit.wit"));
        assert!(
            !counts("plugins/preimage/tests/plugin.rs") && !counts("plugins/preimage/README.md")
        );
        assert!(!counts("plugins/preimage-evm/src/lib.rs"));
    }
}
