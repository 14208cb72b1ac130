//! The keys of private inputs: on the disks of a majority, and destroyed when the task has ended.
//!
//! Keys are copied directly to the other members' vaults, not through Raft's log. Each encrypted
//! input has its own key, stored under the task and the digest of the encrypted data. The ledger
//! has that digest, so the right key is found even if a submission was repeated on another member.

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use async_trait::async_trait;
use aureole_leadership::MemberHealth;
use aureole_ledger::codes;
use aureole_ledger::{Digest, State, TaskId, TaskKind};
use aureole_store::{
    InputKey, InputVault, KeyInfo, Sealed, Secret, VaultError, is_disk_full, seal_input, seal_with,
};
use futures::stream::{FuturesUnordered, StreamExt as _};
use thiserror::Error;

use super::client::{Peer, peers_of};
use super::limits::PUT_PATIENCE;
use super::peers::{Membership, Peers};
use super::spread::{PeerLimits, spread};
use crate::verify::{InputKeys, KeyError};

/// The status of a sealed input according to the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputStatus {
    /// The task is unknown: its submission may be in flight, or it was forgotten long ago.
    Unknown,
    /// The task may still need it.
    Live,
    /// The task has ended, or has another input.
    Ended,
}

/// Why a key was not stored or read.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum KeysError {
    /// This member's vault failed.
    #[error("the store of input keys failed")]
    Vault(#[from] VaultError),
    /// Too few members have the key on disk.
    #[error(
        "only {stored} of {members} coordinators have stored the key, and {needed} must have it"
    )]
    NoMajority {
        /// Members that have it.
        stored: u32,
        /// Members that must have it.
        needed: u32,
        /// Voting members.
        members: u32,
    },
    /// No answering member has the key, and at least one did not answer.
    #[error("this member lacks the key of {task}, and not every other member answered: {detail}")]
    Unreachable {
        /// The task.
        task: TaskId,
        /// The errors of the members that did not answer.
        detail: String,
    },
    /// This member's disk hangs, so the key was not offered to it.
    #[error("the coordinator's disk hangs")]
    DiskHangs,
    /// The async runtime is shutting down.
    #[error("the process is stopping")]
    Stopped,
}

type StatusLookup = Box<dyn Fn(TaskId, &Digest) -> InputStatus + Send + Sync>;

/// The keys of private inputs. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct KeyRing {
    inner: Arc<Inner>,
}

struct Inner {
    vault: InputVault,
    peers: Arc<dyn Peers>,
    lookup: OnceLock<StatusLookup>,
    health: OnceLock<Arc<MemberHealth>>,
    lanes: PeerLimits,
    patience: Duration,
}

// === impl InputStatus ===

impl InputStatus {
    /// Looks up the status of a task's sealed input.
    pub fn of(state: &State, task: TaskId, input: &Digest) -> Self {
        match state.task(&task) {
            None => Self::Unknown,
            Some(record) => match &record.kind {
                TaskKind::Prove { input: named, .. } if named == input && !record.is_finished() => {
                    Self::Live
                }
                _ => Self::Ended,
            },
        }
    }
}

// === impl KeysError ===

impl KeysError {
    /// The stable code that a caller of the platform sees.
    #[must_use]
    pub fn code(&self) -> codes::Code {
        match self {
            Self::NoMajority { .. } => codes::node::NO_MAJORITY,
            _ if self.is_disk_full() => codes::node::DISK_FULL,
            _ => codes::node::STORAGE,
        }
    }

    fn is_disk_full(&self) -> bool {
        matches!(self, Self::Vault(VaultError::Io { source, .. }) if is_disk_full(source))
    }
}

// === impl KeyRing ===

impl KeyRing {
    /// Creates a key ring from this member's vault and its peers.
    pub fn new(vault: InputVault, peers: Arc<dyn Peers>) -> Self {
        Self::with_patience(vault, peers, PUT_PATIENCE)
    }

    /// Like [`Self::new`], with a timeout for storing a key on a majority. Default 5 s.
    pub fn with_patience(vault: InputVault, peers: Arc<dyn Peers>, patience: Duration) -> Self {
        Self {
            inner: Arc::new(Inner {
                vault,
                peers,
                lookup: OnceLock::new(),
                health: OnceLock::new(),
                lanes: PeerLimits::default(),
                patience,
            }),
        }
    }

    /// Sets the function that looks up a sealed input in the ledger. Only the first call counts.
    /// Until then, the status of every input is unknown.
    pub fn attach(&self, lookup: impl Fn(TaskId, &Digest) -> InputStatus + Send + Sync + 'static) {
        let _ = self.inner.lookup.set(Box::new(lookup));
    }

