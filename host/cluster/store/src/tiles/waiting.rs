//! Leaves that were applied but are not on disk yet.
//!
//! A leaf that follows those on disk is never dropped here, because its Raft entry may be purged as
//! soon as all leaves are reported as written.

use std::collections::VecDeque;

use aureole_receipts::Leaf;

use crate::limits::{LEAVES_WAITING_MANY, LEAVES_WAITING_MAX};

/// The leaves, in the order in which they were applied.
#[derive(Debug)]
pub(super) struct PendingLeaves {
    leaves: VecDeque<(u64, Leaf)>,
    /// So many leaves are on disk, or were taken to be written there.
    reached: u64,
}

// === impl PendingLeaves ===

impl PendingLeaves {
    /// Starts behind a log of a size.
    pub(super) fn behind(size: u64) -> Self {
        Self {
            leaves: VecDeque::new(),
            reached: size,
        }
    }

    /// Returns how many wait.
    pub(super) fn count(&self) -> usize {
        self.leaves.len()
    }

    /// Returns the index of the first.
    pub(super) fn first(&self) -> Option<u64> {
        self.leaves.front().map(|(index, _)| *index)
    }

    /// Takes a leaf in; says whether with it there are many.
    pub(super) fn push(&mut self, index: u64, leaf: Leaf) -> bool {
        if index < self.reached {
            // Applied again after a restart.
            return false;
        }
        // Leaves after a gap cannot be written. The member that fills the gap sends them too.
        if self.leaves.len() >= LEAVES_WAITING_MAX && self.first() > Some(self.reached) {
            self.leaves.pop_front();
        }
        self.leaves.push_back((index, leaf));
        self.leaves.len() == LEAVES_WAITING_MANY
    }

    /// Takes those out that continue a log of a size. What stands behind a gap goes on waiting.
    pub(super) fn take(&mut self, size: u64) -> Vec<Leaf> {
        let mut taken = Vec::new();
        self.reached = size;
        while self.first().is_some_and(|index| index <= self.reached) {
            if let Some((index, leaf)) = self.leaves.pop_front()
                && index == self.reached
            {
                taken.push(leaf);
                self.reached += 1;
            }
        }
        taken
    }

    /// Returns those that continue a log of a size; they go on waiting.
    pub(super) fn behind_of(&self, size: u64) -> Vec<Leaf> {
        let later = self.leaves.iter().skip_while(|(index, _)| *index < size);
        let next = (size..).zip(later);
        let next = next.take_while(|(expected, (index, _))| index == expected);
        next.map(|(_, (_, leaf))| leaf.clone()).collect()
    }

    /// Puts back what was taken for a log of a size and could not be written.
    pub(super) fn put_back(&mut self, size: u64, leaves: Vec<Leaf>) {
        for leaf in leaves.into_iter().rev() {
            self.reached -= 1;
            self.leaves.push_front((self.reached, leaf));
        }
        self.reached = size;
    }

    /// Notes that the disk has another number of leaves now.
    pub(super) fn reach(&mut self, size: u64) {
        self.reached = size;
    }
}
