//! Maintains a member's log of proofs: writes leaves to disk, fetches missing ones from other
//! members, signs checkpoints on the leader, and stores them on the others.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::Channel;
use aureole_consensus::apart;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::log_client::LogClient;
use aureole_receipts::{Head, Tree, limits::NOTE_BYTES_MAX};
use aureole_store::{TileLog, TileLogError, Upkeep};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use super::damage::{Verdict, chain, inspect};
use super::signer::{CheckpointSigner, SignerError};
use crate::Coordinator;
use crate::blobs::Peers;
use crate::limits::{AUDIT_EVERY, AUDITS_APART, CHECKPOINT_EVERY, LOG_CALL_PATIENCE};

/// Settings for the maintenance of a member's log of proofs.
#[derive(Clone, Copy, Debug)]
pub struct LogMaintainerConfig {
    /// How often leaves are written and checkpoints signed or fetched. Default 1 s.
    pub every: Duration,
}

/// The upkeep of one member's log. Dropping it without [`LogMaintainer::stop`] ends it at once.
#[derive(Debug)]
pub struct LogMaintainer {
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

/// The state that the background tasks share.
struct Shared {
    every: Duration,
    coordinator: Coordinator,
    log: Arc<TileLog>,
    peers: Arc<dyn Peers>,
    signer: CheckpointSigner,
}

/// Why a member could not send missing entries.
#[derive(Debug, thiserror::Error)]
enum PullError {
    #[error("cannot connect to it")]
    Dial(#[from] crate::DialError),
    #[error("it refused the request or closed the connection: {}", .0.message())]
    Call(Box<tonic::Status>),
    #[error("it did not answer in time")]
    Silent,
    #[error("it does not have {0}")]
    Lacks(aureole_receipts::Tile),
    #[error("it sent invalid data")]
    Sent(#[from] TileLogError),
}

impl Default for LogMaintainerConfig {
    fn default() -> Self {
        Self {
            every: CHECKPOINT_EVERY,
        }
    }
}

// === impl LogMaintainer ===

impl LogMaintainer {
    /// Starts the upkeep.
    pub fn start(
        config: LogMaintainerConfig,
        coordinator: Coordinator,
        peers: Arc<dyn Peers>,
        signer: CheckpointSigner,
    ) -> Self {
        let stop = CancellationToken::new();
        let shared = Arc::new(Shared {
            every: config.every,
            log: Arc::clone(coordinator.log()),
            coordinator,
            peers,
            signer,
        });
        // An audit takes minutes while new leaves arrive, so it has its own task.
        let audits = tokio::spawn(run_audits(Arc::clone(&shared), stop.clone()));
        let rounds = tokio::spawn(run_rounds(shared, stop.clone()));
        Self {
            stop,
            tasks: vec![rounds, audits],
        }
    }

    /// Stops the background tasks and waits until they have ended.
    pub async fn stop(mut self) {
        self.stop.cancel();
        for task in std::mem::take(&mut self.tasks) {
            if let Err(error) = task.await {
                tracing::error!(%error, "a background task of the log of proofs failed");
            }
        }
    }
}

impl Drop for LogMaintainer {
    fn drop(&mut self) {
        self.stop.cancel();
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

async fn run_rounds(shared: Arc<Shared>, stop: CancellationToken) {
    let mut round = interval(shared.every);
    round.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return,
            _ = round.tick() => {}
            () = shared.log.many_waiting() => {}
        }
        shared.round().await;
    }
}

async fn run_audits(shared: Arc<Shared>, stop: CancellationToken) {
    let mut audit = interval(AUDIT_EVERY);
    audit.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return,
            _ = audit.tick() => {}
            () = shared.log.suspected() => {}
        }
        shared.audit().await;
        // Limits how often repeated reports of a damaged tile cause a full audit.
        tokio::select! {
            biased;
            () = stop.cancelled() => return,
            () = tokio::time::sleep(shared.every * AUDITS_APART) => {}
        }
    }
}

// === impl Shared ===

impl Shared {
    async fn round(&self) {
        if self.signer.is_copy()
            && let Err(error) = self.settle_copy().await
        {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "the restored log of proofs has no new key yet, and signs nothing"
            );
        }
        let tree = self.coordinator.read(|state| state.log().clone());
        if tree.size() == 0 {
            return;
        }
        let log = Arc::clone(&self.log);
        let settled = apart(move || log.settle()).await;
        let complete = match settled {
            Ok(Ok(size)) => size >= tree.size() && self.is_of(&tree).await,
            Ok(Err(TileLogError::Behind { have, needed })) => {
                tracing::debug!(have, needed, "earlier leaves are missing on this disk");
                false
            }
            Ok(Err(error)) => {
                let told = format!("its tiles cannot be written: {}", chain(&error));
                self.tell(Upkeep::Filling, &told);
                return;
            }
            Err(_) => return,
        };
        if complete {
            self.log.report(Upkeep::Filling, None);
        } else if self.is_alone() {
            self.rebuild(&tree).await;
        } else {
            self.pull(&tree).await;
        }
        self.checkpoint(tree.size()).await;
    }

