//! Estimates the memory for a circuit's keys and proofs from its shape alone.
//!
//! Upper bounds for admission and scheduling: every selector counts as a fixed column of its
//! own, though halo2 usually combines several. `estimates_bound_what_is_measured` compares them
//! with a process's real memory.

use aureole_backend::{Cost, Estimate, ProverKind};
use aureole_ir::Shape;
use aureole_plonk::Footprint;

use crate::speed::work;

/// What a prover process has resident besides what its circuit's shape decides: pages of the program's
/// code, stacks, the allocator's own. The peak that a worker tells is that of the whole process. Fitted to
/// the peaks of nine circuits (`cargo xtask bench memory`).
const PROCESS_BYTES: u64 = 18 << 20;

/// Bytes of a field element.
const ELEMENT: u64 = 32;

/// Field elements for each row of a fixed column, or of one in the permutation, while a verifying key is
/// made: halo2 has a fixed value as a fraction (72 bytes), then as an element; of a permuted cell its
/// place in a cycle (40 bytes) and two elements. Beside them stands the layout that they come from.
const VERIFYING_ELEMENTS: u64 = 5;

/// Operands that may wait while a gate is evaluated and take no more than is estimated besides: as much as
/// the transform of h, which comes later.
const OPERANDS_FREE: u64 = 4;

/// Bytes of an expression's node. halo2 has two constraint systems at a time while it makes a key, and one
/// beside what a proof evaluates: 64 bytes in each, and as much again for the text that identifies the key.
const NODE_BYTES: u64 = 192;

/// Nodes of a factor by which a selector is told from another that shares its column: `* (2 - q)`.
const FACTOR_NODES: u64 = 5;

/// Stock halo2 takes about so many times as long as our prover.
const STOCK_SLOWER: u64 = 5;

/// Column counts that decide a key's size.
#[derive(Clone, Copy, Debug)]
struct Columns {
    k: u32,
    degree: u64,
    /// Selectors' columns included.
    fixed: u64,
    permutation: u64,
}

/// Estimates memory and time for a proof of so many witnesses.
pub(crate) fn cost(shape: &Shape, witnesses: u32, prover: ProverKind) -> Cost {
    let (memory, slower) = match prover {
        ProverKind::Aureole => (own(shape, witnesses), 1),
        ProverKind::Stock => (stock(shape, witnesses), STOCK_SLOWER),
    };
    Cost {
        memory,
        verifying_bytes: verifying_bytes(shape),
        work: mul(slower, work(shape, witnesses)),
    }
}

/// Estimates the memory that our prover needs for a circuit, without tables.
#[must_use]
pub fn estimate(shape: &Shape) -> Estimate {
    own(shape, 1)
}

fn own(shape: &Shape, witnesses: u32) -> Estimate {
    let footprint = Footprint::of(shape, witnesses);
    let proof_bytes = footprint.proof_bytes + Footprint::plan_bytes(shape, witnesses);
    Estimate {
        params_bytes: footprint.generator_bytes,
        key_bytes: footprint.key_bytes,
        // The verifying key's text is written out once.
        prove_bytes: sum(&[proof_bytes.max(expression_bytes(shape)), PROCESS_BYTES]),
    }
}

/// Estimates the memory that stock halo2 needs for a proof of so many witnesses.
pub(crate) fn stock(shape: &Shape, witnesses: u32) -> Estimate {
    // Each witness has columns, products and lookups of its own; keys, quotient and opening are shared.
    let mut memory = stock_of_one(shape);
    let further = u64::from(witnesses.saturating_sub(1));
    let shared = Shape {
        advice_columns: 0,
        instance_columns: 0,
        lookups: 0,
        permutation_columns: 0,
        ..shape.clone()
    };
    let bytes = memory
        .prove_bytes
        .saturating_sub(stock_of_one(&shared).prove_bytes);
    memory.prove_bytes = sum(&[memory.prove_bytes, mul(further, bytes)]);
    memory
}

