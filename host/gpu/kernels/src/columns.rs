//! Kernels that go through a column once. A thread's rows are far apart, so that neighbours read neighbouring rows.

use crate::{Buffer, Element, Prime, Words, launch::Work};

/// Sets row i to `first * ratio^i`, or multiplies it by that.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Geometric<'a, P: Prime> {
    /// The factor of row 0.
    pub first: Element<P>,
    /// From one row to the next.
    pub ratio: Element<P>,
    /// `ratio^threads`.
    pub step: Element<P>,
    /// The column.
    pub values: Buffer<'a, Element<P>>,
    /// How many threads share the rows.
    pub threads: usize,
    /// 1 to multiply the rows, and 0 to set them.
    pub multiplies: usize,
}

impl<P: Prime> Work for Geometric<'_, P> {
    fn threads(&self) -> usize {
        self.threads
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let exponent = P::Words::tabulate(|word| if word == 0 { thread as u32 } else { 0 });
        let (mut factor, mut row) = (self.first * self.ratio.power(exponent), thread);
        while row < self.values.length() {
            let value = match self.multiplies {
                0 => factor,
                _ => factor * self.values.get(row),
            };
            self.values.set(row, value);
            (factor, row) = (factor * self.step, row + self.threads);
        }
    }
}

/// Reduces integers of twice an element's words.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct ReduceWide<'a, P: Prime> {
    /// R^2 and R^3 modulo the prime.
    pub factors: [Element<P>; 2],
    /// The low and the high half of each integer.
    pub halves: Buffer<'a, Element<P>>,
    /// The results.
    pub values: Buffer<'a, Element<P>>,
}

impl<P: Prime> Work for ReduceWide<'_, P> {
    fn threads(&self) -> usize {
        self.values.length()
    }

    #[inline(always)]
    fn run(&self, row: usize) {
        let low = self.factors[0] * self.halves.get(2 * row);
        let high = self.factors[1] * self.halves.get(2 * row + 1);
        self.values.set(row, low + high);
    }
}

/// A polynomial, and a point.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Query<'a, P: Prime> {
    /// The point to the power of the number of threads that the query gets.
    pub step: Element<P>,
    /// The coefficients.
    pub coefficients: Buffer<'a, Element<P>>,
}

/// Shortens polynomials to 2^`bits` coefficients, by Horner's rule. Each keeps its value at its point.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Evaluate<'a, P: Prime> {
    /// The polynomials.
    pub queries: Buffer<'a, Query<'a, P>>,
    /// The shorter polynomials, one after another.
    pub results: Buffer<'a, Element<P>>,
    /// Each query has 2^bits threads.
    pub bits: usize,
}

impl<P: Prime> Work for Evaluate<'_, P> {
    fn threads(&self) -> usize {
        self.results.length()
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let Query { step, coefficients } = self.queries.get(thread >> self.bits);
        let (first, mut value) = (thread & ((1 << self.bits) - 1), Element::ZERO);
        let count = (coefficients.length() + (1 << self.bits) - 1 - first) >> self.bits;
        for index in (0..count).rev() {
            value = value * step + coefficients.get(first + (index << self.bits));
        }
        self.results.set(thread, value);
    }
}

/// The columns of a division with shared inversions. Each thread has one total.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Division<'a, P: Prime> {
    /// The dividends, which become the quotients.
    pub values: Buffer<'a, Element<P>>,
    /// The divisors.
    pub divisors: Buffer<'a, Element<P>>,
    /// For each thread, the product of its divisors. [`DivideDown`] takes their inverses.
    pub totals: Buffer<'a, Element<P>>,
}

/// The first half of a division: multiplies each value by its thread's earlier divisors, and writes the totals.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct DivideUp<'a, P: Prime>(pub Division<'a, P>);

/// The second half: multiplies each value by its thread's later divisors, and by the inverse of the total.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct DivideDown<'a, P: Prime>(pub Division<'a, P>);

impl<P: Prime> Division<'_, P> {
    /// Multiplies a row by `factor`, and returns the factor times the row's divisor.
    #[inline(always)]
    fn step(&self, row: usize, factor: Element<P>) -> Element<P> {
        let (value, divisor) = (self.values.get(row), self.divisors.get(row));
        self.values.set(row, value * factor);
        factor * divisor
    }
}

impl<P: Prime> Work for DivideUp<'_, P> {
    fn threads(&self) -> usize {
        self.0.totals.length()
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (threads, mut product) = (self.0.totals.length(), self.0.divisors.get(thread));
        let mut row = thread + threads;
        while row < self.0.values.length() {
            (product, row) = (self.0.step(row, product), row + threads);
        }
        self.0.totals.set(thread, product);
    }
}

impl<P: Prime> Work for DivideDown<'_, P> {
    fn threads(&self) -> usize {
        self.0.totals.length()
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (threads, mut inverse) = (self.0.totals.length(), self.0.totals.get(thread));
        let mut end = thread;
        while end < self.0.values.length() {
            end += threads;
        }
        while end > thread {
            end -= threads;
            inverse = self.0.step(end, inverse);
        }
    }
}
