//! Unsigned integers that hold a few times a field's modulus.
//!
//! A library would do, but a new dependency of this crate outdates the lock file of every existing plugin.

use std::cmp::Ordering;
use std::fmt;

use aureole_ir::FieldElement;

use crate::cells::Field;

const LIMBS: usize = 5;

/// An integer below 2^320, with its lowest limb first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wide([u64; LIMBS]);

// === impl Wide ===

impl Wide {
    pub(crate) const ZERO: Self = Self::small(0);
    pub(crate) const ONE: Self = Self::small(1);

    pub(crate) const fn small(value: u64) -> Self {
        Self([value, 0, 0, 0, 0])
    }

    pub(crate) fn of<F: Field>(value: F) -> Self {
        let [a, b, c, d] = FieldElement(value.to_repr()).to_limbs();
        Self([a, b, c, d, 0])
    }

    /// The lesser of a value and its negation, and whether that is the negation.
    pub(crate) fn signed<F: Field>(value: F) -> (Self, bool) {
        (Self::of(value), false).min((Self::of(-value), true))
    }

    /// The element with this value, which must be below the modulus.
    pub(crate) fn element<F: Field>(self) -> F {
        let [a, b, c, d, _] = self.0;
        F::from_repr(FieldElement::from_limbs([a, b, c, d]).0).unwrap_or(F::ZERO)
    }

    pub(crate) fn to_u64(self) -> Option<u64> {
        (self.bits() <= 64).then_some(self.0[0])
    }

    pub(crate) fn bits(self) -> u32 {
        let top = self.0.iter().rposition(|it| *it != 0);
        top.map_or(0, |at| 64 * (at as u32 + 1) - self.0[at].leading_zeros())
    }

    pub(crate) fn checked_add(mut self, other: Self) -> Option<Self> {
        let mut carry = 0;
        for (limb, other) in self.0.iter_mut().zip(other.0) {
            let sum = u128::from(*limb) + u128::from(other) + carry;
            (*limb, carry) = (sum as u64, sum >> 64);
        }
        (carry == 0).then_some(self)
    }

    pub(crate) fn checked_sub(mut self, other: Self) -> Option<Self> {
        let mut borrow = 0;
        for (limb, other) in self.0.iter_mut().zip(other.0) {
            let difference = i128::from(*limb) - i128::from(other) + borrow;
            (*limb, borrow) = (difference as u64, difference >> 64);
        }
        (borrow == 0).then_some(self)
    }

    pub(crate) fn saturating_sub(self, other: Self) -> Self {
        self.checked_sub(other).unwrap_or_default()
    }

    pub(crate) fn checked_mul(self, other: Self) -> Option<Self> {
        let mut product = [0_u64; 2 * LIMBS];
        for (at, limb) in self.0.into_iter().enumerate().filter(|it| it.1 != 0) {
            let mut carry = 0;
            for (to, other) in product[at..].iter_mut().zip(other.0) {
                let sum = u128::from(limb) * u128::from(other) + u128::from(*to) + carry;
                (*to, carry) = (sum as u64, sum >> 64);
            }
            product[at + LIMBS] = carry as u64;
        }
        (product[LIMBS..] == [0; LIMBS]).then(|| Self(std::array::from_fn(|at| product[at])))
    }

    /// The quotient and the remainder. The divisor is not zero.
    pub(crate) fn divide(mut self, divisor: Self) -> (Self, Self) {
        if let Some(divisor) = divisor.to_u64().map(u128::from) {
            let mut rest = 0;
            for limb in self.0.iter_mut().rev() {
                let part = rest << 64 | u128::from(*limb);
                (*limb, rest) = ((part / divisor) as u64, part % divisor);
            }
            return (self, Self::small(rest as u64));
        }
        let mut quotient = Self::ZERO;
        for shift in (0..=self.bits().saturating_sub(divisor.bits()) as usize).rev() {
            if let Some(rest) = self.checked_sub(divisor.shifted(shift)) {
                quotient.0[shift / 64] |= 1 << (shift % 64);
                self = rest;
            }
        }
        (quotient, self)
    }

    fn shifted(self, bits: usize) -> Self {
        let limb = |at: usize, below| at.checked_sub(below).map_or(0, |at| u128::from(self.0[at]));
        Self(std::array::from_fn(|at| {
            let pair = limb(at, bits / 64) << 64 | limb(at, bits / 64 + 1);
            (pair << (bits % 64) >> 64) as u64
        }))
    }
}

impl Ord for Wide {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.iter().rev().cmp(other.0.iter().rev())
    }
}

impl PartialOrd for Wide {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Wide {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.divide(Self::small(10_u64.pow(19))) {
            (Self::ZERO, low) => write!(f, "{}", low.0[0]),
            (high, low) => write!(f, "{high}{:019}", low.0[0]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_product_plus_a_remainder_divides_back_and_an_overflow_is_refused() {
        let large = Wide([u64::MAX, 7, 1 << 40, 0, 0]);
        for divisor in [Wide::small(10), Wide([3, u64::MAX, 0, 0, 0])] {
            let sum = large
                .checked_mul(divisor)
                .and_then(|it| it.checked_add(Wide::small(9)));
            assert_eq!(
                sum.map(|it| it.divide(divisor)),
                Some((large, Wide::small(9)))
            );
        }
        assert_eq!(large.checked_mul(large), None);
        assert_eq!(Wide::ONE.checked_sub(large), None);
        assert_eq!(
            Wide::ONE.shifted(100).to_string(),
            (1_u128 << 100).to_string()
        );
    }
}
