//! The compact binary form of commands and states, versioned and bounded.
//!
//! A command is one version byte and its postcard encoding. A state starts with a header: a magic
//! word, a version and a SHA-256 over the rest, so that a damaged snapshot is refused.

use std::borrow::Cow;

use thiserror::Error;

use crate::commands::RaiseLevel;
use crate::limits::{COMMAND_BYTES_MAX, FORGET_MAX, RELEASE_MAX, RENEWALS_MAX};
use crate::state::Facts;
use crate::{Command, Digest, LEVEL, State};

/// First byte of an encoded command.
const COMMAND_VERSION: u8 = 4;

/// First bytes of an encoded state.
const STATE_MAGIC: [u8; 8] = *b"AURLEDGR";

/// The version of the state's layout, written after the magic word. Each level has its own version,
/// even if it appends no field. A new enum variant may appear anywhere in the state, so an older
/// build must refuse the state by its version before it decodes the body.
const STATE_VERSION: u16 = 24;

/// The difference between a state's version and its level.
const VERSIONS_BEFORE_LEVELS: u16 = 7;

/// The version of a state whose cluster has level 0. It ends before the archive's mark and the
/// level.
const LEVEL_0_VERSION: u16 = 6;

const _: () = assert!(
    STATE_VERSION as u32 == VERSIONS_BEFORE_LEVELS as u32 + LEVEL,
    "a new level is a new version of the state: see `lacking` too"
);

/// The bytes that are missing at the end of a state from an earlier version, in the form that this
/// version writes for empty values. `None` for an unsupported version.
const fn lacking(version: u16) -> Option<&'static [u8]> {
    match version {
        LEVEL_0_VERSION => Some(&[0; 34]),
        8 | 9 => Some(&[0; 32]),
        10 => Some(&[0; 31]),
        11 => Some(&[0; 30]),
        12 => Some(&[0; 28]),
        13 => Some(&[0; 27]),
        14 => Some(&[0; 24]),
        15 => Some(&[0; 23]),
        16 => Some(&[0; 20]),
        17 => Some(&[0; 17]),
        18 => Some(&[0; 15]),
        19 => Some(&[0; 12]),
        20 => Some(&[0; 6]),
        21 => Some(&[0; 4]),
        22 => Some(&[0; 1]),
        23 | STATE_VERSION => Some(&[]),
        _ => None,
    }
}

/// Returns the version to write a state in: the version of its cluster's level. Fields of higher
/// levels are still empty, so members with an earlier build can read the snapshot.
fn layout(facts: &Facts) -> u16 {
    match (facts.level, facts.archive) {
        (0, None) => LEVEL_0_VERSION,
        // Level 1 introduced the archive's mark.
        (level, _) => u16::try_from(level.max(1))
            .unwrap_or(u16::MAX)
            .saturating_add(VERSIONS_BEFORE_LEVELS),
    }
}

/// Bytes before the state's body: magic, version, digest.
const HEADER_BYTES: usize = 8 + 2 + 32;

/// Why a command cannot be written to or read from the log.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum CommandError {
    /// The command exceeds the log's size limit.
    #[error("a command of {bytes} bytes, the limit is {max}")]
    TooLarge {
        /// The command's encoded size.
        bytes: u64,
        /// The most allowed.
        max: u64,
    },
    /// The command lists too many items.
    #[error("a command naming {items} tasks, the limit is {max}")]
    TooMany {
        /// The number of items.
        items: u64,
        /// The most allowed.
        max: u64,
    },
    /// The command has a version that this build does not know.
    #[error("a command of version {found}, this build reads {known}")]
    Version {
        /// The command's version byte.
        found: u8,
        /// The version that this build reads.
        known: u8,
    },
    /// The command raises the cluster above the level of this build.
    #[error("a cluster of level {found}, this build has level {known}")]
    Level {
        /// The cluster's level.
        found: u32,
        /// This build's level.
        known: u32,
    },
    /// The bytes are not a valid command: the log is damaged, or newer than this build.
    #[error("a command of {bytes} bytes is malformed: {reason}")]
    Malformed {
        /// The size of the input.
        bytes: u64,
        /// The error from the decoder or encoder.
        reason: String,
    },
}

