//! The launches of transforms.

use aureole_gpu_kernels::{
    Buffer,
    ntt::{Pass, Twiddles},
};
use aureole_kernels::{Field as _, Integer};

use crate::{Gpu, HostScalar, Scalar, memory::Allocation, scalar};

/// The rows that are transformed together. They fill the largest cards, and stay in their cache between passes.
const BATCH_ROWS: usize = 1 << 20;

impl Gpu {
    pub(crate) fn make_twiddles(
        &self,
        k: u32,
        root: Integer,
        shift: Integer,
    ) -> Allocation<Scalar> {
        let (twiddles, powers) = (self.allocate(1 << k), self.allocate(1 << (k - 1)));
        self.geometric(powers.all(), HostScalar::ONE.montgomery(), root, false);
        let shift = |level: u32| HostScalar::from_montgomery(shift).power(1 << (k - 1 - level));
        let shifts = Vec::from_iter((0..k).map(|level| scalar(shift(level).montgomery())));
        self.launch(Twiddles {
            twiddles: twiddles.all(),
            powers: powers.all(),
            shifts: self.upload(&shifts).all(),
        });
        twiddles
    }

    /// Evaluates the first column of each pair into the second. Between the passes the values are in a third.
    pub(crate) fn transform_all(
        &self,
        twiddles: Buffer<'_, Scalar>,
        pairs: &[[Buffer<'_, Scalar>; 2]],
    ) {
        let (rows, k) = (twiddles.length(), twiddles.length().ilog2() as usize);
        for batch in pairs.chunks((BATCH_ROWS >> k).max(1)) {
            let (count, between) = (batch.len(), self.allocate(batch.len() * rows));
            let columns = (batch.iter().map(|pair| pair[0]))
                .chain((0..count).map(|index| between.all().part(index * rows, rows)))
                .chain(batch.iter().map(|pair| pair[1]));
            let columns = self.upload(&Vec::from_iter(columns));
            let [first, middle, last] =
                [0, 1, 2].map(|list| columns.all().part(list * count, count));

            let mut done = 0;
            while done < k {
                let levels = if (k - done).is_multiple_of(3) { 3 } else { 2 };
                let from = if done == 0 { first } else { middle };
                let to = if done + levels == k { last } else { middle };
                macro_rules! pass {
                    ($levels:literal) => {
                        self.launch(Pass::<_, $levels> {
                            from,
                            to,
                            twiddles,
                            k,
                            done,
                        })
                    };
                }
                match levels {
                    2 => pass!(2),
                    _ => pass!(3),
                }
                done += levels;
            }
        }
    }
}
