//! Finds equal values that cannot move, and that no constraint relates. Each has its own range check or lookup, so a
//! prover may still jump to another value for one of them.

use std::cell::LazyCell;
use std::collections::HashMap;

use super::sources::Origin;
use super::{Magnitude, Rules};
use crate::cells::{Field, Sets};
use crate::effort::Stop;
use crate::equations::Role;
use crate::report::Rule;

/// Twins are related if they share one of these.
#[derive(PartialEq, Eq, Hash)]
enum Context {
    Equation(usize),
    /// The other unique values in an equation. The same operands give the same result twice.
    Operands(Vec<Magnitude>),
}

impl<F: Field> Rules<'_, F> {
    pub(super) fn find_untied(&mut self) -> Result<(), Stop> {
        let mut is_seen = vec![false; self.facts.len()];
        // A witness builder may cut its input into bytes by itself, which then look like forgotten copies.
        let open = self
            .free
            .iter()
            .filter(|it| self.is_open(**it) && self.is_operand(**it))
            .count();
        let found = self.facts.iter().filter(|it| it.is_input).count();
        let knows_input = open <= 2 || 2 * found > self.search.input.len();
        for last in (1..self.facts.len()).rev() {
            self.effort.check(last)?;
            if is_seen[last] || self.facts[last].twin.is_none() {
                continue;
            }
            let earlier = |it: &usize| self.facts[*it].twin.map(|it| it as usize);
            let mut twins = Vec::from_iter(std::iter::successors(Some(last), earlier));
            twins.iter().for_each(|it| is_seen[*it] = true);
            twins.reverse();
            let size = self.facts[last].size;
            if size.is_unique() {
                self.compare_late(&twins);
            }
            if !size.is_rare() {
                self.compare_common(&twins, knows_input);
            } else if !self.constants.contains_key(&size)
                && twins.iter().all(|it| !self.facts[*it].moves)
            {
                self.compare_rare(&twins);
            }
        }
        Ok(())
    }

    fn is_open(&self, class: usize) -> bool {
        let facts = &self.facts[class];
        !(facts.is_input || facts.is_explained || facts.is_compared)
    }

    /// In the second phase, a comparison under a challenge seems to hold a value that lacks its copy. But a needed value
    /// is in two constraints: one computes it, and one uses it.
    fn compare_late(&mut self, twins: &[usize]) {
        let (equations, first_late) = (self.equations, self.first_late);
        for &class in twins.iter().filter(|it| **it >= first_late) {
            let [reader] = *equations.readers(class) else {
                continue;
            };
            let is_elsewhere = |twin: &&usize| equations.reads(reader).all(|it| it != **twin);
            if !self.facts[class].is_explained
                && let Some(twin) = twins.iter().find(is_elsewhere)
            {
                self.suspect(
                    Rule::Untied,
                    class,
                    Some(equations.cells.classes[*twin].cell),
                );
            }
        }
    }

    fn compare_rare(&mut self, twins: &[usize]) {
        let (equations, size) = (self.equations, self.facts[twins[0]].size);
        // Sums of limbs often meet, so a computed value counts only if it fills most of the field.
        let is_telling = |it: usize| {
            self.facts[it].origin == Origin::Source || (size.is_unique() && size.bits() > 200)
        };
        let candidates = Vec::from_iter(
            (1..twins.len()).filter(|at| self.is_open(twins[*at]) && is_telling(twins[*at])),
        );
        if candidates.is_empty() {
            return;
        }
        let (mut related, mut seen) = (Sets::new(twins.len()), HashMap::new());
        for (at, class) in twins.iter().enumerate() {
            for equation in equations.dependents(*class) {
                let sizes = equations
                    .terms(equation)
                    .iter()
                    .map(|term| self.facts[term.0].size);
                let mut operands = Vec::from_iter(sizes.filter(|it| it.is_unique() && *it != size));
                operands.sort_unstable();
                operands.dedup();
                let operands = (!operands.is_empty()).then_some(Context::Operands(operands));
                for context in operands.into_iter().chain([Context::Equation(equation)]) {
                    related.join(at, *seen.entry(context).or_insert(at));
                }
            }
        }
        // The inverse of a small number is as common as that number.
        let is_inverse = LazyCell::new(|| {
            !Magnitude::of(equations.cells.value(twins[0]).invert().unwrap_or(F::ZERO))
                .0
                .is_rare()
        });
        for at in candidates
            .into_iter()
            .filter(|at| related.root(*at) == *at && !*is_inverse)
        {
            let is_equal =
                |it: &&usize| self.facts[**it].is_negative == self.facts[twins[at]].is_negative;
            if let Some(first) = twins[..at].iter().find(is_equal) {
                self.suspect(
                    Rule::Untied,
                    twins[at],
                    Some(equations.cells.classes[*first].cell),
                );
            }
        }
    }

    /// Bytes and other small values meet by chance, so a source needs more evidence: a result with its value is never
    /// used, or it repeats a number of the input, or it is an operand and we know which cells hold the input.
    fn compare_common(&mut self, twins: &[usize], knows_input: bool) {
        let (classes, mut unused, mut input, mut latest) =
            (&self.equations.cells.classes, None, None, None);
        for &class in twins {
            let (facts, cell) = (self.facts[class], Some(classes[class].cell));
            if self.is_open(class) && self.free.binary_search(&class).is_ok() {
                let twin = match self.is_operand(class) {
                    true => unused.take().or(latest.filter(|_| knows_input)),
                    false => unused.take().or(input).filter(|_| !facts.size.is_tiny()),
                };
                if twin.is_some() {
                    self.suspect(Rule::Untied, class, twin);
                }
            } else if facts.is_input {
                input = cell;
            } else if facts.origin == Origin::Computed
                && !classes[class].is_copied
                && self.equations.readers(class).len() == 1
            {
                unused = cell;
            }
            latest = cell;
        }
    }

    /// Whether a class is in a lookup of several columns. Such a lookup computes, where one column checks a range.
    fn is_operand(&self, class: usize) -> bool {
        let equations = self.equations;
        let computes = |it| matches!(equations.role(it), Role::Input(lookup) if equations.lookups[lookup].inputs.len() > 1);
        equations.dependents(class).any(computes)
    }
}
