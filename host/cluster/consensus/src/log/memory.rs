//! The log in memory: the position of every entry in the file, and the newest entries themselves.

use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Bound;
use std::path::PathBuf;
use std::sync::Arc;

use aureole_ledger::Command;
use openraft::EntryPayload;

use super::LogError;
use super::change::Change;
use super::entry::decode_entry;
use super::reader::{Record, RecordPosition, read_again};
use crate::identity::Identity;
use crate::limits::LOG_CACHE_BYTES;
use crate::raft::{Entry, LogId, Vote};

/// An entry.
#[derive(Debug)]
struct Slot {
    log_id: LogId,
    /// The position of its record.
    place: RecordPosition,
    /// Its encoded size.
    bytes: usize,
    /// Whether the ledger forgets erased tasks here. Earlier entries may have their data.
    ends_erasure: bool,
    /// Cached for the newest entries, which replication and the ledger read soon after the write.
    entry: Option<Entry>,
}

/// The log's state in memory.
#[derive(Debug, Default)]
pub(super) struct Memory {
    pub(super) vote: Option<Vote>,
    pub(super) purged: Option<LogId>,
    pub(super) identity: Option<Identity>,
    /// Whether the file may still have purged entries of erased tasks.
    pub(super) has_erased_remains: bool,
    slots: BTreeMap<u64, Slot>,
    /// Encoded bytes of the cached entries.
    warm_bytes: usize,
    /// No entry before this index is cached.
    warm_from: u64,
}

/// Where to get an entry from.
#[derive(Debug)]
pub(super) enum EntrySource {
    Memory(Entry),
    File { index: u64, place: RecordPosition },
}

// === impl Memory ===

impl Memory {
    /// Applies a record that was read from the file.
    pub(super) fn replay(&mut self, record: &Record) -> Result<(), LogError> {
        let place = record.place;
        match Change::decode(place.record, &record.content)? {
            Change::Appended(entries) => {
                for (index, bytes) in entries {
                    let entry = decode_entry(index, bytes.0)?;
                    self.append(entry, bytes.0.len(), place);
                }
            }
            Change::Truncated(since) => self.truncate(since),
            Change::Purged(upto) => self.purge(upto.into()),
            Change::Voted(vote) => self.vote = Some(vote.into()),
            Change::Belongs(identity) => self.identity = Some(identity),
        }
        Ok(())
    }

    /// Every entry between the first and the last must be there.
    pub(super) fn verify(&self) -> Result<(), LogError> {
        let mut expected = self.purged.map(|purged| purged.index + 1);
        for found in self.slots.keys().copied() {
            let now = *expected.get_or_insert(found);
            if found != now {
                return Err(LogError::Gap {
                    expected: now,
                    found,
                });
            }
            expected = Some(found + 1);
        }
        Ok(())
    }

    pub(super) fn append(&mut self, entry: Entry, bytes: usize, place: RecordPosition) {
        let log_id = entry.log_id;
        self.drop_entry(log_id.index);
        self.warm_from = self.warm_from.min(log_id.index);
        self.warm_bytes += bytes;
        let slot = Slot {
            log_id,
            place,
            bytes,
            ends_erasure: ends_erasure(&entry),
            entry: Some(entry),
        };
        self.slots.insert(log_id.index, slot);
        while self.warm_bytes > LOG_CACHE_BYTES && self.warm_from < log_id.index {
            if let Some(slot) = self.slots.get_mut(&self.warm_from)
                && slot.entry.take().is_some()
            {
                self.warm_bytes -= slot.bytes;
            }
            self.warm_from += 1;
        }
    }

    fn drop_entry(&mut self, index: u64) {
        if let Some(slot) = self.slots.remove(&index)
            && slot.entry.is_some()
        {
            self.warm_bytes -= slot.bytes;
        }
    }

    pub(super) fn truncate(&mut self, since: u64) {
        while let Some(last) = self.slots.last_key_value().map(|(index, _)| *index)
            && last >= since
        {
            self.drop_entry(last);
        }
    }

    pub(super) fn purge(&mut self, upto: LogId) {
        // The leader's snapshot replaces entries that this member never had, and those may be erasures.
        let skips_entries = self.last().is_none_or(|last| last.index < upto.index);
        self.has_erased_remains |= skips_entries || self.last_erasure(upto.index).is_some();
        self.purged = Some(upto);
        while let Some(first) = self.slots.first_key_value().map(|(index, _)| *index)
            && first <= upto.index
        {
            self.drop_entry(first);
        }
        self.warm_from = self.warm_from.max(upto.index + 1);
    }

    pub(super) fn last(&self) -> Option<LogId> {
        let last = self.slots.last_key_value();
        last.map(|(_, slot)| slot.log_id).or(self.purged)
    }

    /// Returns the index of the last entry up to this one that ends an erasure.
    pub(super) fn last_erasure(&self, upto: u64) -> Option<u64> {
        let mut slots = self.slots.range(..=upto);
        let found = slots.rfind(|(_, slot)| slot.ends_erasure);
        found.map(|(index, _)| *index)
    }

    /// Bytes of all entries, encoded.
    pub(super) fn bytes(&self) -> u64 {
        let bytes = self.slots.values().map(|slot| slot.bytes);
        bytes.map(|bytes| u64::try_from(bytes).unwrap_or(0)).sum()
    }

    /// Updates the positions of entries after the file was rewritten.
    pub(super) fn moved(&mut self, places: Vec<(u64, RecordPosition)>) {
        self.has_erased_remains = false;
        for (index, place) in places {
            if let Some(slot) = self.slots.get_mut(&index) {
                slot.place = place;
            }
        }
    }

    /// Finds entries, in order.
    pub(super) fn range(&self, range: (Bound<u64>, Bound<u64>)) -> Vec<EntrySource> {
        let slots = self.slots.range(range);
        let found = slots.map(|(index, slot)| match &slot.entry {
            Some(entry) => EntrySource::Memory(entry.clone()),
            None => EntrySource::File {
                index: *index,
                place: slot.place,
            },
        });
        found.collect()
    }
}

fn ends_erasure(entry: &Entry) -> bool {
    let EntryPayload::Normal(batch) = &entry.payload else {
        return false;
    };
    let mut commands = batch.commands().iter();
    commands.any(|command| matches!(command, Command::ForgetErased(_)))
}

/// Reads uncached entries from the file. It keeps the last record that it read, because entries are
/// requested in order.
#[derive(Debug)]
pub(super) struct FileReader {
    path: PathBuf,
    file: Arc<File>,
    record: Option<Record>,
}

// === impl FileReader ===

impl FileReader {
    pub(super) const fn new(path: PathBuf, file: Arc<File>) -> Self {
        Self {
            path,
            file,
            record: None,
        }
    }

    pub(super) fn entry(&mut self, found: EntrySource) -> Result<Entry, LogError> {
        let (index, place) = match found {
            EntrySource::Memory(entry) => return Ok(entry),
            EntrySource::File { index, place } => (index, place),
        };
        let record = match self.record.take() {
            Some(record) if record.place == place => record,
            _ => Record {
                content: read_again(&self.file, &self.path, place)?,
                place,
            },
        };
        let record = self.record.insert(record);
        let mut entries = match Change::decode(place.record, &record.content)? {
            Change::Appended(entries) => entries.into_iter(),
            _ => Vec::new().into_iter(),
        };
        let entry = entries.find(|(found, _)| *found == index);
        let (_, bytes) = entry.ok_or_else(|| LogError::Damaged {
            index,
            reason: format!("record {} does not have it", place.record),
        })?;
        decode_entry(index, bytes.0)
    }
}
