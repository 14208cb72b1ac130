//! Files of keys and certificates. Writes are atomic, and only the owner can read secrets.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use aureole_files::Unfinished;

/// Our keys and certificates are never larger than this.
pub(crate) const FILE_BYTES_MAX: u64 = 64 << 10;

/// A file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// Reading or writing failed.
    #[error("{} cannot be {action}", path.display())]
    Io {
        /// The operation that failed.
        action: &'static str,
        /// The file.
        path: PathBuf,
        /// The system's error.
        #[source]
        source: io::Error,
    },
    /// The file is too large for a key or certificate.
    #[error("{} has {bytes} bytes, but a key or certificate has at most {FILE_BYTES_MAX}", path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// Its size.
        bytes: u64,
    },
}

/// Reads a small text file.
pub fn read(path: &Path) -> Result<String, FileError> {
    read_with(path, aureole_text::read)
}

/// Reads a small file.
pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>, FileError> {
    read_with(path, |path| fs::read(path))
}

fn read_with<T>(path: &Path, read: fn(&Path) -> io::Result<T>) -> Result<T, FileError> {
    let failed = |source| FileError::Io {
        action: "read",
        path: path.to_owned(),
        source,
    };
    let bytes = fs::metadata(path).map_err(failed)?.len();
    if bytes > FILE_BYTES_MAX {
        return Err(FileError::TooLarge {
            path: path.to_owned(),
            bytes,
        });
    }
    read(path).map_err(failed)
}

/// Writes or replaces a file that only its owner may read.
pub fn write_private(path: &Path, text: &[u8]) -> Result<(), FileError> {
    write(path, text, 0o600)
}

/// Writes or replaces a world-readable file.
pub fn write_public(path: &Path, text: &[u8]) -> Result<(), FileError> {
    write(path, text, 0o644)
}

fn write(path: &Path, text: &[u8], mode: u32) -> Result<(), FileError> {
    let written = || {
        let mut unfinished = Unfinished::with_mode(path, mode)?;
        unfinished.file().write_all(text)?;
        unfinished.finish()
    };
    written().map_err(|source| FileError::Io {
        action: "written",
        path: path.to_owned(),
        source,
    })
}

#[cfg(test)]
mod tests {
    //! Modes, replacement and refusals.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{FileError, read, write_private, write_public};
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn a_private_file_is_its_owners_alone_also_when_it_replaces_a_public_one() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("tls/node.key");
        write_public(&path, b"old").unwrap();
        write_private(&path, b"new").unwrap();
        assert_eq!(read(&path).unwrap(), "new");
        let mode = std::fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn a_missing_and_an_oversized_file_are_named() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ca.pem");
        let missing = read(&path).unwrap_err();
        assert!(matches!(missing, FileError::Io { .. }), "{missing:?}");
        assert!(missing.to_string().contains("ca.pem"), "{missing}");
        std::fs::write(&path, vec![b'x'; 65 << 10]).unwrap();
        let large = read(&path).unwrap_err();
        assert!(
            matches!(large, FileError::TooLarge { bytes: 66_560, .. }),
            "{large:?}"
        );
    }
}
