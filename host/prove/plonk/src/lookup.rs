//! The permuted columns of halo2's lookup argument.

use aureole_kernels::{Column, Field, Wiped, jobs};
use rayon::prelude::*;

/// Rows that a job copies.
const JOB_ROWS: usize = 1 << 13;

/// The input sorted, and the table ordered so that it has each input value on the row where that value begins.
/// The table's other values fill the other rows, from the last row up, as halo2 does it.
///
/// Returns `None` if an input is not in the table, with `is_strict`; without, the columns of an invalid proof.
/// Rows after the usable ones are zero.
pub(crate) fn permuted<F: Field>(
    input: &Column<F>,
    table: &Column<F>,
    usable: usize,
    is_strict: bool,
) -> Option<[Column<F>; 2]> {
    // A missing input is rare, so the processor deals with it below.
    if let Some(permuted) = input.permuted_on_device(table, usable) {
        return Some(permuted);
    }
    let sorted = |column: &Column<F>| {
        let mut values = column.integers();
        values[..usable].par_sort_unstable_by_key(|[a, b, c, d]| [*d, *c, *b, *a]);
        values
    };
    let both: Vec<_> = jobs::map([input, table], sorted);
    let (inputs, entries) = (&both[0][..usable], &both[1][..usable]);

    let mut beside = Wiped(jobs::tabulate(usable, JOB_ROWS, |row| inputs[row]));
    let is_repeat = |row: &usize| *row > 0 && inputs[*row] == inputs[row - 1];
    let mut wanted = (0..usable)
        .filter(|row| !is_repeat(row))
        .map(|row| inputs[row])
        .peekable();
    let mut free_rows = (0..usable).rev().filter(is_repeat);
    for entry in entries {
        if wanted.next_if_eq(entry).is_none() {
            // If an input is missing, more entries are left over than there are rows for them.
            match free_rows.next() {
                Some(row) => beside[row] = *entry,
                None if is_strict => return None,
                None => break,
            }
        }
    }
    let column = |values: &[_]| {
        Column::from_integers(input.arithmetic(), input.rows(), usable, |row| values[row])
    };
    Some([column(inputs), column(&beside)])
}
