//! Checks in milliseconds whether a witness satisfies its circuit, before a proof is made.
//!
//! The result is the same as that of halo2's mock prover, but with a limited list of failures and
//! without values. It checks gates on all rows where they can be enabled, lookups on the usable
//! rows, and copies. The random rows at the end count as *poison*, which only a factor of zero
//! removes. Differential tests compare it with the mock prover.

mod cells;
mod checker;
mod idle;
mod places;
mod probe;
mod program;
mod tables;

use std::collections::BTreeMap;

use aureole_backend::JobWitness;
use aureole_ir::{
    Annotations, CheckedCircuit, Circuit, ColumnKind, ConstraintSystem, Expression, FieldElement,
    Gate, Lookup, NodeIndex, Selector, Witness,
};
use rayon::prelude::*;

pub use self::checker::Checker;
pub use self::idle::check_unused_rows;
pub use self::probe::{Effort, forge, search};
use self::{
    cells::Cells,
    places::QueriedCell,
    program::{Outcome, Program},
    tables::Table,
};
use crate::{
    CellLocation, Error, Failure, Fault, Unsatisfied, Values, expressions,
    limits::{CHECK_ROWS_PER_JOB, FAILURES_MAX},
    values::Field,
};

/// Calls a generic function for the field that a circuit is over.
macro_rules! over_field {
    ($circuit:expr, $function:ident($($argument:expr),*)) => {
        match $circuit.circuit().field {
            aureole_ir::Field::PallasBase => $function::<pasta_curves::Fp>($($argument),*),
            #[cfg(feature = "evm")]
            aureole_ir::Field::Bn254Scalar => $function::<aureole_bn254::Fr>($($argument),*),
            #[cfg(feature = "bls12-381")]
            aureole_ir::Field::Bls12381Scalar => $function::<bls12_381::Scalar>($($argument),*),
            #[allow(unreachable_patterns, reason = "only a build without some feature leaves a field")]
            field => Err($crate::check::malformed(
                "circuit.backend",
                format!("this build does not know the field {}", field.name()),
            )),
        }
    };
}
use over_field;

/// A failure and the cells it reads on its row, from which its region is found.
struct LocatedFailure {
    failure: Failure,
    readings: Vec<QueriedCell>,
}

/// Rows on which one output of a program fails.
#[derive(Clone, Copy, Default)]
struct FailingRows {
    wrong: Rows,
    poisoned: Rows,
}

#[derive(Clone, Copy, Default)]
struct Rows {
    first: Option<u32>,
    count: u32,
}

/// Checks a witness.
///
/// # Errors
/// The first [`FAILURES_MAX`] failures, each for all its rows.
pub fn check<V: AsRef<[u8]>>(
    circuit: &CheckedCircuit,
    witness: &Witness<V>,
) -> Result<(), Unsatisfied> {
    explain(circuit, &Annotations::default(), witness, Values::Hidden)
}

/// Checks the witness of a circuit with challenges during its proof. `drawn` has the challenges that followed the
/// first phase. Later ones get random values: a plugin knows their placeholders, and could fit its witness to those.
///
/// # Errors
/// As [`check`].
pub fn check_drawn<V: AsRef<[u8]>>(
    circuit: &CheckedCircuit,
    witness: &Witness<V>,
    drawn: &[FieldElement],
) -> Result<(), Unsatisfied> {
    check_shape(circuit, &JobWitness::borrowed(witness))?;
    Checker::new(circuit).check(circuit, witness, Some(drawn))
}

/// The failures of an unsatisfied witness with the regions they stand in; empty if it is
/// satisfied. At most [`FAILURES_MAX`].
#[must_use]
pub fn diagnose(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
    witness: &Witness,
) -> Vec<Failure> {
    let explained = explain(circuit, annotations, witness, Values::Hidden);
    explained
        .err()
        .map_or_else(Vec::new, |unsatisfied| unsatisfied.failures)
}

/// Checks a witness and says of each failure in which region it stands and which cells it reads,
/// with what they hold if that was asked for.
///
/// # Errors
/// The first [`FAILURES_MAX`] failures, each for all its rows.
pub fn explain<V: AsRef<[u8]>>(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
    witness: &Witness<V>,
    values: Values,
) -> Result<(), Unsatisfied> {
    let witness = JobWitness::borrowed(witness);
    check_shape(circuit, &witness)?;
    Checker::new(circuit).explain(circuit, &witness, None, (annotations, values))
}

