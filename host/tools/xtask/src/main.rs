//! `cargo xtask`: developer commands beyond plain cargo.
//!
//! Each command installs or builds what it needs, shows its steps, and explains its errors.

#![allow(
    clippy::print_stdout,
    reason = "what a verb finds is this program's output"
)]

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Parser, Subcommand};

mod bench;
mod chaos;
mod demo;
mod deploy_check;
mod lint;
mod modules;
mod package;
mod prover;
mod ptx;
mod release;
mod schemathesis;
mod shell;
mod test;
mod tidy;
mod times;
mod tools;
mod verifier;
mod wasm;

/// Developer tasks of Aureole.
#[derive(Debug, Parser)]
#[command(
    name = "cargo xtask",
    bin_name = "cargo xtask",
    arg_required_else_help = true
)]
struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Build a node, start it, make a proof and verify it
    Demo(demo::Options),
    /// Test the main path, or run other suites of tests/suites.toml
    Test(test::Options),
    /// Check format, lints and types of all languages, and the house rules
    Lint(lint::Options),
    /// Run one test program for cargo
    #[command(hide = true)]
    RunTestProgram(test::runner::Options),
    /// Run benchmarks; each ends with one line of JSON
    Bench(bench::Options),
    /// Test a real cluster with random faults, and check that it loses nothing
    Chaos(chaos::Options),
    /// Test a running node against its OpenAPI document with generated requests
    Schemathesis(schemathesis::Options),
    /// Check deployments/: validate the files, run them as processes and, if docker is available,
    /// as containers
    DeployCheck(deploy_check::Options),
    /// Build the packages: a tarball, a .deb and a Python wheel, with checksums
    Package(package::Options),
    /// Build the first-party plugins and the tests' plugins into target/plugins
    Plugins,
    /// Build the WebAssembly of the program and of the npm packages into target/modules
    Modules {
        /// Only these parts [default: all]
        parts: Vec<modules::Part>,
    },
    /// Renew the committed WebAssembly, pack all that users install into target/dist, and try it
    Release(release::Options),
    /// Generate the protobuf code and the SDK's bindings
    Codegen {
        /// Only check whether the committed code is up to date
        #[arg(long)]
        check: bool,
    },
    /// Check the project's own rules: file headers, file sizes, the top level, dependencies between
    /// crates, links between pages
    Tidy,
}

fn main() -> ExitCode {
    match run(&Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &Arguments) -> anyhow::Result<()> {
    match &arguments.verb {
        // Cargo starts it with the variables of the tested package, which do not lead to the workspace.
        Verb::RunTestProgram(options) => test::runner::run(options),
        Verb::Lint(options) => lint::run(&workspace()?, options),
        Verb::Demo(options) => demo::run(&workspace()?, options),
        Verb::Test(options) => test::run(&workspace()?, options),
        Verb::Bench(options) => bench::run(&workspace()?, options),
        Verb::Chaos(options) => chaos::run(&workspace()?, options),
        Verb::Schemathesis(options) => schemathesis::run(&workspace()?, options),
        Verb::DeployCheck(options) => deploy_check::run(&workspace()?, options),
        Verb::Package(options) => package::run(&workspace()?, options),
        Verb::Plugins => test::build_plugins(&workspace()?, &["first-party", "fixtures"]),
        Verb::Modules { parts } => {
            let folder = modules::build(&workspace()?, parts)?;
            println!(
                "builds and tests take them with {}={}",
                modules::VARIABLE,
                folder.display()
            );
            Ok(())
        }
        Verb::Release(options) => release::run(&workspace()?, options),
        Verb::Codegen { check } => {
            let mut write = shell::cargo(&workspace()?);
            write.args(["run", "--package", "aureole-codegen", "--"]);
            if *check {
                write.arg("--check");
            }
            shell::run(&mut write)
        }
        Verb::Tidy => tidy::run(&workspace()?),
    }
}

/// The workspace in which cargo runs this task. Without cargo, it is the one that the binary was
/// built from. Checkouts may share a target folder, so the compiled-in path can name another
/// checkout.
fn workspace() -> anyhow::Result<PathBuf> {
    let manifest = std::env::var_os("CARGO_MANIFEST_DIR")
        .map_or_else(|| PathBuf::from(env!("CARGO_MANIFEST_DIR")), PathBuf::from);
    let root = manifest
        .ancestors()
        .nth(3)
        .context("host/tools/xtask must be three levels below the workspace")?;
    anyhow::ensure!(
        root.join("Cargo.lock").is_file(),
        "{} is no longer the workspace: run `cargo xtask` inside the checkout",
        root.display()
    );
    Ok(root.to_owned())
}
