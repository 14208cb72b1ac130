//! The points that commitments are sums of, and tables of their multiples.

use std::fmt;

use super::{
    Affine, Curve,
    batch::{Adder, Point, Points},
    msm::{WINDOW_BITS_MAX, windows},
    resident::ResidentPoints,
    runs::Runs,
};
use crate::{
    Arithmetic, jobs,
    lanes::{LANES, Lanes},
};

/// The fewest and the most points that a job doubles together.
const JOB_POINTS: [usize; 2] = [128, 1024];

/// The widest window on a device. Its buckets need not fit a cache.
const DEVICE_WINDOW_BITS_MAX: usize = 22;

/// A device numbers the points of a table with 31 bits.
const DEVICE_POINTS_MAX: usize = 1 << 31;

/// Points to multiply scalars with. A table has further copies of them, each multiplied by a power of two.
pub struct Bases<C: Curve> {
    pub(super) lanes: Lanes<C::Base>,
    pub(super) count: usize,
    /// Copy after copy. Empty if the points are on a device.
    pub(super) points: Vec<Point<C::Base>>,
    pub(super) resident: Option<ResidentPoints>,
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
        let without = Self::best::<C>(count, 1, false).additions(false);
        let plan = Self::best::<C>(count, Self::copies_within::<C>(count, bytes), false);
        (50 * plan.additions(false) <= 41 * without).then_some(plan)
    }

    /// The same on a device, where a point costs as much from any table.
    fn on_device<C: Curve>(count: usize, bytes: u64) -> Option<Self> {
        let copies = Self::copies_within::<C>(count, bytes).min(DEVICE_POINTS_MAX / count.max(1));
        Some(Self::best::<C>(count, copies, true)).filter(|plan| plan.copies > 1)
    }

    fn copies_within<C: Curve>(count: usize, bytes: u64) -> usize {
        let copies = bytes / (count.max(1) * Bases::<C>::POINT_BYTES) as u64;
        usize::try_from(copies).unwrap_or(usize::MAX)
    }

    /// The plan with the fewest additions that has at most so many copies.
    pub(super) fn best<C: Curve>(count: usize, copies_max: usize, is_on_device: bool) -> Self {
        let plan = |window_bits| {
            let windows_per_copy = windows(254, window_bits).div_ceil(copies_max.max(1));
            Self {
                window_bits,
                windows_per_copy,
                copies: windows(254, window_bits).div_ceil(windows_per_copy),
                count,
                point_bytes: Bases::<C>::POINT_BYTES,
            }
        };
        let widest = match is_on_device {
            true => DEVICE_WINDOW_BITS_MAX,
            false => WINDOW_BITS_MAX,
        };
        let best = (2..=widest).min_by_key(|bits| plan(*bits).additions(is_on_device));
        plan(best.unwrap_or(widest))
    }

    /// Bytes of the table.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        (self.copies * self.count * self.point_bytes) as u64
    }

    /// The cost of one MSM: an addition for each digit, and about one and a half for each bucket. A device adds
    /// buckets with slower formulas than digits, so there a bucket costs about five.
    fn additions(&self, is_on_device: bool) -> usize {
        let halves: usize = if is_on_device { 10 } else { 3 };
        self.count * windows(254, self.window_bits)
            + self.windows_per_copy * (halves << self.window_bits) / 4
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
        match arithmetic.device_for::<C::Scalar>() {
            None => Self::plain(lanes, Point::pack_all(lanes, points)),
            Some(device) => Self {
                count: points.len(),
                resident: Some(ResidentPoints::new(device, points)),
                ..Self::plain(lanes, Vec::new())
            },
        }
    }

    pub(super) fn plain(lanes: Lanes<C::Base>, points: Vec<Point<C::Base>>) -> Self {
        Self {
            lanes,
            count: points.len(),
            points,
            resident: None,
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
        let own = self.lanes.arithmetic();
        self.resident.as_ref().map_or(own, |it| own.on(it.device))
    }

    /// Whether there is a table of multiples.
    #[must_use]
    pub fn has_table(&self) -> bool {
        self.table.is_some()
    }

    /// The plan of [`Bases::with_table`].
    #[must_use]
    pub fn table_plan(&self, bytes: u64) -> Option<TablePlan> {
        match self.resident {
            Some(_) => TablePlan::on_device::<C>(self.count, bytes),
            None => TablePlan::of::<C>(self.count, bytes),
        }
    }

    /// The same points with a table, if a useful one fits the budget. That takes as long as a dozen
    /// MSMs.
    #[must_use]
    pub fn with_table(&self, bytes: u64) -> Option<Self> {
        let (lanes, plan) = (self.lanes, self.table_plan(bytes)?);
        if let Some(ResidentPoints { device, memory }) = &self.resident {
            let (device, memory) = (
                *device,
                device.table(memory, plan.copies, plan.stride_bits()),
            );
            return Some(Self {
                points: Vec::new(),
                resident: Some(ResidentPoints { device, memory }),
                table: Some(plan),
                ..*self
            });
        }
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
            resident: None,
            table: Some(plan),
        })
    }

    /// The same table, with each of the first `rows` points replaced by the sum of the points up to it. `rows` is a
    /// power of two. A column's [steps](crate::Column::steps) then have the commitment that the column has with these
    /// points.
    ///
    /// Returns `None` if a sum is the identity, or if the points are on a device.
    #[must_use]
    pub fn running_sums(&self, rows: usize) -> Option<Self> {
        if self.resident.is_some() {
            return None;
        }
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
        (!points.iter().any(Point::is_identity)).then_some(Self {
            points,
            resident: None,
            ..*self
        })
    }
}

impl<C: Curve> fmt::Debug for Bases<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Bases({} points, table: {:?})", self.count, self.table)
    }
}
