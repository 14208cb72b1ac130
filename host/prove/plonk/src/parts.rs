//! Cuts a large circuit's constraints into parts that are evaluated one after another.
//!
//! A column's values on a coset are in memory only from the first part that reads them to the last. Constraints
//! mostly read advice columns that are close to each other, so a part has those whose last advice column is in
//! one range. Any cut gives the same quotient.

use aureole_ir::{CheckedCircuit, Column, ColumnKind, Expression, Lookup, NodeIndex, Shape};

use crate::cost::Columns;

/// Cells that a part should read. Smaller circuits stay whole, because parts cannot share subexpressions.
const CELLS: u64 = 1 << 18;

/// Columns that a part should read at least. At this size, the transform of each column is split across threads.
const COLUMNS_MIN: u64 = 4;

/// Says which part a constraint belongs to.
pub(crate) struct Parts {
    /// Advice columns in each range.
    width: u32,
    /// By expression, the last advice column that it reads.
    last_columns: Vec<u32>,
}

impl Parts {
    pub(crate) fn new(circuit: &CheckedCircuit) -> Self {
        let system = &circuit.circuit().constraint_system;
        let mut last_columns: Vec<u32> = Vec::with_capacity(system.expressions.len());
        for expression in &system.expressions {
            let of = |operand: NodeIndex| last_columns[operand as usize];
            last_columns.push(match *expression {
                Expression::Advice(query) => system.advice_queries[query as usize].column,
                Expression::Negated(a) | Expression::Scaled(a, _) => of(a),
                Expression::Sum(a, b) | Expression::Product(a, b) => of(a).max(of(b)),
                _ => 0,
            });
        }
        Self {
            width: Self::width(circuit.shape()),
            last_columns,
        }
    }

    /// How many a circuit has at most.
    pub(crate) fn count(shape: &Shape) -> u64 {
        shape
            .advice_columns
            .div_ceil(Self::width(shape))
            .max(1)
            .into()
    }

    fn width(shape: &Shape) -> u32 {
        let columns = Columns::of(shape);
        let parts =
            (columns.of_key + columns.of_witness).div_ceil((CELLS >> shape.k).max(COLUMNS_MIN));
        shape.advice_columns.div_ceil(parts as u32).max(1)
    }

    pub(crate) fn of_expression(&self, node: NodeIndex) -> usize {
        (self.last_columns[node as usize] / self.width) as usize
    }

    pub(crate) fn of_lookup(&self, lookup: &Lookup) -> usize {
        let roots = lookup.inputs.iter().chain(&lookup.computed_table);
        roots
            .map(|root| self.of_expression(*root))
            .max()
            .unwrap_or(0)
    }

    pub(crate) fn of_columns(&self, columns: &[Column]) -> usize {
        let advice = columns
            .iter()
            .filter(|column| column.kind == ColumnKind::Advice);
        (advice.map(|column| column.index).max().unwrap_or(0) / self.width) as usize
    }
}
