//! Moves all free classes at once, and finds equal values that part and small values that move.
//!
//! One random direction stands for all: two classes get the same speed only if they always move together. The input's
//! small numbers stay, because honest results move with them.
//!
//! ```text
//! apart:   a * b = c     d * e = f     d is assigned c's value, without a copy
//! small:   s + x = t     t is public   s is assigned 0, and is no constant
//! unbound: a * b = c     p is public   nothing ties p to c
//! ```

use std::collections::BTreeMap;

use super::Rules;
use crate::cells::{CONSTANT, Cell, Field, public_cells, scrambled};
use crate::effort::Stop;
use crate::report::Rule;

/// The most public values that may repeat the input unread. A signed message or its digest fits into two. A longer
/// list, such as the clues of a puzzle, is meant to be checked.
const UNREAD_MESSAGE_MAX: usize = 2;

impl<F: Field> Rules<'_, F> {
    pub(super) fn follow_motion(&mut self) -> Result<(), Stop> {
        let count = self.facts.len();
        let mut speeds = vec![F::ZERO; count];
        // The latest free class that moves each class. One suspect is enough for all that it moves.
        let (mut drivers, mut is_reported) = (Vec::from_iter(0..count), vec![false; count]);
        let is_message = self.has_only_short_messages();
        for class in 1..count {
            self.effort.check(class)?;
            let facts = self.facts[class];
            speeds[class] = match &self.echelon.given[class] {
                Some(terms) => {
                    let moving = terms.iter().filter(|term| self.facts[term.0].moves);
                    drivers[class] = moving
                        .clone()
                        .map(|term| drivers[term.0])
                        .max()
                        .unwrap_or(class);
                    moving
                        .map(|(earlier, weight)| speeds[*earlier] * weight)
                        .sum()
                }
                None if facts.is_idle || (facts.is_input && facts.size.is_small()) => F::ZERO,
                // A number that the input has twice moves as one.
                None if facts.is_input => scrambled(self.equations.cells.value(class)),
                None => scrambled(F::from(class as u64)),
            };
            if let Some((rule, other, speed)) = self.judge(class, &speeds, is_message) {
                // The verifier sees a public operand, so it needs no range check.
                let is_given = rule == Rule::Small
                    && self.echelon.is_free(class)
                    && self.equations.cells.classes[class].is_public;
                if !std::mem::replace(&mut is_reported[drivers[class]], true)
                    && !facts.is_explained
                    && !is_given
                {
                    self.suspect(rule, class, other);
                }
                if self.echelon.is_free(class) {
                    speeds[class] = speed;
                    drivers[class] =
                        other.map_or(class, |it| drivers[self.equations.cells.class_of(it)]);
                }
            }
            self.facts[class].moves = speeds[class] != F::ZERO;
        }
        Ok(())
    }

    /// Whether no public input has more unread values than a message.
    fn has_only_short_messages(&self) -> bool {
        let (cells, mut unread) = (&self.equations.cells, BTreeMap::<_, usize>::new());
        for (cell, name) in public_cells(self.search.circuit.circuit()) {
            let class = cells.class_of(cell);
            *unread.entry(name).or_default() +=
                usize::from(class != CONSTANT && self.equations.readers(class).is_empty());
        }
        unread.values().all(|it| *it <= UNREAD_MESSAGE_MAX)
    }

    /// What is odd about a class's speed, the cell that shows it, and the speed that was probably meant.
    fn judge(
        &self,
        class: usize,
        speeds: &[F],
        is_message: bool,
    ) -> Option<(Rule, Option<Cell>, F)> {
        let (facts, classes) = (&self.facts[class], &self.equations.cells.classes);
        let (moves, is_free) = (speeds[class] != F::ZERO, self.echelon.is_free(class));
        if let Some(twin) = facts.twin.map(|it| it as usize) {
            let is_equal = facts.is_negative == self.facts[twin].is_negative;
            let speed = if is_equal {
                speeds[twin]
            } else {
                -speeds[twin]
            };
            let are_inputs = facts.is_input && self.facts[twin].is_input;
            if (facts.size.is_unique() || (is_free && moves && is_equal))
                && speeds[class] != speed
                && !are_inputs
            {
                return Some((Rule::Apart, Some(classes[twin].cell), speed));
            }
        }
        let (of, is_read) = (&classes[class], !self.equations.readers(class).is_empty());
        // A circuit may expose a number of the input without reading it, as a signature covers its message.
        if of.is_public && !is_read && !(of.is_copied && facts.is_input && is_message) {
            return Some((Rule::Unbound, None, F::ZERO));
        }
        if !moves || facts.is_input || !is_read {
            return None;
        }
        if let Some(constant) = self
            .constants
            .get(&facts.size)
            .filter(|_| facts.twin.is_none())
        {
            return Some((Rule::Apart, Some(*constant), F::ZERO));
        }
        facts
            .size
            .is_small()
            .then_some((Rule::Small, None, F::ZERO))
    }
}
