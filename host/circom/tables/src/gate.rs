//! The one gate of every circuit from circom. A row has three to five cells `w0`, `w1`, ... that can be copied:
//!
//! ```text
//! constant + q0 w0 + q1 w1 + ... + q01 w0 w1 + q02 w0 w2 + q12 w1 w2 + q012 w0 w1 w2 + p0 w0^5 + p1 w1^5 + p2 w2^5
//!     + carry * sum - carry(next) * sum(next) - instance = 0
//! ```
//!
//! `sum` is one more advice column, without copies, which carries a long constraint from row to row. The gate reads
//! the instance column itself, which keeps that out of the permutation. Further constraints say that cells are bits.
//! A fixed column that no row uses is left out, because each one costs gas.

use aureole_ir::{
    Column, ColumnKind, Constraint, ConstraintSystem, Expression, FieldElement, Gate, NodeIndex,
    Query,
};

/// The most cells of a row that can be copied.
pub const WIDTH_MAX: usize = 5;

/// For each fixed column of a term, the cells that it multiplies. The constant is first, and cell `c` alone is `1 + c`.
pub const TERMS: [&[usize]; 13] = [
    &[],
    &[0],
    &[1],
    &[2],
    &[3],
    &[4],
    &[0, 1],
    &[0, 2],
    &[1, 2],
    &[0, 1, 2],
    &[0; 5],
    &[1; 5],
    &[2; 5],
];

/// The fixed column that is 1 where a row continues the constraint of the row before.
pub const CARRY: usize = TERMS.len();

/// The fixed column whose value is one of [`Bits`].
pub const BITS: usize = CARRY + 1;

/// The fixed cells of a row, as positions in the table of coefficients. That table begins with 0, 1 and 2.
pub type Pattern = [u32; BITS + 1];

/// Which cells of a row must be bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bits {
    /// Its last one.
    Last = 1,
    /// All.
    All = 2,
}

/// With a lower degree, each cell of a row would need a product of its own in the permutation argument.
const DEGREE_MIN: usize = 4;

/// The position among the gate's constraints of the one that says that this cell is a bit. The sum is the first.
#[must_use]
pub fn bit_constraint(width: usize, cell: usize) -> u32 {
    (width - cell) as u32
}

/// The positions in a [`Pattern`] that some row uses. These are the circuit's fixed columns.
pub(crate) fn used_columns(patterns: &[Pattern]) -> Vec<usize> {
    let is_used = |&column: &usize| patterns.iter().any(|pattern| pattern[column] != 0);
    (0..=BITS).filter(is_used).collect()
}

pub(crate) fn constraint_system(
    width: usize,
    patterns: &[Pattern],
    has_public_signals: bool,
) -> ConstraintSystem {
    let mut builder = Builder::default();
    let cells = Vec::from_iter((0..width).map(|cell| builder.query(ColumnKind::Advice, cell, 0)));
    let used = used_columns(patterns);
    let mut terms = Vec::new();
    let mut bit_constraints = Vec::new();
    let mut degree = DEGREE_MIN;
    for (column, &kind) in used.iter().enumerate() {
        let coefficient = builder.query(ColumnKind::Fixed, column, 0);
        match kind {
            CARRY => terms.push(builder.carried(column, width)),
            BITS => {
                let has_all = patterns.iter().any(|row| row[BITS] == Bits::All as u32);
                let bits = if has_all { Bits::All } else { Bits::Last };
                bit_constraints = builder.bit_constraints(coefficient, &cells, bits);
            }
            _ => {
                let factors = Vec::from_iter(TERMS[kind].iter().map(|&cell| cells[cell]));
                terms.push(builder.term(coefficient, &factors));
                degree = degree.max(1 + factors.len());
            }
        }
    }
    if has_public_signals {
        let instance = builder.query(ColumnKind::Instance, 0, 0);
        terms.push(builder.node(Expression::Negated(instance)));
    }
    let sum = terms
        .into_iter()
        .reduce(|left, right| builder.node(Expression::Sum(left, right)));
    let mut constraints = vec![Constraint {
        name: "a constraint of the circuit".to_owned(),
        expression: sum.unwrap_or_else(|| builder.constant(0)),
    }];
    constraints.append(&mut bit_constraints);

    let copyable = (0..width as u32).map(|index| Column {
        kind: ColumnKind::Advice,
        index,
    });
    ConstraintSystem {
        fixed_columns: used.len() as u32,
        advice_columns: width as u32 + u32::from(used.contains(&CARRY)),
        instance_columns: has_public_signals.into(),
        gates: vec![Gate {
            name: "circom".to_owned(),
            constraints,
        }],
        permutation: copyable.collect(),
        // Without this, halo2-axiom takes no degree above 5.
        minimum_degree: Some(degree as u32),
        ..builder.0
    }
}

