//! `cargo xtask lint`: the formatters' checks, linters and type checkers of all languages.

use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use crate::{shell, tidy, tools};

const PYPI: [&str; 2] = ["ruff==0.17.9", "mypy==2.5.0"];

/// The linters, then the packages whose types the scripts use.
const NPM: [&str; 5] = [
    "@biomejs/biome@2.6.13",
    tools::TYPESCRIPT,
    "@types/node@26.6.13",
    tools::SOLC,
    tools::VIEM,
];

/// The scripts outside the clients that the linters leave out, one a line.
const UNLINTED: &str = ".ci/unlinted.txt";

/// The clients, whose own configuration files say what is checked.
const CLIENTS: &str = "host/client";

const DENY: [&str; 3] = ["--", "--deny", "warnings"];

/// The crates that users compile or run but the workspace leaves out, each with its arguments for clippy. The crates in
/// `host/prove/patch` have the sources of the libraries, so they need no run of their own.
const OUTSIDE: [(&str, &[&str]); 2] = [
    ("host/prove/halo2-0.3/Cargo.toml", &["--all-targets"]),
    // The setting replaces the build script of blst, which needs a C compiler for WebAssembly.
    (
        "plugins/zkir/Cargo.toml",
        &[
            "--target=wasm32-unknown-unknown",
            "--config=target.wasm32-unknown-unknown.blst.rustc-link-lib=[]",
        ],
    ),
];

/// Which lints to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Only these parts [default: text, clippy and outside]
    #[arg(conflicts_with_all = ["no_clippy", "all"])]
    parts: Vec<Part>,
    /// Leave out clippy, the only lint that takes minutes
    #[arg(long)]
    no_clippy: bool,
    /// Also check that every crate and test compiles for a Mac, which takes minutes more
    #[arg(long, conflicts_with = "no_clippy")]
    all: bool,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Part {
    /// Format, house rules, links, Python and JavaScript
    Text,
    /// Clippy for the workspace
    Clippy,
    /// Clippy for the crates outside the workspace
    Outside,
    /// Check that every crate and test compiles for a Mac
    Macos,
    /// Write the manual to target/book
    Book,
    /// Assemble the kernels for GPUs with NVIDIA's tools, which come from conda-forge
    Ptx,
}

/// Runs the lints, the fast ones first.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let parts: &[Part] = match &options.parts[..] {
        [] if options.no_clippy => &[Part::Text],
        [] if options.all => &[Part::Text, Part::Clippy, Part::Outside, Part::Macos],
        [] => &[Part::Text, Part::Clippy, Part::Outside],
        parts => parts,
    };
    parts.iter().try_for_each(|part| match part {
        Part::Text => text(workspace),
        Part::Clippy => clippy(workspace),
        Part::Outside => outside(workspace),
        Part::Macos => for_macos(workspace),
        Part::Book => book(workspace),
        Part::Ptx => crate::ptx::check(workspace),
    })
}

fn text(workspace: &Path) -> anyhow::Result<()> {
    format(workspace)?;
    shell::step("checking the house rules and the manual's links");
    tidy::run(workspace)?;
    let unlinted = std::fs::read_to_string(workspace.join(UNLINTED))?;
    let mut files = tidy::tracked(workspace)?;
    files.retain(|file| workspace.join(file).is_file());
    python(workspace, &scripts(&files, &unlinted, &["py"]))?;
    let endings = ["js", "mjs", "cjs", "ts", "mts"];
    let all = scripts(&files, "", &endings);
    javascript(workspace, &scripts(&files, &unlinted, &endings), &all)
}

fn clippy(workspace: &Path) -> anyhow::Result<()> {
    shell::step("linting Rust");
    let mut clippy = shell::cargo(workspace);
    clippy.args([
        "clippy",
        "--workspace",
        "--all-targets",
        crate::test::PROGRAMS,
        crate::prover::MODULES,
    ]);
    shell::run(clippy.args(DENY))
}

fn outside(workspace: &Path) -> anyhow::Result<()> {
    shell::step("linting the Rust outside the workspace");
    tools::rust_target(workspace, "wasm32-unknown-unknown")?;
    for (manifest, arguments) in OUTSIDE {
        let mut clippy = shell::cargo(workspace);
        clippy.args(["clippy", "--locked", "--target-dir=target"]);
        clippy.args(["--manifest-path", manifest]);
        shell::run(clippy.args(arguments).args(DENY))?;
    }
    Ok(())
}

