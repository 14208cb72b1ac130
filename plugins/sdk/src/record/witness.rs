//! The recorder of a witness: what `create_proof` keeps.
//!
//! It runs once for each proof. A cell costs a binary search among the columns and one store. A wrapper of another
//! halo2 knows its columns by number, and stores through an [`Appender`].
//!
//! A sandbox's memory only grows: every allocation counts until the call ends. So values are stored
//! in blocks that never move, without room for the denominators that few of them have. The
//! blocks are the pieces in which the witness leaves the sandbox.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use aureole_ir as ir;
use halo2_proofs::{
    circuit::Value,
    plonk::{Advice, Assigned, Column, Error, Instance},
};

use super::assignment::{Recorder, known};
use super::{Handles, RecordError, WitnessInPieces};
use crate::{CircuitField, phases};

/// Rows beyond which a recorder gives up.
const ROWS_MAX: usize = 1 << super::K_MAX;

/// Rows of a block, which is 32 KiB: half of what a sandbox's memory grows by at the least.
const BLOCK_ROWS: usize = 1 << 10;

pub(super) struct Witness<'a, F> {
    handles: &'a Handles,
    instance: &'a [Vec<F>],
    /// Column by column.
    advice: Rc<Columns>,
    /// For each column, whether it belongs to another phase than the one that is recorded.
    skipped: Vec<bool>,
    unknown: Option<(u32, u64)>,
}

type Columns = RefCell<Vec<Values>>;

/// Appends values to the witness that is being recorded, without going through `halo2_proofs`.
#[expect(missing_debug_implementations, reason = "it has private values")]
pub struct Appender(Rc<Columns>);

thread_local! {
    /// The columns of the newest recorder, until an [`Appender`] takes them.
    static RECORDED: Cell<Weak<Columns>> = const { Cell::new(Weak::new()) };
}

/// A column's values up to the last row assigned; rows never assigned are zero.
#[derive(Default)]
struct Values {
    /// The blocks of numerators before the last.
    full: Vec<Vec<[u8; 32]>>,
    last: Vec<[u8; 32]>,
    rows: usize,
    /// By row, in the order of assignment. The last entry for a row wins; it may say that the row
    /// has no denominator.
    denominators: Vec<(u32, Option<[u8; 32]>)>,
}

// === impl Appender ===

impl Appender {
    /// The way into the witness that is being recorded, if that has so many advice columns. Only the first caller gets
    /// it, because any later one lays out another circuit.
    #[must_use]
    pub fn take(columns: usize) -> Option<Self> {
        let advice = RECORDED.take().upgrade();
        advice.filter(|it| it.borrow().len() == columns).map(Self)
    }

    /// Stores a value, given as the bytes of its integer, if this is the column's next row and its block has room.
    /// Otherwise it returns false without asking for the value, and the cell must be assigned in the usual way.
    #[inline]
    pub fn append(
        &self,
        column: usize,
        row: usize,
        value: impl FnOnce() -> Option<[u8; 32]>,
    ) -> bool {
        // Only the recorder begins a block, so it has checked the column's phase and the limit on rows.
        if let Some(values) = self.0.borrow_mut().get_mut(column)
            && row == values.rows
            && !row.is_multiple_of(BLOCK_ROWS)
            && let Some(value) = value()
        {
            values.last.push(value);
            values.rows += 1;
            return true;
        }
        false
    }
}

// === impl Witness ===

impl<'a, F: CircuitField> Witness<'a, F> {
    pub(super) fn new(handles: &'a Handles, instance: &'a [Vec<F>], declared: &ir::Phases) -> Self {
        let columns = (0..handles.advice_columns()).map(|_| Values::default());
        let advice = Rc::new(RefCell::new(columns.collect()));
        RECORDED.set(Rc::downgrade(&advice));
        Self {
            handles,
            instance,
            advice,
            skipped: (0..handles.advice_columns())
                .map(|column| declared.of_column(column) != phases::current())
                .collect(),
            unknown: None,
        }
    }

