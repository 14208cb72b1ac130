//! The rows of lookup tables, which may depend on the witness.

use std::collections::{HashMap, HashSet};

use aureole_ir::{ColumnKind, ConstraintSystem, Lookup};

use super::cells::Cells;
use super::program::{self, Outcome, Program};
use crate::{Error, values::Field};

/// The values of a lookup's inputs, or of its table, on one row.
pub(super) type Tuple = Vec<[u8; 32]>;

/// The rows of a lookup's table. A row that reads a random cell matches no input, and is left out.
pub(super) fn rows<F: Field>(
    system: &ConstraintSystem,
    cells: &Cells<F>,
    lookup: &Lookup,
) -> Result<HashSet<Tuple>, Error> {
    let rows = 0..cells.usable();
    if lookup.computed_table.is_empty() {
        let fixed = |row| {
            lookup
                .table
                .iter()
                .map(|column| cells.fixed(*column, row).to_repr())
                .collect()
        };
        return Ok(rows.map(fixed).collect());
    }
    let program = Program::compile(system, lookup.computed_table.iter().copied())?;
    Ok(rows.filter_map(|row| tuple(&program, cells, row)).collect())
}

/// The rows of a computed table that cannot change: each is the only one to hold some input.
pub(super) fn needed<F: Field>(
    inputs: &Program<F>,
    table: &Program<F>,
    cells: &Cells<F>,
) -> HashMap<u32, Tuple> {
    let mut only_row = HashMap::new();
    for row in 0..cells.usable() {
        if let Some(entry) = tuple(table, cells, row) {
            only_row
                .entry(entry)
                .and_modify(|only| *only = None)
                .or_insert(Some(row));
        }
    }
    let wanted = (0..cells.usable()).filter_map(|row| tuple(inputs, cells, row));
    wanted
        .filter_map(|input| Some(((*only_row.get(&input)?)?, input)))
        .collect()
}

/// Whether the table is the same for every witness.
pub(super) fn is_fixed(system: &ConstraintSystem, lookup: &Lookup) -> bool {
    let readings = program::readings(system, lookup.computed_table.iter().copied());
    readings
        .iter()
        .all(|(column, _)| column.kind == ColumnKind::Fixed)
}

/// A program's outputs on a row, unless one is random.
pub(super) fn tuple<F: Field>(program: &Program<F>, cells: &Cells<F>, row: u32) -> Option<Tuple> {
    let mut scratch = program.scratch();
    program.run(cells, row, &mut scratch);
    let values = program.outcomes(&scratch).map(|outcome| match outcome {
        Outcome::Value(value) => Some(value.to_repr()),
        Outcome::Poison => None,
    });
    values.collect()
}
