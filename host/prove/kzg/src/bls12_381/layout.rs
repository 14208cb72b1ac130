//! The parts of a proof, and so its exact length.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ir::{CheckedCircuit, Shape};

use super::POINT_BYTES;
use crate::proof::{SCALAR_BYTES, length};

/// The permutation's columns are multiplied in so many sets, which keep within the degree.
pub(crate) fn products(shape: &Shape) -> u32 {
    shape.permutation_columns.div_ceil(shape.degree - 2)
}

/// The rotation from the first row to the one in which the products end.
pub(crate) fn last_row(shape: &Shape) -> i32 {
    -1 - shape.blinding_factors.cast_signed()
}

/// The different sets of rotations at which a polynomial is opened.
pub(crate) fn point_sets(circuit: &CheckedCircuit) -> BTreeSet<BTreeSet<i32>> {
    let (shape, system) = (circuit.shape(), &circuit.circuit().constraint_system);
    // Those of the mask, and of the last product.
    let mut sets = BTreeSet::from([BTreeSet::from([0]), BTreeSet::from([0, 1])]);
    sets.extend((products(shape) > 1).then(|| BTreeSet::from([0, 1, last_row(shape)])));
    for queries in [&system.advice_queries, &system.fixed_queries] {
        let mut columns = BTreeMap::<u32, BTreeSet<i32>>::new();
        for query in queries {
            columns
                .entry(query.column)
                .or_default()
                .insert(query.rotation);
        }
        sets.extend(columns.into_values());
    }
    sets
}

/// The length of every proof of so many witnesses.
pub(crate) fn proof_bytes(circuit: &CheckedCircuit, witnesses: u32) -> u64 {
    let (shape, witnesses) = (circuit.shape(), u64::from(witnesses));
    let products = products(shape);
    // The mask and the quotient's pieces are `degree` points, and the opening has two.
    let points =
        witnesses * u64::from(shape.advice_columns + products) + u64::from(shape.degree + 2);
    // Each product is evaluated twice, and all but the last a third time. The mask is evaluated once.
    let scalars = witnesses * u64::from(shape.advice_queries + 3 * products - 1)
        + u64::from(shape.fixed_queries + 1 + shape.permutation_columns)
        + length(point_sets(circuit).len());
    points * length(POINT_BYTES) + scalars * SCALAR_BYTES
}
