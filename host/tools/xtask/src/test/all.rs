//! Runs every test of the workspace, in an order that keeps the processors busy.
//!
//! Tests of whole nodes mostly wait for elections, leases and disks. They run first. With the time that
//! they leave, the other tests are compiled. Then those that only compute are run, and the examples in comments.
//! The programs in `examples/` are not compiled: clippy checks them.

use std::collections::BTreeSet;
use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;

use anyhow::{Context as _, anyhow, ensure};
use serde_json::Value;

use crate::shell;

/// The test programs that start whole nodes or servers, and often leave a processor idle.
const WAITING: [&str; 12] = [
    "archive",
    "cluster",
    "cluster_smoke",
    "e2e",
    "hostile",
    "kit",
    "monitoring",
    "operators",
    "released",
    "runbooks",
    "tiles",
    "traces",
];

/// The test programs that compute for long and have no time limits, so any share of a processor suits them.
const COMPUTING: [&str; 11] = [
    "backend",
    "conformance",
    "kernels",
    "params",
    "patch",
    "prover",
    "random",
    "receipts",
    "registry",
    "sim",
    "simnet",
];

/// The commands of a whole run.
struct Stages {
    waiting: Command,
    /// Compiles the programs of the next two.
    compile: Command,
    others: Command,
    computing: Command,
    examples: Command,
}

/// Runs all test programs with commands from `cargo_test`, and `examples`. A failure does not stop the tests after it.
pub(super) fn run(
    workspace: &Path,
    without_long: bool,
    cargo_test: impl Fn() -> Command,
    examples: &Command,
) -> anyhow::Result<()> {
    let mut others = other_targets(&shell::metadata(workspace, &["--no-deps"])?)?;
    let runs = |name: &str| !(without_long && super::long::has_program(name));
    others.retain(|target| target.strip_prefix("--test=").is_none_or(runs));
    let programs = |names: &[&str]| {
        let mut test = cargo_test();
        test.args(
            names
                .iter()
                .filter(|name| runs(name))
                .map(|name| format!("--test={name}")),
        );
        test
    };
    let (waiting, mut computing) = (programs(&WAITING), programs(&COMPUTING));
    // A node's children have a low priority too, and must not be crowded out.
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    computing.env(super::THREADS, processors.to_string());
    let (mut compile, mut rest) = (programs(&COMPUTING), cargo_test());
    compile.arg("--no-run").args(&others);
    rest.args(&others);
    let stages = Stages {
        waiting,
        compile: with_low_priority(&compile),
        others: rest,
        computing: with_low_priority(&computing),
        examples: with_low_priority(examples),
    };
    stages.run()
}

/// The arguments of `cargo test` that select all tests of `cargo metadata`'s output but the waiting
/// and the computing ones. Cargo has no flag that leaves a test program out.
fn other_targets(metadata: &Value) -> anyhow::Result<Vec<String>> {
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let targets = packages.flat_map(|package| package["targets"].as_array().into_iter().flatten());
    let mut selected = BTreeSet::new();
    for target in targets.filter(|target| target["test"] == true) {
        let name = target["name"].as_str().context("a target has no name")?;
        match target["kind"][0].as_str() {
            Some("test") if WAITING.contains(&name) || COMPUTING.contains(&name) => false,
            Some(kind @ ("test" | "bin" | "example" | "bench")) => {
                selected.insert(format!("--{kind}={name}"))
            }
            _ => selected.insert("--lib".to_owned()),
        };
    }
    Ok(selected.into_iter().collect())
}

impl Stages {
    fn run(mut self) -> anyhow::Result<()> {
        shell::step("running the tests that wait, and compiling the others meanwhile");
        let waiting = self.waiting.stdout(Stdio::piped()).spawn();
        let mut waiting = waiting.context("could not start `cargo test`")?;
        let output = waiting.stdout.take().context("its output cannot be read")?;
        let mut output = BufReader::new(output);
        // Cargo writes to standard error, so the first bytes here are those of a test program. A compiler that
        // began earlier could take cargo's lock of the target folder, and the tests would wait for it.
        output.fill_buf()?;

        let (compiled, is_compiled) = mpsc::channel::<()>();
        std::thread::scope(|scope| {
            let computing = scope.spawn(|| {
                // The compiler's errors are left to the commands that run what it compiles.
                self.compile.stderr(Stdio::null()).status()?;
                drop(compiled);
                io::Result::Ok([self.computing.output()?, self.examples.output()?])
            });
            io::copy(&mut output, &mut io::stdout())?;
            let waiting = waiting.wait()?;
            let _ = is_compiled.recv();
            shell::step("running the other tests");
            let others = self.others.status()?;

            shell::step("waiting for the tests that compute");
            let computing = computing.join().map_err(|_| anyhow!("a thread panicked"))?;
            let computing = computing.context("could not start `nice`")?;
            let mut statuses = vec![waiting, others];
            for output in computing {
                io::copy(&mut &*output.stdout, &mut io::stdout())?;
                io::copy(&mut &*output.stderr, &mut io::stderr())?;
                statuses.push(output.status);
            }
            for status in statuses {
                ensure!(status.success(), "`cargo test` ended with {status}");
            }
            Ok(())
        })
    }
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
    fn every_target_with_tests_is_selected_unless_it_waits_or_computes() {
        let target = |kind, name, test| json!({"kind": [kind], "name": name, "test": test});
        let metadata = json!({"packages": [
            {"targets": [target("cdylib", "merkle", true), target("test", "tree", true)]},
            {"targets": [
                target("bin", "aureole", true),
                target("test", "cluster", true),
                target("test", "sim", true),
                target("test", "tree", true),
                target("example", "speed", false),
            ]},
        ]});
        let selected = other_targets(&metadata).unwrap();
        assert_eq!(selected, ["--bin=aureole", "--lib", "--test=tree"]);
    }

    #[test]
    fn a_failure_in_any_stage_of_tests_fails_the_run() {
        let run = |[waiting, others, computing, examples]: [&str; 4]| {
            let stages = Stages {
                waiting: script(waiting),
                compile: with_low_priority(&script("true")),
                others: script(others),
                computing: with_low_priority(&script(computing)),
                examples: with_low_priority(&script(examples)),
            };
            stages.run()
        };
        assert!(run(["true"; 4]).is_ok());
        for stage in 0..4 {
            let scripts =
                std::array::from_fn(|index| if index == stage { "exit 101" } else { "true" });
            assert!(run(scripts).is_err());
        }
    }
}