fn book(workspace: &Path) -> anyhow::Result<()> {
    shell::step("writing the manual as a book");
    let folder = workspace.join("target/tools/mdbook");
    let mut program = folder.join("bin/mdbook");
    if shell::on_path("mdbook") {
        program = "mdbook".into();
    } else if !program.is_file() {
        tools::conda(&folder, &["mdbook"])
            .context("mdBook is missing: run `cargo install --locked mdbook`")?;
    }
    shell::run(shell::command(program, workspace).args(["build", "docs"]))
}

/// Nothing is linked, so build scripts get compilers that do nothing, and need no SDK of Apple's.
fn for_macos(workspace: &Path) -> anyhow::Result<()> {
    const TARGET: &str = "aarch64-apple-darwin";
    shell::step("checking Rust for macOS");
    tools::rust_target(workspace, TARGET)?;
    let mut check = shell::cargo(workspace);
    check.envs(["CC", "CXX", "AR"].map(|tool| (format!("{tool}_{TARGET}"), "true")));
    shell::run(check.args(["check", "--workspace", "--all-targets", "--target", TARGET]))
}

pub(crate) fn format(workspace: &Path) -> anyhow::Result<()> {
    shell::step("checking Rust's format");
    for (manifest, _) in OUTSIDE {
        shell::run(shell::cargo(workspace).args(["fmt", "--check", "--manifest-path", manifest]))?;
    }
    shell::run(shell::cargo(workspace).args(["fmt", "--all", "--check"]))
}

fn python(workspace: &Path, scripts: &[&str]) -> anyhow::Result<()> {
    shell::step("linting Python");
    let folder = workspace.join("target/tools/python-lints");
    tools::pip(&folder, &PYPI)?;
    let run = |line, files| tool(workspace, &folder.join("bin"), line, files);
    let all = [&[CLIENTS], scripts].concat();
    run("ruff check --no-cache", &all)?;
    run("ruff format --no-cache --check", &all)?;
    run("mypy --config-file host/client/mypy.ini", &[])?;
    if !scripts.is_empty() {
        run("mypy --strict --cache-dir target/mypy", scripts)?;
    }
    Ok(())
}

/// `importable` also has the unlinted scripts.
fn javascript(workspace: &Path, scripts: &[&str], importable: &[&str]) -> anyhow::Result<()> {
    shell::step("linting JavaScript and TypeScript");
    let folder = workspace.join("target/tools/javascript-lints");
    tools::npm(&folder, &NPM)?;
    let programs = folder.join("node_modules/.bin");
    let client = workspace.join(CLIENTS).join("typescript");
    tool(&client, &programs, "biome ci --error-on-warnings .", &[])?;
    tool(&client, &programs, "tsc --project .", &[])?;
    if !scripts.is_empty() {
        tool(
            workspace,
            &programs,
            "biome lint --error-on-warnings",
            scripts,
        )?;
        // tsc looks for packages above each file, so it gets copies beside them.
        for script in importable {
            let copy = folder.join(script);
            std::fs::create_dir_all(copy.parent().unwrap_or(&folder))?;
            std::fs::copy(workspace.join(script), copy)?;
        }
        let tsc = "tsc --noEmit --allowJs --strict --skipLibCheck --module preserve --target esnext --types node";
        tool(&folder, &programs, tsc, scripts)?;
    }
    Ok(())
}

/// Runs a line in a folder, with files as further arguments. Its first word is in `programs`.
fn tool(folder: &Path, programs: &Path, line: &str, files: &[&str]) -> anyhow::Result<()> {
    let mut words = line.split(' ');
    let mut command = Command::new(programs.join(words.next().unwrap_or_default()));
    shell::run(command.args(words).args(files).current_dir(folder))
}

/// The files with one of these endings that are neither the clients' nor listed as unlinted.
fn scripts<'a>(files: &'a [String], unlinted: &str, endings: &[&str]) -> Vec<&'a str> {
    let files = files.iter().map(String::as_str);
    files
        .filter(|file| endings.contains(&file.rsplit('.').next().unwrap_or_default()))
        .filter(|file| !Path::new(file).starts_with(CLIENTS))
        .filter(|file| !unlinted.lines().any(|line| line == *file))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::scripts;

    #[test]
    fn a_new_script_is_linted_also_beside_an_unlinted_one() {
        let files = ["a/old.py", "a/new.py", "a/new.rs", "host/client/b.py"].map(String::from);
        assert_eq!(scripts(&files, "a/old.py\n", &["py"]), ["a/new.py"]);
    }
}
