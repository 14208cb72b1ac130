//! A path in a Merkle tree of a fixed depth, inside a circuit and outside.
//!
//! An inner node is the Poseidon hash of its two children. Bit `i` of a leaf's index is 1 if the path's node at
//! height `i` is a right child.

use aureole_sdk::Element;
use halo2_proofs::{circuit::Layouter, plonk::Error};

use crate::{Cell, Gadgets, Poseidon, Uint};

/// The root that [`Gadgets::merkle_root`] computes, outside a circuit.
#[must_use]
pub fn merkle_root<F: Poseidon>(leaf: F, index: impl Into<u128>, siblings: &[Element<F>]) -> F {
    let mut index = index.into();
    let mut node = leaf;
    for sibling in siblings {
        node = match index & 1 {
            0 => F::poseidon([node, sibling.get()]),
            _ => F::poseidon([sibling.get(), node]),
        };
        index >>= 1;
    }
    node
}

// === impl Gadgets ===

impl<F: Poseidon, L: Layouter<F>> Gadgets<'_, F, L> {
    /// The root above a leaf at an index. The siblings go from the leaves up.
    ///
    /// - Every leaf leads to some root. So make the root public, and let the verifier compare it with a known one.
    /// - The tree must have exactly this depth. With fewer siblings, an inner node passes for a leaf.
    /// - The value of an empty place is a leaf too. So compute the leaf with [`hash`](Self::hash).
    ///
    /// # Panics
    /// Unless the index has one bit for each sibling. With more bits, one leaf would have several indices.
    pub fn merkle_root(
        &mut self,
        leaf: &Cell<F>,
        index: &Uint<F>,
        siblings: &[Cell<F>],
    ) -> Result<Cell<F>, Error> {
        let depth = siblings.len();
        let bits = index.bits().len();
        assert!(
            bits == depth,
            "the index of a Merkle path with {depth} siblings must have {depth} bits, not {bits}"
        );
        let mut node = leaf.clone();
        for (is_right, sibling) in index.bits().iter().zip(siblings) {
            let left = self.choose(is_right, sibling, &node)?;
            let right = self.choose(is_right, &node, sibling)?;
            node = self.hash([&left, &right])?;
        }
        Ok(node)
    }
}
