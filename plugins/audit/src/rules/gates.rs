//! Finds rows where a gate is off, although it would hold there and compute a value that the prover now chooses.
//!
//! ```text
//! a = 3 and b = 5 are in a row, and c = 15 is assigned beside them
//! a * b = c would hold there, but its selector is off
//! no other constraint computes c
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::{Rules, Suspect};
use crate::cells::{CONSTANT, Field};
use crate::effort::Stop;
use crate::equations::Role;
use crate::program::{Program, Term};
use crate::report::Rule;

impl<F: Field> Rules<'_, F> {
    pub(super) fn find_gates_that_are_off(&mut self) -> Result<(), Stop> {
        let (equations, cells) = (self.equations, &self.equations.cells);
        let mut loose_rows = BTreeMap::new();
        for (selector, constraints) in equations.by_selector() {
            let mut rows = BTreeSet::new();
            for (column, rotation) in
                BTreeSet::from_iter(constraints.iter().flat_map(|it| it.1.queries()))
            {
                let loose = loose_rows.entry(column).or_insert_with(|| {
                    Vec::from_iter(
                        (0..cells.rows).filter(|row| self.is_loose(cells.class_of((column, *row)))),
                    )
                });
                rows.extend(loose.iter().map(|row| cells.rotate(*row, -rotation)));
            }
            for (step, row) in rows.into_iter().enumerate() {
                self.effort.check(step)?;
                if !cells.is_on(selector, row)
                    && constraints
                        .iter()
                        .all(|it| it.1.run(cells, row, &[]) == F::ZERO)
                {
                    self.switch_on(&constraints, row)?;
                }
            }
        }
        Ok(())
    }

    fn is_loose(&self, class: usize) -> bool {
        let facts = &self.facts[class];
        let is_telling = self.echelon.is_free(class) || facts.size.is_unique();
        class != CONSTANT
            && self.is_chosen(class)
            && is_telling
            && !facts.is_input
            && !facts.is_explained
    }

    /// Reports the constraints of one selector if they compute a loose class. They then count as on, so that the other
    /// rules do not report the same mistake.
    fn switch_on(&mut self, constraints: &[&(Role, Program<F>)], row: u32) -> Result<(), Stop> {
        let mut sums = vec![Vec::new(); constraints.len()];
        for ((_, program), sum) in constraints.iter().zip(&mut sums) {
            program.derive(&self.equations.cells, row, sum);
            sum.retain(|term| term.1 != F::ZERO);
        }
        let mut computing = constraints.iter().zip(&sums);
        let Some((role, class)) =
            computing.find_map(|(it, sum)| Some((it.0, self.computed_by(sum)?)))
        else {
            return Ok(());
        };
        self.suspects.push(Suspect {
            rule: Rule::GateOff,
            class,
            other: None,
            gate: Some((role, row)),
            change: None,
        });
        for sum in sums {
            self.echelon.insert(&sum, self.effort)?;
            sum.iter()
                .for_each(|term| self.facts[term.0].is_explained = true);
        }
        Ok(())
    }

    /// The loose class that a constraint would compute, unless the constraint may hold by chance.
    fn computed_by(&self, sum: &[Term<F>]) -> Option<usize> {
        let (last, others) = sum.split_last()?;
        let size = self.facts[last.0].size;
        let mut others = others.iter().map(|term| (term.0, self.facts[term.0].size));
        // Equal values more often come from a forgotten copy.
        let is_operand = |(class, other): (usize, super::Magnitude)| {
            other.bits() > 0 && (other != size || self.equations.readers(class).is_empty())
        };
        let is_telling =
            (size.is_rare() && sum.len() == 1) || (size.bits() > 0 && others.any(is_operand));
        let is_elsewhere =
            |twin: u32| size.is_rare() && sum.iter().all(|term| term.0 != twin as usize);
        (self.is_loose(last.0) && is_telling && !self.facts[last.0].twin.is_some_and(is_elsewhere))
            .then_some(last.0)
    }
}
