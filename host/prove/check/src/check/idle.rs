//! Finds constraints that fail for every input: gates and lookups that are enabled on rows without
//! a region.
//!
//! Such rows contain only fixed values and zeros. So a lookup needs a zero in its table, and a gate
//! must be zero.

use aureole_ir::{Annotations, CheckedCircuit, Witness};

use super::{Cells, check_gate, check_lookup, described, malformed, over_field, tables};
use crate::{Error, Unsatisfied, Values, values::Field};

/// Looks for gates and lookups that no witness satisfies, on the rows that no region uses.
///
/// # Errors
/// The failures: no input of this circuit can be proved.
pub fn check_unused_rows(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
) -> Result<(), Unsatisfied> {
    // Without regions nothing is known of the rows.
    if annotations.regions.is_empty() {
        return Ok(());
    }
    over_field!(circuit, check_unused_rows_over(circuit, annotations))
}

fn check_unused_rows_over<F: Field>(
    circuit: &CheckedCircuit,
    annotations: &Annotations,
) -> Result<(), Unsatisfied> {
    let found = nothing::<F>(circuit)
        .map(|cells| cells.on_rows(unused(circuit, annotations)))
        .and_then(|cells| {
            let system = &circuit.circuit().constraint_system;
            let mut found = Vec::new();
            for (index, gate) in (0..).zip(&system.gates) {
                found.extend(check_gate(system, &cells, index, gate)?);
            }
            for (index, lookup) in (0..).zip(&system.lookups) {
                if tables::is_fixed(system, lookup) {
                    let table = tables::Table::new(system, &cells, lookup)?;
                    found.extend(check_lookup(system, &cells, index, lookup, &table)?);
                }
            }
            Ok((cells, found))
        });
    match found {
        Ok((_, found)) if found.is_empty() => Ok(()),
        Ok((cells, found)) => Err(described(
            circuit,
            annotations,
            &cells,
            found,
            Values::Hidden,
        )),
        Err(error) => Err(malformed(error.code(), error.to_string())),
    }
}

/// The circuit with zeros for a witness.
fn nothing<F: Field>(circuit: &CheckedCircuit) -> Result<Cells<F>, Error> {
    let shape = circuit.shape();
    let public: u32 = shape.instance_lengths.iter().sum();
    let witness = Witness {
        advice_rows: vec![0; shape.advice_columns as usize],
        advice_values: Vec::new(),
        denominators: Vec::new(),
        public_inputs: vec![0; 32 * public as usize],
    };
    Cells::new(circuit, &witness)
}

/// The rows from which no gate or lookup reads a row that an input may change.
fn unused(circuit: &CheckedCircuit, annotations: &Annotations) -> Vec<bool> {
    let shape = circuit.shape();
    let all = i64::from(shape.rows);
    let reach = i64::from(circuit.circuit().constraint_system.rotation_max());
    let public = shape.instance_lengths.iter().map(|rows| (0, *rows));
    let selected = &circuit.circuit().layout.selector_rows;
    let regions = annotations.regions.iter();
    let used = public
        .chain(selected.iter().map(|selected| (selected.row, 1)))
        .chain(regions.map(|region| (region.first_row, region.rows)))
        .filter(|(_, rows)| *rows > 0);

    // How many ranges begin at a row, less those that end before it.
    let mut changes = vec![0_i64; shape.rows as usize + 1];
    let mut mark = |from: i64, to: i64| {
        for (row, change) in [(from, 1), (to, -1)] {
            let row = usize::try_from(row).unwrap_or(0);
            changes
                .get_mut(row)
                .into_iter()
                .for_each(|it| *it += change);
        }
    };
    for (first, rows) in used {
        let length = (i64::from(rows) + 2 * reach).min(all);
        // Rotations wrap around.
        let from = (i64::from(first) - reach).rem_euclid(all);
        mark(from, (from + length).min(all));
        mark(0, (from + length - all).max(0));
    }
    let mut ranges = 0;
    let rows = changes.iter().take(shape.rows as usize);
    rows.map(|change| {
        ranges += change;
        ranges == 0
    })
    .collect()
}
