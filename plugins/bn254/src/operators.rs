//! The operators of [`Fr`], for values and references as `ff` asks for them.

use std::iter::{Product, Sum};
use std::ops::{Add, AddAssign, Mul, MulAssign, Neg, Sub, SubAssign};

use ff::Field as _;

use super::{Fr, limbs};

macro_rules! operator {
    ($operator:ident, $method:ident, $assign:ident, $assign_method:ident, $function:path) => {
        impl $operator<&Fr> for &Fr {
            type Output = Fr;

            #[inline]
            fn $method(self, other: &Fr) -> Fr {
                Fr($function(self.0, other.0))
            }
        }

        impl $operator<&Fr> for Fr {
            type Output = Fr;

            #[inline]
            fn $method(self, other: &Fr) -> Fr {
                Fr($function(self.0, other.0))
            }
        }

        impl $operator<Fr> for &Fr {
            type Output = Fr;

            #[inline]
            fn $method(self, other: Fr) -> Fr {
                Fr($function(self.0, other.0))
            }
        }

        impl $operator for Fr {
            type Output = Fr;

            #[inline]
            fn $method(self, other: Fr) -> Fr {
                Fr($function(self.0, other.0))
            }
        }

        impl $assign for Fr {
            #[inline]
            fn $assign_method(&mut self, other: Fr) {
                self.0 = $function(self.0, other.0);
            }
        }

        impl $assign<&Fr> for Fr {
            #[inline]
            fn $assign_method(&mut self, other: &Fr) {
                self.0 = $function(self.0, other.0);
            }
        }
    };
}

operator!(Add, add, AddAssign, add_assign, limbs::add);
operator!(Sub, sub, SubAssign, sub_assign, limbs::subtract);
operator!(Mul, mul, MulAssign, mul_assign, limbs::multiply);

impl Neg for Fr {
    type Output = Self;

    #[inline]
    fn neg(self) -> Self {
        Self::ZERO - self
    }
}

impl Neg for &Fr {
    type Output = Fr;

    #[inline]
    fn neg(self) -> Fr {
        -*self
    }
}

impl Sum for Fr {
    fn sum<I: Iterator<Item = Self>>(values: I) -> Self {
        values.fold(Self::ZERO, Add::add)
    }
}

impl<'a> Sum<&'a Self> for Fr {
    fn sum<I: Iterator<Item = &'a Self>>(values: I) -> Self {
        values.fold(Self::ZERO, Add::add)
    }
}

impl Product for Fr {
    fn product<I: Iterator<Item = Self>>(values: I) -> Self {
        values.fold(Self::ONE, Mul::mul)
    }
}

impl<'a> Product<&'a Self> for Fr {
    fn product<I: Iterator<Item = &'a Self>>(values: I) -> Self {
        values.fold(Self::ONE, Mul::mul)
    }
}
