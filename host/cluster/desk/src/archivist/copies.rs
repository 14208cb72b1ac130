//! Keeps the coordinators' SQLite archives equal, in a cluster without PostgreSQL.
//!
//! The leader writes a batch to its own file, and waits until a majority has fetched it. A member
//! that missed batches fetches them from any member whose file has reached the ledger's mark. See
//! `host/decisions/0022-history-on-a-majority.md`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use aureole_channels::Channel;
use aureole_coordinator::blobs::Peers;
use aureole_coordinator::{Coordinator, DialError, MayBeStale};
use aureole_ledger::{ArchiveMark, State};
use aureole_protocol::internal::v1::history_client::HistoryClient;
use aureole_store::{
    Archive as _, ArchiveError, ArchivedTask, CopyFault, CopyPage, Depot, DepotError, SqliteArchive,
};
use aureole_telemetry::causes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::error::Elapsed;
use tokio::time::{sleep, timeout};
use tonic::Status;

use super::service::{CALL_PATIENCE, client, decode, encode};
use crate::history::COPY_PATIENCE;

/// How often a member looks whether its copy is whole.
const REPORT_EVERY: Duration = Duration::from_millis(250);

/// The disk's room for a byte of a document: its row, the indexes of its labels, and both in the write-ahead log.
const ROOM_PER_BYTE: u64 = 6;

/// Expired tasks that one statement removes. It takes milliseconds, so it does not block other writes.
pub(super) const PORTION: u32 = 1_000;

/// Most such statements in one round: a million rows. The next round removes the rest.
pub(super) const PORTIONS_MAX: u32 = 1_000;

/// This member's file, and its way to the files of the others. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Copies {
    pub(super) file: SqliteArchive,
    pub(super) coordinator: Coordinator,
    pub(super) peers: Arc<dyn Peers>,
    /// The depot on the same disk, which knows the reserve.
    disk: Depot,
    pub(super) progress: Arc<Progress>,
}

/// What has happened to the file since the process started, or since the file was replaced.
#[derive(Debug, Default)]
pub(super) struct Progress {
    fetched_tasks: AtomicU64,
    pub(super) is_audited: AtomicBool,
    /// The members that the file has been compared with. Locked for a whole audit.
    pub(super) compared: tokio::sync::Mutex<BTreeSet<u64>>,
}

