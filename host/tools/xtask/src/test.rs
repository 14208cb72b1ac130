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

use crate::{modules, shell, tools};
use runner::Runner;

/// How many tests run at a time, unless the caller's environment says it.
const THREADS: &str = "RUST_TEST_THREADS";

/// What only the long tests need.
const FOR_LONG: [Need; 6] = [
    Need::Arm,
    Need::Container,
    Need::Generator,
    Need::Go,
    Need::Schemathesis,
    Need::WebKit,
];

/// Makes cargo build the benches of `tests/bench/node` and the programs of `tests/src/bin`, which no test starts.
pub(crate) const PROGRAMS: &str = "--features=aureole-tests/programs";

/// What to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Only what a commit should pass first: format, house rules, the tests that need no node, and
    /// one proof. It reuses the demo's build
    #[arg(long, conflicts_with = "arguments")]
    quick: bool,
    /// Also the long tests, which tests/long.txt lists, and with all WebAssembly built from its sources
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
    aureole_servers::raise_open_file_limit();
    if options.quick {
        return quick::run(workspace);
    }
    let runs_all = options.arguments.is_empty();
    let without_long = runs_all && !options.all;
    // Which tools the chosen tests need shows when they run, so the runner installs those.
    let runner = Runner::new(!runs_all, without_long)?;
    let fresh = options
        .all
        .then(|| modules::build(workspace, &[]))
        .transpose()?;
    let fresh = fresh.as_deref().map(|folder| (modules::VARIABLE, folder));
    // Tools are fetched while the processors compile.
    std::thread::scope(|scope| {
        if runs_all {
            let mut needs = Need::ALL.to_vec();
            needs.retain(|need| !(without_long && FOR_LONG.contains(need)));
            scope.spawn(move || tools::install(&needs));
        }
        build(workspace, without_long, fresh)
    })?;
    let cargo_test = || {
        let mut test = shell::cargo(workspace);
        test.arg("test").envs(fresh);
        if std::env::var_os(THREADS).is_none() {
            test.env(THREADS, threads());
        }
        if without_long {
            test.env("AUREOLE_SIM_FEW", "1");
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
        // Under a runner, rustdoc would run all examples of a crate in one process.
        let mut examples = cargo_test();
        all::run(workspace, without_long, with_runner, examples.arg("--doc"))
    } else {
        shell::step("running the tests");
        shell::run(with_runner().args(&options.arguments))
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

/// Builds what tests start. The node and the plugins are built side by side, because each build has stretches
/// in which it uses one processor.
fn build(workspace: &Path, without_long: bool, fresh: Option<(&str, &Path)>) -> anyhow::Result<()> {
    shell::step("building the node and the plugins that the tests start");
    let cargo_build = |which: &str| {
        let mut cargo = shell::cargo(workspace);
        shell::run(cargo.envs(fresh).args(["build", "--workspace", which]))
    };
    let mut plugins = Command::new(std::env::current_exe()?.with_file_name("aureole-build"));
    plugins.current_dir(workspace);
    // `cargo run` would build it with other features.
    cargo_build("--bin=aureole-build")?;
    // The tests must upload the same first-party plugins that the program contains.
    plugins.envs(fresh);
    let which = if without_long { "short" } else { "long" };
    shell::run_beside(plugins.arg(which), || cargo_build("--bins"))
}

/// Builds plugins of this repository: the `first-party` ones into `target/plugins`, and the `fixtures` that only
/// tests need beside them.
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
