//! `cargo xtask test`: prepares what the tests start (servers, plugins, the node), then runs all
//! tests.

mod all;

use std::path::Path;
use std::process::Command;

use crate::{browser, schemathesis, servers, shell};

/// How many tests run at a time, unless the caller's environment says it.
const THREADS: &str = "RUST_TEST_THREADS";

/// What to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Arguments handed to `cargo test`, such as a test's name or `-p PACKAGE`
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Runs all tests, or those that the arguments name.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    servers::make_ready();
    // Tools are fetched while the processors compile.
    let (built, tools) = std::thread::scope(|scope| {
        let tools = scope.spawn(|| {
            (
                schemathesis::make_ready(workspace),
                browser::make_ready(workspace),
            )
        });
        (build(workspace), tools.join())
    });
    built?;
    let (schemathesis, browser) =
        tools.map_err(|_| anyhow::anyhow!("installing the tools for tests panicked"))?;
    let schemathesis = schemathesis.unwrap_or_else(|error| {
        eprintln!("{error:#}; skipping the test of the OpenAPI document");
        "none".into()
    });
    let browser = browser
        .inspect_err(|error| eprintln!("{error:#}; skipping the test of the console"))
        .ok();
    let cargo_test = || {
        let mut test = shell::cargo(workspace);
        test.arg("test").env(schemathesis::VARIABLE, &schemathesis);
        if std::env::var_os(THREADS).is_none() {
            test.env(THREADS, threads());
        }
        match &browser {
            Some(browser) => test
                .env(browser::BROWSER, &browser.program)
                .env(browser::TOOLS, &browser.tools),
            None => test.env(browser::BROWSER, browser::NONE),
        };
        if !options.names_a_package() {
            test.args(["--workspace", "--no-fail-fast"]);
        }
        test
    };
    if options.arguments.is_empty() {
        return all::run(workspace, cargo_test);
    }
    shell::step("running the tests");
    shell::run(cargo_test().args(&options.arguments))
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
