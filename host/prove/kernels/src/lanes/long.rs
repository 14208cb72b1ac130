//! Long limbs, for multipliers of 52 bits: what [IFMA](ifma) and [FMA](fma) share.
//!
//! An element has five limbs of 64 bits, or eight for 384 bits. Rows 2 i and 2 i + 1 of a vector have limb i of all
//! eight elements. The arithmetic is written once, for any [`Register`], and inlined into the functions here, which
//! enable that register's instructions.

pub(super) mod fma;
#[cfg(any(test, avx512))]
pub(super) mod ifma;
mod register;
mod ymm;
#[cfg(avx512)]
mod zmm;

use std::{marker::PhantomData, slice};

use self::register::Register;
use super::{
    LANES, Multiplier, Words, each_lane,
    limbs::unrolled,
    width::{cast, cast_mut},
};
use crate::Coordinate;

/// The most limbs of an element.
const LIMBS_MAX: usize = 8;

/// The limbs of eight elements, in registers.
type Number<R> = [R; LIMBS_MAX];

/// [A prepared constant](super::multiplier): the limbs of its multiple for each limb of the other operand.
type Prepared = [[u64; 5]; 5];

type VectorOf<F> = <<F as Coordinate>::Words as Words>::Largest;

const fn limb_count<F: Coordinate>() -> usize {
    size_of::<VectorOf<F>>() / size_of::<[u64; LANES]>()
}

/// An expression for each limb of the field `F`. A closure would not get the register's instructions.
macro_rules! limbs {
    ($index:ident => $limb:expr) => {{
        let mut limbs = const { [R::ZERO; LIMBS_MAX] };
        unrolled!($index in [0 1 2 3 4 5 6 7] below limb_count::<F>(), { limbs[$index] = $limb; });
        limbs
    }};
}
use limbs;

/// How long limbs stand for the elements of `F`.
trait Form<F: Coordinate, R: Register> {
    /// The bits of a limb.
    const BITS: usize;

    /// The sum of two limbs.
    fn plus(a: R, b: R) -> R;
    /// Their difference.
    fn minus(a: R, b: R) -> R;
    /// Reduces `a + b`, `a - b` or `a - b - c` of reduced elements.
    fn reduced(a: &Number<R>) -> Number<R>;
    /// Makes a factor of `a + b` or `a - b`.
    fn factor(a: &Number<R>) -> Number<R>;
    /// Negates the lanes whose bits in `mask` are all set.
    fn negated(a: &Number<R>, mask: R) -> Number<R>;
    /// `a b`, with `SQUARE` `a a`, and with `PAIR` `a b + c d`.
    fn product<const SQUARE: bool, const PAIR: bool>(operands: [&VectorOf<F>; 4]) -> Number<R>;
    /// `a m`, and with `PAIR` `a m + c n`.
    fn scaled<const PAIR: bool>(
        a: &VectorOf<F>,
        m: &Prepared,
        c: &VectorOf<F>,
        n: &Prepared,
    ) -> Number<R>;
    /// The digits of the packed elements.
    fn packed(a: &Number<R>) -> Number<R>;
    /// The reverse of [`Form::packed`].
    fn unpacked(digits: &Number<R>) -> Number<R>;
    /// The digits of the integers below the prime that the limbs are congruent to.
    fn digits(a: &Number<R>) -> Number<R>;
    /// The reverse of [`Form::digits`].
    fn from_digits(digits: &Number<R>) -> Number<R>;

    /// The limbs of the factors that take integers into this form and out of it, if it needs any.
    const FOR_INTEGERS: Option<[Number<u64>; 2]>;
    /// The same for the Montgomery form of the field's library.
    const FOR_LIBRARY: [Number<u64>; 2];

    #[inline(always)]
    fn load(a: &VectorOf<F>) -> Number<R> {
        limbs!(i => R::load(&cast(slice::from_ref(a))[i]))
    }