/// Collects queries and expressions, each once.
#[derive(Default)]
struct Builder(ConstraintSystem);

impl Builder {
    fn node(&mut self, expression: Expression) -> NodeIndex {
        position(&mut self.0.expressions, expression)
    }

    fn constant(&mut self, value: u64) -> NodeIndex {
        self.node(Expression::Constant(FieldElement::from_limbs([
            value, 0, 0, 0,
        ])))
    }

    fn product(&mut self, left: NodeIndex, right: NodeIndex) -> NodeIndex {
        self.node(Expression::Product(left, right))
    }

    fn difference(&mut self, left: NodeIndex, right: NodeIndex) -> NodeIndex {
        let negated = self.node(Expression::Negated(right));
        self.node(Expression::Sum(left, negated))
    }

    fn query(&mut self, kind: ColumnKind, column: usize, rotation: i32) -> NodeIndex {
        let query = Query {
            column: column as u32,
            rotation,
        };
        let system = &mut self.0;
        let expression = match kind {
            ColumnKind::Advice => Expression::Advice(position(&mut system.advice_queries, query)),
            ColumnKind::Fixed => Expression::Fixed(position(&mut system.fixed_queries, query)),
            ColumnKind::Instance => {
                Expression::Instance(position(&mut system.instance_queries, query))
            }
        };
        self.node(expression)
    }

    fn term(&mut self, coefficient: NodeIndex, factors: &[NodeIndex]) -> NodeIndex {
        let product = match *factors {
            // Two squarings save a multiplication in each row.
            [cell, _, _, _, _] => {
                let square = self.product(cell, cell);
                let fourth = self.product(square, square);
                Some(self.product(fourth, cell))
            }
            _ => factors
                .iter()
                .copied()
                .reduce(|left, right| self.product(left, right)),
        };
        product.map_or(coefficient, |product| self.product(coefficient, product))
    }

    /// `carry * sum - carry(next) * sum(next)`
    fn carried(&mut self, carry_column: usize, sum_column: usize) -> NodeIndex {
        let [here, next] = [0, 1].map(|rotation| {
            let carry = self.query(ColumnKind::Fixed, carry_column, rotation);
            let sum = self.query(ColumnKind::Advice, sum_column, rotation);
            self.product(carry, sum)
        });
        self.difference(here, next)
    }

    /// `x * (x - 1)`
    fn zero_for_bits(&mut self, x: NodeIndex) -> NodeIndex {
        let one = self.constant(1);
        let less_one = self.difference(x, one);
        self.product(x, less_one)
    }

    /// From the last cell to the first, as [`bit_constraint`] counts them.
    fn bit_constraints(
        &mut self,
        flag: NodeIndex,
        cells: &[NodeIndex],
        bits: Bits,
    ) -> Vec<Constraint> {
        let last = cells.len() - 1;
        let first = if bits == Bits::All { 0 } else { last };
        let constraint = |cell: usize| {
            let switch = if cell == last {
                flag
            } else {
                self.zero_for_bits(flag)
            };
            let bit = self.zero_for_bits(cells[cell]);
            Constraint {
                name: format!("the signal in cell {cell} is a bit"),
                expression: self.product(switch, bit),
            }
        };
        (first..=last).rev().map(constraint).collect()
    }
}

/// An item's position in a list, to which it is added if it is new.
fn position<T: PartialEq>(list: &mut Vec<T>, item: T) -> u32 {
    let known = list.iter().position(|other| *other == item);
    let index = known.unwrap_or_else(|| {
        list.push(item);
        list.len() - 1
    });
    index as u32
}
