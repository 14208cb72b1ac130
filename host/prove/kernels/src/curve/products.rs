//! Multiplies many points, each by a scalar of its own.
//!
//! The GLV decomposition splits a scalar into two halves that share their doublings.
//! Every digit is odd, so all points take the same steps and none is ever the identity.

use super::{
    Curve,
    batch::{Adder, Point, Points},
};
use crate::{
    Field, Integer,
    field::bits_from,
    lanes::{LANES, Lanes, each_lane},
};

/// A window with the value `w` stands for the digit `2 w - 31`.
const WINDOW_BITS: usize = 5;

/// Windows of half a scalar.
const WINDOWS: usize = 26;

/// The multiples of a point that digits ask for: 1, 3, and so on up to 31.
const MULTIPLES: usize = 1 << (WINDOW_BITS - 1);

/// Multiplies each point by its scalar. Returns `None` if a sum meets its addend or the addend's negative. That
/// happens only for zero and a few other scalars of the form `u + v lambda` with tiny `u` and `v`.
pub(super) fn multiply<C: Curve>(
    lanes: Lanes<C::Base>,
    points: &mut [Points<C::Base>],
    scalars: &[C::Scalar],
) -> Option<()> {
    let halves = glv_decompose_odd::<C>(scalars)?;
    let mut adder = Adder::new(lanes, points.len());
    let mut twice = points.to_vec();
    adder.double(&mut twice)?;
    let mut multiples: Vec<Vec<[Point<C::Base>; LANES]>> = Vec::new();
    for multiple in 0..MULTIPLES {
        if multiple > 0 {
            adder.add(points, |index, addend| *addend = twice[index])?;
        }
        multiples.push(points.iter().map(|eight| eight.pack(lanes)).collect());
    }

    let cube_root = lanes.splat(C::CUBE_ROOT);
    let select = |window: usize, half: usize, index: usize, out: &mut Points<C::Base>| {
        let digits = each_lane(|lane| {
            let halves = halves.get(index * LANES + lane).unwrap_or(&halves[0]);
            let value = bits_from(&halves[half], window * WINDOW_BITS) as usize % (2 * MULTIPLES);
            (2 * value + 1) as isize - 2 * MULTIPLES as isize
        });
        out.unpack(
            lanes,
            each_lane(|lane| &multiples[digits[lane].unsigned_abs() / 2][index][lane]),
        );
        lanes.negate_lanes(&mut out.y, &each_lane(|lane| u32::from(digits[lane] < 0)));
        if half == 1 {
            lanes.mul_assign(&mut out.x, &cube_root);
        }
    };
    for (index, sum) in points.iter_mut().enumerate() {
        select(WINDOWS - 1, 1, index, sum);
    }
    for step in (0..2 * WINDOWS - 1).rev() {
        let (window, half) = (step / 2, step % 2);
        if half == 1 {
            (0..WINDOW_BITS).try_for_each(|_| adder.double(points))?;
        }
        adder.add(points, |index, addend| select(window, half, index, addend))?;
    }
    Some(())
}

/// The windows of two odd numbers for each scalar: it is `(2 u + 1) + (2 v + 1) lambda`.
///
/// `u` and `v` are the remainder of a division by the vectors `(a, -b)` and `(b, a + b)`, which both stand for zero.
/// They lie within 2^128 of zero, and the windows of `u + 2^129` are the digits of `2 u + 1`.
fn glv_decompose_odd<C: Curve>(scalars: &[C::Scalar]) -> Option<Vec<[Integer; 2]>> {
    let [a, b] = C::EIGENVALUE.map(element::<C::Scalar>);
    let two = C::Scalar::from(2);
    let (lambda, half) = (a * b.inverse()?, two.inverse()?);
    let offset = two.power(WINDOWS * WINDOW_BITS - 1);
    let split = |scalar: &C::Scalar| {
        let target = (*scalar - C::Scalar::ONE - lambda) * half;
        let (first, second) = (quotient(target, a + b), quotient(target, b));
        [
            (offset + target - first * a - second * b).integer(),
            (offset + first * b - second * (a + b)).integer(),
        ]
    };
    Some(scalars.iter().map(split).collect())
}

/// The product of two integers divided by the prime, rounded down. `short` must be below 2^128.
fn quotient<F: Field>(value: F, short: F) -> F {
    let low = |integer: Integer| u128::from(integer[1]) << 64 | u128::from(integer[0]);
    // Without the remainder the division is exact, so it is a multiplication modulo 2^128. Each step of Newton's
    // iteration doubles the bits of the prime's inverse that are right.
    let inverse = (0..7).fold(1_u128, |inverse, _| {
        inverse.wrapping_mul(2_u128.wrapping_sub(low(F::PRIME).wrapping_mul(inverse)))
    });
    let product = low(value.integer()).wrapping_mul(low(short.integer()));
    let multiple = product.wrapping_sub(low((value * short).integer()));
    element(multiple.wrapping_mul(inverse))
}

fn element<F: Field>(integer: u128) -> F {
    F::from_integer([integer as u64, (integer >> 64) as u64, 0, 0])
}
