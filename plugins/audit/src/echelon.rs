//! Gaussian elimination of sparse sums: each sum comes to give its latest class in terms of earlier ones.

use std::collections::{BTreeMap, HashMap};

use crate::cells::Field;
use crate::effort::{Effort, Stop};
use crate::program::Term;

/// Sums in echelon form.
pub(crate) struct Echelon<F> {
    /// How each class moves with earlier ones. A class with an empty list cannot move, and one without a list is free.
    pub(crate) given: Vec<Option<Box<[Term<F>]>>>,
    /// An inversion costs hundreds of products, and a gate has the same weights on many rows.
    inverses: HashMap<[u8; 32], F>,
    steps: usize,
}

// === impl Echelon ===

impl<F: Field> Echelon<F> {
    pub(crate) fn new(classes: usize) -> Self {
        Self {
            given: vec![None; classes],
            inverses: HashMap::new(),
            steps: 0,
        }
    }

    pub(crate) fn is_free(&self, class: usize) -> bool {
        self.given[class].is_none()
    }

    /// Adds a sorted sum that must stay zero.
    pub(crate) fn insert(&mut self, sum: &[Term<F>], effort: &Effort) -> Result<(), Stop> {
        let mut sum = self.reduced(sum, effort)?;
        if let Some((last, weight)) = sum.pop() {
            if !sum.is_empty() && weight != -F::ONE {
                let scale = self.inverses.entry(weight.to_repr());
                let scale = *scale.or_insert_with(|| -weight.invert().unwrap_or(F::ZERO));
                sum.iter_mut().for_each(|term| term.1 *= scale);
            }
            self.given[last] = Some(sum.into());
        }
        Ok(())
    }

    /// An equal sum that is empty, or whose latest class is free.
    pub(crate) fn reduced(
        &mut self,
        sum: &[Term<F>],
        effort: &Effort,
    ) -> Result<Vec<Term<F>>, Stop> {
        self.steps += 1;
        effort.check(self.steps)?;
        let may_move = |term: &&Term<F>| !matches!(self.given[term.0].as_deref(), Some([]));
        let sum = Vec::from_iter(sum.iter().filter(may_move).copied());
        if sum.last().is_none_or(|term| self.is_free(term.0)) {
            return Ok(sum);
        }
        let mut sum = BTreeMap::from_iter(sum);
        while let Some((last, weight)) = sum.pop_last() {
            self.steps += 1;
            effort.check(self.steps)?;
            if weight == F::ZERO {
                continue;
            }
            let Some(terms) = &self.given[last] else {
                sum.insert(last, weight);
                break;
            };
            for (class, factor) in terms.iter().filter(may_move) {
                *sum.entry(*class).or_insert(F::ZERO) += weight * factor;
            }
        }
        Ok(sum.into_iter().filter(|term| term.1 != F::ZERO).collect())
    }
}
