//! Circuits drawn from a seed, with all that `kzg-bls12-381` takes.
//!
//! The one gate is `guard * (expression - balance)` for each of several expressions. A balance is an advice column
//! that nothing else reads, so the gate can be made to hold whatever the other cells are.

use std::sync::Arc;

use aureole_ir::{
    Backend, CheckedCircuit, Circuit, Column, ColumnKind, Constraint, ConstraintSystem, Copy,
    Expression, Field, FieldElement, FixedCell, Gate, Layout, Limits, PublicInput, Query, Witness,
};
use halo2_axiom::halo2curves::ff::{Field as _, FromUniformBytes as _};
use midnight_curves_03::Fq;

use crate::bls12_381::element;

/// The rows on which the gate holds. It also reads the one after.
const ROWS: u32 = 12;

/// Numbers that follow from a seed.
struct Dice(u64, u64);

pub(crate) struct Random {
    pub(crate) circuit: Arc<CheckedCircuit>,
    /// For each balance, its column and the expression that it equals.
    balances: Vec<(usize, u32)>,
}

fn bytes(value: Fq) -> FieldElement {
    FieldElement(value.to_bytes_le())
}

impl Dice {
    fn element(&mut self) -> Fq {
        self.1 += 1;
        Fq::from_uniform_bytes(
            blake2b_simd::blake2b(&[self.0, self.1].map(u64::to_le_bytes).concat()).as_array(),
        )
    }

    fn below(&mut self, end: u32) -> u32 {
        u32::from_le_bytes(self.element().to_bytes_le().as_chunks().0[0]) % end
    }

    /// Each column on this row, and some also or only on the next.
    fn queries(&mut self, columns: u32, copied: u32) -> Vec<Query> {
        let rotations = |column| {
            let rotations: &[i32] = [&[0][..], &[0, 1], &[1, 0], &[1]]
                [self.below(if column < copied { 3 } else { 4 }) as usize];
            rotations
                .iter()
                .map(move |&rotation| Query { column, rotation })
        };
        (0..columns).flat_map(rotations).collect()
    }

    /// Adds a tree of at most this degree over the first `leaves` nodes.
    fn tree(&mut self, nodes: &mut Vec<Expression>, leaves: u32, degree: u32, height: u32) -> u32 {
        let kind = if height == 0 { 0 } else { self.below(6) };
        let left_degree = if kind >= 4 && degree > 1 {
            1 + self.below(degree - 1)
        } else {
            degree
        };
        let mut under = |dice: &mut Self, degree| dice.tree(nodes, leaves, degree, height - 1);
        let node = match kind {
            0 => return self.below(leaves),
            1 => Expression::Negated(under(self, degree)),
            2 => Expression::Scaled(under(self, degree), bytes(self.element())),
            _ if left_degree == degree => Expression::Sum(under(self, degree), under(self, degree)),
            _ => Expression::Product(under(self, left_degree), under(self, degree - left_degree)),
        };
        push(nodes, node)
    }
}

fn push(nodes: &mut Vec<Expression>, node: Expression) -> u32 {
    nodes.push(node);
    nodes.len() as u32 - 1
}

