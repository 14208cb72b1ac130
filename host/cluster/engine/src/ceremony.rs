//! The files of a ceremony's parameters, which proofs for Ethereum are made with.
//!
//! A file is named after its digest. The prover process checks each file that it reads.

use std::fs::{self, File};
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::io;
use std::path::Path;

use aureole_api::ceremony::is_name;
use aureole_ledger::CeremonyParams;
use aureole_store::{Digest, SharedBlobs};

use crate::error::Error;

/// Fetches parameters from the depot into the folder, unless they are there.
///
/// # Errors
/// [`Error::Depot`], and [`Error::Ceremony`] if the file cannot be written.
pub async fn fetch_ceremony(
    folder: &Path,
    depot: &SharedBlobs,
    ceremony: &str,
    digest: &Digest,
) -> Result<(), Error> {
    let folder = match ceremony {
        CeremonyParams::DEFAULT => folder.to_owned(),
        name if is_name(name) => folder.join(name),
        _ => return Err(Error::Ceremony(io::ErrorKind::InvalidFilename.into())),
    };
    let path = folder.join(format!("{digest}.params"));
    if path.exists() {
        return Ok(());
    }
    let blob = depot.file(digest).await?;
    let written =
        tokio::task::spawn_blocking(move || write(&path, |file| blob.copy_to(file))).await;
    written
        .map_err(|_| Error::Stopped)?
        .map_err(Error::Ceremony)
}

/// Writes a file under a random name, and renames it when it is complete. Several leases may fetch it at the same
/// time.
pub(crate) fn write(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let random = RandomState::new().build_hasher().finish();
    let unfinished = path.with_extension(format!("{random:016x}.part"));
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let written = File::create_new(&unfinished).and_then(|mut file| {
        fill(&mut file)?;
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
    use std::io::Write as _;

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
                        write(&path, |file| file.write_all(&bytes)).unwrap();
                        assert!(fs::read(&path).unwrap() == bytes);
                    }
                });
            }
        });
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
