//! What keys, proofs and contracts take here: `MAX_DEGREE=129 cargo run -p aureole-kzg --example figures`.
//!
//! The circuit has six advice columns and three gates of degree 6, and fills all its rows.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a program for developers"
)]

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use aureole_ir::{
    Backend, CheckedCircuit, Circuit, Constraint, ConstraintSystem, Expression, Field, Gate,
    Layout, Limits, Query, Selector, SelectorRow, Witness,
};
use aureole_kzg::{Forgeable, Params, ProofFormat, ProvingKeys};

/// Advice columns.
const COLUMNS: u32 = 6;
/// Gates, each on every third row.
const GATES: u32 = 3;
/// Proofs that are verified together.
const BATCH: usize = 64;

fn main() {
    println!(
        "| k | keys | proof | verified | each of {BATCH} | size | for a chain | contract | gas |"
    );
    println!("|---|---|---|---|---|---|---|---|---|");
    for k in [10, 12, 14] {
        let params: Arc<Params<Forgeable>> = Arc::new(Params::make_forgeable(k).unwrap());
        let circuit = Arc::new(circuit(k));
        let witness = witness(&circuit);
        let (keys, proving) = timed(|| {
            let (circuit, params) = (Arc::clone(&circuit), Arc::clone(&params));
            ProvingKeys::new(circuit, params).unwrap()
        });
        let (prove, proof) = timed(|| proving.prove(&witness, ProofFormat::Halo2).unwrap());
        let verifying = proving.verifying();
        let (verify, ()) = timed(|| verifying.verify(&[], &proof, ProofFormat::Halo2).unwrap());
        let proofs = vec![(&[][..], proof.as_slice()); BATCH];
        let (batch, results) = timed(|| verifying.verify_batch(&proofs, ProofFormat::Halo2));
        assert!(results.iter().all(Result::is_ok));
        let contract = verifying.contract().unwrap();
        println!(
            "| {k} | {keys:.2?} | {prove:.2?} | {verify:.1?} | {:.1?} | {} B | {} B | {} B | {} |",
            batch / BATCH as u32,
            proof.len(),
            verifying.proof_bytes(ProofFormat::Evm),
            contract.code_bytes,
            contract.gas
        );
    }
    let params = Params::make_forgeable(15).unwrap();
    let (transform, _) = timed(|| params.downsized(14).unwrap());
    println!("\nreading a .ptau file for k = 14 takes a transform of {transform:.1?}");
}

/// The shortest of three runs, and what the last one gave.
fn timed<T>(mut run: impl FnMut() -> T) -> (Duration, T) {
    let mut once = || {
        let start = Instant::now();
        let result = run();
        (start.elapsed(), result)
    };
    let (first, second, (third, result)) = (once().0, once().0, once());
    (first.min(second).min(third), result)
}

fn circuit(k: u32) -> CheckedCircuit {
    let mut system = ConstraintSystem {
        advice_columns: COLUMNS,
        selectors: vec![Selector::Simple; GATES as usize],
        advice_queries: (0..COLUMNS)
            .map(|column| Query {
                column,
                rotation: 0,
            })
            .collect(),
        expressions: (0..COLUMNS).map(Expression::Advice).collect(),
        ..ConstraintSystem::default()
    };
    for gate in 0..GATES {
        let mut push = |node| {
            system.expressions.push(node);
            system.expressions.len() as u32 - 1
        };
        // The product of five columns is the sixth, from another column on in each gate.
        let column = |index: u32| (gate + index) % COLUMNS;
        let product = (1..5).fold(column(0), |product, index| {
            push(Expression::Product(product, column(index)))
        });
        let negated = push(Expression::Negated(column(5)));
        let difference = push(Expression::Sum(product, negated));
        let selector = push(Expression::Selector(gate));
        let expression = push(Expression::Product(selector, difference));
        system.gates.push(Gate {
            name: "product".to_owned(),
            constraints: vec![Constraint {
                name: String::new(),
                expression,
            }],
        });
    }
    let rows = (1 << k) - (system.blinding_factors() + 1);
    let mut selector_rows: Vec<SelectorRow> = (0..rows)
        .map(|row| SelectorRow {
            selector: row % GATES,
            row,
        })
        .collect();
    selector_rows.sort_unstable();
    let circuit = Circuit {
        backend: Backend::Halo2Kzg {
            compress_selectors: false,
            phases: aureole_ir::Phases::ONE,
        },
        field: Field::Bn254Scalar,
        k,
        constraint_system: system,
        accumulator: None,
        ceremony: None,
        layout: Layout {
            selector_rows,
            ..Layout::default()
        },
        public_inputs: Vec::new(),
    };
    circuit.check(&Limits::default()).unwrap()
}

/// Products of small numbers.
fn witness(circuit: &CheckedCircuit) -> Witness {
    let rows = circuit.shape().rows_usable;
    let mut columns = vec![Vec::new(); COLUMNS as usize];
    for row in 0..rows {
        let factors = [2, 3, 5, 7, 1 + u64::from(row)];
        let product = factors.iter().product::<u64>();
        for (index, value) in (0..).zip(factors.into_iter().chain([product])) {
            let column = (row % GATES + index) % COLUMNS;
            let mut bytes = [0; 32];
            bytes[..8].copy_from_slice(&value.to_le_bytes());
            columns[column as usize].extend(bytes);
        }
    }
    Witness {
        advice_rows: vec![rows; COLUMNS as usize],
        advice_values: columns.concat(),
        ..Witness::default()
    }
}
