//! A constant that many vectors are multiplied by, prepared so that its products need little reduction.
//!
//! For the constant w and each place i of a limb, it holds the integer `W_i = w 2^(29 i + 58) mod p`. With the limbs
//! a_i of the other operand, `sum_i a_i W_i` is congruent to `a w 2^58`, and is only 33 bits longer than the prime. So
//! two steps of Montgomery's reduction finish it, where a product of two vectors takes nine.
//!
//! A column adds nine products of a factor's limbs, or eighteen of reduced ones, and two of the reduction. That is
//! less than a column of [a product](super::limbs) adds.
//!
//! Long limbs have five such integers. Those of doubles lack the last power of two, as they have no Montgomery form.

use std::array::from_fn;

use super::{
    Digits, LANES, Lanes, Vector, Words,
    width::{Bits, Rows as _, cast, cast_mut},
};
use crate::{
    Field, Integer,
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
    /// Lane i has W_i. The scalar arithmetic has w itself in every lane, and long limbs have one W_i after another.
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

    fn set_first<T: Bits>(&mut self, first: T) {
        cast_mut(&mut self.first.0)[0] = first;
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
        match self.kind.digits() {
            Digits::Words => multiplier.set_first([constant.montgomery(); LANES]),
            Digits::Short => {
                let all = multiples::<F, LIMBS, BITS, STEPS>(constant).map(split);
                multiplier.set_first::<[[i32; LANES]; LIMBS]>(from_fn(|column| {
                    from_fn(|i| all[i][column])
                }));
                multiplier.last = all[LANES];
            }
            #[cfg(target_arch = "x86_64")]
            Digits::Doubles => {
                use super::long::fma::{BITS, centred};
                let all = multiples::<F, 5, BITS, 0>(constant);
                multiplier.set_first::<[[u64; 5]; 5]>(all.map(|[a, b, c, d]| {
                    let limbs = centred::<F>([a, b, c, d, 0, 0]);
                    from_fn(|i| limbs[i].to_bits())
                }));
            }
            #[cfg(all(any(test, avx512), target_arch = "x86_64"))]
            Digits::Ifma => {
                use super::long::ifma::{BITS, split};
                multiplier.set_first(multiples::<F, 5, BITS, STEPS>(constant).map(split::<4, 5>));
            }
        }
        multiplier
    }
}

/// The integers W_i, for so many limbs of so many bits, and so many steps of the reduction.
fn multiples<F: Field, const COUNT: usize, const BITS: usize, const STEPS: usize>(
    constant: F,
) -> [Integer; COUNT] {
    // With an integer in Montgomery's place, a product's words are an integer too.
    let first = constant * F::from_montgomery(const { power_of_two(STEPS * BITS, F::PRIME) });
    let (mut all, next) = (
        [first; COUNT],
        F::from_montgomery(const { power_of_two(256 + BITS, F::PRIME) }),
    );
    for i in 1..COUNT {
        all[i] = all[i - 1] * next;
    }
    all.map(F::montgomery)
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
