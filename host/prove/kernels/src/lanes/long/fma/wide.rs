//! The product of two coordinates of BLS12-381, which have eight limbs with B = 2^48.
//!
//! A double holds every multiple of 1 / B up to 32. That is so much room that no sum needs a carry on its way, and the
//! bounds can stand here once. They are those of `a b + c d`, whose low limbs are at most a half:
//!
//! | part | products in a column | its chain moves by | its low part, times B |
//! |---|---|---|---|
//! | the operands | 16 | 4 | 8 |
//! | limbs 9 to 15, *folded* by their weights modulo p | 7 | 1.75 | 3.5 |
//! | the quotient, which is below 6.8 B, times p | 1 | 3.4 | 0.5 |
//!
//! So a chain stays within 8 of its start, and a limb below 22.

use std::{mem::MaybeUninit, slice};

use super::{Fma, Form as _, LIMBS_MAX, Number, Register, VectorOf, centred, limb_count, limbs};
use crate::{
    Coordinate,
    field::power_of_two,
    lanes::{LANES, avx2::in_memory, limbs::unrolled, width::cast},
};

pub(super) const BITS: usize = 48;
const B: f64 = (1_u64 << BITS) as f64;

/// The most multiples of the prime that a product has. The quotient's last rounding leaves a half. The prime's two
/// highest limbs and their inverse are each rounded too, which is worth at most a fifth, and its sum an eighth.
pub(super) const PRIMES_LEFT: f64 = 0.95;

/// Between 16 and 32, a double is rounded to a multiple of 1 / B.
const CHAIN_START: f64 = 24.0;

/// The limbs of an operand. They are read from memory at each use, which leaves the registers to the sums.
type Operand<'a> = &'a [[u64; LANES]];

/// A column of a product. The chain rounds each product to what belongs to the next column, and `low` has the rest.
#[derive(Clone, Copy)]
struct Column<R> {
    chain: R,
    low: R,
}

impl<R: Register> Column<R> {
    #[inline(always)]
    fn new() -> Self {
        Self {
            chain: R::double(CHAIN_START),
            // The compiler leaves out an addition of this zero, but not of the positive one.
            low: R::double(-0.0),
        }
    }

    #[inline(always)]
    fn add(&mut self, a: R, b: R) {
        let moved = a.fma(b, self.chain);
        self.low = self.low.fadd(a.fma(b, self.chain.fsub(moved))).finished();
        self.chain = moved;
    }

    /// Adds its two parts to the first two limbs.
    #[inline(always)]
    fn close(self, limbs: &mut [R]) {
        limbs[0] = self.low.fma(R::double(B), limbs[0]);
        limbs[1] = limbs[1].fadd(self.chain.fsub(R::double(CHAIN_START)));
    }
}

/// Adds the products of limb `i` of `a` to a column. For a square, `b` has the limbs of `a` doubled.
#[inline(always)]
fn add_terms<R: Register, const SQUARE: bool, const PAIR: bool>(
    sum: &mut Column<R>,
    (column, i): (usize, usize),
    [a, b, c, d]: [Operand<'_>; 4],
) {
    let j = column.wrapping_sub(i);
    if j < LIMBS_MAX && (j <= i || !SQUARE) {
        let b = if SQUARE && j == i { a } else { b };
        sum.add(R::load(&a[i]), R::load(&b[j]));
        if PAIR {
            sum.add(R::load(&c[i]), R::load(&d[j]));
        }
    }
}

impl<F: Coordinate, R: Register> Fma<F, R> {
    /// The weights of limbs 9 to 15 modulo p.
    const WIDE_FOLDS: [Number<f64>; 7] = {
        let mut folds = [[0.0; LIMBS_MAX]; 7];
        unrolled!(i in [0 1 2 3 4 5 6] { folds[i] = centred::<F>(power_of_two(BITS * (9 + i), F::ORDER)); });
        folds
    };

    /// As [`Form::product`](super::Form::product). Two columns are summed at a time, because each step of a chain waits
    /// for the one before.
    #[inline(always)]
    pub(super) fn wide_product<const SQUARE: bool, const PAIR: bool>(
        [a, b, c, d]: [&VectorOf<F>; 4],
    ) -> Number<R> {
        debug_assert!(crate::rounding::is_default());
        // This aligns the stack. Otherwise a register that is spilled there can lie across two pages, which is slow.
        in_memory(&MaybeUninit::<R>::uninit());
        let mut doubled = VectorOf::<F>::default();
        if SQUARE {
            Self::store(&mut doubled, &Self::sum(a, a));
        }
        let operand = |vector| cast(slice::from_ref(in_memory(vector)));
        let b = if SQUARE { &doubled } else { b };
        let operands = [operand(a), operand(b), operand(c), operand(d)];

        let mut limbs = [R::double(-0.0); 2 * LIMBS_MAX];
        unrolled!(first in [13 11 9 7] {
            let mut sums = [Column::new(); 2];
            unrolled!(i in [0 1 2 3 4 5 6 7] {
                unrolled!(side in [0 1] { add_terms::<R, SQUARE, PAIR>(&mut sums[side], (first + side, i), operands); });
            });
            unrolled!(side in [1 0] { sums[side].close(&mut limbs[first + side..]); });
        });
        // Limb 8 is carried too, so that a double holds the quotient.
        unrolled!(i in [14 13 12 11 10 9 8] {
            let (whole, rest) = limbs[i].rounded();
            (limbs[i], limbs[i + 1]) = (rest, whole.fma(R::double(1.0 / B), limbs[i + 1]));
        });
        unrolled!(first in [6 4 2 0] {
            let mut sums = [Column::new(); 2];
            unrolled!(i in [0 1 2 3 4 5 6] {
                unrolled!(side in [0 1] {
                    if first + side < 7 {
                        add_terms::<R, SQUARE, PAIR>(&mut sums[side], (first + side, i), operands);
                    }
                });
            });
            unrolled!(i in [6 5 4 3 2 1 0] {
                unrolled!(side in [0 1] { sums[side].add(limbs[9 + i], R::double(Self::WIDE_FOLDS[i][first + side])); });
            });
            unrolled!(side in [1 0] { sums[side].close(&mut limbs[first + side..]); });
        });

        let inverse = const { 1.0 / (Self::PRIME[7] + Self::PRIME[6] / B) };
        let small = limbs[7].fmul(R::double(inverse));
        let (quotient, _) = limbs[8].fma(R::double(inverse * B), small).rounded();
        unrolled!(i in [7 6 5 4 3 2 1 0] {
            let mut sum = Column::new();
            sum.add(quotient, R::double(-Self::PRIME[i] / B));
            sum.close(&mut limbs[i..]);
        });
        // What is left of limb 8 cancels most of limb 7.
        limbs[7] = limbs[8].fma(R::double(B), limbs[7]);
        let low = limbs;
        Self::factor(&limbs!(i => low[i]))
    }
}
