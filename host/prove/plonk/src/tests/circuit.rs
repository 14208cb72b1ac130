//! A circuit of degree nine whose gates are long and of a low degree, with selectors that share a column, a lookup and
//! copies.

use aureole_ir::{
    Backend, CheckedCircuit, Circuit, Column as Place, ColumnKind, Constraint, ConstraintSystem,
    Copy, Expression, FieldElement, Fill, FixedCell, Gate, Layout, Limits, Lookup, NodeIndex,
    Query, Selector, SelectorRow,
};
use aureole_kernels::{Arithmetic, Column, Field};

use super::F;

pub(super) const K: u32 = 6;

/// The rows that have a gate, and the entries of the table.
const ROWS: u32 = 48;

/// Gate g is on in the rows that leave this remainder. The last one's selector has a column of its own.
const GATES: u32 = 4;

/// Products in a gate.
const PRODUCTS: u64 = 24;

pub(super) struct Sample {
    pub(super) circuit: CheckedCircuit,
}

fn element(value: u64) -> FieldElement {
    FieldElement::from_limbs([value, 0, 0, 0])
}

fn push(system: &mut ConstraintSystem, expression: Expression) -> NodeIndex {
    let known = system.expressions.iter().position(|it| *it == expression);
    known.unwrap_or_else(|| {
        system.expressions.push(expression);
        system.expressions.len() - 1
    }) as NodeIndex
}

/// With the columns a, b and c, the gate's own constants i, and the table's column t: `c = t + sum_i (a + i) (b' + i)`,
/// where b' is in the next row. In odd gates each product has the further factor a.
fn gate(system: &mut ConstraintSystem, gate: u32) -> Gate {
    let [a, next_b, c] = [0, 3, 2].map(|query| push(system, Expression::Advice(query)));
    let mut sum = push(system, Expression::Fixed(0));
    for constant in constants(gate) {
        let constant = push(system, Expression::Constant(element(constant)));
        let [left, right] = [a, next_b].map(|cell| push(system, Expression::Sum(cell, constant)));
        let mut product = push(system, Expression::Product(left, right));
        if gate % 2 == 1 {
            product = push(system, Expression::Product(product, a));
        }
        sum = push(system, Expression::Sum(sum, product));
    }
    let negated = push(system, Expression::Negated(c));
    let body = push(system, Expression::Sum(sum, negated));
    let selector = push(system, Expression::Selector(gate));
    let expression = push(system, Expression::Product(selector, body));
    let name = format!("gate {gate}");
    Gate {
        name: name.clone(),
        constraints: vec![Constraint { name, expression }],
    }
}

fn constants(gate: u32) -> impl Iterator<Item = u64> {
    (1..=PRODUCTS).map(move |index| index + PRODUCTS * u64::from(gate))
}

impl Sample {
    pub(super) fn new() -> Self {
        let query = |(column, rotation)| Query { column, rotation };
        let advice = |index| Place {
            kind: ColumnKind::Advice,
            index,
        };
        let mut system = ConstraintSystem {
            fixed_columns: 1,
            advice_columns: 3,
            selectors: [vec![Selector::Simple; 3], vec![Selector::Complex]].concat(),
            advice_queries: [(0, 0), (1, 0), (2, 0), (1, 1)].map(query).into(),
            fixed_queries: vec![query((0, 0))],
            permutation: (0..3).map(advice).collect(),
            minimum_degree: Some(9),
            ..ConstraintSystem::default()
        };
        system.gates = (0..GATES).map(|index| gate(&mut system, index)).collect();
        system.lookups = vec![Lookup {
            inputs: vec![push(&mut system, Expression::Advice(0))],
            table: vec![0],
            computed_table: Vec::new(),
        }];
        let entry = |row: u32| FixedCell {
            column: 0,
            row,
            value: element(row.into()),
        };
        let rows_of = |selector| {
            let rows = (selector..ROWS).step_by(GATES as usize);
            rows.map(move |row| SelectorRow { selector, row })
        };
        let layout = Layout {
            fixed_fills: vec![Fill {
                column: 0,
                from_row: ROWS,
                value: element(0),
            }],
            fixed_cells: (0..ROWS).map(entry).collect(),
            selector_rows: (0..GATES).flat_map(rows_of).collect(),
            copies: vec![Copy {
                left_column: 0,
                left_row: 5,
                right_column: 1,
                right_row: 0,
            }],
        };
        let circuit = Circuit {
            backend: Backend::Halo2Ipa,
            field: aureole_ir::Field::PallasBase,
            k: K,
            constraint_system: system,
            layout,
            public_inputs: Vec::new(),
            accumulator: None,
            ceremony: None,
        };
        Self {
            circuit: circuit.check(&Limits::default()).unwrap(),
        }
    }

    /// The columns of a witness that satisfies it.
    pub(super) fn advice(&self, arithmetic: Arithmetic, seed: u64) -> Vec<Column<F>> {
        let rows = 0..u64::from(ROWS);
        let a = Vec::from_iter(rows.clone().map(|row| F::from((row * row + seed) % 40)));
        let mut b = vec![a[5]];
        b.extend(rows.map(|row| F::from(row + seed + 2).power(99)));
        let c = (0..ROWS).map(|row| {
            let (a, next_b) = (a[row as usize], b[row as usize + 1]);
            let factor = if row % 2 == 1 { a } else { F::ONE };
            constants(row % GATES)
                .map(F::from)
                .fold(F::from(u64::from(row)), |sum, constant| {
                    sum + (a + constant) * (next_b + constant) * factor
                })
        });
        let (c, rows) = (c.collect(), self.circuit.shape().rows as usize);
        let column = |values: Vec<F>| Column::from_elements(arithmetic, rows, &values);
        [a, b, c].map(column).into()
    }
}
