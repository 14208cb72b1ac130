//! A constant that many vectors are multiplied by, prepared so that its products need little reduction.
//!
//! For the constant w and each place i of a limb, it holds the integer `W_i = w 2^(29 i + 58) mod p`. With the limbs
//! a_i of the other operand, `sum_i a_i W_i` is congruent to `a w 2^58`, and is only 33 bits longer than the prime. So
//! two steps of Montgomery's reduction finish it, where a product of two vectors takes nine.
//!
//! A column adds nine products of a factor's limbs, or eighteen of reduced ones, and two of the reduction. That is
//! less than a column of [a product](super::limbs) adds.

use std::array::from_fn;

use super::{
    LANES, Lanes, Vector, Words,
    width::{Bits, Rows as _, cast},
};
use crate::{
    Arithmetic, Field, Integer,
    field::{bits_from, power_of_two},
};

/// The limbs of a [`Field`]'s element.
pub(super) const LIMBS: usize = 9;

/// The steps of the reduction.
pub(super) const STEPS: usize = 2;

const BITS: usize = <Integer as Words>::LIMB_BITS;

/// A constant, in the form of the arithmetic that made it.
#[derive(Clone, Copy, Default)]
pub(crate) struct Multiplier {
    /// Lane i has W_i. The scalar arithmetic has w itself in every lane.
    first: Vector,
    /// The limbs of W_8.
    last: [i32; LIMBS],
}

impl Multiplier {
    /// The first rows, as the arithmetic that made them reads them.
    #[inline(always)]
    pub(super) fn first<T: Bits>(&self) -> &T {
        &cast(&self.first.0)[0]
    }

    /// Limb `column` of `W_i`.
    #[inline(always)]
    pub(super) fn limb(&self, i: usize, column: usize) -> i32 {
        *(self.first.row(column).get(i)).unwrap_or(&self.last[column])
    }
}

impl<F: Field> Lanes<F> {
    /// Prepares a constant. That takes about as long as three products of vectors.
    pub(crate) fn multiplier(self, constant: F) -> Multiplier {
        let mut multiplier = Multiplier::default();
        if self.arithmetic == Arithmetic::SCALAR {
            self.load_elements(&mut multiplier.first.0, &[constant; LANES]);
            return multiplier;
        }
        // With an integer in Montgomery's place, a product's words are an integer too.
        let mut shifted =
            constant * F::from_montgomery(const { power_of_two(STEPS * BITS, F::PRIME) });
        let next = F::from_montgomery(const { power_of_two(256 + BITS, F::PRIME) });
        for i in 0..LIMBS - 1 {
            for (column, limb) in split(shifted.montgomery()).into_iter().enumerate() {
                multiplier.first.row_mut(column)[i] = limb;
            }
            shifted *= next;
        }
        multiplier.last = split(shifted.montgomery());
        multiplier
    }
}

fn split(integer: Integer) -> [i32; LIMBS] {
    from_fn(|limb| bits_from(&integer, BITS * limb) as i32 & ((1 << BITS) - 1))
}

/// Defines the three multiplications by `Self::scaled`.
///
/// That function computes `a m`, and with `PAIR` `a m + c n`. Without `a`, `out` stands for it.
macro_rules! scalings {
    ($(#[$attribute:meta])*) => {
        $(#[$attribute])*
        pub(super) fn scale(out: &mut Vector, a: &Vector, m: &Multiplier) {
            Self::scaled::<false>(out, Some(a), m, a, m);
        }

        $(#[$attribute])*
        pub(super) fn scale_assign(a: &mut Vector, m: &Multiplier) {
            Self::scaled::<false>(a, None, m, m.first(), m);
        }

        $(#[$attribute])*
        pub(super) fn scale_pair(out: &mut Vector, a: &Vector, m: &Multiplier, c: &Vector, n: &Multiplier) {
            Self::scaled::<true>(out, Some(a), m, c, n);
        }
    };
}

pub(super) use scalings;