    /// Returns whether the tiles on disk match the ledger's tree. If not, they are replaced.
    async fn is_of(&self, tree: &Tree) -> bool {
        if may_be_of(&self.log.head(), tree) {
            return true;
        }
        tracing::error!(
            size = tree.size(),
            "the tiles on this disk do not match the ledger; replacing them"
        );
        self.forget().await;
        false
    }

    /// Checks all tiles, and has them replaced if damage is confirmed.
    async fn audit(&self) {
        let log = Arc::clone(&self.log);
        let Ok(verdict) = apart(move || inspect(&log)).await else {
            return;
        };
        let damage = matches!(verdict, Verdict::Damaged(_));
        match verdict {
            Verdict::Sound => {
                self.log.report(Upkeep::Audit, None);
                return;
            }
            Verdict::Unread(why) | Verdict::Damaged(why) => self.tell(Upkeep::Audit, &why),
        }
        if damage || self.is_alone() {
            self.forget().await;
        }
    }

    /// Discards the tiles, so that they are fetched again from other members. A single member
    /// rebuilds them from its own leaves.
    async fn forget(&self) {
        if self.is_alone() {
            let tree = self.coordinator.read(|state| state.log().clone());
            return self.rebuild(&tree).await;
        }
        let log = Arc::clone(&self.log);
        match apart(move || log.reset()).await {
            Ok(Ok(())) => {
                self.log.report(Upkeep::Audit, None);
            }
            Ok(Err(error)) => tracing::error!(
                error = &error as &dyn std::error::Error,
                "the tiles of another log of proofs could not be removed"
            ),
            Err(_) => {}
        }
    }

    /// Rebuilds the tiles from the leaves on this disk, if no other member has them.
    async fn rebuild(&self, tree: &Tree) {
        let (log, facts) = (Arc::clone(&self.log), tree.clone());
        match apart(move || log.rebuild(&facts)).await {
            Ok(Ok(())) => {
                self.log.report(Upkeep::Filling, None);
                self.log.report(Upkeep::Audit, None);
                tracing::info!(
                    size = tree.size(),
                    "rebuilt the tiles of the log of proofs from its leaves"
                );
            }
            Ok(Err(error)) => {
                let why = chain(&error);
                let told = format!("{why}; {PUT_BACK}");
                self.tell(Upkeep::Filling, &told);
            }
            Err(_) => {}
        }
    }

    fn is_alone(&self) -> bool {
        self.peers.group().others().next().is_none()
    }

    /// Reports a problem: once in the log, and in this member's health until it is resolved.
    fn tell(&self, by: Upkeep, trouble: &str) {
        if self.log.report(by, Some(trouble.to_owned())) {
            tracing::error!(trouble, "the log of proofs on this disk has a problem");
        }
    }

    /// Gets the leaves that this disk lacks from the first member that has them.
    async fn pull(&self, tree: &Tree) {
        let group = self.peers.group();
        let mut foreign = false;
        for (member, address) in group.others() {
            match self.pull_from(member, address, tree).await {
                Ok(()) => {
                    tracing::info!(
                        member,
                        size = tree.size(),
                        "fetched missing entries of the log of proofs from a member"
                    );
                    self.log.report(Upkeep::Filling, None);
                    return;
                }
                Err(error) => {
                    foreign |= matches!(error, PullError::Sent(TileLogError::Root { .. }));
                    tracing::warn!(
                        member,
                        error = &error as &dyn std::error::Error,
                        "could not fetch missing entries of the log of proofs from a member"
                    );
                }
            }
        }
        // The received leaves do not continue the local ones, so one side is wrong.
        if foreign && self.log.size() > 0 {
            self.log.suspect();
        }
        let have = self.log.size();
        let needed = tree.size();
        let told = format!("it has {have} of {needed} leaves, and no member could send the others");
        self.log.report(Upkeep::Filling, Some(told));
    }

