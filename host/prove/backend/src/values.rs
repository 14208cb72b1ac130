//! Converts canonical bytes to field elements, in bulk and in parallel.

use std::sync::atomic::{AtomicUsize, Ordering};

use aureole_ir::{Circuit, FieldElement, Witness};
use ff::{BatchInvert, PrimeField};
use rayon::prelude::*;

use crate::{Error, limits::ELEMENTS_PER_JOB};

/// A field whose elements are 32 bytes, as the recorded ones.
pub trait Field: PrimeField<Repr = [u8; 32]> {}

impl<F: PrimeField<Repr = [u8; 32]>> Field for F {}

/// One element.
pub fn element<F: Field>(value: &FieldElement) -> Option<F> {
    F::from_repr(value.0).into_option()
}

/// All elements of `bytes`, 32 bytes each.
///
/// # Errors
/// [`Error::NonCanonical`] for a value that is not below the modulus.
pub fn elements<F: Field>(bytes: &[u8], what: &'static str) -> Result<Vec<F>, Error> {
    let (reprs, rest) = bytes.as_chunks::<32>();
    if !rest.is_empty() {
        return Err(Error::NonCanonical {
            what,
            index: reprs.len(),
        });
    }
    parse(reprs).map_err(|index| Error::NonCanonical { what, index })
}

/// The elements, or the index of the first value that is not below the modulus. Each thread writes straight into
/// the result, so the threads also share its page faults.
fn parse<F: Field>(reprs: &[[u8; 32]]) -> Result<Vec<F>, usize> {
    let first_bad = AtomicUsize::new(usize::MAX);
    let values = reprs.par_iter().with_min_len(ELEMENTS_PER_JOB).enumerate();
    let values = values.map(|(index, repr)| {
        F::from_repr(*repr).into_option().unwrap_or_else(|| {
            first_bad.fetch_min(index, Ordering::Relaxed);
            F::ZERO
        })
    });
    let values = values.collect();
    match first_bad.into_inner() {
        usize::MAX => Ok(values),
        index => Err(index),
    }
}

/// The advice columns, as long as the witness gives them, with denominators divided out.
///
/// # Errors
/// [`Error::NonCanonical`] for a value that is not below the modulus.
pub fn advice<F: Field, V: AsRef<[u8]>>(witness: &Witness<V>) -> Result<Vec<Vec<F>>, Error> {
    let bad = |index| Error::NonCanonical {
        what: "the advice values",
        index,
    };
    let (all, odd) = witness.advice_values.as_ref().as_chunks::<32>();
    if !odd.is_empty() {
        return Err(bad(all.len()));
    }
    let (mut rest, mut given) = (all, Vec::new());
    for rows in &witness.advice_rows {
        let first = all.len() - rest.len();
        given.push((
            first,
            rest.split_off(..*rows as usize)
                .ok_or_else(|| bad(all.len()))?,
        ));
    }
    let columns = given
        .par_iter()
        .map(|(first, reprs)| parse::<F>(reprs).map_err(|row| first + row));
    let columns: Vec<_> = columns.collect();
    let mut columns = columns
        .into_iter()
        .collect::<Result<Vec<_>, _>>()
        .map_err(bad)?;

    let mut inverses = Vec::with_capacity(witness.denominators.len());
    for (index, denominator) in witness.denominators.iter().enumerate() {
        let value = element::<F>(&denominator.value).ok_or(Error::NonCanonical {
            what: "the denominators",
            index,
        })?;
        inverses.push(value);
    }
    // A zero stays zero, and the value with it, as halo2's `Assigned` has it.
    inverses.par_chunks_mut(ELEMENTS_PER_JOB).for_each(|chunk| {
        chunk.iter_mut().batch_invert();
    });
    for (denominator, inverse) in witness.denominators.iter().zip(inverses) {
        let cell = columns
            .get_mut(denominator.column as usize)
            .and_then(|column| column.get_mut(denominator.row as usize));
        if let Some(cell) = cell {
            *cell *= inverse;
        }
    }
    Ok(columns)
}

/// The instance columns, each as long as the circuit says.
///
/// # Errors
/// [`Error::NonCanonical`] for a value that is not below the modulus.
pub fn instance<F: Field>(circuit: &Circuit, public_inputs: &[u8]) -> Result<Vec<Vec<F>>, Error> {
    let flat = elements::<F>(public_inputs, "the public inputs")?;
    let mut columns = vec![Vec::new(); circuit.constraint_system.instance_columns as usize];
    let mut rest = flat.as_slice();
    for input in &circuit.public_inputs {
        let (values, after) = rest
            .split_at_checked(input.rows as usize)
            .unwrap_or((rest, &[]));
        if let Some(column) = columns.get_mut(input.column as usize) {
            column.extend_from_slice(values);
        }
        rest = after;
    }
    Ok(columns)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use aureole_ir::Denominator;
    use pasta_curves::Fp;

    use super::*;

    fn bytes(values: &[u64]) -> Vec<u8> {
        values
            .iter()
            .flat_map(|value| Fp::from(*value).to_repr())
            .collect()
    }

    #[test]
    fn elements_are_parsed_in_order_across_jobs() {
        let numbers: Vec<u64> = (0..2 * ELEMENTS_PER_JOB as u64 + 3).collect();
        let parsed = elements::<Fp>(&bytes(&numbers), "the test").unwrap();
        assert!(
            parsed
                .iter()
                .zip(numbers)
                .all(|(value, number)| *value == Fp::from(number))
        );
    }

    #[test]
    fn an_element_above_the_modulus_is_named_by_its_index() {
        let mut flat = bytes(&[1; 2 * ELEMENTS_PER_JOB]);
        let at = ELEMENTS_PER_JOB + 5;
        flat.get_mut(at * 32..at * 32 + 32).unwrap().fill(0xff);
        let error = elements::<Fp>(&flat, "the test").unwrap_err();
        let expected = format!("field element {at} of the test is not below the modulus");
        assert_eq!(error.to_string(), expected);
        assert_eq!(error.code(), "ir.field_non_canonical");
    }

    #[test]
    fn bytes_that_are_no_whole_element_are_an_error() {
        assert!(elements::<Fp>(&[0; 33], "the test").is_err());
    }

    #[test]
    fn denominators_divide_and_zero_makes_zero() {
        let denominator = |row, value: u64| Denominator {
            column: 1,
            row,
            value: FieldElement(Fp::from(value).to_repr()),
        };
        let witness = Witness {
            advice_rows: vec![1, 3],
            advice_values: bytes(&[5, 12, 7, 9]),
            denominators: vec![denominator(0, 4), denominator(2, 0)],
            public_inputs: Vec::new(),
        };
        let columns = advice::<Fp, _>(&witness).unwrap();
        assert_eq!(
            columns,
            [
                vec![Fp::from(5)],
                vec![Fp::from(3), Fp::from(7), Fp::zero()]
            ]
        );
    }
}
