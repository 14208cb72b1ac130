//! The binary form of messages between members: a version byte, then postcard.
//!
//! Log entries have the same form as on disk, including the checksum.

use aureole_ledger::Millis;
use openraft::raft::AppendEntriesRequest;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::encoding::{LogId, SnapshotMeta, Vote};
use crate::log::{LogError, RawBytes, decode_entry, encode_entry};
use crate::raft::{self, Types};

/// The first byte of every message. A build that changes a message raises it and still reads the one
/// before: members are updated one after another.
const VERSION: u8 = 1;

/// Why a message from a member cannot be decoded.
#[derive(Debug, Error)]
pub(crate) enum MessageError {
    /// This build does not support the message's version.
    #[error("the message has version {found}, this build speaks {known}")]
    Version { found: u8, known: u8 },
    /// The bytes are malformed.
    #[error("a message of {bytes} bytes is malformed: {reason}")]
    Malformed { bytes: usize, reason: String },
    /// A log entry in the message is invalid.
    #[error("a log entry in a message is malformed")]
    Entry(#[from] LogError),
}

/// Appends entries. Without entries it is a heartbeat.
#[derive(Serialize, Deserialize)]
struct Append<'a> {
    vote: Vote,
    previous: Option<LogId>,
    committed: Option<LogId>,
    #[serde(borrow)]
    entries: Vec<(u64, RawBytes<'a>)>,
}

/// The first message of a snapshot's stream.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotHeader {
    pub(crate) vote: Vote,
    pub(crate) meta: SnapshotMeta,
    /// The size of the data that follows.
    pub(crate) bytes: u64,
}

/// The message of a leader that hands over its leadership.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct HandOver {
    /// The vote of the sending leader. Members that follow another leader ignore the message.
    pub(crate) vote: Vote,
    /// The next leader.
    pub(crate) successor: u64,
}

impl HandOver {
    /// Returns the vote that the successor will ask for.
    pub(crate) fn successors_vote(&self) -> raft::Vote {
        let term = raft::Vote::from(self.vote).leader_id().term;
        raft::Vote::new(term + 1, self.successor)
    }
}

/// The leader's answer to a member that wants to catch up.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct ReadIndex {
    /// The index up to which the log was committed at the time of the request.
    pub(crate) index: Option<u64>,
    /// The cluster's time.
    pub(crate) now: Millis,
}

pub(crate) fn encode<T: Serialize>(message: &T) -> Result<Vec<u8>, MessageError> {
    postcard::to_vec(&(VERSION, message)).map_err(|error| MessageError::Malformed {
        bytes: 0,
        reason: error.to_string(),
    })
}

pub(crate) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, MessageError> {
    let malformed = |reason: String| MessageError::Malformed {
        bytes: bytes.len(),
        reason,
    };
    match bytes.split_first() {
        None => Err(malformed("it is empty".to_owned())),
        Some((&VERSION, body)) => {
            postcard::from_bytes(body).map_err(|error| malformed(error.to_string()))
        }
        Some((&found, _)) => Err(MessageError::Version {
            found,
            known: VERSION,
        }),
    }
}

/// Encodes an append with as many of its entries as fit. Also returns the position at which it ends.
pub(crate) fn encode_append(
    append: &AppendEntriesRequest<Types>,
    bytes_max: usize,
) -> Result<(Vec<u8>, Option<raft::LogId>), MessageError> {
    let mut entries = Vec::with_capacity(append.entries.len());
    let (mut bytes, mut last) = (0, append.prev_log_id);
    for entry in &append.entries {
        let encoded = encode_entry(entry)?;
        bytes += encoded.1.len();
        // One entry always fits: its size has a limit of its own.
        if bytes > bytes_max && !entries.is_empty() {
            break;
        }
        entries.push(encoded);
        last = Some(entry.log_id);
    }
    encode(&Append {
        vote: append.vote.into(),
        previous: append.prev_log_id.map(LogId::from),
        committed: append.leader_commit.map(LogId::from),
        entries: raw(&entries),
    })
    .map(|payload| (payload, last))
}

fn raw(entries: &[(u64, Vec<u8>)]) -> Vec<(u64, RawBytes<'_>)> {
    let entries = entries.iter();
    entries
        .map(|(index, bytes)| (*index, RawBytes(bytes)))
        .collect()
}

pub(crate) fn decode_append(bytes: &[u8]) -> Result<AppendEntriesRequest<Types>, MessageError> {
    let append: Append<'_> = decode(bytes)?;
    let entries = append.entries.iter();
    let entries = entries.map(|(index, bytes)| decode_entry(*index, bytes.0));
    Ok(AppendEntriesRequest {
        vote: append.vote.into(),
        prev_log_id: append.previous.map(LogId::into),
        leader_commit: append.committed.map(LogId::into),
        entries: entries.collect::<Result<_, _>>()?,
    })
}

/// An append of entries as they are given.
#[cfg(test)]
pub(crate) fn append_for_tests(vote: raft::Vote, entries: &[(u64, Vec<u8>)]) -> Vec<u8> {
    let append = Append {
        vote: vote.into(),
        previous: None,
        committed: None,
        entries: raw(entries),
    };
    encode(&append).unwrap_or_default()
}
