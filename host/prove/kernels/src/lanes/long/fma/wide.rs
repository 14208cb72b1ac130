//! The product of two coordinates of BLS12-381, which have eight limbs with B = 2^48.
//!
//! A double holds every multiple of 1 / B up to 32. That is so much room that no sum needs a carry on its way, and the
//! bounds can stand here once. They are those of `a b + c d`, whose low limbs are at most a half. They also hold for
//! `a b` with a factor, which has half as many terms of twice the size:
//!
//! | part | products in a column | its chain moves by | its low part, times B |
//! |---|---|---|---|
//! | the operands | 16 | 4 | 8 |
//! | limbs 9 to 15, *folded* by their weights modulo p | 7 | 1.75 | 3.5 |
//! | the quotient, which is below 6.8 B, times p | 1 | 3.4 | 0.5 |
//!
//! So a chain stays within 8 of its start, and a limb below 22.
//!
//! The processor's decoder limits the speed of this much code, above all on a core with two threads. So with AVX2 both
//! halves of the lanes run the same instructions, and no instruction only copies a register.

use std::{mem::MaybeUninit, slice};

use super::{Doubles, Fma, Form as _, LIMBS_MAX, Number, Part, Register, VectorOf, centred};
use crate::{
    Coordinate,
    field::power_of_two,
    lanes::{
        LANES,
        avx2::in_memory,
        limbs::unrolled,
        width::{cast, cast_mut},
    },
};

pub(super) const BITS: usize = 48;
const B: f64 = (1_u64 << BITS) as f64;

/// The most multiples of the prime that a product has. The quotient's last rounding leaves a half. The prime's two
/// highest limbs and their inverse are each rounded too, which is worth at most a fifth, and its sum an eighth.
pub(super) const PRIMES_LEFT: f64 = 0.95;

/// Between 16 and 32, a double is rounded to a multiple of 1 / B.
const CHAIN_START: f64 = 24.0;

/// Two references to the same value, which the compiler takes for different ones.
///
/// A multiply-add overwrites an operand. To read that from memory again takes one instruction less than to copy it.
type Twice<'a, T> = [&'a T; 2];

/// The weights of limbs 9 to 15 modulo p, in all lanes.
#[repr(align(64))]
struct Folds([[[u64; LANES]; LIMBS_MAX]; 7]);

/// A column of a product. The chain rounds each product to what belongs to the next column, and `low` has the rest.
#[derive(Clone, Copy)]
struct Column<D> {
    chain: D,
    low: D,
}

impl<D: Doubles> Column<D> {
    #[inline(always)]
    fn new() -> Self {
        Self {
            chain: D::double(CHAIN_START),
            // The compiler leaves out an addition of this zero, but not of the positive one.
            low: D::double(-0.0),
        }
    }

    /// `b` and `b_again` are equal.
    #[inline(always)]
    fn add(&mut self, a: D, [b, b_again]: [D; 2]) {
        let moved = a.fma(b, self.chain);
        let rest = a.fma(b_again, self.chain.fsub(moved));
        (self.chain, self.low) = (moved, self.low.fadd(rest).finished());
    }

    /// Adds its two parts to the first two limbs.
    #[inline(always)]
    fn close(self, limbs: &mut [D]) {
        limbs[0] = self.low.fma(D::double(B), limbs[0]);
        limbs[1] = limbs[1].fadd(self.chain.fsub(D::double(CHAIN_START)));
    }
}

/// `a b` in one part of the lanes. For a square, `b` has the limbs of `a` doubled.
#[derive(Clone, Copy)]
struct Product<'a> {
    a: &'a [[u64; LANES]],
    b: Twice<'a, [[u64; LANES]]>,
    part: usize,
}

impl Product<'_> {
    /// Adds its terms to four columns, up to the `last`. Each step of a chain waits for the one before, so the
    /// columns take turns.
    #[inline(always)]
    fn add_to<P: Part, const SQUARE: bool>(
        self,
        sums: &mut [Column<P>; 4],
        first: usize,
        last: usize,
    ) {
        unrolled!(i in [0 1 2 3 4 5 6 7] {
            let a = P::load_part(&self.a[i], self.part);
            unrolled!(side in [0 1 2 3] {
                let j = (first + side).wrapping_sub(i);
                if SQUARE && j == i && first + side <= last {
                    sums[side].add(a, [a; 2]);
                } else if j < LIMBS_MAX && (j < i || !SQUARE) && first + side <= last {
                    let b = [P::load_part(&self.b[0][j], self.part), P::load_part(&self.b[1][j], self.part)];
                    sums[side].add(a, b);
                }
            });
        });
    }
}

