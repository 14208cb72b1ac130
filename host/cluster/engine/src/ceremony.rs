//! The files of a ceremony's parameters, which proofs for Ethereum are made with.
//!
//! A file is named after its digest. The prover process checks each file that it reads.

use std::io;
use std::path::Path;

use aureole_api::ceremony::is_name;
use aureole_files::write;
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
