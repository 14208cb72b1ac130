//! The launches for powers, divisions, scans and evaluations.

use aureole_gpu_kernels::{
    Buffer, Entry,
    columns::{DivideDown, DivideUp, Division, Evaluate, Geometric, Query, ReduceWide},
    scan::{Down, Level, Rule, Up},
};
use aureole_kernels::{Arithmetic, Column, Field, Integer, Wiped};

use crate::{Gpu, HostScalar, Scalar, power_of_r, scalar};

/// The threads that share a column of powers. Each begins with some twenty products of its own.
const GEOMETRIC_THREADS_MAX: usize = 1 << 15;

/// The rows of one thread in a division.
const DIVIDED_ROWS: usize = 16;

/// The processor divides so many rows sooner than a further level of launches would.
const HOST_DIVIDED_ROWS_MAX: usize = 1024;

/// Each launch of an evaluation shortens the polynomials by two to this power.
const EVALUATED_BITS: usize = 5;

impl Gpu {
    pub(crate) fn geometric(
        &self,
        values: Buffer<'_, Scalar>,
        first: Integer,
        ratio: Integer,
        multiplies: bool,
    ) {
        let threads = values.length().div_ceil(8).min(GEOMETRIC_THREADS_MAX);
        self.launch(Geometric {
            first: scalar(first),
            ratio: scalar(ratio),
            step: scalar(
                HostScalar::from_montgomery(ratio)
                    .power(threads)
                    .montgomery(),
            ),
            values,
            threads,
            multiplies: multiplies.into(),
        });
    }

    pub(crate) fn reduce_wide(&self, values: Buffer<'_, Scalar>, bytes: &[[u8; 64]]) {
        let halves = self.allocate(2 * bytes.len());
        self.fill(halves.all(), &mut |words| {
            for (word, bytes) in words.iter_mut().zip(bytes.as_flattened().as_chunks().0) {
                *word = u64::from_le_bytes(*bytes);
            }
        });
        self.launch(ReduceWide {
            factors: [2, 3].map(power_of_r),
            halves: halves.all(),
            values,
        });
    }

    /// Returns `false` if a divisor is zero.
    pub(crate) fn divide_rows(
        &self,
        values: Buffer<'_, Scalar>,
        divisors: Buffer<'_, Scalar>,
    ) -> bool {
        let totals = self.allocate(values.length().div_ceil(DIVIDED_ROWS));
        let division = |totals| Division {
            values,
            divisors,
            totals,
        };
        self.launch(DivideUp(division(totals.all())));
        let inverses = self.allocate(totals.all().length());
        let has_inverses = if totals.all().length() <= HOST_DIVIDED_ROWS_MAX {
            self.invert_on_host(totals.all(), inverses.all())
        } else {
            let one = HostScalar::ONE.montgomery();
            self.geometric(inverses.all(), one, one, false);
            self.divide_rows(inverses.all(), totals.all())
        };
        if has_inverses {
            self.launch(DivideDown(division(inverses.all())));
        }
        has_inverses
    }

    fn invert_on_host(&self, values: Buffer<'_, Scalar>, inverses: Buffer<'_, Scalar>) -> bool {
        let (arithmetic, rows) = (Arithmetic::fastest(), values.length().next_multiple_of(8));
        let mut words = Wiped(vec![HostScalar::ONE.montgomery(); rows]);
        self.download(values, words[..values.length()].as_flattened_mut());
        let divisors = Wiped(words.iter().copied().map(Field::from_montgomery).collect());
        let ones = Column::geometric(arithmetic, rows, HostScalar::ONE, HostScalar::ONE);
        let Some(quotients) = ones.divided(&Column::from_elements(arithmetic, rows, &divisors))
        else {
            return false;
        };
        let quotients = quotients.elements();
        self.fill(inverses, &mut |words| {
            for (words, quotient) in words.as_chunks_mut().0.iter_mut().zip(quotients.iter()) {
                *words = quotient.montgomery();
            }
        });
        true
    }

    /// Replaces each row by the state that it finds.
    pub(crate) fn scan<R: Rule>(&self, rule: R, values: Buffer<'_, R::Value>)
    where
        for<'a> Up<'a, R>: Entry,
        for<'a> Down<'a, R>: Entry,
    {
        let groups = values.length().div_ceil(R::GROUP);
        let totals = self.allocate(if groups > 1 { groups } else { 0 });
        let level = Level {
            rule,
            values,
            totals: totals.all(),
        };
        if groups > 1 {
            self.launch(Up(level));
            self.scan(rule.of_groups(), totals.all());
        }
        self.launch(Down(level));
    }

    /// The value of each polynomial at its point.
    pub(crate) fn evaluate_all(
        &self,
        polynomials: &[Buffer<'_, Scalar>],
        points: &[Integer],
    ) -> Vec<Integer> {
        let longest = polynomials.iter().map(|it| it.length()).max().unwrap_or(0);
        let bits = (longest.next_power_of_two().ilog2() as usize).saturating_sub(EVALUATED_BITS);
        let query = |(coefficients, x): (&_, &Integer)| Query {
            step: scalar(
                HostScalar::from_montgomery(*x)
                    .power(1 << bits)
                    .montgomery(),
            ),
            coefficients: *coefficients,
        };
        let queries = self.upload(&Vec::from_iter(polynomials.iter().zip(points).map(query)));
        let results = self.allocate(points.len() << bits);
        self.launch(Evaluate {
            queries: queries.all(),
            results: results.all(),
            bits,
        });
        if bits > 0 {
            let shorter =
                (0..points.len()).map(|index| results.all().part(index << bits, 1 << bits));
            return self.evaluate_all(&Vec::from_iter(shorter), points);
        }
        let mut values = vec![[0; 4]; points.len()];
        self.download(results.all(), values.as_flattened_mut());
        values
    }
}
