//! The depot: blobs under their SHA-256 digest.
//!
//! ```text
//! DIR/lock          held while a process has the depot open
//! DIR/tmp/          files being written; moved or removed when the depot is opened
//! DIR/blobs/ab/cd.. a blob; the name is its digest in hex, the first byte a folder
//! ```
//!
//! When `put` returns, the data is on disk, as `durable.rs` describes. `get` checks the digest
//! of the data. Storing an existing blob again checks it, replaces it if it is damaged, and renews
//! its age, because only old blobs are collected.
//!
//! `put` refuses a blob if the free space would fall below the reserve.

mod collect;
mod error;
mod file;
mod incoming;
mod range;
mod space;

use std::fs::{self, DirBuilder, File};
use std::io::{self, Read};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use aureole_ledger::Digest;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::io::AsyncRead;

use crate::durable::{self, TempFile};
use crate::limits::BLOB_BYTES_MAX;
pub(crate) use error::failed;
use error::unread;
use range::VerifiedBlobs;
use space::SpaceGuard;

pub use collect::{BlobInfo, Collected};
pub use error::{DepotError, is_disk_full};
pub use file::BlobFile;
pub use incoming::Incoming;
pub use space::{DepotConfig, FileSystem, Inodes, Probe, Space};

/// A handle to the depot; clones share it.
#[derive(Clone, Debug)]
pub struct Depot {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    blobs: PathBuf,
    temp: PathBuf,
    room: SpaceGuard,
    folders: Folders,
    /// Blobs that were found to have their digest a moment ago.
    checked: Mutex<VerifiedBlobs>,
    /// Held while a name is given, made young or taken away: what is collected must still be old
    /// at the moment it is removed.
    names: Mutex<()>,
    /// Keeps other processes out for as long as any handle lives: they would sweep our
    /// temporary files.
    _lock: File,
}

/// When the folders that blobs stand in are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Folders {
    AtStart,
    AsNeeded,
}

// === impl Depot ===

impl Depot {
    /// Opens the depot in a folder, creating it if needed, and removes what an interrupted
    /// process left half written.
    ///
    /// Blocking; called once at start.
    ///
    /// # Errors
    /// [`DepotError::InUse`] if another process has it open, [`DepotError::Io`].
    pub fn open(dir: &Path) -> Result<Self, DepotError> {
        Self::open_with(dir, DepotConfig::default())
    }

    /// Opens the depot in a folder, with a reserve and a way to ask for free space.
    ///
    /// # Errors
    /// As [`Depot::open`].
    pub fn open_with(dir: &Path, config: DepotConfig) -> Result<Self, DepotError> {
        Self::open_in(dir, config, Folders::AtStart)
    }

    /// Opens a depot for the few blobs of one command, which need not survive a crash. It makes only the folders
    /// that they need, because making and removing all 256 can take longer than a proof.
    ///
    /// # Errors
    /// As [`Depot::open`].
    pub fn open_temporary(dir: &Path) -> Result<Self, DepotError> {
        Self::open_in(dir, DepotConfig::default(), Folders::AsNeeded)
    }

