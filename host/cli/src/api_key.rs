//! Finds the API key, and refuses any other kind of key in its place.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use aureole_client::{is_loopback, other_secret};

use crate::files;

/// The default files in which `aureole dev` and `aureole dev --nodes` store the administrator's
/// first key.
pub(crate) const FIRST_KEYS: [&str; 2] = [".aureole/admin.key", ".aureole-cluster/admin/admin.key"];

const FLAGS: &str = "--api-key-file (--key-file) takes an API key, which begins with aur_, or an identity \
                     provider's token. Other keys go into --signing-key, --verifying-key or --log-key";

/// Where the API key comes from.
pub(crate) enum ApiKey {
    Text(String),
    File(PathBuf),
    /// The key of a node in this folder, if there is one. It is sent only to this machine.
    Default,
}

// === impl ApiKey ===

impl ApiKey {
    /// The key in `file`, or else the one in `text`.
    pub(crate) fn new(file: Option<PathBuf>, text: Option<String>) -> Self {
        file.map(Self::File)
            .or(text.map(Self::Text))
            .unwrap_or(Self::Default)
    }

    /// Reads the key's file at once if `--key-file` named it, and not the environment.
    pub(crate) fn read_flag(self) -> anyhow::Result<Self> {
        let of_environment = std::env::var_os("AUREOLE_KEY_FILE").map(PathBuf::from);
        match &self {
            Self::File(path) if of_environment.as_ref() != Some(path) => read(path).map(Self::Text),
            _ => Ok(self),
        }
    }

    /// Returns the key for the node at `url`.
    pub(crate) fn get(&self, url: &str) -> anyhow::Result<Option<String>> {
        match self {
            Self::Text(key) => match other_secret(key) {
                Some(kind) => {
                    bail!("AUREOLE_KEY holds {kind}, so it was not sent: set it to an API key")
                }
                None => Ok(Some(key.clone())),
            },
            Self::File(path) => read(path).map(Some),
            Self::Default => {
                let mut files = FIRST_KEYS.map(Path::new).into_iter();
                files
                    .find(|path| is_loopback(url) && path.exists())
                    .map(read)
                    .transpose()
            }
        }
    }
}

/// Says in words which secret a text is, API keys included.
pub(crate) fn secret_kind(text: &str) -> Option<&'static str> {
    other_secret(text).or(text.starts_with("aur_").then_some("an API key"))
}

/// Reads a secret's file. If the user gave the secret in place of its path, the error does not repeat it.
pub(crate) fn secret_file(path: &Path) -> anyhow::Result<String> {
    match secret_kind(&path.to_string_lossy()) {
        Some(kind) if !path.exists() => bail!("expected the path of a file, and got {kind} itself"),
        _ => files::text(path),
    }
}

fn read(path: &Path) -> anyhow::Result<String> {
    let text = secret_file(path).context("the API key cannot be read")?;
    let (key, shown) = (text.trim(), path.display());
    if let Some(kind) = other_secret(key) {
        bail!("{shown} holds {kind}, so it was not sent. {FLAGS}");
    }
    // A token has three parts, and the first is a JSON object in base64.
    let is_token = key.starts_with('e') && key.split('.').count() == 3;
    ensure!(
        key.starts_with("aur_") || is_token,
        "{shown} holds no API key, so it was not sent. {FLAGS}"
    );
    Ok(key.to_owned())
}
