//! The transparency log's mathematics, with no clock, randomness or IO.
//!
//! Every accepted proof becomes a [`Leaf`] of an append-only Merkle tree (RFC 6962, RFC 9162). Each
//! coordinator keeps the same [`Tree`], which is only a few hashes. [`Writer`] splits the log into
//! tiles (C2SP tlog-tiles), from which a [`Log`] makes proofs. The log key signs a [`Checkpoint`].
//! A [`Receipt`] has everything needed to check one leaf offline, and [`audit`] checks a whole log.

mod audit;
mod bundle;
#[cfg(feature = "cbor")]
mod cbor;
mod checkpoint;
mod digest;
mod key;
mod leaf;
pub mod limits;
mod log;
mod note;
mod proof;
mod range;
mod receipt;
mod tile;
mod tree;
mod trust;
mod writer;

pub use audit::{AuditError, AuditReport, audit};
pub use bundle::{BundleError, decode_bundle, encode_bundle};
pub use checkpoint::{Checkpoint, CheckpointError, OpenedCheckpoint};
pub use digest::{Digest, Hash, Salt, TaskId, TextError, commit, parse_hex};
pub use key::{KeyError, SignerKey, VerifierKey};
pub use leaf::{Leaf, LeafError};
pub use log::{Log, LogError, TileReader};
pub use note::{Note, NoteError, NoteSignature};
pub use proof::{ProofError, verify_consistency, verify_inclusion};
pub use receipt::{MakeError, Opening, Receipt, ReceiptError, Verified};
pub use tile::{Tile, TileError, TileKind};
pub use tree::{Head, Tree, TreeError};
pub use trust::{TrustError, TrustedKeys};
pub use writer::{Appended, TileBytes, Writer};
