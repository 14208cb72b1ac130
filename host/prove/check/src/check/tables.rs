//! The rows of lookup tables, which may depend on the witness.

use std::hash::{BuildHasher as _, RandomState};

use aureole_ir::{ColumnKind, ConstraintSystem, Lookup};
use rayon::prelude::*;

use super::cells::Cells;
use super::program::{self, Outcome, Program};
use crate::{Error, limits::CHECK_ROWS_PER_JOB, values::Field};

/// The values of a lookup's inputs, or of its table, on one row.
pub(super) type Tuple = Vec<[u8; 32]>;

/// The rows of a lookup's table, as sorted hashes under a random key.
///
/// A missing input passes as one of 2^k rows with a probability of 2^(k - 64), and then its proof fails.
pub(super) struct Table {
    key: RandomState,
    hashes: Vec<u64>,
}

impl Table {
    /// A row that reads a random cell matches no input, and is left out.
    pub(super) fn new<F: Field>(
        system: &ConstraintSystem,
        cells: &Cells<F>,
        lookup: &Lookup,
    ) -> Result<Self, Error> {
        let key = RandomState::new();
        let program = Program::compile(system, lookup.computed_table.iter().copied())?;
        let entry = |row| -> Option<Tuple> {
            let fixed = |column: &u32| cells.fixed(*column, row).to_repr();
            match lookup.computed_table.is_empty() {
                true => Some(lookup.table.iter().map(fixed).collect()),
                false => tuple(&program, cells, row),
            }
        };
        let rows = (0..cells.usable())
            .into_par_iter()
            .with_min_len(CHECK_ROWS_PER_JOB);
        let mut hashes: Vec<u64> = rows
            .filter_map(|row| Some(key.hash_one(entry(row)?)))
            .collect();
        hashes.par_sort_unstable();
        hashes.dedup();
        hashes.shrink_to_fit();
        Ok(Self { key, hashes })
    }

    pub(super) fn contains(&self, input: &Tuple) -> bool {
        self.hashes.binary_search(&self.key.hash_one(input)).is_ok()
    }
}

/// Whether the table is the same for every witness.
pub(super) fn is_fixed(system: &ConstraintSystem, lookup: &Lookup) -> bool {
    let readings = program::readings(system, lookup.computed_table.iter().copied());
    readings
        .iter()
        .all(|(column, _)| column.kind == ColumnKind::Fixed)
}

/// A program's outputs on a row, unless one is random.
fn tuple<F: Field>(program: &Program<F>, cells: &Cells<F>, row: u32) -> Option<Tuple> {
    let mut scratch = program.scratch();
    program.run(cells, row, &mut scratch);
    let values = program.outcomes(&scratch).map(|outcome| match outcome {
        Outcome::Value(value) => Some(value.to_repr()),
        Outcome::Poison => None,
    });
    values.collect()
}
