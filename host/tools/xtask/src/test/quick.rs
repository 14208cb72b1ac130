//! `cargo xtask test --quick`: the checks before a commit, on top of the demo's build.

use std::path::Path;

use crate::{demo, lint, shell, tidy};

/// The crates whose tests start no node and no server, and compile no prover.
const CRATES: [&str; 6] = ["api", "client", "gateway", "ledger", "receipts", "verbs"];

/// Their test programs, beside their unit tests.
const PROGRAMS: [&str; 6] = ["calls", "client", "http", "ledger", "receipts", "retries"];

pub(super) fn run(workspace: &Path) -> anyhow::Result<()> {
    lint::format(workspace)?;
    shell::step("checking the house rules and the manual's links");
    tidy::run(workspace)?;
    demo::prove_once(workspace)?;
    shell::step("running the tests that need no node");
    let mut test = shell::cargo(workspace);
    test.arg("test").args(demo::PACKAGES);
    test.args(CRATES.map(|name| format!("--package=aureole-{name}")));
    test.args(PROGRAMS.map(|name| format!("--test={name}")));
    shell::run(test.args(["--lib", "--bin=aureole", "--no-fail-fast"]))
}