    #[inline(always)]
    fn store(out: &mut VectorOf<F>, a: &Number<R>) {
        let out = cast_mut(slice::from_mut(out));
        unrolled!(i in [0 1 2 3 4 5 6 7] below limb_count::<F>(), { a[i].store(&mut out[i]); });
    }

    #[inline(always)]
    fn sum(a: &VectorOf<F>, b: &VectorOf<F>) -> Number<R> {
        let (a, b) = (Self::load(a), Self::load(b));
        limbs!(i => Self::plus(a[i], b[i]))
    }

    #[inline(always)]
    fn difference(a: &VectorOf<F>, b: &VectorOf<F>) -> Number<R> {
        Self::less(&Self::load(a), &Self::load(b))
    }

    #[inline(always)]
    fn less(a: &Number<R>, b: &Number<R>) -> Number<R> {
        limbs!(i => Self::minus(a[i], b[i]))
    }

    /// Cuts integers into digits. Their first and their last four words are transposed, which are the same or overlap.
    #[inline(always)]
    fn split(lanes: [&F::Words; LANES]) -> Number<R> {
        let mut words = const { [R::ZERO; LIMBS_MAX] };
        unrolled!(first in [0 2] below size_of::<F::Words>() / 8 - 3, {
            let four = R::from_lanes(each_lane(|lane| &cast(&lanes[lane].as_ref()[first..])[0]));
            unrolled!(word in [0 1 2 3] { words[first + word] = four[word]; });
        });
        limbs!(i => {
            let (word, bit) = (Self::BITS * i / 64, Self::BITS * i % 64);
            let digit = words[word].shr(bit).or(words[word + 1].shl(64 - bit));
            digit.and(R::splat((1 << Self::BITS) - 1))
        })
    }

    /// The reverse of [`Form::split`].
    #[inline(always)]
    fn joined(digits: &Number<R>) -> [F::Words; LANES] {
        let (mut words, mut lanes) = (const { [R::ZERO; LIMBS_MAX] }, [F::Words::default(); LANES]);
        unrolled!(i in [0 1 2 3 4 5 6 7] below limb_count::<F>(), {
            let (word, bit) = (Self::BITS * i / 64, Self::BITS * i % 64);
            words[word] = words[word].or(digits[i].shl(bit));
            if bit + Self::BITS > 64 {
                words[word + 1] = digits[i].shr(64 - bit);
            }
        });
        unrolled!(first in [0 2] below size_of::<F::Words>() / 8 - 3, {
            let four = R::to_lanes([words[first], words[first + 1], words[first + 2], words[first + 3]]);
            unrolled!(lane in [0 1 2 3 4 5 6 7] { cast_mut(&mut lanes[lane].as_mut()[first..])[0] = four[lane]; });
        });
        lanes
    }
}

/// Defines functions with a register's instructions. As they are never inlined, the crates that call them share one copy.
macro_rules! enabled {
    ($features:literal $($function:item)*) => {$(
        #[target_feature(enable = $features)]
        #[inline(never)]
        $function
    )*};
}

