//! Runs other programs, shows their commands and times, and names the command in errors.

use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, anyhow, bail};

use crate::times::{self, Times};

/// The cargo that runs this task, in the workspace.
pub(crate) fn cargo(workspace: &Path) -> Command {
    command(cargo_program(), workspace)
}

pub(crate) fn cargo_program() -> OsString {
    std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

/// A program that runs in the workspace, and may start cargo.
pub(crate) fn command(program: impl AsRef<OsStr>, workspace: &Path) -> Command {
    let mut command = Command::new(program);
    command.current_dir(workspace);
    // What cargo says of this very process must not leak into the builds it starts: there are build
    // scripts that look at it, and everything above them would be built anew.
    for (variable, _) in std::env::vars_os() {
        let name = variable.to_string_lossy();
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            command.env_remove(variable);
        }
    }
    command
}

/// What `cargo metadata` says of the workspace, with these further flags.
pub(crate) fn metadata(workspace: &Path, flags: &[&str]) -> anyhow::Result<serde_json::Value> {
    let mut cargo = cargo(workspace);
    let json = output(cargo.args(["metadata", "--format-version=1"]).args(flags))?;
    Ok(serde_json::from_str(&json)?)
}

/// Prints a heading for what comes next.
pub(crate) fn step(what: &str) {
    eprintln!("\n==> {what}");
}

/// Runs commands side by side, and fails unless all succeed.
pub(crate) fn run_all(mut commands: impl Iterator<Item = Command>) -> anyhow::Result<()> {
    match commands.next() {
        Some(mut first) => run_beside(&mut first, || run_all(commands)),
        None => Ok(()),
    }
}

/// Runs a command with its output shown, and fails unless it succeeds.
pub(crate) fn run(command: &mut Command) -> anyhow::Result<()> {
    run_timed(command).map(drop)
}

/// As [`run`], and returns the times. Those of a second or more are shown.
pub(crate) fn run_timed(command: &mut Command) -> anyhow::Result<Times> {
    let (shown, begun) = (shown(command), Instant::now());
    eprintln!("    {shown}");
    let child = command.spawn();
    let child = child.with_context(|| format!("could not start `{shown}`"))?;
    let (status, times) = times::wait(&child, begun)?;
    if times.clock.as_secs() > 0 {
        eprintln!("{times}  {shown:.160}");
    }
    if !status.success() {
        bail!("`{shown}` ended with {status}");
    }
    Ok(times)
}

/// Runs a command while `work` is done, waits for both, and fails unless both succeed.
pub(crate) fn run_beside(
    command: &mut Command,
    work: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let running = scope.spawn(|| run(command));
        let done = work();
        done.and(running.join().map_err(|_| anyhow!("a thread panicked"))?)
    })
}

/// Runs a command and returns what it prints; fails with what it says unless it succeeds.
pub(crate) fn output(command: &mut Command) -> anyhow::Result<String> {
    let shown = shown(command);
    let output = command
        .output()
        .with_context(|| format!("could not start `{shown}`"))?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        bail!("`{shown}` ended with {}: {}", output.status, said.trim());
    }
    String::from_utf8(output.stdout)
        .with_context(|| format!("the output of `{shown}` is not UTF-8"))
}

/// Whether a program is installed.
pub(crate) fn on_path(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(program).is_file())
}

/// The program's name with its arguments.
pub(crate) fn shown(command: &Command) -> String {
    let program = Path::new(command.get_program());
    let name = program
        .file_stem()
        .unwrap_or(program.as_os_str())
        .to_string_lossy()
        .into_owned();
    let arguments = command
        .get_args()
        .map(|argument| argument.to_string_lossy().into_owned());
    std::iter::once(name)
        .chain(arguments)
        .collect::<Vec<_>>()
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_commands_side_by_side_fail_if_either_does() {
        let both = |first: &str, second: &str| {
            run_beside(&mut Command::new(first), || run(&mut Command::new(second))).is_ok()
        };
        assert!(both("true", "true"));
        assert!(!both("false", "true"));
        assert!(!both("true", "false"));
    }
}