    /// The error with what only the recorder knows.
    pub(super) fn explain(&self, error: Error) -> RecordError {
        match self.unknown {
            Some((column, row)) => RecordError::UnknownAdvice { column, row },
            None => RecordError::Synthesis(error),
        }
    }

    /// The witness, still without public inputs.
    pub(super) fn finish(self) -> WitnessInPieces {
        let mut witness = ir::Witness {
            advice_rows: Vec::new(),
            advice_values: Vec::new(),
            denominators: Vec::new(),
            public_inputs: Vec::new(),
        };
        for (column, mut values) in (0_u32..).zip(self.advice.take()) {
            // `ROWS_MAX` fits.
            witness.advice_rows.push(values.rows as u32);
            let blocks = values.full.into_iter().chain([values.last]);
            let blocks = blocks.filter(|block| !block.is_empty());
            witness
                .advice_values
                .extend(blocks.map(Vec::into_flattened));
            // Stable, so that the last of a row stays last.
            values.denominators.sort_by_key(|(row, _)| *row);
            let rows = values
                .denominators
                .chunk_by(|(one, _), (next, _)| one == next);
            for assigned in rows {
                if let Some((row, Some(value))) = assigned.last() {
                    witness.denominators.push(ir::Denominator {
                        column,
                        row: *row,
                        value: ir::FieldElement(*value),
                    });
                }
            }
        }
        witness
    }
}

// === impl Values ===

impl Values {
    /// Assigns a row below `ROWS_MAX`.
    fn set<F: CircuitField>(&mut self, row: usize, value: Assigned<F>) {
        let (numerator, denominator) = match value {
            Assigned::Zero => ([0; 32], None),
            Assigned::Trivial(value) => (value.to_repr(), None),
            Assigned::Rational(numerator, denominator) => {
                (numerator.to_repr(), Some(denominator.to_repr()))
            }
        };
        // A row that was there may have had one.
        if denominator.is_some() || (row < self.rows && !self.denominators.is_empty()) {
            self.denominators.push((row as u32, denominator));
        }
        while self.rows < row {
            self.push([0; 32]);
        }
        if row == self.rows {
            self.push(numerator);
        } else {
            let block = self.full.get_mut(row / BLOCK_ROWS);
            block.unwrap_or(&mut self.last)[row % BLOCK_ROWS] = numerator;
        }
    }

    fn push(&mut self, value: [u8; 32]) {
        if self.rows.is_multiple_of(BLOCK_ROWS) {
            let full = std::mem::replace(&mut self.last, Vec::with_capacity(BLOCK_ROWS));
            self.full.extend((self.rows > 0).then_some(full));
        }
        self.last.push(value);
        self.rows += 1;
    }
}

impl<F: CircuitField> Recorder<F> for Witness<'_, F> {
    fn instance(&self, column: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        let column = self.handles.instance(column)?;
        let values = self.instance.get(column).ok_or(Error::BoundsFailure)?;
        // Below the public inputs a column holds zeros: for the verifier, and for `MockProver`.
        Ok(Value::known(values.get(row).copied().unwrap_or(F::ZERO)))
    }

    fn advice(
        &mut self,
        column: Column<Advice>,
        row: usize,
        value: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        if row >= ROWS_MAX {
            return Err(Error::BoundsFailure);
        }
        let index = self.handles.advice(column)?;
        if self.skipped.get(index) == Some(&true) {
            return Ok(());
        }
        let Some(value) = known(value()) else {
            // A wrapped circuit goes on after an error, and later cells inherit this one.
            let column = u32::try_from(index).unwrap_or(u32::MAX);
            self.unknown.get_or_insert((column, row as u64));
            return Err(Error::Synthesis);
        };
        let mut advice = self.advice.borrow_mut();
        let values = advice.get_mut(index).ok_or(Error::BoundsFailure)?;
        values.set(row, value);
        Ok(())
    }
}