/// Why bytes cannot be decoded as a state.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum StateError {
    /// The header is missing or is not a ledger's.
    #[error("a ledger state of {bytes} bytes has no header")]
    Header {
        /// The size of the input.
        bytes: u64,
    },
    /// The state has a version that this build does not know.
    #[error("a ledger state of version {found}, this build reads {known}")]
    Version {
        /// The state's version.
        found: u16,
        /// The version that this build reads.
        known: u16,
    },
    /// The cluster is above the level of this build.
    #[error("the state of a cluster of level {found}, this build has level {known}")]
    Level {
        /// The cluster's level.
        found: u32,
        /// This build's level.
        known: u32,
    },
    /// The body does not match the digest in the header.
    #[error("a ledger state with digest {found}, its header says {expected}")]
    Damaged {
        /// The digest in the header.
        expected: Digest,
        /// The digest of the body.
        found: Digest,
    },
    /// The body has the right digest but does not decode.
    #[error("a ledger state of {bytes} bytes cannot be decoded: {reason}")]
    Malformed {
        /// The size of the input.
        bytes: u64,
        /// The error from the decoder or encoder.
        reason: String,
    },
}

// === impl StateError ===

impl StateError {
    /// Says whether a newer build wrote the state, so that this build can never read it.
    pub const fn is_newer(&self) -> bool {
        match self {
            Self::Version { found, known } => *found > *known,
            Self::Level { .. } => true,
            Self::Header { .. } | Self::Damaged { .. } | Self::Malformed { .. } => false,
        }
    }
}

// === impl Command ===

impl Command {
    /// Encodes the command for the log.
    ///
    /// # Errors
    /// [`CommandError::TooLarge`] and [`CommandError::TooMany`]: the limits of this crate. Checked
    /// before a command is proposed, so that the log never holds one that breaks them.
    pub fn encode(&self) -> Result<Vec<u8>, CommandError> {
        let (items, max) = match self {
            Self::RenewLeases(renew) => (renew.leases.len(), RENEWALS_MAX),
            Self::ForgetTasks(forget) => (forget.tasks.len(), FORGET_MAX),
            Self::ForgetErased(forget) => (forget.tasks.len(), FORGET_MAX),
            Self::ReleaseCircuits(release) => (release.circuits.len(), RELEASE_MAX),
            _ => (0, 0),
        };
        if items > max {
            return Err(CommandError::TooMany {
                items: items as u64,
                max: max as u64,
            });
        }
        let bytes = postcard::to_vec(&(COMMAND_VERSION, self)).map_err(|error| {
            CommandError::Malformed {
                bytes: 0,
                reason: error.to_string(),
            }
        })?;
        if bytes.len() > COMMAND_BYTES_MAX {
            return Err(CommandError::TooLarge {
                bytes: bytes.len() as u64,
                max: COMMAND_BYTES_MAX as u64,
            });
        }
        Ok(bytes)
    }

    /// Decodes a command of the log. Nothing may follow it.
    ///
    /// # Errors
    /// [`CommandError::Version`], [`CommandError::Level`] and [`CommandError::Malformed`]. A node
    /// stops on any of them, because skipping a command would make its state diverge from its
    /// peers'.
    pub fn decode(bytes: &[u8]) -> Result<Self, CommandError> {
        let malformed = |reason: String| CommandError::Malformed {
            bytes: bytes.len() as u64,
            reason,
        };
        let (version, body) = bytes
            .split_first()
            .ok_or_else(|| malformed("empty".to_owned()))?;
        if *version != COMMAND_VERSION {
            return Err(CommandError::Version {
                found: *version,
                known: COMMAND_VERSION,
            });
        }
        let (command, rest) = postcard::take_from_bytes::<Self>(body)
            .map_err(|error| malformed(error.to_string()))?;
        if !rest.is_empty() {
            return Err(malformed(format!("{} bytes follow it", rest.len())));
        }
        if let Self::RaiseLevel(RaiseLevel { level: found }) = command
            && found > LEVEL
        {
            let known = LEVEL;
            return Err(CommandError::Level { found, known });
        }
        Ok(command)
    }
}

