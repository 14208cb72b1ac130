//! Looks for a second result in big integers. It changes a few limbs by 1, keeps the others, and solves for the rest:
//!
//! ```text
//! a * b = q * m + r, where each has several limbs, and nothing says that r < m
//! the lowest limb of q loses 1, and its others stay
//! a system then gives the limbs of q * m, and their carries give r + m
//! ```

use super::choices::CONFLICTS_FOR_A_CHANGE;
use super::lemmas::Front;
use super::{Completion, Halt, OtherSolution, Solver, Wide};
use crate::cells::Field;

/// The most operands that change together. An operand may be a sum of limbs, which changes with each of them.
const CHANGES_MAX: usize = 3;

/// What stays the same during one search.
struct Question<'a, F> {
    open: &'a [usize],
    results: &'a [usize],
    hint: &'a [F],
    /// The steps that are left for the other ways to a second result.
    reserve: u64,
}

impl<F: Field> Solver<'_, F> {
    /// Solves systems for each change, which takes too long for a search without a time of its own.
    pub(super) fn other_operands(
        &mut self,
        open: &[usize],
        results: &[usize],
        hint: &[F],
    ) -> Result<Option<OtherSolution<F>>, Halt> {
        // A variable with two readers only passes a value on. Limbs are narrower than their products and carries.
        let is_result = self.with_twins(results);
        let is_operand =
            |it: &&usize| self.model.readers[**it].len() > 2 && !is_result.contains(it);
        // A sum of limbs may have no known range, and is hardly larger than they are.
        let width = |it: usize| self.domains[it].width.unwrap_or(Wide::signed(hint[it]).0);
        let mut operands = Vec::from_iter(open.iter().filter(is_operand).copied());
        operands.sort_by_key(|it| width(*it));

        let question = Question {
            open,
            results,
            hint,
            reserve: self.steps_left / 2,
        };
        let mark = self.mark();
        for changes in 1..=CHANGES_MAX {
            let found = self.vary(&question, &operands, changes, self.first_front())?;
            self.undo(mark);
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// Changes exactly so many operands. Each other one keeps its hint, unless the earlier ones have decided it.
    fn vary(
        &mut self,
        question: &Question<'_, F>,
        operands: &[usize],
        changes: usize,
        mut front: Front,
    ) -> Result<Option<OtherSolution<F>>, Halt> {
        let hint = question.hint;
        for (at, &operand) in operands.iter().enumerate() {
            if self.steps_left < question.reserve {
                self.effort.note_limit();
                return Ok(None);
            }
            if self.value(operand).is_some() {
                continue;
            }
            for step in [-F::ONE, F::ONE].into_iter().filter(|_| changes > 0) {
                let (mark, mut front) = (self.mark(), front.clone());
                if self.hold(&[(operand, hint[operand] + step)])?
                    && self.solve_systems(&mut front)?
                    && let Some(OtherSolution::Found { values, .. }) =
                        self.vary(question, &operands[at + 1..], changes - 1, front)?
                {
                    let changed = operand;
                    return Ok(Some(OtherSolution::Found { changed, values }));
                }
                self.undo(mark);
            }
            if !(self.hold(&[(operand, hint[operand])])? && self.solve_systems(&mut front)?) {
                return Ok(None);
            }
        }
        if changes == 0
            && let Completion::Found(values) =
                self.complete(question.open, hint, CONFLICTS_FOR_A_CHANGE)?
            && let Some(&changed) = question
                .results
                .iter()
                .find(|it| values[**it] != hint[**it])
        {
            return Ok(Some(OtherSolution::Found { changed, values }));
        }
        Ok(None)
    }
}
