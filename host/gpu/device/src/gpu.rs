//! The prover's operations on a GPU, each handed to the file that launches its kernels.

use std::{marker::PhantomData, ops::Range, panic::RefUnwindSafe};

use aureole_gpu_kernels::{
    Affine, Buffer,
    scan::{Horner, Product},
};
use aureole_kernels::{
    Arithmetic, Field as _, Integer,
    device::{Device, Memory, Step, Windows},
};

use crate::{Base, Driver, HostScalar, Scalar, memory::Allocation, scalar};

/// A device that computes proofs over BN254.
#[derive(Debug)]
pub struct Gpu {
    pub(crate) driver: &'static dyn Driver,
}

// A driver's calls end whole, so unwinding leaves it as it was.
impl RefUnwindSafe for Gpu {}

impl Gpu {
    /// The arithmetic of a driver's device. Both stay for the life of the process.
    #[must_use]
    pub fn arithmetic(driver: &'static dyn Driver) -> Arithmetic {
        Arithmetic::fastest().on(Box::leak(Box::new(Self { driver })))
    }
}

/// The scalars of a column, or of twiddles.
pub(crate) fn rows(column: &Memory) -> Buffer<'_, Scalar> {
    column.get::<Allocation<Scalar>>().all()
}

fn points(memory: &Memory) -> Buffer<'_, Affine<Base>> {
    memory.get::<Allocation<Affine<Base>>>().all()
}

impl Device for Gpu {
    fn prime(&self) -> Integer {
        HostScalar::PRIME
    }

    fn zeros(&self, rows: usize) -> Memory {
        Memory::new(self.cleared::<Scalar>(rows))
    }

    fn unwritten(&self, rows: usize) -> Memory {
        Memory::new(self.allocate::<Scalar>(rows))
    }

    fn write(&self, column: &Memory, range: Range<usize>, fill: &mut dyn FnMut(&mut [Integer])) {
        let part = rows(column).part(range.start, range.len());
        self.fill(part, &mut |words| fill(words.as_chunks_mut().0));
    }

    fn write_wide(&self, column: &Memory, first_row: usize, bytes: &[[u8; 64]]) {
        self.reduce_wide(rows(column).part(first_row, bytes.len()), bytes);
    }

    fn read(&self, column: &Memory, first_row: usize, out: &mut [Integer]) {
        self.download(
            rows(column).part(first_row, out.len()),
            out.as_flattened_mut(),
        );
    }

    fn write_geometric(&self, column: &Memory, first: Integer, ratio: Integer) {
        self.geometric(rows(column), first, ratio, false);
    }

    fn scale(&self, column: &Memory, first: Integer, ratio: Integer) {
        self.geometric(rows(column), first, ratio, true);
    }

    fn run(&self, rows: usize, steps: &[Step<'_>]) {
        self.run_steps(rows, steps);
    }

    fn divide(&self, column: &Memory, divisors: &Memory) -> bool {
        self.divide_rows(rows(column), rows(divisors))
    }

    fn accumulate_product(&self, column: &Memory) {
        self.scan(Product(PhantomData), rows(column));
    }

    fn remove_root(&self, coefficients: &Memory, root: Integer) {
        self.scan(Horner(scalar(root)), rows(coefficients));
    }

    fn evaluate(&self, queries: &[(&Memory, Integer)]) -> Vec<Integer> {
        let (polynomials, points): (Vec<_>, Vec<_>) =
            queries.iter().map(|(column, x)| (rows(column), *x)).unzip();
        self.evaluate_all(&polynomials, &points)
    }

    fn twiddles(&self, k: u32, root: Integer, shift: Integer) -> Memory {
        Memory::new(self.make_twiddles(k, root, shift))
    }

    fn transform(&self, twiddles: &Memory, pairs: &[[&Memory; 2]]) {
        let pairs = Vec::from_iter(pairs.iter().map(|pair| pair.map(rows)));
        self.transform_all(rows(twiddles), &pairs);
    }

    fn permute_lookup(&self, input: &Memory, table: &Memory, usable: usize) -> Option<[Memory; 2]> {
        Some(self.permute(input, table, usable)?.map(Memory::new))
    }

    fn points(&self, words: &[u64]) -> Memory {
        Memory::new(self.upload_words::<Affine<Base>>(words))
    }

    fn table(&self, plain: &Memory, copies: usize, doublings: usize) -> Memory {
        Memory::new(self.make_table(points(plain), copies, doublings))
    }

    fn bucket_sums(&self, table: &Memory, windows: Windows, columns: &[&Memory]) -> Vec<u64> {
        let columns = Vec::from_iter(columns.iter().map(|column| rows(column)));
        self.sum_buckets(points(table), windows, &columns)
    }
}
