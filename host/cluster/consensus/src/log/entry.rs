//! The binary form of a log entry: a checksum, then its position and payload.
//!
//! ```text
//! 8 bytes    the first bytes of SHA-256 over the rest: a flipped bit is noticed on read
//! postcard   position and kind
//! postcard   by kind: nothing; a list of commands, each in the ledger's own versioned encoding; members
//! ```

use aureole_ledger::Digest;
use openraft::EntryPayload;

use super::LogError;
use crate::encoding::{LogId, Membership};
use crate::raft::{self, Batch, Entry};

/// Bytes of the checksum. Eight detect disk errors; forgery is not a concern on the member's own
/// disk.
pub(super) const CHECKSUM_BYTES: usize = 8;

/// The largest size of position and kind together.
const HEAD_BYTES_MAX: usize = 32 + 5;

/// The kinds of entries. They are stored, so only add new numbers.
const BLANK: u32 = 0;
const COMMANDS: u32 = 1;
const MEMBERSHIP: u32 = 2;

pub(super) fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let digest = Digest::of(bytes);
    let mut checksum = [0; CHECKSUM_BYTES];
    checksum.copy_from_slice(digest.as_bytes().split_at(CHECKSUM_BYTES).0);
    checksum
}

/// Encodes an entry; returns it with its position.
pub(crate) fn encode_entry(entry: &Entry) -> Result<(u64, Vec<u8>), LogError> {
    let (kind, content) = match &entry.payload {
        EntryPayload::Blank => (BLANK, &[][..]),
        EntryPayload::Normal(batch) => (COMMANDS, batch.bytes()),
        EntryPayload::Membership(_) => (MEMBERSHIP, &[][..]),
    };
    let mut bytes = Vec::with_capacity(CHECKSUM_BYTES + HEAD_BYTES_MAX + content.len());
    bytes.resize(CHECKSUM_BYTES, 0);
    let head = (LogId::from(entry.log_id), kind);
    let written = match &entry.payload {
        EntryPayload::Membership(membership) => {
            postcard::to_extend(&(head, Membership::from(membership)), &mut bytes)
        }
        _ => postcard::to_extend(&head, &mut bytes),
    };
    written.map_err(|error| LogError::Encode {
        reason: error.to_string(),
    })?;
    bytes.extend_from_slice(content);
    Ok((entry.log_id.index, sealed(bytes)))
}

/// Writes the checksum into the space that was reserved for it.
fn sealed(mut bytes: Vec<u8>) -> Vec<u8> {
    if let Some((place, body)) = bytes.split_first_chunk_mut::<CHECKSUM_BYTES>() {
        *place = checksum(body);
    }
    bytes
}

/// Verifies the checksum and returns the bytes after it.
fn checked(bytes: &[u8]) -> Result<&[u8], String> {
    match bytes.split_first_chunk::<CHECKSUM_BYTES>() {
        None => Err(format!("it has only {} bytes", bytes.len())),
        Some((found, body)) if *found == checksum(body) => Ok(body),
        Some(_) => Err("its checksum differs".to_owned()),
    }
}

/// Decodes the entry at `index`. If the checksum matches and decoding still fails, a newer build
/// wrote it.
pub(crate) fn decode_entry(index: u64, bytes: &[u8]) -> Result<Entry, LogError> {
    let damaged = |reason: String| LogError::Damaged { index, reason };
    let body = checked(bytes).map_err(damaged)?;
    let unknown = |reason: String| LogError::Unknown { index, reason };
    let (head, content) =
        postcard::take_from_bytes(body).map_err(|error| unknown(error.to_string()))?;
    let (log_id, kind): (LogId, u32) = head;
    let log_id = raft::LogId::from(log_id);
    if log_id.index != index {
        return Err(damaged(format!("its index is {}", log_id.index)));
    }
    let payload = match kind {
        BLANK => EntryPayload::Blank,
        COMMANDS => EntryPayload::Normal(Batch::decode(content).map_err(unknown)?),
        MEMBERSHIP => {
            let membership: Membership =
                postcard::from_bytes(content).map_err(|error| unknown(error.to_string()))?;
            EntryPayload::Membership(membership.into())
        }
        other => return Err(unknown(format!("an entry of kind {other}"))),
    };
    Ok(Entry { log_id, payload })
}

/// An entry as a newer build would write it: undamaged, with a command of a future version.
#[cfg(test)]
pub(crate) fn newer_for_tests(log_id: raft::LogId) -> (u64, Vec<u8>) {
    let newer = vec![vec![u8::MAX, 1, 2, 3]];
    let body = postcard::to_vec(&(LogId::from(log_id), COMMANDS, newer)).unwrap_or_default();
    (
        log_id.index,
        sealed([vec![0; CHECKSUM_BYTES], body].concat()),
    )
}
