//! Gets files from Midnight's server, or from a copy of it.

use std::path::Path;
use std::{env, fmt, io};

use aureole_client::download;
use aureole_telemetry::causes;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

/// The largest file of a built-in circuit. They have under 3 KB.
const CIRCUIT_BYTES_MAX: u64 = 1 << 20;

/// A URL or a folder with the layout of Midnight's server.
#[derive(Clone, PartialEq, Eq)]
pub struct Mirror(pub String);

impl Mirror {
    /// The mirror that our variable or Midnight's names, or else Midnight's server.
    #[must_use]
    pub fn from_env() -> Self {
        let named = ["AUREOLE_PARAMS_MIRROR", "MIDNIGHT_PARAM_SOURCE"]
            .into_iter()
            .find_map(|name| env::var(name).ok().filter(|value| !value.is_empty()));
        Self(named.unwrap_or_else(|| "https://srs.midnight.network".to_owned()))
    }

    /// Gets the parameters for 2^k rows, and imports them into the folder of all ceremonies. An interrupted download
    /// continues. `progress` gets the bytes so far and in all.
    ///
    /// # Errors
    /// If the mirror lacks the published file, or the folder cannot be written.
    #[cfg(feature = "midnight")]
    pub async fn fetch_params(
        &self,
        ceremonies: &Path,
        k: u32,
        progress: impl FnMut(u64, u64),
    ) -> io::Result<()> {
        use aureole_prover::Error;
        use aureole_prover::midnight::{ParamsDir, Published};

        let published = Published::all().find(|file| file.k == k);
        let published =
            published.ok_or_else(|| io::Error::other("the ceremony has no file of that size"))?;
        let (name, dir) = (published.name(), ParamsDir::within(ceremonies));
        let path = ceremonies.join(format!("{name}.part"));
        let opened = std::fs::create_dir_all(ceremonies).and_then(|()| {
            std::fs::File::options()
                .create(true)
                .append(true)
                .open(&path)
        });
        let file = opened.map_err(|error| unwritable(ceremonies, &error))?;
        file.try_lock()
            .map_err(|_| io::Error::other(format!("another process is downloading {name}")))?;
        let mut file = File::from_std(file);
        self.copy(&name, &mut file, published.bytes(), progress)
            .await?;
        let part = path.clone();
        let imported = match tokio::task::spawn_blocking(move || dir.import(&part, Some(k))).await?
        {
            // After a full disk the download is still good.
            Err(error @ Error::ParamsFile { .. }) => return Err(io::Error::other(causes(&error))),
            other => other,
        };
        tokio::fs::remove_file(&path).await?;
        imported.map(drop).map_err(|_| {
            io::Error::other(format!(
                "the download is not the published {name} and was removed"
            ))
        })
    }

    /// Gets a file of a circuit, by way of a temporary file in `folder`.
    pub(super) async fn read(&self, name: &str, folder: &Path) -> io::Result<Vec<u8>> {
        let made = std::fs::create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
        let mut file = File::from_std(made.map_err(|error| unwritable(folder, &error))?);
        self.copy(name, &mut file, CIRCUIT_BYTES_MAX, |_, _| {})
            .await?;
        let mut bytes = Vec::new();
        file.rewind().await?;
        file.read_to_end(&mut bytes).await?;
        Ok(bytes)
    }

    async fn copy(
        &self,
        name: &str,
        file: &mut File,
        max: u64,
        progress: impl FnMut(u64, u64),
    ) -> io::Result<()> {
        let source = format!("{}/{name}", self.0.trim_end_matches('/'));
        let copied = async {
            if source.contains("://") {
                return download::resume(&source, file, max, progress).await;
            }
            let mut source = File::open(source).await?.take(max);
            file.set_len(0).await?;
            tokio::io::copy(&mut source, file).await?;
            file.flush().await
        };
        let failed = |error| io::Error::other(format!("could not get {name}: {}", causes(&error)));
        copied.await.map_err(failed)
    }
}

/// A URL may contain a password.
impl fmt::Debug for Mirror {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.rsplit('@').next().unwrap_or_default())
    }
}

fn unwritable(folder: &Path, error: &io::Error) -> io::Error {
    io::Error::other(format!("could not write to {}: {error}", folder.display()))
}
