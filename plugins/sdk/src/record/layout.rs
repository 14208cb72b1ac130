//! The recorder of a circuit's layout: what `keygen_vk` keeps.

use aureole_ir as ir;
use ff::PrimeField;
use halo2_proofs::{
    circuit::Value,
    plonk::{Advice, Any, Assigned, Column, Error, Fixed, Selector},
};

use super::Handles;
use super::assignment::{Recorder, known};

/// Rows beyond which a recorder gives up.
pub(super) const ROWS_MAX: usize = 1 << super::K_MAX;

pub(super) struct Layout<'a> {
    handles: &'a Handles,
    fills: Vec<ir::Fill>,
    cells: Vec<ir::FixedCell>,
    selector_rows: Vec<ir::SelectorRow>,
    copies: Vec<ir::Copy>,
    /// One more than the last row anything was done to.
    pub(super) rows_used: usize,
    /// The column and row of a fixed cell that had no value.
    pub(super) unknown: Option<(u32, u64)>,
}

// === impl Layout ===

impl<'a> Layout<'a> {
    pub(super) fn new(handles: &'a Handles) -> Self {
        Self {
            handles,
            fills: Vec::new(),
            cells: Vec::new(),
            selector_rows: Vec::new(),
            copies: Vec::new(),
            rows_used: 0,
            unknown: None,
        }
    }

    /// The layout in canonical order, and how many rows it takes.
    pub(super) fn finish(self) -> (ir::Layout, u64) {
        let Self {
            mut fills,
            mut cells,
            mut selector_rows,
            copies,
            rows_used,
            ..
        } = self;
        // Stable, so that of several values for one place the last one stays last.
        fills.sort_by_key(|fill| fill.column);
        cells.sort_by_key(|cell| (cell.column, cell.row));
        cells.dedup_by(|later, kept| {
            let is_same = (later.column, later.row) == (kept.column, kept.row);
            if is_same {
                *kept = *later;
            }
            is_same
        });
        selector_rows.sort_unstable();
        selector_rows.dedup();

        let layout = ir::Layout {
            fixed_fills: fills,
            fixed_cells: cells,
            selector_rows,
            copies,
        };
        (layout, rows_used as u64)
    }

    fn row(&mut self, row: usize) -> Result<u32, Error> {
        self.rows_used = self.rows_used.max(row.saturating_add(1));
        match u32::try_from(row) {
            Ok(short) if row < ROWS_MAX => Ok(short),
            _ => Err(Error::BoundsFailure),
        }
    }

    fn column(&self, column: Column<Fixed>) -> Result<u32, Error> {
        let index = self.handles.fixed(column)?;
        u32::try_from(index).map_err(|_| Error::BoundsFailure)
    }

    fn known<F: PrimeField>(
        &mut self,
        column: u32,
        row: u32,
        value: Value<Assigned<F>>,
    ) -> Result<ir::FieldElement, Error> {
        let known = known(value);
        if known.is_none() {
            self.unknown.get_or_insert((column, row.into()));
        }
        known.as_ref().map(element).ok_or(Error::Synthesis)
    }
}

impl<F: PrimeField> Recorder<F> for Layout<'_> {
    fn selector(&mut self, selector: &Selector, row: usize) -> Result<(), Error> {
        let row = self.row(row)?;
        let selector = self.handles.selector(selector)?;
        self.selector_rows.push(ir::SelectorRow { selector, row });
        Ok(())
    }

    fn advice(
        &mut self,
        _: Column<Advice>,
        row: usize,
        _: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        // Does not evaluate the value: there is no witness here.
        self.row(row).map(|_| ())
    }

    fn fixed(
        &mut self,
        column: Column<Fixed>,
        row: usize,
        value: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        let column = self.column(column)?;
        let row = self.row(row)?;
        let value = self.known(column, row, value())?;
        self.cells.push(ir::FixedCell { column, row, value });
        Ok(())
    }

    fn copy(
        &mut self,
        (left_column, left_row): (Column<Any>, usize),
        (right_column, right_row): (Column<Any>, usize),
    ) -> Result<(), Error> {
        let copy = ir::Copy {
            left_column: self.handles.permutation(left_column)?,
            left_row: self.row(left_row)?,
            right_column: self.handles.permutation(right_column)?,
            right_row: self.row(right_row)?,
        };
        self.copies.push(copy);
        Ok(())
    }

    fn fill(
        &mut self,
        column: Column<Fixed>,
        from_row: usize,
        value: Value<Assigned<F>>,
    ) -> Result<(), Error> {
        let column = self.column(column)?;
        let from_row = self.row(from_row)?;
        let value = self.known(column, from_row, value)?;
        // Canonically fills come before cells: a cell that this one covers is gone.
        self.cells
            .retain(|cell| cell.column != column || cell.row < from_row);
        self.fills.push(ir::Fill {
            column,
            from_row,
            value,
        });
        Ok(())
    }
}

/// Only fields of 32 little-endian bytes are recorded.
fn element<F: PrimeField>(value: &Assigned<F>) -> ir::FieldElement {
    let mut element = ir::FieldElement::ZERO;
    element
        .0
        .copy_from_slice(value.evaluate().to_repr().as_ref());
    element
}
