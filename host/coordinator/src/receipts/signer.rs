//! Signs checkpoints. Only the leader signs, only committed leaves, and only if the log continues
//! the newest checkpoint.

use std::sync::Arc;

use aureole_receipts::{
    Checkpoint, CheckpointError, Hash, Head, Log, LogError, Note, NoteError, ProofError, SignerKey,
    TrustError, TrustedKeys, VerifierKey, verify_consistency,
};
use aureole_store::{TileLog, TileLogError};
use thiserror::Error;

use crate::runtime::apart;
use crate::{Coordinator, ProposeError};

/// Why there is no checkpoint.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SignerError {
    /// This member does not lead, or has stopped: it signs nothing.
    #[error("only the leader signs checkpoints")]
    NotLeader(#[from] ProposeError),
    /// The log has fewer leaves than requested.
    #[error("the log of proofs has {have} leaves, {needed} were requested")]
    Short {
        /// The number of leaves in the log.
        have: u64,
        /// The number of leaves requested.
        needed: u64,
    },
    /// The tiles on this disk cannot be read or written.
    #[error("the tiles of the log of proofs cannot be read or written")]
    Tiles(#[from] TileLogError),
    /// The tiles on this disk are incomplete or malformed.
    #[error("the tiles of the log of proofs are inconsistent")]
    Log(#[from] LogError<TileLogError>),
    /// The tiles on this disk do not match the ledger.
    #[error("the tiles of {size} leaves have the root {found}, the ledger expects {expected}")]
    Root {
        /// The number of leaves.
        size: u64,
        /// The root hash of the tiles.
        found: Hash,
        /// The ledger's root.
        expected: Hash,
    },
    /// The new checkpoint would be inconsistent with the newest signed one.
    #[error("the log of proofs does not continue the newest checkpoint, so no new one is signed")]
    Inconsistent(#[source] ProofError),
    /// The newest checkpoint on this disk is invalid, or belongs to another log.
    #[error("the newest checkpoint on this disk is invalid")]
    Checkpoint(#[from] CheckpointError),
    /// The file of the newest checkpoint is not a signed note.
    #[error("the newest checkpoint on this disk is not a signed note")]
    Note(#[from] NoteError),
    /// The newest checkpoint on this disk belongs to another log.
    #[error(
        "the newest checkpoint on this disk belongs to the log {found:?}, this log is {expected:?}"
    )]
    Origin {
        /// The checkpoint's origin.
        found: String,
        /// The origin of the key.
        expected: String,
    },
    /// The runtime is shutting down.
    #[error("this member is stopping")]
    Stopped,
}

/// Signs checkpoints of the log, on the leader.
#[derive(Clone, Debug)]
pub struct CheckpointSigner {
    coordinator: Coordinator,
    key: Arc<SignerKey>,
    trusted: Arc<TrustedKeys>,
}

// === impl CheckpointSigner ===

impl CheckpointSigner {
    /// Creates a signer with the log key, which all members share.
    ///
    /// # Errors
    /// [`TrustError`], which cannot occur with a single key.
    pub fn new(coordinator: Coordinator, key: SignerKey) -> Result<Self, TrustError> {
        let trusted = TrustedKeys::new(vec![key.verifier().clone()])?;
        Ok(Self {
            coordinator,
            key: Arc::new(key),
            trusted: Arc::new(trusted),
        })
    }

    /// Returns the key that verifies the checkpoints.
    pub fn verifier(&self) -> &VerifierKey {
        self.key.verifier()
    }

    /// Returns the keys that a receipt of this log is made and checked with.
    pub fn trusted(&self) -> &TrustedKeys {
        &self.trusted
    }

    /// Returns the size and text of the newest checkpoint on this disk.
    ///
    /// # Errors
    /// [`SignerError`] if it cannot be read or belongs to another log.
    pub async fn newest(&self) -> Result<Option<(u64, String)>, SignerError> {
        let (log, origin) = (Arc::clone(self.coordinator.log()), self.origin());
        on_disk(move || {
            let Some(note) = log.checkpoint()? else {
                return Ok(None);
            };
            let size = head_of(&note, &origin)?.size;
            Ok(Some((size, note)))
        })
        .await
    }

    /// Returns a checkpoint of at least `leaves` leaves: the newest one if it is large enough,
    /// otherwise a new one. It is on disk when this returns.
    ///
    /// # Errors
    /// [`SignerError`]: nothing was signed.
    pub async fn covering(&self, leaves: u64) -> Result<String, SignerError> {
        match self.newest().await? {
            Some((size, note)) if size >= leaves => return Ok(note),
            _ => {}
        }
        // After this, every leaf that any leader may have signed is applied here.
        self.coordinator.linearizable().await?;
        let head = self.coordinator.read(|state| state.log().head());
        if head.size < leaves {
            return Err(SignerError::Short {
                have: head.size,
                needed: leaves,
            });
        }
        let (log, key) = (Arc::clone(self.coordinator.log()), Arc::clone(&self.key));
        on_disk(move || sign(&log, &key, &head)).await
    }

    /// Stores a checkpoint that another member signed, if it is consistent with this member's log.
    /// Does nothing if this member has the same or a newer one, or lacks some of its leaves.
    ///
    /// # Errors
    /// [`SignerError`]: the checkpoint is invalid, or inconsistent with this member's log.
    pub async fn adopt(&self, note: String) -> Result<(), SignerError> {
        let log = Arc::clone(self.coordinator.log());
        let trusted = Arc::clone(&self.trusted);
        on_disk(move || {
            let opened = Checkpoint::open(&note, &trusted)?;
            let head = *opened.checkpoint.head();
            let origin = opened.checkpoint.origin().to_owned();
            if head.size > log.size() {
                return Ok(());
            }
            log.sign(head.size, |newest| {
                let fresh = continues(&log, newest.as_deref(), &origin, &head)?;
                Ok::<_, SignerError>(fresh.then_some(note))
            })?;
            Ok(())
        })
        .await
    }

    fn origin(&self) -> String {
        self.key.verifier().name().to_owned()
    }
}

/// Signs a head of the ledger's tree, unless the newest checkpoint has as many leaves.
fn sign(log: &TileLog, key: &SignerKey, head: &Head) -> Result<String, SignerError> {
    let have = log.settle()?;
    if have < head.size {
        return Err(SignerError::Short {
            have,
            needed: head.size,
        });
    }
    let origin = key.verifier().name();
    let signed = log.sign(head.size, |newest| {
        if !continues(log, newest.as_deref(), origin, head)? {
            return Ok(None);
        }
        let note = Checkpoint::new(origin, *head)?.sign(&[key])?;
        Ok::<_, SignerError>(Some(note.to_string()))
    })?;
    let newest = match signed {
        Some(note) => Some(note),
        None => log.checkpoint()?,
    };
    newest.ok_or(SignerError::Short {
        have: 0,
        needed: head.size,
    })
}

/// Returns whether a head is newer than the newest checkpoint. Returns an error if it is
/// inconsistent with that checkpoint or with the tiles on this disk.
fn continues(
    log: &TileLog,
    newest: Option<&str>,
    origin: &str,
    head: &Head,
) -> Result<bool, SignerError> {
    let mut tiles = Log::new(log, head.size);
    let found = tiles.root_at(head.size)?;
    if found != head.root {
        return Err(SignerError::Root {
            size: head.size,
            found,
            expected: head.root,
        });
    }
    let Some(newest) = newest else {
        return Ok(true);
    };
    let before = head_of(newest, origin)?;
    let (old, new) = match before.size <= head.size {
        true => (&before, head),
        // An older head must be a prefix of the newest checkpoint.
        false => (head, &before),
    };
    let proof = Log::new(log, new.size).consistency(old.size)?;
    verify_consistency(old, new, &proof).map_err(SignerError::Inconsistent)?;
    Ok(head.size > before.size)
}

/// Reads the head of a checkpoint that this member has kept.
fn head_of(note: &str, origin: &str) -> Result<Head, SignerError> {
    let note: Note = note.parse()?;
    let checkpoint: Checkpoint = note.text().parse()?;
    if checkpoint.origin() != origin {
        return Err(SignerError::Origin {
            found: checkpoint.origin().to_owned(),
            expected: origin.to_owned(),
        });
    }
    Ok(*checkpoint.head())
}

/// Runs file work where it may block.
async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SignerError> + Send + 'static,
) -> Result<T, SignerError> {
    apart(work).await.map_err(|_| SignerError::Stopped)?
}
