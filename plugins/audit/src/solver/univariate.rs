//! Polynomials in one unknown, their quotients, and their roots.

use crate::cells::Field;

/// The coefficients, the constant first. The last one is not zero.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Univariate<F>(Vec<F>);

/// A quotient of two polynomials.
#[derive(Clone)]
pub(super) struct Fraction<F> {
    pub(super) numerator: Univariate<F>,
    denominator: Univariate<F>,
}

// === impl Univariate ===

impl<F: Field> Univariate<F> {
    fn new(mut coefficients: Vec<F>) -> Self {
        while coefficients.pop_if(|last| last.is_zero_vartime()).is_some() {}
        Self(coefficients)
    }

    fn number(value: F) -> Self {
        Self::new(vec![value])
    }

    pub(super) fn degree(&self) -> usize {
        self.0.len().saturating_sub(1)
    }

    pub(super) fn is_zero_at(&self, point: F) -> bool {
        let from_highest = self.0.iter().rev();
        let value = from_highest.fold(F::ZERO, |sum, coefficient| sum * point + coefficient);
        value.is_zero_vartime()
    }

    fn plus(&self, other: &Self) -> Self {
        let mut sum = self.0.clone();
        sum.resize(sum.len().max(other.0.len()), F::ZERO);
        for (sum, term) in sum.iter_mut().zip(&other.0) {
            *sum += term;
        }
        Self::new(sum)
    }

    fn times(&self, other: &Self) -> Self {
        let mut product = vec![F::ZERO; self.0.len() + other.0.len()];
        for (power, left) in self.0.iter().enumerate() {
            for (sum, right) in product[power..].iter_mut().zip(&other.0) {
                *sum += *left * right;
            }
        }
        Self::new(product)
    }

    /// The multiple whose highest coefficient is 1.
    fn monic(&self) -> Self {
        match self.0.last() {
            Some(highest) if *highest != F::ONE => {
                self.times(&Self::number(highest.invert().unwrap_or(F::ZERO)))
            }
            _ => self.clone(),
        }
    }

    /// The quotient and the remainder. The divisor must be monic.
    fn divided(&self, divisor: &Self) -> (Self, Self) {
        let mut remainder = self.0.clone();
        let mut quotient = vec![F::ZERO; remainder.len().saturating_sub(divisor.degree())];
        for (power, factor) in quotient.iter_mut().enumerate().rev() {
            *factor = remainder[power + divisor.degree()];
            for (rest, term) in remainder[power..].iter_mut().zip(&divisor.0) {
                *rest -= *factor * term;
            }
        }
        (Self::new(quotient), Self::new(remainder))
    }

    /// The greatest common divisor, which is monic.
    fn common_factor(&self, other: &Self) -> Self {
        let mut larger = self.monic();
        let mut smaller = other.monic();
        while !smaller.0.is_empty() {
            let remainder = larger.divided(&smaller).1.monic();
            larger = std::mem::replace(&mut smaller, remainder);
        }
        larger
    }

    /// Each root once. A constant has none, not even zero.
    pub(super) fn roots(&self) -> Vec<F> {
        let mut roots = Vec::new();
        self.monic().add_roots(F::ZERO, &mut roots);
        roots
    }

    /// The method of Cantor and Zassenhaus. At a root `r`, the power `(r + shift)^((p - 1) / 2)` is 0, 1 or -1, so
    /// common factors sort the roots into groups. Another shift splits each group again.
    fn add_roots(&self, shift: F, roots: &mut Vec<F>) {
        match self.degree() {
            0 => return,
            1 => return roots.push(-self.0[0]),
            _ => roots.extend(self.is_zero_at(-shift).then_some(-shift)),
        }
        let base = Self(vec![shift, F::ONE]);
        let mut power = Self::number(F::ONE);
        // (p - 1) / 2 is the element -1/2.
        for byte in (-F::TWO_INV).to_repr().into_iter().rev() {
            for bit in (0..u8::BITS).rev() {
                power = power.times(&power);
                if byte >> bit & 1 == 1 {
                    power = power.times(&base);
                }
                power = power.divided(self).1;
            }
        }
        for sign in [F::ONE, -F::ONE] {
            let group = self.common_factor(&power.plus(&Self::number(sign)));
            group.add_roots(shift + F::ONE, roots);
        }
    }
}

// === impl Fraction ===

impl<F: Field> Fraction<F> {
    pub(super) fn number(value: F) -> Self {
        Self {
            numerator: Univariate::number(value),
            denominator: Univariate::number(F::ONE),
        }
    }

    pub(super) fn unknown() -> Self {
        Self {
            numerator: Univariate(vec![F::ZERO, F::ONE]),
            denominator: Univariate::number(F::ONE),
        }
    }

    pub(super) fn degree(&self) -> usize {
        self.numerator.degree().max(self.denominator.degree())
    }

    pub(super) fn plus(&self, other: &Self) -> Self {
        if self.denominator == other.denominator {
            return Self {
                numerator: self.numerator.plus(&other.numerator),
                denominator: self.denominator.clone(),
            };
        }
        let left = self.numerator.times(&other.denominator);
        Self {
            numerator: left.plus(&other.numerator.times(&self.denominator)),
            denominator: self.denominator.times(&other.denominator),
        }
    }

    pub(super) fn times(&self, other: &Self) -> Self {
        Self {
            numerator: self.numerator.times(&other.numerator),
            denominator: self.denominator.times(&other.denominator),
        }
    }

    /// Solves `factor * x + rest = 0` for `x`, in lowest terms. Returns `None` if the factor is always zero.
    pub(super) fn solution(factor: &Self, rest: &Self) -> Option<Self> {
        let numerator = rest.numerator.times(&factor.denominator);
        let denominator = rest.denominator.times(&factor.numerator);
        let scale = denominator.0.last()?.invert().unwrap_or(F::ZERO);
        let common = match denominator.degree() {
            0 => Univariate::number(F::ONE),
            _ => numerator.common_factor(&denominator),
        };
        let reduced =
            |part: Univariate<F>, by| part.times(&Univariate::number(by)).divided(&common).0;
        Some(Self {
            numerator: reduced(numerator, -scale),
            denominator: reduced(denominator, scale),
        })
    }
}

#[cfg(test)]
mod tests {
    use ff::{Field as _, PrimeField as _};
    use pasta_curves::Fp;

    use super::*;

    #[test]
    fn each_root_is_found_once_beside_a_factor_that_has_none() {
        let large = Fp::from(7).pow_vartime([1000]);
        let mut roots = vec![Fp::ZERO, -Fp::ONE, Fp::from(5), large, -large];
        // The generator is no square.
        let rootless = Univariate(vec![-Fp::MULTIPLICATIVE_GENERATOR, Fp::ZERO, Fp::from(9)]);
        let twice = roots.iter().chain(&roots[1..4]);
        let product = twice.fold(rootless, |product, root| {
            product.times(&Univariate(vec![-*root, Fp::ONE]))
        });
        let mut found = product.roots();
        found.sort();
        roots.sort();
        assert_eq!(found, roots);
    }
}
