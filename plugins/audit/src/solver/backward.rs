//! Looks for a solution that ends like an honest witness, although it begins with other values. That reaches a given
//! hash without inverting it:
//!
//! ```text
//! left and right keep their honest values, so all later hashes do
//! node + side * (sibling - node) = left
//! sibling - side * (sibling - node) = right
//! the sum of both gives the sibling for any node, and then the side, unless that must be a bit
//! ```

use super::model::Constraint;
use super::{Completion, Halt, Solver};
use crate::cells::Field;

/// The most equations that are combined. Honest and forged values meet in one gadget.
const EQUATIONS_MAX: usize = 64;

/// The conflicts after which the rest is given up. Few variables are left then.
const CONFLICTS: usize = 16;

impl<F: Field> Solver<'_, F> {
    /// Keeps the hint's values from the last cell on, as far as they fit. The state stays as it was.
    pub(crate) fn solution_ending_like(&mut self, hint: &[F]) -> Result<Option<Vec<F>>, Halt> {
        let start = self.mark();
        for class in (1..self.model.classes).rev() {
            if self.value(class).is_none() && !self.model.readers[class].is_empty() {
                self.hold(&[(class, hint[class])])?;
            }
        }
        let forced = self.without_products()?;
        self.hold(&forced)?;
        let completion = self.any_solution(hint, CONFLICTS)?;
        self.undo(start);
        Ok(match completion {
            Completion::Found(values) => Some(values),
            Completion::Refuted | Completion::Open => None,
        })
    }

    /// The values that the open equations force, if each product of variables counts as one more unknown.
    fn without_products(&mut self) -> Result<Vec<(usize, F)>, Halt> {
        let model = self.model;
        let open = (1..model.readers.len()).filter(|variable| self.value(*variable).is_none());
        let mut readers = Vec::from_iter(open.flat_map(|variable| &model.readers[variable]));
        readers.sort_unstable();
        readers.dedup();
        let mut equations = Vec::new();
        for reader in readers.into_iter().take(EQUATIONS_MAX) {
            if let Constraint::Zero(polynomial) = &model.constraints[*reader as usize] {
                equations.push(self.reduced(polynomial)?);
            }
        }
        let rows = self.echelon(equations)?;
        let forced = rows.iter().filter_map(|(pivot, row)| match row.split() {
            (constant, [_]) if pivot.degree() == 1 => Some((pivot.first(), -constant)),
            _ => None,
        });
        Ok(forced.collect())
    }
}
