//! Runs every test of the workspace, in an order that keeps the processors busy.
//!
//! Tests of whole nodes mostly wait for elections, leases and disks. They run first, and the other
//! tests are compiled meanwhile. Examples are not compiled: clippy checks them.

use std::collections::BTreeSet;
use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::shell;

/// The test programs that leave the processors idle for half of their time or more.
const WAITING: [&str; 9] = [
    "archive",
    "cluster",
    "cluster_smoke",
    "e2e",
    "hostile",
    "monitoring",
    "operators",
    "tiles",
    "traces",
];

/// Runs all test programs with commands from `cargo_test`. A failure does not stop the tests after it.
pub(super) fn run(workspace: &Path, cargo_test: impl Fn() -> Command) -> anyhow::Result<()> {
    let mut metadata = shell::cargo(workspace);
    metadata.args(["metadata", "--no-deps", "--format-version", "1"]);
    let others = other_targets(&serde_json::from_str(&shell::output(&mut metadata)?)?)?;

    shell::step("running the tests that wait, and compiling the others meanwhile");
    let mut waiting = cargo_test();
    waiting.args(WAITING.map(|name| format!("--test={name}")));
    // With this program, syn is built as for the whole workspace. Without it, cargo builds syn with other
    // settings, and then nearly every dependency a second time.
    waiting.arg("--bin=aureole-codegen");
    let mut compile = cargo_test();
    compile.arg("--no-run").args(&others);
    let waiting = run_beside(&mut waiting, &mut with_low_priority(&compile));

    shell::step("running the other tests");
    let others = shell::run(cargo_test().args(&others));
    waiting.and(others)
}

/// The arguments of `cargo test` that select all tests of `cargo metadata`'s output but the waiting
/// ones. Cargo has no flag that leaves a test program out.
fn other_targets(metadata: &Value) -> anyhow::Result<Vec<String>> {
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let targets = packages.flat_map(|package| package["targets"].as_array().into_iter().flatten());
    let mut selected = BTreeSet::new();
    for target in targets.filter(|target| target["test"] == true) {
        let name = target["name"].as_str().context("a target has no name")?;
        match target["kind"][0].as_str() {
            Some("test") if WAITING.contains(&name) => false,
            Some(kind @ ("test" | "bin" | "example" | "bench")) => {
                selected.insert(format!("--{kind}={name}"))
            }
            _ => selected.insert("--lib".to_owned()),
        };
    }
    Ok(selected.into_iter().collect())
}

/// Runs `tests`, and `compile` from the moment that the first test begins.
///
/// If `compile` began earlier it could take cargo's lock of the target folder, and the tests would
/// wait for it. Its errors are left to the command that runs what it compiles.
fn run_beside(tests: &mut Command, compile: &mut Command) -> anyhow::Result<()> {
    let tests = tests.stdout(Stdio::piped()).spawn();
    let mut tests = tests.context("could not start `cargo test`")?;
    let output = tests.stdout.take().context("its output cannot be read")?;
    let mut output = BufReader::new(output);
    // Cargo writes to standard error, so the first bytes here are those of a test program.
    output.fill_buf()?;
    let compile = compile.stderr(Stdio::null()).spawn();
    io::copy(&mut output, &mut io::stdout())?;
    let status = tests.wait()?;
    compile.context("could not start `nice`")?.wait()?;
    ensure!(status.success(), "`cargo test` ended with {status}");
    Ok(())
}

/// The same command, which gets a processor only when no test needs it.
fn with_low_priority(command: &Command) -> Command {
    let mut nice = Command::new("nice");
    nice.args(["-n", "19"]).arg(command.get_program());
    nice.args(command.get_args());
    nice.current_dir(command.get_current_dir().unwrap_or(Path::new(".")));
    for (variable, value) in command.get_envs() {
        match value {
            Some(value) => nice.env(variable, value),
            None => nice.env_remove(variable),
        };
    }
    nice
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use serde_json::json;

    use super::*;

    fn script(text: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", text]);
        command
    }

    #[test]
    fn every_target_with_tests_is_selected_unless_it_is_among_the_waiting_ones() {
        let target = |kind, name, test| json!({"kind": [kind], "name": name, "test": test});
        let metadata = json!({"packages": [
            {"targets": [target("cdylib", "merkle", true), target("test", "tree", true)]},
            {"targets": [
                target("bin", "aureole", true),
                target("test", "cluster", true),
                target("test", "tree", true),
                target("example", "speed", false),
            ]},
        ]});
        let selected = other_targets(&metadata).unwrap();
        assert_eq!(selected, ["--bin=aureole", "--lib", "--test=tree"]);
    }

    #[test]
    fn tests_that_fail_beside_a_compiler_fail_the_run() {
        let compile = || with_low_priority(&script("true"));
        assert!(run_beside(&mut script("exit 101"), &mut compile()).is_err());
        assert!(run_beside(&mut script("true"), &mut compile()).is_ok());
    }
}
