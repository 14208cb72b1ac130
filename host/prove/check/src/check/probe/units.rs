//! Evaluates single constraints and lookups, and knows which of them read a cell.

use std::collections::HashMap;

use aureole_ir::{Circuit, ColumnKind, Expression, Selector};

use super::classes::Spot;
use crate::{
    Error,
    check::{
        cells::Cells,
        program::{self, Outcome, Program},
        tables::{self, Table, Tuple},
    },
    expressions,
    limits::FINDING_READERS_MAX,
    values::Field,
};

/// A constraint or lookup on a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct UnitRow {
    unit: usize,
    row: u32,
}

/// All constraints and lookups of a circuit.
pub(super) struct Units<F> {
    units: Vec<Unit<F>>,
    /// For each advice column, the units that query it and at which rotation.
    readers: Vec<Vec<(usize, i32)>>,
}

struct Unit<F> {
    program: Program<F>,
    /// The advice it reads.
    queries: Vec<(u32, i32)>,
    /// The only rows on which it can be on.
    simple: Option<u32>,
    kind: UnitKind,
}

enum UnitKind {
    Constraint {
        gate: usize,
        constraint: usize,
    },
    Lookup {
        index: usize,
        table: Table,
    },
    /// The other side of a lookup whose table depends on the witness.
    Table {
        index: usize,
        needed: HashMap<u32, Tuple>,
    },
}

// === impl Units ===

impl<F: Field> Units<F> {
    pub(super) fn new(circuit: &Circuit, cells: &Cells<F>) -> Result<Self, Error> {
        let system = &circuit.constraint_system;
        let mut units = Vec::new();
        let advice = |roots: &[u32]| {
            let readings = program::readings(system, roots.iter().copied()).into_iter();
            let advice = readings.filter(|(column, _)| column.kind == ColumnKind::Advice);
            advice
                .map(|(column, rotation)| (column.index, rotation))
                .collect::<Vec<_>>()
        };
        for (gate, of) in system.gates.iter().enumerate() {
            for (constraint, polynomial) in of.constraints.iter().enumerate() {
                let root = [polynomial.expression];
                let nodes = expressions::reachable(&system.expressions, root);
                let simple = nodes.into_iter().find_map(|node| {
                    match system.expressions.get(node as usize) {
                        Some(Expression::Selector(selector)) => {
                            let kind = system.selectors.get(*selector as usize);
                            (kind == Some(&Selector::Simple)).then_some(*selector)
                        }
                        _ => None,
                    }
                });
                units.push(Unit {
                    program: Program::compile(system, root)?,
                    queries: advice(&root),
                    simple,
                    kind: UnitKind::Constraint { gate, constraint },
                });
            }
        }
        for (index, lookup) in system.lookups.iter().enumerate() {
            let inputs = Program::compile(system, lookup.inputs.iter().copied())?;
            if !tables::is_fixed(system, lookup) {
                let program = Program::compile(system, lookup.computed_table.iter().copied())?;
                let needed = tables::needed(&inputs, &program, cells);
                units.push(Unit {
                    program,
                    queries: advice(&lookup.computed_table),
                    simple: None,
                    kind: UnitKind::Table { index, needed },
                });
            }
            units.push(Unit {
                program: inputs,
                queries: advice(&lookup.inputs),
                simple: None,
                kind: UnitKind::Lookup {
                    index,
                    table: Table::new(system, cells, lookup)?,
                },
            });
        }
        let mut readers = vec![Vec::new(); system.advice_columns as usize];
        for (index, unit) in units.iter().enumerate() {
            for (column, rotation) in &unit.queries {
                if let Some(readers) = readers.get_mut(*column as usize) {
                    readers.push((index, *rotation));
                }
            }
        }
        Ok(Self { units, readers })
    }

    /// The constraints and lookups that depend on any of some cells, whatever the others hold.
    pub(super) fn unit_rows(&self, spots: &[Spot], noise: &mut Cells<F>) -> Vec<UnitRow> {
        let mut unit_rows = Vec::new();
        for spot in spots {
            for (index, rotation) in self.readers.get(spot.column as usize).into_iter().flatten() {
                let row = noise.rotate(spot.row, rotation.saturating_neg());
                let Some(unit) = self.units.get(*index) else {
                    continue;
                };
                let unit_row = UnitRow { unit: *index, row };
                if !unit.can_be_on(noise, row) || unit_rows.contains(&unit_row) {
                    continue;
                }
                noise.poison(Some((spot.column, spot.row)));
                let mut scratch = unit.program.scratch();
                unit.program.run(noise, row, &mut scratch);
                let seen = unit
                    .program
                    .outcomes(&scratch)
                    .any(|o| matches!(o, Outcome::Poison));
                noise.poison(None);
                if seen {
                    unit_rows.push(unit_row);
                }
            }
        }
        unit_rows
    }

