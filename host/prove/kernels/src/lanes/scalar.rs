//! The operations of [`Lanes`](super::Lanes) in [64-bit words](super::words), one lane after another.
//!
//! A vector is its eight elements, each in Montgomery form. The larger fields of BLS12-381 are multiplied by
//! their library, which has assembly for that. It takes no factors, so theirs are reduced.

use std::marker::PhantomData;

use super::{LANES, Multiplier, each_lane, limbs::products, multiplier::scalings, words::Word};
use crate::{Coordinate, Field, Integer};

type Vector = [Integer; LANES];
type VectorOf<F> = [<F as Coordinate>::Words; LANES];

pub(super) struct Scalar<F>(PhantomData<F>);

impl<F: Field> Scalar<F> {
    /// Words gain too little from a prepared constant, so this is an ordinary product.
    #[inline(always)]
    fn scaled<const PAIR: bool>(
        out: &mut Vector,
        a: Option<&Vector>,
        m: &Multiplier,
        c: &Vector,
        n: &Multiplier,
    ) {
        Self::product::<false, PAIR>(out, a, m.first(), c, n.first());
    }

    scalings!();
}

impl<F: Coordinate> Scalar<F> {
    const USES_LIBRARY: bool = !Word::<F>::CAN_MULTIPLY;

    #[inline(always)]
    fn get(a: &VectorOf<F>, lane: usize) -> &F::Words {
        &a[lane]
    }

    /// Writes word by word. A copy in wider steps would wait until the words have reached the cache.
    #[inline(always)]
    #[allow(unsafe_code, reason = "only a volatile write keeps its width")]
    fn set(out: &mut VectorOf<F>, lane: usize, value: F::Words) {
        let places = out[lane].as_mut();
        for (place, word) in places.iter_mut().zip(value.as_ref()) {
            // SAFETY: the pointer is a reference.
            unsafe { std::ptr::write_volatile(place, *word) };
        }
    }

    /// Sets each lane to a function of its index and its old value.
    #[inline(never)]
    fn update(out: &mut VectorOf<F>, mut value: impl FnMut(usize, &F::Words) -> F::Words) {
        for lane in 0..LANES {
            let value = value(lane, Self::get(out, lane));
            Self::set(out, lane, value);
        }
    }

