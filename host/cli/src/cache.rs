//! The user's folders for public parameters and other files that are slow to make again.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::{env, fs};

use anyhow::Context as _;
use tempfile::TempDir;

/// Replaces the cache for one command, if the user has no usable one.
static TEMPORARY: Mutex<Option<TempDir>> = Mutex::new(None);

/// Where parameters are kept between calls.
///
/// # Errors
/// When the environment names neither a cache nor a home.
pub(crate) fn params_dir() -> anyhow::Result<PathBuf> {
    match variable("AUREOLE_PARAMS_DIR") {
        Some(dir) => Ok(dir),
        None => Ok(cache_dir()?.join("params")),
    }
}

/// Where the ceremonies' parameters are that this user has imported.
///
/// # Errors
/// As [`params_dir`].
pub(crate) fn imported_dir() -> anyhow::Result<PathBuf> {
    Ok(params_dir()?.join("bn254"))
}

/// The cache of all commands of a user.
pub(crate) fn cache_dir() -> anyhow::Result<PathBuf> {
    let cache = variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")));
    let cache = cache
        .context("set AUREOLE_PARAMS_DIR to a folder for public parameters: HOME is not set")?;
    Ok(cache.join("aureole"))
}

/// Returns one of these folders if it exists or can be made.
pub(crate) fn usable(folder: anyhow::Result<PathBuf>) -> Option<PathBuf> {
    folder.ok().filter(|it| fs::create_dir_all(it).is_ok())
}

/// Returns one of these folders if it is usable, or else a temporary one. Imports must not use this.
pub(crate) fn or_temporary(folder: anyhow::Result<PathBuf>) -> anyhow::Result<PathBuf> {
    if let Some(folder) = usable(folder) {
        return Ok(folder);
    }
    let mut temporary = TEMPORARY.lock().unwrap_or_else(PoisonError::into_inner);
    let folder = temporary.take().map_or_else(tempfile::tempdir, Ok);
    let folder = folder
        .context("no folder can be made for public parameters: name one in AUREOLE_PARAMS_DIR")?;
    Ok(temporary.insert(folder).path().to_owned())
}

/// Removes the temporary folder at the end of the command.
pub(crate) fn remove_temporary() {
    *TEMPORARY.lock().unwrap_or_else(PoisonError::into_inner) = None;
}

fn variable(name: &str) -> Option<PathBuf> {
    env::var_os(name)
        .filter(|it| !it.is_empty())
        .map(PathBuf::from)
}
