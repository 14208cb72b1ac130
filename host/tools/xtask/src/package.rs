//! `cargo xtask package`: builds a tarball, a `.deb` and a Python wheel with the program and the
//! client, with checksums. All have the same stripped binary.
//!
//! The binary must run on this machine, because it writes its own man pages and completions.
//! Only `cargo xtask release` packs the [`chart`], the [`crates`] and the [`npm`] packages.

pub(crate) mod chart;
pub(crate) mod crates;
mod deb;
pub(crate) mod licences;
pub(crate) mod npm;
mod page;
mod program;
mod tarball;
mod wheel;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use self::program::{Program, System};
use crate::shell;

/// What time the files of packages have, so that the same binary gives the same packages.
const EPOCH: &str = "SOURCE_DATE_EPOCH";

/// The version of the sources, and so of every package.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Our own licence is one of these, as the user chooses.
const OWN_LICENCES: [&str; 2] = ["LICENSE-APACHE", "LICENSE-MIT"];

/// The file that lists the packages' digests.
pub(crate) const CHECKSUMS: &str = "SHA256SUMS";

/// What is packaged, and where it goes.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// The program to package [default: target/release/aureole, which is built first]
    #[arg(long, value_name = "FILE")]
    pub(crate) binary: Option<PathBuf>,
    /// Folder for the packages [default: target/package]
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// The repository's page on GitHub, to which the wheel links
    #[arg(long, value_name = "URL")]
    pub(crate) repository: Option<String>,
    /// Also keeps the wheel without the program. It is for all systems, so a release packs it only once.
    #[arg(skip)]
    pub(crate) has_pure_wheel: bool,
}

/// Builds the packages that this system can install.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let binary = match &options.binary {
        Some(binary) => binary.clone(),
        None => release(workspace)?,
    };
    let out = options
        .out
        .clone()
        .unwrap_or_else(|| workspace.join("target/package"));
    fs::create_dir_all(&out).with_context(|| format!("could not create {}", out.display()))?;
    let out = out.canonicalize()?;
    let work = tempfile::tempdir_in(workspace.join("target"))?;
    let program = Program::prepare(workspace, &binary, work.path())?;
    let epoch = epoch(workspace);
    let staging = Staging {
        workspace,
        program: &program,
        work: work.path(),
        out: &out,
        epoch: &epoch,
    };
    let mut packages = vec![tarball::build(&staging)?];
    packages.extend(wheel::build(&staging, options)?);
    match program.system {
        System::Linux { glibc } if shell::on_path("dpkg-deb") => {
            packages.push(deb::build(&staging, glibc)?);
        }
        System::Linux { .. } => eprintln!("no .deb: this system has no dpkg-deb"),
        System::MacOs { .. } => {}
    }
    write_checksums(&out, packages)
}

/// What every package is made of.
struct Staging<'a> {
    workspace: &'a Path,
    program: &'a Program,
    /// A folder for what is under way; it goes afterwards.
    work: &'a Path,
    out: &'a Path,
    epoch: &'a str,
}

// === impl Staging ===

impl Staging<'_> {
    /// Runs a command with its output shown, at the time that the packages have.
    fn run(&self, command: &mut Command) -> anyhow::Result<()> {
        shell::run(command.env(EPOCH, self.epoch))
    }

    /// Reads a file of the repository.
    fn read(&self, file: &str) -> anyhow::Result<String> {
        fs::read_to_string(self.workspace.join(file))
            .with_context(|| format!("could not read {file}"))
    }
}

/// Writes and prints the SHA-256 of each file, as `sha256sum --check` reads them.
pub(crate) fn write_checksums(folder: &Path, mut files: Vec<String>) -> anyhow::Result<()> {
    files.sort();
    let mut command = match cfg!(target_os = "macos") {
        true => Command::new("shasum"),
        false => Command::new("sha256sum"),
    };
    if cfg!(target_os = "macos") {
        command.args(["-a", "256"]);
    }
    let sums = shell::output(command.args(files).current_dir(folder))?;
    fs::write(folder.join(CHECKSUMS), &sums)?;
    shell::step(&format!("in {}", folder.display()));
    print!("{sums}");
    Ok(())
}

/// Unpacks a compressed tar file into a folder.
fn unpack(file: &Path, folder: &Path) -> anyhow::Result<()> {
    let mut tar = Command::new("tar");
    shell::run(tar.arg("-xzf").arg(file).arg("-C").arg(folder))
}

/// Copies a file, or a folder with all that is in it, and makes the folders above it.
fn put(from: &Path, to: &Path) -> anyhow::Result<()> {
    if from.is_dir() {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            put(&entry.path(), &to.join(entry.file_name()))?;
        }
        return Ok(());
    }
    let failed = || format!("could not copy {} to {}", from.display(), to.display());
    let folder = to.parent().with_context(failed)?;
    fs::create_dir_all(folder).with_context(failed)?;
    fs::copy(from, to).with_context(failed)?;
    Ok(())
}

/// Replaces texts, each of which must be there.
fn filled(template: &str, changes: &[(&str, &str)]) -> anyhow::Result<String> {
    let mut text = template.to_owned();
    for (from, to) in changes {
        ensure!(
            text.contains(from),
            "a source of the package no longer contains `{from}`"
        );
        text = text.replace(from, to);
    }
    Ok(text)
}

/// Gives all files below a folder the modes of installed ones, whatever those of the checkout are.
fn readable(folder: &Path) -> anyhow::Result<()> {
    shell::run(
        Command::new("chmod")
            .args(["-R", "u=rwX,go=rX"])
            .arg(folder),
    )
}

fn release(workspace: &Path) -> anyhow::Result<PathBuf> {
    shell::step("building the program (takes half an hour the first time, with two cores)");
    shell::run(shell::cargo(workspace).args([
        "build",
        "--locked",
        "--release",
        "-p",
        "aureole-cli",
    ]))?;
    Ok(workspace.join("target/release/aureole"))
}

/// The time that the environment names, else that of the commit, else the first that a zip file can have.
fn epoch(workspace: &Path) -> String {
    std::env::var(EPOCH).unwrap_or_else(|_| {
        let mut git = Command::new("git");
        git.args(["log", "-1", "--format=%ct"])
            .current_dir(workspace);
        let time = shell::output(&mut git).unwrap_or_else(|_| "315532800".to_owned());
        time.trim().to_owned()
    })
}
