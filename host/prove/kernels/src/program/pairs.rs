//! Regroups sums so that their products stand in pairs, because `a b + c d` takes one reduction for both products.

use super::builder::{Expression, Node, ZERO, uses};
use crate::Field;

/// Expressions in which each node follows its operands.
pub(super) struct PairedExpressions<F> {
    pub(super) expressions: Vec<Expression<F>>,
    /// For each node, whether it is the same on every row.
    pub(super) is_uniform: Vec<bool>,
    pub(super) outputs: Vec<Node>,
}

/// A sum that is still open. Each part comes with whether it is negated.
#[derive(Clone, Copy, Default)]
struct PartialSum {
    sum: Option<(Node, bool)>,
    /// The factors of a product that waits for a partner.
    product: Option<([Node; 2], bool)>,
}

impl PartialSum {
    fn of(node: Node) -> Self {
        Self {
            sum: (node != ZERO).then_some((node, false)),
            product: None,
        }
    }

    fn negated(self) -> Self {
        Self {
            sum: self.sum.map(|(node, sign)| (node, !sign)),
            product: self.product.map(|(factors, sign)| (factors, !sign)),
        }
    }
}

impl<F: Field> PairedExpressions<F> {
    /// Keeps the order of the nodes, and drops those that the outputs do not need.
    pub(super) fn new(expressions: &[Expression<F>], degrees: &[u32], outputs: &[Node]) -> Self {
        let (uses, mut is_summand) = (uses(expressions, outputs), vec![false; expressions.len()]);
        let needed = || (1..expressions.len()).filter(|index| uses[*index] > 0);
        for index in needed() {
            if let Expression::Add(a, b) | Expression::Sub(a, b) = expressions[index] {
                (is_summand[a.0], is_summand[b.0]) = (true, true);
            }
        }
        let mut new = Self {
            expressions: vec![Expression::Constant(F::ZERO)],
            is_uniform: vec![true],
            outputs: Vec::new(),
        };
        // A node stays open only if a sum is its one reader.
        let mut all = vec![PartialSum::default(); expressions.len()];
        let closed =
            |all: &[PartialSum], node: Node| all[node.0].sum.map_or(ZERO, |(node, _)| node);
        for index in needed() {
            let open = match expressions[index] {
                Expression::Mul(a, b) if degrees[index] > 0 => PartialSum {
                    sum: None,
                    product: Some(([closed(&all, a), closed(&all, b)], false)),
                },
                Expression::Add(a, b) => new.joined(all[a.0], all[b.0]),
                Expression::Sub(a, b) => new.joined(all[a.0], all[b.0].negated()),
                other => PartialSum::of(new.push(other.map(|it| it, |node| closed(&all, node)))),
            };
            all[index] = match uses[index] == 1 && is_summand[index] {
                true => open,
                false => PartialSum::of(new.close(open)),
            };
        }
        new.outputs = outputs.iter().map(|node| closed(&all, *node)).collect();
        new
    }

    fn joined(&mut self, first: PartialSum, second: PartialSum) -> PartialSum {
        let sum = self.add(first.sum, second.sum);
        let (Some((left, sign)), Some((mut right, other_sign))) = (first.product, second.product)
        else {
            let product = first.product.or(second.product);
            return PartialSum { sum, product };
        };
        if sign != other_sign {
            // A uniform factor is negated once for all rows.
            let factor = usize::from(self.is_uniform[right[1].0]);
            right[factor] = self.push(Expression::Sub(ZERO, right[factor]));
        }
        let [left, right] = [left, right].map(|[a, b]| self.push(Expression::Mul(a, b)));
        let pair = self.push(Expression::Add(left, right));
        PartialSum {
            sum: self.add(sum, Some((pair, sign))),
            product: None,
        }
    }

    fn close(&mut self, open: PartialSum) -> Node {
        let product = (open.product).map(|([a, b], sign)| (self.push(Expression::Mul(a, b)), sign));
        match self.add(open.sum, product) {
            None => ZERO,
            Some((node, false)) => node,
            Some((node, true)) => self.push(Expression::Sub(ZERO, node)),
        }
    }

    fn add(&mut self, a: Option<(Node, bool)>, b: Option<(Node, bool)>) -> Option<(Node, bool)> {
        let (Some((a, a_sign)), Some((b, b_sign))) = (a, b) else {
            return a.or(b);
        };
        let expression = match (a_sign, b_sign) {
            (false, true) => Expression::Sub(a, b),
            (true, false) => Expression::Sub(b, a),
            _ => Expression::Add(a, b),
        };
        Some((self.push(expression), a_sign && b_sign))
    }

    fn push(&mut self, expression: Expression<F>) -> Node {
        let is_cell = matches!(expression, Expression::Cell { .. });
        let is_uniform = !is_cell && expression.operands().all(|node| self.is_uniform[node.0]);
        self.is_uniform.push(is_uniform);
        self.expressions.push(expression);
        Node(self.expressions.len() - 1)
    }
}
