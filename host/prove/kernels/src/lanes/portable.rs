//! The operations of [`Lanes`](super::Lanes) on [limbs](super::limbs), for every processor but x86-64.
//!
//! Only the steps of a product depend on the processor. All other operations are loops over the lanes, which the
//! compiler turns into vector instructions where the target has them.

#[cfg_attr(target_arch = "aarch64", path = "portable/neon.rs")]
#[cfg_attr(not(target_arch = "aarch64"), path = "portable/plain.rs")]
mod steps;

use std::{hint::black_box, marker::PhantomData};

use self::steps::{Sum, WIDTH};
use super::{
    LANES, Multiplier, Vector, VectorOf, each_lane,
    limbs::{LIMBS_MAX, Limbs, Number, conversions, products, unrolled},
    multiplier::{LIMBS, STEPS, scalings},
    width::Rows as _,
};
use crate::{Coordinate, Field};

pub(super) struct Portable<F>(PhantomData<F>);

impl<F: Coordinate> Portable<F> {
    const LIMBS: usize = Limbs::<F>::COUNT;
    const LAST: usize = Self::LIMBS - 1;
    const BITS: usize = Limbs::<F>::BITS;
    const PRIME: Number = Limbs::<F>::PRIME;

    /// The limbs of -p.
    #[inline(always)]
    fn negated() -> Number {
        let mut negated = Self::PRIME;
        unrolled!(i below Self::LIMBS, { negated[i] = -negated[i]; });
        steps::constants(negated)
    }

