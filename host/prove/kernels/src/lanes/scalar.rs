//! The operations of [`Lanes`](super::Lanes) in the arithmetic of the field's library.
//!
//! Each of a vector's first eight rows is one element in Montgomery form.

use std::marker::PhantomData;

use super::{LANES, Packed, Vector, each_lane};
use crate::{Field, Integer};

pub(super) struct Scalar<F>(PhantomData<F>);

impl<F: Field> Scalar<F> {
    #[inline]
    fn get(a: &Vector, lane: usize) -> F {
        F::from_montgomery(a.0[lane])
    }

    /// Sets each lane to a function of its index and its old value.
    #[inline(never)]
    fn update(out: &mut Vector, value: impl Fn(usize, F) -> F) {
        for lane in 0..LANES {
            out.0[lane] = value(lane, Self::get(out, lane)).montgomery();
        }
    }

    pub(super) fn mul(out: &mut Vector, a: &Vector, b: &Vector) {
        Self::update(out, |lane, _| Self::get(a, lane) * Self::get(b, lane));
    }

    pub(super) fn mul_assign(a: &mut Vector, b: &Vector) {
        Self::update(a, |lane, a| a * Self::get(b, lane));
    }

    pub(super) fn square(out: &mut Vector, a: &Vector) {
        Self::update(out, |lane, _| Self::get(a, lane).squared());
    }

    pub(super) fn mul_pair(out: &mut Vector, a: &Vector, b: &Vector, c: &Vector, d: &Vector) {
        Self::mul(out, a, b);
        Self::update(out, |lane, ab| ab + Self::get(c, lane) * Self::get(d, lane));
    }

    pub(super) fn add(out: &mut Vector, a: &Vector, b: &Vector) {
        Self::update(out, |lane, _| Self::get(a, lane) + Self::get(b, lane));
    }

    pub(super) fn add_assign(a: &mut Vector, b: &Vector) {
        Self::update(a, |lane, a| a + Self::get(b, lane));
    }

    pub(super) fn add_factor(out: &mut Vector, a: &Vector, b: &Vector) {
        Self::add(out, a, b);
    }

    pub(super) fn sub(out: &mut Vector, a: &Vector, b: &Vector) {
        Self::update(out, |lane, _| Self::get(a, lane) - Self::get(b, lane));
    }

    pub(super) fn sub_assign(a: &mut Vector, b: &Vector) {
        Self::update(a, |lane, a| a - Self::get(b, lane));
    }

    pub(super) fn sub_factor(out: &mut Vector, a: &Vector, b: &Vector) {
        Self::sub(out, a, b);
    }

    pub(super) fn negate_lanes(a: &mut Vector, flags: &[u32; LANES]) {
        Self::update(a, |lane, a| [a, -a][flags[lane] as usize % 2]);
    }

    pub(super) fn shift(out: &mut Vector, a: &Vector, b: &Vector, by: usize) {
        out.0[..LANES - by].copy_from_slice(&a.0[by..LANES]);
        out.0[LANES - by..LANES].copy_from_slice(&b.0[..by]);
    }

    pub(super) fn transpose(out: &mut [&mut Vector; LANES], rows: &[Vector; LANES]) {
        for (lane, out) in out.iter_mut().enumerate() {
            Self::update(out, |row, _| Self::get(&rows[row], lane));
        }
    }

    pub(super) fn unpack(out: &mut Vector, lanes: [&Packed; LANES]) {
        Self::update(out, |lane, _| F::from_montgomery(*lanes[lane]));
    }

    pub(super) fn pack(a: &Vector) -> [Packed; LANES] {
        each_lane(|lane| a.0[lane])
    }

    pub(super) fn load_elements(elements: &[F; LANES]) -> Vector {
        let mut vector = Vector::default();
        Self::update(&mut vector, |lane, _| elements[lane]);
        vector
    }

    pub(super) fn elements(a: &Vector) -> [F; LANES] {
        each_lane(|lane| Self::get(a, lane))
    }

    pub(super) fn load_integers(integers: &[Integer; LANES]) -> Vector {
        Self::load_elements(&integers.map(F::from_integer))
    }

    pub(super) fn integers(a: &Vector) -> [Integer; LANES] {
        Self::elements(a).map(F::integer)
    }
}
