//! Errors of blob stores, with the stable codes that clients see.

use std::io;
use std::path::{Path, PathBuf};

use aureole_ledger::Digest;
use aureole_ledger::codes::{self, Code};
use rustix::io::Errno;

/// Why the depot did not do what it was asked.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DepotError {
    /// There is no blob of this digest.
    #[error("no blob {digest} in the depot")]
    NotFound {
        /// The digest asked for.
        digest: Digest,
    },
    /// The bytes on disk are not those of the digest.
    #[error("blob {digest} is corrupted on disk: its {bytes} bytes have another digest")]
    Corrupt {
        /// The digest asked for.
        digest: Digest,
        /// How many bytes stand on disk.
        bytes: u64,
    },
    /// The disk has lost the bytes of the blob: a bad sector as a rule.
    #[error("the disk can no longer read blob {digest}")]
    Unreadable {
        /// The digest asked for.
        digest: Digest,
        /// What the system said.
        source: io::Error,
    },
    /// The blob is larger than the caller takes.
    #[error("the blob is larger than the limit of {max} bytes")]
    TooLarge {
        /// The limit.
        max: u64,
    },
    /// Another process has the depot open.
    #[error("the depot at {} is in use by another process; stop it first", path.display())]
    InUse {
        /// The depot's folder.
        path: PathBuf,
    },
    /// The stream that brought the blob ended early.
    #[error("the sender of the blob failed after {bytes} bytes")]
    Source {
        /// Bytes received before.
        bytes: u64,
        /// What the source said.
        source: io::Error,
    },
    /// The file system refused.
    #[error("the depot could not {action} {}", path.display())]
    Io {
        /// What was being done.
        action: &'static str,
        /// To which path.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The disk has too little room left for what else must be written to it.
    #[error(
        "the disk is full: {free} bytes are free, {bytes} must be stored, and {reserve} are \
         reserved for the log; free space or lower the reserve"
    )]
    DiskFull {
        /// Bytes free on the depot's file system.
        free: u64,
        /// Bytes to be stored, as far as known.
        bytes: u64,
        /// Bytes that must stay free.
        reserve: u64,
    },
    /// The disk has too few inodes left for the other files that must be written to it.
    #[error(
        "the disk is out of inodes: {free} are free, and {reserve} are reserved for the log; keep \
         fewer proofs, or enlarge the disk"
    )]
    OutOfInodes {
        /// Inodes free on the depot's file system.
        free: u64,
        /// Inodes that must stay free.
        reserve: u64,
    },
    /// Too few members of the group have the blob on disk.
    #[error(
        "only {stored} of {members} coordinators have stored the blob, and {needed} must have it"
    )]
    NoMajority {
        /// Members that have it.
        stored: u32,
        /// Members that must have it.
        needed: u32,
        /// Voting members.
        members: u32,
    },
    /// A node that may have the blob, or should store it, did not answer.
    #[error("blob {digest}: {detail}")]
    Unreachable {
        /// The blob.
        digest: Digest,
        /// Who, and what was seen.
        detail: String,
    },
    /// A coordinator refused for a reason that another try does not change.
    #[error("{detail}")]
    Refused {
        /// The stable code it gave.
        code: &'static Code,
        /// Who, and what it said.
        detail: String,
    },
    /// The object store did not answer, or refused. A retry may succeed.
    #[error("the object store failed to {action}")]
    ObjectStore {
        /// What was being done.
        action: &'static str,
        /// What the store or the network said.
        source: io::Error,
    },
    /// The configured object store cannot be this cluster's.
    #[error("{detail}")]
    Misconfigured {
        /// What is wrong, and what to do.
        detail: String,
    },
    /// The async runtime is shutting down.
    #[error("the depot's thread pool has stopped")]
    Stopped,
}

// === impl DepotError ===

impl DepotError {
    /// Whether the store has no intact copy of the blob, so that a retry cannot help.
    #[must_use]
    pub fn is_lost(&self) -> bool {
        matches!(
            self,
            Self::NotFound { .. } | Self::Corrupt { .. } | Self::Unreadable { .. }
        )
    }

    /// Whether the storage failed rather than this blob, so that the same call succeeds after a repair.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        !self.is_lost() && !matches!(self, Self::TooLarge { .. })
    }

    /// Whether the object store refused a request because this machine's clock is wrong.
    #[must_use]
    pub fn is_clock_refused(&self) -> bool {
        matches!(self, Self::ObjectStore { source, .. } if source.to_string().contains("RequestTimeTooSkewed"))
    }

    /// The stable code that a caller of the platform sees.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::DiskFull { .. } | Self::OutOfInodes { .. } => codes::node::DISK_FULL,
            Self::Io { source, .. } if is_disk_full(source) => codes::node::DISK_FULL,
            Self::NoMajority { .. } => codes::node::NO_MAJORITY,
            Self::Refused { code, .. } => **code,
            _ => codes::node::STORAGE,
        }
    }
}

/// Returns whether a write failed for lack of bytes, inodes or quota. A neighbour on the same disk can cause that in
/// spite of the reserve.
#[must_use]
pub fn is_disk_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}

/// Tells bytes that the disk has lost, which another copy of the blob replaces, from a system that
/// refuses to read for now.
pub(super) fn unread(digest: &Digest, path: &Path) -> impl FnOnce(io::Error) -> DepotError {
    let (digest, path) = (*digest, path.to_owned());
    move |source| match Errno::from_io_error(&source) {
        // What a medium says of itself, and what file systems say whose checksums do not fit.
        Some(Errno::IO | Errno::BADMSG) => DepotError::Unreadable { digest, source },
        #[cfg(target_os = "linux")]
        Some(Errno::UCLEAN) => DepotError::Unreadable { digest, source },
        _ => failed("read", &path)(source),
    }
}

/// Names what was being done, and to which path.
pub(crate) fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DepotError {
    let path = path.to_owned();
    move |source| DepotError::Io {
        action,
        path,
        source,
    }
}
