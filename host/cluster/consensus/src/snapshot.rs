//! The snapshot on disk: one file, replaced as a whole.
//!
//! ```text
//! AURSNAP2            8 bytes
//! meta length         4 bytes, big endian
//! meta                postcard of `encoding::SnapshotMeta`: position, members, id
//! digest              32 bytes, SHA-256 over the meta
//! state               State::encode, which carries its own version and digest
//! ```
//! It is written to a temporary name, fsynced and renamed; then the folder is fsynced. A crash leaves
//! the old file or the new one. The log is purged only after that.
//!
//! openraft builds snapshots concurrently, even while it installs one from the leader. The writes
//! are serialized, and a built snapshot never replaces a newer one.
//!
//! openraft also purges the log up to the leader's snapshot before that is installed. So a received
//! snapshot is stored as `snapshot.received` before openraft gets it. If the process is killed in
//! between, the next start finds it there. If openraft installs none of the received snapshots, the
//! file is removed after its answer.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use aureole_ledger::{Digest, State, StateError};
use aureole_store::{TileLogError, is_disk_full};
use parking_lot::Mutex;
use thiserror::Error;

use crate::encoding;
use crate::raft::{LogId, SnapshotMeta};

pub(crate) const FILE: &str = "snapshot";
const TEMPORARY: &str = "snapshot.new";
const RECEIVED: &str = "snapshot.received";
const MAGIC: [u8; 8] = *b"AURSNAP2";
/// The magic bytes and the length of the meta.
const HEAD_BYTES: u64 = 12;

/// Why a snapshot cannot be read or written.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SnapshotError {
    /// A read or a write failed.
    #[error("cannot read or write the snapshot {}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The header is damaged.
    #[error("the snapshot {} is damaged: {reason}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// The state is damaged, or was written by a newer build.
    #[error("the snapshot {} cannot be used{}", path.display(), advice(source))]
    State {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        source: StateError,
    },
    /// The leaves of the log of proofs cannot be written, and the snapshot depends on them.
    #[error("the log of proofs, which the snapshot needs, cannot be written: {}", tiles_advice(.0))]
    Tiles(#[source] TileLogError),
    /// The runtime is shutting down.
    #[error("the snapshot's thread pool has stopped")]
    Stopped,
}

/// Returns the advice for a state that a newer build wrote, and nothing for a damaged one.
const fn advice(error: &StateError) -> &'static str {
    match error.is_newer() {
        true => ", because a newer build wrote it: start this member with the newer build",
        false => "",
    }
}

fn tiles_advice(error: &TileLogError) -> &'static str {
    match error {
        TileLogError::Io { source, .. } if is_disk_full(source) => {
            "the disk is full; free some space or inodes"
        }
        _ => {
            "without other members its files must be restored, see the check `receipts` of this member's health"
        }
    }
}

impl SnapshotError {
    /// Returns whether the write can succeed once the disk has room again.
    pub(crate) fn is_disk_full(&self) -> bool {
        match self {
            Self::Io { source, .. } | Self::Tiles(TileLogError::Io { source, .. }) => {
                is_disk_full(source)
            }
            _ => false,
        }
    }
}

/// A snapshot's data, as openraft passes it around.
#[derive(Debug)]
pub(crate) enum SnapshotState {
    /// The data is in memory: the snapshot was just made, or came from the leader.
    Read(Vec<u8>),
    /// The data is read from the file when it is needed.
    InFile(SnapshotFile),
}

/// A snapshot in memory.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) meta: SnapshotMeta,
    /// `State::encode` of the state.
    pub(crate) state: Vec<u8>,
}

/// The snapshot file of a coordinator. Clones refer to the same file.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFile {
    dir: PathBuf,
    /// Locked while a file is replaced.
    written: Arc<Mutex<SnapshotPositions>>,
}

/// The last entry in each file, as this process wrote it.
#[derive(Debug, Default)]
struct SnapshotPositions {
    snapshot: Option<LogId>,
    received: Option<LogId>,
    /// Whether the snapshot's state was found damaged.
    is_damaged: bool,
    /// Snapshots that openraft has received and not yet answered. Each may need the file.
    undecided: u32,
}

// === impl SnapshotState ===

impl SnapshotState {
    /// Returns the bytes: `State::encode` of the state.
    pub(crate) fn read(self) -> Result<Vec<u8>, SnapshotError> {
        match self {
            Self::Read(state) => Ok(state),
            Self::InFile(file) => Ok(file.read_checked()?.state),
        }
    }
}

// === impl SnapshotFile ===

