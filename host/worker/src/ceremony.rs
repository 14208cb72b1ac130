//! The files of a ceremony's parameters, which proofs for Ethereum are made with.
//!
//! A file is named after its digest. The prover process checks the points that it reads, so no file
//! needs to be trusted.

use std::fs::{self, File};
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::io::{self, Write as _};
use std::path::Path;

use aureole_store::{BLOB_BYTES_MAX, Digest, SharedBlobs};

use crate::error::Error;

/// Fetches parameters from the depot into the folder, unless they are there.
///
/// # Errors
/// [`Error::Depot`], and [`Error::Ceremony`] if the file cannot be written.
pub async fn fetch_ceremony(
    folder: &Path,
    depot: &SharedBlobs,
    digest: &Digest,
) -> Result<(), Error> {
    let path = folder.join(format!("{digest}.params"));
    if path.exists() {
        return Ok(());
    }
    let bytes = depot.get(digest, BLOB_BYTES_MAX).await?;
    let written = tokio::task::spawn_blocking(move || write(&path, &bytes)).await;
    written
        .map_err(|_| Error::Stopped)?
        .map_err(Error::Ceremony)
}

/// The k and digest of the largest parameters in the folder. They are for circuits of 2^k rows.
///
/// # Errors
/// If the folder cannot be read.
pub fn largest_ceremony(folder: &Path) -> io::Result<Option<(u32, Digest)>> {
    let largest = aureole_prover::largest_ceremony(folder).map_err(io::Error::other)?;
    Ok(largest.map(|(k, digest)| (k, Digest::from_bytes(digest))))
}

/// Writes a file under a random name, and renames it when it is complete. Several leases may fetch it at the same
/// time.
fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let random = RandomState::new().build_hasher().finish();
    let unfinished = path.with_extension(format!("{random:016x}"));
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let written = File::create_new(&unfinished).and_then(|mut file| {
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&unfinished, path)
    });
    if written.is_err() {
        // If removal fails too, the temporary file stays. It is never read.
        let _ = fs::remove_file(&unfinished);
    }
    written
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    #[test]
    fn parameters_that_several_leases_fetch_at_once_are_whole_at_any_moment() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.params");
        let bytes = vec![7; 1 << 20];
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..8 {
                        write(&path, &bytes).unwrap();
                        assert!(fs::read(&path).unwrap() == bytes);
                    }
                });
            }
        });
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
