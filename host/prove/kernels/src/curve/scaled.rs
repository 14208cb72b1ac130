//! Bases whose points each have a factor of their own.

use super::{Bases, Curve, batch::Points, products::multiply};
use crate::{jobs, lanes::LANES};

/// The points that share their inversions.
const JOB_POINTS: usize = 1024;

impl<C: Curve> Bases<C> {
    /// Each point times its factor, without a table. That takes as long as about seven MSMs.
    ///
    /// Returns `None` for a few tiny factors, such as zero.
    #[must_use]
    pub fn scaled(&self, factors: &[C::Scalar]) -> Option<Self> {
        let (lanes, points) = (self.lanes, &self.points[..self.count]);
        let parts = points.chunks(JOB_POINTS).zip(factors.chunks(JOB_POINTS));
        let parts: Option<Vec<Vec<_>>> = jobs::map(parts, |(points, factors)| {
            let eights = points.chunks(LANES).map(|eight| Points::of(lanes, eight));
            let mut products = Vec::from_iter(eights);
            multiply::<C>(lanes, &mut products, factors)?;
            let products = products.iter().flat_map(|eight| eight.pack(lanes));
            Some(products.take(points.len()).collect())
        });
        Some(Self::plain(lanes, parts?.concat()))
    }
}
