//! A witness as columns of field elements.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use aureole_ir::{CheckedCircuit, Witness};
use aureole_kernels::{Arithmetic, Column, Field, Integer, Wiped, integer_from_bytes, jobs};

use crate::Error;

/// The advice columns and public inputs of one witness. Its `Debug` form shows no advice.
#[derive(Debug)]
pub struct Assignment<F> {
    pub(crate) advice: Vec<Column<F>>,
    /// Each instance column, as long as the circuit says.
    pub(crate) instance: Vec<Vec<F>>,
}

impl<F: Field> Assignment<F> {
    /// Checks a witness's shape and reads its values. `F` must be the circuit's field.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape.
    pub fn new<V: AsRef<[u8]>>(
        arithmetic: Arithmetic,
        circuit: &CheckedCircuit,
        witness: &Witness<V>,
    ) -> Result<Self, Error> {
        circuit.check_witness_but_advice(witness)?;
        // One thread would take longer to compare the values with the prime than a GPU takes for a round.
        let has_large_value = AtomicBool::new(false);
        let rows = circuit.shape().rows as usize;
        let mut rest = witness.advice_values.as_ref().as_chunks().0;
        let given = witness
            .advice_rows
            .iter()
            .filter_map(|given| rest.split_off(..*given as usize));
        let (given, denominators): (Vec<_>, _) = (given.collect(), &witness.denominators);

        let advice: Result<_, _> = jobs::map(given.into_iter().enumerate(), |(index, given)| {
            let column = Column::from_integers(arithmetic, rows, given.len(), |row| {
                let integer = integer_from_bytes(&given[row]);
                if integer.iter().rev().lt(F::PRIME.iter().rev()) {
                    return integer;
                }
                has_large_value.store(true, Relaxed);
                [0; 4]
            });
            let from =
                |index: usize| denominators.partition_point(|cell| (cell.column as usize) < index);
            let cells = denominators[from(index)..from(index + 1)].iter();
            divide_cells(
                column,
                cells.map(|cell| (cell.row as usize, cell.value.to_limbs())),
            )
        });
        if has_large_value.into_inner() {
            // It names the cell.
            circuit.check_witness(witness)?;
        }

        let mut values = witness
            .public_inputs
            .as_chunks()
            .0
            .iter()
            .map(|bytes| F::from_integer(integer_from_bytes(bytes)));
        let mut instance = vec![Vec::new(); circuit.shape().instance_columns as usize];
        for input in &circuit.circuit().public_inputs {
            instance[input.column as usize].extend(values.by_ref().take(input.rows as usize));
        }
        Ok(Self {
            advice: advice?,
            instance,
        })
    }
}

/// Divides the cells in these rows by their denominators, which share their inversions. As in halo2's `Assigned`, a
/// zero denominator makes the value zero.
///
/// # Errors
/// None for denominators below the prime.
pub fn divide_cells<F: Field>(
    mut column: Column<F>,
    denominators: impl Iterator<Item = (usize, Integer)>,
) -> Result<Column<F>, Error> {
    let (rows, mut denominators) = (column.rows(), denominators.peekable());
    if denominators.peek().is_none() {
        return Ok(column);
    }
    let mut divisors = Wiped(vec![[1, 0, 0, 0]; rows]);
    for (row, denominator) in denominators {
        match denominator {
            [0, 0, 0, 0] => column.write(row, &[F::ZERO]),
            divisor => divisors[row] = divisor,
        }
    }
    let divisors = Column::from_integers(column.arithmetic(), rows, rows, |row| divisors[row]);
    column.divided(&divisors).ok_or(Error::ZeroDenominator)
}