    #[inline(always)]
    fn multiply<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        for lane in 0..LANES {
            let [a, b, c, d] = [
                Self::get(a.unwrap_or(out), lane),
                Self::get(b, lane),
                Self::get(c, lane),
                Self::get(d, lane),
            ];
            let value = if const { Self::USES_LIBRARY } {
                match (SQUARE, PAIR) {
                    (true, _) => F::from_words(*a).times_itself().words(),
                    (_, true) => Word::<F>::add(&F::words_product(a, b), &F::words_product(c, d)),
                    _ => F::words_product(a, b),
                }
            } else if SQUARE {
                Word::<F>::square(a)
            } else {
                Word::<F>::product::<PAIR>(a, b, c, d)
            };
            Self::set(out, lane, value);
        }
    }

    /// BMI2 has a multiplication that takes any registers and leaves the carry alone.
    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "bmi2")]
    fn multiply_with_bmi2<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        Self::multiply::<SQUARE, PAIR>(out, a, b, c, d);
    }

    #[inline(never)]
    #[allow(unsafe_code, reason = "the instructions are detected at run time")]
    fn product<const SQUARE: bool, const PAIR: bool>(
        out: &mut VectorOf<F>,
        a: Option<&VectorOf<F>>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        #[cfg(target_arch = "x86_64")]
        if !Self::USES_LIBRARY && std::arch::is_x86_feature_detected!("bmi2") {
            // SAFETY: the processor has the instructions.
            return unsafe { Self::multiply_with_bmi2::<SQUARE, PAIR>(out, a, b, c, d) };
        }
        Self::multiply::<SQUARE, PAIR>(out, a, b, c, d);
    }

    products!();

    #[inline(always)]
    fn difference_factor(a: &F::Words, b: &F::Words) -> F::Words {
        match Self::USES_LIBRARY {
            true => Word::<F>::sub(a, b),
            false => Word::<F>::sub_factor(a, b),
        }
    }

    pub(super) fn add(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| {
            Word::<F>::add(Self::get(a, lane), Self::get(b, lane))
        });
    }

    pub(super) fn add_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::update(a, |lane, a| Word::<F>::add(a, Self::get(b, lane)));
    }

    pub(super) fn add_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        if Self::USES_LIBRARY {
            return Self::add(out, a, b);
        }
        Self::update(out, |lane, _| {
            Word::<F>::add_factor(Self::get(a, lane), Self::get(b, lane))
        });
    }

    pub(super) fn sub(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| {
            Word::<F>::sub(Self::get(a, lane), Self::get(b, lane))
        });
    }

    pub(super) fn sub_from(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::update(a, |lane, a| Word::<F>::sub(Self::get(b, lane), a));
    }

    pub(super) fn third_root(x: &mut VectorOf<F>, other: &VectorOf<F>, sum: &mut VectorOf<F>) {
        Self::update(x, |lane, x| {
            let rest = Word::<F>::sub(Self::get(sum, lane), Self::get(other, lane));
            let third = Word::<F>::sub(&rest, x);
            Self::set(sum, lane, Self::difference_factor(x, &third));
            third
        });
    }

    pub(super) fn butterfly(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        Self::update(a, |lane, a| {
            let (a, old) = (*a, *Self::get(b, lane));
            Self::set(b, lane, Self::difference_factor(&a, &old));
            Word::<F>::add(&a, &old)
        });
    }

    pub(super) fn sum_and_difference(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        let old = *a;
        Self::add_assign(a, b);
        Self::sub_from(b, &old);
    }

    pub(super) fn sub_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| {
            Self::difference_factor(Self::get(a, lane), Self::get(b, lane))
        });
    }

    pub(super) fn negate_lanes(a: &mut VectorOf<F>, flags: &[u32; LANES]) {
        // A loop over the odd flags has one branch that cannot be predicted, and half of the negations.
        let mut odd = flags.iter().rfold(0_u32, |odd, flag| 2 * odd + flag % 2);
        while odd != 0 {
            let lane = odd.trailing_zeros() as usize;
            Self::set(
                a,
                lane,
                Word::<F>::sub(&F::Words::default(), Self::get(a, lane)),
            );
            odd &= odd - 1;
        }
    }

    pub(super) fn shift(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, by: usize) {
        out[..LANES - by].copy_from_slice(&a[by..LANES]);
        out[LANES - by..LANES].copy_from_slice(&b[..by]);
    }

    pub(super) fn transpose(out: [&mut VectorOf<F>; LANES], rows: [&VectorOf<F>; LANES]) {
        for (lane, out) in out.into_iter().enumerate() {
            Self::update(out, |row, _| *Self::get(rows[row], lane));
        }
    }

    pub(super) fn unpack(out: &mut VectorOf<F>, lanes: [&F::Words; LANES]) {
        Self::update(out, |lane, _| *lanes[lane]);
    }

    pub(super) fn pack(a: &VectorOf<F>) -> [F::Words; LANES] {
        *a
    }

    pub(super) fn load_elements(out: &mut VectorOf<F>, elements: &[F; LANES]) {
        Self::update(out, |lane, _| elements[lane].words());
    }

    pub(super) fn elements(a: &VectorOf<F>) -> [F; LANES] {
        each_lane(|lane| F::from_words(*Self::get(a, lane)))
    }

    pub(super) fn load_integers(out: &mut VectorOf<F>, integers: &[F::Words; LANES]) {
        Self::update(out, |lane, _| {
            F::from_canonical(integers[lane].as_ref()).words()
        });
    }

    pub(super) fn integers(a: &VectorOf<F>) -> [F::Words; LANES] {
        if Self::USES_LIBRARY {
            return Self::elements(a).map(F::canonical);
        }
        let mut integers = [F::Words::default(); LANES];
        for (integer, words) in integers.iter_mut().zip(a) {
            *integer = Word::<F>::divided(words.as_ref());
        }
        integers
    }
}