    async fn pull_from(&self, member: u64, address: &str, tree: &Tree) -> Result<(), PullError> {
        let mut client = self.client(member, address)?;
        let mut backfill = self.log.backfill();
        while let Some(bundle) = backfill.next(tree.size()) {
            let path = bundle.to_string();
            let call = client.get_tile(v1::GetTileRequest { path });
            let reply = within(call).await?;
            let bytes = reply.bytes.ok_or(PullError::Lacks(bundle))?;
            // A bundle is written in a millisecond or two.
            backfill.push(&bundle, &bytes)?;
        }
        Ok(backfill.finish(tree)?)
    }

    fn client(&self, member: u64, address: &str) -> Result<LogClient<Channel>, PullError> {
        let channel = self.peers.channel(member, address)?;
        let client = LogClient::new(channel);
        Ok(client.max_decoding_message_size(NOTE_BYTES_MAX))
    }

    /// Deals with a folder that is a copy. A follower needs no new key if its leader needs none.
    async fn settle_copy(&self) -> Result<(), SignerError> {
        if self.coordinator.is_leading() {
            return self.signer.branch_if_copy().await;
        }
        let leader = self.coordinator.leader().now().map(|leader| leader.id);
        let group = self.peers.group();
        if let Some(member) = leader
            && let Some(address) = group.addresses.get(&member)
            && self
                .fetch(member, address)
                .await
                .is_ok_and(|reply| reply.leads_from_original)
        {
            self.signer.settle().await?;
        }
        Ok(())
    }

    /// Signs a checkpoint on the leader. Other members fetch and store the signed ones.
    async fn checkpoint(&self, size: u64) {
        if self.coordinator.is_leading() {
            match self.signer.covering(size).await {
                Ok(_) | Err(SignerError::NotLeader(_)) => {}
                Err(error) => tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the new checkpoint could not be signed"
                ),
            }
            return;
        }
        if let Ok(Some((newest, _))) = self.signer.newest().await
            && newest >= size
        {
            return;
        }
        for (member, address) in self.peers.group().others() {
            let Ok(Some(note)) = self.fetch(member, address).await.map(|reply| reply.note) else {
                continue;
            };
            if let Err(error) = self.signer.adopt(note).await {
                tracing::error!(
                    member,
                    error = &error as &dyn std::error::Error,
                    "another member's checkpoint does not match this member's log of proofs"
                );
            }
        }
    }

    async fn fetch(&self, member: u64, address: &str) -> Result<v1::GetCheckpointReply, PullError> {
        let mut client = self.client(member, address)?;
        let call = client.get_checkpoint(v1::GetCheckpointRequest {});
        within(call).await
    }
}

/// The advice to an operator when leaves are missing on this disk.
const PUT_BACK: &str = "restore the files of receipts/tile/entries in data_dir from a backup or \
     from an auditor's copy: this member checks and uses them within a second; until then it \
     stops rather than shorten its Raft log";

/// Returns whether tiles with this head may match the ledger's tree. If the sizes differ, the next
/// round compares again. Size and root must be read together, or a write between the two reads
/// would look like a mismatch.
fn may_be_of(head: &Head, tree: &Tree) -> bool {
    head.size != tree.size() || head.root == tree.root()
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shared").finish_non_exhaustive()
    }
}

async fn within<T>(
    call: impl Future<Output = Result<tonic::Response<T>, tonic::Status>>,
) -> Result<T, PullError> {
    let answer = timeout(LOG_CALL_PATIENCE, call).await;
    let answer = answer.map_err(|_| PullError::Silent)?;
    let answer = answer.map_err(|status| PullError::Call(Box::new(status)))?;
    Ok(answer.into_inner())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use aureole_receipts::{Hash, Head, Tree};

    use super::may_be_of;

    fn tree(leaves: &[&[u8]]) -> Tree {
        let mut tree = Tree::new();
        for leaf in leaves {
            tree.append(Hash::of_leaf(leaf)).unwrap();
        }
        tree
    }

    #[test]
    fn tiles_are_foreign_only_with_another_root_at_the_same_size() {
        let facts = tree(&[b"a", b"b"]);
        assert!(may_be_of(&facts.head(), &facts));
        assert!(!may_be_of(&tree(&[b"a", b"c"]).head(), &facts));
        assert!(may_be_of(&tree(&[b"a", b"b", b"c"]).head(), &facts));
        assert!(may_be_of(&tree(&[b"x"]).head(), &facts));
        // The result of reading the size before a write and the root after it.
        let torn = Head {
            size: 2,
            root: tree(&[b"a", b"b", b"c"]).root(),
        };
        assert!(!may_be_of(&torn, &facts));
    }
}
