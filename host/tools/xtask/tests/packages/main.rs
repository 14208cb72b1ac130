//! The installable packages: each is made from this build's binary, installed into an empty
//! location, and makes a proof there.

#[cfg(target_os = "linux")]
mod debian;
mod python;
mod tarball;

use std::ffi::OsStr;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::OnceLock;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use serde_json::Value;

/// The checkout that the packages are made from.
const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../..");

/// The request that the README shows.
const REQUEST: &str = r#"{"leaves":["0x1234567890abcdef1234567890abcdef1234567890abcdef1234567890abcdef","0xfedcba0987654321fedcba0987654321fedcba0987654321fedcba0987654321"],"leaf_index":0}"#;

/// A file of the target folder that `cargo xtask test` has built.
fn built(file: &str) -> anyhow::Result<PathBuf> {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name(file);
    ensure!(
        path.is_file(),
        "{} is not there: run `cargo xtask test`, which builds it",
        path.display()
    );
    Ok(path)
}

/// The folder with all packages, which the first test that asks has `cargo xtask package` make.
fn packages() -> anyhow::Result<&'static Path> {
    static MADE: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    Need::Python.require()?;
    let made = MADE.get_or_init(|| make().map_err(|error| format!("{error:#}")));
    let made = made.as_ref().map_err(|error| anyhow::anyhow!("{error}"))?;
    Ok(made)
}

fn make() -> anyhow::Result<PathBuf> {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("packages");
    if out.exists() {
        std::fs::remove_dir_all(&out)?;
    }
    let mut package = Command::new(env!("CARGO_BIN_EXE_aureole-xtask"));
    package.arg("package").arg("--binary");
    package.arg(built("debug/aureole")?).arg("--out").arg(&out);
    said(&mut package)?;
    Ok(out)
}

/// The one package whose name ends so.
fn package(ending: &str) -> anyhow::Result<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(packages()?)? {
        let path = entry?.path();
        if path.to_string_lossy().ends_with(ending) {
            found.push(path);
        }
    }
    ensure!(
        found.len() == 1,
        "not one package ends with {ending}: {found:?}"
    );
    found.pop().context("no package")
}

/// Runs a command and returns what it printed; a failure has all that it said.
fn said(command: &mut Command) -> anyhow::Result<String> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("{command:?} does not start"))?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    ensure!(
        output.status.success(),
        "{command:?} ended with {}\n{stdout}\n{}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(stdout)
}

/// A program that was installed, run in a folder with nothing of this checkout or of the test's environment.
fn installed(program: impl AsRef<OsStr>, folder: &Path) -> Command {
    let mut command = Command::new(program);
    command
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("HOME", folder)
        .current_dir(folder);
    command
}

/// `aureole dev` of an installed program. Dropped, it is killed.
struct Dev {
    process: Child,
    /// Kept open: a node whose reader has gone ends.
    output: BufReader<ChildStdout>,
    url: String,
}

// === impl Dev ===

impl Dev {
    /// Starts it with its data in a folder, and waits until it is ready.
    fn start(program: &Path, folder: &Path) -> anyhow::Result<Self> {
        let mut dev = installed(program, folder);
        dev.args(["dev", "--listen", "127.0.0.1:0", "--output", "json"])
            .args(["--log", "warn"])
            .stdin(Stdio::null())
            .stdout(Stdio::piped());
        let mut process = dev.spawn().context("the program does not start")?;
        let stdout = process.stdout.take().context("its output is not ours")?;
        let mut node = Self {
            process,
            output: BufReader::new(stdout),
            url: String::new(),
        };
        let mut line = String::new();
        node.output.read_line(&mut line)?;
        let ready: Value =
            serde_json::from_str(&line).context("the node ended before it was ready")?;
        node.url = ready["url"].as_str().context("no address")?.to_owned();
        Ok(node)
    }
}

impl Drop for Dev {
    fn drop(&mut self) {
        // It may be gone already, which is as good.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
