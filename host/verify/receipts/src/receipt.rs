//! Receipts: one JSON document with everything a client needs to check offline that a proof is in
//! the log.

use std::error::Error;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::limits::{BUILD_BYTES_MAX, RECEIPT_BYTES_MAX};
use crate::{
    Checkpoint, CheckpointError, Digest, Hash, Head, Leaf, Log, LogError, ProofError, Salt,
    TileReader, TrustedKeys, VerifierKey, commit, verify_inclusion,
};

/// The only layout there is.
const FORMAT: &str = "aureole-receipt/1";

/// Why a receipt is invalid.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ReceiptError {
    /// It is longer than a receipt can be.
    #[error("the receipt has {bytes} bytes, the limit is {max}")]
    TooLong {
        /// Its length.
        bytes: u64,
        /// The most allowed.
        max: u64,
    },
    /// It is not the JSON of a receipt.
    #[error("the document is not a receipt")]
    Json(#[from] serde_json::Error),
    /// It was written in a layout that this build does not know.
    #[error("the receipt has the format {found:?}, this build reads {known:?}")]
    Format {
        /// Its format, truncated.
        found: String,
        /// The format read here.
        known: &'static str,
    },
    /// The checkpoint is malformed or untrusted.
    #[error("the checkpoint of the receipt is invalid or untrusted")]
    Checkpoint(#[from] CheckpointError),
    /// The leaf is not in the log of the checkpoint.
    #[error("the leaf of the receipt is not in the log")]
    Inclusion(#[from] ProofError),
    /// Salt and public inputs are not those that the leaf commits to.
    #[error("the leaf commits to {promised}, the receipt's salt and public inputs give {computed}")]
    PublicInputs {
        /// What the salt and the digest of the public inputs give.
        computed: Digest,
        /// What the leaf has.
        promised: Digest,
    },
    /// The build named is not the one that the leaf has.
    #[error("the leaf names the verifier {promised}, the receipt's {build:?} hashes to {computed}")]
    Verifier {
        /// The name, truncated.
        build: String,
        /// Its digest.
        computed: Digest,
        /// What the leaf has.
        promised: Digest,
    },
}

/// Why no receipt could be made.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum MakeError<E: Error + 'static> {
    /// The checkpoint is malformed or untrusted.
    #[error("the checkpoint is invalid or untrusted")]
    Checkpoint(#[from] CheckpointError),
    /// The log could not be read.
    #[error("the log could not be read")]
    Log(#[from] LogError<E>),
    /// The receipt would not verify: the tiles do not match the checkpoint, or the leaf is not at
    /// that index.
    #[error("the proof of leaf {index} does not verify")]
    Proof {
        /// The index asked for.
        index: u64,
        /// The cause.
        #[source]
        source: ProofError,
    },
}

/// A receipt of one accepted proof, self-contained.
///
/// Do not trust its content before [`Receipt::verify`] has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Receipt {
    /// The layout, `aureole-receipt/1`.
    pub format: String,
    /// The leaf's index in the log, from 0.
    pub index: u64,
    /// The leaf of the accepted proof.
    pub leaf: Leaf,
    /// The values that the leaf hides. Omitted in a receipt for third parties.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opening: Option<Opening>,
    /// The inclusion proof, the leaf's sibling first.
    pub inclusion: Vec<Hash>,
    /// The signed checkpoint of a log of more than `index` leaves.
    pub checkpoint: String,
}

/// The values that a leaf only commits to. Only the task's owner gets them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Opening {
    /// The salt of the commitment.
    pub salt: Salt,
    /// SHA-256 of the public inputs, 32 little-endian bytes each, in the circuit's order.
    pub public_inputs: Digest,
    /// The name of the build that verified the proof.
    pub verifier: String,
}

/// What a verified receipt shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// Which log has the leaf.
    pub origin: String,
    /// The size and root that were signed.
    pub head: Head,
    /// The trusted keys that signed.
    pub signers: Vec<VerifierKey>,
}

// === impl Receipt ===

