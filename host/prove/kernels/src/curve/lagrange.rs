//! The inverse FFT of points: from the generators for a polynomial's coefficients to those for its values.
//!
//! The butterflies are in Pease's order, where every level reads two halves and writes neighbours. So each level
//! has the same large batches.

use super::{
    Affine, Curve, Jacobian,
    batch::{Adder, Point, Points},
    products::multiply,
};
use crate::{
    Arithmetic, Field as _, ScalarField as _, jobs,
    lanes::{LANES, Lanes},
    powers,
};

/// The fewest and the most butterflies that a job computes together.
const JOB_BUTTERFLIES: [usize; 2] = [32, 512];

/// The generators for values on the domain of 2^k rows, from the 2^k generators for coefficients.
///
/// Returns `None` if their number is no power of two, or they have a relation that the transform meets.
#[must_use]
pub fn lagrange_basis<C: Curve>(
    arithmetic: Arithmetic,
    generators: &[Affine<C::Base>],
) -> Option<Vec<Affine<C::Base>>> {
    let (lanes, rows) = (Lanes::new(arithmetic), generators.len());
    let k = rows.is_power_of_two().then(|| rows.ilog2())?;
    let scale = C::Scalar::from(rows as u64).inverse()?;
    let twiddles: Vec<_> = powers(C::Scalar::root_of_unity(k).inverse()?)
        .take(rows / 2)
        .collect();

    let mut points = Point::pack_all(lanes, generators);
    let size = jobs::share(rows / 2, JOB_BUTTERFLIES[0]).min(JOB_BUTTERFLIES[1]);
    for level in 0..k {
        // The division by the rows is part of the first twiddle that a point meets. Only point 0 meets none.
        let twiddle = |index: usize| match index % (1 << level) {
            0 => twiddles[index] * scale,
            block => twiddles[index - block],
        };
        let (low, high) = points.split_at(rows / 2);
        let mut next = vec![Point::default(); rows];
        jobs::map::<_, _, Option<()>>(next.chunks_mut(2 * size).enumerate(), |(job, out)| {
            let start = job * size;
            let end = start + out.len() / 2;
            let twiddles: Vec<_> = (start..end).map(twiddle).collect();
            butterflies::<C>(lanes, [&low[start..end], &high[start..end]], &twiddles, out)
        })?;
        points = next;
    }
    let mut unpacked = Point::unpack_all(lanes, &points);
    drop(points);
    unpacked[0] = Jacobian::from(unpacked[0]?).times(scale).affine();
    (0..rows)
        .map(|row| unpacked[row.reverse_bits().unbounded_shr(usize::BITS - k)])
        .collect()
}

/// Writes `low + high` and `(low - high) * twiddle` for each pair of points.
fn butterflies<C: Curve>(
    lanes: Lanes<C::Base>,
    halves: [&[Point<C::Base>]; 2],
    twiddles: &[C::Scalar],
    out: &mut [Point<C::Base>],
) -> Option<()> {
    let [mut sums, high]: [Vec<Points<C::Base>>; 2] = halves.map(|half| {
        half.chunks(LANES)
            .map(|eight| Points::of(lanes, eight))
            .collect()
    });
    let (mut differences, mut adder) = (sums.clone(), Adder::new(lanes, sums.len()));
    for (points, negated) in [(&mut sums, 0), (&mut differences, 1)] {
        adder.add(points, |index, addend| {
            *addend = high[index];
            lanes.negate_lanes(&mut addend.y, &[negated; LANES]);
        })?;
    }
    if twiddles.iter().any(|twiddle| *twiddle != C::Scalar::ONE) {
        multiply::<C>(lanes, &mut differences, twiddles)?;
    }
    for (index, out) in out.chunks_mut(2 * LANES).enumerate() {
        let packed = [sums[index].pack(lanes), differences[index].pack(lanes)];
        for (place, out) in out.iter_mut().enumerate() {
            *out = packed[place % 2][place / 2];
        }
    }
    Some(())
}