/// Defines a module whose `Operations` are those of [`Lanes`](super::Lanes), in a form and with a register.
macro_rules! operations {
    ($module:ident, $($form:ident)::+, $register:ty, $features:literal) => {
        pub(super) mod $module {
            use super::*;

            type R = $register;
            type Own<F> = $($form)::+<F, R>;

            pub(crate) struct Operations<F>(PhantomData<F>);

            impl<F: Coordinate> Operations<F> {
                enabled! { $features
                    /// Without `a`, `out` stands for it.
                    fn product(out: &mut VectorOf<F>, a: Option<&VectorOf<F>>, b: &VectorOf<F>) {
                        let product = Own::<F>::product::<false, false>([a.unwrap_or(out), b, b, b]);
                        Own::<F>::store(out, &product);
                    }

                    pub(crate) fn mul(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
                        Self::product(out, Some(a), b);
                    }

                    pub(crate) fn mul_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
                        Self::product(a, None, b);
                    }

                    pub(crate) fn square(out: &mut VectorOf<F>, a: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::product::<true, false>([a; 4]));
                    }

                    pub(crate) fn mul_pair(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, c: &VectorOf<F>, d: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::product::<false, true>([a, b, c, d]));
                    }

                    /// Without `a`, `out` stands for it.
                    fn scaled(out: &mut VectorOf<F>, a: Option<&VectorOf<F>>, m: &Multiplier) {
                        let a = a.unwrap_or(out);
                        let product = Own::<F>::scaled::<false>(a, m.first(), a, m.first());
                        Own::<F>::store(out, &product);
                    }

                    pub(crate) fn scale(out: &mut VectorOf<F>, a: &VectorOf<F>, m: &Multiplier) {
                        Self::scaled(out, Some(a), m);
                    }

                    pub(crate) fn scale_assign(a: &mut VectorOf<F>, m: &Multiplier) {
                        Self::scaled(a, None, m);
                    }

                    pub(crate) fn scale_pair(out: &mut VectorOf<F>, a: &VectorOf<F>, m: &Multiplier, c: &VectorOf<F>, n: &Multiplier) {
                        Own::<F>::store(out, &Own::<F>::scaled::<true>(a, m.first(), c, n.first()));
                    }

                    pub(crate) fn add(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::reduced(&Own::<F>::sum(a, b)));
                    }

                    pub(crate) fn add_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
                        let sum = Own::<F>::sum(a, b);
                        Own::<F>::store(a, &Own::<F>::reduced(&sum));
                    }

                    pub(crate) fn add_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::factor(&Own::<F>::sum(a, b)));
                    }

                    pub(crate) fn sub(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::reduced(&Own::<F>::difference(a, b)));
                    }

                    pub(crate) fn sub_from(a: &mut VectorOf<F>, b: &VectorOf<F>) {
                        let difference = Own::<F>::difference(b, a);
                        Own::<F>::store(a, &Own::<F>::reduced(&difference));
                    }

                    pub(crate) fn sub_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
                        Own::<F>::store(out, &Own::<F>::factor(&Own::<F>::difference(a, b)));
                    }

                    pub(crate) fn third_root(x: &mut VectorOf<F>, other: &VectorOf<F>, sum: &mut VectorOf<F>) {
                        let old = Own::<F>::load(x);
                        let third = Own::<F>::reduced(&Own::<F>::less(&Own::<F>::difference(sum, other), &old));
                        Own::<F>::store(x, &third);
                        Own::<F>::store(sum, &Own::<F>::factor(&Own::<F>::less(&old, &third)));
                    }

                    pub(crate) fn butterfly(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
                        let (sum, difference) = (Own::<F>::sum(a, b), Own::<F>::difference(a, b));
                        Own::<F>::store(b, &Own::<F>::factor(&difference));
                        Own::<F>::store(a, &Own::<F>::reduced(&sum));
                    }

                    pub(crate) fn sum_and_difference(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
                        let (sum, difference) = (Own::<F>::sum(a, b), Own::<F>::difference(a, b));
                        Own::<F>::store(a, &Own::<F>::reduced(&sum));
                        Own::<F>::store(b, &Own::<F>::reduced(&difference));
                    }

                    pub(crate) fn negate_lanes(a: &mut VectorOf<F>, flags: &[u32; LANES]) {
                        let mask = R::ZERO.sub(R::widened(flags).and(R::splat(1)));
                        let negated = Own::<F>::negated(&Own::<F>::load(a), mask);
                        Own::<F>::store(a, &negated);
                    }

                    pub(crate) fn shift(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, by: usize) {
                        let (a, b) = (Own::<F>::load(a), Own::<F>::load(b));
                        Own::<F>::store(out, &limbs!(i => a[i].followed_by(b[i], by)));
                    }

                    pub(crate) fn transpose(out: [&mut VectorOf<F>; LANES], rows: [&VectorOf<F>; LANES]) {
                        for limb in 0..limb_count::<F>() {
                            unrolled!(half in [0 1] {
                                let four = R::from_lanes(each_lane(|lane| &cast(slice::from_ref(rows[lane]))[2 * limb + half]));
                                unrolled!(i in [0 1 2 3] { four[i].store(&mut cast_mut(slice::from_mut(out[4 * half + i]))[limb]); });
                            });
                        }
                    }

                    pub(crate) fn unpack(out: &mut VectorOf<F>, lanes: [&F::Words; LANES]) {
                        Own::<F>::store(out, &Own::<F>::unpacked(&Own::<F>::split(lanes)));
                    }

                    pub(crate) fn pack(a: &VectorOf<F>) -> [F::Words; LANES] {
                        Own::<F>::joined(&Own::<F>::packed(&Own::<F>::load(a)))
                    }

                    /// Multiplies each lane by the same number.
                    fn times(a: &mut VectorOf<F>, factor: &Number<u64>) {
                        let mut spread = VectorOf::<F>::default();
                        Own::<F>::store(&mut spread, &limbs!(i => R::splat(factor[i])));
                        Self::mul_assign(a, &spread);
                    }

                    fn enter(out: &mut VectorOf<F>, integers: &[F::Words; LANES], factors: Option<&[Number<u64>; 2]>) {
                        let digits = Own::<F>::split(each_lane(|lane| &integers[lane]));
                        Own::<F>::store(out, &Own::<F>::from_digits(&digits));
                        if let Some([factor, _]) = factors {
                            Self::times(out, factor);
                        }
                    }

                    fn leave(a: &VectorOf<F>, factors: Option<&[Number<u64>; 2]>) -> [F::Words; LANES] {
                        let mut product = VectorOf::<F>::default();
                        Own::<F>::store(&mut product, &Own::<F>::load(a));
                        if let Some([_, factor]) = factors {
                            Self::times(&mut product, factor);
                        }
                        Own::<F>::joined(&Own::<F>::digits(&Own::<F>::load(&product)))
                    }

                    // Callers convert single elements outside of any job, so these four set the rounding themselves.
                    pub(crate) fn load_elements(out: &mut VectorOf<F>, elements: &[F; LANES]) {
                        let words = each_lane(|lane| elements[lane].words());
                        crate::rounding::to_nearest(|| Self::enter(out, &words, Some(&Own::<F>::FOR_LIBRARY)));
                    }

                    pub(crate) fn elements(a: &VectorOf<F>) -> [F; LANES] {
                        let words = crate::rounding::to_nearest(|| Self::leave(a, Some(&Own::<F>::FOR_LIBRARY)));
                        each_lane(|lane| F::from_words(words[lane]))
                    }

                    pub(crate) fn load_integers(out: &mut VectorOf<F>, integers: &[F::Words; LANES]) {
                        crate::rounding::to_nearest(|| Self::enter(out, integers, Own::<F>::FOR_INTEGERS.as_ref()));
                    }

                    pub(crate) fn integers(a: &VectorOf<F>) -> [F::Words; LANES] {
                        crate::rounding::to_nearest(|| Self::leave(a, Own::<F>::FOR_INTEGERS.as_ref()))
                    }
                }
            }
        }
    };
}

operations!(fma256, fma::Fma, ymm::TwoYmm, "avx2,fma");
#[cfg(avx512)]
operations!(fma512, fma::Fma, zmm::Zmm, "avx512f,avx512dq");
#[cfg(avx512)]
operations!(ifma512, ifma::Ifma, zmm::Zmm, "avx512f,avx512ifma");
#[cfg(test)]
operations!(ifma_model, ifma::Ifma, ymm::TwoYmm, "avx2");
