//! Canonical bytes to field elements.

use aureole_ir::{Circuit, FieldElement, Witness};
use halo2_axiom::halo2curves::ff::BatchInvert as _;
use rayon::prelude::*;

use crate::{Error, rebuild::Field};

/// One element.
pub(crate) fn element<F: Field>(
    value: &FieldElement,
    what: &'static str,
    index: usize,
) -> Result<F, Error> {
    Option::from(F::from_repr(value.0)).ok_or(Error::NonCanonical { what, index })
}

/// All elements of `bytes`, 32 bytes each. The witness's check has seen their number.
fn elements<F: Field>(bytes: &[u8], what: &'static str) -> Result<Vec<F>, Error> {
    let values = bytes.as_chunks::<32>().0.par_iter().enumerate();
    values
        .map(|(index, value)| element(&FieldElement(*value), what, index))
        .collect()
}

/// The advice columns with all their rows, denominators divided out.
pub(crate) fn advice<F: Field, V: AsRef<[u8]>>(
    witness: &Witness<V>,
    rows: usize,
) -> Result<Vec<Vec<F>>, Error> {
    let flat = elements::<F>(witness.advice_values.as_ref(), "the advice values")?;
    let mut rest = flat.as_slice();
    let mut columns = Vec::with_capacity(witness.advice_rows.len());
    for given in &witness.advice_rows {
        let (values, after) = rest.split_at(rest.len().min(*given as usize));
        let mut column = Vec::with_capacity(rows);
        column.extend_from_slice(values);
        column.resize(rows, F::ZERO);
        columns.push(column);
        rest = after;
    }

    let denominators = witness.denominators.iter().enumerate();
    let mut inverses = denominators
        .map(|(index, cell)| element::<F>(&cell.value, "the denominators", index))
        .collect::<Result<Vec<_>, _>>()?;
    // A zero stays zero, and the value with it, as halo2's `Assigned` has it.
    inverses.iter_mut().batch_invert();
    for (cell, inverse) in witness.denominators.iter().zip(inverses) {
        let column = columns.get_mut(cell.column as usize);
        if let Some(value) = column.and_then(|column| column.get_mut(cell.row as usize)) {
            *value *= inverse;
        }
    }
    Ok(columns)
}

/// The instance columns, each as long as the circuit says.
pub(crate) fn instance<F: Field>(
    circuit: &Circuit,
    public_inputs: &[u8],
) -> Result<Vec<Vec<F>>, Error> {
    let mut values = elements::<F>(public_inputs, "the public inputs")?.into_iter();
    let mut columns = vec![Vec::new(); circuit.constraint_system.instance_columns as usize];
    for input in &circuit.public_inputs {
        if let Some(column) = columns.get_mut(input.column as usize) {
            column.extend(values.by_ref().take(input.rows as usize));
        }
    }
    Ok(columns)
}
