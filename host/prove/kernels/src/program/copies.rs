//! Adds up copies of some expressions, one for each witness of a proof, and shares work between the copies.
//!
//! Each copy has its own columns and a weight. The sum over the copies moves inwards, through every addition and
//! through every factor that reads no own column. All work outside the sum then happens once:
//!
//! ```text
//! sum_w p_w s (a_w b_w + 4 c_w) = s (sum_w (p_w a_w) b_w + 4 sum_w p_w c_w)
//! ```
//!
//! A weight goes into a product's cheapest factor. That is mostly a cell, which many products share.

use std::ops::Range;

use super::builder::{Expression, Node, ProgramBuilder, ZERO};
use crate::Field;

/// The result of [`ProgramBuilder::summed`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Summed<F> {
    /// The new expressions.
    pub builder: ProgramBuilder<F>,
    /// The weighted sum of each output's copies.
    pub outputs: Vec<Node>,
    /// All nodes that are a weighted sum over the copies. The outputs are linear in each of them.
    pub sums: Vec<Node>,
}

/// What is known of a node before the copies are made. Prices are in hundredths of a multiplication.
#[derive(Clone, Copy, Default)]
struct NodeCosts {
    /// Its degree in the own columns, or two for any higher degree.
    own_degree: u8,
    /// The price of its weighted value, if its plain value is computed too.
    beside_plain: u32,
    /// The likely price of its weighted value. A node with one reader needs no plain value.
    likely: u32,
}

/// Which values of a node are computed, and how.
#[derive(Clone, Copy, Default)]
struct NeededValues {
    /// Its value in each copy.
    plain: bool,
    /// That value times the copy's weight.
    weighted: Option<Source>,
    /// The sum of the weighted values.
    sum: Option<Source>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    /// The weighted value comes from the plain one, and the sum from the weighted ones.
    Itself,
    /// The same kind of value of both operands is added or subtracted.
    Operands,
    /// The same kind of value of this factor is multiplied by the plain value of the other.
    Factor(Node, Node),
}

const PRODUCT: u32 = 100;
const ADDITION: u32 = 20;
/// A weighted cell has many readers.
const CELL: u32 = 10;

impl<F: Field> ProgramBuilder<F> {
    /// Makes a copy of the outputs for each parameter in `weights`, and a last copy with the weight one.
    ///
    /// Copy c reads column `column + c * own.len()` in place of each column in `own`. No column may follow `own`.
    #[must_use]
    pub fn summed(&self, outputs: &[Node], own: &Range<usize>, weights: Range<usize>) -> Summed<F> {
        let facts = self.facts(outputs, own);
        let (mut new, copies) = (Self::default(), weights.len() + 1);
        let mut weights = Vec::from_iter(weights.map(|weight| new.parameter(weight)));
        weights.push(new.constant(F::ONE));
        let all_weights = new.total(&weights);

        let count = self.expressions.len();
        let (mut plain, mut sums) = (vec![ZERO; count * copies], vec![ZERO; count]);
        let mut weighted = plain.clone();
        for (index, needs) in self.needs(outputs, &facts).into_iter().enumerate() {
            let expression = self.expressions[index];
            for (copy, weight) in weights.iter().enumerate() {
                let at = |node: Node| node.0 * copies + copy;
                let here = at(Node(index));
                if needs.plain {
                    plain[here] = match expression {
                        Expression::Cell { column, rotation } if own.contains(&column) => {
                            new.cell(column + copy * own.len(), rotation)
                        }
                        _ => new.rebuilt(expression, |node| plain[at(node)]),
                    };
                }
                weighted[here] = match needs.weighted {
                    None => ZERO,
                    Some(Source::Itself) => new.mul(*weight, plain[here]),
                    Some(Source::Operands) => new.rebuilt(expression, |node| weighted[at(node)]),
                    Some(Source::Factor(a, b)) => new.mul(weighted[at(a)], plain[at(b)]),
                };
            }
            sums[index] = match needs.sum {
                None => ZERO,
                Some(_) if facts[index].own_degree == 0 => {
                    new.mul(all_weights, plain[index * copies])
                }
                Some(Source::Itself) => new.total(&weighted[index * copies..][..copies]),
                Some(Source::Operands) => new.rebuilt(expression, |node| sums[node.0]),
                Some(Source::Factor(a, b)) => new.mul(sums[a.0], plain[b.0 * copies]),
            };
        }
        Summed {
            builder: new,
            outputs: outputs.iter().map(|node| sums[node.0]).collect(),
            sums,
        }
    }

