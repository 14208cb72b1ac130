//! Finds the parts of a gate that are a polynomial in one value, such as a range check or an S-box, and computes them
//! with fewer multiplications than they are written with.

use aureole_ir::{CheckedCircuit, Expression, NodeIndex};
use aureole_kernels::{Field, Node, ProgramBuilder};

use super::challenge_of;

/// The highest degree of such a part, and its most nodes if none is shared.
const DEGREE_MAX: u16 = 16;
const SIZE_MAX: u16 = 1024;

/// A part with fewer products stays as it is written.
const PRODUCTS_MIN: u16 = 3;

/// Each expression of a circuit as a polynomial in one value. If it is no other, it is the value itself.
pub(super) struct Polynomials<'a> {
    expressions: &'a [Expression],
    forms: Vec<Form>,
}

/// How a polynomial is written.
#[derive(Clone, Copy, Default)]
pub(super) struct Form {
    /// `None` for a constant.
    pub(super) variable: Option<NodeIndex>,
    pub(super) degree: u16,
    /// Its products in which neither factor is a constant.
    pub(super) products: u16,
    size: u16,
    /// Whether it is one, or a product of the value with itself.
    is_power: bool,
}

/// `rest + c_1 x + c_2 x^2 + ...` with any coefficients, such as the fixed columns of an interpolation.
pub(super) struct Series {
    pub(super) x: NodeIndex,
    /// The highest first.
    pub(super) coefficients: Vec<NodeIndex>,
    pub(super) rest: NodeIndex,
}

impl<'a> Polynomials<'a> {
    pub(super) fn new(circuit: &'a CheckedCircuit) -> Self {
        let expressions = &circuit.circuit().constraint_system.expressions;
        let mut forms: Vec<Form> = Vec::with_capacity(expressions.len());
        for (index, expression) in (0..).zip(expressions) {
            let of = |node: NodeIndex| forms[node as usize];
            let form = match *expression {
                Expression::Constant(value) if challenge_of(circuit, &value).is_none() => {
                    Some(Form {
                        is_power: value.to_limbs() == [1, 0, 0, 0],
                        ..Form::default()
                    })
                }
                Expression::Negated(a) | Expression::Scaled(a, _) => {
                    of(a).joined(Form::default(), false)
                }
                Expression::Sum(a, b) => of(a).joined(of(b), false),
                Expression::Product(a, b) => of(a).joined(of(b), true),
                _ => None,
            };
            forms.push(form.unwrap_or(Form {
                variable: Some(index),
                degree: 1,
                is_power: true,
                ..Form::default()
            }));
        }
        Self { expressions, forms }
    }

    /// The value of an expression that reads no cell and no challenge.
    pub(super) fn constant<F: Field>(&self, node: NodeIndex) -> Option<F> {
        self.is_constant(node).then(|| self.coefficients(node)[0])
    }

    fn is_constant(&self, node: NodeIndex) -> bool {
        self.forms[node as usize].variable.is_none()
    }

    /// The form of an expression that may have a shorter one. A last step with a constant stays as it is written, so
    /// that all multiples of a polynomial share it.
    pub(super) fn long(&self, node: NodeIndex) -> Option<Form> {
        let (Expression::Sum(a, b) | Expression::Product(a, b)) = self.expressions[node as usize]
        else {
            return None;
        };
        let form = self.forms[node as usize];
        (form.products >= PRODUCTS_MIN && !self.is_constant(a) && !self.is_constant(b))
            .then_some(form)
    }

    /// The expression as a long series, if it adds one power after another. Horner's rule halves its multiplications.
    pub(super) fn series(&self, node: NodeIndex) -> Option<Series> {
        // The last term of a sum as a wanted power and its coefficient, and the terms before it.
        let last_term = |sum: NodeIndex, wanted: &dyn Fn(Form) -> bool| {
            let Expression::Sum(rest, term) = self.expressions[sum as usize] else {
                return None;
            };
            let Expression::Product(a, b) = self.expressions[term as usize] else {
                return None;
            };
            let both = [(a, b), (b, a)].map(|(a, b)| (self.forms[a as usize], b, rest));
            both.into_iter()
                .find(|(form, ..)| form.is_power && wanted(*form))
        };
        let (highest, coefficient, rest) = last_term(node, &|form| form.products >= PRODUCTS_MIN)?;
        let mut series = Series {
            x: highest.variable?,
            coefficients: vec![coefficient],
            rest,
        };
        for degree in (1..highest.degree).rev() {
            let is_next = |form: Form| (form.variable, form.degree) == (highest.variable, degree);
            let (_, coefficient, rest) = last_term(series.rest, &is_next)?;
            series.coefficients.push(coefficient);
            series.rest = rest;
        }
        Some(series)
    }

    /// The lowest first. The last is not zero, unless it is the only one.
    pub(super) fn coefficients<F: Field>(&self, node: NodeIndex) -> Vec<F> {
        let of = |node| self.coefficients::<F>(node);
        let mut all = match self.expressions[node as usize] {
            _ if self.forms[node as usize].variable == Some(node) => vec![F::ZERO, F::ONE],
            Expression::Constant(value) => vec![F::from_integer(value.to_limbs())],
            Expression::Negated(a) => product(&of(a), &[-F::ONE]),
            Expression::Scaled(a, by) => product(&of(a), &[F::from_integer(by.to_limbs())]),
            Expression::Sum(a, b) => sum(of(a), &of(b)),
            Expression::Product(a, b) => product(&of(a), &of(b)),
            _ => vec![F::ZERO, F::ONE],
        };
        let last = all.iter().rposition(|it| *it != F::ZERO);
        all.truncate(last.unwrap_or(0) + 1);
        all
    }
}

