//! The circuit that tests a GPU: squares of the numbers in a table, the last of which is public.

use std::error::Error;
use std::sync::Arc;

use aureole_backend::{Backend as _, Card, JobWitness, ProofJob, circuit_limits};
use aureole_ir::{
    Backend, Circuit, Column, ColumnKind, Constraint, ConstraintSystem, Copy, Expression, Field,
    FieldElement, FixedCell, Gate, Layout, Lookup, Phases, PublicInput, Query, Witness,
};
use aureole_kzg::{Halo2Kzg, UnsafeSetup};

/// The smallest size with every kind of pass of a transform.
const K: u32 = 8;

/// The rows that have a square.
const ROWS: u32 = 200;

/// Proves twice, because a key's second proof uses its tables.
pub(super) fn prove(card: Arc<dyn Card>) -> Result<(), Box<dyn Error>> {
    let circuit = circuit().check(&circuit_limits(K))?;
    let squares = (0..ROWS).map(|row| row * row);
    let witness = Witness {
        advice_rows: vec![ROWS; 2],
        advice_values: Vec::from_iter((0..ROWS).chain(squares).flat_map(|it| element(it).0)),
        denominators: Vec::new(),
        public_inputs: element((ROWS - 1).pow(2)).0.into(),
    };
    let mut backend = Halo2Kzg::new(UnsafeSetup::default(), u64::MAX);
    backend.use_card(card);
    for _ in 0..2 {
        let proof =
            backend.create_proof(&circuit, ProofJob::new([JobWitness::borrowed(&witness)]))?;
        if !backend.is_on_card(&circuit) {
            return Err("it could not finish the proof of a known circuit".into());
        }
        let verdicts = backend.verify_batch(&circuit, &[(&witness.public_inputs, &proof.bytes)])?;
        if !matches!(&verdicts[..], [verdict] if verdict.is_valid()) {
            return Err("its proof of a known circuit is invalid".into());
        }
    }
    Ok(())
}

fn element(number: u32) -> FieldElement {
    FieldElement::from_limbs([number.into(), 0, 0, 0])
}

fn circuit() -> Circuit {
    let queries = |columns| {
        Vec::from_iter((0..columns).map(|column| Query {
            column,
            rotation: 0,
        }))
    };
    let constraint_system = ConstraintSystem {
        fixed_columns: 2,
        advice_columns: 2,
        instance_columns: 1,
        advice_queries: queries(2),
        instance_queries: queries(1),
        fixed_queries: queries(2),
        // The first fixed column switches the gate on, and the second is the table.
        expressions: vec![
            Expression::Advice(0),
            Expression::Advice(1),
            Expression::Fixed(0),
            Expression::Product(0, 0),
            Expression::Negated(1),
            Expression::Sum(3, 4),
            Expression::Product(2, 5),
        ],
        gates: vec![Gate {
            name: "square".to_owned(),
            constraints: vec![Constraint {
                name: "square".to_owned(),
                expression: 6,
            }],
        }],
        lookups: vec![Lookup {
            inputs: vec![0],
            table: vec![1],
            computed_table: Vec::new(),
        }],
        permutation: [(ColumnKind::Advice, 1), (ColumnKind::Instance, 0)]
            .map(|(kind, index)| Column { kind, index })
            .into(),
        ..ConstraintSystem::default()
    };
    let cell = |column, row, value| FixedCell {
        column,
        row,
        value: element(value),
    };
    let (switches, table) = (
        (0..ROWS).map(|row| cell(0, row, 1)),
        (1..ROWS).map(|row| cell(1, row, row)),
    );
    Circuit {
        backend: Backend::Halo2Kzg {
            compress_selectors: false,
            phases: Phases::ONE,
        },
        field: Field::Bn254Scalar,
        k: K,
        constraint_system,
        layout: Layout {
            fixed_cells: switches.chain(table).collect(),
            copies: vec![Copy {
                left_column: 0,
                left_row: ROWS - 1,
                right_column: 1,
                right_row: 0,
            }],
            ..Layout::default()
        },
        public_inputs: vec![PublicInput::new("square", 0, 1)],
        accumulator: None,
        ceremony: None,
    }
}
