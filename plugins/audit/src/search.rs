//! Runs the lints, the rules and the probe on one witness, and groups their suspects into findings.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use aureole_ir::{
    Annotations, CheckedCircuit, Column, ColumnKind, Expression, FieldElement, Witness,
};

use crate::cells::{Cell, Cells, Field, advice_cells, public_cells};
use crate::effort::{Effort, Stop};
use crate::equations::{Equations, Role};
use crate::probe::{Counts, Probe};
use crate::program::nodes;
use crate::report::{Finding, FoundCell, Report, Rule, without_numbers};
use crate::rules::{Rules, Suspect};

/// The most places that a finding lists. The others are only counted.
const PLACES_MAX: usize = 32;

/// The most constraints that a finding names. A cell that a dozen read is seldom forgotten by all.
const READERS_MAX: usize = 12;

/// A search for missing constraints around one valid witness.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Search<'a> {
    /// The circuit.
    pub circuit: &'a CheckedCircuit,
    /// Its regions.
    pub annotations: &'a Annotations,
    /// The witness. If the circuit has challenges, it has both phases, for the challenges' placeholders.
    pub witness: &'a Witness,
    /// The numbers that the witness was computed from. Each may be in one free cell.
    pub input: &'a [FieldElement],
    /// Whether findings have their cells' values, which are private.
    pub reveal: bool,
    /// Whether the probe runs after the rules. It takes several times as long as they do.
    pub probe: bool,
}

/// The witness does not satisfy the circuit, so there is nothing to search.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the witness does not satisfy the circuit: {0}")]
pub struct SearchError(String);

// === impl Search ===

impl<'a> Search<'a> {
    /// A search with the probe, which knows no input and shows no value.
    #[must_use]
    pub fn new(
        circuit: &'a CheckedCircuit,
        annotations: &'a Annotations,
        witness: &'a Witness,
    ) -> Self {
        Self {
            circuit,
            annotations,
            witness,
            input: &[],
            reveal: false,
            probe: true,
        }
    }

    /// Searches until the effort's time is over. `F` is the circuit's field.
    ///
    /// # Errors
    /// If the witness does not satisfy the circuit.
    pub fn run<F: Field>(&self, effort: &Effort) -> Result<Report, SearchError> {
        let mut report = Report::of_lints(self.circuit.lints());
        report.counts = self.nothing_seen();
        let Some(equations) = self.equations::<F>(effort)? else {
            return Ok(report);
        };
        let Ok(mut rules) = Rules::run(self, &equations, effort) else {
            return Ok(report);
        };
        let (counts, changes) = match self.probe {
            true => self.prober(&equations).run(effort),
            false => Default::default(),
        };
        let mut suspects = std::mem::take(&mut rules.suspects);
        suspects.sort_by_key(|it| (it.rule, it.class));
        let classes = &equations.cells.classes;
        for (class, partner, change) in changes {
            let rule = match partner {
                _ if rules.excuses(class) || partner.is_some_and(|it| rules.excuses(it)) => {
                    continue;
                }
                Some(_) => Rule::Together,
                None if equations.readers(class).is_empty() => Rule::Unread,
                None => Rule::Free,
            };
            let other = partner.map(|it| classes[it].cell);
            suspects.push(Suspect {
                rule,
                class,
                other,
                gate: None,
                change: Some(change),
            });
        }
        report
            .findings
            .splice(..0, self.grouped(&equations, &suspects));
        for run in rules
            .free
            .chunk_by(|a, b| classes[*a].region == classes[*b].region)
        {
            *report
                .free_cells
                .entry(self.gadget(classes[run[0]].region))
                .or_default() += run.len() as u64;
        }
        (report.counts, report.finished) = (counts, counts.unseen == 0);
        Ok(report)
    }

    fn nothing_seen(&self) -> Counts {
        let shape = self.circuit.shape();
        Counts {
            unseen: u64::from(shape.advice_columns) * u64::from(shape.rows_usable),
            ..Counts::default()
        }
    }

