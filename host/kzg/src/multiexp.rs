//! Sums of many multiples of points, which are more than half of a proof's time.
//!
//! This is Pippenger's bucket method with signed digits. The points of each bucket are added in pairs, round after
//! round, in affine coordinates. All additions of a round share one inversion, so each takes six multiplications.
//! halo2-axiom shares an inversion among 64 additions, and only from 2^13 points on.

use halo2_axiom::{
    arithmetic::best_multiexp,
    halo2curves::{
        bn256::{Fq, Fr, G1, G1Affine},
        ff::{Field as _, PrimeField as _},
        group::{Group as _, prime::PrimeCurveAffine as _},
    },
};
use rayon::prelude::*;

/// Multiplications that adding a point to its bucket takes, and adding a bucket to the result.
const POINT_COST: usize = 6;
const BUCKET_COST: usize = 24;

/// A scalar as a little-endian integer, and its point.
type Term<'a> = ([u8; 32], &'a G1Affine);

/// The sum of `scalars[i] * points[i]`. Its time depends on the scalars, as that of halo2-axiom does.
pub(crate) fn multiexp(scalars: &[Fr], points: &[G1Affine]) -> G1 {
    let terms = scalars.par_iter().zip(points);
    let terms: Vec<Term<'_>> = terms
        .filter(|(scalar, point)| **scalar != Fr::ZERO && !bool::from(point.is_identity()))
        .map(|(scalar, point)| (scalar.to_repr(), point))
        .collect();
    let windows = |bits: usize| Fr::NUM_BITS as usize / bits + 1;
    let cost =
        |bits: &usize| windows(*bits) * (terms.len() * POINT_COST + (BUCKET_COST << (bits - 1)));
    let bits = (2..=16).min_by_key(cost).unwrap_or(2);
    let sums = (0..windows(bits)).into_par_iter();
    let sums: Option<Vec<G1>> = sums
        .map(|window| window_sum(&terms, window, bits))
        .collect();
    // Two points of a pair had the same x. With a ceremony's points that does not happen.
    let Some(sums) = sums else {
        return best_multiexp(scalars, &points[..scalars.len()]);
    };
    sums.into_iter().rfold(G1::identity(), |higher, sum| {
        (0..bits).fold(higher, |higher, _| higher.double()) + sum
    })
}

/// A scalar's signed digit in one window, from -2^(bits-1) to 2^(bits-1). A digit with its top bit set counts as
/// negative, and the next window makes up for it.
fn digit(scalar: &[u8; 32], window: usize, bits: usize) -> i32 {
    let from = |bit: usize| {
        let bytes = scalar.iter().skip(bit / 8).take(4);
        bytes.rfold(0_u32, |word, byte| word << 8 | u32::from(*byte)) >> (bit % 8)
    };
    // With the top bit of the window below.
    let word = match (window * bits).checked_sub(1) {
        Some(below) => from(below),
        None => from(0) << 1,
    };
    let word = (word & ((2 << bits) - 1)).cast_signed();
    ((word + 1) >> 1) - ((word >> bits) << bits)
}

