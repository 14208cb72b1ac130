//! GLV decomposition (Gallant, Lambert and Vanstone): the curve's endomorphism splits each scalar into two halves.
//!
//! `s P = u P + v (lambda P)`, and `lambda P` takes one multiplication. Twice the terms of half the length have half
//! the windows, so they need half the doublings and can afford more buckets.

use super::terms::Terms;
use crate::{
    Bases, Curve, Field, Integer,
    curve::batch::Points,
    field::{bits_from, subtract},
    jobs,
    lanes::LANES,
};

/// The most bits of a half.
pub(super) const HALF_BITS: usize = 127;

/// The bits after the binary point in a [`fraction`].
const FRACTION_BITS: usize = 320;

impl<C: Curve> Bases<C> {
    /// The points followed by their multiples by lambda, and the terms for those. There must be no table.
    pub(super) fn glv_split(&self, lists: Vec<Terms>) -> (Self, Vec<Terms>) {
        let (lanes, cube_root) = (self.lanes, self.lanes.splat(C::CUBE_ROOT));
        let mut points = Vec::with_capacity(2 * self.count);
        points.extend(&self.points);
        crate::rounding::to_nearest(|| {
            for eight in self.points.chunks(LANES) {
                let mut multiples = Points::of(lanes, eight);
                lanes.mul_assign(&mut multiples.x, &cube_root);
                points.extend(&multiples.pack(lanes)[..eight.len()]);
            }
        });
        let lists = jobs::map(lists, |terms| {
            let mut halved = Terms::with_capacity(2 * terms.list.len());
            for term in terms.list.iter() {
                if term.bits as usize <= HALF_BITS {
                    halved.push(*term);
                    continue;
                }
                let [u, v] = glv_decompose::<C>(&term.magnitude);
                halved.push_half(term.entry, u);
                halved.push_half(term.entry + 2 * self.count as u32, v);
            }
            halved
        });
        (Self::plain(lanes, points), lists)
    }
}

/// `u` and `v` for a scalar below the prime: its remainder by the vectors `(a, -b)` and `(b, a + b)`, which both
/// stand for zero. Neither is larger than `a / 2 + b`, so it is enough to compute modulo 2^128.
pub(in crate::curve) fn glv_decompose<C: Curve>(scalar: &Integer) -> [i128; 2] {
    let [a, b] = C::EIGENVALUE;
    let fractions = const {
        let [a, b] = C::EIGENVALUE;
        assert!(a / 2 + b < (1 << HALF_BITS) - (1 << 64));
        let prime = <C::Scalar as Field>::PRIME;
        [fraction(a + b, prime), fraction(b, prime)]
    };
    let [first, second] = fractions.map(|fraction| rounded_product(scalar, &fraction));
    let low = u128::from(scalar[1]) << 64 | u128::from(scalar[0]);
    let u = (low.wrapping_sub(first.wrapping_mul(a))).wrapping_sub(second.wrapping_mul(b));
    let v = (first.wrapping_mul(b)).wrapping_sub(second.wrapping_mul(a + b));
    [u.cast_signed(), v.cast_signed()]
}

/// `numerator / prime` as a fixed-point number, by long division.
const fn fraction(numerator: u128, prime: Integer) -> Integer {
    let (mut rest, mut quotient) = ([numerator as u64, (numerator >> 64) as u64, 0, 0], [0; 4]);
    let mut bit = FRACTION_BITS;
    while bit > 0 {
        bit -= 1;
        rest = subtract(rest, subtract([0; 4], rest).0).0;
        if let (reduced, false) = subtract(rest, prime) {
            rest = reduced;
            quotient[bit / 64] |= 1 << (bit % 64);
        }
    }
    quotient
}

/// The integer that is nearest to the product.
fn rounded_product(integer: &Integer, fraction: &Integer) -> u128 {
    let mut product = [0_u64; 8];
    for (i, a) in integer.iter().enumerate() {
        let mut carry = 0;
        for (j, b) in fraction.iter().enumerate() {
            let sum = u128::from(*a) * u128::from(*b) + u128::from(product[i + j]) + carry;
            (product[i + j], carry) = (sum as u64, sum >> 64);
        }
        product[i + 4] = carry as u64;
    }
    let from = |bit| u128::from(bits_from(&product, bit));
    (from(FRACTION_BITS + 64) << 64 | from(FRACTION_BITS)) + (from(FRACTION_BITS - 1) & 1)
}
