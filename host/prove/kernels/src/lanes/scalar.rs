//! The operations of [`Lanes`](super::Lanes) in the arithmetic of the field's library.
//!
//! A vector begins with its eight elements, each in Montgomery form.

use std::marker::PhantomData;

use super::{LANES, VectorOf, Words, each_lane};
use crate::Coordinate;

pub(super) struct Scalar<F>(PhantomData<F>);

impl<F: Coordinate> Scalar<F> {
    #[inline]
    fn get(a: &VectorOf<F>, lane: usize) -> F {
        F::from_words(F::Words::lanes(a)[lane])
    }

    /// Writes word by word. The libraries return a product in memory, and a copy in wider steps would wait until its
    /// words have reached the cache.
    #[inline(always)]
    #[allow(unsafe_code, reason = "only a volatile write keeps its width")]
    fn set(out: &mut VectorOf<F>, lane: usize, value: F) {
        let places = F::Words::lanes_mut(out)[lane].as_mut();
        for (place, word) in places.iter_mut().zip(value.words().as_ref()) {
            // SAFETY: the pointer is a reference.
            unsafe { std::ptr::write_volatile(place, *word) };
        }
    }

    /// Sets each lane to a function of its index and its old value.
    #[inline(never)]
    fn update(out: &mut VectorOf<F>, mut value: impl FnMut(usize, F) -> F) {
        for lane in 0..LANES {
            Self::set(out, lane, value(lane, Self::get(out, lane)));
        }
    }

    #[inline(always)]
    fn product(a: &VectorOf<F>, b: &VectorOf<F>, lane: usize) -> F {
        let (a, b) = (F::Words::lanes(a), F::Words::lanes(b));
        F::from_words(F::words_product(&a[lane], &b[lane]))
    }

    pub(super) fn mul(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| Self::product(a, b, lane));
    }

    #[inline(never)]
    pub(super) fn mul_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        for lane in 0..LANES {
            Self::set(a, lane, Self::product(a, b, lane));
        }
    }

    pub(super) fn square(out: &mut VectorOf<F>, a: &VectorOf<F>) {
        Self::update(out, |lane, _| Self::get(a, lane).times_itself());
    }

    pub(super) fn mul_pair(
        out: &mut VectorOf<F>,
        a: &VectorOf<F>,
        b: &VectorOf<F>,
        c: &VectorOf<F>,
        d: &VectorOf<F>,
    ) {
        Self::update(out, |lane, _| {
            Self::product(a, b, lane) + Self::product(c, d, lane)
        });
    }

    pub(super) fn add(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| Self::get(a, lane) + Self::get(b, lane));
    }

    pub(super) fn add_assign(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::update(a, |lane, a| a + Self::get(b, lane));
    }

    pub(super) fn add_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::add(out, a, b);
    }

    pub(super) fn sub(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::update(out, |lane, _| Self::get(a, lane) - Self::get(b, lane));
    }

    pub(super) fn sub_from(a: &mut VectorOf<F>, b: &VectorOf<F>) {
        Self::update(a, |lane, a| Self::get(b, lane) - a);
    }

    pub(super) fn third_root(x: &mut VectorOf<F>, other: &VectorOf<F>, sum: &mut VectorOf<F>) {
        Self::update(x, |lane, x| {
            let third = Self::get(sum, lane) - Self::get(other, lane) - x;
            Self::set(sum, lane, x - third);
            third
        });
    }

    pub(super) fn butterfly(a: &mut VectorOf<F>, b: &mut VectorOf<F>) {
        Self::update(a, |lane, a| {
            let old = Self::get(b, lane);
            Self::set(b, lane, a - old);
            a + old
        });
    }

    pub(super) fn sub_factor(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>) {
        Self::sub(out, a, b);
    }

    pub(super) fn negate_lanes(a: &mut VectorOf<F>, flags: &[u32; LANES]) {
        // A loop over the odd flags has one branch that cannot be predicted, and half of the negations.
        let mut odd = flags.iter().rfold(0_u32, |odd, flag| 2 * odd + flag % 2);
        while odd != 0 {
            let lane = odd.trailing_zeros() as usize;
            Self::set(a, lane, F::default() - Self::get(a, lane));
            odd &= odd - 1;
        }
    }

    pub(super) fn shift(out: &mut VectorOf<F>, a: &VectorOf<F>, b: &VectorOf<F>, by: usize) {
        F::Words::lanes_mut(out)[..LANES - by].copy_from_slice(&F::Words::lanes(a)[by..LANES]);
        F::Words::lanes_mut(out)[LANES - by..LANES].copy_from_slice(&F::Words::lanes(b)[..by]);
    }

    pub(super) fn transpose(out: &mut [&mut VectorOf<F>; LANES], rows: &[VectorOf<F>; LANES]) {
        for (lane, out) in out.iter_mut().enumerate() {
            Self::update(out, |row, _| Self::get(&rows[row], lane));
        }
    }

    pub(super) fn unpack(out: &mut VectorOf<F>, lanes: [&F::Words; LANES]) {
        Self::update(out, |lane, _| F::from_words(*lanes[lane]));
    }

    pub(super) fn pack(a: &VectorOf<F>) -> [F::Words; LANES] {
        each_lane(|lane| F::Words::lanes(a)[lane])
    }

    pub(super) fn load_elements(elements: &[F; LANES]) -> VectorOf<F> {
        let mut vector = VectorOf::<F>::default();
        Self::update(&mut vector, |lane, _| elements[lane]);
        vector
    }

    pub(super) fn elements(a: &VectorOf<F>) -> [F; LANES] {
        each_lane(|lane| Self::get(a, lane))
    }

    pub(super) fn load_integers(integers: &[F::Words; LANES]) -> VectorOf<F> {
        Self::load_elements(&integers.map(|integer| F::from_canonical(integer.as_ref())))
    }

    pub(super) fn integers(a: &VectorOf<F>) -> [F::Words; LANES] {
        Self::elements(a).map(F::canonical)
    }
}
