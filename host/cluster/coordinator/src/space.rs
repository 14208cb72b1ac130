//! Recognises the errors of a full disk.

use std::io;

/// Returns whether a write failed for lack of bytes, inodes or quota.
pub(crate) fn is_disk_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}
