//! Drops one constraint from a circuit, and asks whether the search reports that.

use std::collections::{BTreeSet, HashMap, HashSet};

use anyhow::Context as _;
use aureole_audit::{Report, Search};
use aureole_ir::{Annotations, CheckedCircuit, Circuit, Column, Expression, FieldElement, Witness};

use super::{checked, search};

/// A circuit with an honest witness.
pub struct Subject {
    pub circuit: CheckedCircuit,
    pub regions: Annotations,
    pub witness: Witness,
    pub input: Vec<FieldElement>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    Copy,
    Selector,
    Polynomial,
    Lookup,
}

/// What the search says of one mutant.
pub struct Verdict {
    pub kind: Kind,
    /// It has a finding that the unchanged circuit lacks, or one with more places.
    pub is_reported: bool,
    pub has_more_free_cells: bool,
    /// Whether such a finding names a region of the dropped constraint, if the circuit has many regions.
    pub is_located: Option<bool>,
}

impl Subject {
    pub fn search<'a>(&'a self, circuit: &'a CheckedCircuit) -> Search<'a> {
        let mut search = Search::new(circuit, &self.regions, &self.witness);
        search.input = &self.input;
        search
    }

    pub fn report(&self) -> anyhow::Result<Report> {
        search(&self.search(&self.circuit)).context("the witness does not satisfy its circuit")
    }

    /// Draws so many constraints of a kind. It leaves out copies that others imply, and mutants that refuse the honest
    /// witness, which any test finds.
    pub fn mutants(
        &self,
        before: &Report,
        kind: Kind,
        draws: usize,
        mut seed: u64,
    ) -> anyhow::Result<Vec<Verdict>> {
        let (whole, mut verdicts) = (self.circuit.circuit(), Vec::new());
        let mut pool = Vec::from_iter(
            0..match kind {
                Kind::Copy => whole.layout.copies.len(),
                Kind::Selector => whole.layout.selector_rows.len(),
                Kind::Polynomial => polynomials(whole).len(),
                Kind::Lookup => whole.constraint_system.lookups.len(),
            },
        );
        for _ in 0..draws.min(pool.len()) {
            seed = seed
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            let mut mutant = whole.clone();
            let Some(cells) = drop_one(
                &mut mutant,
                kind,
                pool.swap_remove((seed >> 33) as usize % pool.len()),
            ) else {
                continue;
            };
            let Some(report) = search(&self.search(&checked(mutant)?)) else {
                continue;
            };
            let new = report.findings.iter().filter(|it| {
                !before
                    .findings
                    .iter()
                    .any(|old| old.key() == it.key() && old.count >= it.count)
            });
            let named = new.clone().flat_map(|it| it.places.iter().flatten());
            let named = BTreeSet::from_iter(
                named.filter_map(|it| Some((it.region.as_ref()?, it.row - it.offset?))),
            );
            let mut named = self
                .regions
                .regions
                .iter()
                .filter(|it| named.contains(&(&it.name, it.first_row)));
            let is_located = named.any(|it| {
                cells.iter().any(|(column, row)| {
                    it.columns.contains(column)
                        && (it.first_row..it.first_row + it.rows).contains(row)
                })
            });
            let is_reported = new.count() > 0;
            verdicts.push(Verdict {
                kind,
                is_reported,
                has_more_free_cells: report
                    .free_cells
                    .iter()
                    .any(|(region, count)| Some(count) > before.free_cells.get(region)),
                is_located: (is_reported && self.regions.regions.len() > 3).then_some(is_located),
            });
        }
        Ok(verdicts)
    }
}