    /// Refuses new inputs while the member's disk hangs, because each would hold a thread and its memory until the
    /// disk answers. Also reports a full disk.
    pub(crate) fn attach_disk(&self, health: Arc<MemberHealth>) {
        let _ = self.inner.health.set(health);
    }

    /// Encrypts a task's input. When this returns, the key is on a majority's disks. The caller
    /// must store the encrypted bytes before it proposes their digest.
    ///
    /// # Errors
    /// [`KeysError::NoMajority`], [`KeysError::Vault`]: nothing may rely on the input.
    pub async fn seal(&self, task: TaskId, input: Secret) -> Result<Sealed, KeysError> {
        let sealed = self.encrypt(None, task, input).await?;
        self.store(task, sealed.digest, sealed.key.clone()).await?;
        Ok(sealed)
    }

    /// The first half of [`Self::seal`]: encrypts an input, under the submitter's key if it has one.
    ///
    /// # Errors
    /// As [`Self::seal`].
    pub async fn encrypt(
        &self,
        key: Option<InputKey>,
        task: TaskId,
        input: Secret,
    ) -> Result<Sealed, KeysError> {
        let health = self.inner.health.get();
        if health.is_some_and(|health| health.disk_hangs()) {
            return Err(KeysError::DiskHangs);
        }
        blocking(move || match key {
            Some(key) => seal_with(key, task, input.expose()),
            None => seal_input(task, input.expose()),
        })
        .await
    }

    /// The second half: stores the key on a majority's disks.
    ///
    /// # Errors
    /// As [`Self::seal`].
    pub async fn store(
        &self,
        task: TaskId,
        digest: Digest,
        key: InputKey,
    ) -> Result<(), KeysError> {
        let (here, there) = tokio::join!(
            self.keep(task, digest, key.clone()),
            self.replicate(task, digest, key)
        );
        here.and(there)
    }

    async fn replicate(&self, task: TaskId, input: Digest, key: InputKey) -> Result<(), KeysError> {
        let (group, peers) = self.peers();
        let put = move |peer: Peer| {
            let key = key.clone();
            async move { peer.put_key(task, &input, &key).await }
        };
        spread(&group, peers, &self.inner.lanes, self.inner.patience, put)
            .await
            .map_err(|too_few| KeysError::NoMajority {
                stored: too_few.stored,
                needed: too_few.needed,
                members: too_few.members,
            })
    }

    /// Stores a key on this member's disk, unless its task has ended.
    pub(super) async fn keep(
        &self,
        task: TaskId,
        input: Digest,
        key: InputKey,
    ) -> Result<(), KeysError> {
        if self.status(task, &input) == InputStatus::Ended {
            return Ok(());
        }
        let vault = self.inner.vault.clone();
        let stored = blocking(move || vault.put(task, &input, &key)).await;
        // Every member stores each key, so all notice at once if their disks share a quota or lack inodes.
        if stored.as_ref().is_err_and(KeysError::is_disk_full)
            && let Some(health) = self.inner.health.get()
        {
            health.note_disk_full();
        }
        stored?;
        // The task may have ended during the write, and its cleanup would have missed this key.
        if self.status(task, &input) == InputStatus::Ended {
            self.forget(task, input).await?;
        }
        Ok(())
    }

    /// This member's own copy of a key.
    pub(super) async fn own(
        &self,
        task: TaskId,
        input: Digest,
    ) -> Result<Option<InputKey>, KeysError> {
        let vault = self.inner.vault.clone();
        blocking(move || vault.key(task, &input)).await
    }

    /// Destroys this member's copy of a key; returns whether there was one.
    ///
    /// # Errors
    /// [`KeysError::Vault`].
    pub async fn forget(&self, task: TaskId, input: Digest) -> Result<bool, KeysError> {
        let vault = self.inner.vault.clone();
        blocking(move || vault.destroy(task, &input)).await
    }

    /// Destroys this member's keys of ended tasks. Returns them, so that the caller can remove
    /// their sealed inputs too.
    ///
    /// # Errors
    /// [`KeysError::Vault`]: the next sweep retries the remaining keys.
    pub async fn sweep(&self) -> Result<Vec<(TaskId, Digest)>, KeysError> {
        let mut ended = self.all().await?;
        ended.retain(|key| self.status(key.task, &key.input) == InputStatus::Ended);
        self.destroy(ended).await
    }

