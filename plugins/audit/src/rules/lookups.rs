//! Finds a lookup that is never on, although its table has a value that it would read.
//!
//! ```text
//! years = 24 is assigned
//! a lookup of years in the table of 0 to 99 would pass there
//! its selector is off in every row
//! ```
//!
//! A gadget brings lookups that a circuit has no use for. Their tables seldom fit, so they only get a lint.

use super::{Rules, Suspect};
use crate::cells::{CONSTANT, Field};
use crate::effort::Stop;
use crate::equations::{Role, fingerprint};
use crate::report::Rule;

impl<F: Field> Rules<'_, F> {
    pub(super) fn find_lookups_that_are_off(&mut self) -> Result<(), Stop> {
        let (equations, cells) = (self.equations, &self.equations.cells);
        let rows = 0..self.search.circuit.shape().rows_usable;
        for (index, lookup) in equations.lookups.iter().enumerate() {
            let inputs = &equations.programs[lookup.inputs.clone()];
            let is_on = |selector| rows.clone().any(|row| cells.is_on(selector, row));
            if inputs.iter().any(|it| it.1.selector.is_none_or(is_on)) {
                continue;
            }
            for row in rows.clone() {
                self.effort.check(row as usize)?;
                let queries = inputs.iter().flat_map(|it| it.1.queries());
                let mut classes =
                    queries.map(|(column, by)| cells.class_of((column, cells.rotate(row, by))));
                // Nearly every table has 0 and 1.
                let class = classes.find(|it| *it != CONSTANT && self.facts[*it].size.bits() > 1);
                let values = inputs.iter().map(|it| it.1.run(cells, row, &[]));
                if let Some(class) =
                    class.filter(|_| lookup.entries.contains_key(&fingerprint(values)))
                {
                    let gate = Some((Role::Input(index), row));
                    self.suspects.push(Suspect {
                        rule: Rule::GateOff,
                        class,
                        other: None,
                        gate,
                        change: None,
                    });
                }
            }
        }
        Ok(())
    }
}
