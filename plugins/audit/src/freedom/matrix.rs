//! The derivatives of all constraints in echelon form, built row by row.
//!
//! Rows are sparse and constraints are local, so each is reduced by few others.

use std::collections::{BTreeMap, BTreeSet};

use ff::Field;

use super::{Gradient, Unknown};

/// Rows of the Jacobian in echelon form: each begins with its last unknown.
pub(super) struct Matrix<F> {
    pivots: BTreeMap<Unknown, Gradient<F>>,
    mentioned: BTreeSet<Unknown>,
}

// === impl Matrix ===

impl<F: Field> Matrix<F> {
    pub(super) fn new() -> Self {
        Self {
            pivots: BTreeMap::new(),
            mentioned: BTreeSet::new(),
        }
    }

    /// Adds a row, reduced by those before it.
    pub(super) fn insert(&mut self, mut row: Gradient<F>) {
        self.mentioned.extend(row.keys());
        while let Some((last, weight)) = row.last_key_value().map(|(k, v)| (*k, *v)) {
            let Some(pivot) = self.pivots.get(&last) else {
                let scale = weight.invert().unwrap_or(F::ZERO);
                row.values_mut().for_each(|value| *value *= scale);
                self.pivots.insert(last, row);
                return;
            };
            for (unknown, value) in pivot {
                let entry = row.entry(*unknown).or_insert(F::ZERO);
                *entry -= weight * value;
                if *entry == F::ZERO {
                    row.remove(unknown);
                }
            }
        }
    }

    /// The unknowns that some row determines, and all that any row mentions.
    pub(super) fn into_parts(self) -> (BTreeSet<Unknown>, BTreeSet<Unknown>) {
        (self.pivots.into_keys().collect(), self.mentioned)
    }
}
