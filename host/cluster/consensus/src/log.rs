//! Stores the log and the vote on disk, in one append-only file.
//!
//! When a write returns, it has been fsynced. The process may be killed and power may fail at any
//! moment: an unfinished record is dropped, because it was never acknowledged. Any other damage
//! keeps the log from opening (`sectors.rs` explains how the two are distinguished). A separate
//! thread writes the log, because an fsync takes milliseconds.
//!
//! ```text
//! log.rs       openraft's view of it
//! writer.rs    the thread; what is written, and when the file is rewritten
//! memory.rs    the position of each entry, and a cache of the newest
//! change.rs    the content of a record
//! journal.rs   the file, written      reader.rs   read
//! sectors.rs   records in sectors
//! entry.rs     an entry as bytes, on disk and between members
//! ```
//! `host/decisions/0009` explains why the log is a file of our own.

mod change;
mod entry;
mod error;
mod journal;
mod memory;
mod reader;
mod sectors;
#[cfg(test)]
mod tests;
mod writer;

use std::fmt::{self, Debug};
use std::fs::{File, TryLockError};
use std::io;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Weak, mpsc};
use std::time::{Duration, Instant};

use aureole_leadership::{Speeds, TimedPart};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{EntryPayload, LogState, OptionalSend, RaftLogReader};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use self::change::Change;
pub(crate) use self::change::RawBytes;
#[cfg(test)]
pub(crate) use self::entry::newer_for_tests;
pub(crate) use self::entry::{decode_entry, encode_entry};
pub use self::error::LogError;
pub(crate) use self::journal::FILE;
use self::journal::NewJournal;
use self::memory::{EntrySource, Memory};
use self::reader::Reader;
use self::writer::{Contents, Job, Shared, Writer};
use crate::batch::Batch;
use crate::identity::Identity;
use crate::limits::FOLDER_PATIENCE;
use crate::raft::{Entry, LogId, Types, Vote};
use crate::runtime::{prefer, prompt};

/// The Raft log. Cheap to clone; it is closed when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct LogStore {
    shared: Shared,
    jobs: mpsc::Sender<Job>,
    /// Gets the time of each write.
    pub(crate) speeds: Speeds,
}

impl Debug for LogStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LogStore").finish_non_exhaustive()
    }
}

/// When a write to the log began and ended. Raft does nothing else in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WriteTime {
    pub(crate) began: tokio::time::Instant,
    pub(crate) ended: Option<tokio::time::Instant>,
}

/// Knows the position of the newest entry and the time of the newest write, for as long as the log is open.
#[derive(Clone)]
pub(crate) struct LogTail(Weak<Mutex<Contents>>);

impl Debug for LogTail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("LogTail").field(&self.position()).finish()
    }
}

// === impl LogTail ===

impl LogTail {
    pub(crate) fn position(&self) -> Option<LogId> {
        self.0.upgrade()?.lock().memory.last()
    }

    /// Returns the index of the last entry up to this one in which the ledger forgets erased tasks.
    pub(crate) fn last_erasure(&self, upto: u64) -> Option<u64> {
        self.0.upgrade()?.lock().memory.last_erasure(upto)
    }

    pub(crate) fn write(&self) -> Option<WriteTime> {
        self.0.upgrade()?.lock().last_write
    }
}

// === impl LogStore ===

impl LogStore {
    /// Opens the log in a folder, and creates both if they are missing.
    ///
    /// The whole log is read and checked, because a member must not vote if its log lacks entries
    /// that it acknowledged. Then the file is rewritten, so that the remains of a failed write are
    /// either on disk or gone.
    pub(crate) fn open(dir: &Path) -> Result<Self, LogError> {
        let folder = |source| LogError::Folder {
            path: dir.to_owned(),
            source,
        };
        std::fs::create_dir_all(dir).map_err(folder)?;
        let held = hold(dir)?;
        let path = dir.join(FILE);
        if !path.try_exists().map_err(folder)? {
            NewJournal::begin(dir)?.finish()?;
        }
        let memory = read(&path)?;
        let old = File::open(&path).map_err(folder)?;
        let writer = Writer::open(dir, memory, old)?;
        let shared = writer.shared();
        let (jobs, waiting) = mpsc::channel();
        let thread = std::thread::Builder::new().name("log".to_owned());
        let run = move || {
            prefer();
            writer.run(&waiting);
            // Unlock the folder only after the last write.
            drop(held);
        };
        thread.spawn(run).map_err(folder)?;
        Ok(Self {
            shared,
            jobs,
            speeds: Speeds::default(),
        })
    }

    /// Returns a handle to the newest entry's position. It does not keep the log open.
    pub(crate) fn newest(&self) -> LogTail {
        LogTail(Arc::downgrade(&self.shared))
    }

    /// Returns the last purged entry.
    pub(crate) fn purged(&self) -> Option<LogId> {
        self.shared.lock().memory.purged
    }

    /// Returns the commands of the entries after this one, committed or not.
    pub(crate) fn batches_after(&self, index: Option<u64>) -> Result<Vec<Batch>, LogError> {
        let entries = self.range(index.map_or(0, |index| index + 1)..)?;
        let batches = entries.into_iter().filter_map(|entry| match entry.payload {
            EntryPayload::Normal(batch) => Some(batch),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        });
        Ok(batches.collect())
    }

