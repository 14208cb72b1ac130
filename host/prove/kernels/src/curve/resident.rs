//! MSMs on a device. It sums the buckets by the bits of their numbers, and the processor weights those few sums.

use super::{Affine, Bases, Curve, Jacobian, TablePlan};
use crate::{
    Column, Coordinate, Field, Integer, Wiped,
    device::{Device, Memory, Windows},
    jobs,
    lanes::LANES,
};

/// Points, or their table, in a device's memory.
pub(super) struct ResidentPoints {
    pub(super) device: &'static dyn Device,
    pub(super) memory: Memory,
}

impl ResidentPoints {
    pub(super) fn new<F: Coordinate>(device: &'static dyn Device, points: &[Affine<F>]) -> Self {
        let mut words = Vec::with_capacity(size_of_val(points) / size_of::<u64>());
        for coordinate in points.iter().flat_map(|point| [point.x, point.y]) {
            words.extend_from_slice(coordinate.words().as_ref());
        }
        let memory = device.points(&words);
        Self { device, memory }
    }
}

impl<C: Curve> Bases<C> {
    /// One MSM for each column, in one batch.
    pub(super) fn commit_on_device(
        &self,
        points: &ResidentPoints,
        columns: &[&Column<C::Scalar>],
    ) -> Vec<Jacobian<C::Base>> {
        let plain = || TablePlan::best::<C>(self.count, 1, true);
        let plan = self.table.unwrap_or_else(plain);
        let windows = Windows {
            window_bits: plan.window_bits,
            sets: plan.windows_per_copy,
            points: self.count,
        };
        let columns = Vec::from_iter(columns.iter().map(|it| &it.on_device().memory));
        let words = points.device.bucket_sums(&points.memory, windows, &columns);

        let width = size_of::<C::Base>() / size_of::<u64>();
        let point = |words: &[u64]| {
            let [x, y, z] = [0, 1, 2].map(|index| {
                let mut own = <C::Base as Coordinate>::Words::default();
                own.as_mut()
                    .copy_from_slice(&words[index * width..][..width]);
                C::Base::from_words(own)
            });
            Jacobian { x, y, z }
        };
        let of_set = 3 * width * windows.window_bits;
        jobs::map(words.chunks(of_set * windows.sets), |sets| {
            let sets = sets.chunks(of_set).rev();
            sets.fold(Jacobian::default(), |higher, set| {
                let (all, by_bit) = set.split_at(3 * width);
                let by_bit = by_bit.chunks(3 * width).rev().map(point);
                by_bit.fold(higher.doubled(), |sum, next| sum.doubled() + next) + point(all)
            })
        })
    }

    /// An MSM of single terms, as the commitment to a column with those terms.
    pub(super) fn multiexp_on_device(
        &self,
        points: &ResidentPoints,
        terms: impl Iterator<Item = (usize, Integer)>,
    ) -> Jacobian<C::Base> {
        let mut scalars = Wiped(Vec::new());
        for (index, scalar) in terms.filter(|(_, scalar)| *scalar != [0; 4]) {
            scalars.resize(self.count, C::Scalar::ZERO);
            scalars[index] += C::Scalar::from_integer(scalar);
        }
        if scalars.is_empty() {
            return Jacobian::default();
        }
        let rows = self.count.next_multiple_of(LANES);
        let column = Column::from_elements(self.arithmetic(), rows, &scalars);
        self.commit_on_device(points, &[&column])[0]
    }
}