    fn facts(&self, outputs: &[Node], own: &Range<usize>) -> Vec<NodeCosts> {
        let (uses, mut all) = (self.uses(outputs), Vec::<NodeCosts>::new());
        for (index, expression) in self.expressions.iter().enumerate() {
            let (own_degree, beside_plain, alone) = match *expression {
                _ if self.degrees[index] == 0 => (0, 0, 0),
                Expression::Cell { column, .. } if own.contains(&column) => (1, CELL, CELL),
                Expression::Add(a, b) | Expression::Sub(a, b) => {
                    let (a, b) = (all[a.0], all[b.0]);
                    let beside_plain = a.beside_plain + b.beside_plain + ADDITION;
                    let degree = a.own_degree.max(b.own_degree);
                    (degree, beside_plain, a.likely + b.likely)
                }
                Expression::Mul(a, b) => {
                    let (a, b) = (all[a.0], all[b.0]);
                    let degree = (a.own_degree + b.own_degree).min(2);
                    (degree, PRODUCT, a.likely.min(b.likely))
                }
                _ => (0, PRODUCT, PRODUCT),
            };
            let beside_plain = beside_plain.min(PRODUCT);
            all.push(NodeCosts {
                own_degree,
                beside_plain,
                likely: match uses[index] {
                    _ if own_degree == 0 => beside_plain,
                    0 | 1 => alone.min(PRODUCT),
                    _ => 2 * beside_plain / 3,
                },
            });
        }
        all
    }

    /// Goes from the outputs to the cells, so all readers of a node have asked before it is decided.
    fn needs(&self, outputs: &[Node], facts: &[NodeCosts]) -> Vec<NeededValues> {
        let asked = Some(Source::Itself);
        let mut all = vec![NeededValues::default(); facts.len()];
        outputs.iter().for_each(|node| all[node.0].sum = asked);
        for (index, expression) in self.expressions.iter().enumerate().rev() {
            let (mut needs, own) = (all[index], facts[index]);
            let is_own = |node: Node| facts[node.0].own_degree > 0;
            let likely = |node: Node| facts[node.0].likely;
            if needs.sum.is_some() {
                let is_computed = own.own_degree > 1 && (needs.plain || needs.weighted.is_some());
                needs.sum = Some(match *expression {
                    _ if own.own_degree == 0 || is_computed => Source::Itself,
                    Expression::Add(..) | Expression::Sub(..) => Source::Operands,
                    Expression::Mul(a, b) if !is_own(b) => Source::Factor(a, b),
                    Expression::Mul(a, b) if !is_own(a) => Source::Factor(b, a),
                    _ => Source::Itself,
                });
                match needs.sum {
                    Some(Source::Itself) if own.own_degree == 0 => needs.plain = true,
                    Some(Source::Itself) => needs.weighted = asked,
                    _ => {}
                }
            }
            if needs.weighted.is_some() {
                needs.weighted = Some(match *expression {
                    _ if own.own_degree == 0 => Source::Itself,
                    _ if needs.plain && own.beside_plain == PRODUCT => Source::Itself,
                    Expression::Add(a, b) | Expression::Sub(a, b)
                        if likely(a) + likely(b) < PRODUCT =>
                    {
                        Source::Operands
                    }
                    Expression::Mul(a, b) if likely(a) <= likely(b) => Source::Factor(a, b),
                    Expression::Mul(a, b) => Source::Factor(b, a),
                    _ => Source::Itself,
                });
                needs.plain |= needs.weighted == Some(Source::Itself);
            }
            all[index] = needs;
            for operand in expression.operands() {
                let of_operand = &mut all[operand.0];
                of_operand.plain |= needs.plain;
                let kinds = [
                    (needs.sum, &mut of_operand.sum),
                    (needs.weighted, &mut of_operand.weighted),
                ];
                for (source, kind) in kinds {
                    match source {
                        Some(Source::Operands) => *kind = asked,
                        Some(Source::Factor(a, b)) => {
                            *kind = kind.or(asked.filter(|_| a == operand));
                            of_operand.plain |= b == operand;
                        }
                        _ => {}
                    }
                }
            }
        }
        all
    }

    /// Another builder's expression, with these operands.
    fn rebuilt(&mut self, expression: Expression<F>, operand: impl Fn(Node) -> Node) -> Node {
        match expression {
            Expression::Constant(value) => self.constant(value),
            Expression::Parameter(index) => self.parameter(index),
            Expression::Cell { column, rotation } => self.cell(column, rotation),
            Expression::Add(a, b) => self.add(operand(a), operand(b)),
            Expression::Sub(a, b) => self.sub(operand(a), operand(b)),
            Expression::Mul(a, b) => self.mul(operand(a), operand(b)),
        }
    }

    fn total(&mut self, terms: &[Node]) -> Node {
        terms.iter().fold(ZERO, |sum, term| self.add(sum, *term))
    }
}
