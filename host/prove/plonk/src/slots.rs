//! One number for each polynomial of a proof, by which compiled programs read it.
//!
//! The key's polynomials come first: fixed columns with those of selectors, permutation columns, the three
//! indicators of rows, and X itself. A witness's follow: advice, instance, permuted lookup columns, products and trash.

use std::ops::Range;

use aureole_ir::{Column, ColumnKind, Shape};

/// The numbers of a circuit's polynomials.
#[derive(Clone, Debug)]
pub(crate) struct Slots {
    pub(crate) fixed: Range<usize>,
    pub(crate) sigma: Range<usize>,
    /// One on the first row.
    pub(crate) first_row: usize,
    /// One on the row after the usable ones, where products end.
    pub(crate) last_row: usize,
    /// One on the usable rows.
    pub(crate) usable_rows: usize,
    /// The polynomial X.
    pub(crate) x: usize,
    pub(crate) advice: Range<usize>,
    pub(crate) instance: Range<usize>,
    /// For each lookup, its permuted input and then its permuted table.
    pub(crate) permuted: Range<usize>,
    pub(crate) permutation_products: Range<usize>,
    pub(crate) lookup_products: Range<usize>,
    pub(crate) trash: Range<usize>,
    /// Columns of the permutation that share a product.
    pub(crate) set_size: usize,
}

impl Slots {
    pub(crate) fn new(shape: &Shape, selector_columns: usize, trash: usize) -> Self {
        let set_size = shape.degree - 2;
        let mut end = 0;
        let mut next = |count: u32| {
            end += count as usize;
            end - count as usize..end
        };
        Self {
            fixed: next(shape.fixed_columns + selector_columns as u32),
            sigma: next(shape.permutation_columns),
            first_row: next(1).start,
            last_row: next(1).start,
            usable_rows: next(1).start,
            x: next(1).start,
            advice: next(shape.advice_columns),
            instance: next(shape.instance_columns),
            permuted: next(2 * shape.lookups),
            permutation_products: next(shape.permutation_columns.div_ceil(set_size)),
            lookup_products: next(shape.lookups),
            trash: next(trash as u32),
            set_size: set_size as usize,
        }
    }

    /// The first of a witness's polynomials.
    pub(crate) fn witness(&self) -> usize {
        self.advice.start
    }

    pub(crate) fn of(&self, column: Column) -> usize {
        let first = match column.kind {
            ColumnKind::Advice => self.advice.start,
            ColumnKind::Fixed => self.fixed.start,
            ColumnKind::Instance => self.instance.start,
        };
        first + column.index as usize
    }

    /// Whether many rows of a column equal the next one: a sorted input, or a product, which changes only where a cell
    /// is copied or looked up.
    pub(crate) fn has_runs(&self, slot: usize) -> bool {
        let mut inputs = self.permuted.clone().step_by(2);
        (self.permutation_products.start..self.lookup_products.end).contains(&slot)
            || inputs.any(|input| input == slot)
    }

    /// A lookup's permuted input, permuted table and product.
    pub(crate) fn lookup(&self, lookup: usize) -> [usize; 3] {
        let input = self.permuted.start + 2 * lookup;
        [input, input + 1, self.lookup_products.start + lookup]
    }
}
