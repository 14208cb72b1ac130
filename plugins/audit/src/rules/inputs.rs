//! Decides which classes hold the numbers of the input. Each number accounts for one class, so a second class with
//! that number stays suspicious.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use aureole_ir::Column;

use super::{Magnitude, Rules};
use crate::cells::{Field, element};
use crate::effort::Stop;

impl<F: Field> Rules<'_, F> {
    pub(super) fn account_for_input(&mut self) -> Result<(), Stop> {
        let mut left = HashMap::<Magnitude, usize>::new();
        for value in self
            .search
            .input
            .iter()
            .filter_map(|it| element::<F>(*it).ok())
        {
            *left.entry(Magnitude::of(value).0).or_default() += 1;
        }
        let mut holders = self.free.clone();
        holders.retain(|it| left.contains_key(&self.facts[*it].size));
        let mut numbers = HashMap::<_, HashSet<Magnitude>>::new();
        for &class in &holders {
            numbers
                .entry(self.usage(class))
                .or_default()
                .insert(self.facts[class].size);
        }
        // A number goes to its earliest holder. A common one prefers a holder that is used like many other numbers.
        holders.sort_by_key(|&class| {
            let size = self.facts[class].size;
            let alike = if size.is_rare() {
                0
            } else {
                numbers[&self.usage(class)].len()
            };
            (
                size.is_tiny() && !self.echelon.is_free(class),
                Reverse(alike),
            )
        });
        let mut take = |size| {
            left.get_mut(&size)
                .filter(|it| **it > 0)
                .map(|it| *it -= 1)
                .is_some()
        };
        holders.retain(|it| take(self.facts[*it].size));

        // A list of the input is often filled up with zeros or ones.
        let usages = HashSet::<_>::from_iter(holders.iter().filter_map(|it| self.usage(*it)));
        let is_filler = |it: &&usize| {
            self.facts[**it].size.bits() <= 1
                && self.usage(**it).is_some_and(|it| usages.contains(&it))
        };
        holders.extend(self.free.iter().filter(is_filler));
        holders
            .into_iter()
            .for_each(|it| self.facts[it].is_input = true);

        // If a result is assigned before its operands, the result is free, and the last operand moves with it.
        for (class, facts) in self.facts.iter_mut().enumerate().skip(1) {
            let follows = self.echelon.given[class]
                .as_ref()
                .is_some_and(|it| !it.is_empty());
            let is_private = !self.equations.cells.classes[class].is_public;
            if follows
                && facts.size.is_small()
                && (facts.is_input || (is_private && take(facts.size)))
            {
                facts.is_input = true;
            }
        }
        // To hold the last operand makes the one before it move with the result, so the latest comes first.
        for (class, facts) in self.facts.iter().enumerate().skip(1).rev() {
            if facts.is_input && facts.size.is_small() && !self.echelon.is_free(class) {
                self.echelon.insert(&[(class, F::ONE)], self.effort)?;
            }
        }
        Ok(())
    }

    /// The first program that reads a class, with the column and the rotation of the class's cell.
    fn usage(&self, class: usize) -> Option<(usize, Column, u32)> {
        let reader = &self.equations.all[*self.equations.readers(class).first()?];
        let (column, row) = self.equations.cells.classes[class].cell;
        Some((reader.program, column, row.wrapping_sub(reader.row)))
    }
}
