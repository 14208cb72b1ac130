//! The tree outside a circuit: the SDK's [`Tree`] with circomlib's Poseidon, and the limits of an input.

use aureole_sdk::bn254::{Fr, poseidon};
use aureole_sdk::lean_imt::Tree;

/// Deepest tree that a circuit is built for.
pub const DEPTH_MAX: u32 = 32;

/// Most leaves in one input: 5 MB of JSON, below the request limit of 8 MiB.
pub const LEAVES_MAX: usize = 65_536;

/// Why a tree has no such leaf, or no circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TreeError {
    /// A tree needs a leaf.
    #[error("must hold at least one leaf")]
    NoLeaves,
    /// The leaves do not fit.
    #[error("must hold at most {limit} leaves, not {count}")]
    TooManyLeaves {
        /// How many there are.
        count: usize,
        /// How many there may be: 2^depth, and [`LEAVES_MAX`] at most.
        limit: usize,
    },
    /// No leaf stands at that index.
    #[error("must be below the number of leaves, {leaves}")]
    Index {
        /// How many leaves there are.
        leaves: usize,
    },
}

/// The root over these leaves; none without any.
#[must_use]
pub fn root(leaves: &[Fr]) -> Option<Fr> {
    Tree::new(leaves.to_vec(), poseidon).root()
}

/// For each of `depth` heights, from the leaves up, the node beside the one that leads to the leaf at `index`.
/// A node at the right edge may have no neighbour, and the root has none: these heights are `None`.
///
/// # Errors
/// [`TreeError`].
pub fn siblings(leaves: &[Fr], index: u32, depth: u32) -> Result<Vec<Option<Fr>>, TreeError> {
    let room = 1_usize.checked_shl(depth).unwrap_or(LEAVES_MAX);
    let limit = room.min(LEAVES_MAX);
    let count = leaves.len();
    if count > limit {
        return Err(TreeError::TooManyLeaves { count, limit });
    }
    if count == 0 {
        return Err(TreeError::NoLeaves);
    }
    if index as usize >= count {
        return Err(TreeError::Index { leaves: count });
    }
    let tree = Tree::new(leaves.to_vec(), poseidon);
    Ok((0..depth)
        .map(|height| tree.sibling(index, height))
        .collect())
}