fn stock_of_one(shape: &Shape) -> Estimate {
    let columns = Columns::of(shape);
    let n = columns.rows();
    let e = columns.extended_rows();
    let advice = u64::from(shape.advice_columns);
    let instance = u64::from(shape.instance_columns);
    let lookups = u64::from(shape.lookups);
    let sets = columns
        .permutation
        .div_ceil(columns.degree.saturating_sub(2).max(1));

    // Values, their copy for the lookups and coefficients, then cosets and their copy.
    let columns_rows = sum(&[mul(3, n), mul(2, e)]);
    let parts = [
        mul(advice.saturating_add(instance), columns_rows),
        mul(columns.fixed, n.saturating_add(e)),
        mul(columns.permutation, e),
        mul(sets, sum(&[mul(2, n), e])),
        mul(lookups, sum(&[mul(8, n), mul(3, e)])),
        // Boundary polynomials, then h as evaluations and its transform.
        mul(6, e),
        // Pieces of h, the random polynomials and one MSM's temporaries.
        mul(columns.degree.saturating_add(12), n),
        // Operands that wait. Each thread has them for its part of the rows, and all threads together
        // are at a quarter of these.
        mul(
            u64::from(shape.operands).saturating_sub(OPERANDS_FREE),
            e / 4,
        ),
    ];
    Estimate {
        params_bytes: mul(2, mul(64, n)),
        key_bytes: columns.key_bytes(),
        prove_bytes: sum(&[
            mul(ELEMENT, sum(&parts)),
            expression_bytes(shape),
            PROCESS_BYTES,
        ]),
    }
}

/// Estimates the most memory that a process has which makes the circuit's verifying key and verifies
/// with it: parameters, key and the process itself. The key alone is a few points.
#[must_use]
pub fn verifying_bytes(shape: &Shape) -> u64 {
    let columns = Columns::of(shape);
    let n = columns.rows();
    let parts = [
        mul(VERIFYING_ELEMENTS, mul(shape.fixed_columns.into(), n)),
        // A byte a row while the circuit is laid out, then a column of its own at the most.
        mul(2, mul(shape.selectors.into(), n)),
        mul(VERIFYING_ELEMENTS, mul(columns.permutation, n)),
        // The parameters, and one MSM's temporaries.
        mul(4, n),
        mul(12, n),
    ];
    sum(&[
        mul(ELEMENT, sum(&parts)),
        expression_bytes(shape),
        PROCESS_BYTES,
    ])
}

/// Bytes of all expressions once halo2 has combined the selectors. As many share a column as the degree
/// allows, and each has a factor for each of the others. A constraint has one of them at the most.
fn expression_bytes(shape: &Shape) -> u64 {
    let factors = mul(
        shape.constraints.into(),
        shape.selectors.min(shape.degree).into(),
    );
    let nodes = shape
        .expanded_expressions
        .saturating_add(mul(FACTOR_NODES, factors));
    mul(NODE_BYTES, nodes)
}

// === impl Columns ===

impl Columns {
    /// Every selector counts as a column of its own.
    fn of(shape: &Shape) -> Self {
        Self {
            k: shape.k,
            degree: shape.degree.into(),
            fixed: u64::from(shape.fixed_columns).saturating_add(shape.selectors.into()),
            permutation: shape.permutation_columns.into(),
        }
    }

    /// A proving key: l_0, l_blind, l_last over the extended domain, and each fixed and
    /// permutation column as values, coefficients and coset.
    fn key_bytes(self) -> u64 {
        let each = sum(&[mul(2, self.rows()), self.extended_rows()]);
        let columns = self.fixed.saturating_add(self.permutation);
        mul(
            ELEMENT,
            sum(&[mul(3, self.extended_rows()), mul(columns, each)]),
        )
    }

    fn rows(self) -> u64 {
        1_u64.checked_shl(self.k).unwrap_or(u64::MAX)
    }

    /// The domain for the quotient: the least power of two times n that is at least
    /// n * (degree - 1).
    fn extended_rows(self) -> u64 {
        let factor = self.degree.saturating_sub(1).max(1);
        mul(
            self.rows(),
            factor.checked_next_power_of_two().unwrap_or(u64::MAX),
        )
    }
}

fn mul(a: u64, b: u64) -> u64 {
    a.saturating_mul(b)
}

fn sum(parts: &[u64]) -> u64 {
    parts.iter().fold(0, |sum, part| sum.saturating_add(*part))
}
