//! Keeps only the values that some row of a lookup's table allows.

use super::{Halt, Solver};
use crate::cells::Field;

/// The most rows that are searched while no input of a lookup is known. A larger table rules out little.
const SEARCHED_ROWS_MAX: usize = 1 << 10;

impl<'a, F: Field> Solver<'a, F> {
    /// ```text
    /// (n, power) is in the table of (0, 1), (1, 2), (2, 4)
    /// n = 2
    /// so power is 4
    /// ```
    pub(super) fn look_up_fixed(&mut self, inputs: &[usize], table: usize) -> Result<(), Halt> {
        let table = &self.model.fixed_tables[table];
        let known = inputs
            .iter()
            .zip(&table.index)
            .filter_map(|(input, index)| {
                let rows = index.get(&self.value(*input)?.to_repr());
                Some(rows.map_or(&[][..], Vec::as_slice))
            });
        let mut rows = match known.min_by_key(|it| it.len()) {
            Some(rows) => Vec::from_iter(rows.iter().map(|it| &table.rows[*it])),
            None if table.rows.len() <= SEARCHED_ROWS_MAX => table.rows.iter().collect(),
            None => return Ok(()),
        };
        self.spend(1 + rows.len())?;
        rows.retain(|row| {
            inputs
                .iter()
                .zip(*row)
                .all(|(input, value)| self.allows(*input, *value))
        });
        for (column, input) in inputs.iter().enumerate() {
            self.keep(*input, rows.iter().map(|row| row[column]).collect())?;
        }
        Ok(())
    }

    /// ```text
    /// (address, word) is in the table of (1, a), (2, b)
    /// address = 2
    /// so word equals b
    /// ```
    pub(super) fn look_up_advice(&mut self, inputs: &[usize], table: usize) -> Result<(), Halt> {
        match *self.fitting_rows(inputs, table)? {
            [] => Err(Halt::Conflict),
            [row] => self.tie(inputs, row),
            _ => Ok(()),
        }
    }

    /// The rows that the inputs may equal. If they do equal one, the others do not matter.
    pub(super) fn fitting_rows(
        &mut self,
        inputs: &[usize],
        table: usize,
    ) -> Result<Vec<&'a [usize]>, Halt> {
        let rows = &self.model.advice_tables[table].rows;
        self.spend(rows.len())?;
        let may_equal = |(a, b): (&usize, &usize)| match (self.value(*a), self.value(*b)) {
            (Some(value), _) => self.allows(*b, value),
            (None, value) => value.is_none_or(|value| self.allows(*a, value)),
        };
        let fitting = rows
            .iter()
            .filter(|row| inputs.iter().zip(*row).all(may_equal));
        let fitting = Vec::from_iter(fitting.map(Vec::as_slice));
        let equal = fitting
            .iter()
            .find(|row| self.are_known(inputs) && self.are_known(row));
        Ok(equal.map(|row| vec![*row]).unwrap_or(fitting))
    }

    pub(super) fn tie(&mut self, inputs: &[usize], row: &[usize]) -> Result<(), Halt> {
        inputs
            .iter()
            .zip(row)
            .try_for_each(|(a, b)| match (self.value(*a), self.value(*b)) {
                (Some(value), _) => self.assign(*b, value),
                (None, Some(value)) => self.assign(*a, value),
                (None, None) => Ok(()),
            })
    }

    pub(crate) fn are_known(&self, variables: &[usize]) -> bool {
        variables.iter().all(|it| self.value(*it).is_some())
    }
}
