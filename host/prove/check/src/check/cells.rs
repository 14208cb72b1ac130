//! The values of all cells of a circuit for one witness.

use aureole_ir::{CheckedCircuit, Column, ColumnKind, Witness};
use rayon::prelude::*;

use super::program::Outcome;
use crate::{
    Error,
    values::{self, Field},
};

/// Columns of values. Advice is kept as long as the witness gives it, instance as long as the
/// public inputs are; what lies beyond is zero, and random in the advice's last rows.
#[derive(Clone)]
pub(super) struct Cells<F> {
    rows: u32,
    usable: u32,
    fixed: Vec<Vec<F>>,
    advice: Vec<Vec<F>>,
    instance: Vec<Vec<F>>,
    selectors: Vec<Vec<bool>>,
    selector_rows: Vec<Vec<u32>>,
    /// The rows on which gates and lookups are checked; all if empty.
    looked_at: Option<Vec<bool>>,
}

// === impl Cells ===

impl<F: Field> Cells<F> {
    /// Lays out a circuit and a witness that were checked for shape.
    pub(super) fn new<V: AsRef<[u8]>>(
        checked: &CheckedCircuit,
        witness: &Witness<V>,
    ) -> Result<Self, Error> {
        let circuit = checked.circuit();
        let system = &circuit.constraint_system;
        let shape = checked.shape();
        let rows = shape.rows;
        let fixed = (0..system.fixed_columns).into_par_iter();
        let fixed = fixed
            .map(|column| fixed_column(checked, column))
            .collect::<Result<_, _>>()?;
        let selectors = (0..shape.selectors).into_par_iter();
        let (selectors, selector_rows) = selectors
            .map(|selector| selector_column(checked, selector))
            .unzip();
        Ok(Self {
            rows,
            usable: shape.rows_usable,
            fixed,
            advice: values::advice(witness)?,
            instance: values::instance(circuit, &witness.public_inputs)?,
            selectors,
            selector_rows,
            looked_at: None,
        })
    }

    /// The same cells, with gates and lookups looked at on some rows alone.
    pub(super) fn on_rows(self, rows: Vec<bool>) -> Self {
        Self {
            looked_at: Some(rows),
            ..self
        }
    }

    fn is_looked_at(&self, row: u32) -> bool {
        let rows = self.looked_at.as_ref();
        rows.is_none_or(|rows| rows.get(row as usize) == Some(&true))
    }

    /// Rows that may hold values.
    pub(super) fn usable(&self) -> u32 {
        self.usable
    }

    /// The rows that may hold values and are looked at.
    pub(super) fn usable_rows(&self) -> Vec<u32> {
        (0..self.usable)
            .filter(|row| self.is_looked_at(*row))
            .collect()
    }

    /// The rows on which a simple selector is on; all rows without one.
    pub(super) fn rows_of(&self, selector: Option<u32>) -> Vec<u32> {
        let mut rows = match selector {
            Some(selector) => self
                .selector_rows
                .get(selector as usize)
                .cloned()
                .unwrap_or_default(),
            None => (0..self.rows).collect(),
        };
        rows.retain(|row| self.is_looked_at(*row));
        rows
    }

    /// The row at a rotation, which wraps around.
    pub(super) fn rotate(&self, row: u32, rotation: i32) -> u32 {
        // The number of rows is a power of two.
        row.wrapping_add_signed(rotation) & (self.rows - 1)
    }

    /// A selector as a factor.
    pub(super) fn selector(&self, selector: u32, row: u32) -> F {
        let on = self
            .selectors
            .get(selector as usize)
            .and_then(|rows| rows.get(row as usize));
        if on == Some(&true) { F::ONE } else { F::ZERO }
    }

    /// A fixed cell.
    pub(super) fn fixed(&self, column: u32, row: u32) -> F {
        get(&self.fixed, column, row)
    }

    /// An instance cell.
    pub(super) fn instance(&self, column: u32, row: u32) -> F {
        get(&self.instance, column, row)
    }

    /// An advice cell: random in a proof's last rows.
    pub(super) fn advice(&self, column: u32, row: u32) -> Outcome<F> {
        if row >= self.usable {
            Outcome::Poison
        } else {
            Outcome::Value(get(&self.advice, column, row))
        }
    }

    /// A usable cell of any kind.
    pub(super) fn at(&self, column: Column, row: u32) -> F {
        let columns = match column.kind {
            ColumnKind::Advice => &self.advice,
            ColumnKind::Fixed => &self.fixed,
            ColumnKind::Instance => &self.instance,
        };
        get(columns, column.index, row)
    }
}

fn fixed_column<F: Field>(circuit: &CheckedCircuit, column: u32) -> Result<Vec<F>, Error> {
    let (shape, layout) = (circuit.shape(), &circuit.circuit().layout);
    let element =
        |value, what, index| values::element::<F>(value).ok_or(Error::NonCanonical { what, index });
    let mut values = vec![F::ZERO; shape.rows as usize];
    for (index, fill) in layout.fixed_fills.iter().enumerate() {
        if fill.column == column
            && let Some(usable) = values.get_mut(fill.from_row as usize..shape.rows_usable as usize)
        {
            usable.fill(element(&fill.value, "the fills", index)?);
        }
    }
    // A checked circuit's cells are sorted by column.
    let first = layout
        .fixed_cells
        .partition_point(|cell| cell.column < column);
    let cells = layout.fixed_cells.iter().enumerate().skip(first);
    for (index, cell) in cells.take_while(|(_, cell)| cell.column == column) {
        if let Some(slot) = values.get_mut(cell.row as usize) {
            *slot = element(&cell.value, "the fixed cells", index)?;
        }
    }
    Ok(values)
}

/// For each row whether the selector is on, and the list of those rows.
fn selector_column(circuit: &CheckedCircuit, selector: u32) -> (Vec<bool>, Vec<u32>) {
    let sorted = &circuit.circuit().layout.selector_rows;
    let own = sorted
        .iter()
        .skip(sorted.partition_point(|on| on.selector < selector));
    let rows: Vec<u32> = own
        .take_while(|on| on.selector == selector)
        .map(|on| on.row)
        .collect();
    let mut is_on = vec![false; circuit.shape().rows as usize];
    for row in &rows {
        if let Some(slot) = is_on.get_mut(*row as usize) {
            *slot = true;
        }
    }
    (is_on, rows)
}

fn get<F: Field>(columns: &[Vec<F>], column: u32, row: u32) -> F {
    let cell = columns
        .get(column as usize)
        .and_then(|column| column.get(row as usize));
    cell.copied().unwrap_or(F::ZERO)
}