/// The sum of each point times its digit in one window.
fn window_sum(terms: &[Term<'_>], window: usize, bits: usize) -> Option<G1> {
    let digits: Vec<i32> = terms
        .iter()
        .map(|(scalar, _)| digit(scalar, window, bits))
        .collect();
    let bucket = |digit: i32| (digit.unsigned_abs() as usize).checked_sub(1);

    // The points, sorted by bucket.
    let mut lengths = vec![0; 1 << (bits - 1)];
    for bucket in digits.iter().filter_map(|digit| bucket(*digit)) {
        lengths[bucket] += 1;
    }
    let mut total = 0;
    let mut next: Vec<usize> = lengths
        .iter()
        .map(|length| {
            total += length;
            total - length
        })
        .collect();
    let mut points = vec![G1Affine::identity(); total];
    for (digit, (_, point)) in digits.into_iter().zip(terms) {
        if let Some(bucket) = bucket(digit) {
            points[next[bucket]] = if digit < 0 { -**point } else { **point };
            next[bucket] += 1;
        }
    }
    while lengths.iter().any(|length| *length > 1) {
        add_pairs(&mut points, &mut lengths)?;
    }

    // Bucket i counts i + 1 times: it is part of so many running sums.
    let (mut running, mut sum) = (G1::identity(), G1::identity());
    for length in lengths.into_iter().rev().skip_while(|length| *length == 0) {
        if length == 1 {
            running += points.pop()?;
        }
        sum += running;
    }
    Some(sum)
}

/// Halves each bucket by adding its points in pairs. Fails if the points of a pair have the same x.
fn add_pairs(points: &mut Vec<G1Affine>, lengths: &mut [usize]) -> Option<()> {
    let mut runs = Vec::with_capacity(points.len() / 2);
    let mut start = 0;
    for length in &*lengths {
        let pairs = points[start..start + length].as_chunks::<2>().0;
        runs.extend(pairs.iter().map(|[left, right]| right.x - left.x));
        start += length;
    }
    let mut inverses = inverses(&runs)?.into_iter();
    let (mut read, mut written) = (0, 0);
    for length in lengths {
        for _ in 0..*length / 2 {
            let (left, right) = (points[read], points[read + 1]);
            let slope = (right.y - left.y) * inverses.next()?;
            let x = slope.square() - left.x - right.x;
            let y = slope * (left.x - x) - left.y;
            points[written] = G1Affine { x, y };
            (read, written) = (read + 2, written + 1);
        }
        if *length % 2 == 1 {
            points[written] = points[read];
            (read, written) = (read + 1, written + 1);
        }
        *length = length.div_ceil(2);
    }
    points.truncate(written);
    Some(())
}

/// The inverse of each value, from one inversion. Fails if a value is zero.
fn inverses(values: &[Fq]) -> Option<Vec<Fq>> {
    let mut product = Fq::ONE;
    let before = values.iter().map(|value| {
        let before = product;
        product *= value;
        before
    });
    let mut inverses: Vec<Fq> = before.collect();
    let mut rest = Option::<Fq>::from(product.invert())?;
    for (inverse, value) in inverses.iter_mut().zip(values).rev() {
        *inverse *= rest;
        rest *= value;
    }
    Some(inverses)
}

#[cfg(test)]
mod tests {
    use halo2_axiom::halo2curves::group::Curve as _;
    use rand_core::OsRng;

    use super::*;

    fn points(count: usize) -> Vec<G1Affine> {
        (0..count).map(|_| G1::random(OsRng).to_affine()).collect()
    }

    fn compare(scalars: &[Fr], points: &[G1Affine]) {
        assert_eq!(multiexp(scalars, points), best_multiexp(scalars, points));
    }

    #[test]
    fn the_sum_is_that_of_halo2_axiom_for_all_kinds_of_scalars() {
        let kinds: [fn(u64) -> Fr; 5] = [
            |_| Fr::random(OsRng),
            |row| Fr::from(row % 3),
            |row| -Fr::from(row),
            |row| Fr::from(2).pow([row % 254]),
            |row| Fr::from(2).pow([row % 254]) - Fr::ONE,
        ];
        for count in [0, 1, 2, 7, 100, 1_000] {
            let points = points(count);
            for kind in kinds {
                compare(&(0..count as u64).map(kind).collect::<Vec<_>>(), &points);
            }
        }
    }

    #[test]
    fn equal_points_opposite_points_and_the_identity_are_added_too() {
        let point = points(1)[0];
        for other in [point, -point, G1Affine::identity()] {
            compare(&[Fr::from(5), Fr::from(5)], &[point, other]);
        }
    }

    #[test]
    fn the_digits_of_every_width_add_up_to_their_scalar() {
        for scalar in [Fr::random(OsRng), -Fr::ONE] {
            for bits in 2..=16 {
                let digits = (0..=254 / bits).map(|window| digit(&scalar.to_repr(), window, bits));
                let sum = digits.rfold(Fr::ZERO, |higher, digit| {
                    let size = Fr::from(u64::from(digit.unsigned_abs()));
                    higher * Fr::from(1 << bits) + if digit < 0 { -size } else { size }
                });
                assert_eq!(sum, scalar, "{bits} bits");
            }
        }
    }
}
