//! Lints: warnings about a valid circuit that probably has a mistake.
//!
//! A lint is a heuristic. It looks only at the circuit and does no field arithmetic. It refuses
//! nothing, and a circuit without lints may still be unsound: `aureole plugin fuzz` also looks at a
//! witness.

#[cfg(feature = "serde")]
use serde::Serialize;

use crate::{CheckedCircuit, ColumnKind};

mod expressions;
mod public_inputs;

use expressions::Nodes;

/// Lints of one circuit. 32: a screenful; who has so many has made one mistake many times.
const LINTS_MAX: usize = 32;

/// Gates that one lint names: they fit one line.
const NAMED_MAX: usize = 8;

/// Something odd.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(Serialize))]
pub struct Lint {
    /// Stable: `lint.no_gates`, `lint.gate_always_zero`, `lint.gate_never_on`, `lint.lookup_never_on`,
    /// `lint.table_empty`, `lint.table_only_advice`, `lint.column_unconstrained`, `lint.public_input_unbound` or `lint.public_input_free`.
    pub code: &'static str,
    /// What it is about, such as `` gate 2 `sum` ``.
    pub item: String,
    /// What is odd about it, and what it may mean.
    pub detail: String,
}

// === impl CheckedCircuit ===

impl CheckedCircuit {
    /// Everything odd, gates first; 32 at most.
    ///
    /// Takes time in proportion to the description's size.
    #[must_use]
    pub fn lints(&self) -> Vec<Lint> {
        let nodes = Nodes::of(self.circuit());
        let mut lints = gates(self, &nodes);
        lints.extend(lookups(self, &nodes));
        lints.extend(columns(self, &nodes));
        lints.extend(public_inputs::lints(self, &nodes));
        lints.truncate(LINTS_MAX);
        lints
    }
}

// === impl Lint ===

impl Lint {
    fn new(code: &'static str, item: String, detail: impl Into<String>) -> Self {
        Self {
            code,
            item,
            detail: detail.into(),
        }
    }
}

fn gates(checked: &CheckedCircuit, nodes: &Nodes) -> Vec<Lint> {
    let cs = &checked.circuit().constraint_system;
    if cs.gates.is_empty() {
        return vec![Lint::new(
            "lint.no_gates",
            "the circuit".to_owned(),
            "it has no gate: lookups and copies are all that a witness must satisfy",
        )];
    }
    let mut never_on = Vec::new();
    let mut lints = Vec::new();
    for (index, gate) in cs.gates.iter().enumerate() {
        let all = |holds: fn(&Nodes, u32) -> bool| {
            let mut constraints = gate.constraints.iter();
            constraints.all(|constraint| holds(nodes, constraint.expression))
        };
        let name = format!("gate {index} `{}`", gate.name);
        if all(Nodes::is_zero) {
            let detail = "every witness satisfies it";
            lints.push(Lint::new("lint.gate_always_zero", name, detail));
        } else if all(Nodes::is_off) {
            never_on.push(name);
        }
    }
    // Keccak circuits have a thousand empty gates, which must not crowd out the other lints.
    let more = lints.len().saturating_sub(NAMED_MAX);
    lints.truncate(NAMED_MAX);
    if let Some(last) = lints.last_mut().filter(|_| more > 0) {
        last.item.push_str(&format!(" and {more} more"));
    }
    // One for all: a gadget crate brings gates that a circuit has no use for.
    if !never_on.is_empty() {
        let meaning = match never_on.len() == cs.gates.len() {
            true => "and the circuit has no other gate: enable its selector",
            false => "which is normal for a gadget's gate that this circuit does not use",
        };
        let more = never_on.len().saturating_sub(NAMED_MAX);
        never_on.truncate(NAMED_MAX);
        let mut item = never_on.join(", ");
        if more > 0 {
            item.push_str(&format!(" and {more} more"));
        }
        lints.push(Lint::new(
            "lint.gate_never_on",
            item,
            format!(
                "selectors, or the fixed columns that it is multiplied by, are zero in every row: it \
                 constrains nothing, {meaning}"
            ),
        ));
    }
    lints
}

fn lookups(checked: &CheckedCircuit, nodes: &Nodes) -> Vec<Lint> {
    let lookups = checked.circuit().constraint_system.lookups.iter();
    let lints = lookups.enumerate().filter_map(|(index, lookup)| {
        let item = format!("lookup {index}");
        if nodes.is_switched_off(&lookup.inputs) {
            let detail = "its selectors, or the fixed columns that it is multiplied by, are zero in every row: it \
                          checks no cell";
            return Some(Lint::new("lint.lookup_never_on", item, detail));
        }
        if !lookup.table.is_empty() && !lookup.table.iter().any(|it| nodes.filled.contains(it)) {
            let detail = "its table has only zeros, so no other value passes: fill it with `assign_table`";
            return Some(Lint::new("lint.table_empty", item, detail));
        }
        let detail = "its table has only advice columns, so a prover can add entries in their unused rows: add a \
                      selector or a fixed column that marks the table's rows to both sides";
        (nodes.is_only_advice(&lookup.computed_table)).then(|| Lint::new("lint.table_only_advice", item, detail))
    });
    lints.take(NAMED_MAX).collect()
}

fn columns(checked: &CheckedCircuit, nodes: &Nodes) -> Vec<Lint> {
    let circuit = checked.circuit();
    let cs = &circuit.constraint_system;
    let mut used = nodes.advice_columns(cs);
    for copy in &circuit.layout.copies {
        for position in [copy.left_column, copy.right_column] {
            if let Some(column) = cs.permutation.get(position as usize)
                && column.kind == ColumnKind::Advice
            {
                used.insert(column.index);
            }
        }
    }
    let unused = (0..cs.advice_columns).filter(|column| !used.contains(column));
    unused
        .map(|column| {
            Lint::new(
                "lint.column_unconstrained",
                format!("advice column {column}"),
                "no gate, lookup or copy reads it: its cells can hold anything",
            )
        })
        .collect()
}