    fn prober<'b, F>(&self, equations: &'b Equations<F>) -> Probe<'b, F> {
        Probe {
            equations,
            phases: self.circuit.circuit().phases(),
            has_regions: !self.annotations.regions.is_empty(),
        }
    }

    /// The equations, unless the time is over first.
    pub(crate) fn equations<F: Field>(
        &self,
        effort: &Effort,
    ) -> Result<Option<Equations<F>>, SearchError> {
        let (circuit, rows) = (self.circuit.circuit(), self.circuit.shape().rows_usable);
        self.circuit
            .check_witness(self.witness)
            .map_err(|refusal| SearchError(refusal.to_string()))?;
        let cells = self.cells(effort);
        let system = &circuit.constraint_system;
        Err(SearchError(
            match cells.and_then(|cells| Equations::new(system, cells, rows, effort)) {
                Err(Stop::Unfinished) => return Ok(None),
                Err(Stop::Missing(what)) => format!("{what} is missing"),
                Ok(Equations {
                    broken: Some((row, role)),
                    ..
                }) => format!("{} fails on row {row}", role.describe(system)),
                Ok(equations) if equations.cells.copies_hold => return Ok(Some(equations)),
                Ok(_) => "two copies of a cell differ".to_owned(),
            },
        ))
    }

    pub(crate) fn cells<F: Field>(&self, effort: &Effort) -> Result<Cells<F>, Stop> {
        let circuit = self.circuit.circuit();
        let public = public_cells(circuit).map(|(cell, _)| (cell, None));
        let mut order = self.order(0).chain(public).chain(self.order(1));
        Cells::new(circuit, self.witness, &mut order, effort)
    }

    /// The advice cells of a phase, in the order in which the author probably computed them: region after region, and
    /// in a region row after row. If no gate reads two columns, a region is filled column after column.
    fn order(&self, phase: u8) -> impl Iterator<Item = (Cell, Option<u32>)> {
        let (circuit, usable) = (self.circuit.circuit(), self.circuit.shape().rows_usable);
        let (system, phases) = (&circuit.constraint_system, circuit.phases());
        let column_of = |node: u32| match system.expressions[node as usize] {
            Expression::Advice(query) => Some(system.advice_queries[query as usize].column),
            _ => None,
        };
        let gates = system
            .gates
            .iter()
            .flat_map(|it| &it.constraints)
            .map(|it| std::slice::from_ref(&it.expression));
        let is_vertical = gates
            .chain(system.lookups.iter().map(|it| &*it.inputs))
            .all(|roots| {
                BTreeSet::from_iter(
                    roots
                        .iter()
                        .flat_map(|it| nodes(system, *it))
                        .filter_map(column_of),
                )
                .len()
                    <= 1
            });
        let is_due = move |it: &Column| {
            it.kind == ColumnKind::Advice
                && it.index < system.advice_columns
                && phases.of_column(it.index as usize) == phase
        };
        let regions = (0..)
            .zip(&self.annotations.regions)
            .map(move |(index, it)| {
                (
                    Some(index),
                    it.columns.clone(),
                    it.first_row..it.first_row.saturating_add(it.rows).min(usable),
                )
            });
        let whole = (
            None,
            advice_cells(0..system.advice_columns, 1)
                .map(|it| it.0)
                .collect(),
            0..usable,
        );
        regions
            .chain([whole])
            .flat_map(move |(region, mut columns, rows)| {
                columns.retain(is_due);
                let (width, height) = (columns.len(), rows.len());
                (0..width * height).map(move |at| {
                    let (column, row) = if is_vertical {
                        (at / height, at % height)
                    } else {
                        (at % width, at / width)
                    };
                    ((columns[column], rows.start + row as u32), region)
                })
            })
    }

    /// What all uses of a gadget share: its region's name, without namespaces and numbers.
    pub(crate) fn gadget(&self, region: Option<u32>) -> String {
        let name = region.and_then(|it| {
            self.annotations.regions[it as usize]
                .name
                .rsplit('/')
                .next()
        });
        without_numbers(name.unwrap_or_default())
    }

    fn grouped<F: Field>(&self, equations: &Equations<F>, suspects: &[Suspect]) -> Vec<Finding> {
        let system = &self.circuit.circuit().constraint_system;
        let (mut findings, mut positions) = (Vec::<Finding>::new(), HashMap::new());
        for suspect in suspects {
            let class = &equations.cells.classes[suspect.class];
            // The gates that read only copies of the cell belong to the gadget's users.
            let own = equations.readers(suspect.class).iter().find(|it| {
                let mut queries = equations.program(**it).queries();
                queries.any(|(column, by)| {
                    (column, equations.cells.rotate(equations.all[**it].row, by)) == class.cell
                })
            });
            let gate = match suspect
                .gate
                .map(|it| it.0)
                .or(own.map(|it| equations.role(*it)))
            {
                Some(Role::Constraint(gate, _)) => without_numbers(&system.gates[gate].name),
                _ => String::new(),
            };
            let place = || {
                Vec::from_iter(
                    [class.cell]
                        .into_iter()
                        .chain(suspect.other)
                        .map(|it| self.describe(&equations.cells, it)),
                )
            };
            let position = positions.entry((suspect.rule, self.gadget(class.region), gate));
            let position = *position.or_insert_with_key(|(rule, region, gate)| {
                let mut finding = rule.finding(&place());
                if let Some((role, row)) = suspect.gate {
                    finding.title += &format!(": {} on row {row}", role.describe(system));
                }
                let (region, gate, readers) = (
                    region.clone(),
                    gate.clone(),
                    self.readers(equations, suspect.class),
                );
                findings.push(Finding {
                    region,
                    gate,
                    readers,
                    change: suspect.change,
                    ..finding
                });
                findings.len() - 1
            });
            let finding = &mut findings[position];
            finding.count += 1;
            finding
                .places
                .extend((finding.places.len() < PLACES_MAX).then(place));
        }
        findings
    }

    fn readers<F: Field>(&self, equations: &Equations<F>, class: usize) -> Vec<String> {
        let roles = BTreeSet::from_iter(
            equations
                .readers(class)
                .iter()
                .map(|it| equations.role(*it)),
        );
        let system = &self.circuit.circuit().constraint_system;
        roles
            .iter()
            .take(READERS_MAX)
            .map(|it| it.describe(system))
            .collect()
    }

    /// Describes a fixed cell, or the earliest cell of a class.
    fn describe<F: Field>(&self, cells: &Cells<F>, cell: Cell) -> FoundCell {
        self.describe_value(cells, cell, cells.at(cell))
    }

    pub(crate) fn describe_value<F: Field>(
        &self,
        cells: &Cells<F>,
        cell: Cell,
        value: F,
    ) -> FoundCell {
        let region = cells.classes[cells.class_of(cell)]
            .region
            .map(|it| &self.annotations.regions[it as usize]);
        let mut public = public_cells(self.circuit.circuit());
        let digits = || {
            String::from_iter(
                value
                    .to_repr()
                    .iter()
                    .rev()
                    .map(|byte| format!("{byte:02x}")),
            )
        };
        FoundCell {
            source: None,
            kind: ["advice", "fixed", "instance"][cell.0.kind as usize],
            column: cell.0.index,
            row: cell.1,
            region: region.map(|it| it.name.clone()),
            offset: region.map(|it| cell.1 - it.first_row),
            name: public.find(|it| it.0 == cell).map(|it| it.1.to_owned()),
            value: self
                .reveal
                .then(|| format!("0x{:0>1}", digits().trim_start_matches('0'))),
        }
    }
}

// The witness and the input are private.
impl fmt::Debug for Search<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Search").finish_non_exhaustive()
    }
}
