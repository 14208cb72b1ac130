//! The points that commitments are sums of, and tables of their multiples.

use std::fmt;

use super::{
    Affine, Curve,
    batch::{Adder, Point, Points},
    msm::{WINDOW_BITS_MAX, windows},
    runs::Runs,
};
use crate::{
    Arithmetic, jobs,
    lanes::{LANES, Lanes},
};

/// The fewest and the most points that a job doubles together.
const JOB_POINTS: [usize; 2] = [128, 1024];

/// Points to multiply scalars with. A table has further copies of them, each multiplied by a power of two.
pub struct Bases<C: Curve> {
    pub(super) lanes: Lanes<C::Base>,
    pub(super) count: usize,
    /// Copy after copy.
    pub(super) points: Vec<Point<C::Base>>,
    pub(super) table: Option<TablePlan>,
}

/// The shape of a table. Each copy serves some windows of a scalar, and all copies share their buckets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TablePlan {
    pub(super) window_bits: usize,
    pub(super) windows_per_copy: usize,
    copies: usize,
    count: usize,
    point_bytes: usize,
}

// === impl TablePlan ===

impl TablePlan {
    /// [`TablePlan::of`] a curve with coordinates of 256 bits.
    #[must_use]
    pub fn within(count: usize, bytes: u64) -> Option<Self> {
        Self::of::<super::Vesta>(count, bytes)
    }

    /// The fastest table of so many points within a budget of bytes, if one saves at least 18% of the additions. A
    /// smaller gain is lost again, because a table's points come from farther away than the cache.
    #[must_use]
    pub fn of<C: Curve>(count: usize, bytes: u64) -> Option<Self> {
        let point_bytes = Bases::<C>::POINT_BYTES;
        let best = |copies_max: usize| {
            let plans = (2..=WINDOW_BITS_MAX).map(|window_bits| {
                let windows_per_copy = windows(254, window_bits).div_ceil(copies_max.max(1));
                let copies = windows(254, window_bits).div_ceil(windows_per_copy);
                Self {
                    window_bits,
                    windows_per_copy,
                    copies,
                    count,
                    point_bytes,
                }
            });
            plans.min_by_key(Self::additions)
        };
        let copies_max = bytes / (count.max(1) * point_bytes) as u64;
        let without = best(1)?.additions();
        best(usize::try_from(copies_max).unwrap_or(usize::MAX))
            .filter(|plan| 50 * plan.additions() <= 41 * without)
    }

    /// Bytes of the table.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        (self.copies * self.count * self.point_bytes) as u64
    }

    /// The cost of one MSM: an addition for each digit, and about one and a half for each bucket.
    fn additions(&self) -> usize {
        self.count * windows(254, self.window_bits)
            + self.windows_per_copy * (3 << self.window_bits) / 4
    }

    /// A copy is the one before it times two to this power.
    pub(super) fn stride_bits(&self) -> usize {
        self.window_bits * self.windows_per_copy
    }
}

// === impl Bases ===

impl<C: Curve> Bases<C> {
    /// Bytes that one point takes, without a table.
    pub const POINT_BYTES: usize = size_of::<Point<C::Base>>();

    /// Takes points of the curve.
    #[must_use]
    pub fn new(arithmetic: Arithmetic, points: &[Affine<C::Base>]) -> Self {
        let lanes = Lanes::new(arithmetic);
        Self::plain(lanes, Point::pack_all(lanes, points))
    }

    pub(super) fn plain(lanes: Lanes<C::Base>, points: Vec<Point<C::Base>>) -> Self {
        Self {
            lanes,
            count: points.len(),
            points,
            table: None,
        }
    }

    /// The number of points.
    #[must_use]
    pub fn count(&self) -> usize {
        self.count
    }

    /// The arithmetic that it is computed with.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        self.lanes.arithmetic
    }

    /// Whether there is a table of multiples.
    #[must_use]
    pub fn has_table(&self) -> bool {
        self.table.is_some()
    }

    /// The same points with a table, if a useful one fits the budget. That takes as long as a dozen
    /// MSMs.
    #[must_use]
    pub fn with_table(&self, bytes: u64) -> Option<Self> {
        let (lanes, plan) = (self.lanes, TablePlan::of::<C>(self.count, bytes)?);
        let size = jobs::share(self.count, LANES).clamp(JOB_POINTS[0], JOB_POINTS[1]);
        let mut points = jobs::tabulate(plan.copies * self.count, self.count, |_| Point::default());
        let copies = points.chunks_mut(self.count);
        let ranges = jobs::across(copies.map(|copy| copy.chunks_mut(size)));
        let jobs = ranges
            .into_iter()
            .zip(self.points[..self.count].chunks(size));
        jobs::map::<_, _, Option<()>>(jobs, |(copies, first)| {
            let mut multiples: Vec<Points<C::Base>> = first
                .chunks(LANES)
                .map(|eight| Points::of(lanes, eight))
                .collect();
            let mut adder = Adder::new(lanes, multiples.len());
            for (index, copy) in copies.into_iter().enumerate() {
                let doublings = if index == 0 { 0 } else { plan.stride_bits() };
                (0..doublings).try_for_each(|_| adder.double(&mut multiples))?;
                for (out, eight) in copy.chunks_mut(LANES).zip(&multiples) {
                    out.copy_from_slice(&eight.pack(lanes)[..out.len()]);
                }
            }
            Some(())
        })?;
        Some(Self {
            lanes,
            count: self.count,
            points,
            table: Some(plan),
        })
    }

    /// The same table, with each of the first `rows` points replaced by the sum of the points up to it. `rows` is a
    /// power of two. A column's [steps](crate::Column::steps) then have the commitment that the column has with these
    /// points.
    ///
    /// Returns `None` if a sum is the identity.
    #[must_use]
    pub fn running_sums(&self, rows: usize) -> Option<Self> {
        let mut points = self.points.clone();
        // Brent and Kung's scan: first the sums of ever longer blocks, and then of the rows before each block.
        let up = (0..rows.ilog2()).map(|level| (1 << level, 2 << level));
        let down = up.clone().rev().map(|(back, step)| (back, step + back));
        for (back, first) in up.chain(down) {
            let ends = (first - 1..rows).step_by(2 * back);
            let copies = (0..points.len()).step_by(self.count);
            let places = copies.flat_map(|copy| ends.clone().map(move |row| copy + row));
            let (places, mut pairs) = (Vec::from_iter(places), Runs::with_capacity(0));
            for place in &places {
                pairs.push(&points, [place - back, *place].into_iter());
            }
            for (place, sum) in places.into_iter().zip(pairs.sum(self.lanes, &points)) {
                points[place] = sum;
            }
        }
        (!points.iter().any(Point::is_identity)).then_some(Self { points, ..*self })
    }
}

impl<C: Curve> fmt::Debug for Bases<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Bases({} points, table: {:?})", self.count, self.table)
    }
}
