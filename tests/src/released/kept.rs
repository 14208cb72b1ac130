//! The files in which a released version's data is kept: one compressed archive each for a node and for a
//! cluster.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use lzma_rust2::XzReader;
use serde_json::Value;
use tempfile::TempDir;

use crate::wait::PATIENCE;

/// Bound while released data is open: what is in it has fixed addresses, so that only one test of a machine
/// may have it at a time.
const TURN: &str = "127.64.65.9:7465";

/// The folder with everything that was released, a folder each.
#[must_use]
pub fn releases() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("released")
}

/// How long a test waits for its turn: others may be before it, each with a whole story.
const TURN_WAIT: Duration = PATIENCE.saturating_mul(5);

/// How often it looks.
const LOOK: Duration = Duration::from_millis(50);

/// What configurations name that is another on each machine.
#[derive(Clone, Debug)]
pub struct LocalPaths {
    /// The folder of the node or cluster.
    pub folder: PathBuf,
    /// The folder of public parameters.
    pub params: PathBuf,
    /// The address of the PostgreSQL database, where there is one.
    pub archive: Option<String>,
}

/// Released data in a folder of its own.
#[derive(Debug)]
pub struct ReleasedData {
    folder: TempDir,
    _turn: TcpListener,
}

// === impl LocalPaths ===

impl LocalPaths {
    /// What stands for each of them in a configuration that is kept.
    fn marks(&self) -> Vec<(&'static str, String)> {
        let mut marks = vec![
            ("@FOLDER@", self.folder.display().to_string()),
            ("@PARAMS@", self.params.display().to_string()),
        ];
        marks.extend(self.archive.clone().map(|url| ("@ARCHIVE@", url)));
        marks
    }

    /// A configuration to be kept.
    #[must_use]
    pub fn leave(&self, config: &str) -> String {
        let marks = self.marks().into_iter();
        marks.fold(config.to_owned(), |config, (mark, value)| {
            config.replace(&value, mark)
        })
    }

    /// A configuration that was kept, for this machine.
    #[must_use]
    pub fn enter(&self, config: &str) -> String {
        let marks = self.marks().into_iter();
        marks.fold(config.to_owned(), |config, (mark, value)| {
            config.replace(mark, &value)
        })
    }
}

// === impl ReleasedData ===

impl ReleasedData {
    /// An empty folder to be filled and packed.
    ///
    /// # Errors
    /// When another one is open for too long.
    pub async fn new() -> anyhow::Result<Self> {
        let start = Instant::now();
        let turn = loop {
            match TcpListener::bind(TURN) {
                Ok(turn) => break turn,
                Err(_) if start.elapsed() < TURN_WAIT => tokio::time::sleep(LOOK).await,
                Err(error) => return Err(error).context("released data are open elsewhere"),
            }
        };
        Ok(Self {
            folder: tempfile::Builder::new()
                .prefix("aureole-released-")
                .tempdir()?,
            _turn: turn,
        })
    }

    /// Unpacks what was kept.
    ///
    /// # Errors
    /// When it is damaged or cannot be unpacked.
    pub async fn open(archive: &Path) -> anyhow::Result<Self> {
        let kept = Self::new().await?;
        // GNU tar would start the program `xz`, which the README's tests must not need.
        let packed = fs::read(archive).with_context(|| archive.display().to_string())?;
        let mut plain = tempfile::NamedTempFile::new()?;
        std::io::copy(&mut XzReader::new(&packed[..], false), &mut plain)?;
        let unpack = [
            "--extract",
            "--preserve-permissions",
            "--no-same-owner",
            "--file",
        ];
        run(Command::new("tar")
            .args(unpack)
            .arg(plain.path())
            .arg("--directory")
            .arg(kept.path()))?;
        Ok(kept)
    }

    /// Packs it, small, and in the same order each time.
    ///
    /// # Errors
    /// When it cannot be packed.
    pub fn pack(&self, archive: &Path) -> anyhow::Result<()> {
        let pack = [
            "--create",
            "--xz",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--file",
        ];
        let mut tar = Command::new("tar");
        tar.args(pack)
            .arg(archive)
            .arg("--directory")
            .arg(self.path())
            .arg(".");
        // What three coordinators have alike is kept once: it stands megabytes apart.
        run(tar.env("XZ_OPT", "-9e"))
    }

    /// Where it is.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// One of its documents.
    ///
    /// # Errors
    /// When it is not there.
    pub fn document(&self, name: &str) -> anyhow::Result<Value> {
        Ok(serde_json::from_slice(&fs::read(self.path().join(name))?)?)
    }

    /// Copies the folders of stopped coordinators with the script that operators have for it.
    ///
    /// # Errors
    /// When the script refuses; its reason is in the error.
    pub fn back_up(
        &self,
        folders: &[(String, PathBuf)],
        archive: Option<&str>,
    ) -> anyhow::Result<()> {
        let mut script = script("backup.sh", archive);
        script.arg("--with-inputs").arg(self.path().join("backup"));
        let folders = folders.iter();
        run(script.args(folders.map(|(name, folder)| format!("{name}={}", folder.display()))))
    }

    /// Puts back what [`ReleasedData::back_up`] copied: a folder each below this one. The release
    /// never ran again, so its log of proofs keeps its key, as in an upgrade.
    ///
    /// # Errors
    /// As [`ReleasedData::back_up`].
    pub fn put_back(&self, below: &Path, archive: Option<&str>) -> anyhow::Result<()> {
        run(script("restore.sh", archive)
            .arg("--same-log")
            .arg(self.path().join("backup"))
            .arg(below))
    }
}

fn script(name: &str, archive: Option<&str>) -> Command {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let mut script = Command::new(scripts.join(name));
    script.env_remove("AUREOLE_ARCHIVE_URL");
    if let Some(url) = archive {
        script.env("AUREOLE_ARCHIVE_URL", url);
    }
    script
}

fn run(command: &mut Command) -> anyhow::Result<()> {
    let ran = command.output().with_context(|| format!("{command:?}"))?;
    let said = [ran.stdout, ran.stderr].concat();
    ensure!(
        ran.status.success(),
        "{command:?}: {}",
        String::from_utf8_lossy(&said)
    );
    Ok(())
}
