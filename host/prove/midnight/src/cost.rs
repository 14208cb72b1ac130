//! Estimates memory and time from a circuit's shape. The circuit's check keeps all products far below 2^64.

use aureole_backend::{Cost, Estimate, ProverKind, key_cells};
use aureole_ir::Shape;
use aureole_plonk::Footprint;

/// What a process has resident besides what its circuit decides: code, stacks, the allocator's own.
const PROCESS_BYTES: u64 = 34 << 20;

/// Bytes of an affine point, and of the projective one that Midnight's prover keeps.
const POINT: u64 = 96;
const STOCK_POINT: u64 = 144;

/// Bytes of an expression's node in a verifying key.
const NODE_BYTES: u64 = 64;

/// Commitments that the footprint lacks: the opening's two, and at most one trash argument.
const MORE_COMMITMENTS: u64 = 3;

/// Work is counted in Pasta's arithmetic. Coordinates of 381 bits take about so many times as long.
const WIDE_SLOWER: u64 = 2;

/// Midnight's prover takes about so many times as long as ours.
const STOCK_SLOWER: u64 = 3;

pub(crate) fn cost(shape: &Shape, witnesses: u32, prover: ProverKind) -> Cost {
    let (footprint, rows) = (Footprint::of(shape, witnesses), u64::from(shape.rows));
    // The parameters' file is in memory while it is parsed.
    let passing = PROCESS_BYTES + circuit_bytes(shape) + 4 * POINT * rows;
    let (memory, slower) = match prover {
        ProverKind::Aureole => (
            Estimate {
                params_bytes: 2 * POINT * rows,
                key_bytes: footprint.key_bytes,
                prove_bytes: footprint.proof_bytes
                    + Footprint::plan_bytes(shape, witnesses)
                    + passing,
            },
            1,
        ),
        // It keeps each column as values, as coefficients and on four cosets.
        ProverKind::Stock => (
            Estimate {
                params_bytes: 2 * STOCK_POINT * rows,
                key_bytes: 6 * 32 * key_cells(shape),
                prove_bytes: 2 * footprint.proof_bytes + passing,
            },
            STOCK_SLOWER,
        ),
    };
    Cost {
        memory,
        // A verifier without a stored key makes the proving key for its commitments.
        verifying_bytes: memory.params_bytes + 2 * memory.key_bytes + passing,
        work: slower
            * WIDE_SLOWER
            * (footprint.proof_work + MORE_COMMITMENTS * Footprint::commitment_work(shape.k)),
    }
}

/// Bytes that a verifying key keeps: its gates, and its points with the prepared pairing.
pub(crate) fn verifying_key_bytes(shape: &Shape) -> u64 {
    NODE_BYTES * shape.expanded_expressions + (64 << 10)
}

/// Peak memory of a process that reads a stored key and verifies with it.
pub(crate) fn importing_bytes(shape: &Shape) -> u64 {
    PROCESS_BYTES + circuit_bytes(shape) + verifying_key_bytes(shape)
}

fn circuit_bytes(shape: &Shape) -> u64 {
    40 * u64::from(shape.fixed_cells)
        + 8 * u64::from(shape.selector_rows)
        + 16 * u64::from(shape.copies)
}
