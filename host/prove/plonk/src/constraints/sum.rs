//! Adds constraints, each times its selector and its power of y, with few multiplications.

use std::collections::BTreeMap;

use aureole_ir::{Expression, NodeIndex};
use aureole_kernels::{Field, Integer, Node, ScalarField};

use super::{Body, Compiler, SelectorFactor};

/// Bodies with their powers of y, the lowest first.
type Weighted = Vec<(usize, Body)>;

/// A body times a power of y and a constant.
type Term<F> = (Body, usize, F);

/// A polynomial in y: its powers, each with its coefficient in Montgomery form.
type Weight = Vec<(usize, Integer)>;

/// Constraints by their selector's column and its sharers, and then by the selector's root.
#[derive(Default)]
pub(super) struct Sum(BTreeMap<(Node, u64), BTreeMap<u64, Weighted>>);

impl Sum {
    /// Powers must ascend.
    pub(super) fn push(&mut self, selector_factor: SelectorFactor, power: usize, body: Body) {
        let by_root = self
            .0
            .entry((selector_factor.column, selector_factor.sharers))
            .or_default();
        by_root
            .entry(selector_factor.root)
            .or_default()
            .push((power, body));
    }
}

impl<F: ScalarField> Compiler<'_, F> {
    /// `powers` are those of y.
    pub(super) fn sum(&mut self, sum: Sum, powers: &[Node]) -> Node {
        let columns = Vec::from_iter(sum.0);
        self.sum_of_products(&columns, |this, ((column, sharers), by_root)| {
            let of_root = |this: &mut Self, root: u64| {
                this.weighted(by_root.get(&root).map_or(&[], Vec::as_slice), powers)
            };
            (*column, this.selected(*column, *sharers, of_root))
        })
    }

    /// For the selectors that share the column q: the sum of each one's value, times `j - q` for the roots j of all
    /// the others. It is the numerator of the sum of the fractions `value / (root - q)`. With `z = root - q`, two
    /// neighbours take one multiplication:
    ///
    /// ```text
    /// a / z + b / (z + 1) = (a + (a + b) z) / (z^2 + z)
    /// ```
    ///
    /// A pair's denominator is that of the pair before it plus `4 z - 2`, so only the first one takes a square.
    fn selected(&mut self, q: Node, sharers: u64, value: impl Fn(&mut Self, u64) -> Node) -> Node {
        let [mut numerator, mut denominator] =
            [F::ZERO, F::ONE].map(|value| self.builder.constant(value));
        let mut before = None;
        for root in (1..=sharers).step_by(2) {
            let a = value(self, root);
            let b = (root < sharers).then(|| value(self, root + 1));
            let builder = &mut self.builder;
            let [root, step] = [root, 4 * root - 2].map(|it| builder.constant(F::from(it)));
            let z = builder.sub(root, q);
            let (above, below) = b.map_or((a, z), |b| {
                let both = builder.add(a, b);
                let scaled = builder.mul(both, z);
                let (first, second) = match before {
                    None => (builder.mul(z, z), z),
                    Some(before) => {
                        let twice = builder.add(q, q);
                        let four_times = builder.add(twice, twice);
                        (before, builder.sub(step, four_times))
                    }
                };
                (builder.add(a, scaled), builder.add(first, second))
            });
            before = Some(below);
            let (old, new) = (
                builder.mul(numerator, below),
                builder.mul(above, denominator),
            );
            (numerator, denominator) = (builder.add(old, new), builder.mul(denominator, below));
        }
        numerator
    }

    /// The sum of one selector's bodies, each times its power of y.
    ///
    /// The lowest power is applied last, so a gate that a circuit has twice is computed once. If it takes fewer
    /// multiplications, the constants in the bodies go into the weights, and each value is multiplied once for all.
    fn weighted(&mut self, bodies: &[(usize, Body)], powers: &[Node]) -> Node {
        let lowest = bodies.first().map_or(0, |(power, _)| *power);
        let whole = bodies.iter().map(|(at, body)| (*body, at - lowest, F::ONE));
        let (terms, constants) = self.spread(whole.clone().collect());
        let mut groups = by_weight(terms);
        if groups.len() >= bodies.len() + constants {
            groups = by_weight(whole);
        }
        let sum = self.sum_of_products(&groups, |this, (weight, values)| {
            let zero = this.builder.constant(F::ZERO);
            let weight = weight.iter().fold(zero, |sum, (power, coefficient)| {
                let coefficient = this.builder.constant(F::from_montgomery(*coefficient));
                let term = this.builder.mul(powers[*power], coefficient);
                this.builder.add(sum, term)
            });
            let sum = values.iter().fold(zero, |sum, (body, is_negated)| {
                match (this.body(*body), is_negated) {
                    (value, true) => this.builder.sub(sum, value),
                    (value, false) => this.builder.add(sum, value),
                }
            });
            (weight, sum)
        });
        self.builder.mul(powers[lowest], sum)
    }

    /// Takes apart the sums and constant multiples that no other expression reads. Also returns how many
    /// multiplications by constants those had.
    fn spread(&self, mut open: Vec<Term<F>>) -> (Vec<Term<F>>, usize) {
        let (mut terms, mut constants) = (Vec::new(), 0);
        while let Some((body, power, factor)) = open.pop() {
            let parts = match body {
                Body::Expression(node) => self.linear_parts(node),
                _ => Vec::new(),
            };
            if parts.is_empty() {
                terms.push((body, power, factor));
            }
            for (part, by) in parts {
                constants += usize::from(![F::ONE, -F::ONE, F::from(2)].contains(&by));
                open.push((Body::Expression(part), power, factor * by));
            }
        }
        (terms, constants)
    }

    fn linear_parts(&self, node: NodeIndex) -> Vec<(NodeIndex, F)> {
        let scaled = |a, b| Some((a, self.polynomials.constant(b)?));
        match self.system.expressions[node as usize] {
            _ if self.is_shared[node as usize] || self.polynomials.long(node).is_some() => vec![],
            Expression::Sum(..) if self.polynomials.series(node).is_some() => vec![],
            Expression::Sum(a, b) => vec![(a, F::ONE), (b, F::ONE)],
            Expression::Negated(a) => vec![(a, -F::ONE)],
            Expression::Scaled(a, by) => vec![(a, F::from_integer(by.to_limbs()))],
            Expression::Product(a, b) => Vec::from_iter(scaled(a, b).or_else(|| scaled(b, a))),
            _ => vec![],
        }
    }

    fn sum_of_products<T>(
        &mut self,
        terms: &[T],
        factors: impl Fn(&mut Self, &T) -> (Node, Node),
    ) -> Node {
        let zero = self.builder.constant(F::ZERO);
        terms.iter().fold(zero, |sum, term| {
            let (a, b) = factors(self, term);
            let product = self.builder.mul(a, b);
            self.builder.add(sum, product)
        })
    }
}