    fn open_in(dir: &Path, config: DepotConfig, folders: Folders) -> Result<Self, DepotError> {
        let (blobs, temp) = (dir.join("blobs"), dir.join("tmp"));
        for folder in [dir, &blobs, &temp] {
            durable::create_folder(folder).map_err(failed("create", folder))?;
        }
        if folders == Folders::AtStart {
            make_fan_out(&blobs).map_err(failed("create folders in", &blobs))?;
        }
        let lock_path = dir.join("lock");
        let lock = File::create(&lock_path).map_err(failed("create", &lock_path))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(fs::TryLockError::WouldBlock) => {
                return Err(DepotError::InUse {
                    path: dir.to_owned(),
                });
            }
            Err(fs::TryLockError::Error(source)) => {
                return Err(failed("lock", &lock_path)(source));
            }
        }
        durable::recover(&temp, |digest, _| blob_path(&blobs, digest))
            .map_err(failed("recover the files in", &temp))?;
        let swept = durable::sweep(&temp).map_err(failed("clean", &temp))?;
        if swept > 0 {
            tracing::info!(files = swept, "removed half-written files from the depot");
        }
        Ok(Self {
            inner: Arc::new(Inner {
                blobs,
                temp,
                room: SpaceGuard::new(dir, config),
                folders,
                checked: Mutex::default(),
                names: Mutex::new(()),
                _lock: lock,
            }),
        })
    }

    /// Stores bytes; when this returns they are on disk.
    ///
    /// # Errors
    /// [`DepotError::TooLarge`] above [`BLOB_BYTES_MAX`], [`DepotError::DiskFull`],
    /// [`DepotError::Io`].
    ///
    /// # Cancel safety
    /// A dropped call may still store the blob; that does no harm.
    pub async fn put(&self, bytes: impl Into<Bytes>) -> Result<Digest, DepotError> {
        let (inner, bytes) = (Arc::clone(&self.inner), bytes.into());
        blocking(move || inner.put(&bytes)).await
    }

    /// Stores what a stream brings, up to a number of bytes, hashing it on the way; returns the
    /// digest and the length.
    ///
    /// # Errors
    /// [`DepotError::TooLarge`] as soon as the stream exceeds `max` or [`BLOB_BYTES_MAX`],
    /// [`DepotError::Source`] when the stream fails, [`DepotError::DiskFull`],
    /// [`DepotError::Io`].
    ///
    /// # Cancel safety
    /// A dropped call stores nothing and removes what it wrote.
    pub async fn put_stream(
        &self,
        source: impl AsyncRead + Unpin,
        max: u64,
    ) -> Result<(Digest, u64), DepotError> {
        let incoming = self.receive_stream(source, max).await?;
        let (digest, length) = (incoming.digest(), incoming.file().bytes());
        self.keep(incoming).await?;
        Ok((digest, length))
    }

    /// The bytes of a digest, checked.
    ///
    /// # Errors
    /// [`DepotError::NotFound`], [`DepotError::Corrupt`], [`DepotError::Unreadable`],
    /// [`DepotError::TooLarge`] if the blob has more than `max` bytes, [`DepotError::Io`].
    pub async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        let (inner, digest) = (Arc::clone(&self.inner), *digest);
        blocking(move || inner.get(&digest, max))
            .await
            .map(Bytes::from)
    }

    /// Whether a blob of this digest is there; its bytes are not checked.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn contains(&self, digest: &Digest) -> Result<bool, DepotError> {
        let path = self.inner.path(digest);
        blocking(move || path.try_exists().map_err(failed("look for", &path))).await
    }

    /// Removes a blob; returns whether it was there.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        let path = self.inner.path(digest);
        blocking(move || remove_file(&path)).await
    }

    /// Checks that the depot's folders can be used, and that the disk has room.
    ///
    /// # Errors
    /// [`DepotError::Io`], [`DepotError::DiskFull`].
    pub async fn check(&self) -> Result<(), DepotError> {
        let inner = Arc::clone(&self.inner);
        blocking(move || {
            for folder in [&inner.blobs, &inner.temp] {
                durable::check_folder(folder).map_err(failed("use", folder))?;
            }
            inner.room.admit(0)
        })
        .await
    }

    /// How much room there is, and how much of it is kept back.
    ///
    /// # Errors
    /// [`DepotError::Io`].
    pub async fn space(&self) -> Result<Space, DepotError> {
        let inner = Arc::clone(&self.inner);
        blocking(move || inner.room.space()).await
    }
}

// === impl Inner ===

impl Inner {
    fn path(&self, digest: &Digest) -> PathBuf {
        blob_path(&self.blobs, digest)
    }

    fn put(&self, bytes: &[u8]) -> Result<Digest, DepotError> {
        if bytes.len() as u64 > BLOB_BYTES_MAX {
            return Err(DepotError::TooLarge {
                max: BLOB_BYTES_MAX,
            });
        }
        let digest = Digest::of(bytes);
        if self.already_there(&digest)? {
            return Ok(digest);
        }
        self.room.admit(bytes.len() as u64)?;
        let temp =
            durable::write_temp(&self.temp, bytes).map_err(failed("write into", &self.temp))?;
        self.rename(temp, &digest)?;
        Ok(digest)
    }