// === impl State ===

impl State {
    /// Encodes the whole state for a snapshot.
    ///
    /// # Errors
    /// [`StateError::Malformed`], which no state of this crate causes.
    pub fn encode(&self) -> Result<Vec<u8>, StateError> {
        let body = self.body()?;
        let mut bytes = Vec::with_capacity(HEADER_BYTES + body.len());
        bytes.extend_from_slice(&STATE_MAGIC);
        bytes.extend_from_slice(&layout(self.facts()).to_be_bytes());
        bytes.extend_from_slice(Digest::of(&body).as_bytes());
        bytes.extend_from_slice(&body);
        Ok(bytes)
    }

    /// Decodes a snapshot, after checking its digest.
    ///
    /// # Errors
    /// Any [`StateError`], depending on the defect.
    pub fn decode(bytes: &[u8]) -> Result<Self, StateError> {
        let header = || StateError::Header {
            bytes: bytes.len() as u64,
        };
        let (magic, rest) = bytes.split_first_chunk::<8>().ok_or_else(header)?;
        let (version, rest) = rest.split_first_chunk::<2>().ok_or_else(header)?;
        let (digest, body) = rest.split_first_chunk::<32>().ok_or_else(header)?;
        if *magic != STATE_MAGIC {
            return Err(header());
        }
        // Check the digest first: a member stops at a newer version, and a damaged state must not
        // be mistaken for one.
        let (expected, found) = (Digest::from_bytes(*digest), Digest::of(body));
        if expected != found {
            return Err(StateError::Damaged { expected, found });
        }
        let version = u16::from_be_bytes(*version);
        let lacking = lacking(version).ok_or(StateError::Version {
            found: version,
            known: STATE_VERSION,
        })?;
        let malformed = |reason: String| StateError::Malformed {
            bytes: bytes.len() as u64,
            reason,
        };
        let body = match lacking {
            [] => Cow::Borrowed(body),
            lacking => Cow::Owned([body, lacking].concat()),
        };
        let (facts, rest) = postcard::take_from_bytes::<Facts>(&body)
            .map_err(|error| malformed(error.to_string()))?;
        if !rest.is_empty() {
            return Err(malformed(format!("{} bytes follow it", rest.len())));
        }
        if facts.level > LEVEL {
            return Err(StateError::Level {
                found: facts.level,
                known: LEVEL,
            });
        }
        Ok(Self::from_facts(facts))
    }

    /// Returns the state's digest. Two states have equal digests exactly when they are equal.
    ///
    /// # Errors
    /// [`StateError::Malformed`], which no state of this crate causes.
    pub fn digest(&self) -> Result<Digest, StateError> {
        Ok(Digest::of(&self.body()?))
    }

    /// Encodes the facts without the empty fields that the version from [`layout`] lacks. So
    /// members with older and newer builds compute the same digest.
    fn body(&self) -> Result<Vec<u8>, StateError> {
        let body = postcard::to_vec(self.facts());
        let mut body = body.map_err(|error| StateError::Malformed {
            bytes: 0,
            reason: error.to_string(),
        })?;
        let empty = lacking(layout(self.facts())).unwrap_or_default();
        // Otherwise the cut would leave a broken snapshot under a valid digest.
        if !body.ends_with(empty) {
            return Err(StateError::Malformed {
                bytes: body.len() as u64,
                reason: format!("it has facts that level {} cannot store", self.level()),
            });
        }
        body.truncate(body.len() - empty.len());
        Ok(body)
    }
}
