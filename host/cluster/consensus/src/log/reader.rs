//! Reads a journal record by record, up to its end or to an unfinished record.
//!
//! The journal ends at unused space or at an unfinished newest record. Everything else that is not
//! a complete record is damage. This includes a flipped bit in the zeros after the end, because a
//! record may have been there. Only the last record can be unfinished, because the next one is
//! begun after its fsync.

use std::fs::File;
use std::io::{self, BufReader, Read as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use super::LogError;
use super::sectors::{Bytes, SECTOR_BYTES, Sector, sectors_for};
use crate::limits::LOG_CHUNK_BYTES;

/// The start of the first record, before the format number.
pub(super) const MAGIC: &[u8] = b"aureole log\0";

/// The file's format. A build that changes it must raise the number and still read the previous
/// one. Formats 1 and 2 were other files, and never released.
pub(super) const FORMAT: u32 = 3;

/// The position of a record in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RecordPosition {
    /// The offset of its first sector.
    pub(super) offset: u64,
    pub(super) record: u64,
    /// Bytes of its content.
    pub(super) length: u32,
}

/// A record.
#[derive(Debug)]
pub(super) struct Record {
    pub(super) place: RecordPosition,
    pub(super) content: Vec<u8>,
}

/// Reads a file from its beginning.
#[derive(Debug)]
pub(super) struct Reader {
    path: PathBuf,
    input: BufReader<File>,
    /// The offset of the next sector.
    offset: u64,
    /// The number of the next record.
    record: u64,
}

// === impl Reader ===

impl Reader {
    /// Checks the file's length and header, and returns a reader.
    pub(super) fn begin(path: &Path, file: File) -> Result<Self, LogError> {
        let io = |source| LogError::Io {
            path: path.to_owned(),
            source,
        };
        let length = file.metadata().map_err(io)?.len();
        let mut reader = Self {
            path: path.to_owned(),
            input: BufReader::with_capacity(256 * 1024, file),
            offset: 0,
            record: 0,
        };
        if length == 0 || length % LOG_CHUNK_BYTES != 0 {
            return Err(reader.rotten(format!(
                "its {length} bytes are not a multiple of {LOG_CHUNK_BYTES}: it was truncated"
            )));
        }
        let head = reader.next()?;
        let found = head.as_ref().and_then(|head| format_of(&head.content));
        match found {
            Some(FORMAT) => Ok(reader),
            Some(found) => Err(LogError::Format {
                path: path.to_owned(),
                found,
                known: FORMAT,
            }),
            None => Err(reader.rotten("it does not begin as a log".to_owned())),
        }
    }

    /// Returns the next record, or `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Record>, LogError> {
        let (start, record) = (self.offset, self.record);
        let mut place = None;
        let mut content = Vec::new();
        let mut number = 0;
        loop {
            let Some(bytes) = self.sector()? else {
                return match place {
                    None => Ok(None),
                    Some(_) => Err(self.rotten("it ends within a record".to_owned())),
                };
            };
            let Some(part) = self.part(&bytes, number, start)? else {
                if self.unfinished(start, place.map(|place: RecordPosition| place.length))? {
                    tracing::info!(record, path = %self.path.display(),
                        "dropping the newest record of the log: the process ended while it was \
                         written");
                }
                return Ok(None);
            };
            if *place.get_or_insert(part.0) != part.0 {
                return Err(self.rotten("a record has two lengths".to_owned()));
            }
            content.extend_from_slice(part.1);
            number += 1;
            if u64::from(number) == sectors_for(part.0.length) {
                content.truncate(usize::try_from(part.0.length).unwrap_or(usize::MAX));
                self.record = record + 1;
                return Ok(Some(Record {
                    place: part.0,
                    content,
                }));
            }
        }
    }

    /// Returns a sector's part of the current record, or `None` if the sector is empty.
    fn part<'a>(
        &self,
        bytes: &'a Bytes,
        expected: u32,
        start: u64,
    ) -> Result<Option<(RecordPosition, &'a [u8])>, LogError> {
        match Sector::of(bytes) {
            Sector::Empty => Ok(None),
            Sector::Part {
                record,
                number,
                length,
                content,
            } if record == self.record && number == expected => {
                let place = RecordPosition {
                    offset: start,
                    record,
                    length,
                };
                Ok(Some((place, content)))
            }
            Sector::Part { record, number, .. } => Err(self.rotten(format!(
                "found part {number} of record {record}, expected part {expected} of record {}",
                self.record
            ))),
            Sector::Rotten => Err(self.rotten("a checksum differs".to_owned())),
        }
    }

    /// Reads to the end of the file after an empty sector. All remaining sectors must be empty or
    /// belong to the current record. Returns whether any part of that record exists.
    fn unfinished(&mut self, start: u64, length: Option<u32>) -> Result<bool, LogError> {
        let mut length = length;
        while let Some(bytes) = self.sector()? {
            if Sector::of(&bytes) == Sector::Empty {
                continue;
            }
            let number = (self.offset - start) / sector_bytes() - 1;
            let number = u32::try_from(number).unwrap_or(u32::MAX);
            if let Some((place, _)) = self.part(&bytes, number, start)? {
                let same = *length.get_or_insert(place.length) == place.length;
                if !same || u64::from(number) >= sectors_for(place.length) {
                    return Err(self.rotten("a record has two lengths".to_owned()));
                }
            }
        }
        Ok(length.is_some())
    }

    fn sector(&mut self) -> Result<Option<Bytes>, LogError> {
        let mut bytes = [0; SECTOR_BYTES];
        match self.input.read_exact(&mut bytes) {
            Ok(()) => {
                self.offset += sector_bytes();
                Ok(Some(bytes))
            }
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
            Err(source) => Err(LogError::Io {
                path: self.path.clone(),
                source,
            }),
        }
    }

    fn rotten(&self, reason: String) -> LogError {
        LogError::Rotten {
            path: self.path.clone(),
            before: self.offset,
            reason,
        }
    }
}

fn format_of(head: &[u8]) -> Option<u32> {
    let format = head.strip_prefix(MAGIC)?;
    Some(u32::from_be_bytes(format.try_into().ok()?))
}

fn sector_bytes() -> u64 {
    u64::try_from(SECTOR_BYTES).unwrap_or(u64::MAX)
}

/// Reads one record's content again, and checks it again.
pub(super) fn read_again(
    file: &File,
    path: &Path,
    place: RecordPosition,
) -> Result<Vec<u8>, LogError> {
    let mut content = Vec::new();
    let mut offset = place.offset;
    for number in 0..sectors_for(place.length) {
        let mut bytes = [0; SECTOR_BYTES];
        file.read_exact_at(&mut bytes, offset)
            .map_err(|source| LogError::Io {
                path: path.to_owned(),
                source,
            })?;
        offset += sector_bytes();
        match Sector::of(&bytes) {
            Sector::Part {
                record,
                number: found,
                length,
                content: part,
            } if record == place.record && u64::from(found) == number && length == place.length => {
                content.extend_from_slice(part);
            }
            _ => {
                return Err(LogError::Rotten {
                    path: path.to_owned(),
                    before: offset,
                    reason: format!("part {number} of record {} is missing", place.record),
                });
            }
        }
    }
    content.truncate(usize::try_from(place.length).unwrap_or(usize::MAX));
    Ok(content)
}
