//! Multiplies one point by many secret scalars, with one table of its multiples.
//!
//! Each window of a scalar costs one addition. No branch and no address depends on a digit: a window reads all its
//! entries. Only the inversions, each shared by about a thousand points, take variable time.

use std::hint::black_box;

use super::{
    Affine, Curve, Jacobian,
    batch::{Adder, Point, Points},
};
use crate::{
    Column, Coordinate, Field,
    field::bits_from,
    jobs,
    lanes::{LANES, Lanes, Words, each_lane},
};

/// With more bits, reading a window's entries takes longer than the additions that it saves.
const WINDOW_BITS: usize = 5;
const WINDOWS: usize = 255_usize.div_ceil(WINDOW_BITS);
const ENTRIES: usize = 1 << WINDOW_BITS;

/// The points that share their inversions.
const JOB_POINTS: usize = 1024;

/// For each digit, the packed coordinates of its point.
type Window<W> = [[W; 2]; ENTRIES];

/// The point times each row of the column.
///
/// Returns `None` if a sum meets its addend or the addend's negative, which only zero and a few other scalars cause.
#[must_use]
pub fn multiples<C: Curve>(
    point: Affine<C::Base>,
    scalars: &Column<C::Scalar>,
) -> Option<Vec<Affine<C::Base>>> {
    let lanes = Lanes::new(scalars.arithmetic());
    let (table, scalars) = (table::<C>(lanes, point)?, scalars.integers());
    let parts: Option<Vec<Vec<_>>> = jobs::map(scalars.chunks(JOB_POINTS), |scalars| {
        let fetch = |window: usize, index: usize, out: &mut Points<C::Base>| {
            let chosen = each_lane(|lane| {
                let bits = bits_from(&scalars[index * LANES + lane], window * WINDOW_BITS);
                select(&table[window], bits % ENTRIES as u64)
            });
            lanes.unpack(&mut out.x, each_lane(|lane| &chosen[lane][0]));
            lanes.unpack(&mut out.y, each_lane(|lane| &chosen[lane][1]));
        };
        let mut sums = vec![Points::default(); scalars.len() / LANES];
        for (index, sum) in sums.iter_mut().enumerate() {
            fetch(0, index, sum);
        }
        let mut adder = Adder::new(lanes, sums.len());
        for window in 1..WINDOWS {
            adder.add(&mut sums, |index, addend| fetch(window, index, addend))?;
        }
        let sums = Vec::from_iter(sums.iter().flat_map(|eight| eight.pack(lanes)));
        Point::unpack_all(lanes, &sums).into_iter().collect()
    });
    Some(parts?.concat())
}

/// The digit d of window w has the point `(d + 2) 2^(5 w) P`, and the last window takes all those twos away again.
/// So no entry is the identity, and until the last window each addend is a larger multiple than the sum so far.
fn table<C: Curve>(
    lanes: Lanes<C::Base>,
    point: Affine<C::Base>,
) -> Option<Vec<Window<<C::Base as Coordinate>::Words>>> {
    let weight = |window: usize| C::Scalar::from(2).power(window * WINDOW_BITS);
    let offset = |window: usize| weight(window) + weight(window);
    let packed = |coordinate| lanes.pack(&lanes.splat(coordinate))[0];
    jobs::map(0..WINDOWS, |window| {
        let first = match window + 1 < WINDOWS {
            true => offset(window),
            false => (0..window).fold(C::Scalar::ZERO, |sum, lower| sum - offset(lower)),
        };
        let [mut next, step] = [first, weight(window)].map(|by| Jacobian::from(point).times(by));
        let entries = (0..ENTRIES).map(|_| {
            let Affine { x, y } = next.affine()?;
            next = next + step;
            Some([packed(x), packed(y)])
        });
        entries.collect::<Option<Vec<_>>>()?.try_into().ok()
    })
}

/// The entry of a digit, in constant time. Iterators would be several times slower in a build without LTO.
#[inline]
#[allow(clippy::needless_range_loop, reason = "see above")]
fn select<W: Words>(entries: &Window<W>, digit: u64) -> [W; 2] {
    let mut masks = [0; ENTRIES];
    for entry in 0..ENTRIES {
        masks[entry] = ((entry as u64 ^ digit).wrapping_sub(1) >> 63).wrapping_neg();
    }
    // The compiler must not learn that only one mask is set, or it may branch.
    black_box(&mut masks);
    let [mut x, mut y] = [W::default(); 2];
    for entry in 0..ENTRIES {
        for word in 0..size_of::<W>() / size_of::<u64>() {
            x.as_mut()[word] |= entries[entry][0].as_ref()[word] & masks[entry];
            y.as_mut()[word] |= entries[entry][1].as_ref()[word] & masks[entry];
        }
    }
    [x, y]
}
