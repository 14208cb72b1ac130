//! The binary form of commands and states, versioned and bounded.
//!
//! A command is one version byte and its encoding. A state starts with a header: a magic word, a version and a SHA-256
//! over the rest, so that a damaged snapshot is refused.
//!
//! The encoding is CBOR, in which each field and variant has the number of its `n(..)`. A number is never changed or
//! used again. A new field is an `Option`, or is left out while it [is the default](is_default). So a build with the
//! field writes the same bytes as one without it, until the cluster's level allows a command to set it.
//!
//! Below [`NUMBERED_LEVEL`] the encoding is [`positional`].

use thiserror::Error;

use crate::commands::RaiseLevel;
use crate::facts::Facts;
use crate::level::NUMBERED_LEVEL;
use crate::limits::{COMMAND_BYTES_MAX, FORGET_MAX, RELEASE_MAX, RENEWALS_MAX};
use crate::{Command, Digest, LEVEL, State, positional};

/// First byte of an encoded command.
const COMMAND_VERSION: u8 = 5;

/// First bytes of an encoded state.
const STATE_MAGIC: [u8; 8] = *b"AURLEDGR";

/// Returns the version of a state, which is written after the magic word. Each level has its own, so that an older
/// build refuses a state as newer before it meets an unknown field or variant. Seven versions came before levels.
pub(crate) fn state_version(level: u32) -> u16 {
    u16::try_from(level).unwrap_or(u16::MAX).saturating_add(7)
}

/// Says whether a field can be left out of the encoding.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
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
    /// Encodes the command for the log of a cluster of this level.
    ///
    /// # Errors
    /// [`CommandError::TooLarge`] and [`CommandError::TooMany`]: the limits of this crate. Checked
    /// before a command is proposed, so that the log never holds one that breaks them.
    /// [`CommandError::Malformed`] if the level's encoding has no place for one of its fields.
    pub fn encode(&self, level: u32) -> Result<Vec<u8>, CommandError> {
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
        let bytes = match level >= NUMBERED_LEVEL {
            true => self.numbered(),
            false => positional::encode_command(self),
        };
        let bytes = bytes.map_err(|reason| CommandError::Malformed { bytes: 0, reason })?;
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
        let command = match *version {
            COMMAND_VERSION => Self::from_numbered(body),
            positional::COMMAND_VERSION => positional::decode_command(body),
            found => {
                let known = COMMAND_VERSION;
                return Err(CommandError::Version { found, known });
            }
        };
        let command = command.map_err(malformed)?;
        if let Self::RaiseLevel(RaiseLevel { level: found }) = command
            && found > LEVEL
        {
            let known = LEVEL;
            return Err(CommandError::Level { found, known });
        }
        Ok(command)
    }

    fn numbered(&self) -> Result<Vec<u8>, String> {
        let mut bytes = vec![COMMAND_VERSION];
        minicbor::encode(self, &mut bytes).map_err(|error| error.to_string())?;
        Ok(bytes)
    }

    fn from_numbered(body: &[u8]) -> Result<Self, String> {
        let command: Self = minicbor::decode(body).map_err(|error| error.to_string())?;
        // The decoder skips fields that it does not know. A member that applied the rest would differ from its peers.
        match command.numbered()?.get(1..) == Some(body) {
            true => Ok(command),
            false => Err("it has fields or bytes that this build does not know".to_owned()),
        }
    }
}

// === impl State ===

impl State {
    /// Encodes the whole state for a snapshot.
    ///
    /// # Errors
    /// [`StateError::Malformed`], which no state of this crate causes.
    pub fn encode(&self) -> Result<Vec<u8>, StateError> {
        let (version, body) = self.body()?;
        let mut bytes = Vec::with_capacity(HEADER_BYTES + body.len());
        bytes.extend_from_slice(&STATE_MAGIC);
        bytes.extend_from_slice(&version.to_be_bytes());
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
        let known = state_version(LEVEL);
        let facts = if (state_version(NUMBERED_LEVEL)..=known).contains(&version) {
            decode_facts(body)
        } else if let Some(level) = positional::level_of(version) {
            positional::decode_facts(level, body)
        } else {
            return Err(StateError::Version {
                found: version,
                known,
            });
        };
        let facts = facts.map_err(|reason| StateError::Malformed {
            bytes: bytes.len() as u64,
            reason,
        })?;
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
        Ok(Digest::of(&self.body()?.1))
    }

    /// Encodes the facts for the cluster's level, and returns their version too. So members with older and newer
    /// builds read each other's snapshots, and compute the same digest.
    fn body(&self) -> Result<(u16, Vec<u8>), StateError> {
        let encoded = match self.level() >= NUMBERED_LEVEL {
            true => minicbor::to_vec(self.facts())
                .map(|body| (state_version(self.level()), body))
                .map_err(|error| error.to_string()),
            false => positional::encode_facts(self.facts()),
        };
        encoded.map_err(|reason| StateError::Malformed { bytes: 0, reason })
    }
}

fn decode_facts(body: &[u8]) -> Result<Facts, String> {
    let mut decoder = minicbor::Decoder::new(body);
    let facts = decoder.decode().map_err(|error| error.to_string())?;
    match body.len() - decoder.position() {
        0 => Ok(facts),
        rest => Err(format!("{rest} bytes follow it")),
    }
}
