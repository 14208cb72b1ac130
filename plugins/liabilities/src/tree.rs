//! The sum tree outside a circuit. `H` is Poseidon of two elements (`P128Pow5T3`), as in Zcash's Orchard.
//!
//! ```text
//!   leaf    H(H(H(account), salt), balance + 2^224)                     its sum is the balance
//!   parent  H(H(left.hash, right.hash), left.sum + 2^112 * right.sum)   its sum is left.sum + right.sum
//!   root    H(top.hash, decimals)                                       the total is top.sum
//! ```
//!
//! - A parent binds both sums, not only their total. Otherwise a custodian could show two customers different
//!   sums for each other, and count only the larger balance.
//! - Sums stay below 2^112, so two of them fit one element in one way only, and no parent passes for a leaf.
//! - A missing sibling has the hash 0 and the sum 0.

use std::fmt;

use aureole_sdk::{Fp, ir::FieldElement};
use ff::{Field as _, PrimeField as _};

use crate::limits::{ACCOUNT_BYTES_MAX, DEPTH_MAX, SUM_BITS};

/// The factor of the right sum: 2^112.
pub(crate) fn right_factor() -> Fp {
    Fp::from_u128(1 << 112)
}

/// What marks a leaf: 2^224.
pub(crate) fn leaf_tag() -> Fp {
    right_factor().square()
}

/// Poseidon of two elements.
#[must_use]
pub fn hash(pair: [Fp; 2]) -> Fp {
    aureole_poseidon::hash(pair)
}

/// An element as `0x` and 64 hex digits.
#[must_use]
pub fn to_hex(element: Fp) -> String {
    FieldElement(element.to_repr()).to_hex()
}

/// An account's name as two elements: 31 bytes of UTF-8 in each, little-endian, filled with zeros.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Account(pub [Fp; 2]);

/// A subtree.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Node {
    /// Its hash.
    pub hash: Fp,
    /// The sum of its balances.
    pub sum: Fp,
}

/// The tree of all accounts.
pub struct SumTree {
    /// The nodes at each height, from the leaves to the top.
    levels: Vec<Vec<Node>>,
}

// === impl Account ===

impl Account {
    /// Encodes a name.
    ///
    /// # Errors
    /// What is wrong with a name that is empty, too long or has a control character.
    pub fn new(name: &str) -> Result<Self, String> {
        if !(1..=ACCOUNT_BYTES_MAX).contains(&name.len()) {
            return Err(format!(
                "must have 1 to {ACCOUNT_BYTES_MAX} bytes: use a shorter id that the customer knows"
            ));
        }
        if name.chars().any(char::is_control) {
            return Err("must not have a line break or another control character".to_owned());
        }
        let mut elements = [Fp::ZERO; 2];
        for (element, bytes) in elements.iter_mut().zip(name.as_bytes().chunks(31)) {
            let add = |high: Fp, byte: &u8| high * Fp::from(256) + Fp::from(u64::from(*byte));
            *element = bytes.iter().rev().fold(Fp::ZERO, add);
        }
        Ok(Self(elements))
    }
}

// === impl Node ===

impl Node {
    /// The leaf of an account. It hides the account only if `salt` is random and secret.
    #[must_use]
    pub fn leaf(account: Account, salt: Fp, balance: Fp) -> Self {
        Self {
            hash: hash([hash([hash(account.0), salt]), balance + leaf_tag()]),
            sum: balance,
        }
    }

    /// The parent of two nodes.
    #[must_use]
    pub fn parent(left: Self, right: Self) -> Self {
        let sums = left.sum + right_factor() * right.sum;
        Self {
            hash: hash([hash([left.hash, right.hash]), sums]),
            sum: left.sum + right.sum,
        }
    }

    /// The top of the path from this leaf. Bit `i` of `index` is 1 if the path is the right child at height `i`.
    #[must_use]
    pub fn top(self, index: u32, siblings: &[Self]) -> Self {
        let heights = siblings.iter().zip(0..);
        heights.fold(self, |node, (sibling, height)| match index >> height & 1 {
            0 => Self::parent(node, *sibling),
            _ => Self::parent(*sibling, node),
        })
    }

    /// The root to publish, if this is a tree's top.
    #[must_use]
    pub fn root(self, decimals: u32) -> Fp {
        hash([self.hash, Fp::from(u64::from(decimals))])
    }

    /// The sum as a number, if it has at most [`SUM_BITS`] bits.
    #[must_use]
    pub fn amount(self) -> Option<u128> {
        let bytes = self.sum.to_repr();
        let amount = u128::from_le_bytes(*bytes.first_chunk()?);
        (Fp::from_u128(amount) == self.sum && amount >> SUM_BITS == 0).then_some(amount)
    }
}

// === impl SumTree ===

impl SumTree {
    /// The lowest tree over these leaves, of depth 1 at least. `None` without leaves, with more than
    /// 2^[`DEPTH_MAX`], or with a sum of more than [`SUM_BITS`] bits.
    #[must_use]
    pub fn new(leaves: Vec<Node>) -> Option<Self> {
        if !(1..=1 << DEPTH_MAX).contains(&leaves.len()) {
            return None;
        }
        let mut levels = vec![leaves];
        while let Some(below) = levels.last().filter(|it| it.len() > 1 || levels.len() == 1) {
            let parent =
                |pair: &[Node]| Node::parent(pair[0], pair.get(1).copied().unwrap_or_default());
            levels.push(below.chunks(2).map(parent).collect());
        }
        let fits = levels.iter().flatten().all(|node| node.amount().is_some());
        fits.then_some(Self { levels })
    }

    /// The number of nodes beside each path.
    #[must_use]
    pub fn depth(&self) -> u32 {
        self.levels.len() as u32 - 1
    }

    /// The highest node. Its sum is the total.
    #[must_use]
    pub fn top(&self) -> Node {
        self.levels[self.levels.len() - 1][0]
    }

    /// The nodes beside the path of a leaf, from the leaves up.
    #[must_use]
    pub fn siblings(&self, index: u32) -> Vec<Node> {
        let levels = self.levels.iter().zip(0..self.depth());
        let beside = levels.map(|(level, height)| level.get((index >> height ^ 1) as usize));
        beside
            .map(|node| node.copied().unwrap_or_default())
            .collect()
    }
}

// Balances are private: the debug forms show none.
impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").finish_non_exhaustive()
    }
}

impl fmt::Debug for SumTree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SumTree").finish_non_exhaustive()
    }
}