    /// Destroys this member's [orphans](Self::orphans) and returns them. The ledger must be [caught
    /// up](crate::Coordinator::caught_up), or tasks in unapplied entries would count as unknown.
    ///
    /// # Errors
    /// [`KeysError::Vault`]: the next sweep retries the remaining keys.
    pub async fn sweep_orphans(&self, grace: Duration) -> Result<Vec<(TaskId, Digest)>, KeysError> {
        let orphans = self.orphans(grace).await?;
        self.destroy(orphans).await
    }

    /// Returns this member's keys that are older than `grace` and whose task is not in its ledger.
    /// A submission must not take longer than `grace`.
    ///
    /// # Errors
    /// [`KeysError::Vault`].
    pub(super) async fn orphans(&self, grace: Duration) -> Result<Vec<KeyInfo>, KeysError> {
        let mut orphans = self.all().await?;
        orphans.retain(|key| {
            self.status(key.task, &key.input) == InputStatus::Unknown
                // After the clock was set back, the time may be in the future. Keep such keys.
                && key.stored_at.elapsed().is_ok_and(|age| age >= grace)
        });
        Ok(orphans)
    }

    /// Destroys keys. It continues after a failure, or one key could block the others in every
    /// sweep.
    async fn destroy(&self, keys: Vec<KeyInfo>) -> Result<Vec<(TaskId, Digest)>, KeysError> {
        let (mut destroyed, mut failed) = (Vec::new(), None);
        for KeyInfo { task, input, .. } in keys {
            match self.forget(task, input).await {
                Ok(true) => destroyed.push((task, input)),
                Ok(false) => {}
                Err(error) => failed = Some(error),
            }
        }
        failed.map_or(Ok(destroyed), Err)
    }

    /// Checks that this member's vault can be used.
    pub(super) async fn check(&self) -> Result<(), KeysError> {
        let vault = self.inner.vault.clone();
        blocking(move || vault.check()).await
    }

    /// Every key that this member has.
    pub(super) async fn all(&self) -> Result<Vec<KeyInfo>, KeysError> {
        let vault = self.inner.vault.clone();
        blocking(move || vault.keys()).await
    }

    /// Returns a key from this member's disk, or fetches it from a peer and stores it here. `None`
    /// if every member answers that it lacks the key.
    ///
    /// # Errors
    /// [`KeysError::Unreachable`], [`KeysError::Vault`]: another attempt may succeed.
    pub async fn find(&self, task: TaskId, input: Digest) -> Result<Option<InputKey>, KeysError> {
        match self.own(task, input).await {
            Ok(Some(key)) => return Ok(Some(key)),
            Ok(None) => {}
            Err(KeysError::Vault(VaultError::BadKey { bytes, .. })) => {
                tracing::warn!(%task, bytes,
                    "an input key is damaged on disk; fetching it from another member");
                self.forget(task, input).await?;
            }
            Err(error) => return Err(error),
        }
        let (_, peers) = self.peers();
        // Ask all peers at once, because one timeout takes half a lease.
        let ask = |peer: Peer| async move { peer.key(task, &input).await };
        let mut answers: FuturesUnordered<_> = peers.into_iter().map(ask).collect();
        let mut silent = Vec::new();
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(Some(key)) => {
                    self.keep(task, input, key.clone()).await?;
                    return Ok(Some(key));
                }
                Ok(None) => {}
                Err(error) => silent.push(error.to_string()),
            }
        }
        if silent.is_empty() {
            return Ok(None);
        }
        let detail = silent.join("; ");
        Err(KeysError::Unreachable { task, detail })
    }

    fn status(&self, task: TaskId, input: &Digest) -> InputStatus {
        let lookup = self.inner.lookup.get();
        lookup.map_or(InputStatus::Unknown, |lookup| lookup(task, input))
    }

    fn peers(&self) -> (Membership, Vec<Peer>) {
        let group = self.inner.peers.group();
        let peers = peers_of(&*self.inner.peers, &group);
        (group, peers)
    }
}

#[async_trait]
impl InputKeys for KeyRing {
    async fn key(&self, task: TaskId, input: Digest) -> Result<Option<[u8; 32]>, KeyError> {
        let key = self.find(task, input).await?;
        Ok(key.map(|key| *key.expose()))
    }
}

impl fmt::Debug for KeyRing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyRing")
            .field("vault", &self.inner.vault)
            .finish_non_exhaustive()
    }
}

/// Runs the vault's file work on a thread that may block.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, VaultError> + Send + 'static,
) -> Result<T, KeysError> {
    let done = tokio::task::spawn_blocking(work).await;
    Ok(done.map_err(|_| KeysError::Stopped)??)
}
