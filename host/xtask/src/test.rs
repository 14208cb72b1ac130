//! `cargo xtask test`: prepares what the tests start (servers, plugins, the node), then runs all
//! tests.

mod all;
mod long;
mod quick;
pub(crate) mod runner;
mod skips;

use std::path::Path;
use std::process::Command;

use aureole_servers::Need;

use crate::{shell, tools};
use runner::Runner;

/// How many tests run at a time, unless the caller's environment says it.
const THREADS: &str = "RUST_TEST_THREADS";

/// With this program, proc-macro2 is built as for the whole workspace. Without it, cargo builds that crate with
/// other settings, and then nearly every dependency a second time.
const SAME_BUILD: &str = "--bin=aureole-codegen";

/// What to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Only what a commit should pass first: format, house rules, the tests that need no node, and
    /// one proof. It reuses the demo's build
    #[arg(long, conflicts_with = "arguments")]
    quick: bool,
    /// Also the long tests, which tests/long.txt lists
    #[arg(long, conflicts_with_all = ["quick", "arguments"])]
    all: bool,
    /// Fail if a test is skipped because this machine lacks a tool or a right
    #[arg(long)]
    no_skips: bool,
    /// Arguments handed to `cargo test`, such as a test's name or `-p PACKAGE`
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Runs all tests, or those that the arguments name.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    if options.quick {
        return quick::run(workspace);
    }
    let runs_all = options.arguments.is_empty();
    let without_long = runs_all && !options.all;
    // Which tools the chosen tests need shows when they run, so the runner installs those.
    let runner = Runner::new(!runs_all, without_long)?;
    // Tools are fetched while the processors compile.
    std::thread::scope(|scope| {
        if runs_all {
            scope.spawn(|| tools::install(&Need::ALL));
        }
        build(workspace)
    })?;
    let cargo_test = || {
        let mut test = shell::cargo(workspace);
        test.arg("test");
        if std::env::var_os(THREADS).is_none() {
            test.env(THREADS, threads());
        }
        if !options.names_a_package() {
            test.args(["--workspace", "--no-fail-fast"]);
        }
        test
    };
    let with_runner = || {
        let mut test = cargo_test();
        test.args(["--config", &runner.setting()]);
        test
    };
    let tested = if runs_all {
        let programs = all::run(workspace, without_long, with_runner);
        // Under a runner, rustdoc would run all examples of a crate in one process.
        programs.and(shell::run(cargo_test().arg("--doc")))
    } else {
        shell::step("running the tests");
        let mut test = with_runner();
        if !options.names_a_package() && options.arguments.iter().any(|word| word == "--test") {
            test.arg(SAME_BUILD);
        }
        shell::run(test.args(&options.arguments))
    };
    if without_long {
        eprintln!("{}", long::NOTE);
    }
    let skipped = skips::conclude(&runner.skips()?, options.no_skips);
    tested.and(skipped)
}

/// Four tests for each processor: most of them wait for elections, leases and disks.
fn threads() -> String {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    processors.saturating_mul(4).to_string()
}

/// Builds what tests start.
fn build(workspace: &Path) -> anyhow::Result<()> {
    shell::step("building the node that the tests start");
    shell::run(shell::cargo(workspace).args(["build", "--workspace", "--bins"]))?;
    // The builder of plugins is one of those programs. `cargo run` would build it again, with other features.
    let builder = std::env::current_exe()?.with_file_name("aureole-build");
    let mut plugins = Command::new(builder);
    plugins.current_dir(workspace);
    shell::run(plugins.args(["first-party", "fixtures"]))
}

/// Builds plugins of this repository: the `first-party` ones into `target/plugins`, the `fixtures` that only
/// tests need beside them, or the components that the program carries (`bundle`).
pub(crate) fn build_plugins(workspace: &Path, which: &[&str]) -> anyhow::Result<()> {
    let mut build = shell::cargo(workspace);
    build.args(["run", "--package", "aureole-build", "--"]);
    shell::run(build.args(which))
}

// === impl Options ===

impl Options {
    fn names_a_package(&self) -> bool {
        let mut arguments = self.arguments.iter();
        arguments.any(|argument| argument == "-p" || argument == "--package")
    }
}
