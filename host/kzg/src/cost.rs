//! Estimates memory and time for a circuit's keys and proofs from its shape alone.
//!
//! halo2-axiom keeps no cosets in its key and evaluates the quotient on one coset at a time. Every selector counts
//! as a fixed column of its own.

use aureole_backend::{Cost, Estimate};
use aureole_ir::Shape;

/// What a process has resident besides what its circuit decides: code, stacks, the allocator's own.
const PROCESS_BYTES: u64 = 18 << 20;

/// Bytes of a field element.
const ELEMENT: u64 = 32;

/// Bytes of a point.
const POINT: u64 = 64;

/// Bytes of an expression's node, in all the copies that a key has of it.
const NODE_BYTES: u64 = 192;

/// Field elements for each row of a fixed or permuted column while a verifying key is made.
const KEYGEN_ELEMENTS: u64 = 5;

/// Multiexponentiations that all witnesses share beside the quotient's: the random polynomial and two openings.
const SHARED_COMMITMENTS: u64 = 3;

/// Estimates memory and time for a proof of so many witnesses.
pub(crate) fn cost(shape: &Shape, witnesses: u32) -> Cost {
    let (n, extended) = (u64::from(shape.rows), extended_rows(shape));
    let witnesses = u64::from(witnesses);
    let (advice, lookups) = (u64::from(shape.advice_columns), u64::from(shape.lookups));
    let degree = u64::from(shape.degree);
    let sets = u64::from(shape.permutation_columns).div_ceil(degree.saturating_sub(2).max(1));

    // Values, coefficients and one coset of each polynomial.
    let columns = advice + u64::from(shape.instance_columns);
    let each = 3 * columns + 3 * sets + 10 * lookups;
    // One coset of the key's polynomials, the quotient's pieces and the opening's temporaries.
    let shared = key_columns(shape) + degree + 12;
    let elements = sum(&[
        mul(sum(&[mul(witnesses, each), shared]), n),
        mul(3, extended),
    ]);
    let params_bytes = mul(3 * POINT, n);

    let commitments = sum(&[
        mul(witnesses, advice + sets + 3 * lookups),
        degree.saturating_sub(1),
        SHARED_COMMITMENTS,
    ]);
    let keygen = mul(KEYGEN_ELEMENTS * key_columns(shape) + 12, n);
    Cost {
        memory: Estimate {
            params_bytes,
            key_bytes: key_bytes(shape),
            prove_bytes: sum(&[
                mul(ELEMENT, elements),
                expression_bytes(shape),
                PROCESS_BYTES,
            ]),
        },
        verifying_bytes: sum(&[
            params_bytes,
            mul(ELEMENT, keygen),
            verifying_key_bytes(shape),
            PROCESS_BYTES,
        ]),
        // The transforms take about as long as the commitments.
        work: mul(mul(2, commitments), n),
    }
}

/// Bytes that a proving key keeps: values and coefficients of its columns, three boundary polynomials, and its
/// verifying key.
pub(crate) fn key_bytes(shape: &Shape) -> u64 {
    let elements = mul(2 * key_columns(shape) + 3, shape.rows.into());
    sum(&[mul(ELEMENT, elements), verifying_key_bytes(shape)])
}

/// Bytes that a verifying key keeps once it is made, which is far less than the peak of making it.
pub(crate) fn verifying_key_bytes(shape: &Shape) -> u64 {
    sum(&[
        // Twiddles in both directions, for each size from the rows to the extended rows.
        mul(4 * ELEMENT, extended_rows(shape)),
        mul(shape.selectors.into(), shape.rows.into()),
        expression_bytes(shape),
        // The recorded circuit.
        mul(
            size_of::<aureole_ir::FixedCell>() as u64,
            shape.fixed_cells.into(),
        ),
        mul(
            size_of::<aureole_ir::SelectorRow>() as u64,
            shape.selector_rows.into(),
        ),
        mul(size_of::<aureole_ir::Copy>() as u64, shape.copies.into()),
    ])
}

/// The polynomials of a key: fixed columns, selectors and the permutation's.
fn key_columns(shape: &Shape) -> u64 {
    let columns = [
        shape.fixed_columns,
        shape.selectors,
        shape.permutation_columns,
    ];
    columns.into_iter().map(u64::from).sum()
}

fn extended_rows(shape: &Shape) -> u64 {
    1_u64.checked_shl(shape.extended_k).unwrap_or(u64::MAX)
}

fn expression_bytes(shape: &Shape) -> u64 {
    mul(NODE_BYTES, shape.expanded_expressions)
}

fn mul(a: u64, b: u64) -> u64 {
    a.saturating_mul(b)
}

fn sum(parts: &[u64]) -> u64 {
    parts.iter().fold(0, |sum, part| sum.saturating_add(*part))
}
