//! A component with its signature, and the places that it is read from: a file, a URL or an OCI registry.

#[cfg(feature = "oci")]
pub(crate) mod oci;
pub(crate) mod signature;

use std::fmt;
use std::fs::File;
use std::io::{Read as _, Seek as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use aureole_client::{download, is_loopback, rest::ComponentSignature};
use serde::Deserialize;
use url::Url;

/// A component's bytes, and the signature that came with them.
pub(crate) struct Artifact {
    pub(crate) component: Vec<u8>,
    pub(crate) signature: Option<ComponentSignature>,
}

/// Where a file is. It is displayed without a URL's password and query, which may be secret.
#[derive(Deserialize)]
#[serde(try_from = "PathBuf")]
pub(crate) enum Location {
    File(PathBuf),
    Url(Url),
    #[cfg(feature = "oci")]
    Registry(oci::Address),
}

// === impl Location ===

impl Location {
    /// Reads a component, with the signature beside its file or in its manifest.
    pub(crate) async fn artifact(&self) -> anyhow::Result<Artifact> {
        let max = aureole_runtime::Limits::default().component_bytes;
        let (component, signature) = match self {
            Self::File(path) => {
                let read = std::fs::read(path).with_context(|| format!("could not read {self}"));
                let bytes = read?;
                if let Some(kind) = aureole_text::decode(&bytes)
                    .ok()
                    .and_then(|text| crate::api_key::secret_kind(&text))
                {
                    bail!("{self} holds {kind}, so it was not sent: give the plugin's .wasm file");
                }
                (bytes, signature::beside(path)?)
            }
            Self::Url(_) => {
                let (mut file, mut bytes) = (tempfile::tempfile()?, Vec::new());
                self.download(&file, max).await?;
                file.rewind()?;
                file.read_to_end(&mut bytes)?;
                (bytes, None)
            }
            #[cfg(feature = "oci")]
            Self::Registry(address) => {
                let pulled = oci::pull(address, max).await;
                return pulled.with_context(|| format!("could not pull {self}"));
            }
        };
        Ok(Artifact {
            component,
            signature,
        })
    }

    /// Downloads at most `max` bytes into an empty file.
    pub(crate) async fn download(&self, file: &File, max: u64) -> anyhow::Result<()> {
        let Self::Url(url) = self else {
            bail!("only a plugin can come from {self}: give a path or an https:// URL");
        };
        let mut file = file.try_clone()?.into();
        let downloaded = download::resume(url.as_str(), &mut file, max, |_, _| {}).await;
        downloaded.with_context(|| format!("could not download {self}"))
    }

    /// Makes a relative path start at a folder.
    pub(crate) fn anchor(&mut self, folder: &Path) {
        if let Self::File(path) = self {
            *path = folder.join(&path);
        }
    }
}

impl TryFrom<PathBuf> for Location {
    type Error = anyhow::Error;

    fn try_from(path: PathBuf) -> anyhow::Result<Self> {
        let text = path.to_str().unwrap_or_default();
        match text.split_once("://") {
            None => Ok(Self::File(path)),
            #[cfg(feature = "oci")]
            Some(("oci", _)) => Ok(Self::Registry(text.parse()?)),
            #[cfg(not(feature = "oci"))]
            Some(("oci", _)) => {
                bail!("this build of aureole lacks the feature `oci`: install the full program")
            }
            Some((scheme, _)) => {
                ensure!(
                    scheme == "https" || (scheme == "http" && is_loopback(text)),
                    "expected a path, https:// or oci://; http:// is accepted only for this machine"
                );
                Ok(Self::Url(text.parse().context("the URL is malformed")?))
            }
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "{}", path.display()),
            Self::Url(url) => write!(f, "{}{}", url.origin().ascii_serialization(), url.path()),
            #[cfg(feature = "oci")]
            Self::Registry(address) => write!(f, "{address}"),
        }
    }
}
