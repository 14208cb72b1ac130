//! The answer of a member whose Raft has stopped.
//!
//! The receiver only logs it. So a storage error is sent as one text, and is read only up to its text. It ends its
//! message, so the bytes after that text need no decoding.

use openraft::errors::Fatal;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::raft::Types;

/// Says, in the bytes that 0.2.0 reads: an error of input or output, in the store, at a write, without a type's name.
const STORAGE_HEAD: [u8; 4] = [1, 0, 1, 0];

/// Why a member's Raft has stopped.
#[derive(Debug, Error, Serialize, Deserialize)]
pub(crate) enum Stop {
    /// An error of the log or of the snapshot.
    #[error("{message}")]
    Storage { head: [u8; 4], message: String },
    #[error("it has panicked")]
    Panicked,
    #[error("it was shut down")]
    ShutDown,
}

impl From<Fatal<Types>> for Stop {
    fn from(fatal: Fatal<Types>) -> Self {
        match fatal {
            Fatal::StorageError(error) => Self::Storage {
                head: STORAGE_HEAD,
                message: error.to_string(),
            },
            Fatal::Panicked => Self::Panicked,
            Fatal::Stopped => Self::ShutDown,
        }
    }
}
