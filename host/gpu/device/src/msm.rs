//! The launches of multi-scalar multiplications.

use aureole_gpu_kernels::{
    Affine, Buffer, Xyzz,
    msm::{Accumulate, Buckets, Digits, Halve, JOINED_BITS, Join, Results, Slices, Table},
    scan::Sum,
};
use aureole_kernels::device::Windows;

use crate::{Base, Gpu, Scalar, memory::Allocation};

/// The most digits and buckets of a batch of several columns. They take about 1 GiB and 512 MiB.
const BATCH_DIGITS_MAX: usize = 1 << 27;
const BATCH_BUCKETS_MAX: usize = 1 << 21;

/// The slices that keep the largest cards busy.
const SLICES_MIN: usize = 1 << 17;

/// The fewest and the most digits of a slice. Each slice costs one more addition.
const SLICE_DIGITS: [usize; 2] = [4, 64];

impl Gpu {
    pub(crate) fn make_table(
        &self,
        points: Buffer<'_, Affine<Base>>,
        copies: usize,
        doublings: usize,
    ) -> Allocation<Affine<Base>> {
        let table = self.allocate(copies * points.length());
        self.launch(Table {
            points,
            table: table.all(),
            doublings,
        });
        table
    }

    /// See [`Device::bucket_sums`](aureole_kernels::device::Device::bucket_sums).
    pub(crate) fn sum_buckets(
        &self,
        table: Buffer<'_, Affine<Base>>,
        windows: Windows,
        columns: &[Buffer<'_, Scalar>],
    ) -> Vec<u64> {
        let set_bits = windows.window_bits - 1;
        let fitting = (BATCH_DIGITS_MAX / (table.length() * windows.sets))
            .min(BATCH_BUCKETS_MAX / (windows.sets << set_bits));
        let batches = columns.len().div_ceil(fitting.max(1));
        let of_column = windows.sets * windows.window_bits;
        let (results, mut done) = (self.allocate(columns.len() * of_column), 0);
        for batch in columns.chunks(columns.len().div_ceil(batches.max(1)).max(1)) {
            let buckets = self.fill_buckets(table, windows, batch);
            let sums = buckets.all();
            for bit in (0..set_bits).rev() {
                self.launch(Halve {
                    sums,
                    set_bits,
                    bit,
                });
            }
            self.launch(Results {
                sums,
                results: results
                    .all()
                    .part(done * of_column, batch.len() * of_column),
                set_bits,
            });
            done += batch.len();
        }
        let mut words = vec![0; done * of_column * 3 * size_of::<Affine<Base>>() / 16];
        self.download(results.all(), &mut words);
        words
    }

    /// The sum of each bucket's points.
    fn fill_buckets(
        &self,
        points: Buffer<'_, Affine<Base>>,
        windows: Windows,
        columns: &[Buffer<'_, Scalar>],
    ) -> Allocation<Xyzz<Base>> {
        let buckets = (columns.len() * windows.sets) << (windows.window_bits - 1);
        let longest = columns.iter().map(|it| it.length()).max().unwrap_or(0);
        let (columns, counters) = (self.upload(columns), self.cleared(buckets + 1));
        macro_rules! read_digits {
            ($sorts:literal, $digits:expr) => {
                self.launch(Digits::<_, $sorts> {
                    columns: columns.all(),
                    counters: counters.all(),
                    digits: $digits,
                    row_bits: longest.next_power_of_two().ilog2() as usize,
                    window_bits: windows.window_bits,
                    sets: windows.sets,
                    points: windows.points,
                })
            };
        }
        read_digits!(false, Buffer::EMPTY);
        self.scan(Sum, counters.all());
        // Most witnesses have far fewer digits than they could, so the wait pays.
        let count = self.last(counters.all());
        let digits = self.allocate(count);
        read_digits!(true, digits.all());

        let bits = (count / SLICES_MIN)
            .clamp(SLICE_DIGITS[0], SLICE_DIGITS[1])
            .ilog2() as usize;
        let pieces = self.allocate((count >> bits) + buckets);
        let slices = Slices {
            digits: digits.all(),
            pieces: pieces.all(),
            bits,
        };
        self.launch(Accumulate { slices, points });
        for bits in (JOINED_BITS..usize::BITS as usize - bits).step_by(JOINED_BITS) {
            self.launch(Join { slices, bits });
        }
        let sums = self.allocate(buckets);
        self.launch(Buckets {
            slices,
            ends: counters.all(),
            sums: sums.all(),
        });
        sums
    }
}