/// Not generic, so it is compiled once, in this crate and with its optimisation.
fn check_shape(circuit: &CheckedCircuit, witness: &JobWitness<'_>) -> Result<(), Unsatisfied> {
    let checked = circuit.check_witness(witness.get());
    checked.map_err(|refusal| malformed(refusal.code, refusal.to_string()))
}

/// Failures with the regions they stand in and the cells they read.
fn described<F: Field>(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
    cells: &Cells<F>,
    found: Vec<LocatedFailure>,
    values: Values,
) -> Unsatisfied {
    let more = found.len().saturating_sub(FAILURES_MAX);
    let described = found.into_iter().take(FAILURES_MAX).map(|found| {
        let LocatedFailure { failure, readings } = found;
        // The two cells of a copy are in different rows, and the failure has the row of the first advice cell.
        let advice = readings
            .iter()
            .find(|it| it.column.kind == ColumnKind::Advice);
        let in_row = match (&failure.fault, advice) {
            (Fault::Copy { .. }, Some(cell)) => std::slice::from_ref(cell),
            _ => &readings,
        };
        let region = places::locate(&annotations.regions, failure.row, in_row);
        let on_a_row = matches!(
            failure.fault,
            Fault::Constraint { .. } | Fault::Lookup { .. }
        );
        Failure {
            outside: on_a_row && region.is_none() && !annotations.regions.is_empty(),
            region,
            cells: places::describe(circuit.circuit(), cells, &readings, values),
            ..failure
        }
    });
    Unsatisfied {
        failures: described.collect(),
        more: more.try_into().unwrap_or(u64::MAX),
    }
}

fn malformed(code: &str, detail: String) -> Unsatisfied {
    let fault = Fault::Malformed {
        code: code.to_owned(),
        detail,
    };
    Unsatisfied {
        failures: vec![Failure::new(fault, 0, 0)],
        more: 0,
    }
}

/// Constraints under one selector share a program, and so their common subexpressions.
fn check_gate<F: Field>(
    system: &ConstraintSystem,
    cells: &Cells<F>,
    gate_index: u32,
    gate: &Gate,
) -> Result<Vec<LocatedFailure>, Error> {
    let mut groups: BTreeMap<Option<u32>, Vec<(u32, NodeIndex)>> = BTreeMap::new();
    for (index, constraint) in (0..).zip(&gate.constraints) {
        let nodes = expressions::reachable(&system.expressions, [constraint.expression]);
        let simple = nodes
            .iter()
            .find_map(|node| match system.expressions.get(*node as usize) {
                Some(Expression::Selector(selector))
                    if system.selectors.get(*selector as usize) == Some(&Selector::Simple) =>
                {
                    Some(*selector)
                }
                _ => None,
            });
        groups
            .entry(simple.or_else(|| leading_selector(&system.expressions, constraint.expression)))
            .or_default()
            .push((index, constraint.expression));
    }

    let mut found = Vec::new();
    for (selector, constraints) in groups {
        let roots = constraints.iter().map(|(_, root)| *root);
        let program = Program::compile(system, roots)?;
        let rows = cells.rows_of(selector);
        let tallies = tally(&program, cells, &rows);
        for ((index, root), tally) in constraints.into_iter().zip(tallies) {
            let name = gate.constraints.get(index as usize).map(|c| c.name.clone());
            let name = name.unwrap_or_default();
            let gate_name = gate.name.clone();
            // As halo2's tool does: a poisoned constraint is reported by itself, besides.
            if let Some(row) = tally.wrong.first {
                let fault = Fault::Constraint {
                    gate: gate_index,
                    gate_name: gate_name.clone(),
                    constraint: index,
                    constraint_name: name.clone(),
                };
                let failure = Failure::new(fault, row, tally.wrong.count);
                found.push((
                    index,
                    LocatedFailure {
                        failure,
                        readings: places::readings(system, [root], cells, row),
                    },
                ));
            }
            if let Some(row) = tally.poisoned.first {
                let fault = Fault::UnusableRow {
                    gate: gate_index,
                    gate_name,
                    constraint: index,
                    constraint_name: name,
                };
                let failure = Failure::new(fault, row, tally.poisoned.count);
                found.push((
                    index,
                    LocatedFailure {
                        failure,
                        readings: places::readings(system, [root], cells, row),
                    },
                ));
            }
        }
    }
    found.sort_by_key(|(index, _)| *index);
    Ok(found.into_iter().map(|(_, found)| found).collect())
}

/// The selector of a constraint `selector * rest`, which holds wherever that selector is off.
fn leading_selector(nodes: &[Expression], root: NodeIndex) -> Option<u32> {
    let Expression::Product(left, _) = nodes.get(root as usize)? else {
        return None;
    };
    match nodes.get(*left as usize)? {
        Expression::Selector(selector) => Some(*selector),
        _ => None,
    }
}

