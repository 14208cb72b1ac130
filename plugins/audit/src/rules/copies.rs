//! Finds rows where a gate is off, although the cells that it would check were copied there for nothing else.
//!
//! ```text
//! a, b, c and d are copied into a row
//! a + b + c + d = 10 would hold there, but its selector is off
//! no gate or lookup reads that row
//! ```
//!
//! Such a gate computes nothing, so [`super::gates`] cannot see that it is missing.

use std::collections::BTreeSet;

use super::{Rules, Suspect};
use crate::cells::{CONSTANT, Cell, Field};
use crate::effort::Stop;
use crate::report::Rule;

/// The fewest unread copies that a gate must depend on. One cell satisfies some gate by chance, as a bit does.
const COPIES_MIN: usize = 2;

impl<F: Field> Rules<'_, F> {
    pub(super) fn find_unchecked_copies(&mut self) -> Result<(), Stop> {
        let (equations, cells) = (self.equations, &self.equations.cells);
        let unread = self.unread_copies()?;
        let mut terms = Vec::new();
        for (selector, constraints) in equations.by_selector() {
            let queries = BTreeSet::from_iter(constraints.iter().flat_map(|it| it.1.queries()));
            let rows = queries.iter().flat_map(|(column, by)| {
                let copies = unread.range((*column, 0)..(*column, u32::MAX));
                copies.map(|it| cells.rotate(it.1, -*by))
            });
            for (step, row) in BTreeSet::from_iter(rows).into_iter().enumerate() {
                self.effort.check(step)?;
                let read = queries
                    .iter()
                    .map(|(column, by)| (*column, cells.rotate(row, *by)));
                let copies = read
                    .filter(|it| unread.contains(it))
                    .map(|it| cells.class_of(it));
                let (copies, mut checked) = (BTreeSet::from_iter(copies), BTreeSet::new());
                let holds = copies.len() >= COPIES_MIN
                    && constraints.iter().all(|(_, program)| {
                        let value = program.derive(cells, row, &mut terms);
                        let depending = terms
                            .iter()
                            .filter(|it| it.1 != F::ZERO && copies.contains(&it.0));
                        checked.extend(
                            depending
                                .map(|it| it.0)
                                .filter(|it| self.facts[*it].size.bits() > 1),
                        );
                        value == F::ZERO
                    });
                let is_new = checked.iter().all(|it| !self.facts[*it].is_explained);
                if let Some(class) = checked.first().filter(|_| {
                    holds && is_new && checked.len() >= COPIES_MIN && !cells.is_on(selector, row)
                }) {
                    let gate = Some((constraints[0].0, row));
                    self.suspects.push(Suspect {
                        rule: Rule::GateOff,
                        class: *class,
                        other: None,
                        gate,
                        change: None,
                    });
                }
            }
        }
        Ok(())
    }

    /// The copies of earlier cells that no gate or lookup reads in their own place.
    fn unread_copies(&self) -> Result<BTreeSet<Cell>, Stop> {
        let (equations, cells) = (self.equations, &self.equations.cells);
        let circuit = self.search.circuit.circuit();
        let ends = circuit.layout.copies.iter().flat_map(|it| {
            [
                (it.left_column, it.left_row),
                (it.right_column, it.right_row),
            ]
        });
        let ends = ends.map(|(position, row)| {
            (
                circuit.constraint_system.permutation[position as usize],
                row,
            )
        });
        let mut is_read = vec![false; cells.len()];
        for (step, equation) in equations.all.iter().enumerate() {
            self.effort.check(step)?;
            for (column, by) in equations.program(step).queries() {
                is_read[cells.position((column, cells.rotate(equation.row, by)))] = true;
            }
        }
        let unread = ends.filter(|cell| {
            let class = cells.class_of(*cell);
            !is_read[cells.position(*cell)]
                && class != CONSTANT
                && cells.classes[class].cell != *cell
        });
        Ok(unread.collect())
    }
}
