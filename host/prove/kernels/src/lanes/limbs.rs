//! Short limbs, for multipliers of 32 bits, and the macros that the arithmetics share.
//!
//! An element x is held as an integer congruent to x * 2^(n b), in n signed limbs of b bits: 9 of 29, or 14 of 28.
//! Row i of a vector has limb i of all eight elements. A *reduced* element lies between -p and p, and each limb is at
//! most 2^b + 4 in size. A *factor* is the plain sum or difference of two reduced elements.
//!
//! A column of a product adds at most n products of limbs, each about 2 * 2^(2 b) with one factor, and n products of
//! the reduction, each below 2^(2 b). [`Limbs::PRIME`] asserts that this is below 2^63, so no column overflows.

use std::marker::PhantomData;

use super::{VectorOf, Words};
use crate::{
    Coordinate,
    field::{bits_from, power_of_two, word_inverse},
};

/// The most limbs of an element.
pub(super) const LIMBS_MAX: usize = 14;

/// The limbs of one number.
pub(super) type Number = [i32; LIMBS_MAX];

/// The constants of a field.
pub(super) struct Limbs<F>(PhantomData<F>);

impl<F: Coordinate> Limbs<F> {
    pub(super) const WORDS: usize = size_of::<F::Words>() / 8;
    pub(super) const COUNT: usize = size_of::<VectorOf<F>>() / 32;
    pub(super) const BITS: usize = F::Words::LIMB_BITS;
    pub(super) const MASK: i32 = (1 << Self::BITS) - 1;

    pub(super) const PRIME: Number = {
        assert!((3 * Self::COUNT as u128 + 1) << (2 * Self::BITS) < 1 << 63);
        Self::split(F::ORDER)
    };
    /// The prime's inverse modulo 2^b.
    pub(super) const INVERSE: i32 = word_inverse(F::ORDER[0]) as i32 & Self::MASK;

    /// Factors that change the power of two which an element is multiplied by.
    pub(super) const FROM_LIBRARY: Number =
        Self::two_to(2 * Self::COUNT * Self::BITS - 64 * Self::WORDS);
    pub(super) const TO_LIBRARY: Number = Self::two_to(64 * Self::WORDS);
    pub(super) const FROM_INTEGER: Number = Self::two_to(2 * Self::COUNT * Self::BITS);
    pub(super) const TO_INTEGER: Number = Self::two_to(0);

    const fn split(integer: [u64; 6]) -> Number {
        let (mut limbs, mut limb) = ([0; LIMBS_MAX], 0);
        while limb < Self::COUNT {
            limbs[limb] = bits_from(&integer, Self::BITS * limb) as i32 & Self::MASK;
            limb += 1;
        }
        limbs
    }

    const fn two_to(exponent: usize) -> Number {
        Self::split(power_of_two(exponent, F::ORDER))
    }

    /// The bits that stay in limb `i` when the rest is carried. The last limb keeps all, and so the sign.
    #[inline(always)]
    pub(super) const fn kept(i: usize) -> i32 {
        if i + 1 < Self::COUNT { Self::MASK } else { -1 }
    }
}

/// Repeats a block for each number, so that every index is a constant.
macro_rules! unrolled {
    ($index:ident in [$($number:literal)*] $body:block) => {$({
        let $index: usize = $number;
        $body
    })*};
    ($index:ident below $count:expr, $body:block) => {
        unrolled!($index in [0 1 2 3 4 5 6 7 8 9 10 11 12 13] below $count, $body)
    };
    ($index:ident in [$($number:literal)*] below $count:expr, $body:block) => {{$(
        if const { $number < $count } {
            let $index: usize = $number;
            $body
        }
    )*}};
}

/// Defines the four multiplications by `Self::product`.
///
/// That function computes `a b`, with `SQUARE` `a a`, and with `PAIR` `a b + c d`. Without `a`, `out` stands for it.
macro_rules! products {
    ($(#[$attribute:meta])*) => {
        $(#[$attribute])*
        pub(super) fn mul(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
            Self::product::<false, false>(out, Some(a), b, a, b);
        }

        $(#[$attribute])*
        pub(super) fn mul_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
            Self::product::<false, false>(a, None, b, b, b);
        }

        $(#[$attribute])*
        pub(super) fn square(out: &mut VectorOf<F>, a: &VectorOf<F>) {
            Self::product::<true, false>(out, Some(a), a, a, a);
        }

        $(#[$attribute])*
        pub(super) fn mul_pair(
            out: &mut VectorOf<F>,
            a: &VectorOf<F>,
            b: &VectorOf<F>,
            c: &VectorOf<F>,
            d: &VectorOf<F>,
        ) {
            Self::product::<false, true>(out, Some(a), b, c, d);
        }
    };
}

/// Defines the four conversions by `Self::enter` and `Self::leave`.
macro_rules! conversions {
    ($(#[$attribute:meta])*) => {
        $(#[$attribute])*
        pub(super) fn load_elements(out: &mut VectorOf<F>, elements: &[F; LANES]) {
            Self::enter(out, &each_lane(|lane| elements[lane].words()), &Limbs::<F>::FROM_LIBRARY);
        }

        $(#[$attribute])*
        pub(super) fn elements(a: &VectorOf<F>) -> [F; LANES] {
            let integers = Self::leave(a, &Limbs::<F>::TO_LIBRARY);
            each_lane(|lane| F::from_words(integers[lane]))
        }

        $(#[$attribute])*
        pub(super) fn load_integers(out: &mut VectorOf<F>, integers: &[F::Words; LANES]) {
            Self::enter(out, integers, &Limbs::<F>::FROM_INTEGER);
        }

        $(#[$attribute])*
        pub(super) fn integers(a: &VectorOf<F>) -> [F::Words; LANES] {
            Self::leave(a, &Limbs::<F>::TO_INTEGER)
        }
    };
}

pub(super) use {conversions, products, unrolled};
