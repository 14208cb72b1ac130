//! Number-theoretic transforms, by Cooley and Tukey's butterflies.
//!
//! A block of level l is the polynomial modulo `X^(n / 2^l) - c`. Its twiddle is a square root of c, and its butterflies
//! split it into the two blocks of the next level. The first c is `shift^n`, so a coset costs no further product.

use crate::{Buffer, Element, Prime, launch::Work};

/// The lowest bits of an index, in reversed order.
#[inline(always)]
fn reversed(index: usize, bits: usize) -> usize {
    ((u64::from((index as u32).reverse_bits()) << bits) >> 32) as usize
}

/// Writes the twiddle of block b of level l to place `2^l + b`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Twiddles<'a, P: Prime> {
    /// The n results.
    pub twiddles: Buffer<'a, Element<P>>,
    /// The first n / 2 powers of the root of unity.
    pub powers: Buffer<'a, Element<P>>,
    /// `shift^(n / 2^(l + 1))` for each level l.
    pub shifts: Buffer<'a, Element<P>>,
}

impl<P: Prime> Work for Twiddles<'_, P> {
    fn threads(&self) -> usize {
        self.twiddles.length() - 1
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let place = thread + 1;
        let level = (place as u32 | 1).ilog2() as usize;
        let power = reversed(place - (1 << level), self.shifts.length() - 1);
        let twiddle = self.shifts.get(level) * self.powers.get(power);
        self.twiddles.set(place, twiddle);
    }
}

/// Two or three levels of several transforms, on values that stay in a thread's registers.
///
/// The last pass also puts the values in their natural order, so it must write to other columns than it reads.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Pass<'a, P: Prime, const LEVELS: usize> {
    /// The columns that it reads.
    pub from: Buffer<'a, Buffer<'a, Element<P>>>,
    /// The columns that it writes.
    pub to: Buffer<'a, Buffer<'a, Element<P>>>,
    /// See [`Twiddles`].
    pub twiddles: Buffer<'a, Element<P>>,
    /// A column has 2^k rows.
    pub k: usize,
    /// The levels of earlier passes.
    pub done: usize,
}

impl<P: Prime, const LEVELS: usize> Work for Pass<'_, P, LEVELS> {
    fn threads(&self) -> usize {
        self.from.length() << (self.k - LEVELS)
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (bits, left) = (self.k - LEVELS, self.k - LEVELS - self.done);
        let (column, own) = (thread >> bits, thread & ((1 << bits) - 1));
        // In the last pass a thread reads neighbouring rows, and neighbouring threads write neighbouring rows.
        let block = match left {
            0 => reversed(own, bits),
            _ => own >> left,
        };
        let row = |index: usize| (block << LEVELS | index) << left | own & ((1 << left) - 1);

        let (from, to) = (self.from.get(column), self.to.get(column));
        let mut values = [Element::ZERO; 8];
        unrolled!(index < 1 << LEVELS, {
            values[index] = from.get(row(index));
        });
        unrolled!(level < LEVELS, {
            let (half, first) = (1 << (LEVELS - 1 - level), (1 << self.done | block) << level);
            unrolled!(butterfly < 1 << (LEVELS - 1), {
                let part = butterfly / half;
                let low = butterfly + part * half;
                let product = values[low + half] * self.twiddles.get(first + part);
                values[low + half] = values[low] - product;
                values[low] = values[low] + product;
            });
        });
        unrolled!(index < 1 << LEVELS, {
            let row = match left {
                0 => reversed(index, LEVELS) << bits | own,
                _ => row(index),
            };
            to.set(row, values[index]);
        });
    }
}
