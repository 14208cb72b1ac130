//! A group outside a circuit: commitments, nullifiers, the root, and each member's path.

use std::fmt;

use aureole_gadgets::Poseidon;
use aureole_sdk::{CircuitField, ELEMENT_PATTERN, ir::FieldElement, lean_imt::Tree};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::limits::DEPTH_MAX;

/// The LeanIMT over the members' commitments.
#[derive(Clone, Debug)]
pub struct Group<F> {
    tree: Tree<F>,
    root: F,
    last_index: u32,
}

/// A member's place in a group. It is private in a proof, because it tells which member proved.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberPath {
    /// The group's root; public.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub root: String,
    /// The number of members less 1; public.
    pub last_index: u32,
    /// The member's position in the list, counted from 0; private.
    pub index: u32,
    /// The nodes beside the path, from the leaves up, without the heights that have none; private.
    #[schemars(length(max = 32), inner(regex(pattern = ELEMENT_PATTERN)))]
    pub siblings: Vec<String>,
}

/// The value with which the owner of a secret joins a group.
#[must_use]
pub fn commitment<F: Poseidon>(secret: F) -> F {
    F::poseidon([secret, F::ZERO])
}

/// The value that all proofs of one member in one scope show.
#[must_use]
pub fn nullifier<F: Poseidon>(scope: F, secret: F) -> F {
    F::poseidon([scope, secret])
}

/// A group's root: that of its tree, plus the number of its places.
///
/// A tree's size fixes the height of each leaf. So under this root no commitment passes for an inner node, and no
/// inner node for a commitment. A further hash in place of the sum would be an inner node itself.
#[must_use]
pub fn group_root<F: CircuitField>(tree_root: F, last_index: u32) -> F {
    tree_root + F::from(u64::from(last_index) + 1)
}

/// An element as `0x` and 64 hex digits.
#[must_use]
pub fn to_hex<F: CircuitField>(element: F) -> String {
    FieldElement(element.to_repr()).to_hex()
}

// === impl Group ===

impl<F: Poseidon> Group<F> {
    /// The group of these commitments; `None` without any, or with more than 2^32.
    #[must_use]
    pub fn new(commitments: Vec<F>) -> Option<Self> {
        let last_index = u32::try_from(commitments.len().checked_sub(1)?).ok()?;
        let tree = Tree::new(commitments, F::poseidon);
        let root = group_root(tree.root()?, last_index);
        Some(Self {
            tree,
            root,
            last_index,
        })
    }

    /// The root, which verifiers compare with a proof's.
    #[must_use]
    pub fn root(&self) -> F {
        self.root
    }

    /// The number of members less 1, which verifiers also compare.
    #[must_use]
    pub fn last_index(&self) -> u32 {
        self.last_index
    }

    /// The path of each member, in the order of the commitments.
    pub fn paths(&self) -> impl Iterator<Item = MemberPath> {
        (0..=self.last_index).map(|index| MemberPath {
            root: to_hex(self.root),
            last_index: self.last_index,
            index,
            siblings: (0..DEPTH_MAX)
                .filter_map(|height| self.tree.sibling(index, height))
                .map(to_hex)
                .collect(),
        })
    }
}

impl fmt::Debug for MemberPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MemberPath").finish_non_exhaustive()
    }
}