    /// Montgomery's multiplication, column by column. The digits of the reduction are signed, which centres the result
    /// within 0.6 p of zero.
    #[inline(never)]
    fn product<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        let (negated, mut sink) = (Self::negated(), Sum::zero());
        // If the prime's first limb is one, a digit is the column's low bits, and a rounded carry takes it away.
        let is_rounded = Self::PRIME[0] == 1;
        for group in 0..LANES / WIDTH {
            let lane = WIDTH * group;
            let [mut x, mut y, mut digits] = [[steps::splat(0); LIMBS_MAX]; 3];
            let mut below = Sum::zero();
            unrolled!(half in [0 1] { unrolled!(i below Self::LIMBS, {
                let (column, mut sum) = (half * Self::LIMBS + i, Sum::zero());
                if half == 0 {
                    x[i] = steps::load(a.unwrap_or(out).row(i), lane);
                    y[i] = if SQUARE { steps::twice(x[i]) } else { steps::load(b.row(i), lane) };
                }
                unrolled!(j below Self::LIMBS, {
                    let k = column.wrapping_sub(j);
                    if k < Self::LIMBS && (!SQUARE || j <= k) {
                        sum = sum.plus_product(x[k], if SQUARE && j == k { x[j] } else { y[j] });
                    }
                    if k < Self::LIMBS && PAIR {
                        sum = sum.plus_product(steps::load(c.row(j), lane), steps::load(d.row(k), lane));
                    }
                });
                sum = sum.finished(&mut sink);
                unrolled!(j below Self::LIMBS, {
                    let k = column.wrapping_sub(j);
                    if 0 < k && k < Self::LIMBS && Self::PRIME[k] != 0 {
                        sum = sum.plus_product(digits[j], steps::splat(negated[k]));
                    }
                });
                below = sum.plus_carry(below, Self::BITS, is_rounded && column <= Self::LIMBS);
                if half == 0 {
                    digits[i] = below.digit(Limbs::<F>::INVERSE, Self::BITS);
                    if !is_rounded {
                        below = below.plus_product(digits[i], steps::splat(negated[0]));
                    }
                    below = below.finished(&mut sink);
                } else {
                    below.store(Limbs::<F>::kept(i), out.row_mut(i), lane);
                }
            }); });
        }
    }

    products!();

    /// Sets each limb to a function of its row, its lane and its old value.
    #[inline(always)]
    fn plain(out: &mut VectorOf<F>, limb: impl Fn(usize, usize, i32) -> i32) {
        for lane in 0..LANES {
            unrolled!(i below Self::LIMBS, { out.row_mut(i)[lane] = limb(i, lane, out.row(i)[lane]); });
        }
    }

    /// As `plain`, and reduces the factor: takes p away or adds it if the value is beyond p / 2, then carries once.
    #[inline(always)]
    fn reduced(out: &mut VectorOf<F>, limb: impl Fn(usize, usize, i32) -> i32) {
        let half = Self::PRIME[Self::LAST] / 2;
        for lane in 0..LANES {
            let top = limb(Self::LAST, lane, out.row(Self::LAST)[lane]);
            let (sign, mut last) = (((half - top) >> 31) - ((half + top) >> 31), 0);
            unrolled!(i below Self::LIMBS, {
                let carry = last >> Self::BITS;
                last = limb(i, lane, out.row(i)[lane]) + sign * Self::PRIME[i];
                out.row_mut(i)[lane] = (last & Limbs::<F>::kept(i)) + carry;
            });
        }
    }

    #[inline(never)]
    pub(super) fn add(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::reduced(out, |i, lane, _| a.row(i)[lane] + b.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn add_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::reduced(a, |i, lane, a| a + b.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn add_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::plain(out, |i, lane, _| a.row(i)[lane] + b.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn sub(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::reduced(out, |i, lane, _| a.row(i)[lane] - b.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn sub_from(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::reduced(a, |i, lane, a| b.row(i)[lane] - a);
    }

    #[inline(never)]
    pub(super) fn sub_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::plain(out, |i, lane, _| a.row(i)[lane] - b.row(i)[lane]);
    }

    // These three make no copy of a vector, because a copy is a call out of WebAssembly.
    #[inline(never)]
    pub(super) fn third_root(x: &mut VectorOf<F>, other: &VectorOf<F>, sum: &mut VectorOf<F>) {
        Self::reduced(sum, |i, lane, sum| sum - other.row(i)[lane]);
        Self::reduced(sum, |i, lane, rest| rest - x.row(i)[lane]);
        Self::plain(sum, |i, lane, third| x.row(i)[lane] - third);
        Self::plain(x, |i, lane, x| x - sum.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn butterfly(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        Self::plain(b, |i, lane, b| a.row(i)[lane] - b);
        Self::reduced(a, |i, lane, a| 2 * a - b.row(i)[lane]);
    }

    #[inline(never)]
    pub(super) fn sum_and_difference(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        Self::butterfly(a, b);
        Self::reduced(b, |_, _, b| b);
    }

    #[inline(never)]
    pub(super) fn negate_lanes(a: &mut VectorOf<F>, flags: &[u32; LANES]) {
        let odd = each_lane(|lane| (flags[lane] << 31) as i32 >> 31);
        Self::plain(a, |_, lane, a| (a ^ odd[lane]) - odd[lane]);
    }

    #[inline(never)]
    pub(super) fn shift(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, by: usize) {
        Self::plain(out, |i, lane, _| {
            let from = if lane + by < LANES { a } else { b };
            from.row(i)[(lane + by) % LANES]
        });
    }

    #[inline(never)]
    pub(super) fn transpose(out: [&mut VectorOf<F>; LANES], rows: [&VectorOf<F>; LANES]) {
        for (row, out) in out.into_iter().enumerate() {
            Self::plain(out, |i, lane, _| rows[lane].row(i)[row]);
        }
    }

    /// A packed element is the lane's integer in two's complement.
    #[inline(never)]
    pub(super) fn unpack(out: &mut VectorOf<F>, lanes: [&F::Words; LANES]) {
        for (lane, words) in lanes.into_iter().enumerate() {
            if cfg!(target_arch = "wasm32") {
                // Vectorised for SIMD128, this loop is slower.
                black_box(());
            }
            let words = *words;
            let words = words.as_ref();
            unrolled!(i below Self::LIMBS, {
                let (word, bit) = (Self::BITS * i / 64, Self::BITS * i % 64);
                let limb = match i < Self::LAST && bit + Self::BITS > 64 {
                    true => (words[word] >> bit | words[word + 1] << (64 - bit)) as i32,
                    false => (words[word] as i64 >> bit) as i32,
                };
                out.row_mut(i)[lane] = limb & Limbs::<F>::kept(i);
            });
        }
    }

    #[inline(never)]
    pub(super) fn pack(a: &VectorOf<F>) -> [F::Words; LANES] {
        let mut packed = [F::Words::default(); LANES];
        for (lane, words) in packed.iter_mut().enumerate() {
            let (words, mut carry) = (words.as_mut(), 0);
            unrolled!(i below Self::LIMBS, {
                let (word, bit) = (Self::BITS * i / 64, Self::BITS * i % 64);
                carry = (carry >> Self::BITS) + a.row(i)[lane];
                let limb = u64::from((carry & Limbs::<F>::kept(i)) as u32);
                words[word] = if i == 0 { limb } else { words[word] | limb << bit };
                if i < Self::LAST && bit + Self::BITS >= 64 {
                    words[word + 1] = limb >> (64 - bit);
                }
            });
        }
        packed
    }

    /// The same number in each lane.
    fn spread(number: &Number) -> VectorOf<F> {
        let mut vector = VectorOf::<F>::default();
        Self::plain(&mut vector, |i, _, _| number[i]);
        vector
    }

    /// Integers below the prime, times a factor.
    #[inline(never)]
    fn enter(out: &mut VectorOf<F>, integers: &[F::Words; LANES], factor: &Number) {
        Self::unpack(out, integers.each_ref());
        Self::mul_assign(out, &Self::spread(factor));
    }

    /// The lanes times a factor, as integers below the prime.
    #[inline(never)]
    fn leave(a: &VectorOf<F>, factor: &Number) -> [F::Words; LANES] {
        let mut product = Self::spread(factor);
        Self::mul_assign(&mut product, a);
        // Of a product's limbs only the last has a sign.
        let last = *product.row(Self::LAST);
        Self::plain(&mut product, |i, lane, limb| {
            limb + (last[lane] >> 31 & Self::PRIME[i])
        });
        Self::pack(&product)
    }

    conversions!();
}

impl<F: Field> Portable<F> {
    /// Multiplies by [prepared constants](super::multiplier). The digits and the carries are those of a product.
    #[inline(never)]
    #[allow(
        unused_assignments,
        reason = "the last column has the branch of the first too"
    )]
    fn scaled<const PAIR: bool>(
        out: &mut Vector,
        a: Option<&Vector>,
        m: &Multiplier,
        c: &Vector,
        n: &Multiplier,
    ) {
        let (negated, mut sink, is_rounded) = (Self::negated(), Sum::zero(), Self::PRIME[0] == 1);
        for group in 0..LANES / WIDTH {
            let (lane, mut below) = (WIDTH * group, Sum::zero());
            let [mut x, mut z, mut digits] = [[steps::splat(0); LIMBS]; 3];
            unrolled!(i in [0 1 2 3 4 5 6 7 8] {
                x[i] = steps::load(a.unwrap_or(out).row(i), lane);
                z[i] = steps::load(c.row(i), lane);
            });
            unrolled!(column in [0 1 2 3 4 5 6 7 8 9 10] {
                let mut sum = Sum::zero();
                unrolled!(i in [0 1 2 3 4 5 6 7 8] {
                    if column < LIMBS {
                        sum = sum.plus_product(x[i], steps::splat(m.limb(i, column)));
                    }
                    if column < LIMBS && PAIR {
                        sum = sum.plus_product(z[i], steps::splat(n.limb(i, column)));
                    }
                });
                sum = sum.finished(&mut sink);
                unrolled!(step in [0 1] {
                    let j = column.wrapping_sub(step);
                    if 0 < j && j < LIMBS && Self::PRIME[j] != 0 {
                        sum = sum.plus_product(digits[step], steps::splat(negated[j]));
                    }
                });
                below = sum.plus_carry(below, Self::BITS, is_rounded && column <= STEPS);
                if let Some(i) = column.checked_sub(STEPS) {
                    below.store(Limbs::<F>::kept(i), out.row_mut(i), lane);
                } else {
                    let digit = below.digit(Limbs::<F>::INVERSE, Self::BITS);
                    digits[column % STEPS] = digit;
                    if !is_rounded {
                        below = below.plus_product(digit, steps::splat(negated[0]));
                    }
                }
            });
        }
    }

    scalings!();
}
