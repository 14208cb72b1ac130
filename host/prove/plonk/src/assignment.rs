//! A witness as columns of field elements.

use aureole_ir::{CheckedCircuit, Witness};
use aureole_kernels::{Arithmetic, Column, Field, Wiped, integer_from_bytes};
use rayon::prelude::*;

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
        circuit.check_witness(witness)?;
        let rows = circuit.shape().rows as usize;
        let mut rest = witness.advice_values.as_ref().as_chunks().0;
        let given = witness
            .advice_rows
            .iter()
            .filter_map(|given| rest.split_off(..*given as usize));
        let (given, denominators): (Vec<_>, _) = (given.collect(), &witness.denominators);

        let advice = given.into_par_iter().enumerate().map(|(index, given)| {
            let mut column = Column::from_integers(arithmetic, rows, given.len(), |row| {
                integer_from_bytes(&given[row])
            });
            let from =
                |index: usize| denominators.partition_point(|cell| (cell.column as usize) < index);
            let denominators = &denominators[from(index)..from(index + 1)];
            if denominators.is_empty() {
                return Ok(column);
            }
            let mut divisors = Wiped(vec![[1, 0, 0, 0]; rows]);
            for cell in denominators {
                match cell.value.to_limbs() {
                    // As in halo2's `Assigned`, a zero denominator makes the value zero.
                    [0, 0, 0, 0] => column.write(cell.row as usize, &[F::ZERO]),
                    divisor => divisors[cell.row as usize] = divisor,
                }
            }
            let divisors = Column::from_integers(arithmetic, rows, rows, |row| divisors[row]);
            column.divided(&divisors).ok_or(Error::ZeroDenominator)
        });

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
            advice: advice.collect::<Result<_, _>>()?,
            instance,
        })
    }
}
