//! The LeanIMT, the Merkle tree of Semaphore and other contracts, over any field and hash: [`Tree`] outside a
//! circuit, and [`Path`] inside.
//!
//! A node with two children is their hash. A node with a left child only, which is at the right edge of the tree,
//! has that child's value: nothing is hashed with zeros, and a tree is as deep as its leaves require. The tree of
//! one leaf has that leaf as its root.

mod path;

pub use path::{AssignedPath, Path, PathConfig};

/// All nodes of a tree.
#[derive(Clone, Debug)]
pub struct Tree<F> {
    /// From the leaves to the root.
    heights: Vec<Vec<F>>,
}

// === impl Tree ===

impl<F: Copy> Tree<F> {
    /// The tree over these leaves.
    pub fn new(leaves: Vec<F>, hash: impl Fn([F; 2]) -> F) -> Self {
        let parent = |pair: &[F]| match pair {
            [left, right] => Some(hash([*left, *right])),
            _ => pair.first().copied(),
        };
        let above = |nodes: &Vec<F>| {
            (nodes.len() > 1).then(|| nodes.chunks(2).filter_map(parent).collect())
        };
        let heights = std::iter::successors(Some(leaves), above).collect();
        Self { heights }
    }

    /// The root; `None` for a tree without leaves.
    #[must_use]
    pub fn root(&self) -> Option<F> {
        self.heights.last()?.first().copied()
    }

    /// The node beside the path of the leaf at `index`, at a height. The root has none, and a node at the right
    /// edge may have none.
    #[must_use]
    pub fn sibling(&self, index: u32, height: u32) -> Option<F> {
        let index = index.checked_shr(height)? ^ 1;
        self.heights
            .get(height as usize)?
            .get(index as usize)
            .copied()
    }
}
