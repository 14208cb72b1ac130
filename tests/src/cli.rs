//! The command line under test.

use std::{
    ffi::OsStr,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::key::KEY;
use crate::place::{binary, params_dir, target_dir};

/// What a command did.
#[derive(Clone, Debug)]
pub struct CommandOutput {
    /// Its exit code; `None` when a signal ended it.
    pub code: Option<i32>,
    /// What it printed.
    pub stdout: String,
    /// What it said of its work, or of what went wrong.
    pub stderr: String,
}

/// Runs `aureole` with arguments, against a node or none.
///
/// # Errors
/// When it cannot be started.
pub fn aureole<I>(url: Option<&str>, folder: &Path, arguments: I) -> anyhow::Result<CommandOutput>
where
    I: IntoIterator,
    I::Item: AsRef<OsStr>,
{
    aureole_with(&params_dir()?, url, folder, arguments)
}

/// Runs `aureole` as [`aureole`] does, with another folder of public parameters.
///
/// # Errors
/// When it cannot be started.
pub fn aureole_with<I>(
    params: &Path,
    url: Option<&str>,
    folder: &Path,
    arguments: I,
) -> anyhow::Result<CommandOutput>
where
    I: IntoIterator,
    I::Item: AsRef<OsStr>,
{
    run(command(params, url, folder)?.args(arguments))
}

/// The command that [`aureole_with`] runs, without arguments.
///
/// # Errors
/// When the program is not built.
pub fn command(params: &Path, url: Option<&str>, folder: &Path) -> anyhow::Result<Command> {
    let mut command = Command::new(binary()?);
    command
        .current_dir(folder)
        .env("AUREOLE_PARAMS_DIR", params)
        .env("XDG_CACHE_HOME", cache_dir()?)
        .env("AUREOLE_OWN_KEYS", own_keys())
        .env("AUREOLE_KEY", KEY)
        // No test may use the developer's credentials for registries.
        .env("DOCKER_CONFIG", folder)
        .env_remove("AUREOLE_URL")
        .stdin(Stdio::null());
    if let Some(url) = url {
        command.env("AUREOLE_URL", url);
    }
    Ok(command)
}

/// The cache of the commands under test. The developer's own would learn to trust the keys of test plugins.
///
/// # Errors
/// When the build's folder is not found.
pub fn cache_dir() -> anyhow::Result<PathBuf> {
    Ok(target_dir()?.join("test-cache"))
}

/// This test's folder of own keys in that cache. Tests that run at once prove different plugins under one name.
#[must_use]
pub fn own_keys() -> String {
    let (process, thread) = (std::process::id(), std::thread::current().id());
    format!("own-keys/{process}-{thread:?}")
}

/// Runs a command to its end.
///
/// # Errors
/// When it cannot be started.
pub fn run(command: &mut Command) -> anyhow::Result<CommandOutput> {
    let output = command.output().context("could not start aureole")?;
    Ok(CommandOutput {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).context("the output is no UTF-8")?,
        stderr: String::from_utf8(output.stderr).context("the errors are no UTF-8")?,
    })
}

// === impl CommandOutput ===

impl CommandOutput {
    /// The output of a success.
    ///
    /// # Errors
    /// When it was none.
    pub fn text(self) -> anyhow::Result<String> {
        ensure!(
            self.code == Some(0),
            "aureole ended with {:?}: {}",
            self.code,
            self.stderr
        );
        Ok(self.stdout)
    }

    /// The one document that a success printed with `--output json`.
    ///
    /// # Errors
    /// When it was no success, or printed anything else.
    pub fn json(self) -> anyhow::Result<Value> {
        let text = self.text()?;
        serde_json::from_str(&text).with_context(|| format!("no JSON document: {text}"))
    }
}
