//! Reads and rewrites the text files that cargo works with.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::error::Error;

/// A file as it was before cargo or the build changed it.
#[derive(Debug)]
pub(crate) struct Saved {
    pub(crate) path: PathBuf,
    /// Nothing if the file was missing.
    pub(crate) text: Option<String>,
}

impl Saved {
    pub(crate) fn new(path: PathBuf) -> Result<Self, Error> {
        let text = read(&path)?;
        Ok(Self { path, text })
    }

    /// The text, which is empty if the file was missing.
    pub(crate) fn text(&self) -> &str {
        self.text.as_deref().unwrap_or_default()
    }

    /// Brings the text back, or removes a file that was missing.
    pub(crate) fn restore(&self) -> Result<(), Error> {
        match &self.text {
            Some(text) => update(&self.path, text),
            None if self.path.exists() => {
                fs::remove_file(&self.path).map_err(|error| failed(&self.path, "removed", error))
            }
            None => Ok(()),
        }
    }
}

/// The text of a file, if it exists.
pub(crate) fn read(path: &Path) -> Result<Option<String>, Error> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failed(path, "read", error)),
    }
}

/// The contents of a TOML file.
pub(crate) fn table(path: &Path) -> Result<toml::Table, Error> {
    parse(path, &read(path)?.unwrap_or_default())
}

/// The contents of a TOML file with this text. An error does not quote the file, which may have a token.
pub(crate) fn parse(path: &Path, text: &str) -> Result<toml::Table, Error> {
    text.parse()
        .map_err(|error: toml::de::Error| failed(path, "read", io::Error::other(error.message())))
}

/// Writes a file unless it has this text already. A missing file counts as empty.
pub(crate) fn update(path: &Path, text: &str) -> Result<(), Error> {
    if read(path)?.unwrap_or_default() == text {
        return Ok(());
    }
    path.parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| fs::write(path, text))
        .map_err(|error| failed(path, "written", error))
}

/// Writes an executable file, and returns its absolute path.
pub(crate) fn script(path: &Path, text: &str) -> Result<PathBuf, Error> {
    update(path, text)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))
        .and_then(|()| std::path::absolute(path))
        .map_err(|error| failed(path, "written", error))
}

pub(crate) fn failed(path: &Path, done: &'static str, source: io::Error) -> Error {
    let path = path.to_owned();
    Error::File { path, done, source }
}
