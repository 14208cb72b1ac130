//! Counts the directions in which witness and public inputs can be moved without breaking a
//! constraint.
//!
//! Around a good witness the constraints are linear: their derivatives with respect to every
//! cell form a matrix over the field. Cells joined by copies count as one unknown; cells equal to a
//! fixed cell do not count. Unknowns minus the matrix's rank is the number of independent
//! directions, and the author can predict it: one for every field element that an honest prover
//! chooses freely, and zero for computed values or values from a small set (bits, range-checked
//! words, rows of a table). More directions than predicted indicate a soundness hole.
//!
//! Public inputs move too. Holding them constant could hide a hole: a value witnessed twice may be
//! fixed twice by two public results, each from its own copy.

use aureole_ir::{Circuit, Column, Field, Witness};
use aureole_sdk::bn254::Fr;
use pasta_curves::Fp;

use crate::cells::{Cells, advice_cells, public_cells};
use crate::echelon::Echelon;
use crate::effort::{Effort, Stop};
use crate::equations::{Equations, Role};

/// What [`freedom`] found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Freedom {
    /// Independent directions that break nothing.
    pub directions: usize,
    /// Classes of advice and instance cells that a constraint or a copy mentions.
    pub unknowns: usize,
    /// One cell for each direction; moving it can be made good by moving others.
    pub free_cells: Vec<Unknown>,
}

/// Why there is nothing to count.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FreedomError {
    /// The parts do not belong together: an index points nowhere.
    #[error("the circuit or its witness is malformed: {what}")]
    Malformed {
        /// What was looked for.
        what: &'static str,
    },
    /// The witness is no good: a constraint is not zero there.
    #[error("gate {gate:?} constraint {constraint:?} does not hold on row {row}")]
    Unsatisfied {
        /// The gate's name.
        gate: String,
        /// The constraint's name.
        constraint: String,
        /// The row.
        row: u32,
    },
}

/// Counts the directions in which all advice and instance cells can be moved together without
/// breaking a gate, a lookup or a copy, to first order.
///
/// # Errors
///
/// [`FreedomError`] if the witness does not fit the circuit or does not satisfy its gates.
pub fn freedom(circuit: &Circuit, witness: &Witness) -> Result<Freedom, FreedomError> {
    match circuit.field {
        Field::PallasBase => freedom_over::<Fp>(circuit, witness),
        Field::Bn254Scalar => freedom_over::<Fr>(circuit, witness),
        _ => Err(malformed(Stop::Missing("a known field"))),
    }
}

/// [`freedom`] for a circuit over a field that the SDK lacks. `F` must be that field.
///
/// # Errors
///
/// As [`freedom`].
#[doc(hidden)]
pub fn freedom_over<F: ff::PrimeField<Repr = [u8; 32]>>(
    circuit: &Circuit,
    witness: &Witness,
) -> Result<Freedom, FreedomError> {
    let (system, layout, effort) = (
        &circuit.constraint_system,
        &circuit.layout,
        Effort::unbounded(),
    );
    let advice = advice_cells(0..system.advice_columns, 1 << circuit.k);
    let mut order = Vec::from_iter(advice.chain(public_cells(circuit).map(|it| it.0)));
    order.sort_by_key(|&(column, row)| Unknown { row, column });
    let cells = Cells::<F>::new(
        circuit,
        witness,
        &mut order.into_iter().map(|it| (it, None)),
        &effort,
    );
    // The last rows hold blinding values; no selector is on there, and no cell is assigned.
    let used = layout
        .selector_rows
        .iter()
        .map(|it| it.row)
        .chain(layout.fixed_cells.iter().map(|it| it.row));
    let rows = used
        .max()
        .unwrap_or(0)
        .saturating_add(1)
        .min(1 << circuit.k);
    let equations = cells
        .and_then(|cells| Equations::new(system, cells, rows, &effort))
        .map_err(malformed)?;
    if let Some((row, Role::Constraint(gate, constraint))) = equations.broken {
        let gate = &system.gates[gate];
        let constraint = gate.constraints[constraint].name.clone();
        return Err(FreedomError::Unsatisfied {
            gate: gate.name.clone(),
            constraint,
            row,
        });
    }
    let classes = &equations.cells.classes;
    let mut is_mentioned = Vec::from_iter(classes.iter().map(|it| it.is_copied));
    let mut echelon = Echelon::new(classes.len());
    for (_, sum) in equations.linear(rows) {
        sum.iter().for_each(|term| is_mentioned[term.0] = true);
        echelon.insert(&sum, &effort).map_err(malformed)?;
    }
    let unknowns = (1..classes.len()).filter(|it| is_mentioned[*it]);
    let free = unknowns
        .clone()
        .filter(|it| echelon.is_free(*it))
        .map(|it| classes[it].cell);
    let free_cells = Vec::from_iter(free.map(|(column, row)| Unknown { row, column }));
    Ok(Freedom {
        directions: free_cells.len(),
        unknowns: unknowns.count(),
        free_cells,
    })
}

/// An advice or instance cell that stands for all those it is copied to; ordered from the first
/// row down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unknown {
    /// The row.
    pub row: u32,
    /// The column.
    pub column: Column,
}

fn malformed(stop: Stop) -> FreedomError {
    match stop {
        Stop::Missing(what) => FreedomError::Malformed { what },
        Stop::Unfinished => unreachable!("the count has no time limit"),
    }
}