impl SnapshotFile {
    /// Opens a folder's snapshot, and removes the temporary file of an interrupted write.
    pub(crate) fn open(dir: &Path) -> Result<Self, SnapshotError> {
        let path = dir.join(TEMPORARY);
        match std::fs::remove_file(&path) {
            Err(source) if source.kind() != io::ErrorKind::NotFound => {
                Err(SnapshotError::Io { path, source })
            }
            _ => Ok(Self {
                dir: dir.to_owned(),
                written: Arc::default(),
            }),
        }
    }

    /// Replaces a file. On disk when it returns.
    fn write(&self, name: &str, snapshot: &Stored) -> Result<(), SnapshotError> {
        let path = self.dir.join(name);
        let temporary = self.dir.join(TEMPORARY);
        let meta = encoding::SnapshotMeta::from(snapshot.meta.clone());
        let meta = postcard::to_vec(&meta).map_err(|error| SnapshotError::Damaged {
            path: path.clone(),
            reason: error.to_string(),
        })?;
        let length = u32::try_from(meta.len()).map_err(|_| SnapshotError::Damaged {
            path: path.clone(),
            reason: format!("{} bytes of members", meta.len()),
        })?;
        let written = || -> io::Result<()> {
            let mut file = File::create(&temporary)?;
            file.write_all(&MAGIC)?;
            file.write_all(&length.to_be_bytes())?;
            file.write_all(&meta)?;
            file.write_all(Digest::of(&meta).as_bytes())?;
            file.write_all(&snapshot.state)?;
            file.sync_all()?;
            std::fs::rename(&temporary, &path)?;
            File::open(&self.dir)?.sync_all()
        };
        written().map_err(|source| {
            // On a full disk the log needs the space. If this fails too, the next start removes the file.
            let _ = std::fs::remove_file(&temporary);
            let path = path.clone();
            SnapshotError::Io { path, source }
        })
    }

    /// Makes the received snapshot the current one. It is on disk when this returns.
    fn promote(&self) -> Result<(), SnapshotError> {
        let path = self.dir.join(FILE);
        let renamed = std::fs::rename(self.dir.join(RECEIVED), &path);
        renamed
            .and_then(|()| File::open(&self.dir)?.sync_all())
            .map_err(|source| SnapshotError::Io { path, source })
    }

    /// Reads a file, if it exists, without decoding the state: see [`Self::load`]. There is no size
    /// limit, because the log was purged up to this snapshot and the member cannot start without
    /// it.
    fn read(&self, name: &str) -> Result<Option<Stored>, SnapshotError> {
        let Some((meta, mut file)) = self.begin(name)? else {
            return Ok(None);
        };
        let mut state = Vec::new();
        file.read_to_end(&mut state)
            .map_err(|source| SnapshotError::Io {
                path: self.dir.join(name),
                source,
            })?;
        Ok(Some(Stored { meta, state }))
    }