/// Drops a constraint and returns its cells, unless other copies imply it.
fn drop_one(circuit: &mut Circuit, kind: Kind, index: usize) -> Option<Vec<(Column, u32)>> {
    let (roots, only_row) = match kind {
        Kind::Copy => {
            let ends = |it: &aureole_ir::Copy| {
                [
                    (it.left_column, it.left_row),
                    (it.right_column, it.right_row),
                ]
            };
            let dropped = ends(&circuit.layout.copies.remove(index));
            let cells = dropped
                .map(|(column, row)| (circuit.constraint_system.permutation[column as usize], row));
            return (!is_implied(dropped, circuit.layout.copies.iter().map(ends)))
                .then(|| cells.into());
        }
        Kind::Selector => {
            let (on, system) = (
                circuit.layout.selector_rows.remove(index),
                &circuit.constraint_system,
            );
            let gates = system
                .gates
                .iter()
                .flat_map(|it| &it.constraints)
                .map(|it| it.expression);
            let roots = gates.chain(system.lookups.iter().flat_map(|it| it.inputs.clone()));
            (
                roots
                    .filter(|it| leaves(circuit, &[*it]).0.contains(&on.selector))
                    .collect(),
                Some(on.row),
            )
        }
        Kind::Polynomial => {
            let (gate, constraint) = polynomials(circuit)[index];
            let gates = &mut circuit.constraint_system.gates;
            let root = gates[gate].constraints.remove(constraint).expression;
            gates.retain(|it| !it.constraints.is_empty());
            (vec![root], None)
        }
        Kind::Lookup => (circuit.constraint_system.lookups.remove(index).inputs, None),
    };
    let (selectors, columns) = leaves(circuit, &roots);
    let rows = match only_row {
        Some(row) => vec![row],
        None if selectors.is_empty() => (0..1 << circuit.k).collect(),
        None => circuit
            .layout
            .selector_rows
            .iter()
            .filter(|it| selectors.contains(&it.selector))
            .map(|it| it.row)
            .collect(),
    };
    Some(
        rows.into_iter()
            .flat_map(|row| columns.iter().map(move |it| (*it, row)))
            .collect(),
    )
}

fn is_implied([from, to]: [(u32, u32); 2], copies: impl Iterator<Item = [(u32, u32); 2]>) -> bool {
    let mut neighbours = HashMap::<_, Vec<_>>::new();
    for [left, right] in copies {
        neighbours.entry(left).or_default().push(right);
        neighbours.entry(right).or_default().push(left);
    }
    let mut pending = vec![from];
    while let Some(cell) = pending.pop_if(|it| *it != to) {
        pending.extend(neighbours.remove(&cell).unwrap_or_default());
    }
    !pending.is_empty()
}

/// The constraints whose selectors are on somewhere, each as its gate and its index there.
fn polynomials(circuit: &Circuit) -> Vec<(usize, usize)> {
    let used = BTreeSet::from_iter(circuit.layout.selector_rows.iter().map(|it| it.selector));
    let gates = &circuit.constraint_system.gates;
    let all = (0..gates.len())
        .flat_map(|gate| (0..gates[gate].constraints.len()).map(move |at| (gate, at)));
    all.filter(|&(gate, at)| {
        leaves(circuit, &[gates[gate].constraints[at].expression])
            .0
            .is_subset(&used)
    })
    .collect()
}

/// The selectors and the advice columns that some expressions read.
fn leaves(circuit: &Circuit, roots: &[u32]) -> (BTreeSet<u32>, BTreeSet<Column>) {
    let (system, kind) = (&circuit.constraint_system, aureole_ir::ColumnKind::Advice);
    let (mut pending, mut seen) = (roots.to_vec(), HashSet::new());
    let (mut selectors, mut columns) = (BTreeSet::new(), BTreeSet::new());
    while let Some(node) = pending.pop() {
        match system.expressions[node as usize] {
            _ if !seen.insert(node) => {}
            Expression::Selector(it) => selectors.extend([it]),
            Expression::Advice(it) => columns.extend([Column {
                kind,
                index: system.advice_queries[it as usize].column,
            }]),
            Expression::Negated(a) | Expression::Scaled(a, _) => pending.push(a),
            Expression::Sum(a, b) | Expression::Product(a, b) => pending.extend([a, b]),
            _ => {}
        }
    }
    (selectors, columns)
}
