//! Notices that a coordinator's folder is a copy, and names the log that goes on after a restore.
//!
//! After a backup was made, the original may have signed checkpoints that the copy knows nothing of.
//! So a copy must not sign with the same key. The folder has a file that records its own time of
//! creation, and a copy of that file has another. `restore.sh` also overwrites it, and so must an
//! operator who restores a snapshot of the whole file system.

use std::fs::{self, Metadata};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::UNIX_EPOCH;

use aureole_ledger::commands::LogBranch;
use aureole_receipts::limits::NAME_BYTES_MAX;

/// What follows the first origin in the origin of a restored log.
const RESTORED: &str = "/restored-";

/// The longest end of such an origin, from [`RESTORED`] on.
const SUFFIX_BYTES_MAX: usize = 64;

/// Whether this member's folder is a copy that the cluster has not dealt with yet.
#[derive(Debug)]
pub struct CopyCheck {
    file: PathBuf,
    is_copy: AtomicBool,
}

// === impl CopyCheck ===

impl CopyCheck {
    /// Reads the file, or writes it if it is absent. A file that cannot be read counts as a copy.
    /// Blocking; called once at start.
    pub fn open(file: PathBuf) -> Self {
        let read =
            || Ok::<_, io::Error>(fs::read(&file)? != birth(&fs::metadata(&file)?).as_bytes());
        let is_copy = match read() {
            Ok(is_copy) => is_copy,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                record(&file);
                false
            }
            Err(_) => true,
        };
        Self {
            file,
            is_copy: AtomicBool::new(is_copy),
        }
    }

    pub(crate) fn is_copy(&self) -> bool {
        self.is_copy.load(Ordering::SeqCst)
    }

    /// Makes this folder the original. Blocking.
    pub(super) fn settle(&self) {
        record(&self.file);
        self.is_copy.store(false, Ordering::SeqCst);
    }
}

/// What a copy of a file does not share with it. Not every file system records a time of creation.
fn birth(file: &Metadata) -> String {
    let created = file.created().ok();
    match created.and_then(|created| created.duration_since(UNIX_EPOCH).ok()) {
        Some(created) => format!("created {}\n", created.as_nanos()),
        None => format!("inode {}\n", file.ino()),
    }
}

/// Writes the file. After a failure the next start tries again.
fn record(file: &Path) {
    let write = || {
        aureole_files::write(file, |open| {
            let birth = birth(&open.metadata()?);
            open.write_all(birth.as_bytes())
        })
    };
    if let Err(error) = write() {
        tracing::warn!(file = %file.display(), %error,
            "cannot write the file by which a restore of this folder is noticed");
    }
}

/// The origin of a restored log. It names the first log, the key before it, and their common leaves.
pub(super) fn origin_of(first: &str, branch: &LogBranch) -> String {
    let LogBranch {
        id,
        predecessor,
        size,
    } = branch;
    format!(
        "{}{RESTORED}{id:016x}-from-{predecessor:08x}-at-{size}",
        stem(first)
    )
}

/// Whether an origin is that of the first log, or of one that was restored from it.
pub(super) fn descends_from(origin: &str, first: &str) -> bool {
    let rest = origin.strip_prefix(stem(first));
    origin == first || rest.is_some_and(|rest| rest.starts_with(RESTORED))
}

/// As much of the first origin as leaves room for the rest.
fn stem(first: &str) -> &str {
    let end = first.floor_char_boundary(NAME_BYTES_MAX - SUFFIX_BYTES_MAX);
    first.get(..end).unwrap_or(first)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    #[test]
    fn a_file_that_was_overwritten_is_a_copy_until_it_is_settled_and_a_moved_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let (file, moved) = (folder.path().join("one"), folder.path().join("other"));
        assert!(!CopyCheck::open(file.clone()).is_copy());
        fs::rename(file, &moved).unwrap();
        assert!(!CopyCheck::open(moved.clone()).is_copy());
        fs::write(&moved, "restored\n").unwrap();
        assert!(CopyCheck::open(moved.clone()).is_copy());
        let again = CopyCheck::open(moved.clone());
        assert!(again.is_copy(), "a restart settles nothing");
        again.settle();
        assert!(!again.is_copy() && !CopyCheck::open(moved).is_copy());
    }

    #[test]
    fn the_longest_origin_has_room_for_a_restore() {
        let branch = LogBranch {
            id: u64::MAX,
            predecessor: u32::MAX,
            size: u64::MAX,
        };
        let first = "é".repeat(NAME_BYTES_MAX / 2);
        let origin = origin_of(&first, &branch);
        assert!(origin.len() <= NAME_BYTES_MAX && descends_from(&origin, &first));
        assert!(!descends_from("example.org/log2", "example.org/log"));
    }
}