fn tally<F: Field>(program: &Program<F>, cells: &Cells<F>, rows: &[u32]) -> Vec<FailingRows> {
    let outputs = program.outputs();
    rows.par_chunks(CHECK_ROWS_PER_JOB)
        .map(|rows| {
            let mut scratch = program.scratch();
            let mut tallies = vec![FailingRows::default(); outputs];
            for row in rows {
                program.run(cells, *row, &mut scratch);
                for (tally, outcome) in tallies.iter_mut().zip(program.outcomes(&scratch)) {
                    match outcome {
                        Outcome::Value(value) if value == F::ZERO => {}
                        Outcome::Value(_) => tally.wrong.add(*row),
                        Outcome::Poison => tally.poisoned.add(*row),
                    }
                }
            }
            tallies
        })
        .reduce(
            || vec![FailingRows::default(); outputs],
            |left, right| {
                let pairs = left.into_iter().zip(right);
                pairs
                    .map(|(left, right)| FailingRows {
                        wrong: left.wrong.merge(right.wrong),
                        poisoned: left.poisoned.merge(right.poisoned),
                    })
                    .collect()
            },
        )
}

fn check_lookup<F: Field>(
    system: &ConstraintSystem,
    cells: &Cells<F>,
    index: u32,
    lookup: &Lookup,
    table: &Table,
) -> Result<Option<LocatedFailure>, Error> {
    let program = Program::compile(system, lookup.inputs.iter().copied())?;
    let rows = cells.usable_rows();
    let failing = rows
        .par_chunks(CHECK_ROWS_PER_JOB)
        .map(|rows| {
            let mut scratch = program.scratch();
            let mut tuple = Vec::new();
            let mut failing = Rows::default();
            for row in rows {
                program.run(cells, *row, &mut scratch);
                tuple.clear();
                tuple.extend(
                    program
                        .outcomes(&scratch)
                        .filter_map(|outcome| match outcome {
                            Outcome::Value(value) => Some(value.to_repr()),
                            Outcome::Poison => None,
                        }),
                );
                // A poisoned input leaves a shorter tuple, which no table holds.
                if !table.contains(&tuple) {
                    failing.add(*row);
                }
            }
            failing
        })
        .reduce(Rows::default, Rows::merge);
    Ok(failing.first.map(|row| {
        let fault = Fault::Lookup { lookup: index };
        let failure = Failure::new(fault, row, failing.count);
        LocatedFailure {
            failure,
            readings: places::readings(system, lookup.inputs.iter().copied(), cells, row),
        }
    }))
}

fn check_copies<F: Field>(circuit: &Circuit, cells: &Cells<F>) -> Vec<LocatedFailure> {
    let permutation = &circuit.constraint_system.permutation;
    let copies = circuit
        .layout
        .copies
        .par_iter()
        .with_min_len(CHECK_ROWS_PER_JOB);
    let broken = copies.filter_map(|copy| {
        let column = |index: u32| permutation.get(index as usize).copied();
        let (left, right) = (column(copy.left_column)?, column(copy.right_column)?);
        (cells.at(left, copy.left_row) != cells.at(right, copy.right_row))
            .then_some((copy, left, right))
    });
    let failures = broken.map(|(copy, left, right)| {
        let place = |column, row| {
            CellLocation::new(column, row, places::public_input(circuit, column, row))
        };
        // The author looks for the advice cell, not for a constant or a public input.
        let is_advice = [left, right].map(|it| it.kind == ColumnKind::Advice);
        let row = if left.kind == ColumnKind::Instance || is_advice == [false, true] {
            copy.right_row
        } else {
            copy.left_row
        };
        let fault = Fault::Copy {
            left: place(left, copy.left_row),
            right: place(right, copy.right_row),
        };
        let failure = Failure::new(fault, row, 1);
        let readings = vec![
            QueriedCell::new(left, copy.left_row),
            QueriedCell::new(right, copy.right_row),
        ];
        LocatedFailure { failure, readings }
    });
    failures.collect()
}

// === impl Rows ===

impl Rows {
    fn add(&mut self, row: u32) {
        self.first = Some(self.first.map_or(row, |first| first.min(row)));
        self.count = self.count.saturating_add(1);
    }

    fn merge(self, other: Self) -> Self {
        let first = match (self.first, other.first) {
            (Some(left), Some(right)) => Some(left.min(right)),
            (left, right) => left.or(right),
        };
        Self {
            first,
            count: self.count.saturating_add(other.count),
        }
    }
}
