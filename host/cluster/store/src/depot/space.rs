//! The free disk space, and the reserve that blobs must not use.
//!
//! The Raft log, its snapshots and the archive are usually on the same disk, and a coordinator
//! cannot work without writing its log. So blobs are refused before the disk is full. Each blob is
//! a file, and most are small, so a disk may run out of inodes long before it runs out of bytes.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::error::{DepotError, failed};
use crate::limits::{
    RESERVE_BYTES_MAX, RESERVE_BYTES_MIN, RESERVE_INODES_MAX, RESERVE_INODES_MIN, RESERVE_SHARE,
};

/// Room on a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// Its size in bytes.
    pub total: u64,
    /// Bytes that this process may still write.
    pub free: u64,
    /// Bytes of those that are not for blobs.
    pub reserve: u64,
    /// Its inodes; `None` if it has no fixed number of them, like Btrfs.
    pub inodes: Option<Inodes>,
}

/// Room for files on a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Inodes {
    /// How many files and folders it can hold.
    pub total: u64,
    /// How many more this process may create.
    pub free: u64,
    /// How many of those are not for blobs.
    pub reserve: u64,
}

/// Asks how much room there is: size and free bytes of the file system that a folder stands on.
pub trait Probe: Send + Sync + fmt::Debug + 'static {
    /// Returns size and free bytes. May block for the length of a system call.
    ///
    /// # Errors
    /// What the system said.
    fn probe(&self, dir: &Path) -> io::Result<(u64, u64)>;

    /// Returns the inodes, if the file system has a fixed number of them.
    ///
    /// # Errors
    /// What the system said.
    fn inodes(&self, _dir: &Path) -> io::Result<Option<Inodes>> {
        Ok(None)
    }
}

/// The operating system's answer.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileSystem;

/// How a depot is opened.
#[derive(Clone, Debug)]
pub struct DepotConfig {
    /// Bytes that stay free. Default: a twentieth of the file system, at least
    /// `RESERVE_BYTES_MIN` (128 MiB) and at most `RESERVE_BYTES_MAX` (1 GiB).
    pub reserve_bytes: Option<u64>,
    /// The source of the free space. Default: the operating system.
    pub probe: Arc<dyn Probe>,
}

/// Decides what still fits.
#[derive(Debug)]
pub(super) struct SpaceGuard {
    dir: PathBuf,
    config: DepotConfig,
}

impl Default for DepotConfig {
    fn default() -> Self {
        Self {
            reserve_bytes: None,
            probe: Arc::new(FileSystem),
        }
    }
}

impl Probe for FileSystem {
    fn probe(&self, dir: &Path) -> io::Result<(u64, u64)> {
        let answer = rustix::fs::statvfs(dir)?;
        let block = answer.f_frsize;
        // What root could still write beyond this is not counted on.
        Ok((
            answer.f_blocks.saturating_mul(block),
            answer.f_bavail.saturating_mul(block),
        ))
    }

    fn inodes(&self, dir: &Path) -> io::Result<Option<Inodes>> {
        let answer = rustix::fs::statvfs(dir)?;
        let total = answer.f_files;
        Ok((total > 0).then_some(Inodes {
            total,
            free: answer.f_favail,
            reserve: (total / RESERVE_SHARE).clamp(RESERVE_INODES_MIN, RESERVE_INODES_MAX),
        }))
    }
}

// === impl Inodes ===

impl Inodes {
    /// Whether another file leaves the reserve untouched.
    #[must_use]
    pub const fn admits_file(&self) -> bool {
        self.free > self.reserve
    }
}

// === impl Space ===

impl Space {
    /// Whether another file of so many bytes leaves both reserves untouched.
    #[must_use]
    pub fn admits(&self, bytes: u64) -> bool {
        self.free.saturating_sub(bytes) >= self.reserve
            && self.inodes.is_none_or(|inodes| inodes.admits_file())
    }
}

// === impl SpaceGuard ===

impl SpaceGuard {
    pub(super) fn new(dir: &Path, config: DepotConfig) -> Self {
        Self {
            dir: dir.to_owned(),
            config,
        }
    }

    pub(super) fn space(&self) -> Result<Space, DepotError> {
        let asked = self.config.probe.probe(&self.dir);
        let (total, free) = asked.map_err(failed("read the free space of", &self.dir))?;
        let share = (total / RESERVE_SHARE).clamp(RESERVE_BYTES_MIN, RESERVE_BYTES_MAX);
        let inodes = self.config.probe.inodes(&self.dir);
        Ok(Space {
            total,
            free,
            reserve: self.config.reserve_bytes.unwrap_or(share),
            inodes: inodes.map_err(failed("read the free inodes of", &self.dir))?,
        })
    }

    /// Refuses what would leave less than the reserve.
    pub(super) fn admit(&self, bytes: u64) -> Result<(), DepotError> {
        let space = self.space()?;
        if space.admits(bytes) {
            return Ok(());
        }
        if let Some(Inodes { free, reserve, .. }) =
            space.inodes.filter(|inodes| !inodes.admits_file())
        {
            return Err(DepotError::OutOfInodes { free, reserve });
        }
        let Space { free, reserve, .. } = space;
        Err(DepotError::DiskFull {
            free,
            bytes,
            reserve,
        })
    }
}
