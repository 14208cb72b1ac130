//! Writes the log in a thread of its own, one change after another.

use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};

use parking_lot::Mutex;

use super::change::{Change, RawBytes};
use super::entry::encode_entry;
use super::journal::{FILE, Journal, NewJournal};
use super::memory::{EntrySource, FileReader, Memory};
use super::reader::RecordPosition;
use super::{LogError, WriteTime};
use crate::limits::{APPEND_ENTRIES_MAX, LOG_REWRITE_BYTES_MIN};
use crate::raft::{Entry, Vote};

/// The log's state in memory, and the file for uncached entries.
#[derive(Debug)]
pub(super) struct Contents {
    pub(super) memory: Memory,
    pub(super) last_write: Option<WriteTime>,
    path: PathBuf,
    file: Arc<std::fs::File>,
}

/// The contents, shared with readers.
pub(super) type Shared = Arc<Mutex<Contents>>;

/// Something to write.
pub(super) type Job = Box<dyn FnOnce(&mut Writer) + Send>;

/// Writes to the log's file.
#[derive(Debug)]
pub(super) struct Writer {
    dir: PathBuf,
    journal: Journal,
    shared: Shared,
}

// === impl Contents ===

impl Contents {
    pub(super) fn cold(&self) -> FileReader {
        FileReader::new(self.path.clone(), Arc::clone(&self.file))
    }
}

// === impl Writer ===

impl Writer {
    /// Rewrites a folder's journal from the contents that were read.
    pub(super) fn open(
        dir: &Path,
        mut memory: Memory,
        old: std::fs::File,
    ) -> Result<Self, LogError> {
        let path = dir.join(FILE);
        let cold = FileReader::new(path.clone(), Arc::new(old));
        let (journal, places) = rewritten(dir, marks(&memory), memory.range(ALL), cold)?;
        memory.moved(places);
        let file = Arc::clone(&journal.file);
        Ok(Self {
            dir: dir.to_owned(),
            journal,
            shared: Arc::new(Mutex::new(Contents {
                memory,
                last_write: None,
                path,
                file,
            })),
        })
    }

    pub(super) fn shared(&self) -> Shared {
        Arc::clone(&self.shared)
    }

    /// Handles requests until all senders are gone.
    pub(super) fn run(mut self, jobs: &mpsc::Receiver<Job>) {
        while let Ok(job) = jobs.recv() {
            job(&mut self);
        }
    }

    /// Writes entries. On disk when it returns.
    pub(super) fn append(&mut self, entries: Vec<Entry>) -> Result<(), LogError> {
        let encoded = entries.iter().map(encode_entry);
        let encoded: Vec<(u64, Vec<u8>)> = encoded.collect::<Result<_, _>>()?;
        let place = self.journal.append(&appended(&encoded)?)?;
        let memory = &mut self.shared.lock().memory;
        for (entry, (_, bytes)) in entries.into_iter().zip(encoded) {
            memory.append(entry, bytes.len(), place);
        }
        Ok(())
    }

    /// Writes another change. On disk when it returns.
    pub(super) fn change(&mut self, change: Change<'_>) -> Result<(), LogError> {
        self.journal.append(&change.encode()?)?;
        let memory = &mut self.shared.lock().memory;
        match change {
            // `append` handles these.
            Change::Appended(_) => {}
            Change::Truncated(since) => memory.truncate(since),
            Change::Purged(upto) => memory.purge(upto.into()),
            Change::Voted(vote) => memory.vote = Some(vote.into()),
            Change::Belongs(identity) => memory.identity = Some(identity),
        }
        Ok(())
    }

    /// Writes a vote, and frees the space of old votes. A member that is cut off may stand for
    /// election twice a second, and never purges.
    pub(super) fn vote(&mut self, vote: Vote) -> Result<(), LogError> {
        self.change(Change::Voted(vote.into()))?;
        self.shrink()
    }

    /// Rewrites the file if dropped records take up most of it, or may have data of erased tasks.
    pub(super) fn shrink(&mut self) -> Result<(), LogError> {
        let (marks, found, cold) = {
            let contents = self.shared.lock();
            let used = self.journal.used();
            let memory = &contents.memory;
            let is_mostly_dropped = used >= LOG_REWRITE_BYTES_MIN && used / 2 >= memory.bytes();
            if !is_mostly_dropped && !memory.has_erased_remains {
                return Ok(());
            }
            (marks(memory), memory.range(ALL), contents.cold())
        };
        // Done without the lock, so that readers are not blocked. No other thread changes it.
        let (journal, places) = rewritten(&self.dir, marks, found, cold)?;
        let mut contents = self.shared.lock();
        contents.memory.moved(places);
        contents.file = Arc::clone(&journal.file);
        self.journal = journal;
        Ok(())
    }
}

const ALL: (Bound<u64>, Bound<u64>) = (Bound::Unbounded, Bound::Unbounded);

fn appended(encoded: &[(u64, Vec<u8>)]) -> Result<Vec<u8>, LogError> {
    let entries = encoded
        .iter()
        .map(|(index, bytes)| (*index, RawBytes(bytes)));
    Change::Appended(entries.collect()).encode()
}

fn marks(memory: &Memory) -> Vec<Change<'static>> {
    let marks = [
        memory.identity.clone().map(Change::Belongs),
        memory.vote.map(|vote| Change::Voted(vote.into())),
        memory.purged.map(|upto| Change::Purged(upto.into())),
    ];
    marks.into_iter().flatten().collect()
}

/// Writes a new journal that replaces the current one. Returns it with the entries' positions.
fn rewritten(
    dir: &Path,
    marks: Vec<Change<'_>>,
    found: Vec<EntrySource>,
    mut cold: FileReader,
) -> Result<(Journal, Vec<(u64, RecordPosition)>), LogError> {
    let mut fresh = NewJournal::begin(dir)?;
    for mark in marks {
        fresh.write(&mark.encode()?)?;
    }
    let mut places = Vec::with_capacity(found.len());
    let mut found = found.into_iter().peekable();
    let together = usize::try_from(APPEND_ENTRIES_MAX).unwrap_or(1);
    while found.peek().is_some() {
        let mut encoded = Vec::new();
        for found in found.by_ref().take(together) {
            encoded.push(encode_entry(&cold.entry(found)?)?);
        }
        let place = fresh.write(&appended(&encoded)?)?;
        places.extend(encoded.iter().map(|(index, _)| (*index, place)));
    }
    Ok((fresh.finish()?, places))
}