/// Why this member's file is not up to date.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CopyError {
    #[error(transparent)]
    File(#[from] ArchiveError),
    #[error(transparent)]
    Stale(#[from] MayBeStale),
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error("it failed: {}", .0.message())]
    Peer(#[from] Status),
    #[error("it did not answer in time")]
    Silent(#[from] Elapsed),
    #[error(transparent)]
    Disk(#[from] DepotError),
    #[error("the disk is at its reserve")]
    NoRoom,
    #[error("this coordinator's copy of the history is behind")]
    Behind,
    #[error("its copy lacks history too")]
    Lacking,
    #[error("no other coordinator sent the history{0}")]
    NoSource(String),
}

// === impl Copies ===

impl Copies {
    /// Takes this member's file, and the depot on its disk. `is_archive` is false beside PostgreSQL.
    pub fn new(
        file: SqliteArchive,
        is_archive: bool,
        coordinator: Coordinator,
        peers: Arc<dyn Peers>,
        disk: Depot,
    ) -> Self {
        coordinator.note_history_fetched(is_archive.then_some(0));
        Self {
            file,
            coordinator,
            peers,
            disk,
            progress: Arc::default(),
        }
    }

    /// Keeps the coordinator told whether this copy is whole, so that it neither leads nor counts for a change of the
    /// voters otherwise. Runs for ever.
    pub(super) async fn report(&self) {
        // A busy cluster's copy is often one batch behind. So it has a while to reach a mark that it lacks.
        let mut lacking: Option<(ArchiveMark, Instant)> = None;
        loop {
            let reaches = async |mark| {
                self.file
                    .reaches(mark, Duration::ZERO)
                    .await
                    .unwrap_or(false)
            };
            let is_alone = self.coordinator.member_count() <= 1;
            if let Some((mark, _)) = lacking
                && (is_alone || reaches(mark).await)
            {
                lacking = None;
            }
            if let Some(known) = self.coordinator.read(State::archive).filter(|_| !is_alone) {
                match reaches(known).await {
                    true => lacking = None,
                    false => lacking = lacking.or(Some((known, Instant::now()))),
                }
            }
            // A member that has just started may be far behind, so it gets no such while.
            let is_audited = self.progress.is_audited.load(Ordering::SeqCst);
            let is_late =
                lacking.is_some_and(|(_, since)| !is_audited || since.elapsed() >= COPY_PATIENCE);
            let is_whole = is_alone || !(is_late || self.file.fault().is_some());
            self.coordinator.set_lacks_history(!is_whole);
            let is_trusted = is_whole && is_audited;
            let fetched = self.progress.fetched_tasks.load(Ordering::Relaxed);
            self.coordinator
                .note_history_fetched((!is_trusted).then_some(fetched));
            sleep(REPORT_EVERY).await;
        }
    }

    /// Sets a damaged file aside, once another member has what the ledger has forgotten.
    pub(super) async fn replace_damaged(&self) -> Result<(), CopyError> {
        if self.file.fault() != Some(CopyFault::Damaged) {
            return Ok(());
        }
        self.coordinator.caught_up().await?;
        if let Some(known) = self.coordinator.read(State::archive)
            && !self.any_reaches(known).await
        {
            return Err(CopyError::NoSource(String::new()));
        }
        tracing::error!(
            "archive.sqlite is damaged: it is set aside, and fetched again from the other coordinators"
        );
        self.progress.is_audited.store(false, Ordering::SeqCst);
        Ok(self.file.set_aside().await?)
    }

    /// Removes the tasks that have expired and the bytes of erased ones, and gives the room back to the disk.
    pub(crate) async fn tidy(&self, is_collection: bool) -> Result<(), CopyError> {
        let mut removed = 0;
        for _ in 0..PORTIONS_MAX {
            match self.file.apply_expiries(PORTION).await? {
                0 => break,
                tasks => removed += tasks,
            }
        }
        if removed > 0 {
            tracing::info!(tasks = removed, "removed expired tasks from the archive");
        }
        Ok(self
            .file
            .tidy(self.disk.space().await?, is_collection)
            .await?)
    }

    /// Whether these tasks leave the disk's reserve free. An erasure always goes ahead.
    pub(super) async fn has_room<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a ArchivedTask>,
    ) -> bool {
        let whole = tasks.into_iter().filter(|task| !task.is_erased());
        let bytes: u64 = whole
            .map(|task| task.document.to_string().len() as u64)
            .sum();
        let admits = |space: aureole_store::Space| {
            space.free.saturating_sub(ROOM_PER_BYTE * bytes) >= space.reserve
        };
        bytes == 0 || self.disk.space().await.is_ok_and(admits)
    }

    /// Fetches what this member's file lacks, from the leader if possible. The leader must not
    /// write a batch meanwhile, so only the archiver's loop calls this.
    pub(super) async fn catch_up(&self) -> Result<(), CopyError> {
        self.coordinator.caught_up().await?;
        let known = self.coordinator.read(State::archive);
        let leader = self.coordinator.leader().now().map(|leader| leader.id);
        let group = self.peers.group();
        // Until the ledger has a mark, only the leader's file can become the archive.
        let sources = group.others();
        let sources = sources.filter(|(id, _)| known.is_some() || Some(*id) == leader);
        let mut sources = Vec::from_iter(sources);
        sources.sort_by_key(|(id, _)| Some(*id) != leader);
        let mut failures = String::new();
        for (member, address) in sources {
            match self.fetch(member, address, known).await {
                Ok(()) => return Ok(()),
                Err(own @ (CopyError::File(_) | CopyError::NoRoom)) => return Err(own),
                Err(error) => failures += &format!("; member {member}: {}", causes(&error)),
            }
        }
        Err(CopyError::NoSource(failures))
    }

    async fn fetch(
        &self,
        member: u64,
        address: &str,
        known: Option<ArchiveMark>,
    ) -> Result<(), CopyError> {
        let mut client = self.client(member, address)?;
        let own = self.file.mark().await?;
        let interrupted = self.file.transfer().await?.filter(|(mark, _)| {
            !own.includes(*mark) && known.is_some_and(|known| known.archive == mark.archive)
        });
        // The first page's mark: rows of later batches may be written behind the position.
        let (mut first, mut at) = match interrupted {
            Some((mark, at)) => (Some(mark), at),
            None => (None, self.file.position(known.map(|it| it.archive)).await?),
        };
        loop {
            let reply = timeout(CALL_PATIENCE, client.read(encode(&at)?)).await??;
            let mut page: CopyPage = decode(reply.get_ref())?;
            let is_resumed = first.is_some();
            let mark = *first.get_or_insert(page.mark);
            if !page.mark.includes(mark) || known.is_some_and(|known| !page.mark.includes(known)) {
                // No member may ever reach the mark of a leader that was lost.
                if is_resumed && known.is_some_and(|known| !known.includes(mark)) {
                    self.file.note_transfer(None).await?;
                }
                return Err(CopyError::Lacking);
            }
            if !self.has_room(page.tasks.iter().map(|(_, task)| task)).await {
                // Erasures and expiries only make room.
                page.tasks.retain(|(_, task)| task.is_erased());
                self.file.store_page(&page).await?;
                return Err(CopyError::NoRoom);
            }
            self.file.store_page(&page).await?;
            (self.progress.fetched_tasks).fetch_add(page.tasks.len() as u64, Ordering::Relaxed);
            let Some(next) = page.next else {
                return Ok(self.file.take_mark(mark).await?);
            };
            self.file.note_transfer(Some((mark, &next))).await?;
            at = next;
        }
    }

    /// Says whether a majority's files reach the mark, which this member's file has.
    pub(super) async fn spread(&self, mark: ArchiveMark) -> bool {
        let group = self.peers.group();
        let have = BTreeSet::from([group.me]);
        self.ask(mark, have, |have| group.is_majority(have)).await
    }

    /// Says whether any member that answers has the history up to the mark in its file.
    pub async fn any_reaches(&self, mark: ArchiveMark) -> bool {
        let own = self.file.reaches(mark, Duration::ZERO).await;
        let is_found = |have: &BTreeSet<u64>| !have.is_empty();
        own.unwrap_or(false) || self.ask(mark, BTreeSet::new(), is_found).await
    }

    /// Asks the other members to reach a mark, and adds those that do to `have`, until it is enough.
    async fn ask(
        &self,
        mark: ArchiveMark,
        mut have: BTreeSet<u64>,
        is_enough: impl Fn(&BTreeSet<u64>) -> bool,
    ) -> bool {
        let mut answers = FuturesUnordered::new();
        for (member, address) in self.peers.group().others() {
            answers.push(self.ask_one(member, address.to_owned(), mark));
        }
        while !is_enough(&have) {
            match answers.next().await {
                Some(Ok(member)) => drop(have.insert(member)),
                Some(Err(error)) => tracing::debug!(%error, "a member's copy lacks history"),
                None => return false,
            }
        }
        true
    }

    async fn ask_one(
        &self,
        member: u64,
        address: String,
        mark: ArchiveMark,
    ) -> Result<u64, CopyError> {
        let mut client = self.client(member, &address)?;
        timeout(CALL_PATIENCE, client.reach(encode(&mark)?)).await??;
        Ok(member)
    }

    pub(super) fn client(
        &self,
        member: u64,
        address: &str,
    ) -> Result<HistoryClient<Channel>, DialError> {
        client(&*self.peers, member, address)
    }
}
