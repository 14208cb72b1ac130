//! Many affine additions that share one inversion, by Montgomery's trick: six multiplications each.

use super::Affine;
use crate::{
    Field,
    lanes::{LANES, Lanes, Packed, Vector, each_lane},
};

/// A point in one cache line. The default stands for the identity: no point has y = 0.
#[derive(Clone, Copy, Default)]
#[repr(C, align(64))]
pub(super) struct Point {
    x: Packed,
    y: Packed,
}

/// Eight points, none of which is the identity.
#[derive(Clone, Copy, Default)]
pub(super) struct Points {
    pub(super) x: Vector,
    pub(super) y: Vector,
}

/// Adds to a batch of points, and keeps the memory for that.
pub(super) struct Adder<F> {
    lanes: Lanes<F>,
    one: Vector,
    /// For each addition, the x of the addend, and the slope's numerator times all earlier denominators.
    pending: Vec<Points>,
}

// === impl Point ===

impl Point {
    #[inline]
    pub(super) fn is_identity(&self) -> bool {
        self.y == [0; 4]
    }

    pub(super) fn pack_all<F: Field>(lanes: Lanes<F>, points: &[Affine<F>]) -> Vec<Self> {
        let mut packed = Vec::with_capacity(points.len());
        for eight in points.chunks(LANES) {
            let x = lanes.load_elements(&each_lane(|lane| eight[lane % eight.len()].x));
            let y = lanes.load_elements(&each_lane(|lane| eight[lane % eight.len()].y));
            packed.extend(&Points { x, y }.pack(lanes)[..eight.len()]);
        }
        packed
    }

    /// The coordinates of each point that is not the identity.
    pub(super) fn unpack_all<F: Field>(lanes: Lanes<F>, points: &[Self]) -> Vec<Option<Affine<F>>> {
        let mut unpacked = Vec::with_capacity(points.len());
        for eight in points.chunks(LANES) {
            let vectors = Points::of(lanes, eight);
            let (x, y) = (lanes.elements(&vectors.x), lanes.elements(&vectors.y));
            let affine = |lane: usize| {
                (!eight[lane].is_identity()).then(|| Affine {
                    x: x[lane],
                    y: y[lane],
                })
            };
            unpacked.extend((0..eight.len()).map(affine));
        }
        unpacked
    }
}

// === impl Points ===

impl Points {
    /// One to eight points. The first is repeated to fill the lanes.
    pub(super) fn of<F: Field>(lanes: Lanes<F>, points: &[Point]) -> Self {
        let mut vectors = Self::default();
        vectors.unpack(
            lanes,
            each_lane(|lane| points.get(lane).unwrap_or(&points[0])),
        );
        vectors
    }

    #[inline]
    pub(super) fn unpack<F: Field>(&mut self, lanes: Lanes<F>, points: [&Point; LANES]) {
        lanes.unpack(&mut self.x, each_lane(|lane| &points[lane].x));
        lanes.unpack(&mut self.y, each_lane(|lane| &points[lane].y));
    }

    pub(super) fn pack<F: Field>(&self, lanes: Lanes<F>) -> [Point; LANES] {
        let (x, y) = (lanes.pack(&self.x), lanes.pack(&self.y));
        each_lane(|lane| Point {
            x: x[lane],
            y: y[lane],
        })
    }
}

// === impl Adder ===

impl<F: Field> Adder<F> {
    /// For batches of up to so many vectors.
    pub(super) fn new(lanes: Lanes<F>, vectors: usize) -> Self {
        Self {
            lanes,
            one: lanes.splat(F::ONE),
            pending: vec![Points::default(); vectors],
        }
    }

    /// Adds to each sum the points that `addend` writes for its index.
    ///
    /// Returns `None` if a point meets itself or its negative, which points without a known relation never do.
    pub(super) fn add(
        &mut self,
        sums: &mut [Points],
        addend: impl Fn(usize, &mut Points),
    ) -> Option<()> {
        let (lanes, mut product, mut factor) = (self.lanes, self.one, Vector::default());
        for (index, (sum, pending)) in sums.iter().zip(&mut self.pending).enumerate() {
            addend(index, pending);
            lanes.sub_factor(&mut factor, &pending.y, &sum.y);
            lanes.mul(&mut pending.y, &factor, &product);
            lanes.sub_factor(&mut factor, &pending.x, &sum.x);
            lanes.mul_assign(&mut product, &factor);
        }
        self.finish(sums, &product, |denominator, sum, pending| {
            lanes.sub_factor(denominator, &pending.x, &sum.x)
        })
    }

    /// Doubles each point. Returns `None` only for a point that is not on the curve.
    pub(super) fn double(&mut self, sums: &mut [Points]) -> Option<()> {
        let (lanes, mut product) = (self.lanes, self.one);
        let [mut factor, mut square, mut twice] = [Vector::default(); 3];
        for (sum, pending) in sums.iter().zip(&mut self.pending) {
            pending.x = sum.x;
            lanes.square(&mut square, &sum.x);
            lanes.add(&mut twice, &square, &square);
            lanes.add_factor(&mut factor, &twice, &square);
            lanes.mul(&mut pending.y, &factor, &product);
            lanes.add_factor(&mut factor, &sum.y, &sum.y);
            lanes.mul_assign(&mut product, &factor);
        }
        self.finish(sums, &product, |denominator, sum, _| {
            lanes.add_factor(denominator, &sum.y, &sum.y)
        })
    }

    /// Inverts the product of all denominators, and draws the lines, from the last to the first.
    fn finish(
        &self,
        sums: &mut [Points],
        product: &Vector,
        denominator: impl Fn(&mut Vector, &Points, &Points),
    ) -> Option<()> {
        let lanes = self.lanes;
        let mut inverse = lanes.inverse(product)?;
        let [mut factor, mut slope, mut value] = [Vector::default(); 3];
        for (sum, pending) in sums.iter_mut().zip(&self.pending).rev() {
            lanes.mul(&mut slope, &pending.y, &inverse);
            denominator(&mut factor, sum, pending);
            lanes.mul_assign(&mut inverse, &factor);

            lanes.square(&mut value, &slope);
            lanes.sub_assign(&mut value, &pending.x);
            lanes.sub_assign(&mut value, &sum.x);
            lanes.sub_factor(&mut factor, &sum.x, &value);
            sum.x = value;
            lanes.mul(&mut value, &factor, &slope);
            lanes.sub_assign(&mut value, &sum.y);
            sum.y = value;
        }
        Some(())
    }
}