    /// The first that does not hold.
    pub(super) fn broken(&self, unit_rows: &[UnitRow], cells: &Cells<F>) -> Option<UnitRow> {
        unit_rows
            .iter()
            .copied()
            .find(|unit_row| !self.holds(*unit_row, cells))
    }

    fn holds(&self, unit_row: UnitRow, cells: &Cells<F>) -> bool {
        let Some(unit) = self.units.get(unit_row.unit) else {
            return true;
        };
        let tuple = || tables::tuple(&unit.program, cells, unit_row.row);
        match &unit.kind {
            UnitKind::Constraint { .. } => {
                let mut scratch = unit.program.scratch();
                unit.program.run(cells, unit_row.row, &mut scratch);
                let mut outcomes = unit.program.outcomes(&scratch);
                outcomes.all(|outcome| matches!(outcome, Outcome::Value(value) if value == F::ZERO))
            }
            UnitKind::Lookup { table, .. } => tuple().is_some_and(|input| table.contains(&input)),
            UnitKind::Table { needed, .. } => needed
                .get(&unit_row.row)
                .is_none_or(|entry| tuple().as_ref() == Some(entry)),
        }
    }

    /// The advice cells that a constraint or lookup reads, usable ones only.
    pub(super) fn reads(&self, unit_row: UnitRow, cells: &Cells<F>) -> Vec<Spot> {
        let queries = self
            .units
            .get(unit_row.unit)
            .map_or(&[][..], |unit| &unit.queries);
        let spots = queries.iter().map(|(column, rotation)| Spot {
            row: cells.rotate(unit_row.row, *rotation),
            column: *column,
        });
        let mut spots: Vec<Spot> = spots.filter(|spot| spot.row < cells.usable()).collect();
        spots.sort_unstable();
        spots.dedup();
        spots
    }

    /// The value of some cells that makes a broken constraint hold, if it depends on them
    /// linearly. A broken lookup has no such value.
    pub(super) fn solve(
        &self,
        unit_row: UnitRow,
        spots: &[Spot],
        value: F,
        cells: &mut Cells<F>,
    ) -> Option<F> {
        let unit = self.units.get(unit_row.unit)?;
        if !matches!(unit.kind, UnitKind::Constraint { .. }) {
            return None;
        }
        let mut at = |value: F| {
            cells.put(spots, value);
            let mut scratch = unit.program.scratch();
            unit.program.run(cells, unit_row.row, &mut scratch);
            match unit.program.outcomes(&scratch).next() {
                Some(Outcome::Value(value)) => Some(value),
                _ => None,
            }
        };
        let (first, second) = (at(value)?, at(value + F::ONE)?);
        let third = at(value + F::from(2))?;
        cells.put(spots, value);
        let slope = second - first;
        if third - second != slope {
            return None;
        }
        let inverse: Option<F> = slope.invert().into();
        Some(value - first * inverse?)
    }

    /// Names of constraints and lookups, each once.
    pub(super) fn names(&self, circuit: &Circuit, unit_rows: &[UnitRow]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        let units = unit_rows
            .iter()
            .filter_map(|unit_row| self.units.get(unit_row.unit));
        for name in units.map(|unit| unit.name(circuit)) {
            if !names.contains(&name) && names.len() < FINDING_READERS_MAX {
                names.push(name);
            }
        }
        names
    }
}

// === impl Unit ===

impl<F: Field> Unit<F> {
    fn can_be_on(&self, cells: &Cells<F>, row: u32) -> bool {
        match (&self.kind, self.simple) {
            (UnitKind::Lookup { .. } | UnitKind::Table { .. }, _) => row < cells.usable(),
            (_, Some(selector)) => cells.selector(selector, row) == F::ONE,
            (_, None) => true,
        }
    }

    fn name(&self, circuit: &Circuit) -> String {
        match &self.kind {
            UnitKind::Lookup { index, .. } => format!("lookup {index}"),
            UnitKind::Table { index, .. } => format!("the table of lookup {index}"),
            UnitKind::Constraint { gate, constraint } => {
                let of = circuit.constraint_system.gates.get(*gate);
                let gate_name = of.map_or("", |gate| &gate.name);
                let name = of
                    .and_then(|gate| gate.constraints.get(*constraint))
                    .map_or("", |constraint| &constraint.name);
                if name.is_empty() {
                    format!("gate {gate} '{gate_name}' constraint {constraint}")
                } else {
                    format!("gate {gate} '{gate_name}' constraint {constraint} '{name}'")
                }
            }
        }
    }
}