    /// Gives a synced temporary file its name, unless a good blob has it already.
    fn keep(&self, temp: TempFile, digest: &Digest) -> Result<(), DepotError> {
        if self.already_there(digest)? {
            return Ok(());
        }
        self.rename(temp, digest)
    }

    /// The blob is on disk under its name when this returns.
    fn rename(&self, temp: TempFile, digest: &Digest) -> Result<(), DepotError> {
        let path = self.path(digest);
        if self.folders == Folders::AsNeeded
            && let Some(folder) = path.parent()
        {
            fs::create_dir_all(folder).map_err(failed("create", folder))?;
        }
        let names = self.names.lock();
        temp.rename(&path).map_err(failed("write", &path))?;
        // Other writers must not wait for this sync.
        drop(names);
        durable::sync_parent(&path).map_err(failed("sync", &path))
    }

    /// Returns whether a blob exists and is undamaged. If so, its age is renewed, because a
    /// reference may follow. It is also synced, because its writer may not have done that yet.
    fn already_there(&self, digest: &Digest) -> Result<bool, DepotError> {
        let path = self.path(digest);
        match self.file(digest) {
            Ok(_) => {}
            Err(DepotError::NotFound { .. }) => return Ok(false),
            Err(error @ (DepotError::Corrupt { .. } | DepotError::Unreadable { .. })) => {
                let error: &dyn std::error::Error = &error;
                tracing::warn!(%digest, error, "replacing a blob that is damaged on disk");
                return Ok(false);
            }
            Err(error) => return Err(error),
        }
        let touched = {
            let _names = self.names.lock();
            File::open(&path).and_then(|file| file.set_modified(SystemTime::now()).map(|()| file))
        };
        match touched {
            Ok(file) => file
                .sync_all()
                .and_then(|()| durable::sync_parent(&path))
                .map(|()| true)
                .map_err(failed("sync", &path)),
            // Collected since it was read.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(source) => Err(failed("touch", &path)(source)),
        }
    }

    fn get(&self, digest: &Digest, max: u64) -> Result<Vec<u8>, DepotError> {
        let path = self.path(digest);
        let (mut file, length) = self.open_blob(digest)?;
        if length > max {
            return Err(DepotError::TooLarge { max });
        }
        let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or(0));
        file.read_to_end(&mut bytes)
            .map_err(unread(digest, &path))?;
        if Digest::of(&bytes) != *digest {
            return Err(DepotError::Corrupt {
                digest: *digest,
                bytes: bytes.len() as u64,
            });
        }
        Ok(bytes)
    }
}

fn blob_path(blobs: &Path, digest: &Digest) -> PathBuf {
    let name = hex::encode(digest.as_bytes());
    let (folder, file) = name.split_at(2);
    blobs.join(folder).join(file)
}

/// Removes a file durably; returns whether it was there.
fn remove_file(path: &Path) -> Result<bool, DepotError> {
    match fs::remove_file(path) {
        Ok(()) => durable::sync_parent(path)
            .map(|()| true)
            .map_err(failed("sync", path)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(source) => Err(failed("remove", path)(source)),
    }
}

/// Makes the 256 folders that blobs stand in, so that no `put` has to: a folder that one `put`
/// has made and not yet synced would be a trap for another.
fn make_fan_out(blobs: &Path) -> io::Result<()> {
    for byte in 0..=u8::MAX {
        match DirBuilder::new()
            .mode(0o700)
            .create(blobs.join(hex::encode([byte])))
        {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            result => result?,
        }
    }
    File::open(blobs)?.sync_all()
}

/// Runs file work on the runtime's blocking threads: an fsync may take a second.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, DepotError> + Send + 'static,
) -> Result<T, DepotError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|_| DepotError::Stopped)?
}
