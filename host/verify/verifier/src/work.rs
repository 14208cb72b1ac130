//! Estimates what a file costs its recipient, before that work begins.
//!
//! A few bytes can ask for many rows, columns, selectors, rotations or inputs, so each has a term.

use std::collections::BTreeMap;

use aureole_ir::{Backend, Query};

use crate::check::Statement;
use crate::{Error, Parameters};

// Rough nanoseconds on one core of an EPYC at 2.45 GHz.
const BYTE: u128 = 20;
const MULTIPLICATION: u128 = 50;
const EXTENDED_ROW: u128 = 500;
const EXPRESSION_NODE: u128 = 2_000;
const COMMITTED_CELL: u128 = 15_000;
const POINT: u128 = 40_000;
/// For each row and each step of k.
const COMPUTED_PARAMETER: u128 = 30_000;

/// WebAssembly has no wide multiplication.
const SLOWDOWN: u128 = if cfg!(target_family = "wasm") { 4 } else { 1 };

/// Refuses nanoseconds above the recipient's limit, which is in seconds.
pub(crate) fn admit(nanoseconds: u128, limit: u64) -> Result<(), Error> {
    let needed = (nanoseconds * SLOWDOWN).div_ceil(1_000_000_000);
    match u64::try_from(needed).unwrap_or(u64::MAX) {
        needed if needed > limit => Err(Error::Work { needed, limit }),
        _ => Ok(()),
    }
}

/// Nanoseconds to decode and check a circuit.
pub(crate) fn of_reading(circuit: &[u8]) -> u128 {
    circuit.len() as u128 * BYTE
}

/// Nanoseconds to get the key and check the proof.
pub(crate) fn of_verifying(statement: &Statement<'_>, parameters: &dyn Parameters) -> u128 {
    let (circuit, shape) = (statement.circuit.circuit(), statement.circuit.shape());
    let wide = |number: u32| u128::from(number);
    let [rows, selectors, inputs] = [shape.rows, shape.selectors, statement.witnesses].map(wide);

    let key_columns = wide(shape.fixed_columns + shape.permutation_columns) + selectors;
    let key = 2 * POINT + key_columns * COMMITTED_CELL;
    let each_row = match circuit.backend {
        Backend::Halo2Ipa => {
            let steps = if parameters.has_pasta(shape.k) {
                0
            } else {
                wide(shape.k)
            };
            key + steps * COMPUTED_PARAMETER
                + inputs * wide(shape.instance_columns) * COMMITTED_CELL
        }
        _ if statement.file.verifying_key.is_some() => 0,
        _ => key,
    };
    // halo2 compares each pair of selectors row by row, and then multiplies constraints by those that share a column.
    let layout = rows * (each_row + selectors.pow(2)) + (EXTENDED_ROW << shape.extended_k);
    let factors = wide(shape.constraints) * selectors.min(wide(shape.degree));
    let nodes = u128::from(shape.expanded_expressions) + 5 * factors;
    let expressions = nodes * (EXPRESSION_NODE + inputs * MULTIPLICATION);

    let system = &circuit.constraint_system;
    let queries = shape.advice_queries + shape.fixed_queries + shape.instance_queries;
    let openings = inputs * wide(queries + 5 * shape.lookups + 3 * shape.permutation_columns);
    let public = wide(shape.instance_queries) * (statement.flat.len() as u128 / 32);
    let interpolations = interpolations(&system.fixed_queries)
        + inputs
            * (interpolations(&system.advice_queries) + interpolations(&system.instance_queries));
    layout
        + expressions
        + openings * (POINT + openings)
        + (public + interpolations) * MULTIPLICATION
}

/// Multiplications to interpolate each column through its rotations, which halo2 does in cubic time.
fn interpolations(queries: &[Query]) -> u128 {
    let mut rotations = BTreeMap::<u32, u128>::new();
    for query in queries {
        *rotations.entry(query.column).or_default() += 1;
    }
    rotations.values().map(|count| count.pow(3)).sum()
}
