//! The trusted keys, and how many of them must sign a note.

use std::collections::BTreeSet;

use thiserror::Error;

use crate::limits::KEYS_MAX;
use crate::{Note, NoteSignature, VerifierKey};

/// Why keys cannot be trusted together, or a note is not trusted.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum TrustError {
    /// There are too many keys.
    #[error("{found} trusted keys, the limit is {max}")]
    TooMany {
        /// How many.
        found: u64,
        /// The most allowed.
        max: u64,
    },
    /// Two keys have the same name and id, or the same public key, which would count twice.
    #[error("the key {name}+{id:08x} is trusted twice")]
    Repeated {
        /// The name of the second.
        name: String,
        /// Its id.
        id: u32,
    },
    /// More signatures are asked for than there are keys.
    #[error("cannot require {wanted} signatures with {keys} trusted keys")]
    Unreachable {
        /// How many are asked for.
        wanted: u64,
        /// How many keys there are.
        keys: u64,
    },
    /// The signature of a trusted key is invalid: the note was changed.
    #[error("the signature of {name}+{id:08x} is invalid")]
    Forged {
        /// The name of the key.
        name: String,
        /// Its id.
        id: u32,
    },
    /// Too few trusted keys signed.
    #[error("{found} trusted keys signed, {wanted} are required")]
    TooFew {
        /// How many did.
        found: u64,
        /// How many must have.
        wanted: u64,
    },
}

/// The trusted keys: a log's current and earlier keys, and its witnesses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrustedKeys {
    keys: Vec<VerifierKey>,
    wanted: usize,
}

// === impl TrustedKeys ===

impl TrustedKeys {
    /// Trusts a note that any one of the keys has signed.
    ///
    /// # Errors
    /// [`TrustError::TooMany`], [`TrustError::Repeated`], or [`TrustError::Unreachable`] without any.
    pub fn new(keys: Vec<VerifierKey>) -> Result<Self, TrustError> {
        Self::at_least(1, keys)
    }

    /// Trusts a note that at least `wanted` of the keys have signed.
    ///
    /// # Errors
    /// [`TrustError::TooMany`], [`TrustError::Repeated`], or [`TrustError::Unreachable`] if
    /// `wanted` is zero or exceeds the number of keys.
    pub fn at_least(wanted: usize, keys: Vec<VerifierKey>) -> Result<Self, TrustError> {
        if keys.len() > KEYS_MAX {
            return Err(TrustError::TooMany {
                found: keys.len() as u64,
                max: KEYS_MAX as u64,
            });
        }
        if wanted == 0 || wanted > keys.len() {
            return Err(TrustError::Unreachable {
                wanted: wanted as u64,
                keys: keys.len() as u64,
            });
        }
        let mut names = BTreeSet::new();
        let mut publics = BTreeSet::new();
        for key in &keys {
            let fresh = names.insert((key.name(), key.id())) && publics.insert(key.public_key());
            if !fresh {
                return Err(TrustError::Repeated {
                    name: key.name().to_owned(),
                    id: key.id(),
                });
            }
        }
        Ok(Self { keys, wanted })
    }

    /// Returns the keys.
    pub fn keys(&self) -> &[VerifierKey] {
        &self.keys
    }

    /// Checks the signatures of a note and returns the trusted keys that signed, each once.
    ///
    /// Signatures of other keys are ignored, as the format requires: their type may be unknown to
    /// this build. A signature that names a trusted key must be valid.
    ///
    /// # Errors
    /// [`TrustError::Forged`] or [`TrustError::TooFew`].
    pub fn check(&self, note: &Note) -> Result<Vec<&VerifierKey>, TrustError> {
        let mut signers: Vec<&VerifierKey> = Vec::new();
        for signature in note.signatures() {
            let Some(key) = self.key_of(signature) else {
                continue;
            };
            if !key.verifies(note.text(), signature.signature()) {
                return Err(TrustError::Forged {
                    name: key.name().to_owned(),
                    id: key.id(),
                });
            }
            if !signers.contains(&key) {
                signers.push(key);
            }
        }
        if signers.len() < self.wanted {
            return Err(TrustError::TooFew {
                found: signers.len() as u64,
                wanted: self.wanted as u64,
            });
        }
        Ok(signers)
    }

    fn key_of(&self, signature: &NoteSignature) -> Option<&VerifierKey> {
        self.keys
            .iter()
            .find(|key| key.name() == signature.name() && key.id() == signature.id())
    }
}