impl Receipt {
    /// Says whether the leaf is of the proof with this digest. An anonymous plugin's leaf shows that only with the opening.
    #[must_use]
    pub fn is_of_proof(&self, proof: &Digest) -> bool {
        let salted = self.opening.as_ref().map(|it| commit(&it.salt, proof));
        self.leaf.proof == *proof || salted == Some(self.leaf.proof)
    }

    /// Makes the receipt of a leaf from the log's tiles and a signed checkpoint, and verifies it.
    ///
    /// # Errors
    /// [`MakeError`]: the checkpoint or the tiles are invalid, or another leaf is at that index.
    pub fn make<R: TileReader>(
        reader: &R,
        leaf: Leaf,
        index: u64,
        checkpoint: &str,
        trusted: &TrustedKeys,
    ) -> Result<Self, MakeError<R::Error>> {
        let opened = Checkpoint::open(checkpoint, trusted)?;
        let head = opened.checkpoint.head();
        let inclusion = Log::new(reader, head.size).inclusion(index)?;
        verify_inclusion(&leaf.hash(), index, &inclusion, head)
            .map_err(|source| MakeError::Proof { index, source })?;
        Ok(Self {
            format: FORMAT.to_owned(),
            index,
            leaf,
            opening: None,
            inclusion,
            checkpoint: checkpoint.to_owned(),
        })
    }

    /// Adds the values that the leaf hides, for the task's owner.
    ///
    /// # Errors
    /// [`ReceiptError::PublicInputs`] or [`ReceiptError::Verifier`] if they belong to another leaf.
    pub fn opened(mut self, opening: Opening) -> Result<Self, ReceiptError> {
        opening.check(&self.leaf)?;
        self.opening = Some(opening);
        Ok(self)
    }

    /// Checks offline that the leaf is in a log that the trusted keys signed.
    ///
    /// # Errors
    /// [`ReceiptError`] names the invalid part.
    pub fn verify(&self, trusted: &TrustedKeys) -> Result<Verified, ReceiptError> {
        if self.format != FORMAT {
            return Err(ReceiptError::Format {
                found: self.format.chars().take(64).collect(),
                known: FORMAT,
            });
        }
        let opened = Checkpoint::open(&self.checkpoint, trusted)?;
        let head = *opened.checkpoint.head();
        verify_inclusion(&self.leaf.hash(), self.index, &self.inclusion, &head)?;
        if let Some(opening) = &self.opening {
            opening.check(&self.leaf)?;
        }
        Ok(Verified {
            origin: opened.checkpoint.origin().to_owned(),
            head,
            signers: opened.signers,
        })
    }

    /// Parses a receipt's JSON, without verifying the receipt.
    ///
    /// # Errors
    /// [`ReceiptError::TooLong`] or [`ReceiptError::Json`].
    pub fn from_json(json: &str) -> Result<Self, ReceiptError> {
        if json.len() > RECEIPT_BYTES_MAX {
            return Err(ReceiptError::TooLong {
                bytes: json.len() as u64,
                max: RECEIPT_BYTES_MAX as u64,
            });
        }
        Ok(serde_json::from_str(json)?)
    }

    /// Writes the receipt as JSON, indented for people.
    ///
    /// # Errors
    /// [`ReceiptError::Json`], if the writer of JSON fails.
    pub fn to_json(&self) -> Result<String, ReceiptError> {
        Ok(serde_json::to_string_pretty(self)?)
    }
}

// === impl Opening ===

impl Opening {
    fn check(&self, leaf: &Leaf) -> Result<(), ReceiptError> {
        let computed = commit(&self.salt, &self.public_inputs);
        if computed != leaf.public_inputs {
            return Err(ReceiptError::PublicInputs {
                computed,
                promised: leaf.public_inputs,
            });
        }
        let computed = Digest::of(self.verifier.as_bytes());
        if computed != leaf.verifier {
            return Err(ReceiptError::Verifier {
                build: self.verifier.chars().take(BUILD_BYTES_MAX).collect(),
                computed,
                promised: leaf.verifier,
            });
        }
        Ok(())
    }
}