    /// Reads the header, and returns the file positioned at the state.
    fn begin(&self, name: &str) -> Result<Option<(SnapshotMeta, File)>, SnapshotError> {
        let path = self.dir.join(name);
        let io = |source| SnapshotError::Io {
            path: path.clone(),
            source,
        };
        let mut file = match File::open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(io)?,
        };
        let damaged = |reason: &str| SnapshotError::Damaged {
            path: path.clone(),
            reason: reason.to_owned(),
        };
        let mut next = |bytes: u64| {
            let mut part = Vec::new();
            let read = io::Read::take(&mut file, bytes).read_to_end(&mut part);
            read.map(|_| part).map_err(io)
        };
        let length = meta_length(&next(HEAD_BYTES)?)
            .ok_or_else(|| damaged("its header is truncated or has an unknown format"))?;
        let meta = next(length)?;
        if next(32)? != Digest::of(&meta).as_bytes() {
            return Err(damaged("the digest of its header differs"));
        }
        let meta: encoding::SnapshotMeta = postcard::from_bytes(&meta)
            .map_err(|error| damaged(&format!("its header: {error}")))?;
        Ok(Some((meta.into(), file)))
    }

    /// Returns the snapshot's metadata, if there is a snapshot. Fails if [`Self::read_checked`] has
    /// found its state damaged.
    pub(crate) fn read_meta(&self) -> Result<Option<SnapshotMeta>, SnapshotError> {
        if self.written.lock().is_damaged {
            return Err(self.damaged("its state was found damaged when it was read"));
        }
        Ok(self.begin(FILE)?.map(|(meta, _)| meta))
    }

    /// Reads the snapshot and makes sure that its state decodes. If it does not, that is remembered until it is
    /// written anew.
    pub(crate) fn read_checked(&self) -> Result<Stored, SnapshotError> {
        let stored = self
            .read(FILE)?
            .ok_or_else(|| self.damaged("the file is missing"))?;
        if let Err(error) = self.decode(&stored) {
            let mut written = self.written.lock();
            // It may have been replaced since it was read.
            written.is_damaged = stored.meta.last_log_id >= written.snapshot;
            return Err(error);
        }
        Ok(stored)
    }

    fn damaged(&self, reason: &str) -> SnapshotError {
        SnapshotError::Damaged {
            path: self.dir.join(FILE),
            reason: reason.to_owned(),
        }
    }

    /// Reads and decodes the snapshot at a start, if there is one. It must cover the entries up to
    /// `purged`, which the log no longer has.
    pub(crate) fn load(
        &self,
        purged: Option<LogId>,
    ) -> Result<Option<(SnapshotMeta, State)>, SnapshotError> {
        let last = |stored: &Option<Stored>| stored.as_ref()?.meta.last_log_id;
        let mut stored = self.read(FILE)?;
        if last(&stored) < purged {
            let received = self.read(RECEIVED)?;
            if last(&received) < purged {
                return Err(SnapshotError::Damaged {
                    path: self.dir.join(FILE),
                    reason: "it lacks entries that the log no longer has".to_owned(),
                });
            }
            tracing::info!(
                "the previous process ended while it installed a snapshot; installing it now"
            );
            self.promote()?;
            stored = received;
        } else if let Err(source) = std::fs::remove_file(self.dir.join(RECEIVED))
            && source.kind() != io::ErrorKind::NotFound
        {
            // openraft did not install the received snapshot, or never got it.
            let path = self.dir.join(RECEIVED);
            return Err(SnapshotError::Io { path, source });
        }
        let Some(stored) = stored else {
            return Ok(None);
        };
        let state = self.decode(&stored)?;
        Ok(Some((stored.meta, state)))
    }

    /// Encodes a state and replaces the snapshot. A newer snapshot is kept, because the log may be
    /// purged up to it.
    pub(crate) fn save(&self, meta: SnapshotMeta, state: &State) -> Result<Stored, SnapshotError> {
        let path = self.dir.join(FILE);
        let state = state
            .encode()
            .map_err(|source| SnapshotError::State { path, source })?;
        let stored = Stored { meta, state };
        let mut written = self.written.lock();
        if stored.meta.last_log_id >= written.snapshot {
            self.write(FILE, &stored)?;
            written.snapshot = stored.meta.last_log_id;
            written.is_damaged = false;
        }
        drop(written);
        Ok(stored)
    }

    /// Stores the snapshot that the leader sent, before openraft decides whether to install it. It
    /// is on disk when this returns. The caller reports the decision with [`Self::decided`].
    pub(crate) fn receive(&self, stored: &Stored) -> Result<(), SnapshotError> {
        let mut written = self.written.lock();
        let last = stored.meta.last_log_id;
        // The log may be purged up to the newest snapshot that openraft was given.
        if last > written.received.max(written.snapshot) {
            self.write(RECEIVED, stored)?;
            written.received = last;
        }
        written.undecided += 1;
        Ok(())
    }

    /// Notes that openraft has installed or rejected a received snapshot. After the last decision,
    /// a remaining file is removed, because it is unused and may be large.
    pub(crate) fn decided(&self) -> Result<(), SnapshotError> {
        let mut written = self.written.lock();
        written.undecided = written.undecided.saturating_sub(1);
        if written.undecided == 0 && written.received.is_some() {
            let path = self.dir.join(RECEIVED);
            std::fs::remove_file(&path).map_err(|source| SnapshotError::Io { path, source })?;
            written.received = None;
        }
        Ok(())
    }

    /// Decodes a snapshot from a peer and makes it the current file, because it replaces the state
    /// in memory too.
    pub(crate) fn install(&self, stored: &Stored) -> Result<State, SnapshotError> {
        let state = self.decode(stored)?;
        let mut written = self.written.lock();
        let last = stored.meta.last_log_id;
        if last.is_some() && last == written.received {
            self.promote()?;
            written.received = None;
        } else {
            self.write(FILE, stored)?;
        }
        written.snapshot = last;
        written.is_damaged = false;
        drop(written);
        Ok(state)
    }

    fn decode(&self, stored: &Stored) -> Result<State, SnapshotError> {
        let path = self.dir.join(FILE);
        State::decode(&stored.state).map_err(|source| SnapshotError::State { path, source })
    }
}

/// Reads the length of the meta from the header.
fn meta_length(head: &[u8]) -> Option<u64> {
    let length = head.strip_prefix(&MAGIC)?.try_into().ok()?;
    Some(u32::from_be_bytes(length).into())
}
