//! The log of accepted proofs on the wire. Checkpoints, tiles and receipts have formats of their own.

use serde::{Deserialize, Serialize};

/// The position of a task's proof in the log of proofs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TaskReceipt {
    /// The index of its leaf.
    pub leaf: u64,
    /// The salt of the leaf's commitment to the public inputs. With it and the public inputs,
    /// anyone can check that the leaf belongs to them.
    pub salt: String,
    /// SHA-256 of the public inputs, 32 little-endian bytes each, in the circuit's order.
    pub public_inputs_digest: String,
    /// The path of the receipt on this node.
    pub url: String,
}

/// A proof about the log. Check it against the checkpoint in the same answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct LogProof {
    /// The index of the proven leaf, or the log's earlier size.
    pub of: u64,
    /// The number of leaves that the proof is for.
    pub size: u64,
    /// Their root hash, 64 hexadecimal digits.
    pub root: String,
    /// The hashes, 64 hexadecimal digits each, in the order of RFC 9162.
    pub hashes: Vec<String>,
    /// The newest signed checkpoint, of `size` leaves or more.
    pub checkpoint: String,
}
