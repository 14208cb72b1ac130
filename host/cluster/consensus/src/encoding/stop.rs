//! The answer of a member whose Raft has stopped.
//!
//! The receiver only logs it. So a storage error is sent as one text, and is read only up to its text. It ends its
//! message, so the bytes after that text need no decoding.

use openraft::error::Fatal;
use openraft::{AnyError, StorageIOError};
use serde::{Deserialize, Serialize};

use super::LogId;

/// Why a member's Raft has stopped.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Stop {
    Storage(StorageFailure),
    Panicked,
    ShutDown,
}

/// An error of the log or of the snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum StorageFailure {
    /// The storage broke a rule of Raft. Only release 0.1.4 sends this, followed by details.
    Invariant,
    Io {
        subject: Subject,
        verb: Verb,
        type_name: Option<String>,
        message: String,
        /// No cause, no context, and two absent backtraces, which release 0.1.4 expects here.
        #[serde(skip_deserializing)]
        rest: [u8; 4],
    },
}

/// What was read or written. Only release 0.1.4 sends another variant than `Store`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Subject {
    Store,
    Vote,
    Logs,
    Log(LogId),
    LogIndex(u64),
    Apply(LogId),
    StateMachine,
    /// With its last entry, the entry of its membership, and its id.
    Snapshot(Option<(Option<LogId>, Option<LogId>, String)>),
    None,
}

/// The operation that failed.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Verb {
    Read,
    Write,
    Seek,
    Delete,
}

impl From<Fatal<u64>> for Stop {
    fn from(fatal: Fatal<u64>) -> Self {
        match fatal {
            Fatal::StorageError(error) => Self::Storage(StorageFailure::Io {
                subject: Subject::Store,
                verb: Verb::Write,
                type_name: None,
                message: error.to_string(),
                rest: [0; 4],
            }),
            Fatal::Panicked => Self::Panicked,
            Fatal::Stopped => Self::ShutDown,
        }
    }
}

impl From<Stop> for Fatal<u64> {
    fn from(stop: Stop) -> Self {
        let message = match stop {
            Stop::Storage(StorageFailure::Io { message, .. }) => message,
            Stop::Storage(StorageFailure::Invariant) => {
                "the member's storage broke a rule of Raft; see its log".to_owned()
            }
            Stop::Panicked => return Self::Panicked,
            Stop::ShutDown => return Self::Stopped,
        };
        Self::StorageError(StorageIOError::write(AnyError::error(message)).into())
    }
}