impl Form {
    /// Of a sum or a product, if that is a small polynomial in one value.
    fn joined(self, other: Self, is_product: bool) -> Option<Self> {
        let both = self.variable.zip(other.variable);
        let form = Self {
            variable: self.variable.or(other.variable),
            degree: match is_product {
                true => self.degree + other.degree,
                false => self.degree.max(other.degree),
            },
            products: self.products + other.products + u16::from(is_product && both.is_some()),
            size: self.size + other.size + 1,
            is_power: is_product && self.is_power && other.is_power,
        };
        (both.is_none_or(|(a, b)| a == b) && form.degree <= DEGREE_MAX && form.size <= SIZE_MAX)
            .then_some(form)
    }
}

/// The polynomial's value at `x`, and how many multiplications it takes.
///
/// That is Horner's rule. But if the roots lie evenly around their mean c, as those of a range check or a power do, it
/// is a polynomial of half the degree in `(x - c)^2`, and for an odd degree that times `x - c`.
pub(super) fn evaluate<F: Field>(
    builder: &mut ProgramBuilder<F>,
    coefficients: &[F],
    x: Node,
) -> (Node, u16) {
    let (degree, lowest) = (coefficients.len() - 1, builder.constant(coefficients[0]));
    if degree == 0 {
        return (lowest, 0);
    }
    if let Some((mean, half)) = halved(coefficients) {
        let mean = builder.constant(-mean);
        let centred = builder.add(x, mean);
        let square = builder.mul(centred, centred);
        let (even, products) = evaluate(builder, &half, square);
        return match degree % 2 {
            0 => (even, products + 1),
            _ => (builder.mul(even, centred), products + 2),
        };
    }
    let (higher, products) = evaluate(builder, &coefficients[1..], x);
    let is_free = degree == 1 && coefficients[1].squared() == F::ONE;
    let higher = builder.mul(higher, x);
    (builder.add(higher, lowest), products + u16::from(!is_free))
}

/// The mean of the roots and the polynomial of half the degree, if there is one.
fn halved<F: Field>(coefficients: &[F]) -> Option<(F, Vec<F>)> {
    let [_, _, .., second, first] = *coefficients else {
        return None;
    };
    let degree = coefficients.len() - 1;
    let mean = -second * (first * F::from(degree as u64)).inverse()?;
    let lower = coefficients[..degree].iter();
    let centred = lower.rfold(vec![first], |higher, coefficient| {
        sum(product(&higher, &[mean, F::ONE]), &[*coefficient])
    });
    let every_second = |from: usize| centred[from..].iter().copied().step_by(2);
    let has_one_parity = every_second(1 - degree % 2).all(|it| it == F::ZERO);
    has_one_parity.then(|| (mean, every_second(degree % 2).collect()))
}

fn sum<F: Field>(mut a: Vec<F>, b: &[F]) -> Vec<F> {
    a.resize(a.len().max(b.len()), F::ZERO);
    a.iter_mut().zip(b).for_each(|(a, b)| *a += *b);
    a
}

fn product<F: Field>(a: &[F], b: &[F]) -> Vec<F> {
    let mut product = vec![F::ZERO; a.len() + b.len() - 1];
    for (power, a) in a.iter().enumerate() {
        for (sum, b) in product[power..].iter_mut().zip(b) {
            *sum += *a * *b;
        }
    }
    product
}

#[cfg(test)]
mod tests {
    use aureole_kernels::{Arithmetic, Column, Curve, Vesta};

    use super::*;

    type F = <Vesta as Curve>::Scalar;

    #[test]
    fn range_checks_and_powers_take_few_multiplications_and_keep_their_values() {
        let points = Column::geometric(Arithmetic::fastest(), 8, F::from(11), F::from(13));
        let cases: [(&[u64], u16); 6] = [
            (&[0, 1, 2, 3], 2),
            (&[0, 1, 2, 3, 4, 5, 6, 7], 4),
            (&[0, 1, 2], 2),
            (&[9; 5], 3),
            (&[0; 16], 4),
            (&[0, 1, 2, 3, 5], 4),
        ];
        for (roots, expected) in cases {
            let factors = || roots.iter().map(|root| [-F::from(*root), F::ONE]);
            let coefficients = factors().fold(vec![F::ONE], |all, one| product(&all, &one));
            let mut builder = ProgramBuilder::default();
            let x = builder.cell(0, 0);
            let (node, products) = evaluate(&mut builder, &coefficients, x);
            assert_eq!(products, expected, "{roots:?}");
            let values = builder.compile(&[node]).run(&points, &[], |_| &points);
            for (x, value) in points.elements().iter().zip(values[0].elements().iter()) {
                assert_eq!(factors().fold(F::ONE, |all, [a, _]| all * (a + *x)), *value);
            }
        }
    }
}
