//! A group's LeanIMT, hashed on all cores, with each node as the files have it.

use aureole_member::{MemberPath, Poseidon, group_root, to_hex};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

/// The nodes of each height, from the commitments to the root.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Tree(Vec<Vec<String>>);

impl Tree {
    /// Returns the tree and the group's root.
    pub(super) fn new<F: Poseidon>(commitments: Vec<F>) -> (Self, String) {
        // A node without a sibling moves up unchanged.
        let parent = |pair: &[F]| <[F; 2]>::try_from(pair).map_or(pair[0], F::poseidon);
        let heights = std::iter::successors(Some(commitments), |nodes| {
            (nodes.len() > 1).then(|| nodes.par_chunks(2).map(parent).collect())
        });
        let written = |nodes: Vec<F>| nodes.into_par_iter().map(to_hex).collect();
        let mut top = F::ZERO;
        let heights = heights.inspect(|nodes| top = nodes.first().copied().unwrap_or(top));
        let tree = Self(heights.map(written).collect());
        let root = to_hex(group_root(top, tree.last_index()));
        (tree, root)
    }

    pub(super) fn commitments(&self) -> &[String] {
        self.0.first().map_or(&[], Vec::as_slice)
    }

    pub(super) fn top(&self) -> String {
        self.0.last().map(|top| top.concat()).unwrap_or_default()
    }

    /// Lists and ballots have far fewer than 2^32 members.
    pub(super) fn last_index(&self) -> u32 {
        self.commitments().len().saturating_sub(1) as u32
    }

    pub(super) fn path(&self, root: &str, index: usize) -> MemberPath {
        let heights = self.0.iter().enumerate();
        let siblings = heights.filter_map(|(height, nodes)| nodes.get((index >> height) ^ 1));
        MemberPath {
            root: root.to_owned(),
            last_index: self.last_index(),
            index: index as u32,
            siblings: siblings.cloned().collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    //! Compares the tree with the plugin's own.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_member::{Group, Poseidon};
    use aureole_sdk::{Fp, bn254::Fr};
    use serde_json::json;

    use super::Tree;

    fn compare<F: Poseidon>() {
        for members in [1, 2, 3, 5, 8, 13, 100] {
            let commitments = Vec::from_iter((0..members).map(F::from));
            let (tree, root) = Tree::new(commitments.clone());
            for (index, path) in Group::new(commitments).unwrap().paths().enumerate() {
                assert_eq!(
                    json!(tree.path(&root, index)),
                    json!(path),
                    "{members} members"
                );
            }
        }
    }

    #[test]
    fn each_path_is_the_one_that_the_plugins_crate_gives() {
        compare::<Fp>();
        compare::<Fr>();
    }
}
