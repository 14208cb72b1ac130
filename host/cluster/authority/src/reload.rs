//! Notices new certificate files.
//!
//! It compares their contents. Times and inodes would mislead: Kubernetes swaps a link above the files, and `cp -p`
//! keeps the time.

use std::error::Error;
use std::path::PathBuf;

use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tower::BoxError;
use zeroize::Zeroizing;

use crate::files::read_bytes;

/// Puts the files to use, and returns whether they differ from those in use.
type Take = Box<dyn Fn() -> Result<bool, BoxError> + Send + Sync>;

/// Watches the files of one certificate.
pub struct Reloader {
    files: Vec<PathBuf>,
    take: Take,
    seen: Mutex<Seen>,
}

#[derive(Clone, Copy, Default)]
struct Seen {
    /// The digest of the files at the last look.
    digest: [u8; 32],
    /// How many looks in a row have refused exactly these files.
    refusals: u32,
}

// === impl Reloader ===

impl Reloader {
    /// `take` puts the files to use and returns whether they are new, or it leaves the old ones in use.
    pub fn new<E: Into<BoxError>>(
        files: Vec<PathBuf>,
        take: impl Fn() -> Result<bool, E> + Send + Sync + 'static,
    ) -> Self {
        Self {
            files,
            take: Box::new(move || take().map_err(Into::into)),
            seen: Mutex::default(),
        }
    }

    /// Reads the files, and takes them if they have changed. Blocks for the disk.
    pub fn look(&self) {
        let mut digest = Sha256::new();
        for file in &self.files {
            digest.update(Zeroizing::new(read_bytes(file).unwrap_or_default()));
        }
        let (digest, before) = (digest.finalize().into(), *self.seen.lock());
        let refused_before = match before.digest == digest {
            true if before.refusals == 0 => return,
            true => before.refusals,
            false => 0,
        };
        let refusals = match (self.take)() {
            Ok(is_new) => {
                if is_new {
                    tracing::info!(files = ?self.files, "took new certificate files");
                }
                0
            }
            Err(error) => {
                // The first refusal may have met a copy half-way.
                if refused_before == 1 {
                    let error: &dyn Error = &*error;
                    tracing::warn!(
                        error,
                        "cannot use the new certificate files; the old ones stay in use"
                    );
                }
                refused_before.saturating_add(1)
            }
        };
        *self.seen.lock() = Seen { digest, refusals };
    }

    /// Whether the files are wrong, so that the process could not start with them.
    pub fn refuses(&self) -> bool {
        self.seen.lock().refusals > 1
    }
}

impl std::fmt::Debug for Reloader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reloader")
            .field("files", &self.files)
            .finish_non_exhaustive()
    }
}