/// Each weight with the values that have it or, if marked, its negative.
fn by_weight<F: Field>(
    terms: impl IntoIterator<Item = Term<F>>,
) -> Vec<(Weight, Vec<(Body, bool)>)> {
    let mut weights: BTreeMap<Body, BTreeMap<usize, F>> = BTreeMap::new();
    for (body, power, factor) in terms {
        *weights.entry(body).or_default().entry(power).or_default() += factor;
    }
    let mut groups: BTreeMap<Weight, Vec<_>> = BTreeMap::new();
    for (body, weight) in weights {
        let times = |sign: F| -> Weight {
            let terms = weight.iter();
            Vec::from_iter(terms.map(|(power, factor)| (*power, (*factor * sign).montgomery())))
        };
        match groups.get_mut(&times(-F::ONE)) {
            Some(values) => values.push((body, true)),
            None => groups.entry(times(F::ONE)).or_default().push((body, false)),
        }
    }
    groups.into_iter().collect()
}

/// For each expression, whether two others read it.
pub(super) fn shared(expressions: &[Expression]) -> Vec<bool> {
    let mut readers = vec![0_u8; expressions.len()];
    for expression in expressions {
        let operands = match *expression {
            Expression::Negated(a) | Expression::Scaled(a, _) => &[a][..],
            Expression::Sum(a, b) | Expression::Product(a, b) => &[a, b],
            _ => &[],
        };
        for operand in operands {
            readers[*operand as usize] = readers[*operand as usize].saturating_add(1);
        }
    }
    readers.into_iter().map(|readers| readers > 1).collect()
}