impl Random {
    pub(crate) fn new(seed: u64, inputs: u32) -> Self {
        let dice = &mut Dice(seed, 0);
        let [free, fixed, balances] = [6, 3, 2].map(|most| 1 + dice.below(most));
        let (copied, degree) = (1 + dice.below(free), 3 + dice.below(4));
        let mut advice_queries = dice.queries(free, copied);
        let first = advice_queries.iter().position(|it| it.rotation == 0);
        advice_queries.swap(0, first.unwrap());
        let mut fixed_queries = dice.queries(fixed, 0);
        let mut nodes = vec![Expression::Constant(bytes(dice.element()))];
        nodes.extend((0..advice_queries.len() as u32).map(Expression::Advice));
        nodes.extend((0..fixed_queries.len() as u32).map(Expression::Fixed));
        nodes.extend((inputs > 0).then_some(Expression::Instance(0)));
        let leaves = nodes.len() as u32;

        let guard = push(&mut nodes, Expression::Fixed(fixed_queries.len() as u32));
        fixed_queries.push(Query {
            column: fixed,
            rotation: 0,
        });
        let (mut constraints, mut balanced) = (Vec::new(), Vec::new());
        for column in free..free + balances {
            // The last leaf is the instance column, if there is one.
            let tree = dice.tree(&mut nodes, leaves, degree - 1, 4);
            let sum = push(&mut nodes, Expression::Sum(tree, leaves - 1));
            let balance = push(&mut nodes, Expression::Advice(advice_queries.len() as u32));
            advice_queries.push(Query {
                column,
                rotation: 0,
            });
            let negated = push(&mut nodes, Expression::Negated(balance));
            let difference = push(&mut nodes, Expression::Sum(sum, negated));
            constraints.push(Constraint {
                name: "balance".to_owned(),
                expression: push(&mut nodes, Expression::Product(guard, difference)),
            });
            balanced.push((column as usize, sum));
        }

        let cells = (0..=fixed).flat_map(|column| (0..ROWS).map(move |row| (column, row)));
        let fixed_cells = Vec::from_iter(cells.map(|(column, row)| FixedCell {
            column,
            row,
            value: bytes(dice.element()),
        }));
        // Each cell is copied from an earlier row, so a witness can be made row by row.
        let copies = (1..ROWS).map(|row| Copy {
            left_column: dice.below(copied),
            left_row: row,
            right_column: dice.below(copied),
            right_row: dice.below(row),
        });
        let circuit = Circuit {
            backend: Backend::KzgBls12381,
            field: Field::Bls12381Scalar,
            k: 5.max((inputs + 16).next_power_of_two().ilog2()),
            layout: Layout {
                fixed_cells,
                copies: copies.collect(),
                ..Layout::default()
            },
            constraint_system: ConstraintSystem {
                advice_columns: free + balances,
                fixed_columns: fixed + 1,
                instance_columns: u32::from(inputs > 0),
                advice_queries,
                fixed_queries,
                instance_queries: Vec::from_iter((inputs > 0).then_some(Query {
                    column: 0,
                    rotation: 0,
                })),
                expressions: nodes,
                gates: vec![Gate {
                    name: "random".to_owned(),
                    constraints,
                }],
                permutation: Vec::from_iter((0..copied).map(|index| Column {
                    kind: ColumnKind::Advice,
                    index,
                })),
                minimum_degree: Some(degree),
                ..ConstraintSystem::default()
            },
            public_inputs: Vec::from_iter(
                (inputs > 0).then(|| PublicInput::new("inputs", 0, inputs)),
            ),
            accumulator: None,
            ceremony: None,
        };
        Self {
            circuit: Arc::new(circuit.check(&Limits::default()).unwrap()),
            balances: balanced,
        }
    }

    pub(crate) fn witness(&self, seed: u64) -> Witness {
        let (circuit, dice) = (self.circuit.circuit(), &mut Dice(!seed, 0));
        let system = &circuit.constraint_system;
        let mut column = |rows: u32| Vec::from_iter((0..rows).map(|_| dice.element()));
        let mut advice = Vec::from_iter((0..system.advice_columns).map(|_| column(ROWS + 1)));
        let inputs = column(self.circuit.shape().instance_lengths.iter().sum());
        for it in &circuit.layout.copies {
            advice[it.left_column as usize][it.left_row as usize] =
                advice[it.right_column as usize][it.right_row as usize];
        }
        for row in 0..ROWS {
            let place = |query: &Query| (query.column, row.strict_add_signed(query.rotation));
            let mut values: Vec<Fq> = Vec::new();
            for node in &system.expressions {
                let at = |node: u32| values[node as usize];
                values.push(match *node {
                    Expression::Constant(value) => element(&value),
                    Expression::Advice(query) => {
                        let (column, row) = place(&system.advice_queries[query as usize]);
                        advice[column as usize][row as usize]
                    }
                    Expression::Fixed(query) => {
                        let (wanted, mut cells) = (
                            place(&system.fixed_queries[query as usize]),
                            circuit.layout.fixed_cells.iter(),
                        );
                        cells
                            .find(|it| (it.column, it.row) == wanted)
                            .map_or(Fq::ZERO, |it| element(&it.value))
                    }
                    Expression::Instance(_) => {
                        inputs.get(row as usize).copied().unwrap_or_default()
                    }
                    Expression::Negated(a) => -at(a),
                    Expression::Sum(a, b) => at(a) + at(b),
                    Expression::Product(a, b) => at(a) * at(b),
                    Expression::Scaled(a, by) => at(a) * element(&by),
                    Expression::Selector(_) => unreachable!("none is drawn"),
                });
            }
            for (column, node) in &self.balances {
                advice[*column][row as usize] = values[*node as usize];
            }
        }
        Witness {
            advice_rows: vec![ROWS + 1; advice.len()],
            advice_values: advice.iter().flatten().flat_map(Fq::to_bytes_le).collect(),
            denominators: Vec::new(),
            public_inputs: inputs.iter().flat_map(Fq::to_bytes_le).collect(),
        }
    }
}
