//! Finds public inputs that are unconstrained, or that expose a cell which no gate computes.

use std::collections::BTreeSet;

use super::{Lint, Nodes, expressions::Computed};
use crate::{CheckedCircuit, Circuit, ColumnKind, SelectorRow};

/// The most copies and constraints that are examined for one public input. 65,536 is sixteen for
/// each cell of the longest input, and all 64 inputs together take under a second. An input that
/// needs more gets no lint.
const STEPS_MAX: usize = 1 << 16;

/// A cell under equality constraints: position in the permutation, and row.
type Cell = (u32, u32);

/// What a public input's cell is equal to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Bound {
    /// To no cell of the circuit's own.
    Nothing,
    /// To advice cells that no gate computes.
    Free,
    /// To a constant, to something computed, or to too many cells to tell.
    Computed,
}

pub(super) fn lints(checked: &CheckedCircuit, nodes: &Nodes) -> Vec<Lint> {
    let circuit = checked.circuit();
    let cs = &circuit.constraint_system;
    let queried = nodes.instance_columns(cs);
    let copies = Copies::of(circuit);
    let mut computed = nodes.computed(cs);
    computed.sort_by_key(|way| way.query.column);
    let mut first_rows = vec![0_u32; cs.instance_columns as usize];
    let mut lints = Vec::new();
    for input in &circuit.public_inputs {
        let Some(next) = first_rows.get_mut(input.column as usize) else {
            continue;
        };
        let rows = *next..next.saturating_add(input.rows);
        *next = rows.end;
        // What a gate reads is bound there, and may be computed there.
        if queried.contains(&input.column) {
            continue;
        }
        let position = cs
            .permutation
            .iter()
            .position(|column| column.kind == ColumnKind::Instance && column.index == input.column);
        let mut steps = STEPS_MAX;
        let bounds: Vec<Bound> = rows
            .map(|row| {
                position.map_or(Bound::Nothing, |position| {
                    let cell = (u32::try_from(position).unwrap_or(u32::MAX), row);
                    copies.bound(cell, checked, &computed, &mut steps)
                })
            })
            .collect();
        let item = || format!("public input `{}`", input.name);
        if bounds.contains(&Bound::Nothing) {
            lints.push(Lint::new(
                "lint.public_input_unbound",
                item(),
                "no gate reads it and no cell is copied to it: a proof says nothing about it",
            ));
        } else if bounds.contains(&Bound::Free) {
            lints.push(Lint::new(
                "lint.public_input_free",
                item(),
                "it repeats a cell that no gate computes from others, so every verifier sees \
                 this input value unchanged: make sure that it is not a secret",
            ));
        }
    }
    lints
}

/// All copies, in both directions, sorted.
struct Copies(Vec<(Cell, Cell)>);

// === impl Copies ===

impl Copies {
    fn of(circuit: &Circuit) -> Self {
        let mut pairs: Vec<(Cell, Cell)> = circuit
            .layout
            .copies
            .iter()
            .flat_map(|copy| {
                let left = (copy.left_column, copy.left_row);
                let right = (copy.right_column, copy.right_row);
                [(left, right), (right, left)]
            })
            .collect();
        pairs.sort_unstable();
        Self(pairs)
    }

    /// What a cell is equal to; computed, once there are no steps left to find out.
    fn bound(
        &self,
        cell: Cell,
        checked: &CheckedCircuit,
        computed: &[Computed],
        steps: &mut usize,
    ) -> Bound {
        let circuit = checked.circuit();
        let rows = checked.shape().rows;
        let mut bound = Bound::Nothing;
        let (mut seen, mut open) = (BTreeSet::from([cell]), vec![cell]);
        while let Some(cell) = open.pop() {
            let (position, row) = cell;
            let column = circuit.constraint_system.permutation.get(position as usize);
            match column.map(|column| (column.kind, column.index)) {
                Some((ColumnKind::Fixed, _)) => return Bound::Computed,
                Some((ColumnKind::Advice, column)) => {
                    for way in having(computed, |way| way.query.column, column) {
                        if !spend(steps, 1 + way.selectors.len()) || is_on(circuit, way, row, rows)
                        {
                            return Bound::Computed;
                        }
                    }
                    bound = Bound::Free;
                }
                _ => {}
            }
            let equal = having(&self.0, |(left, _)| *left, cell);
            if !spend(steps, equal.len()) {
                return Bound::Computed;
            }
            let equal = equal.iter().map(|(_, right)| *right);
            open.extend(equal.filter(|right| seen.insert(*right)));
        }
        bound
    }
}

/// Takes steps from those that are left; false if there are not so many.
fn spend(left: &mut usize, steps: usize) -> bool {
    let rest = left.checked_sub(steps);
    *left = rest.unwrap_or(0);
    rest.is_some()
}

/// The items of a list that have a key by which it is sorted.
fn having<T, K: Copy + Ord>(list: &[T], key_of: impl Fn(&T) -> K, key: K) -> &[T] {
    let from = list.partition_point(|item| key_of(item) < key);
    let to = list.partition_point(|item| key_of(item) <= key);
    list.get(from..to).unwrap_or_default()
}

/// Whether a constraint determines its query's cell in this row of the column.
fn is_on(circuit: &Circuit, way: &Computed, row: u32, rows: u32) -> bool {
    if way.selectors.is_empty() {
        return true;
    }
    let at = i64::from(row) - i64::from(way.query.rotation);
    let Ok(row) = u32::try_from(at.rem_euclid(i64::from(rows.max(1)))) else {
        return false;
    };
    way.selectors.iter().any(|selector| {
        let active = SelectorRow {
            selector: *selector,
            row,
        };
        circuit.layout.selector_rows.binary_search(&active).is_ok()
    })
}