impl<F: Coordinate, R: Register> Fma<F, R> {
    const WIDE_FOLDS: Folds = {
        let mut folds = [[[0; LANES]; LIMBS_MAX]; 7];
        unrolled!(i in [0 1 2 3 4 5 6] {
            let weight = centred::<F>(power_of_two(BITS * (9 + i), F::ORDER));
            unrolled!(j in [0 1 2 3 4 5 6 7] { folds[i][j] = [weight[j].to_bits(); LANES]; });
        });
        Folds(folds)
    };

    /// As [`Form::product`](super::Form::product).
    #[inline(always)]
    pub(super) fn wide_product<const SQUARE: bool, const PAIR: bool>(
        [a, b, c, d]: [&VectorOf<F>; 4],
    ) -> Number<R> {
        debug_assert!(crate::rounding::is_default());
        // This aligns the stack. Otherwise a register that is spilled there can lie across two pages, which is slow.
        in_memory(&MaybeUninit::<R>::uninit());
        let (mut doubled, mut out) = (VectorOf::<F>::default(), VectorOf::<F>::default());
        if SQUARE {
            Self::store(&mut doubled, &Self::sum(a, a));
        }
        let b = if SQUARE { &doubled } else { b };
        let operand = |vector| cast(slice::from_ref(in_memory(vector)));
        for part in 0..R::Part::COUNT {
            let product = |a, b| Product {
                a: operand(a),
                b: [operand(b), operand(b)],
                part,
            };
            let limbs = Self::wide_part::<R::Part, SQUARE, PAIR>([product(a, b), product(c, d)]);
            let out = cast_mut(slice::from_mut(&mut out));
            unrolled!(i in [0 1 2 3 4 5 6 7] { limbs[i].store_part(&mut out[i], part); });
        }
        Self::load(&out)
    }

    /// The reduced product, or the sum of both with `PAIR`, in the first eight limbs.
    #[inline(always)]
    fn wide_part<P: Part, const SQUARE: bool, const PAIR: bool>(
        products: [Product<'_>; 2],
    ) -> [P; 2 * LIMBS_MAX] {
        let folds: Twice<'_, Folds> = [in_memory(&Self::WIDE_FOLDS), in_memory(&Self::WIDE_FOLDS)];
        let mut limbs = [P::double(-0.0); 2 * LIMBS_MAX];
        unrolled!(first in [11 7 4 0] {
            let (mut sums, is_high) = ([Column::new(); 4], first >= 7);
            let last = if is_high { 14 } else { 6 };
            products[0].add_to::<P, SQUARE>(&mut sums, first, last);
            if PAIR {
                products[1].add_to::<P, SQUARE>(&mut sums, first, last);
            }
            if !is_high {
                unrolled!(i in [6 5 4 3 2 1 0] {
                    unrolled!(side in [0 1 2 3] {
                        let j = first + side;
                        let weight = [P::load_part(&folds[0].0[i][j], 0), P::load_part(&folds[1].0[i][j], 0)];
                        sums[side].add(limbs[9 + i], weight);
                    });
                });
            }
            unrolled!(side in [3 2 1 0] { sums[side].close(&mut limbs[first + side..]); });
            if first == 7 {
                // Limb 8 is carried too, so that a double holds the quotient.
                unrolled!(i in [14 13 12 11 10 9 8] { Self::carry(&mut limbs[i..]); });
            }
        });

        let inverse = const { 1.0 / (Self::PRIME[7] + Self::PRIME[6] / B) };
        let small = limbs[7].fmul(P::double(inverse));
        let (quotient, _) = limbs[8].fma(P::double(inverse * B), small).rounded();
        unrolled!(i in [7 6 5 4 3 2 1 0] {
            let mut sum = Column::new();
            sum.add(quotient, [P::double(-Self::PRIME[i] / B); 2]);
            sum.close(&mut limbs[i..]);
        });
        // What is left of limb 8 cancels most of limb 7.
        limbs[7] = limbs[8].fma(P::double(B), limbs[7]);
        unrolled!(i in [6 5 4 3 2 1 0] { Self::carry(&mut limbs[i..]); });
        limbs
    }
}
