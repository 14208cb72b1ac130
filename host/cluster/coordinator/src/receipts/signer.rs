//! Signs checkpoints. Only the leader signs, only committed leaves, and only if the log continues
//! the newest checkpoint. A leader whose folder is a copy first gives the log a new key.

use std::sync::Arc;

use aureole_consensus::apart;
use aureole_ledger::State;
use aureole_ledger::commands::{BranchLog, LogBranch};
use aureole_receipts::{
    Checkpoint, CheckpointError, Hash, Head, KeyError, Log, LogError, Note, NoteError, ProofError,
    SignerKey, TrustError, TrustedKeys, VerifierKey, verify_consistency,
};
use aureole_store::{TileLog, TileLogError};
use thiserror::Error;
use tokio::sync::Mutex;

use super::restore::{CopyCheck, descends_from, origin_of};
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
    /// The key of a restored log cannot be derived.
    #[error("the key of the restored log cannot be derived")]
    Key(#[from] KeyError),
    /// The key cannot be trusted, which cannot occur with a single key.
    #[error("the log's key is unusable")]
    Trust(#[from] TrustError),
    /// The operating system gave no randomness.
    #[error("the operating system gave no randomness for the restored log's key")]
    Randomness(#[from] getrandom::Error),
    /// The runtime is shutting down.
    #[error("this member is stopping")]
    Stopped,
}

/// Signs checkpoints of the log, on the leader.
#[derive(Clone, Debug)]
pub struct CheckpointSigner {
    coordinator: Coordinator,
    /// The key of the log until its first restore. Later keys are derived from it.
    first: Arc<SignerKey>,
    folder: Arc<CopyCheck>,
    /// Held while a copy is settled, so that one restore makes one key.
    settling: Arc<Mutex<()>>,
}

// === impl CheckpointSigner ===

impl CheckpointSigner {
    /// Creates a signer with the log key, which all members share.
    pub fn new(coordinator: Coordinator, key: SignerKey, folder: CopyCheck) -> Self {
        let folder = Arc::new(folder);
        coordinator.attach_folder(Arc::clone(&folder));
        Self {
            coordinator,
            first: Arc::new(key),
            folder,
            settling: Arc::default(),
        }
    }

    /// Returns the key that verifies the checkpoints, on the leader.
    ///
    /// # Errors
    /// [`SignerError`] if the log was restored and cannot get its new key now.
    pub async fn verifier(&self) -> Result<VerifierKey, SignerError> {
        self.branch_if_copy().await?;
        Ok(self.key()?.verifier().clone())
    }

    /// Returns the keys that a receipt of this log is made and checked with.
    ///
    /// # Errors
    /// [`SignerError::Key`] or [`SignerError::Trust`], which no valid key causes.
    pub fn trusted(&self) -> Result<TrustedKeys, SignerError> {
        Ok(TrustedKeys::new(vec![self.key()?.verifier().clone()])?)
    }

    /// The key that signs, as far as this member has applied the log.
    fn key(&self) -> Result<SignerKey, KeyError> {
        match self.coordinator.read(State::log_branch) {
            Some(branch) => self
                .first
                .derive(&origin_of(self.first.verifier().name(), &branch)),
            None => Ok(SignerKey::clone(&self.first)),
        }
    }

    /// Whether this member's folder is a copy that the cluster has not dealt with yet.
    pub(super) fn is_copy(&self) -> bool {
        self.folder.is_copy()
    }

    /// Whether this member leads from an original folder. Then the log has lost nothing, or has its
    /// new key already.
    pub(super) fn vouches(&self) -> bool {
        !self.is_copy() && self.coordinator.is_leading()
    }

    /// Makes this member's folder an original, after a leader has [vouched](Self::vouches).
    pub(super) async fn settle(&self) -> Result<(), SignerError> {
        let folder = Arc::clone(&self.folder);
        let settled = apart(move || folder.settle()).await;
        settled.map_err(|_| SignerError::Stopped)
    }

    /// Gives the log a new key, if this member leads from a copy.
    pub(super) async fn branch_if_copy(&self) -> Result<(), SignerError> {
        if !self.is_copy() {
            return Ok(());
        }
        let _one = self.settling.lock().await;
        if !self.is_copy() {
            return Ok(());
        }
        self.coordinator.linearizable().await?;
        let before = self.key()?;
        let branch = LogBranch {
            id: getrandom::u64()?,
            predecessor: before.verifier().id(),
            size: self.signed_size(&before).await?,
        };
        let now = self.coordinator.now();
        let _ = self.coordinator.propose(BranchLog { branch, now }).await?;
        self.settle().await?;
        tracing::warn!(
            before = %before.verifier(),
            now = %self.key()?.verifier(),
            shared_leaves = branch.size,
            "this folder was restored or copied, so the log of proofs goes on under a new key: \
             tell the auditors"
        );
        Ok(())
    }

    /// The size of the newest checkpoint of a key on this disk. The ledger may be larger, but workers
    /// can have added leaves since the restore.
    async fn signed_size(&self, key: &SignerKey) -> Result<u64, SignerError> {
        let newest = self.newest_of(key).await?;
        Ok(newest.map_or(0, |(size, _)| size))
    }

    /// Returns the size and text of the newest checkpoint on this disk. One from before a restore
    /// does not count.
    ///
    /// # Errors
    /// [`SignerError`] if it cannot be read or belongs to another log.
    pub async fn newest(&self) -> Result<Option<(u64, String)>, SignerError> {
        self.newest_of(&self.key()?).await
    }

    async fn newest_of(&self, key: &SignerKey) -> Result<Option<(u64, String)>, SignerError> {
        let (log, first) = (Arc::clone(self.coordinator.log()), self.first_origin());
        let origin = key.verifier().name().to_owned();
        on_disk(move || {
            let Some(note) = log.checkpoint()? else {
                return Ok(None);
            };
            let newest = checkpoint_of(&note, &first)?;
            Ok((newest.origin() == origin).then_some((newest.head().size, note)))
        })
        .await
    }

    /// Returns a checkpoint of at least `leaves` leaves: the newest one if it is large enough,
    /// otherwise a new one. It is on disk when this returns.
    ///
    /// # Errors
    /// [`SignerError`]: nothing was signed.
    pub async fn covering(&self, leaves: u64) -> Result<String, SignerError> {
        self.branch_if_copy().await?;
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
        let (log, key) = (Arc::clone(self.coordinator.log()), self.key()?);
        let first = self.first_origin();
        on_disk(move || sign(&log, &key, &first, &head)).await
    }

    /// Stores a checkpoint that another member signed, if it is consistent with this member's log.
    /// Does nothing if this member has the same or a newer one, or lacks some of its leaves. Nor
    /// if one of the two members has not heard of a restore yet.
    ///
    /// # Errors
    /// [`SignerError`]: the checkpoint is invalid, or inconsistent with this member's log.
    pub async fn adopt(&self, note: String) -> Result<(), SignerError> {
        let log = Arc::clone(self.coordinator.log());
        let (key, trusted, first) = (self.key()?, self.trusted()?, self.first_origin());
        on_disk(move || {
            if checkpoint_of(&note, &first).is_ok_and(|it| it.origin() != key.verifier().name()) {
                return Ok(());
            }
            let opened = Checkpoint::open(&note, &trusted)?;
            let head = *opened.checkpoint.head();
            let origin = opened.checkpoint.origin().to_owned();
            if head.size > log.size() {
                return Ok(());
            }
            log.sign(head.size, |newest| {
                let fresh = continues(&log, newest.as_deref(), &first, &origin, &head)?;
                Ok::<_, SignerError>(fresh.then_some(note))
            })?;
            Ok(())
        })
        .await
    }

    fn first_origin(&self) -> String {
        self.first.verifier().name().to_owned()
    }
}

/// Signs a head of the ledger's tree, unless the newest checkpoint has as many leaves.
fn sign(log: &TileLog, key: &SignerKey, first: &str, head: &Head) -> Result<String, SignerError> {
    let have = log.settle()?;
    if have < head.size {
        return Err(SignerError::Short {
            have,
            needed: head.size,
        });
    }
    let origin = key.verifier().name();
    let signed = log.sign(head.size, |newest| {
        if !continues(log, newest.as_deref(), first, origin, head)? {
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

/// Returns whether a head is newer than the newest checkpoint, or the first after a restore.
/// Returns an error if it is inconsistent with that checkpoint or with the tiles on this disk.
fn continues(
    log: &TileLog,
    newest: Option<&str>,
    first: &str,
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
    let newest = checkpoint_of(newest, first)?;
    let before = *newest.head();
    let (old, new) = match before.size <= head.size {
        true => (&before, head),
        // An older head must be a prefix of the newest checkpoint.
        false => (head, &before),
    };
    let proof = Log::new(log, new.size).consistency(old.size)?;
    verify_consistency(old, new, &proof).map_err(SignerError::Inconsistent)?;
    Ok(head.size > before.size || newest.origin() != origin)
}

/// Reads a checkpoint of the first log or of a restored one, without checking its signature.
fn checkpoint_of(note: &str, first: &str) -> Result<Checkpoint, SignerError> {
    let note: Note = note.parse()?;
    let checkpoint: Checkpoint = note.text().parse()?;
    if !descends_from(checkpoint.origin(), first) {
        return Err(SignerError::Origin {
            found: checkpoint.origin().to_owned(),
            expected: first.to_owned(),
        });
    }
    Ok(checkpoint)
}

/// Runs file work where it may block.
async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SignerError> + Send + 'static,
) -> Result<T, SignerError> {
    apart(work).await.map_err(|_| SignerError::Stopped)?
}
