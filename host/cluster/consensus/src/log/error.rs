//! Errors of the Raft log.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// Errors of the Raft log.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum LogError {
    /// Another process has the log open.
    #[error("the log {} is in use by another process; stop it first", path.display())]
    InUse {
        /// The folder.
        path: PathBuf,
    },
    /// The folder cannot be used.
    #[error("cannot use the folder {} of the Raft log", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// A read or a write failed.
    #[error("cannot read or write the log {}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// An earlier write failed, so the content of the disk is unknown.
    #[error("the log {} accepts no more entries, because an earlier write failed", path.display())]
    Broken {
        /// The file.
        path: PathBuf,
    },
    /// The file is damaged.
    #[error("the log {} is damaged before byte {before}: {reason}", path.display())]
    Rotten {
        /// The file.
        path: PathBuf,
        /// How far the file was read.
        before: u64,
        /// What is wrong.
        reason: String,
    },
    /// A record, undamaged, that this build does not know.
    #[error(
        "record {record} of the log was written by a newer build and is unknown to this one \
         ({reason}): start this member with the newer build"
    )]
    Record {
        /// The record's number in the file.
        record: u64,
        /// What is wrong.
        reason: String,
    },
    /// An entry is damaged.
    #[error("log entry {index} is damaged: {reason}")]
    Damaged {
        /// The entry's position.
        index: u64,
        /// What is wrong.
        reason: String,
    },
    /// An entry, undamaged, that this build does not know.
    #[error(
        "log entry {index} was written by a newer build and is unknown to this one ({reason}): \
         start this member with the newer build"
    )]
    Unknown {
        /// The entry's position.
        index: u64,
        /// What is wrong.
        reason: String,
    },
    /// Entries are missing in the middle.
    #[error("log entry {expected} is missing: entry {found} follows the previous one")]
    Gap {
        /// The index of the missing entry.
        expected: u64,
        /// The index of the next entry that exists.
        found: u64,
    },
    /// The file has another format.
    #[error("the log {} has format {found}, this build reads {known}", path.display())]
    Format {
        /// The file.
        path: PathBuf,
        /// The file's format.
        found: u32,
        /// The format that this build reads.
        known: u32,
    },
    /// The folder belongs to another member.
    #[error(
        "the folder {} belongs to member {found_member} of cluster {found_cluster:?}, but this \
         process is configured as member {member} of cluster {cluster:?}", path.display()
    )]
    Identity {
        /// The folder.
        path: PathBuf,
        /// The cluster that the folder belongs to.
        found_cluster: String,
        /// The member that the folder belongs to.
        found_member: u64,
        /// The configured cluster.
        cluster: String,
        /// The configured member.
        member: u64,
    },
    /// No random incarnation could be generated for a new member.
    #[error("the system returned no random bytes: {reason}")]
    Randomness {
        /// The system's error.
        reason: String,
    },
    /// An entry cannot be encoded.
    #[error("a log entry cannot be encoded: {reason}")]
    Encode {
        /// What is wrong.
        reason: String,
    },
    /// The log's thread has ended.
    #[error("the log's thread has stopped")]
    Stopped,
}
