//! The content of a journal record: one change of the log, as postcard.

use serde::{Deserialize, Serialize, Serializer};

use super::LogError;
use crate::encoding::{LogId, Vote};
use crate::identity::Identity;

/// A change of the log. Add variants only at the end, as in every stored enum.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Change<'a> {
    /// Entries, each with its index and as `encode_entry` writes it.
    #[serde(borrow)]
    Appended(Vec<(u64, RawBytes<'a>)>),
    /// The entries from an index on were cut off.
    Truncated(u64),
    /// The entries up to a position were dropped: the snapshot has them.
    Purged(LogId),
    /// The member's vote.
    Voted(Vote),
    /// The identity of the member that owns the log.
    Belongs(Identity),
}

/// Bytes that are serialized as one slice, not element by element.
#[derive(Debug, Deserialize)]
pub(crate) struct RawBytes<'a>(#[serde(borrow)] pub(crate) &'a [u8]);

impl Serialize for RawBytes<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0)
    }
}

// === impl Change ===

impl<'a> Change<'a> {
    pub(super) fn encode(&self) -> Result<Vec<u8>, LogError> {
        postcard::to_vec(self).map_err(|error| LogError::Encode {
            reason: error.to_string(),
        })
    }

    /// Decodes an undamaged record. If that fails, a newer build wrote it.
    pub(super) fn decode(record: u64, content: &'a [u8]) -> Result<Self, LogError> {
        let unknown = |reason: String| LogError::Record { record, reason };
        let (change, rest) =
            postcard::take_from_bytes(content).map_err(|error| unknown(error.to_string()))?;
        if !rest.is_empty() {
            return Err(unknown(format!("{} bytes follow it", rest.len())));
        }
        Ok(change)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    #[test]
    fn the_records_of_the_log_keep_their_bytes() {
        let identity = Identity {
            cluster: "c".to_owned(),
            member: 2,
            incarnation: 7,
        };
        let position = openraft::testing::log_id::<crate::raft::Types>(3, 2, 9_u64);
        let vote = crate::raft::Vote::new_committed(4, 5);
        let records: [(Change<'_>, &[u8]); 5] = [
            (
                Change::Appended(vec![(9, RawBytes(&[6, 7]))]),
                &[0, 1, 9, 2, 6, 7],
            ),
            (Change::Truncated(9), &[1, 9]),
            (Change::Purged(position.into()), &[2, 3, 2, 9]),
            (Change::Voted(vote.into()), &[3, 4, 5, 1]),
            (Change::Belongs(identity), &[4, 1, b'c', 2, 7]),
        ];
        for (change, bytes) in records {
            assert_eq!(change.encode().unwrap(), bytes);
            assert_eq!(Change::decode(0, bytes).unwrap().encode().unwrap(), bytes);
        }
    }
}