    /// Returns the folder's identity, which must match this member. A new folder gets a new one.
    pub(crate) fn identity(
        &self,
        dir: &Path,
        cluster: &str,
        member: u64,
    ) -> Result<Identity, LogError> {
        let known = self.shared.lock().memory.identity.clone();
        if let Some(found) = known {
            if found.cluster == cluster && found.member == member {
                return Ok(found);
            }
            return Err(LogError::Identity {
                path: dir.to_owned(),
                found_cluster: found.cluster,
                found_member: found.member,
                cluster: cluster.to_owned(),
                member,
            });
        }
        let drawn = Identity::draw(cluster, member).map_err(|error| LogError::Randomness {
            reason: error.to_string(),
        })?;
        let change = Change::Belongs(drawn.clone());
        let (done, written) = mpsc::sync_channel(1);
        self.send(move |writer| {
            // The caller is waiting, so this cannot fail.
            let _ = done.send(writer.change(change));
        })?;
        written.recv().map_err(|_| LogError::Stopped)??;
        Ok(drawn)
    }

    fn send(&self, job: impl FnOnce(&mut Writer) + Send + 'static) -> Result<(), LogError> {
        self.jobs.send(Box::new(job)).map_err(|_| LogError::Stopped)
    }

    /// Writes, and waits until it is on disk.
    async fn write(
        &self,
        write: impl FnOnce(&mut Writer) -> Result<(), LogError> + Send + 'static,
    ) -> Result<(), LogError> {
        let began = tokio::time::Instant::now();
        let note = |ended| self.shared.lock().last_write = Some(WriteTime { began, ended });
        note(None);
        let (done, written) = oneshot::channel();
        self.send(move |writer| {
            // A dropped receiver means that Raft has ended.
            let _ = done.send(write(writer));
        })?;
        let written = prompt(written).await;
        note(Some(tokio::time::Instant::now()));
        self.speeds.record(TimedPart::Disk, began.elapsed());
        written.map_err(|_| LogError::Stopped)?
    }

    fn range(&self, range: impl RangeBounds<u64>) -> Result<Vec<Entry>, LogError> {
        let (found, mut cold) = {
            let contents = self.shared.lock();
            let range = (range.start_bound().cloned(), range.end_bound().cloned());
            (contents.memory.range(range), contents.cold())
        };
        let entries = found
            .into_iter()
            .map(|found: EntrySource| cold.entry(found));
        entries.collect()
    }
}

/// Locks the folder until the returned file is dropped. It retries briefly, because a process or
/// member that just stopped may still hold the lock.
fn hold(dir: &Path) -> Result<File, LogError> {
    let folder = |source| LogError::Folder {
        path: dir.to_owned(),
        source,
    };
    let begun = Instant::now();
    let held = File::open(dir).map_err(folder)?;
    loop {
        match held.try_lock() {
            Ok(()) => return Ok(held),
            Err(TryLockError::WouldBlock) if begun.elapsed() < FOLDER_PATIENCE => {
                std::thread::sleep(Duration::from_millis(10));
            }
            Err(TryLockError::WouldBlock) => {
                return Err(LogError::InUse {
                    path: dir.to_owned(),
                });
            }
            Err(TryLockError::Error(source)) => return Err(folder(source)),
        }
    }
}

/// Reads a log, and checks all of it.
fn read(path: &Path) -> Result<Memory, LogError> {
    let file = File::open(path).map_err(|source| LogError::Io {
        path: path.to_owned(),
        source,
    })?;
    let mut reader = Reader::begin(path, file)?;
    let mut memory = Memory::default();
    while let Some(record) = reader.next()? {
        memory.replay(&record)?;
    }
    memory.verify()?;
    Ok(memory)
}

/// Writes a log of records as they are given.
#[cfg(test)]
pub(crate) fn records_for_tests(dir: &Path, records: &[Vec<u8>]) {
    let mut fresh = NewJournal::begin(dir).unwrap_or_else(|error| unreachable!("{error}"));
    for record in records {
        fresh
            .write(record)
            .unwrap_or_else(|error| unreachable!("{error}"));
    }
    fresh
        .finish()
        .unwrap_or_else(|error| unreachable!("{error}"));
}

/// A record that appends entries as they are given.
#[cfg(test)]
pub(crate) fn appended_for_tests(entries: &[(u64, Vec<u8>)]) -> Vec<u8> {
    let entries = entries
        .iter()
        .map(|(index, bytes)| (*index, RawBytes(bytes)));
    Change::Appended(entries.collect())
        .encode()
        .unwrap_or_default()
}

/// Encodes an entry as it is stored in the file.
#[cfg(test)]
pub(crate) fn encode_for_tests(entry: &Entry) -> (u64, Vec<u8>) {
    encode_entry(entry).unwrap_or_default()
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        // The tail of the log is in memory, so another thread is not worth the cost.
        self.range(range).map_err(io::Error::other)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.shared.lock().memory.vote)
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let contents = self.shared.lock();
        Ok(LogState {
            last_purged_log_id: contents.memory.purged,
            last_log_id: contents.memory.last(),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let vote = *vote;
        self.write(move |writer| writer.vote(vote))
            .await
            .map_err(io::Error::other)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        self.write(move |writer| writer.append(entries))
            .await
            .map_err(io::Error::other)?;
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let change = Change::Truncated(last.map_or(0, |last| last.index + 1));
        self.write(move |writer| writer.change(change))
            .await
            .map_err(io::Error::other)
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        // These are two writes, so that their three syncs do not look like a disk that hangs.
        self.write(move |writer| writer.change(Change::Purged(log_id.into())))
            .await
            .map_err(io::Error::other)?;
        self.write(Writer::shrink).await.map_err(io::Error::other)
    }
}
