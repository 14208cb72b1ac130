//! Estimates memory and time for a circuit's keys and proofs from its shape alone.
//!
//! Both provers evaluate the quotient on one coset at a time. Our tables have a budget of their own. Every selector
//! counts as a fixed column of its own.

use aureole_backend::{Cost, Estimate, ProverKind};
use aureole_ir::Shape;
use aureole_plonk::Footprint;

use crate::Curve;

/// What a process has resident besides what its circuit decides: code, stacks, the allocator's own.
const PROCESS_BYTES: u64 = 34 << 20;

/// Bytes of a field element.
const ELEMENT: u64 = 32;

/// Bytes of an expression's node, in all the copies that a key has of it.
const NODE_BYTES: u64 = 192;

/// Field elements for each row of a fixed or permuted column while a verifying key is made.
const KEYGEN_ELEMENTS: u64 = 5;

/// MSMs of the opening argument.
const OPENING: u64 = 2;

/// Upstream takes about so many times as long as our prover.
const STOCK_SLOWER: u64 = 3;

/// Estimates memory and time for a proof of so many witnesses.
pub(crate) fn cost(curve: Curve, shape: &Shape, witnesses: u32, prover: ProverKind) -> Cost {
    let (footprint, n) = (Footprint::of(shape, witnesses), u64::from(shape.rows));
    let (point, lookups) = (curve.facts().point_bytes as u64, u64::from(shape.lookups));
    // `midnight-proofs` copies the points with a third coordinate, and again for each commitment.
    let copies = if curve == Curve::Bn254 { 2 } else { 8 };
    let stock_params = mul(copies * point, n);
    let mut memory = Estimate {
        params_bytes: footprint.generator_bytes.max(mul(2 * point, n)),
        key_bytes: sum(&[footprint.key_bytes, circuit_bytes(shape)]),
        prove_bytes: sum(&[
            footprint.proof_bytes,
            expression_bytes(shape),
            PROCESS_BYTES,
        ]),
    };
    let slower = match prover {
        // It has halo2-axiom's parameters and verifying key only while it makes its own key.
        ProverKind::Aureole => {
            let making = sum(&[mul(2 * point, n), verifying_key_bytes(shape), PROCESS_BYTES]);
            let planned = sum(&[memory.prove_bytes, Footprint::plan_bytes(shape, witnesses)]);
            memory.prove_bytes = planned.max(making);
            1
        }
        // halo2-axiom keeps more of each lookup and of each coset, and has the quotient on the extended domain.
        ProverKind::Stock => {
            let more = sum(&[
                mul(4 * lookups + key_columns(shape), n),
                // `midnight-proofs` has every column on the extended domain.
                mul(
                    match curve == Curve::Bn254 {
                        true => 3,
                        false => 6 + 2 * key_columns(shape),
                    },
                    extended_rows(shape),
                ),
            ]);
            memory.params_bytes += stock_params;
            memory.key_bytes = key_bytes(shape);
            memory.prove_bytes = sum(&[memory.prove_bytes, mul(ELEMENT, more)]);
            STOCK_SLOWER
        }
    };
    let keygen = mul(KEYGEN_ELEMENTS * key_columns(shape) + 12, n);
    Cost {
        memory,
        verifying_bytes: sum(&[
            stock_params,
            mul(ELEMENT, keygen),
            verifying_key_bytes(shape),
            PROCESS_BYTES,
        ]),
        work: mul(
            slower * curve.facts().arithmetic_percent,
            footprint.proof_work + OPENING * Footprint::commitment_work(shape.k),
        ) / 100,
    }
}

/// Peak memory of a process that reads a stored verifying key and verifies with it.
pub(crate) fn importing_bytes(shape: &Shape) -> u64 {
    // An upper bound: it has room for twiddles and for the selectors' columns, which `outline.rs` leaves out.
    let scratch = sum(&[
        extended_rows(shape),
        mul(shape.selectors.into(), shape.rows.into()),
    ]);
    sum(&[
        verifying_key_bytes(shape),
        mul(ELEMENT, scratch),
        PROCESS_BYTES,
    ])
}

/// Bytes that a proving key keeps at most: with its verifying key.
pub(crate) fn key_bytes(shape: &Shape) -> u64 {
    sum(&[
        Footprint::of(shape, 1).key_bytes,
        verifying_key_bytes(shape),
    ])
}

/// Bytes that a verifying key keeps once it is made, which is far less than the peak of making it.
#[must_use]
pub fn verifying_key_bytes(shape: &Shape) -> u64 {
    sum(&[
        // Twiddles in both directions, for each size from the rows to the extended rows.
        mul(4 * ELEMENT, extended_rows(shape)),
        mul(shape.selectors.into(), shape.rows.into()),
        expression_bytes(shape),
        circuit_bytes(shape),
    ])
}

/// Bytes of the recorded circuit.
fn circuit_bytes(shape: &Shape) -> u64 {
    sum(&[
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
