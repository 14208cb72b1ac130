//! Records the author's names for advice cells. It runs on a circuit without a witness, so a name
//! never contains witness data.

use std::collections::BTreeMap;

use ff::Field;
use halo2_proofs::{
    circuit::Value,
    plonk::{Advice, Assigned, Circuit, Column, ConstraintSystem, Error, FloorPlanner},
};

use super::assignment::{Listening, Recorder};
use super::{CircuitField, Handles, RecordError, configure, debug};

/// The names of a cell's last assignment, whose value the cell keeps.
#[derive(Clone, Default)]
pub(crate) struct Name {
    pub(crate) cell: String,
    /// Whether there was an earlier assignment.
    pub(crate) is_repeated: bool,
    region: String,
}

struct Naming<'a> {
    handles: &'a Handles,
    /// The wanted cells, by column and row.
    cells: BTreeMap<(usize, usize), Option<Name>>,
    namespaces: Vec<String>,
    region: String,
}

/// The name for each pair of column and row; nothing for a cell that the circuit does not assign.
pub(crate) fn advice_names<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    cells: &[(u32, u32)],
) -> Result<Vec<Option<Name>>, RecordError> {
    let mut cs = ConstraintSystem::default();
    let config = configure(circuit, &mut cs);
    let handles = Handles::new(&debug::parse_without_gates(&cs)?);
    let cells = cells
        .iter()
        .map(|&(column, row)| (column as usize, row as usize));
    let mut recorder = Naming {
        handles: &handles,
        cells: BTreeMap::new(),
        namespaces: Vec::new(),
        region: String::new(),
    };
    // `collect` would add the code of a sort to every plugin.
    recorder
        .cells
        .extend(cells.clone().map(|cell| (cell, None)));
    let constants = handles.constants();
    C::FloorPlanner::synthesize(&mut Listening(&mut recorder), circuit, config, constants)
        .map_err(RecordError::Synthesis)?;
    Ok(cells
        .map(|cell| recorder.cells.get(&cell)?.clone())
        .collect())
}

/// What the author calls an advice cell, with its region; nothing if the circuit has no such cell.
pub(crate) fn advice_name<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    column: u32,
    row: u64,
) -> Option<String> {
    let cells = [(column, u32::try_from(row).ok()?)];
    let Name { cell, region, .. } = advice_names(circuit, &cells).ok()?.pop()??;
    Some(match &*cell {
        "" => format!("in region `{region}`"),
        _ => format!("`{cell}` of region `{region}`"),
    })
}

// === impl Naming ===

impl<F: Field> Recorder<F> for Naming<'_> {
    fn enter_region(&mut self, name: impl FnOnce() -> String) {
        let mut path = self.namespaces.clone();
        path.push(name());
        self.region = path.join("/");
    }

    fn push_namespace(&mut self, name: impl FnOnce() -> String) {
        self.namespaces.push(name());
    }

    fn pop_namespace(&mut self) {
        self.namespaces.pop();
    }

    fn advice_name(&mut self, column: Column<Advice>, row: usize, name: impl FnOnce() -> String) {
        if let Ok(column) = self.handles.advice(column)
            && let Some(wanted) = self.cells.get_mut(&(column, row))
        {
            *wanted = Some(Name {
                cell: name(),
                is_repeated: wanted.is_some(),
                region: self.region.clone(),
            });
        }
    }

    fn advice(
        &mut self,
        _: Column<Advice>,
        _: usize,
        _: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        Ok(())
    }
}
