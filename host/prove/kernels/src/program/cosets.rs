//! Finds the expressions that are cheaper to extrapolate than to compute on every coset.
//!
//! Columns are polynomials of n coefficients. So an expression of degree d has d n coefficients, and its values on d
//! cosets determine it. A transform for each coset then gives its values on further cosets, however long it is.

use super::builder::{Expression, Node, ProgramBuilder};
use crate::Field;

/// A node, and the number of cosets on which its value is needed.
type Output = (Node, usize);

/// A node that is computed on the first cosets, and extrapolated to the next ones.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Extrapolated {
    /// The node.
    pub node: Node,
    /// It is computed on so many cosets. That is its degree.
    pub computed: usize,
    /// Its value is needed on so many.
    pub needed: usize,
}

/// The price of an addition or a rotation. Prices are for one row, in multiplications.
const ADDITION: f32 = 0.2;

/// The price of a term in a combination of columns.
const TERM: f32 = 0.9;

impl Extrapolated {
    fn price(&self, transform: f32) -> f32 {
        let (computed, further) = (self.computed as f32, (self.needed - self.computed) as f32);
        computed * (transform + 2.0) + further * (transform + TERM * computed)
    }
}

impl<F: Field> ProgramBuilder<F> {
    /// Estimates the time for one row of the outputs, each on its number of cosets, in multiplications. `column` gives
    /// the price of a column's values on one coset.
    #[must_use]
    pub fn price(&self, outputs: &[(Node, usize)], column: impl Fn(usize) -> f32) -> f32 {
        let (mut price, mut columns) = (0.0, Vec::new());
        self.walk(outputs, |index, cosets| {
            if let Expression::Cell { column, .. } = self.expressions[index] {
                columns.resize(columns.len().max(column + 1), 0);
                columns[column] = cosets.max(columns[column]);
            }
            price += self.own_price(index) * cosets as f32;
            cosets
        });
        let columns = columns.into_iter().enumerate();
        columns.fold(price, |price, (index, cosets)| {
            price + column(index) * cosets as f32
        })
    }

    /// Chooses which of the candidates to extrapolate; `None` allows all nodes. `transform` is the price of a
    /// transform.
    ///
    /// The choice takes at most so many columns: one for each coset on which a node is computed, and one more.
    #[must_use]
    pub fn extrapolated(
        &self,
        outputs: &[(Node, usize)],
        candidates: Option<&[Node]>,
        transform: f32,
        mut columns: usize,
    ) -> Vec<Extrapolated> {
        let mut is_chosen = vec![candidates.is_none(); self.expressions.len()];
        (candidates.into_iter().flatten()).for_each(|node| is_chosen[node.0] = true);
        let proposed = self.proposed(outputs, &is_chosen, transform);
        is_chosen.fill(false);
        proposed.iter().for_each(|node| is_chosen[node.0] = true);

        // A proposal saves less than it seemed to if other readers keep its operands on all cosets.
        let (mut price, mut savings) = (self.with(outputs, &is_chosen, transform).0, Vec::new());
        for node in proposed {
            is_chosen[node.0] = false;
            let without = self.with(outputs, &is_chosen, transform).0;
            if without > price {
                is_chosen[node.0] = true;
                let taken = self.degree(node) + 1;
                savings.push(((without - price) / taken as f32, node, taken));
            }
            price = price.min(without);
        }
        savings.sort_by(|a, b| b.0.total_cmp(&a.0));
        for (_, node, taken) in savings {
            is_chosen[node.0] = taken <= columns;
            columns = columns.checked_sub(taken).unwrap_or(columns);
        }
        self.with(outputs, &is_chosen, transform).1
    }

    /// The best choice if the expressions were a tree. Here the readers of a node each pay an equal share of it.
    fn proposed(&self, outputs: &[Output], is_candidate: &[bool], transform: f32) -> Vec<Node> {
        let uses = self.uses(&Vec::from_iter(outputs.iter().map(|(node, _)| *node)));
        let width = 1 + outputs.iter().map(|(_, cosets)| *cosets).max().unwrap_or(0);
        // For each node and each number of cosets: the lowest price, and whether extrapolation gives it.
        let mut best = vec![(0.0_f32, false); self.expressions.len() * width];
        for (index, expression) in self.expressions.iter().enumerate() {
            let (node, computed) = (Node(index), self.degree(Node(index)));
            for needed in (1..width).filter(|_| uses[index] > 0 && computed > 0) {
                let share = |node: Node| best[node.0 * width + needed].0 / uses[node.0] as f32;
                let operands: f32 = expression.operands().map(share).sum();
                let mut price = (self.own_price(index) * needed as f32 + operands, false);
                if is_candidate[index] && computed < needed {
                    let extrapolated = Extrapolated {
                        node,
                        computed,
                        needed,
                    };
                    let other = best[index * width + computed].0 + extrapolated.price(transform);
                    price = (price.0.min(other), other < price.0);
                }
                best[index * width + needed] = price;
            }
        }
        let mut proposed = Vec::new();
        self.walk(outputs, |index, needed| {
            if !best[index * width + needed].1 {
                return needed;
            }
            proposed.push(Node(index));
            self.degree(Node(index))
        });
        proposed
    }

    /// The price of a choice, and those of its nodes that are needed on more cosets than their degree.
    fn with(
        &self,
        outputs: &[Output],
        is_chosen: &[bool],
        transform: f32,
    ) -> (f32, Vec<Extrapolated>) {
        let (mut price, mut all) = (0.0, Vec::new());
        self.walk(outputs, |index, needed| {
            let mut computed = needed;
            if is_chosen[index] && self.degree(Node(index)) < needed {
                computed = self.degree(Node(index));
                let extrapolated = Extrapolated {
                    node: Node(index),
                    computed,
                    needed,
                };
                price += extrapolated.price(transform);
                all.push(extrapolated);
            }
            price += self.own_price(index) * computed as f32;
            computed
        });
        (price, all)
    }

    /// Visits each needed node after all its readers. `visit` gets the cosets on which the node is needed, and returns
    /// those on which it is computed.
    fn walk(&self, outputs: &[Output], mut visit: impl FnMut(usize, usize) -> usize) {
        let mut needed = vec![0; self.expressions.len()];
        for (node, cosets) in outputs {
            needed[node.0] = needed[node.0].max(*cosets);
        }
        for (index, expression) in self.expressions.iter().enumerate().rev() {
            if needed[index] > 0 && self.degrees[index] > 0 {
                let computed = visit(index, needed[index]);
                for operand in expression.operands() {
                    needed[operand.0] = needed[operand.0].max(computed);
                }
            }
        }
    }

    fn own_price(&self, index: usize) -> f32 {
        match self.expressions[index] {
            Expression::Mul(..) => 1.0,
            Expression::Cell { rotation: 0, .. } => 0.0,
            _ => ADDITION,
        }
    }
}
